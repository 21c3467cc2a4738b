//! Decides whether the cluster can spare a host, and how long that host's shutdown waits for its clients. Both need no
//! commit: the host announces its shutdown in its report.

use super::{
    access::Serves,
    cluster::ClusterReport,
    fence::Fence,
    finding::{HEIR_UNFIT, HOST_SHUTDOWN},
    quiescence::{Clients, Puts},
    report::{HostReport, InstanceReport, State, in_words},
    service::members,
    turn::Phase,
};
use crate::{
    desired::unit::drain::LIMIT,
    language::Text,
    register::protocol::Protocol,
    vocabulary::{Check, HostName, InstanceName, Role, Timestamp},
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, time::Duration};

/// How long other masters do without the slaves of a host after its last word. Its JVMs stop after its agent.
pub const REMEMBERED: Duration = Duration::from_secs(120);
/// An elected master has ended its fixed quorum by then. Its report does not say so.
const NOTICED: Duration = Duration::from_secs(15);
/// How long this host's masters stay in the route for a master that is on its way back. Clients need the rest of the time.
const PATIENCE: Duration = Duration::from_secs(18);
/// The time for the elections after a drain.
pub const HANDOVER: Duration = Duration::from_secs(4);
/// The drain ends before systemd ends it.
const LONGEST: Duration = LIMIT.saturating_sub(Duration::from_secs(5));

/// Reports that an instance's host shuts down. Load balancers leave it, and no other host begins a restart.
pub fn tell(report: &mut InstanceReport) {
    report.reasons.push(HOST_SHUTDOWN.with(&[]));
    if report.state == State::Ready {
        report.state = State::NotReady;
    }
}

/// Why a shutdown goes on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum End {
    Drained,
    /// The controllers have also elected other masters.
    HandedOver,
    NoSubstitute,
    TimeLimit,
    HandsOff,
}

impl End {
    pub fn in_words(self) -> Text {
        let end = match self {
            Self::Drained => text!("its clients have left [drained]", "客户端已经离开 [drained]"),
            Self::HandedOver => {
                text!("its groups have other masters [handed-over]", "它的组已有其他主节点 [handed-over]")
            }
            Self::NoSubstitute => {
                text!(
                    "no other master can take its clients [no-substitute]",
                    "没有其他主节点能接手客户端 [no-substitute]"
                )
            }
            Self::HandsOff => text!("the agent's hands are off [hands-off]", "agent 已放手 [hands-off]"),
            Self::TimeLimit => text!("the drain has reached its limit [time-limit]", "排空已达到时限 [time-limit]"),
        };
        text!("the host shuts down: {end}", "主机正在关机：{end}")
    }
}

/// The drain of the host that makes the reports. Its times are by a clock that never goes back.
#[derive(Debug, Default)]
pub struct Drain {
    /// Since when the host announces its shutdown, which takes its masters out of the route.
    announced: Option<Duration>,
    /// Since when each master is out of the route.
    fenced: BTreeMap<InstanceName, (Timestamp, Puts)>,
}

impl Drain {
    /// Takes in a report, so long after the shutdown began. Returns `None` while the shutdown must wait.
    pub fn look(&mut self, report: &ClusterReport, elapsed: Duration) -> Option<End> {
        let is_replaced = has_substitute(report);
        let awaits = !is_replaced && returning(report).is_some();
        if awaits && elapsed < PATIENCE && self.announced.is_none() {
            return None;
        }
        let announced = *self.announced.get_or_insert(elapsed);
        let Some(own) = report.of_host(&report.seen_from).filter(|_| is_replaced || awaits) else {
            return Some(End::NoSubstitute);
        };
        let now = Timestamp::default() + elapsed;
        let masters = own.instances.iter().filter(|it| it.role == Role::Master && it.answers);
        let busy = masters.filter(|master| !self.has_no_clients(master, now)).count();
        let is_needed = masters_of(own, report).any(|(host, it)| it.sync_lowered == Some(false) && listens(host));
        let has_slave = own.instances.iter().any(|it| it.role == Role::Slave);
        let is_counted = report.mode.has_controllers() && has_slave && elapsed < announced + NOTICED;
        match is_replaced && busy == 0 && !is_needed && !is_counted {
            true => Some(End::Drained),
            false => (elapsed >= LONGEST).then_some(End::TimeLimit),
        }
    }

    pub fn is_announced(&self) -> bool {
        self.announced.is_some()
    }

