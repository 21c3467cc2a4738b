//! Tests groups that elect their master: they start, replace a lost master, and lose no acknowledged message.

use crate::{
    by_hand::run,
    lab::{LONG, Lab, Sender, aborts, is_running, kill_9, poll, until},
    rollout,
};
use rocketmq_agent::{
    rocketmq::remoting::{OnlineConfig, OnlineKey, OutgoingMessage, SendStatus, TopicConfig},
    supervise::sockets::Sockets,
};
use rocketmq_agent_domain::{
    desired::Partner,
    rocketmq::commit_log::{Frame, frame},
    vocabulary::Role,
};
use std::{
    collections::BTreeSet,
    fs,
    net::SocketAddr,
    os::unix::fs::{FileExt, MetadataExt, chown},
    path::PathBuf,
    time::Instant,
};

const HOSTS: [&str; 3] = ["vm1", "vm2", "vm3"];
const GROUP: &str = "broker-a";
const FILE_BYTES: usize = 1 << 20;

/// Small heaps, because there are many JVMs.
pub const CONTROLLERS: &str = "[controller]\nheap = \"128M\"\n[broker.config]\nmappedFileSizeCommitLog = 1048576\n[rollout]\nrestart = \"auto\"\n";

/// The same with the controllers inside the NameServers.
pub const EMBEDDED: &str = "[controller]\nin_namesrv = true\n[broker.config]\nmappedFileSizeCommitLog = 1048576\n[rollout]\nrestart = \"auto\"\n";

/// Two groups, as in the guides for Nomad. In this mode the ports of slaves are free for the members to meet on.
pub fn two_groups() -> Lab {
    let lab = Lab::new(34, "4.5.2", "dledger", 3, "[rollout]\nrestart = \"auto\"\n");
    let text = fs::read_to_string(lab.cluster_file()).unwrap().replacen("[cluster]\n", "[cluster]\ngroups = 2\n", 1);
    fs::write(lab.cluster_file(), text.replace("slave_port = ", "peer_port = ")).unwrap();
    lab
}

pub fn two_groups_on_three_hosts_meet_on_ports_of_their_own(lab: &mut Lab) {
    one_file_brings_up_a_group_that_elects_its_master(lab);
    for (group, next) in [(GROUP, 0), ("broker-b", 1)] {
        let conf = fs::read_to_string(lab.folder("vm1", group).join("conf/broker.conf")).unwrap();
        let peers = conf.lines().find_map(|line| line.strip_prefix("dLegerPeers=")).unwrap();
        for host in HOSTS {
            assert!(peers.contains(&format!(":{}", lab.port(host, "slave") + next)), "{host}: {peers}");
        }
        assert_eq!(lab.in_role(group, Role::Slave).len(), 2, "{group}");
    }
}

pub fn one_file_brings_up_a_group_that_elects_its_master(lab: &mut Lab) {
    lab.start();
    // Members start only when a controller leads.
    until(LONG, "the members start", || {
        HOSTS.iter().all(|host| lab.instance(host, GROUP).is_ok_and(|it| it.pid.is_some()))
    });
    lab.until_ready();
    let master = lab.master_of(GROUP);
    assert_eq!(lab.in_role(GROUP, Role::Slave).len(), 2);
    for host in HOSTS {
        let status = |path: &str| lab.get(host, path).unwrap().0;
        let expected = if host == master { (200, 503) } else { (503, 200) };
        assert_eq!(
            (status("/health/broker-a/master"), status("/health/broker-a/slave?max_lag=1MB")),
            expected,
            "{host}"
        );
        assert_eq!(lab.instance(host, GROUP).unwrap().broker_id == Some(0), host == master);
    }
    let table = String::from_utf8(lab.agents[0].run(&["status"]).stdout).unwrap();
    assert!(table.lines().all(|line| !line.starts_with(' ') || line.chars().count() <= 100), "{table}");
    if lab.instance("vm1", "controller").is_ok() {
        assert_eq!(table.matches("controller (leader)").count(), 1, "{table}");
    } else if controllers_are_inside(lab) {
        assert_eq!(table.matches("namesrv (leader)").count(), 1, "{table}");
    }
    let smoke = lab.agents[0].run(&["smoke", "--count", "20"]);
    let said = String::from_utf8_lossy(&smoke.stdout).into_owned();
    assert!(smoke.status.success() && said.contains("20 sent, all SEND_OK, all read back"), "{said}");
}

