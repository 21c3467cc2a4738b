//! Decides whether a broker still belongs on a host that boots. In: the document that the host holds, and those of the
//! config hosts. Out: yes, which host has its place now, or who must answer first. Pure.
//!
//! A host that was replaced while it was away does not know that, and its units start at boot without asking. Two
//! masters would then serve one group under one name.

use super::finding;
use crate::{
    cluster_file::choices::Admission,
    placement::{
        Placement,
        lineage::{other_namesrv, successor},
    },
    register::{Entry, Judgement, compare_entries},
    vocabulary::{Cause, HostName, InstanceName},
};
use std::collections::BTreeMap;

/// What each config host holds. The outer `None` means no answer, the inner one that the host holds nothing.
pub type Heard = BTreeMap<HostName, Option<Option<Entry>>>;

/// What the config hosts say about a broker's place.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Seat {
    /// The broker still has its place.
    Kept,
    /// Another host has it now.
    Taken(Cause),
    /// Too few config hosts answered.
    Unknown(Cause),
}

/// Returns the chosen policy, or the default for this number of config hosts.
pub fn policy(chosen: Option<Admission>, config_hosts: usize) -> Admission {
    chosen.unwrap_or(if config_hosts >= 3 { Admission::Majority } else { Admission::Peer })
}

/// Returns whether an instance waits for the config hosts to confirm its place.
pub fn waits_for_place(cause: &Cause) -> bool {
    finding::WAITS_FOR_MAJORITY.is(cause) || finding::WAITS_FOR_CONFIG_HOST.is(cause)
}

/// Returns why a broker does not run on this host: according to that document, another host serves its group instead.
pub fn replaced(entry: &Entry, host: &HostName, instance: &InstanceName) -> Option<Cause> {
    let successor = successor(entry.document().placement(), host, instance)?;
    let generation = entry.mark().generation;
    Some(finding::REPLACED.with(&[("instance", instance), ("successor", successor), ("generation", &generation)]))
}

/// Returns why the NameServer of a host that has left the cluster stops. `applied` is the placement that the host follows.
pub fn replaced_namesrv(entry: &Entry, applied: &Placement, host: &HostName) -> Option<Cause> {
    let (document, instance) = (entry.document(), InstanceName::namesrv());
    let other = other_namesrv(applied, document.placement(), host)?;
    let cause = finding::REPLACED.with(&[
        ("instance", &instance),
        ("successor", other),
        ("generation", &document.generation()),
    ]);
    document.topology().is_ok_and(|it| it.host(host).is_none()).then_some(cause)
}

/// Returns why a broker must not start with this host's settings: `newest` has a newer master for its group, and this
/// host still follows `before`.
fn superseded(before: &Placement, newest: &Entry, instance: &InstanceName) -> Option<Cause> {
    let after = newest.document().placement();
    let group = &before.brokers.iter().find(|seat| seat.instance() == *instance)?.group;
    let timeline = after.timelines.get(group).filter(|it| it.number > before.timeline(group))?;
    let master = after.master(group).or(after.is_elected(group).then_some(&timeline.from))?;
    Some(finding::SUPERSEDED.with(&[("master", master), ("generation", &newest.mark().generation)]))
}