    fn has_no_clients(&mut self, master: &InstanceReport, now: Timestamp) -> bool {
        if master.access.permission.is_none_or(|bits| bits & 2 != 0) && !self.fenced.contains_key(&master.instance) {
            return false;
        }
        let (since, puts) = self.fenced.entry(master.instance.clone()).or_insert((now, Puts::default()));
        puts.count(master, now);
        puts.clients(*since, false, now) == Clients::Gone
    }
}

fn stays(report: &ClusterReport, host: &HostName) -> bool {
    *host != report.seen_from && !report.of_host(host).is_some_and(HostReport::shuts_down)
}

/// Returns whether a master on another host may take sends. A silent agent proves nothing about its brokers.
fn has_substitute(report: &ClusterReport) -> bool {
    members(report).iter().any(|it| stays(report, it.host) && it.takes_sends > Some(Serves::No))
}

/// Returns a master on another host that is about to take sends: it starts, or only the fence of its restart is left.
/// Its agent must hear of the shutdown, or that master would wait for a slave that is gone.
fn returning(report: &ClusterReport) -> Option<(&HostName, &InstanceReport)> {
    report.instances().find(|(host, it)| {
        let is_near = it.state == State::Starting || it.answers && it.fences.contains(&Fence::Restart);
        let is_free = it.fences.iter().all(|fence| *fence == Fence::Restart);
        it.role == Role::Master && is_near && is_free && stays(report, host) && report.of_host(host).is_some()
    })
}

/// Returns the masters of a host's slaves, if they would lack a copy without that slave.
fn masters_of<'r>(
    own: &'r HostReport,
    report: &'r ClusterReport,
) -> impl Iterator<Item = (&'r HostReport, &'r InstanceReport)> {
    let has_slave = |name: &InstanceName| own.instances.iter().any(|it| it.instance == *name && it.role == Role::Slave);
    let hosts = report.hosts.iter().filter_map(|view| report.of_host(&view.host));
    let all = hosts.flat_map(|host| host.instances.iter().map(move |it| (host, it)));
    all.filter(move |(_, it)| {
        let needs_all = it.access.waits_for.is_some_and(|count| it.access.connected <= Some(count));
        it.role == Role::Master && needs_all && has_slave(&it.instance)
    })
}

/// Returns whether a host's agent acts on the shutdown of another host. Without config sync it names no protocol.
fn listens(host: &HostReport) -> bool {
    host.config.protocol.is_none_or(|own| own >= Protocol::REBOOTS)
}

