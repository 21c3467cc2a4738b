//! Measures sends to the agent's broker-a, beside a copy of that group that is started by hand with ASYNC_FLUSH. For
//! `make bench`; it asserts no time.

use crate::{
    bench::{median, number, row},
    lab::Lab,
    members::{acknowledges, key_of},
    real::{LONG, poll, until},
    vm::{DATA, Vm},
};
use rocketmq_agent::rocketmq::remoting::{Broker, OutgoingMessage, SendStatus, TopicConfig};
use std::{
    io::{BufRead, BufReader, Lines, Write},
    process::{Child, ChildStdout, Stdio},
    time::{Duration, Instant},
};

const GROUP: &str = "broker-a";
const TOPIC: &str = "Measured";
const BY_HAND: &str = "10.77.0.1:9976";
/// RocketMQ's own values of the keys that the agent tunes, or that `KEYS` tries.
const DEFAULTS: &str = "flushDiskType=ASYNC_FLUSH\nflushCommitLogLeastPages=4\nhaTransferBatchSize=32768\n\
                        writeWithoutMmap=false\nuseEpollNativeSelector=false\nserverNettyWorkerGroupEnable=true\n";
/// The number of senders, and the size of a body in bytes.
const LOADS: [(u32, u32); 4] = [(1, 1 << 10), (64, 1 << 10), (1, 64 << 10), (64, 64 << 10)];
/// The sum of the rates of the rounds that are not measured: about 250,000 sends to each group.
const WARM_UP: f64 = 170_000.0;

/// All rounds together write 21 GiB to each disk. `KEYS` adds lines to `[broker.config]`.
pub fn lab(readme: Lab) -> Lab {
    readme.with_disks(32).with_optimised_brokers().with_key(&crate::campaign::variable("KEYS").unwrap_or_default())
}

/// Starts a copy of an instance with the same JVM options, other ports, and its own folder on the same disk.
fn start_by_hand(vm: &Vm, instance: &str, file: &str, keys: &str) {
    let (own, copy) = (format!("/{DATA}/{instance}"), format!("/{DATA}/hand-{instance}"));
    vm.ok(&["mkdir", "-p", &format!("{copy}/conf"), &format!("{copy}/logs"), &format!("{copy}/tmp")]);
    // Of two lines with one key, the last one counts.
    vm.write(&format!("{copy}/conf/{file}"), &(vm.read(&format!("{own}/conf/{file}")).replace(&own, &copy) + keys));
    // 4.x does not start without its file for logging.
    vm.ok(&[
        "find",
        &format!("{own}/conf"),
        "-name",
        "logback_*.xml",
        "-exec",
        "cp",
        "{}",
        &format!("{copy}/conf"),
        ";",
    ]);
    vm.ok(&["chown", "-R", "rocketmq:", &copy]);
    let pid = vm.property(&format!("rocketmq-{instance}"), "MainPID");
    let read = |what: &str| vm.ok(&["cat", &format!("/proc/{pid}/{what}")]).replace(&own, &copy);
    let (command, environment) = (read("cmdline"), read("environ"));
    let home = environment.split('\0').find(|it| it.starts_with("ROCKETMQ_HOME=")).unwrap();
    let unit = format!("--unit=hand-{instance}");
    let run = ["systemd-run", &unit, "--uid=rocketmq", "--setenv", home, "--working-directory", &copy, "--"];
    vm.ok(&run.into_iter().chain(command.split_terminator('\0')).collect::<Vec<_>>());
}

fn start_group_by_hand(lab: &Lab) {
    start_by_hand(&lab.vms[0], "namesrv", "namesrv.conf", "listenPort=9976\n");
    let keys = format!("listenPort=12911\nhaListenPort=12912\nnamesrvAddr={BY_HAND}\n{DEFAULTS}");
    lab.vms.iter().for_each(|vm| start_by_hand(vm, GROUP, "broker.conf", &keys));
    let master = Broker::new(&lab.client, "10.77.0.1:12911", Duration::from_secs(8));
    poll(LONG, "the group that was started by hand acknowledges", || {
        lab.wait(master.create_topic(&TopicConfig::new(TOPIC, 4))).map_err(|error| error.to_string())?;
        match lab.wait(master.send(OutgoingMessage::new(TOPIC, 0, "first"))) {
            Ok(sent) if sent.status == SendStatus::SendOk => Ok(()),
            other => Err(format!("{other:?}")),
        }
    });
}

/// A running tests/java/Throughput.java. It ends when its stdin closes.
struct Meter(Child, Lines<BufReader<ChildStdout>>);

impl Meter {
    fn start(lab: &Lab) -> Self {
        let mut java = lab.java_program("Throughput").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let answers = BufReader::new(java.stdout.take().unwrap()).lines();
        Self(java, answers)
    }

    /// Returns sends a second, their p99 in milliseconds, and the number of failed sends.
    fn round(&mut self, namesrvs: &str, (senders, size): (u32, u32)) -> [f64; 3] {
        writeln!(self.0.stdin.as_ref().unwrap(), "{namesrvs} {senders} {size}").unwrap();
        let figures = |line: String| line.split(' ').map(|it| it.parse().ok()).collect::<Option<Vec<f64>>>();
        self.1.by_ref().map(Result::unwrap).find_map(figures).unwrap().try_into().unwrap()
    }

