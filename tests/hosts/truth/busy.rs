//! Each cause of "broker busy", with the default limits. Bursts without a gap count as one, so the least specific one comes first.

use super::{
    application::Application,
    brokers::burst,
    errors::{error_of, explanation},
};
use crate::{
    aged::past::{GROUP, mqadmin, warm_up},
    lab::Lab,
    real::{LONG, poll, until},
    vm::DATA,
};

const MASTER: &str = "10.77.0.1:10911";

fn sender(lab: &Lab) -> Application {
    warm_up(lab, GROUP);
    Application::of_class(lab, "Mishaps", "senders")
}

/// Lets so many other applications send bursts meanwhile.
fn beside_bursts<T: Send>(count: usize, work: impl FnOnce() -> T + Send) {
    std::thread::scope(|scope| {
        let work = scope.spawn(work);
        while !work.is_finished() {
            std::thread::scope(|round| (0..count).for_each(|_| drop(round.spawn(|| burst(MASTER)))));
        }
    });
}

/// Ends the client after its first refusal. The record must have that cause, and at least the client's count.
fn is_blamed(lab: &Lab, client: Application, bottleneck: &str) {
    let error = error_of(&client, "failed ", " busy");
    let seen = client.lines("failed ").iter().filter(|it| it.contains(" busy")).count();
    drop(client);
    poll(LONG / 8, "the record has the cause", || {
        let found = lab.instance("vm1", GROUP)?.warnings.into_iter().find(|it| it.id == "broker-busy").ok_or("none")?;
        let has_all = found.values.get("count").map_or(lab.version.starts_with('4'), |it| seen <= it.parse().unwrap());
        if has_all && found.values["bottleneck"] == bottleneck { Ok(()) } else { Err(format!("{seen}: {found:?}")) }
    });
    lab.until_ready();
    assert_eq!(explanation(lab, &error)["id"], "broker-busy");
}

/// 4.x samples its queue once a second, so the flood goes on there until a sample has met it.
pub fn a_busy_master_blames_the_rate_of_a_flood(lab: &mut Lab) {
    let (client, lab) = (sender(lab), &*lab);
    beside_bursts(3, || {
        error_of(&client, "failed ", " busy");
        lab.version.starts_with('4').then(|| lab.until_reason("vm1", GROUP, "broker-busy"))
    });
    is_blamed(lab, client, "rate");
}

/// A send holds its thread while it waits for the slave only before 4.7, or with this key of 5.x.
pub fn a_busy_master_blames_its_paused_slave(lab: &mut Lab) {
    let set = |value| mqadmin(lab, &format!("updateBrokerConfig -b {MASTER} -k asyncSendEnable -v {value}"));
    set(false);
    let (client, pid) = (sender(lab), lab.pid("vm2", GROUP));
    lab.host("vm2").ok(&["sh", "-c", &format!("kill -STOP {pid}; sleep 4; kill -CONT {pid}")]);
    is_blamed(lab, client, "slave");
    set(true);
}

/// Some freezes stop the whole JVM. It then refuses nothing, and its clients only time out.
pub fn a_busy_master_blames_its_frozen_disk(lab: &mut Lab) {
    let (client, disk) = (sender(lab), lab.host("vm1").path(DATA));
    let freeze = r#"mountpoint -q "$0" && fsfreeze -f "$0" && sleep 4 && fsfreeze -u "$0" && sleep 1"#;
    until(LONG / 2, "a send is refused", || {
        crate::vm::run("sh", &["-c", freeze, disk.to_str().unwrap()]);
        client.lines("failed ").iter().any(|it| it.contains(" busy"))
    });
    let timeout = error_of(&client, "failed ", "imeout");
    is_blamed(lab, client, "disk");
    assert_eq!(explanation(lab, &timeout)["id"], "broker-busy");
}

/// Stops the JVM inside some collections, as swapping does.
pub fn a_busy_master_blames_its_collector(lab: &mut Lab) {
    let (client, pid) = (sender(lab), lab.pid("vm1", GROUP));
    let wait = format!("grep -q 'gc,start.*Pause' <(timeout 60 tail -n0 -f /{DATA}/{GROUP}/logs/gc.log 2>&1)");
    let script = format!("for _ in 1 2 3; do {wait}; kill -STOP {pid}; sleep 1.5; kill -CONT {pid}; done");
    let mut pauses = lab.host("vm1").begin(&["nice", "-n-15", "bash", "-c", &script]);
    beside_bursts(2, || pauses.wait().unwrap());
    is_blamed(lab, client, "collector");
}