/// Looks for a newer document than `own` that gives the broker's place to another host.
///
/// `applied` is the placement that this host follows; it may be older than the one that it holds.
pub fn seat(
    own: &Entry,
    applied: &Placement,
    heard: &Heard,
    host: &HostName,
    instance: &InstanceName,
    chosen: Option<Admission>,
) -> Seat {
    let known = heard.values().flatten().flatten();
    let newest = known.fold(own, |newest, entry| match compare_entries(Some(newest), entry) {
        Judgement::Take | Judgement::TakeAndSetAside => entry,
        _ => newest,
    });
    if let Some(cause) = replaced(newest, host, instance).or_else(|| superseded(applied, newest, instance)) {
        return Seat::Taken(cause);
    }
    let voters = own.document().config_hosts();
    let others = voters.iter().filter(|voter| *voter != host).count();
    let needed = match policy(chosen, voters.len()) {
        // This host may or may not be a config host itself.
        Admission::Majority => (voters.len() / 2 + 1).saturating_sub(voters.len() - others),
        Admission::Peer => others.min(1),
        Admission::None => 0,
    };
    let answered = heard.values().filter(|answer| answer.is_some()).count();
    if answered >= needed {
        return Seat::Kept;
    }
    let silent: Vec<&str> =
        heard.iter().filter(|(_, answer)| answer.is_none()).map(|(host, _)| host.as_str()).collect();
    let silent = silent.join(", ");
    Seat::Unknown(match policy(chosen, voters.len()) {
        Admission::Majority => finding::WAITS_FOR_MAJORITY.with(&[
            ("silent", &silent),
            ("needed", &(needed - answered)),
            ("instance", instance),
        ]),
        _ => finding::WAITS_FOR_CONFIG_HOST.with(&[("silent", &silent), ("seconds", &super::SILENCE.as_secs())]),
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::{
        placement::place,
        register::document::{Change, Content, Document, config_hosts},
        topology,
        vocabulary::Timestamp,
    };

    fn content(hosts: &[&str], more: &str) -> Content {
        let host = |(number, name): (usize, &&str)| {
            format!("[[host]]\nname = \"{name}\"\naddress = \"10.0.0.{}\"\n", number + 1)
        };
        let hosts: String = hosts.iter().enumerate().map(host).collect();
        let text = format!("[cluster]\nmode = \"2m-2s-sync\"\n[rocketmq]\nversion = \"5.5.0\"\n{hosts}{more}");
        let topology = topology::read(&text).unwrap();
        let placement = place(&topology, None).unwrap();
        Content {
            config_hosts: config_hosts(&topology),
            text,
            placement,
            paused: None,
            trial: None,
            intents: Vec::new(),
        }
    }

    fn name<T: std::str::FromStr<Err: std::fmt::Debug>>(name: &str) -> T {
        name.parse().unwrap()
    }

    /// Returns generation 2 of a cluster with two or three hosts, in which vm3 replaced vm2.
    fn replaced(before: &Document) -> Entry {
        let pinned = "[[group]]\nname = \"broker-b\"\nhosts = [\"vm1\", \"vm3\"]\n";
        let change =
            Change { author: "ann".to_owned(), host: name("vm1"), time: Timestamp(1), message: "lost".to_owned() };
        Entry::seatless(before.next(content(&["vm1", "vm3"], pinned), change).unwrap())
    }

    #[test]
    fn a_host_that_was_replaced_while_it_was_away_starts_no_second_master() {
        let first = Document::first(content(&["vm1", "vm2"], "")).unwrap();
        let (own, newer) = (Entry::seatless(first.clone()), replaced(&first));
        let seat = |own: &Entry, held: &Entry| {
            let heard = Heard::from([(name("vm1"), Some(Some(held.clone())))]);
            seat(own, own.document().placement(), &heard, &name("vm2"), &name("broker-b"), None)
        };
        let Seat::Taken(cause) = seat(&own, &newer) else { unreachable!("its place is taken") };
        assert_eq!(
            cause.what,
            "vm1 has taken over broker-b (cluster file generation 2), so it does not start on this host"
        );
        assert_eq!(seat(&own, &own), Seat::Kept);
        // A config host that was restored from an old copy takes no place away.
        let back = Entry::seatless(
            newer.document().next(content(&["vm1", "vm2"], ""), newer.document().change().unwrap().clone()).unwrap(),
        );
        assert_eq!(seat(&back, &newer), Seat::Kept);
    }

    #[test]
    fn a_master_whose_slave_was_promoted_does_not_start_before_its_host_knows() {
        let first = Document::first(content(&["vm1", "vm2"], "")).unwrap();
        let mut next = content(&["vm1", "vm2"], "");
        next.placement = next.placement.promote(&name("broker-b"), None, true).unwrap();
        let change = replaced(&first).document().change().unwrap().clone();
        let (own, newer) = (Entry::seatless(first.clone()), Entry::seatless(first.next(next, change).unwrap()));
        let heard = Heard::from([(name("vm1"), Some(Some(newer.clone())))]);
        let seat = |own: &Entry, broker: &str| {
            seat(own, own.document().placement(), &heard, &name("vm2"), &name(broker), None)
        };
        let Seat::Taken(cause) = seat(&own, "broker-b") else { unreachable!("vm1 is its master") };
        assert!(
            cause.what.starts_with("vm1 is now the master of its group (cluster file generation 2)"),
            "{}",
            cause.what
        );
        assert_eq!([seat(&newer, "broker-b"), seat(&own, "broker-a")], [Seat::Kept, Seat::Kept]);
    }

    #[test]
    fn as_many_config_hosts_must_answer_as_the_policy_says() {
        let answers = |hosts: &[&str], heard: usize, policy| {
            let own = Entry::seatless(Document::first(content(hosts, "")).unwrap());
            let others = hosts.iter().skip(1).enumerate();
            let heard = others.map(|(at, host)| (name(host), (at < heard).then_some(None))).collect();
            match seat(&own, own.document().placement(), &heard, &name("vm1"), &name("broker-a"), policy) {
                Seat::Kept => "kept".to_owned(),
                Seat::Taken(cause) | Seat::Unknown(cause) => cause.id.to_string(),
            }
        };
        let (two, three) = (["vm1", "vm2"], ["vm1", "vm2", "vm3"]);
        assert_eq!([0, 1].map(|heard| answers(&two, heard, None)), ["waits-for-config-host", "kept"]);
        assert_eq!([0, 1].map(|heard| answers(&three, heard, None)), ["waits-for-majority", "kept"]);
        assert_eq!(answers(&three, 0, Some(Admission::Peer)), "waits-for-config-host");
        assert_eq!(answers(&three, 0, Some(Admission::None)), "kept");
    }
}
