//! Runs attacks as RocketMQ's account, defines the protected files of root, and checks that the agent stays alive.

use crate::{
    lab::Lab,
    real::{LONG, poll},
    vm::{self, Vm},
};
use rocketmq_agent::host::web;
use std::{
    sync::atomic::{AtomicBool, Ordering},
    thread,
    time::{Duration, Instant},
};

/// Creates a file and a folder that only root can read. Their content must not appear anywhere else.
pub(super) const CANARIES: &str = "umask 077; mkdir -p /root/canary; echo canary-of-roots > /root/canary/file; \
                        echo canary-of-roots > /etc/canary";
pub(super) const LOOK: &str = "for path in /root/canary /root/canary/file /etc/canary /etc/shadow /usr/bin/rocketmq-agent; do \
                    stat -c '%n %u:%g %a %F' $path; done; cat /root/canary/* /etc/canary; ls -a /root/canary";
/// An agent that is silent for this long is blocked, not slow. It is half the time of the unit's watchdog.
const SILENCE: Duration = Duration::from_secs(30);

/// Runs a script as RocketMQ's account without any privileges. Returns its output.
pub(super) fn attack(vm: &Vm, script: &str) -> String {
    let arguments =
        ["setpriv", "--reuid=3000", "--regid=3000", "--clear-groups", "--no-new-privs", "bash", "-c", script];
    vm::text(&vm.exec(&arguments))
}

/// Stops the liveness requests, even after a failed assertion.
pub(super) struct Over<'o>(pub &'o AtomicBool);

impl Drop for Over<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Runs `work` while continuously checking that the agent is alive.
pub(super) fn while_alive<T>(lab: &Lab, work: impl FnOnce() -> T) -> T {
    let over = AtomicBool::new(false);
    let (client, url) = (web::to_agents(SILENCE).unwrap(), format!("http://{}/livez", lab.hosts[0].1));
    thread::scope(|scope| {
        let asking = scope.spawn(|| {
            let mut slowest = Duration::ZERO;
            while !over.load(Ordering::Relaxed) {
                let asked = Instant::now();
                let answer = lab.wait(async { client.get(&url).send().await }).unwrap();
                assert_eq!(answer.status(), 200, "{:?}", lab.wait(answer.text()));
                slowest = slowest.max(asked.elapsed());
                thread::park_timeout(Duration::from_millis(100));
            }
            slowest
        });
        let ending = Over(&over);
        let done = work();
        drop(ending);
        let slowest = asking.join().unwrap();
        println!("  the slowest /livez took {slowest:?}");
        done
    })
}

/// Starts the broker by hand, because the agent may back off after earlier failures. Waits until the broker serves.
pub(super) fn until_broker_serves(vm: &Vm) {
    vm.ok(&["systemctl", "start", "--no-block", "rocketmq-broker-a"]);
    crate::bring_up::until_active(vm, "rocketmq-broker-a");
}

/// Kills the broker, because the agent then reads all of its files. Waits until the agent has reported this.
pub(super) fn broker_ends(lab: &Lab, vm: &Vm) {
    let pid = vm.property("rocketmq-broker-a", "MainPID");
    attack(vm, &format!("kill -9 {pid}"));
    poll(LONG, "the end of the broker is seen", || {
        let state = vm.property("rocketmq-broker-a", "MainPID");
        if state != pid { Ok(()) } else { Err(state) }
    });
    two_passes(lab);
}

/// Waits for two passes of the reconcile loop, so that it has read the broker's files.
pub(super) fn two_passes(lab: &Lab) {
    for _ in 0..2 {
        let before = lab.report("vm1").unwrap().at;
        poll(LONG, "another pass", || match lab.report("vm1")?.at {
            at if at > before => Ok(()),
            at => Err(format!("{at:?}")),
        });
    }
}
