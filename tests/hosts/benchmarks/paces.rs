//! Measures whether the agent keeps up with many queues and with a fast log, for `make bench`.

use crate::{
    aged::past::{GROUP, grow, is_acknowledged, warm_up},
    bench::row,
    lab::Lab,
    real::{LONG, poll, until},
    vm::DATA,
};
use futures_util::future::try_join_all;
use rocketmq_agent::rocketmq::remoting::{OutgoingMessage, TOOLS_CONSUMER_GROUP, TopicConfig};
use std::time::{Duration, Instant};

pub fn lab() -> Lab {
    let lab = Lab::of_the_readme("5.5.0", "2m-2s-sync").with_optimised_brokers().of_chosen_release().with_disks(16);
    let lab = lab.edited(|file| file.replace("256M", "1G")).with_key("mappedFileSizeCommitLog = 33554432");
    lab.with_sections("[supervision]\nscrub_every = \"1m\"\n")
}

pub fn a_rewind_of_40_000_offsets(lab: &mut Lab) {
    let (broker, began) = (warm_up(lab, GROUP), Instant::now());
    for topic in (0..40).map(|it| format!("Wide{it}")) {
        lab.wait(broker.create_topic(&TopicConfig::new(&topic, 1000))).unwrap();
        (0..1000).for_each(|queue| lab.wait(broker.set_offset(TOOLS_CONSUMER_GROUP, &topic, queue, 0)).unwrap());
    }
    let (serial, table) = (began.elapsed().as_secs_f64(), format!("/{DATA}/{GROUP}/store/config/consumerOffset.json"));
    until(LONG, "the offsets are stored", || lab.vms[0].exec(&["grep", "-q", "Wide39", &table]).status.success());
    lab.vms[0].ok(&["sync"]);
    lab.vm("vm1").power_off();
    lab.vm("vm1").boot();
    until(LONG, "the master answers", || lab.wait(broker.config()).is_ok());
    let began = Instant::now();
    until(LONG, "it takes sends", || is_acknowledged(lab, &broker, "Warm", "again".to_owned()));
    let seconds = began.elapsed().as_secs_f64();
    let (own, beside) = (format!("{seconds:.1} s"), format!("setting them one by one: {serial:.1} s"));
    row("no sends during a rewind of 40,000 offsets", &own, &beside, &format!("{:.2}", seconds / serial), "");
    lab.until_ready();
}

/// Returns how far the master's pass has come.
fn position(lab: &Lab) -> Option<f64> {
    serde_json::from_str::<serde_json::Value>(&lab.vms[0].read(&format!("{DATA}/{GROUP}/notes/scrub.json"))).unwrap()["position"].as_f64()
}

/// The position moves in leaps, each of which makes up for the growth before it. So the first two do not count.
pub fn a_scrub_beside_20_mib_a_second(lab: &mut Lab) {
    grow(lab, GROUP, 1024);
    let mut reached = poll(LONG, "a pass has begun", || position(lab).filter(|it| *it < 3e8).ok_or(String::new()));
    let (broker, began, mut sent, mut leaps) = (warm_up(lab, GROUP), Instant::now(), 0, Vec::new());
    while began.elapsed().as_secs() < 120
        && let Some(at) = position(lab).filter(|it| *it >= reached)
    {
        leaps.extend((at > reached).then(|| [began.elapsed().as_secs_f64(), at / f64::from(1 << 20), f64::from(sent)]));
        let sends = (0..4).map(|_| broker.send(OutgoingMessage::new("Ballast", 0, "x".repeat(256 << 10))));
        (sent, reached) = (sent + u32::from(lab.wait(try_join_all(sends)).is_ok()), at);
        // This sets the rate.
        std::thread::sleep((Duration::from_millis(50) * sent).saturating_sub(began.elapsed()));
    }
    println!("  seconds, MiB checked, MiB sent: {leaps:.0?}");
    let [seconds, checked, grown] = [0, 1, 2].map(|it| leaps[leaps.len() - 1][it] - leaps[1][it]);
    let (own, beside) =
        (format!("{:.0} MiB/s", checked / seconds), format!("the log's growth: {:.0} MiB/s", grown / seconds));
    row("a pass of the scrub", &own, &beside, &format!("{:.2}", checked / grown), "> 1");
}