/// Returns the hosts whose instance with this name reports that its controller is the leader.
fn leaders(lab: &Lab, name: &str) -> Vec<&'static str> {
    let leads = |host: &&str| lab.instance(host, name).is_ok_and(|it| it.leader == Some(true));
    HOSTS.into_iter().filter(leads).collect()
}

fn controllers_are_inside(lab: &Lab) -> bool {
    fs::read_to_string(lab.cluster_file()).unwrap().contains("in_namesrv = true")
}

fn create_and_send(lab: &Lab, host: &str, topic: &str) {
    let master = lab.broker(host, GROUP);
    lab.wait(master.create_topic(&TopicConfig::new(topic, 2))).unwrap();
    assert_eq!(lab.wait(master.send(OutgoingMessage::new(topic, 1, "young"))).unwrap().status, SendStatus::SendOk);
}

/// A slave copies topics only every 10 s. Tries again if it has copied this one.
pub fn a_topic_that_the_elected_master_never_copied_can_be_read(lab: &mut Lab) {
    let topic = (0..5).map(|number| format!("Young{number}")).find(|topic| {
        lab.until_ready();
        let old = lab.master_of(GROUP);
        let pid = lab.pid(old, GROUP);
        create_and_send(lab, old, topic);
        lab.agent(old).kill_9();
        kill_9(pid);
        let next = poll(LONG, "another member is the master", || {
            lab.in_role(GROUP, Role::Master).first().copied().ok_or("none".to_owned())
        });
        let lacks = !lab.wait(lab.broker(next, GROUP).topics()).unwrap().contains_key(topic);
        lab.agent(old).start();
        lacks
    });
    let topic = topic.expect("every master that was elected had the topic");
    lab.until_ready();
    let master = lab.broker(lab.master_of(GROUP), GROUP);
    until(LONG, "the master has the topic", || lab.wait(master.topics()).is_ok_and(|it| it.contains_key(&topic)));
    lab.receive_all(&topic, "Young", &["young".to_owned()]);
}

/// No agent has the old master's topics in its memory then. Tries again if a slave has copied this one.
pub fn it_can_be_read_too_if_all_members_crash_and_the_master_stays_away(lab: &mut Lab) {
    let was_missed = (0..5).map(|number| format!("Unseen{number}")).any(|topic| {
        lab.until_ready();
        let (old, slaves) = (lab.master_of(GROUP), lab.in_role(GROUP, Role::Slave));
        let pids = Vec::from_iter(slaves.iter().chain([&old]).map(|host| lab.pid(host, GROUP)));
        let files = Vec::from_iter(slaves.iter().map(|it| lab.folder(it, GROUP).join("store/config/topics.json")));
        until(LONG, "new slaves have their first table", || {
            files.iter().all(|it| it.with_extension("json.at-start").exists())
        });
        create_and_send(lab, old, &topic);
        lab.agent(old).kill_9();
        // The heartbeat of a new consumer group does this, and so dates the table anew. A slave of 4.9.4 refuses the request.
        let retries = TopicConfig::new(format!("%RETRY%{topic}"), 1);
        for host in slaves.iter().filter(|_| lab.version.starts_with('5')) {
            lab.wait(lab.broker(host, GROUP).create_topic(&retries)).unwrap();
        }
        pids.into_iter().for_each(kill_9);
        let lacks = !files.iter().any(|it| fs::read_to_string(it).unwrap().contains(&format!("\"{topic}\"")));
        until(LONG, "another member is the master, and has the topic", || {
            let has = |host: &&str| lab.wait(lab.broker(host, GROUP).topics()).is_ok_and(|it| it.contains_key(&topic));
            lab.in_role(GROUP, Role::Master).first().is_some_and(has)
        });
        lab.receive_all(&topic, &topic, &["young".to_owned()]);
        lab.agent(old).start();
        lacks
    });
    assert!(was_missed, "a slave always had the topic");
    lab.until_ready();
}

