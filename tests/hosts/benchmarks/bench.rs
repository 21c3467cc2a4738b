//! Measures the agent's cost under systemd in comparison with hand-written units, for `make bench`. It makes no
//! assertions. Each row of the table is a line with `ROW`, the subject, the agent's value, the other value, their ratio
//! and the target.

use crate::{
    lab::Lab,
    one_file::share_a_secret,
    real::{LONG, until},
    vm::Vm,
};
use std::{
    fs,
    path::PathBuf,
    time::{Duration, Instant},
};

pub const INSTANCES: [&str; 3] = ["namesrv", "broker-a", "broker-b"];

pub fn row(what: &str, agent: &str, beside: &str, ratio: &str, target: &str) {
    println!("ROW\t{what}\t{agent}\t{beside}\t{ratio}\t{target}");
}

pub fn number(variable: &str, default: u32) -> u32 {
    std::env::var(variable).map_or(default, |text| text.parse().unwrap())
}

pub fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

/// Writes units as guides show them, which start the same JVMs as the agent's units.
pub fn write_by_hand(vm: &Vm) {
    for instance in INSTANCES {
        let unit = vm.read(&format!("etc/systemd/system/rocketmq-{instance}.service"));
        let lines = |keys: &[&str]| {
            let kept = unit.lines().filter(|line| keys.iter().any(|key| line.starts_with(key)));
            kept.map(|line| line.to_owned() + "\n").collect::<String>()
        };
        let start = lines(&["ExecStart="]);
        let java = &start[start.find("/java").map(|at| start[..at].rfind([' ', '"']).unwrap()).unwrap()..];
        let java = java.trim_start_matches([' ', '"']).replacen("java\"", "java", 1);
        let service = lines(&["User=", "Group=", "WorkingDirectory=", "Environment=", "Standard", "LimitNOFILE="]);
        let restart = "Restart=always\nSuccessExitStatus=143\nKillMode=mixed\nTimeoutStopSec=300\n";
        vm.write(
            &format!("etc/systemd/system/hand-{instance}.service"),
            &format!("[Unit]\nStartLimitIntervalSec=0\n[Service]\nExecStart={java}{service}{restart}"),
        );
    }
    vm.ok(&["systemctl", "daemon-reload"]);
}

pub fn everywhere(lab: &Lab, verb: &[&str], units: &[String]) {
    std::thread::scope(|scope| {
        for vm in &lab.vms {
            let command: Vec<&str> =
                [&["systemctl"], verb].concat().into_iter().chain(units.iter().map(String::as_str)).collect();
            scope.spawn(move || vm.ok(&command));
        }
    });
}

/// Returns the file that lists the processes of a unit. It changes immediately.
pub fn processes_of(vm: &Vm, unit: &str) -> PathBuf {
    let group = vm.property(unit, "ControlGroup");
    let found = vm.control_groups().into_iter().map(|host| host.join("payload").join(group.trim_start_matches('/')));
    found.map(|folder| folder.join("cgroup.procs")).find(|file| file.exists()).unwrap()
}

/// Returns the pids of a unit in this machine's numbering.
pub fn pids_of(file: &PathBuf) -> Vec<u32> {
    fs::read_to_string(file).unwrap_or_default().lines().filter_map(|line| line.parse().ok()).collect()
}

/// Returns the milliseconds from each SIGKILL to the next process. `serves` must wait until the previous process is
/// ready. If a process is killed during its start, the agent backs off, which would falsify the result.
fn restarts(lab: &Lab, unit: &str, serves: &dyn Fn()) -> Vec<f64> {
    let vm = &lab.vms[0];
    let file = processes_of(vm, unit);
    let mut times = Vec::new();
    for _ in 0..number("KILLS", 5) {
        until(LONG, "it runs", || pids_of(&file).len() == 1 && vm.property(unit, "ActiveState") == "active");
        serves();
        let before = pids_of(&file)[0];
        crate::real::kill_9(before);
        let began = Instant::now();
        while pids_of(&file).iter().all(|pid| *pid == before) {
            assert!(began.elapsed() < LONG, "{unit} does not come back");
            std::thread::sleep(Duration::from_micros(200));
        }
        times.push(began.elapsed().as_secs_f64() * 1000.0);
    }
    times
}

/// Waits until the agent has forgotten all failures of the instance.
fn until_settled(lab: &Lab, instance: &str) {
    let vm = &lab.vms[0];
    until(LONG, "the agent finds it ready", || {
        let pid = vm.property(&format!("rocketmq-{instance}"), "MainPID");
        lab.instance(vm.name, instance)
            .is_ok_and(|found| found.is_ready() && found.pid.is_some_and(|found| found.to_string() == pid))
    });
}

