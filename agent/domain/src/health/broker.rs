//! The rules for a broker: it answers, replicates, and runs with the rendered configuration. Every NameServer has it
//! under its own name, id and address.

use super::{
    Findings,
    access::Access,
    delays, disk,
    durability::{self, Running},
    facts::{BrokerFacts, HaConnection, PairFacts, PartnerFacts, Runtime},
    finding,
    in_sync::Lag,
    member, not_answering, pressure, registration,
    report::InstanceReport,
    topics,
};
use crate::{
    cluster_file::{choices::SyncPolicy, concealed::is_harmless},
    desired::{ExpectedBroker, Instance, Partner, send_fence},
    rocketmq::{
        flush,
        online::{IN_SYNC_REPLICAS, OnlineKey, PERMISSION, SEND_QUEUE},
    },
    vocabulary::{Cause, Fact, Role, Size},
};
use std::{collections::BTreeMap, fmt::Display};

/// This many new replication connections in three minutes are more than a restart causes.
const LOOPS: usize = 6;
/// `PermName.PERM_WRITE`.
const WRITES: u64 = 2;

pub(super) fn judge_broker(
    instance: &Instance,
    facts: &BrokerFacts,
    report: &mut InstanceReport,
    findings: &mut Findings,
) {
    let Some(expected) = &instance.broker else { return };
    if let Some(said) = &facts.unauthorized {
        report.answers = true;
        findings.reasons.push(finding::UNAUTHORIZED.with(&[("who", &text!("it", "它")), ("said", said)]));
    }
    let runtime = match &facts.runtime {
        Fact::Known(runtime) => runtime,
        Fact::Unknown(_) if report.answers => return,
        Fact::Unknown(why) => {
            findings.reasons.push(not_answering(why));
            return;
        }
    };
    report.answers = true;
    report.access = Access::of(expected, facts);
    report.version = Some(runtime.version.as_str().into());
    report.max_offset = Some(runtime.max_offset);
    report.figures = runtime.figures.clone();
    report.disk_full_in = runtime.filling.map(|filling| filling.minutes * 60);
    disk::judge_disk(runtime, findings);
    pressure::judge_pressure(runtime, facts.config.known(), findings);
    match report.role {
        Role::Slave => findings.reasons.extend(topics::not_copied(&facts.missing_topics)),
        _ => findings.warnings.extend(topics::missing_of_master(&facts.missing_topics)),
    }
    findings.warnings.extend(facts.unreached.iter().cloned());
    findings.reasons.extend(facts.lost_address.map(|address| finding::ADDRESS_LOST.with(&[("address", &address)])));
    judge_permission(instance.launch.role, expected, facts, findings);
    judge_routes(expected, facts, report, findings);
    if let (Some(elections), Some(members)) = (&expected.elections, &facts.members) {
        member::judge_member(expected, elections, facts, members, runtime, report, findings);
    } else {
        registration::judge_registration(expected, facts, findings);
    }
    judge_config(expected, facts, report, findings);
    let is_told = report.role != Role::Slave || runtime.gap.is_some();
    if is_told && facts.config.known().is_some_and(send_fence::says_so) {
        findings.reasons.push(match runtime.gap {
            Some(offset) => finding::LOG_GAP.with(&[("offset", &offset)]),
            None => finding::SENDS_HELD.with(&[]),
        });
    }
    if instance.launch.role == Role::Master {
        tell_of_sends(expected, facts, findings);
    }
    judge_replication(instance.launch.role, expected, facts, runtime, report, findings);
    if has_former_role(expected, facts) {
        // An old master writes until it stops. The agent must not kill it as a slave that is ahead.
        findings.reasons.retain(|it| !finding::SLAVE_AHEAD.is(it));
    }
    if let Some(lag) = runtime.dispatch.filter(|it| it.has_stalled && (report.role == Role::Master || it.has_grown)) {
        let finding =
            if report.role == Role::Master { finding::DISPATCH_STALLED } else { finding::SLAVE_FILLS_NO_QUEUES };
        findings.warnings.push(finding.with(&[("size", &Size(lag.bytes)), ("instance", &report.instance)]));
    }
    if report.role == Role::Master {
        pressure::judge_timer(runtime, findings);
        delays::judge_delays(&report.instance, facts, findings);
    }
}