/// A slave gets there by itself if it registers before a new master does. Here it is told the address, and reconnects.
pub fn a_slave_that_follows_another_slave_gets_in_sync_again(lab: &mut Lab) {
    let [stray, other] = lab.in_role(GROUP, Role::Slave)[..] else { panic!("the group lacks a slave") };
    let (broker, pids) = (lab.broker(stray, GROUP), [lab.master_of(GROUP), other].map(|it| (it, lab.pid(it, GROUP))));
    let address: SocketAddr = lab.broker(other, GROUP).address().parse().unwrap();
    let ha_address = SocketAddr::new(address.ip(), address.port() + 1);
    let wrong =
        Partner { host: other.parse().unwrap(), address, ha_address, client_address: address, is_drained: false };
    let set_patience = |value| {
        let mut keys = OnlineConfig::default();
        keys.set(OnlineKey::HaHousekeepingInterval, value).unwrap();
        lab.wait(broker.update_config(&keys)).unwrap();
    };
    until(LONG, "it follows the other slave", || {
        lab.wait(broker.finish_wake_up()).unwrap();
        lab.wait(broker.wake_up(&wrong)).unwrap();
        set_patience("1");
        !Sockets::read().unwrap().established(ha_address).is_empty()
    });
    set_patience("12000");
    lab.wait(broker.finish_wake_up()).unwrap();
    lab.until_reason(stray, GROUP, "not-in-sync");
    lab.until_ready();
    assert_eq!(pids.map(|(host, _)| (host, lab.pid(host, GROUP))), pids);
}

/// After an election RocketMQ cuts a slave's tail off, but does not erase it. If the slave stops before new messages cover
/// it, its next start finds the tail again. That takes a quiet moment, so the claims write such a tail themselves.
struct Tail {
    topic: &'static str,
    master: &'static str,
    slave: &'static str,
    end: usize,
}

impl Tail {
    /// Stops a slave, and gives its master three more messages.
    fn of_stopped_slave(lab: &Lab, topic: &'static str) -> Self {
        let (master, slave) = (lab.master_of(GROUP), lab.in_role(GROUP, Role::Slave)[0]);
        create_and_send(lab, master, topic);
        until(LONG, "the slave has the message", || {
            lab.wait(lab.broker(slave, GROUP).max_offset(topic, 1)).ok() == Some(1)
        });
        let end = lab.wait(lab.broker(slave, GROUP).runtime_info()).unwrap().commit_log_max_offset.unwrap() as usize;
        assert!(run(lab, slave, &["stop", GROUP, "--now"]).0);
        let send = || lab.wait(lab.broker(master, GROUP).send(OutgoingMessage::new(topic, 1, "longer than the tail")));
        (0..3).for_each(|_| assert_eq!(send().unwrap().status, SendStatus::SendOk));
        Self { topic, master, slave, end }
    }

    fn count(&self, lab: &Lab, host: &str) -> Option<i64> {
        lab.wait(lab.broker(host, GROUP).max_offset(self.topic, 1)).ok()
    }

    fn file(&self, lab: &Lab, host: &str) -> PathBuf {
        lab.folder(host, GROUP).join(format!("store/commitlog/{:020}", self.end - self.end % FILE_BYTES))
    }

    /// Writes the slave's last message again, as the next one of its queue.
    fn write(&self, lab: &Lab) {
        let (file, first) = (self.file(lab, self.slave), self.end - self.end % FILE_BYTES);
        let (mut bytes, mut last, mut at) = (fs::read(&file).unwrap(), 0, 0);
        while let Frame::Message { size, .. } = frame(&bytes[at..], (first + at) as u64) {
            (last, at) = (at, at + size as usize);
        }
        let copy = &mut bytes[last..at];
        // The offsets in its queue and in the log.
        copy[27] += 1;
        copy[28..36].copy_from_slice(&(self.end as u64).to_be_bytes());
        fs::File::options().write(true).open(file).unwrap().write_all_at(copy, at as u64).unwrap();
    }

