//! Why a master takes no sends, and who gives its permission back.

use super::*;
use crate::{
    desired::{Reboot, send_fence},
    health::{
        fence::{Facts, Fence, Fences, Process, Shown, reasons, refuses, tell},
        permission::{FenceNote, wanted},
        turn::Hold,
    },
    rocketmq::online::FENCED,
    vocabulary::cause,
};

fn master() -> Instance {
    instance("2m-2s-sync", "broker-a")
}

fn alone(facts: &mut BrokerFacts) {
    facts.pairs[0].partner = Fact::Unknown("timed out".into());
    facts.pairs[0].ha_connection = Fact::Known(HaConnection::Missing);
}

fn alone_and_lowered(facts: &mut BrokerFacts) {
    alone(facts);
    lowered(facts);
}

/// Returns the fences of a master that has answered for some seconds.
fn fences(master: &Instance, facts: Facts, seconds: u64, change: fn(&mut BrokerFacts)) -> Vec<Fence> {
    let mut seen = healthy(master);
    change(&mut seen);
    let process = Process::of(master.broker.as_ref().unwrap(), &seen, Duration::from_secs(seconds), false);
    Vec::from_iter(reasons(master, facts, process))
}

const STARTS: Facts = Facts {
    hold: Some(Hold::UntilAble),
    is_host_drained: false,
    is_new: false,
    is_disk_full: false,
    is_promoted: false,
    is_seamless: false,
    is_unverified: false,
    reboot: None,
};

#[test]
fn a_restarted_master_gets_sends_as_soon_as_it_could_acknowledge_them() {
    assert_eq!(fences(&master(), STARTS, 5, alone), [Fence::Restart]);
    assert_eq!(fences(&master(), STARTS, 5, |_| {}), []);
    assert_eq!(fences(&master(), STARTS, 15, alone_and_lowered), [], "its slave's host is lost");
    assert_eq!(fences(&instance("2m-2s-async", "broker-a"), STARTS, 0, alone), []);
    assert_eq!(fences(&master(), STARTS, 120, alone), [], "it is never lowered");
    let drains = Facts { hold: Some(Hold::Throughout), ..STARTS };
    assert_eq!(fences(&master(), drains, 600, |_| {}), [Fence::Restart]);
}

#[test]
fn the_end_of_a_restart_reopens_no_master_that_is_drained_or_retires() {
    assert_eq!(fences(&master(), Facts { is_host_drained: true, ..STARTS }, 5, |_| {}), [Fence::HostDrain]);
    let mut retires = master();
    retires.broker.as_mut().unwrap().is_retiring = true;
    assert_eq!(fences(&retires, STARTS, 5, |_| {}), [Fence::Retiring]);
}

#[test]
fn a_shutdown_fences_only_the_process_and_a_boot_only_until_it_could_acknowledge() {
    let [leaves, returns] = [Reboot::Shutdown, Reboot::Return].map(|it| Facts { reboot: Some(it), ..Facts::default() });
    assert_eq!(fences(&master(), leaves, 600, |_| {}), [Fence::Shutdown]);
    assert_eq!(fences(&master(), leaves.for_file(), 600, |_| {}), []);
    assert_eq!(fences(&master(), returns, 5, alone), [Fence::Restart]);
    assert_eq!(fences(&master(), returns, 5, |_| {}), []);
}

#[test]
fn a_promoted_master_is_fenced_for_a_minute_and_until_it_could_acknowledge() {
    let promoted = Facts { is_promoted: true, ..Facts::default() };
    assert_eq!(Vec::from_iter(reasons(&master(), promoted, Process::default())), [Fence::Promoted]);
    assert_eq!(fences(&master(), promoted, 59, |_| {}), [Fence::Promoted]);
    assert_eq!(fences(&master(), promoted, 60, alone), [Fence::Promoted]);
    assert_eq!(fences(&master(), promoted, 60, |_| {}), []);
    assert_eq!(fences(&master(), promoted, 60, alone_and_lowered), []);
}

#[test]
fn a_master_on_a_failed_disk_refuses_sends_and_says_why() {
    fn fail(facts: &mut BrokerFacts) {
        let Fact::Known(runtime) = &mut facts.runtime else { panic!() };
        runtime.has_failed_disk = true;
    }
    assert_eq!(fences(&master(), Facts::default(), 600, fail), [Fence::DiskFailed]);
    assert!(Fence::DiskFailed.refuses());
    assert_eq!(ids(&judged("2m-2s-sync", "broker-a", fail).reasons), ["disk-read-only"]);
}

fn all(instance: &Instance) -> Fences {
    let facts = Facts {
        is_host_drained: true,
        is_new: true,
        is_disk_full: true,
        is_promoted: true,
        is_unverified: true,
        ..STARTS
    };
    reasons(instance, facts, Process { has_gap: true, is_cut_off: true, ..Process::default() })
}

