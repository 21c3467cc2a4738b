//! Gives the README's cluster automatic failover under load, takes it back, and gives it again.

use crate::{
    commit_logs::{GROUPS, all_logs_agree},
    lab::Lab,
    members::{acknowledges, member, never},
    real::{LONG, poll, until},
    workload::{TOPIC, Workload},
};
use rocketmq_agent_domain::vocabulary::Role;
use std::{
    fs,
    time::{Duration, Instant},
};

const SAID: &str = "root/convert.out";

/// Runs the command on vm1, and the line that it prints for the witness on vm3. Prints what it says, with the seconds.
pub fn convert(lab: &Lab, words: &str) {
    let (vm1, began, mut lines) = (lab.host("vm1"), Instant::now(), 0);
    vm1.write(SAID, "");
    let mut command = vm1.begin(&["sh", "-c", &format!("rocketmq-agent cluster convert {words} --yes >/{SAID} 2>&1")]);
    let status = poll(3 * LONG, "the conversion ends", || {
        let (ended, said) = (command.try_wait().unwrap(), fs::read_to_string(vm1.path(SAID)).unwrap());
        for line in said.split_inclusive('\n').skip(lines).filter(|line| line.ends_with('\n')) {
            lines += 1;
            match line.contains("rocketmq-agent join") {
                true => drop(lab.host("vm3").ok(&["sh", "-c", line.trim()])),
                false => print!("  {:3} s  {line}", began.elapsed().as_secs()),
            }
        }
        ended.ok_or(said)
    });
    assert!(status.success(), "{}", vm1.read(SAID));
}

/// Converts under load. The masters stay, nothing is lost or skipped, and only ordered sends fail.
fn convert_under_load(lab: &Lab, prefix: &str, words: &str) {
    let (mut clients, masters) = (Workload::start(lab, prefix), GROUPS.map(|group| lab.master_of(group)));
    // Nobody tells a one-way sender of a refusal, so its messages would be missing at the end.
    ["one-way", "transactions"].iter().for_each(|command| clients.tell(command));
    convert(lab, words);
    lab.until_ready();
    assert_eq!(GROUPS.map(|group| lab.master_of(group)), masters);
    GROUPS.iter().for_each(|group| clients.until_acknowledged_by(group, 100));
    let mut verdict = clients.all_is_delivered(lab);
    verdict.failed.remove("ordered");
    assert!(verdict.failed.is_empty(), "{:?}", verdict.failed);
    all_logs_agree(lab);
}

pub fn a_cluster_gets_controllers_under_load(lab: &mut Lab) {
    let refused = lab.host("vm1").exec(&["rocketmq-agent", "cluster", "convert", "controller", "--yes"]);
    assert!(String::from_utf8_lossy(&refused.stderr).contains("--witness NAME=ADDRESS"), "{refused:?}");
    lab.another("vm3");
    convert_under_load(lab, "forward", "controller --witness vm3=10.77.0.3");
}

pub fn a_short_pause_and_a_restart_of_the_agent_cause_no_election(lab: &mut Lab) {
    let group = GROUPS[0];
    let (master, pids) = (lab.master_of(group), lab.pids());
    let (vm, pid) = (lab.host(master), lab.pid(master, group));
    let is_elected = || lab.in_role(group, Role::Master).iter().any(|host| *host != master);
    vm.signal(pid, "STOP");
    never(Duration::from_secs(5), "another master is elected", is_elected);
    vm.signal(pid, "CONT");
    vm.ok(&["systemctl", "restart", "rocketmq-agent"]);
    never(Duration::from_secs(15), "another master is elected", is_elected);
    lab.until_ready();
    assert_eq!((lab.master_of(group), lab.pids()), (master, pids));
}

/// Creates a topic and a user on the second group's master, shortly after its slave has copied the topics. Returns a test of
/// whether the other member has both.
fn create_topic_and_user(lab: &Lab, master: &str, other: &'static str) -> impl Fn(&Lab) -> bool + use<> {
    let (master, slave) = (member(lab, master, GROUPS[1]), member(lab, other, GROUPS[1]));
    let has = move |lab: &Lab, topic: &str| lab.wait(slave.topics()).is_ok_and(|all| all.contains_key(topic));
    let mut topic = lab.wait(master.topics()).unwrap().remove(TOPIC).unwrap();
    topic.topic_name = "Copied".to_owned();
    lab.wait(master.create_topic(&topic)).unwrap();
    until(LONG, "the slave has copied the topics", || has(lab, "Copied"));
    topic.topic_name = "Newest".to_owned();
    lab.wait(master.create_topic(&topic)).unwrap();
    let mut user = lab.wait(master.users()).unwrap().remove(0);
    user.username = "newest-user".to_owned();
    lab.wait(master.create_user(&user)).unwrap();
    never(Duration::from_secs(7), "RocketMQ copies the topics again", || has(lab, "Newest"));
    move |lab| {
        let users = lab.wait(member(lab, other, GROUPS[1]).users()).unwrap_or_default();
        has(lab, "Newest") && users.iter().any(|it| it.username == user.username)
    }
}

pub fn the_groups_of_a_host_without_power_take_sends_again_by_themselves(lab: &mut Lab) {
    let mut clients = Workload::start(lab, "failover");
    let lost = lab.master_of(GROUPS[1]);
    let other = if lost == "vm1" { "vm2" } else { "vm1" };
    let has_newest = create_topic_and_user(lab, lost, other);
    let began = Instant::now();
    lab.vm(lost).vanish();
    // The first group only loses its slave, and its master waits for that one a while.
    for group in GROUPS.into_iter().rev() {
        until(LONG, &format!("{group} takes sends"), || acknowledges(lab, other, group, "after-the-loss"));
        println!("  {group} takes sends {:.1} s after {lost} lost its power", began.elapsed().as_secs_f64());
    }
    until(LONG, "the new master has the newest topic and user", || has_newest(lab));
    GROUPS.iter().for_each(|group| clients.until_acknowledged_by(group, 100));
    // Both masters acknowledge alone now, and lose their power too. The other members lack those messages.
    lab.vm(other).power_off();
    lab.vm(lost).boot();
    GROUPS.iter().for_each(|group| drop(lab.until_reason(lost, group, "waits-for-election")));
    lab.vm(other).boot();
    lab.until_ready();
    GROUPS.iter().for_each(|group| clients.until_acknowledged_by(group, 100));
    clients.all_is_delivered(lab);
    all_logs_agree(lab);
}

pub fn the_cluster_goes_back_with_its_present_masters(lab: &mut Lab) {
    convert_under_load(lab, "back", "2m-2s-sync");
    assert!(lab.report("vm3").unwrap().witness);
}

pub fn the_cluster_gets_controllers_a_second_time(lab: &mut Lab) {
    convert_under_load(lab, "again", "controller");
}