    fn until_it_is_gone(&self, lab: &Lab) {
        lab.until_ready();
        let all = self.count(lab, self.master).unwrap();
        until(LONG / 8, "the slave has its master's queue", || self.count(lab, self.slave) == Some(all));
        let [copy, original] = [self.slave, self.master].map(|host| fs::read(self.file(lab, host)).unwrap());
        assert!(copy == original, "their logs differ");
    }
}

pub fn a_tail_that_a_slave_finds_again_does_not_shift_its_copy(lab: &mut Lab) {
    let tail = Tail::of_stopped_slave(lab, "Remains");
    tail.write(lab);
    assert!(run(lab, tail.slave, &["start", GROUP]).0);
    tail.until_it_is_gone(lab);
    assert_eq!(tail.count(lab, tail.slave), Some(4));
}

/// A member that starts before any master has nobody to ask. Here the tail comes after the question, while the JVM starts.
pub fn a_slave_that_fills_no_queues_says_so_and_is_resynced(lab: &mut Lab) {
    let tail = Tail::of_stopped_slave(lab, "Unasked");
    let mut start = lab.agent(tail.slave).command(&["start", GROUP]).spawn().unwrap();
    println!("  its JVM starts as pid {}", lab.pid(tail.slave, GROUP));
    tail.write(lab);
    assert!(start.wait().unwrap().success());
    let sender = Sender::start(lab, tail.topic, "unasked", 5);
    println!("  {}", lab.until_reason(tail.slave, GROUP, "dispatch-stalled"));
    let acknowledged = sender.stop();
    assert_eq!(tail.count(lab, tail.slave), Some(2), "its queue ends with the tail");
    let resync = |lab: &Lab| run(lab, tail.slave, &["store", "resync", GROUP, "--yes", "--accept-loss"]);
    assert!(matches!(resync(lab), (false, words) if words.contains("agent secret new")));
    lab.share_secret();
    for host in HOSTS {
        lab.agent(host).kill_9();
        lab.agent(host).start();
    }
    until(LONG, "config sync has begun", || {
        HOSTS.iter().all(|host| lab.report(host).is_ok_and(|it| it.config.generation.is_some()))
    });
    assert!(resync(lab).0);
    tail.until_it_is_gone(lab);
    assert!(lab.instance(tail.slave, GROUP).unwrap().warnings.iter().all(|it| it.id != "dispatch-stalled"));
    lab.receive_all(tail.topic, "GU", &acknowledged);
}

/// Kills everything on the master's host, as a power loss does. The agent goes first, so that it restarts nothing.
pub fn losing_the_masters_host_elects_another_and_loses_no_message(lab: &mut Lab) {
    lab.create_topic("Elected");
    let sender = Sender::start(lab, "Elected", "elected", 50);
    let lost = lab.master_of(GROUP);
    let pids: Vec<u32> = lab.report(lost).unwrap().instances.iter().filter_map(|it| it.pid).collect();
    lab.agent(lost).kill_9();
    pids.iter().for_each(|pid| kill_9(*pid));
    until(LONG, "they have ended", || !pids.iter().any(|pid| is_running(*pid)));
    let began = Instant::now();
    let next = poll(LONG, "another member is the master", || {
        lab.in_role(GROUP, Role::Master).first().copied().ok_or("none".to_owned())
    });
    assert_ne!(next, lost);
    sender.until_acknowledged(100);
    println!("  another master, and 100 sends through it, after {} s", began.elapsed().as_secs());
    // The lost members are reported but do not affect the new master, because clients find it and can send to it.
    lab.until_reason(next, GROUP, "member-unreachable");
    lab.until_reason(next, GROUP, "namesrv-unreachable");
    until(LONG, "it serves as a master", || {
        lab.get(next, &format!("/health/{GROUP}/master")).is_ok_and(|(status, _)| status == 200)
    });
    lab.agent(lost).start();
    lab.until_ready();
    assert_eq!((lab.master_of(GROUP), lab.instance(lost, GROUP).unwrap().role), (next, Role::Slave));
    let acknowledged = sender.stop();
    assert!(acknowledged.len() >= 120, "only {} sends were acknowledged", acknowledged.len());
    lab.receive_all("Elected", "GE", &acknowledged);
}