/// Returns whether a process still runs as the master or the slave that it was before a promotion.
fn has_former_role(expected: &ExpectedBroker, facts: &BrokerFacts) -> bool {
    let is_master = |config: &BTreeMap<String, String>| config.get("brokerId").map(|id| id == "0");
    facts
        .config
        .known()
        .and_then(is_master)
        .zip(is_master(&expected.config))
        .is_some_and(|(runs, wanted)| runs != wanted)
}

/// RocketMQ silently drops a value that it does not understand, and anybody can change a key online. If a sync master
/// waits for no slave, the agent itself may have lowered the key.
fn judge_config(expected: &ExpectedBroker, facts: &BrokerFacts, report: &mut InstanceReport, findings: &mut Findings) {
    let effective = match &facts.config {
        Fact::Known(effective) => effective,
        Fact::Unknown(why) => {
            findings.reasons.push(finding::CONFIG_UNKNOWN.with(&[("why", why)]));
            return;
        }
    };
    let waits_for: Option<usize> = effective.get(IN_SYNC_REPLICAS).and_then(|count| count.parse().ok());
    let by_role = waits_for.is_none() && Running::of(effective).is_some_and(Running::is_alone);
    let is_lowered = by_role || waits_for.is_some_and(|count| count < expected.in_sync);
    let policy = durability::policy(expected, effective);
    report.sync_lowered = policy.filter(|it| *it == SyncPolicy::Available).map(|_| is_lowered);
    for (key, wanted) in &expected.config {
        let found = effective.get(key);
        if key == IN_SYNC_REPLICAS && report.sync_lowered == Some(true) {
            findings.reasons.push(match waits_for {
                Some(count) if count > 1 => finding::SYNC_LOWERED_TO.with(&[("key", key), ("count", &count)]),
                _ => finding::SYNC_LOWERED.with(&[("key", key)]),
            });
        } else if key == OnlineKey::BrokerRole.name() && by_role && report.sync_lowered == Some(true) {
            findings.reasons.push(finding::SYNC_LOWERED_BY_ROLE.with(&[]));
        } else if found != Some(wanted) && !expected.is_of_quorum(key) {
            findings.reasons.push(difference(expected, key, found, wanted));
        }
    }
    if durability::is_exposed(expected, effective) {
        findings.warnings.push(finding::FLUSH_EXPOSED.with(&[("instance", &report.instance)]));
    }
    for (key, default) in &expected.unnamed {
        let own = [(OnlineKey::WaitTimeMillsInSendQueue.name(), SEND_QUEUE[1]), (flush::LEAST_PAGES, "0")];
        let is_from_agent = |found: &str| own.contains(&(key.name(), found));
        if let Some(found) = effective.get(key.name()).filter(|found| *found != default && !is_from_agent(found)) {
            let values: [(&str, &dyn Display); 3] = [("key", &key.name()), ("found", found), ("default", default)];
            findings.warnings.push(finding::CONFIG_UNNAMED.with(&values));
        }
    }
}

/// Reports are public, so this quotes only values that are known to be harmless.
pub(super) fn difference(expected: &ExpectedBroker, key: &str, found: Option<&String>, wanted: &str) -> Cause {
    let is_online = expected.live.keys().any(|it| it.name() == key);
    let is_public =
        is_online || ["namesrvAddr", "brokerIP1", "brokerIP2", "brokerName", "brokerClusterName"].contains(&key);
    let shown =
        |value: &str| if is_public || is_harmless("config", key, value) { value.to_owned() } else { "…".to_owned() };
    let line = found.filter(|_| is_online).map(|value| format!("{key} = \"{value}\""));
    finding::CONFIG_DIFFERS.with_known(&[
        ("key", Some(&key)),
        ("found", Some(&found.map_or("nothing".to_owned(), |value| format!("\"{}\"", shown(value))))),
        ("wanted", Some(&shown(wanted))),
        ("line", line.as_ref().map(|it| it as _)),
    ])
}

/// Warns that sends to a sync master fail while too few slaves replicate, unless the agent lowers `inSyncReplicas` by
/// itself.
fn tell_of_sends(expected: &ExpectedBroker, facts: &BrokerFacts, findings: &mut Findings) {
    let there = facts.pairs.iter().filter(|pair| pair.ha_connection != Fact::Known(HaConnection::Missing));
    if !expected.sync || 1 + there.count() >= expected.in_sync {
        return;
    }
    match facts.config.known().map_or(expected.replicas, |config| durability::policy(expected, config)) {
        Some(SyncPolicy::Available) => {}
        Some(SyncPolicy::Strict) => {
            findings.warnings.push(finding::SYNC_STRICT.with(&[]));
        }
        None => {
            findings.warnings.push(finding::SYNC_NOT_LOWERED.with(&[]));
        }
    }
}