#[test]
fn a_slave_is_fenced_only_for_its_disk_and_planned_fences_refuse_nobody() {
    assert_eq!(all(&instance("2m-2s-sync", "broker-b")), [Fence::DiskFull, Fence::LogGap].into());
    assert_eq!(all(&instance("2m-2s-sync", "namesrv")), Fences::new());
    assert!(!refuses(&[Fence::Restart, Fence::HostDrain, Fence::Retiring, Fence::New].into()));
}

/// Reports a master that is out of the route, and refuses sends if a fence asks for that.
fn told(shown: &Shown) -> InstanceReport {
    let mut report = judged("2m-2s-sync", "broker-a", |facts| {
        let (Fact::Known(config), Fact::Known(runtime)) = (&mut facts.config, &mut facts.runtime) else { panic!() };
        config.extend(refuses(&shown.fences).then(|| (send_fence::KEY.to_string(), FENCED.to_owned())));
        runtime.gap = shown.fences.contains(&Fence::LogGap).then_some(512);
        facts.permission = Some(4);
    });
    tell(&master(), shown, || cause("promoted", "", ""), &mut report);
    report
}

#[test]
fn a_report_names_every_fence_and_blames_no_person_or_disk_for_it() {
    let report = told(&Shown { fences: all(&master()), ..Shown::default() });
    assert_eq!(report.fences, all(&master()));
    assert_eq!(ids(&report.reasons), ["log-gap", "sends-held", "promoted", "cut-off", "new-master", "unverified"]);
    let report = told(&Shown { fences: [Fence::CutOff].into(), ..Shown::default() });
    assert_eq!((report.state, ids(&report.reasons)), (State::NotReady, vec!["cut-off"]));
}

#[test]
fn a_master_that_is_fenced_for_a_restart_stays_ready_and_says_so() {
    let shown = Shown { fences: [Fence::Restart].into(), ..Shown::default() };
    let report = told(&shown);
    assert_eq!((report.state, ids(&report.warnings)), (State::Ready, vec!["restart-fence"]));
    assert_eq!(ids(&told(&Shown { is_by_hand: true, ..shown }).reasons), ["read-only"]);
}

#[test]
fn the_fence_of_a_newer_agent_leaves_its_report_readable() {
    let read: Fences = serde_json::from_str(r#"["host-drain", "next-year"]"#).unwrap();
    assert_eq!(read, [Fence::HostDrain, Fence::Other].into());
}

#[test]
fn the_agent_gives_back_the_permission_that_it_took() {
    let note = FenceNote::of(None, 7, "6");
    assert_eq!(wanted(true, Some(&note), 7, "6"), "4");
    assert_eq!(FenceNote::of(Some(&note), 7, "4"), note);
    assert_eq!([7, 8].map(|pid| wanted(false, Some(&note), pid, "4")), ["6"; 2]);
    assert_eq!(wanted(true, None, 7, "6"), "6", "nobody would give it back");
}

#[test]
fn a_permission_that_a_person_removed_stays_removed_while_the_process_lives() {
    assert_eq!(wanted(false, None, 7, "4"), "4");
    let note = FenceNote::of(None, 7, "4");
    assert_eq!(wanted(false, Some(&FenceNote::of(Some(&note), 7, "4")), 7, "4"), "4");
    assert_eq!(wanted(false, Some(&note), 8, "4"), "6", "the next process has the fence from its file");
    assert_eq!(wanted(false, Some(&FenceNote::of(None, 7, "2")), 7, "4"), "2");
    let note = FenceNote::default();
    assert_eq!([true, false].map(|is_fenced| wanted(is_fenced, Some(&note), 7, "0")), ["0"; 2]);
}

#[test]
fn a_lowered_master_that_hears_no_majority_for_ten_seconds_is_cut_off() {
    let master = master();
    let looks = |change: fn(&mut BrokerFacts), is_in_minority: [bool; 3]| {
        let (mut facts, mut track) = (healthy(&master), crate::health::cut_off::CutOff::default());
        change(&mut facts);
        let expected = master.broker.as_ref().unwrap();
        [0, 1, 2].map(|at| track.look(Duration::from_secs(5 * at as u64), expected, &facts, is_in_minority[at]))
    };
    assert_eq!(looks(alone_and_lowered, [true; 3]), [false, false, true]);
    assert_eq!(looks(alone_and_lowered, [true, false, true]), [false; 3]);
    assert_eq!(looks(alone, [true; 3]), [false; 3], "it acknowledges nothing anyway");
    let fenced_by_an_earlier_agent = |facts: &mut BrokerFacts| {
        alone_and_lowered(facts);
        let Fact::Known(config) = &mut facts.config else { panic!() };
        config.insert(send_fence::KEY.to_string(), FENCED.to_owned());
    };
    assert_eq!(looks(fenced_by_an_earlier_agent, [true, true, false]), [true, true, false]);
}