pub fn a_changed_file_is_rolled_out_with_the_elected_master_last(lab: &mut Lab) {
    let sender = Sender::start(lab, "Elected", "rolled", 50);
    let last = lab.master_of(GROUP);
    let text = fs::read_to_string(lab.cluster_file()).unwrap();
    let text = text.replace("heap = \"256M\"", "heap = \"264M\"").replace("heap = \"512M\"", "heap = \"520M\"");
    rollout::with_file(lab, &rollout::in_turn(&text));
    let moved = rollout::follow(lab, |_| {});
    assert_eq!(moved.iter().collect::<BTreeSet<_>>().len(), 3, "{moved:?}");
    assert_eq!(moved.last().unwrap(), &format!("{last}/{GROUP}"), "{moved:?}");
    sender.until_acknowledged(20);
    let lines = fs::read_to_string(lab.dir.join("rolled.log")).unwrap();
    let failed = lines.lines().filter(|line| !line.starts_with("SEND_OK ")).count();
    println!("  {failed} of {} sends during the roll-out were not acknowledged", lines.lines().count());
    let acknowledged = sender.stop();
    lab.receive_all("Elected", "GR", &acknowledged);
}

/// A store cannot be read in another mode. A broker that starts an empty log beside it would not serve the old
/// messages.
pub fn a_store_is_not_taken_to_another_mode(lab: &mut Lab) {
    assert!(!aborts(&lab.dir).is_empty(), "a running broker has an abort file");
    lab.stop();
    let text = fs::read_to_string(lab.cluster_file()).unwrap();
    let mode = text.lines().find(|line| line.starts_with("mode")).unwrap();
    let other = lab.dir.join("other.toml");
    let without = text.replace("[controller]\nheap = \"128M\"\n", "");
    let without: Vec<&str> = without.lines().filter(|line| !line.starts_with("controller =")).collect();
    fs::write(&other, without.join("\n").replace(mode, "mode = \"2m-2s-sync\"")).unwrap();
    let plan = |lab: &Lab| lab.agents[0].plan_without_start(&[other.to_str().unwrap()], "broker-a");
    let said = plan(lab);
    assert!(said.contains("cluster.mode has changed"), "{said}");
    // If the agent has no record of the earlier mode, the store itself reveals it.
    fs::remove_file(lab.dir.join("vm1/state/applied.json")).unwrap();
    let said = plan(lab);
    assert!(said.contains("set cluster.mode back"), "{said}");
}

/// Each restart of such a NameServer removes a vote while it lasts, so only one may restart at a time.
pub fn the_namesrv_with_the_leading_controller_restarts_last(lab: &mut Lab) {
    let sender = Sender::start(lab, "Elected", "inside", 50);
    let leader = leaders(lab, "namesrv")[0];
    let text = fs::read_to_string(lab.cluster_file()).unwrap();
    rollout::with_file(lab, &text.replace("[namesrv]\nheap = \"128M\"", "[namesrv]\nheap = \"136M\""));
    let moved = rollout::follow(lab, |_| {});
    assert_eq!(moved.iter().collect::<BTreeSet<_>>().len(), 3, "{moved:?}");
    assert!(moved.iter().all(|it| it.ends_with("/namesrv")), "{moved:?}");
    assert_eq!(moved.last().unwrap(), &format!("{leader}/namesrv"), "{moved:?}");
    sender.until_acknowledged(20);
    lab.receive_all("Elected", "GI", &sender.stop());
}