/// Judges the permission of the broker's topics in the route. Without the write bit no client sends to this broker, and
/// RocketMQ reports that nowhere. A cluster file that sets the permission does so on purpose.
fn judge_permission(role: Role, expected: &ExpectedBroker, facts: &BrokerFacts, findings: &mut Findings) {
    if expected.config.contains_key(PERMISSION) {
        // `judge_config` reports a value that differs from the file's.
        return;
    }
    if let Some(permission) = facts.permission.filter(|permission| role == Role::Master && permission & WRITES == 0) {
        findings.reasons.push(finding::READ_ONLY.with(&[("permission", &permission)]));
    }
}

/// Judges what `mqadmin wipeWritePerm` leaves behind. The broker itself knows nothing of it.
fn judge_routes(expected: &ExpectedBroker, facts: &BrokerFacts, report: &mut InstanceReport, findings: &mut Findings) {
    if facts.wiped_at.is_empty() {
        return;
    }
    let namesrvs = Vec::from_iter(facts.wiped_at.iter().map(ToString::to_string)).join(";");
    let cause = finding::WRITES_WIPED.with(&[("namesrvs", &namesrvs), ("group", &expected.group)]);
    if facts.registered.iter().all(|(namesrv, it)| it.known().is_none() || facts.wiped_at.contains(namesrv)) {
        report.access.permission = report.access.permission.map(|bits| bits & !WRITES);
        findings.reasons.push(cause);
    } else {
        findings.warnings.push(cause);
    }
}

/// A slave needs its master. A master needs as many slaves as its sends wait for.
fn judge_replication(
    role: Role,
    expected: &ExpectedBroker,
    facts: &BrokerFacts,
    runtime: &Runtime,
    report: &mut InstanceReport,
    findings: &mut Findings,
) {
    let missing = facts.pairs.iter().filter(|it| it.ha_connection == Fact::Known(HaConnection::Missing)).count();
    let lacks: Vec<Vec<Cause>> = facts
        .pairs
        .iter()
        .zip(&expected.partners)
        .map(|(facts, partner)| {
            let pair = Pair { expected, facts, partner, runtime, is_slave: role == Role::Slave, missing };
            pair.judge(report, findings)
        })
        .collect();
    let in_sync = 1 + lacks.iter().filter(|lacks| lacks.is_empty()).count();
    if expected.elections.is_none() {
        report.access.copies = Some(in_sync as u64);
    }
    let required = role == Role::Slave || expected.sync && in_sync < expected.in_sync;
    let mut lacks: Vec<Cause> = lacks.into_iter().flatten().collect();
    lacks.dedup();
    if required { &mut findings.reasons } else { &mut findings.warnings }.extend(lacks);
}

/// A broker, and a member that it replicates with.
struct Pair<'p> {
    expected: &'p ExpectedBroker,
    facts: &'p PairFacts,
    partner: &'p Partner,
    runtime: &'p Runtime,
    /// The broker is the slave of the two.
    is_slave: bool,
    /// How many of the broker's connections are missing.
    missing: usize,
}

