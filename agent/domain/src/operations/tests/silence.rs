//! Silences each other agent in scenarios that must refuse, while its brokers go on. Nothing may be permitted.

use super::{previews::previewed, *};
use crate::{
    health::{
        access::Access,
        finding::DRAINED,
        reboot,
        sighting::{Presence, Sighted, Sighting},
    },
    operations::{
        finding,
        preview::{Count, LifeSigns, Request},
        waiver::Waived,
    },
    resend::finding::RESENDING,
    vocabulary::cause,
};

fn three_hosts(aim: Option<Aim>, edit: Edit) -> Scene {
    let mut scene = Scene::at_rest(&format!("{FILE}[[host]]\nname = \"vm3\"\naddress = \"10.0.0.3\"\n"), World::new(3));
    let intents = Vec::from_iter(aim.map(|aim| Intent { asked: change(), aim, outcome: None }));
    scene.commit(Amendment { edit, intents, message: "".into() });
    let all = scene.hosts.iter_mut().flat_map(|view| &mut view.report.as_mut().unwrap().instances);
    all.filter(|it| it.role == Role::Master).for_each(|it| it.sync_lowered = Some(true));
    scene
}

fn sighting(view: &HostView, answers: bool) -> Sighting {
    let sighted = |it: &InstanceReport| Sighted {
        instance: it.instance.clone(),
        role: it.role,
        address: it.address.clone(),
        answers,
        refuses: false,
        access: Access { permission: answers.then_some(6), listed: Some(true), ..Access::default() },
        timeline: None,
    };
    let instances = view.report.iter().flat_map(|it| &it.instances).map(sighted).collect();
    let presence = if answers { Presence::Runs } else { Presence::Silent };
    Sighting { presence, since: Timestamp(0), is_drained: false, instances }
}

/// Checks that only `cure` brings the permission. The silent host's last report is the true one, an older one, or
/// forgotten. Its brokers are not looked at, answer, or reach only the NameServers.
fn sweep(begin: impl Fn() -> Scene, permits: impl Fn(&mut Scene) -> bool, cure: impl Fn(&mut Scene)) {
    assert!(!permits(&mut begin()));
    let mut cured = begin();
    cure(&mut cured);
    for (at, last) in [1, 2].into_iter().flat_map(|at| [0, 1, 2].map(|last| (at, last))) {
        for answers in [None, Some(true), Some(false)] {
            let mut scene = begin();
            let view = scene.hosts[at].clone();
            scene.sightings.extend(answers.map(|answers| (view.host.clone(), sighting(&view, answers))));
            scene.hosts[at].unknown_since = Some(scene.now);
            scene.hosts[at].report = [&view.report, &cured.hosts[at].report, &None][last].clone();
            assert!(!permits(&mut scene), "{}, report {last}, brokers {answers:?}", view.host);
            (scene.hosts[at], scene.sightings) = (view, Sightings::new());
            cure(&mut scene);
            assert!(permits(&mut scene), "after the silence: {:?}", scene.after(0));
        }
    }
}

/// Returns whether an operation commits or releases a host within a minute, if the brokers find nothing against it.
fn goes_on(scene: &mut Scene) -> bool {
    (0..60).any(|_| match scene.after(1) {
        Step::Ask(question) => {
            scene.memory.answer(question, None, scene.now);
            false
        }
        Step::Wait(cause, _) => finding::DRAINED.is(&cause),
        Step::Commit(_) => true,
    })
}

fn slave(scene: &mut Scene) -> &mut InstanceReport {
    scene.instance(3, "broker-b")
}

fn resending(mut scene: Scene) -> Scene {
    slave(&mut scene).warnings.push(cause(RESENDING.id, "", ""));
    scene
}

#[test]
fn a_host_is_released_only_behind_its_fence() {
    let drain = || Edit::Operation(Operation::Drain { host: vm(2), drained: Drained::default(), force: false });
    let fence = |scene: &mut Scene| scene.instance(2, "broker-b").reasons.push(cause(DRAINED.id, "", ""));
    sweep(|| three_hosts(None, drain()), goes_on, fence);
}

