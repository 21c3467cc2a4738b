//! What an operator should know before brokers with messages get another cluster file. In: both files and their
//! placements. Out: one line each. Nothing is refused here.

use crate::{
    desired::tls_addresses,
    language::Text,
    placement::Placement,
    rocketmq::{
        acl::{Acl, Generation},
        catalogue::{self, File, quirks},
        releases,
    },
    topology::{Topology, tls},
    vocabulary::Version,
};
use std::collections::BTreeSet;

/// Returns what to know about the change from one to the other.
pub fn between(before: (&Topology, &Placement), after: (&Topology, &Placement)) -> Vec<Text> {
    let (old, new) = (before.0, after.0);
    let of_groups = after.1.brokers.iter().map(|seat| (old.version_of(&seat.group), new.version_of(&seat.group)));
    let steps: BTreeSet<(Version, Version)> =
        of_groups.chain([(old.version, new.version), (old.namesrv_version(), new.namesrv_version())]).collect();
    let said = |(from, to): (Version, Version)| {
        let lines = releases::on_the_way(from, to).into_iter();
        lines.map(move |line| text!("RocketMQ {from} to {to}: {line}", "RocketMQ {from} 到 {to}：{line}"))
    };
    let mut lines: Vec<Text> = steps.into_iter().flat_map(said).collect();
    // Instances restart one by one, so the first one gets connections from others that still run with the old settings.
    lines.extend(tls::shut_out(new, old).into_iter().map(|(section, silent)| {
        text!("[{section}] would accept only TLS connections, but [{silent}] connects without TLS: first roll out \
             \"-Dtls.enable=true\" in {silent}.java_options, then this change", "[{section}] 将不再接受明文连接，而 [{silent}] 还只用明文：先在 {silent}.java_options 里加上 \"-Dtls.enable=true\" 并滚动生效，再改这里"
        )
    }));
    lines.extend(left_behind(before.1, after.1));
    let names = old.acl.as_ref().zip(new.acl.as_ref()).filter(|(old, new)| old.access_key != new.access_key);
    lines.extend(names.filter(|(old, _)| old.generation == Generation::Two).map(|(Acl { access_key, .. }, _)| {
        text!(
            "{access_key} stays an administrator on every broker: delete that user with `mqadmin deleteUser` after the roll-out",
            "{access_key} 仍然是每个 broker 上的管理员：滚动完成后用 `mqadmin deleteUser` 删除这个用户"
        )
    }));
    let had = before.1.parts();
    for seat in &after.1.brokers {
        if !had.members(&seat.group).iter().any(|other| other.host == seat.host) {
            continue;
        }
        let settings = |topology: &Topology| topology.layers.broker(&seat.host, &seat.group, seat.role()).config;
        let (was, is) = (settings(old), settings(new));
        for key in was.keys().chain(is.keys()).collect::<BTreeSet<_>>() {
            let Some(why) = quirks::on_messages(key) else { continue };
            let was = was.get(key).cloned().or_else(|| default(key, old.version));
            let is = is.get(key).cloned().or_else(|| default(key, new.version));
            if was != is {
                let [was, is] = [was, is].map(|value| value.map_or_else(|| text!("nothing", "没有"), Text::from));
                lines.push(text!(
                    "{} {}: {key} changes from {was} to {is}: {why}",
                    "{} {}：{key} 从 {was} 变为 {is}：{why}",
                    seat.host,
                    seat.group
                ));
            }
        }
    }
    lines
}

/// A change after which a client needs something that it may not have.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lock {
    Key,
    Tls,
}

/// Returns what clients newly need after a change.
pub fn locks(before: (&Topology, &Placement), after: (&Topology, &Placement)) -> Vec<Lock> {
    let key = before.0.acl.is_none() && after.0.acl.is_some();
    let (was, is) = (tls_addresses(before.0, before.1), tls_addresses(after.0, after.1));
    let tls = is.difference(&was).any(|address| before.0.hosts.iter().any(|host| host.address == address.ip()));
    [key.then_some(Lock::Key), tls.then_some(Lock::Tls)].into_iter().flatten().collect()
}