impl Pair<'_> {
    /// Returns why the slave of the two does not count as in sync.
    fn judge(&self, report: &mut InstanceReport, findings: &mut Findings) -> Vec<Cause> {
        let (facts, is_slave) = (self.facts, self.is_slave);
        let partner = match &facts.partner {
            Fact::Known(partner) => partner,
            Fact::Unknown(_) if let Some(said) = &facts.unauthorized => {
                let other = if is_slave {
                    text!("its master", "它的主节点")
                } else {
                    text!("its slave", "它的从节点")
                };
                return vec![finding::UNAUTHORIZED.with(&[("who", &other), ("said", said)])];
            }
            Fact::Unknown(why) => {
                let finding = if is_slave { finding::MASTER_UNREACHABLE } else { finding::SLAVE_UNREACHABLE };
                let values: [(_, Option<&dyn Display>); 3] =
                    [("why", Some(why)), ("host", Some(&self.partner.host)), ("on", self.on())];
                return vec![finding.with_known(&values)];
            }
        };
        let mut lacks: Vec<Cause> = self.connection().into_iter().collect();
        if facts.ha_reconnects >= LOOPS {
            let who = if is_slave { text!("it", "它") } else { text!("its slave", "它的从节点") };
            lacks.push(finding::REPLICATION_LOOPS.with(&[("who", &who), ("count", &facts.ha_reconnects)]));
        }
        lacks.extend(self.lengths(partner, report, findings));
        lacks
    }

    /// Returns the partner's host, where the group has several slaves.
    fn on(&self) -> Option<&dyn Display> {
        (self.expected.slaves().len() > 1).then_some(&self.partner.host as _)
    }

    fn connection(&self) -> Option<Cause> {
        Some(match &self.facts.ha_connection {
            Fact::Known(HaConnection::Standing) => return None,
            Fact::Known(HaConnection::Settling) => finding::REPLICATION_SETTLING.with(&[]),
            Fact::Known(HaConnection::Missing) if self.is_slave => {
                finding::NO_REPLICATION_OF_SLAVE.with(&[("address", &self.partner.ha_address)])
            }
            Fact::Known(HaConnection::Missing) => match self.expected.slaves().len() {
                all if all > self.missing => {
                    finding::SLAVES_NOT_CONNECTED.with(&[("missing", &self.missing), ("all", &all)])
                }
                _ => finding::NO_REPLICATION_OF_MASTER.with(&[]),
            },
            Fact::Unknown(why) => finding::REPLICATION_UNKNOWN.with(&[("why", why)]),
        })
    }

    /// Compares how far both logs reach.
    fn lengths(&self, partner: &PartnerFacts, report: &mut InstanceReport, findings: &mut Findings) -> Option<Cause> {
        let (runtime, is_slave, on) = (self.runtime, self.is_slave, ("on", self.on()));
        let (slave_max, master_max) =
            if is_slave { (runtime.max_offset, partner.max_offset) } else { (partner.max_offset, runtime.max_offset) };
        let lag = Lag::between(master_max, slave_max);
        // A master's lag is that of its last slave.
        report.lag = report.lag.max(Some(lag));
        report.lag_seconds = report.lag_seconds.max(self.facts.behind_for.map(|time| time.as_secs()));
        if slave_max == 0 && master_max > 0 {
            // Even if the master has little data: until the first bytes arrive, sends that wait for the slave time out.
            let finding = if is_slave { finding::SLAVE_EMPTY } else { finding::SLAVE_EMPTY_OF_MASTER };
            return Some(finding.with_known(&[on]));
        }
        // A master sends what follows the slave's end. If it has deleted that part, it never sends anything (HAConnection).
        let master_min = if is_slave { partner.min_offset } else { runtime.min_offset };
        if let Some(master_min) = master_min.filter(|min| slave_max < *min) {
            let finding = if is_slave { finding::REPLICATION_GAP_OF_SLAVE } else { finding::REPLICATION_GAP_OF_MASTER };
            return Some(finding.with_known(&[
                ("slave", Some(&slave_max)),
                ("master", Some(&master_min)),
                ("instance", Some(&report.instance)),
                on,
            ]));
        }
        if is_slave {
            judge_history(runtime, partner, report, findings);
        }
        if slave_max > master_max {
            findings.reasons.push(finding::SLAVE_AHEAD.with(&[("ahead", &Size(slave_max - master_max))]));
        } else if !lag.is_within(self.expected.max_lag) {
            let finding = if is_slave { finding::LAGGING_SLAVE } else { finding::LAGGING_MASTER };
            let left = ("minutes", self.facts.minutes_left.as_ref().map(|it| it as _));
            return Some(finding.with_known(&[("lag", Some(&lag)), ("limit", Some(&self.expected.max_lag)), on, left]));
        }
        None
    }
}

/// A new slave starts at its master's last commit log file (HAConnection: slaveRequestOffset == 0). Older messages
/// exist on the master only, until retention deletes them.
fn judge_history(runtime: &Runtime, master: &PartnerFacts, report: &mut InstanceReport, findings: &mut Findings) {
    let (Some(master_min), Some(own_min)) = (master.min_offset, runtime.min_offset) else { return };
    if own_min > master_min {
        let missing = Size(own_min - master_min);
        report.no_history_before = Some(runtime.earliest_message.unwrap_or_default());
        report.missing_history = Some(missing.0);
        let values: [(&str, &dyn Display); 3] =
            [("offset", &own_min), ("missing", &missing), ("instance", &report.instance)];
        findings.warnings.push(finding::NO_HISTORY.with(&values));
    }
}