#[test]
fn a_group_is_removed_only_when_its_slave_has_sent_everything() {
    let begin = || {
        let aim = Aim::RemoveGroup { group: group(), leave_unread: false, is_read: false };
        let mut scene =
            three_hosts(Some(aim), Edit::Operation(Operation::Retire { group: group(), why: String::new() }));
        scene.instance(2, "broker-b").fences.insert(Fence::Retiring);
        resending(scene)
    };
    sweep(begin, goes_on, |scene| slave(scene).warnings.clear());
}

/// Returns the replacement of vm3, whose master has a successor.
fn replacement() -> Scene {
    let aim = Aim::Replace { host: vm(3), by: vm(4), address: "10.0.0.4".parse().unwrap(), moves: Vec::new() };
    let promotion = Operation::Promote { group: "broker-c".parse().unwrap(), to: Some(vm(1)), is_lost: false };
    let mut scene = three_hosts(Some(aim), Edit::Operation(promotion));
    scene.instance(1, "broker-c").role = Role::Master;
    scene
}

#[test]
fn a_running_host_is_replaced_only_when_its_slave_has_sent_everything() {
    sweep(|| resending(replacement()), goes_on, |scene| slave(scene).warnings.clear());
}

/// Its brokers may be starting, and no agent would stop them.
#[test]
fn a_host_without_its_agent_is_not_replaced_while_its_nameserver_answers() {
    for presence in [Presence::Runs, Presence::Silent] {
        let mut scene = replacement();
        let mut sighting = Sighting { presence, ..sighting(&scene.hosts[2], false) };
        sighting.instances.iter_mut().for_each(|it| it.access.listed = Some(false));
        scene.sightings.insert(vm(3), sighting);
        scene.hosts[2].unknown_since = Some(scene.now);
        assert_eq!(goes_on(&mut scene), presence == Presence::Silent, "{presence:?}: {:?}", scene.after(0));
    }
}

#[test]
fn a_switchover_promotes_only_after_the_drain() {
    let drained = Turn {
        verb: turn::Verb::HandOver,
        phase: Phase::Drained,
        since: Timestamp(0),
        waits: None,
        leaves_master_alone: false,
    };
    let begin = || three_hosts(Some(Aim::Switchover((group(), vm(3)))), Edit::Nothing);
    sweep(begin, goes_on, |scene| scene.instance(2, "broker-b").rollout = Some(drained.clone()));
}

#[test]
fn no_preview_accepts_a_slave_that_lacks_messages() {
    let (waived, address) = (Waived::default(), "10.0.0.4".parse().unwrap());
    for request in [
        Request::Switchover { group: group(), to: None },
        Request::Promote { group: group(), to: None, waived },
        Request::Replace { host: vm(2), by: vm(4), address, waived },
        Request::RemoveHost(vm(2)),
    ] {
        let accepts = |scene: &mut Scene| {
            let count = (scene.now == Timestamp(0)).then_some(Count::Missing);
            previewed(scene, &request, count, &LifeSigns::default()).outcome.is_ok()
        };
        // The consumers catch up with time.
        sweep(|| three_hosts(None, Edit::Nothing), accepts, |scene| scene.now = Timestamp(1));
    }
}

#[test]
fn no_host_can_reboot_while_another_one_restarts_a_broker() {
    let begin = || {
        let mut scene = three_hosts(None, Edit::Nothing);
        let turn = Turn {
            verb: turn::Verb::Restart,
            phase: Phase::Draining,
            since: Timestamp(0),
            waits: None,
            leaves_master_alone: false,
        };
        slave(&mut scene).rollout = Some(turn);
        scene
    };
    sweep(begin, |scene| reboot::obstacle(&scene.report()).is_none(), |scene| slave(scene).rollout = None);
}