/// Returns why a reboot of the host that made the report would fail sends or skip messages now; `None` if it can be spared.
pub fn obstacle(report: &ClusterReport) -> Option<Text> {
    let name = &report.seen_from;
    let Some(own) = report.of_host(name).filter(|_| report.ready) else {
        let reasons = report.hosts.iter().filter_map(|view| report.of_host(&view.host)?.reasons().into_iter().next());
        let why = report.problems.iter().map(|it| Text::from(it.clone())).chain(reasons).next().unwrap_or_default();
        return Some(text!("the cluster is not ready: {why}", "集群未就绪：{why}"));
    };
    if let Some(cause) = report.hands_off() {
        return Some(in_words(&cause));
    }
    let moves = |it: &InstanceReport| it.rollout.as_ref().is_some_and(|turn| turn.phase != Phase::Waits);
    if let Some((host, it)) = report.instances().find(|(_, it)| moves(it)) {
        return Some(text!("{} on {host} is in a roll-out", "{host} 上的 {} 正在滚动重启", it.instance));
    }
    if let Some(operation) = report.operations().first() {
        return Some(text!("the operation {} runs", "操作 {} 正在进行", operation.name));
    }
    for instance in &own.instances {
        if let Some(why) = instance.warnings.iter().find(|it| HEIR_UNFIT.is(it)).map(in_words) {
            return Some(text!("{}: {why}", "{}：{why}", instance.instance));
        }
        if let Some(Check::Unknown(why)) = &instance.checks.successor {
            return Some(text!(
                "it is unknown whether another member of {} has all unread messages: {why}. Ask again in a minute",
                "不知道 {} 的其他成员是否有全部未读消息：{why}。请一分钟后再问",
                instance.instance
            ));
        }
    }
    if own.instances.iter().any(|it| it.role == Role::Master) && !has_substitute(report) {
        if let Some((host, it)) = returning(report) {
            return Some(text!("{} on {host} takes no sends yet", "{host} 上的 {} 还不接收消息", it.instance));
        }
        return Some(text!(
            "no master on another host takes sends. `rocketmq-agent cluster rebalance` spreads the masters",
            "其他主机上没有接收发送的主节点。`rocketmq-agent cluster rebalance` 会分散主节点"
        ));
    }
    let mut namesrvs = report.instances().filter(|(_, it)| it.role == Role::Namesrv).peekable();
    if namesrvs.peek().is_some() && namesrvs.all(|(host, _)| host == name) {
        return Some(text!("it has the only NameServer", "唯一的 NameServer 在它上面"));
    }
    masters_of(own, report).find_map(|(host, it)| match (it.sync_lowered, &host.host, &it.instance) {
        (None, host, group) => Some(text!(
            "the master of {group} on {host} acknowledges nothing without this host. See broker.sync and broker.alone_on_4x",
            "没有这台主机，{host} 上 {group} 的主节点不确认任何消息。见 broker.sync 和 broker.alone_on_4x"
        )),
        (Some(_), name, _) => (!listens(host)).then(|| {
            text!(
                "the agent on {name} is older. Upgrade it, or run `rocketmq-agent host drain` first",
                "{name} 上的 agent 版本较旧。请升级它，或先运行 `rocketmq-agent host drain`"
            )
        }),
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::health::quiescence::PUTS;

    /// Returns the README's cluster as vm2 sees it, with a change of the master on each host.
    fn cluster(on_vm1: impl Fn(&mut InstanceReport), own: impl Fn(&mut InstanceReport)) -> ClusterReport {
        let text = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/fixtures/incidents/healthy.json"));
        let mut report: ClusterReport = serde_json::from_str(text).unwrap();
        for host in report.hosts.iter_mut().filter_map(|view| view.report.as_mut()) {
            let master = host.instances.iter_mut().find(|it| it.role == Role::Master).unwrap();
            if host.host == report.seen_from { own(master) } else { on_vm1(master) }
        }
        report
    }

    fn fenced(master: &mut InstanceReport) {
        master.access.permission = Some(4);
        master.figures.insert(PUTS.to_owned(), 7.0);
    }

    fn alone(master: &mut InstanceReport) {
        (master.sync_lowered, master.access.waits_for) = (Some(true), Some(1));
    }

    /// Returns how and in which second the drain ends.
    fn end(report: &ClusterReport) -> (End, u64) {
        let mut drain = Drain::default();
        (0..).find_map(|second| Some((drain.look(report, Duration::from_secs(second))?, second))).unwrap()
    }

    #[test]
    fn a_shutdown_waits_for_new_routes_and_for_the_other_master() {
        assert_eq!(end(&cluster(alone, fenced)), (End::Drained, 35));
        assert_eq!([end(&cluster(|_| (), fenced)), end(&cluster(alone, |_| ()))], [(End::TimeLimit, 55); 2]);
    }

    #[test]
    fn it_does_not_wait_if_nobody_can_take_its_clients() {
        assert_eq!([end(&cluster(tell, fenced)), end(&cluster(fenced, fenced))], [(End::NoSubstitute, 0); 2]);
    }

    #[test]
    fn it_waits_for_a_master_that_is_on_its_way_back() {
        let held = |it: &mut InstanceReport| {
            fenced(it);
            it.fences.insert(Fence::Restart);
        };
        let starting =
            |it: &mut InstanceReport| (it.state, it.answers, it.sync_lowered) = (State::Starting, false, None);
        for before in [cluster(held, fenced), cluster(starting, fenced)] {
            assert_eq!(end(&before), (End::TimeLimit, 55));
            let (mut drain, after) = (Drain::default(), cluster(alone, fenced));
            assert!(drain.look(&before, Duration::from_secs(9)).is_none() && !drain.is_announced());
            let look = |second| drain.look(&after, Duration::from_secs(second)).zip(Some(second));
            assert_eq!((10..).find_map(look), Some((End::Drained, 45)));
        }
        assert!(obstacle(&cluster(held, |_| ())).unwrap().to_string().ends_with("takes no sends yet"));
    }

    #[test]
    fn only_the_host_of_a_master_with_an_unfit_heir_must_stay() {
        let cause = HEIR_UNFIT.with(&[("host", &"vm1"), ("found", &"T@G: 1"), ("group", &"broker-b")]);
        let unfit = |it: &mut InstanceReport| it.warnings.push(cause.clone());
        assert_eq!([cluster(|_| (), unfit), cluster(unfit, |_| ())].map(|it| obstacle(&it).is_some()), [true, false]);
    }

    #[test]
    fn a_host_can_be_spared_only_if_the_other_master_goes_on_alone() {
        assert_eq!(obstacle(&cluster(|_| (), |_| ())), None);
        assert!(obstacle(&cluster(|it| it.sync_lowered = None, |_| ())).is_some());
        assert!(obstacle(&cluster(fenced, |_| ())).is_some());
        assert!(obstacle(&ClusterReport { ready: false, ..cluster(|_| (), |_| ()) }).is_some());
    }
}