    /// Measures both groups in turns, and prints the medians.
    fn compare(&mut self, lab: &Lab, state: &str, load: (u32, u32), rounds: u32, targets: [&str; 2]) {
        let (mut agents, mut hands) = (Vec::new(), Vec::new());
        for number in 0..rounds {
            let mut turns = [(lab.namesrv_list(), &mut agents), (BY_HAND.to_owned(), &mut hands)];
            turns.rotate_left(number as usize % 2);
            for (namesrvs, all) in turns {
                // Otherwise this round would pay for the writes that ASYNC_FLUSH has put off in the last one.
                rustix::fs::sync();
                all.push(self.round(&namesrvs, load));
            }
        }
        let what = format!("{state}, {} senders, {} KiB", load.0, load.1 >> 10);
        println!("  {what}: sends a second, p99, failed: agent {agents:.1?}, by hand {hands:.1?}");
        for (at, (figure, unit)) in [("throughput", "/s"), ("p99", " ms")].iter().enumerate() {
            let [agent, hand] = [&agents, &hands].map(|all| median(all.iter().map(|round| round[at]).collect()));
            let (own, beside) = (format!("{agent:.1}{unit}"), format!("by hand {hand:.1}{unit}"));
            row(&format!("{what}: {figure}"), &own, &beside, &format!("{:.2}", agent / hand), targets[at]);
        }
    }
}

/// `MINUTES` is its length.
pub fn saturation_changes_no_state_and_lowers_no_master(lab: &mut Lab) {
    lab.create_topic(TOPIC);
    let (mut meter, began, mut rounds) = (Meter::start(lab), Instant::now(), Vec::new());
    let states = || {
        let all = lab.vms.iter().flat_map(|vm| lab.report(vm.name).unwrap().instances);
        Vec::from_iter(all.map(|it| (it.instance, it.pid, it.state, it.state_since, it.sync_lowered, it.fences)))
    };
    let before = states();
    while began.elapsed().as_secs() < u64::from(number("MINUTES", 30)) * 60 {
        rounds.push(meter.round(&lab.namesrv_list(), LOADS[1]));
        assert_eq!(states(), before, "after {:?}", began.elapsed());
    }
    let (rate, failed) = (median(rounds.iter().map(|it| it[0]).collect()), rounds.iter().map(|it| it[2]).sum::<f64>());
    println!("  {} rounds, {rate:.0} sends a second in the median, {failed} failed", rounds.len());
    assert!(rate > 0.0);
}

pub fn sends_beside_brokers_started_by_hand(lab: &mut Lab) {
    [TOPIC, crate::workload::TOPIC].iter().for_each(|topic| lab.create_topic(topic));
    start_group_by_hand(lab);
    let mut meter = Meter::start(lab);
    // A JVM compiles a method after a number of calls, which takes longer on a slower machine.
    let (mut rates, both) = (0.0, [&lab.namesrv_list(), BY_HAND]);
    while rates < WARM_UP {
        rates += both.map(|namesrvs| meter.round(namesrvs, LOADS[1])[0]).iter().sum::<f64>().max(1000.0);
    }
    let flush = |lab: &Lab| key_of(lab, "vm1", GROUP, "flushDiskType").unwrap();
    println!("  with its slave, the master has {}", flush(lab));
    let rounds = number("ROUNDS", 10).min(10);
    LOADS.iter().for_each(|load| meter.compare(lab, "in sync", *load, rounds, [">= 1.0", "<= 1.1"]));

    lab.vms[1].ok(&["rocketmq-agent", "stop", GROUP, "--now"]);
    until(LONG, "the master acknowledges alone", || acknowledges(lab, "vm1", GROUP, "alone"));
    println!("  alone, the master has {}", flush(lab));
    LOADS.iter().for_each(|load| meter.compare(lab, "alone", *load, 1, ["", ""]));
    lab.vms.iter().for_each(|vm| drop(vm.ok(&["systemctl", "stop", "hand-*"])));
    lab.vms.iter().for_each(|vm| drop(vm.ok(&["rm", "-r", &format!("/{DATA}/hand-{GROUP}")])));
    lab.vms[1].ok(&["rocketmq-agent", "start", GROUP]);
    lab.until_ready();

    let stored = format!("a log of {} MiB", lab.instance("vm1", GROUP).unwrap().max_offset.unwrap() >> 20);
    lab.vm("vm1").power_off();
    let began = Instant::now();
    lab.vm("vm1").boot();
    until(LONG, "the master acknowledges", || acknowledges(lab, "vm1", GROUP, "recovered"));
    row("boot after a power loss to the first SEND_OK", &format!("{} s", began.elapsed().as_secs()), &stored, "", "");
    lab.until_ready();
    row("boot after a power loss to ready", &format!("{} s", began.elapsed().as_secs()), &stored, "", "");
}