/// Names each group that would disappear, or would begin again on hosts that have none of its messages.
fn left_behind(before: &Placement, after: &Placement) -> Vec<Text> {
    let next = after.parts();
    let said = before.brokers.chunk_by(|one, other| one.group == other.group).filter_map(|had| {
        let group = &had.first()?.group;
        let has = next.members(group);
        if had.iter().any(|seat| has.iter().any(|it| it.host == seat.host)) {
            return None;
        }
        let hosts = had.iter().map(|seat| seat.host.as_str()).collect::<Vec<_>>().join(", ");
        Some(match has.is_empty() {
            true => text!(
                "group {group} would disappear, and no consumer would get its messages on {hosts}: \
                 `rocketmq-agent group remove {group}` waits until they are read",
                "组 {group} 会消失，消费者将收不到它在 {hosts} 上的消息：`rocketmq-agent group remove {group}` 会等到这些消息被读完"
            ),
            false => text!(
                "group {group} would begin with empty stores, and no consumer would get its messages on {hosts}",
                "组 {group} 会以空存储开始，消费者将收不到它在 {hosts} 上的消息"
            ),
        })
    });
    said.collect()
}

fn default(key: &str, version: Version) -> Option<String> {
    Some(catalogue::standing(File::Broker, key, version).key()?.default.to_owned())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::{placement::place, topology};

    fn said(before: (&str, &str), after: (&str, &str)) -> Vec<Text> {
        let [before, after] = [before, after].map(|(version, config)| {
            let text = format!(
                "[cluster]\nmode = \"2m-2s-sync\"\n[rocketmq]\nversion = \"{version}\"\n\
                 [[host]]\nname = \"vm1\"\naddress = \"10.0.0.1\"\n[[host]]\nname = \"vm2\"\naddress = \"10.0.0.2\"\n\
                 [[group]]\nname = \"broker-a\"\n[group.config]\n{config}"
            );
            let topology = topology::read(&text).unwrap();
            let placement = place(&topology, None).unwrap();
            (topology, placement)
        });
        between((&before.0, &before.1), (&after.0, &after.1))
    }

    #[test]
    fn a_key_that_lays_out_the_store_is_named_for_every_broker_that_has_it() {
        let lines = said(("5.5.0", ""), ("5.5.0", "mappedFileSizeCommitLog = 536870912\nfileReservedTime = 24\n"));
        assert_eq!(lines.len(), 2, "{lines:?}");
        assert!(lines[0].starts_with("vm1 broker-a: mappedFileSizeCommitLog changes from 1073741824 to 536870912: "));
    }

    #[test]
    fn a_group_that_would_disappear_or_begin_empty_is_named() {
        let file = |groups: usize, second: &str| {
            let hosts =
                ["vm1", second].map(|it| format!("[[host]]\nname = \"{it}\"\naddress = \"10.0.0.{}\"\n", &it[2..]));
            let head =
                format!("[cluster]\nmode = \"multi-master\"\ngroups = {groups}\n[rocketmq]\nversion = \"5.5.0\"\n");
            topology::read(&format!("{head}[[group]]\nname = \"broker-a\"\n{}", hosts.concat())).unwrap()
        };
        let old = file(2, "vm2");
        let placed = place(&old, None).unwrap();
        let said =
            |new: Topology| Text::join(&between((&old, &placed), (&new, &place(&new, Some(&placed)).unwrap())), "\n");
        assert_eq!(said(file(3, "vm2")), "");
        assert!(
            said(file(1, "vm2"))
                .starts_with("group broker-b would disappear, and no consumer would get its messages on vm2")
        );
        assert!(said(file(2, "vm3")).starts_with("group broker-b would begin with empty stores"));
    }

    #[test]
    fn what_is_only_written_out_is_no_change() {
        assert!(said(("5.5.0", ""), ("5.5.0", "mappedFileSizeCommitLog = 1073741824\n")).is_empty());
    }

    #[test]
    fn enforcing_tls_before_the_others_speak_it_is_named() {
        let options =
            |options: &str| format!("[namesrv]\njava_options = [{options}]\n[broker]\njava_options = [{options}]\n");
        let enforcing = options("\"-Dtls.server.mode=enforcing\"");
        let lines = said(("5.5.0", ""), ("5.5.0", &enforcing));
        assert_eq!(lines.len(), 2, "{lines:?}");
        assert!(
            lines[1].starts_with("[namesrv] would accept only TLS connections, but [broker] connects without TLS: ")
        );
        assert!(said(("5.5.0", &options("\"-Dtls.enable=true\"")), ("5.5.0", &enforcing)).is_empty());
        assert!(said(("5.5.0", &enforcing), ("5.5.0", "")).is_empty());
    }

    #[test]
    fn another_release_is_named_with_what_it_means() {
        let lines = said(("4.9.4", ""), ("5.5.0", ""));
        assert!(lines.iter().all(|line| line.starts_with("RocketMQ 4.9.4 to 5.5.0: ")) && lines.len() > 2, "{lines:?}");
    }
}