/// Measures the same instance under the agent and in hand-written units, in turns.
pub fn restart_beside_units_written_by_hand(lab: &mut Lab) {
    let settings = [("Restart=always, 100 ms", ""), ("Restart=always, 0 s", "RestartSec=0\n")];
    lab.vms.iter().for_each(write_by_hand);
    for instance in ["namesrv", "broker-a"] {
        let (own, by_hand) = ([format!("rocketmq-{instance}")], [format!("hand-{instance}")]);
        let path = format!("etc/systemd/system/{}.service", by_hand[0]);
        let plain = lab.vms[0].read(&path);
        let (mut agent, mut hands) = (Vec::new(), [const { Vec::new() }; 2]);
        for _ in 0..number("ROUNDS", 3) {
            agent.extend(restarts(lab, &own[0], &|| until_settled(lab, instance)));
            // The agent does not restart a unit that was stopped by hand.
            everywhere(lab, &["stop"], &own);
            for (hand, (_, setting)) in hands.iter_mut().zip(settings) {
                lab.vms[0].write(&path, &(plain.clone() + setting));
                lab.vms[0].ok(&["systemctl", "daemon-reload"]);
                everywhere(lab, &["start"], &by_hand);
                hand.extend(restarts(lab, &by_hand[0], &|| ()));
                everywhere(lab, &["stop"], &by_hand);
            }
            everywhere(lab, &["start"], &own);
            lab.until_ready();
        }
        println!("  {instance}: agent {agent:.1?}, by hand {hands:.1?}");
        let agent = median(agent);
        for (hand, (name, _)) in hands.into_iter().zip(settings) {
            let hand = median(hand);
            let ratio = format!("{:.2}", agent / hand);
            let (agent, hand) = (format!("{agent:.1} ms"), format!("{name}: {hand:.1} ms"));
            row(&format!("{instance}, killed to running again, median"), &agent, &hand, &ratio, "");
        }
    }
}

/// Returns the user and system time of a process in seconds (proc(5): fields 14 and 15 of stat, in ticks of 10 ms).
pub fn cpu_seconds(pid: u32) -> f64 {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).unwrap();
    let after_name = &stat[stat.rfind(')').unwrap() + 2..];
    let fields: Vec<&str> = after_name.split(' ').collect();
    fields[11..13].iter().map(|ticks| ticks.parse::<f64>().unwrap()).sum::<f64>() / 100.0
}

/// Returns one line of a process's status in MiB.
pub fn memory(pid: u32, key: &str) -> f64 {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).unwrap();
    let kib = status.lines().find_map(|line| line.strip_prefix(key)?.split_whitespace().next()?.parse::<f64>().ok());
    kib.unwrap() / 1024.0
}

/// `BESIDE` can name another version of the agent, which then runs on the second host for comparison.
///
/// The hosts share a secret, so the cost includes comparing the members' logs.
pub fn an_idle_agent(lab: &mut Lab) {
    share_a_secret(lab);
    let beside = std::env::var_os("BESIDE");
    if let Some(program) = &beside {
        let vm = &lab.vms[1];
        vm.copy_in(program.as_ref(), "usr/bin/rocketmq-agent.beside");
        vm.ok(&["mv", "/usr/bin/rocketmq-agent.beside", "/usr/bin/rocketmq-agent"]);
        // Restart both, so that they have run equally long.
        everywhere(lab, &["restart"], &["rocketmq-agent".to_owned()]);
        lab.until_ready();
    }
    let pid = |vm: &Vm| pids_of(&processes_of(vm, "rocketmq-agent"))[0];
    let pids: Vec<u32> = lab.vms.iter().take(if beside.is_some() { 2 } else { 1 }).map(pid).collect();
    let seconds = number("IDLE_SECONDS", 600);
    let before: Vec<f64> = pids.iter().map(|pid| cpu_seconds(*pid)).collect();
    // The measurement needs this exact time, so there is no condition to poll.
    std::thread::sleep(Duration::from_secs(u64::from(seconds)));
    let percent = |(pid, before): (&u32, f64)| (cpu_seconds(*pid) - before) / f64::from(seconds) * 100.0;
    let percents: Vec<f64> = pids.iter().zip(before).map(percent).collect();
    let memory: Vec<f64> = pids.iter().map(|pid| memory(*pid, "VmRSS:")).collect();
    let text = |number: Option<&f64>, digits: usize, unit: &str| {
        number.map(|number| format!("{number:.digits$} {unit}")).unwrap_or_default()
    };
    let shown = |what: &str, numbers: &[f64], digits: usize, unit: &str, target: &str| {
        row(what, &text(numbers.first(), digits, unit), &text(numbers.get(1), digits, unit), "", target);
    };
    shown("idle agent, resident memory", &memory, 1, "MiB", "");
    shown(&format!("idle agent, CPU over {seconds} s"), &percents, 3, "% of a core", "<= 0.1 %");
}