/// Empty controllers would not know the brokers. With their data they continue in the new place.
pub fn controllers_leave_the_namesrvs_when_their_data_was_moved_and_not_before(lab: &mut Lab) {
    let sender = Sender::start(lab, "Elected", "moved", 50);
    sender.until_acknowledged(100);
    let acknowledged = sender.stop();
    lab.stop();
    let text = fs::read_to_string(lab.cluster_file()).unwrap();
    let alone = text.replace("in_namesrv = true", "heap = \"128M\"");
    fs::write(lab.cluster_file(), alone).unwrap();
    let plan = lab.agents[0].run(&["plan"]);
    let said = String::from_utf8_lossy(&plan.stdout).into_owned() + &String::from_utf8_lossy(&plan.stderr);
    let store = lab.folder("vm1", "namesrv").join("store");
    let expected = format!("controller.in_namesrv has changed, but {} holds data", store.display());
    assert!(said.contains(&expected) && !said.contains("start "), "{said}");
    for host in HOSTS {
        move_store(lab, host, "namesrv", "controller");
    }
    lab.start();
    lab.until_ready();
    assert_eq!(leaders(lab, "controller").len(), 1);
    lab.master_of(GROUP);
    lab.receive_all("Elected", "GM", &acknowledged);
}

fn move_store(lab: &Lab, host: &str, from: &str, to: &str) {
    let (from, to) = (lab.folder(host, from), lab.folder(host, to));
    let owner = fs::metadata(&from).unwrap();
    fs::create_dir_all(&to).unwrap();
    chown(&to, Some(owner.uid()), Some(owner.gid())).unwrap();
    fs::rename(from.join("store"), to.join("store")).unwrap();
}

/// Each host changes separately, while two of the three controllers and members keep running.
pub fn controllers_move_into_the_namesrvs_and_lose_no_message(lab: &mut Lab) {
    lab.create_topic("Entered");
    let sender = Sender::start(lab, "Entered", "entered", 50);
    let text = fs::read_to_string(lab.cluster_file()).unwrap();
    let (pids, last) = (lab.pids(), lab.master_of(GROUP));
    fs::write(lab.cluster_file(), text.replace("[controller]\nheap = \"128M\"", "[controller]\nin_namesrv = true"))
        .unwrap();
    for host in HOSTS {
        let [from, to] =
            ["controller", "namesrv"].map(|name| lab.folder(host, name).join("store").display().to_string());
        let expected = format!(
            "controller.in_namesrv has changed, but {from} holds data: restore the old value, or stop the agent here and \
             its instances, and move that folder to {to}"
        );
        poll(LONG, "it says what has to be done first", || {
            let reasons = lab.report(host)?.reasons();
            if reasons.iter().any(|it| it.contains(&expected)) { Ok(()) } else { Err(format!("{reasons:?}")) }
        });
    }
    assert_eq!(lab.pids(), pids);
    let mut hosts = HOSTS.to_vec();
    hosts.sort_by_key(|host| *host == last);
    for host in hosts {
        lab.agent(host).stop();
        move_store(lab, host, "controller", "namesrv");
        lab.agent(host).start();
        poll(LONG, "its NameServer and its member are ready", || {
            let [namesrv, member] = ["namesrv", GROUP].map(|name| lab.instance(host, name));
            let (namesrv, member) = (namesrv?, member?);
            if namesrv.is_ready() && member.is_ready() { Ok(()) } else { Err(format!("{namesrv:?} {member:?}")) }
        });
        sender.until_acknowledged(20);
    }
    lab.until_ready();
    assert_eq!(leaders(lab, "namesrv").len(), 1);
    assert!(HOSTS.iter().all(|host| lab.instance(host, "controller").is_err()));
    assert_eq!(lab.in_role(GROUP, Role::Slave).len(), 2, "all know who the master is");
    let acknowledged = sender.stop();
    let sent = fs::read_to_string(lab.dir.join("entered.log")).unwrap().lines().count();
    println!("  {} of {sent} sends on the way were not acknowledged", sent - acknowledged.len());
    lab.receive_all("Entered", "GN", &acknowledged);
}
