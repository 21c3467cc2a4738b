//! Advises `group promote` with the flags that the command would ask for.

use super::Point;
use crate::{
    admission::{
        finding::{MASTER_BEHIND, MASTER_EMPTY, WAITS_FOR_NEW_MASTER},
        with_promotion,
    },
    health::{cluster::ClusterReport, report::InstanceReport},
    language::Text,
    operations::waiver::Waived,
    placement::timeline::FIRST,
    vocabulary::{Cause, HostName, InstanceName, Line, Role},
};

fn awaits_heir(slave: &InstanceReport) -> bool {
    slave.reasons.iter().any(|cause| WAITS_FOR_NEW_MASTER.is(cause))
}

/// Returns the step that promotes a group's best slave; `None` if none could serve. `timeline` is the group's newest.
pub(super) fn step(report: &ClusterReport, group: &InstanceName, timeline: u64) -> Option<Text> {
    let members = report.hosts.iter().filter_map(|view| report.instance(group.as_str(), &view.host));
    let slaves = members.filter(|it| it.role == Role::Slave && (it.answers || awaits_heir(it)));
    let heir = slaves.max_by_key(|it| (it.timeline, it.in_sync_at.is_some(), it.max_offset))?;
    let (whats, flags): (Vec<Text>, Vec<&str>) = Waived::default().obstacles(heir, timeline).into_iter().unzip();
    let (what, flags) = (Text::join(&whats, "; "), flags.join(" "));
    Some(match whats.is_empty() {
        true => text!("run `rocketmq-agent group promote {group}`", "运行 `rocketmq-agent group promote {group}`"),
        false => text!(
            "`rocketmq-agent group promote {group} {flags}` promotes the slave, but {what}",
            "`rocketmq-agent group promote {group} {flags}` 可以提升从节点，但{what}"
        ),
    })
}

/// Returns the step that must come first, if hosts that have lost their votes leave no majority. The promotion gives
/// them new votes.
fn majority(report: &ClusterReport) -> Option<Text> {
    let voters = &report.of_host(&report.seen_from)?.config.config_hosts;
    let hosts = || voters.iter().filter_map(|host| report.of_host(host));
    let flags: Vec<_> = hosts().filter(|it| it.config.lacks_vote).map(|it| format!("--without {}", it.host)).collect();
    let voter = &hosts().find(|it| it.config.votes).filter(|_| flags.len() * 2 >= voters.len())?.host;
    let flags = flags.join(" ");
    Some(text!(
        "run `rocketmq-agent apply {flags} -m lost-vote` on {voter}, because too few hosts can vote. Then promote the slave",
        "因为能投票的主机太少，先在 {voter} 上运行 `rocketmq-agent apply {flags} -m lost-vote`，再提升从节点"
    ))
}

/// Returns the fix of a master that cannot fetch what it lacks, if the promotion of its slave needs flags.
fn of_short_master(report: &ClusterReport, cause: &Cause, group: &InstanceName, timeline: u64) -> Option<Line> {
    let heir: HostName = cause.values.get("heir")?.parse().ok()?;
    let obstacles = Waived::default().obstacles(report.instance(group.as_str(), &heir)?, timeline);
    let flags: Vec<&str> = obstacles.into_iter().map(|(_, flag)| flag).collect();
    (!flags.is_empty()).then(|| with_promotion(cause, group, &heir, &flags).fix)
}

fn of_empty_master(report: &ClusterReport, group: &InstanceName, timeline: u64) -> Option<Line> {
    let step = step(report, group, timeline)?;
    let step = majority(report).unwrap_or(step);
    Some(text!("restore its store. If the store is lost, {step}", "把它的存储放回去。如果存储已经丢失，{step}").into())
}

/// Completes the advice for a master that lacks messages. Its own host does not know what the slave may lack.
pub(super) fn complete(report: &ClusterReport, point: &mut Point) {
    let lacks = MASTER_EMPTY.is(&point.cause) || MASTER_BEHIND.is(&point.cause);
    let Some(group) = point.instance.as_ref().filter(|_| lacks) else { return };
    // No store has the newest timeline before its master has started.
    let members = report.instances().filter(|(_, it)| it.instance == *group);
    let timelines = members.filter_map(|(_, it)| Some(it.timeline? + u64::from(awaits_heir(it))));
    let timeline = timelines.max().unwrap_or(FIRST);
    let fix = match MASTER_EMPTY.is(&point.cause) {
        true => of_empty_master(report, group, timeline),
        false => of_short_master(report, &point.cause, group, timeline),
    };
    let Some(fix) = fix else { return };
    point.next.retain(|it| *it != point.cause.fix);
    point.next.insert(0, fix.clone());
    point.cause.fix = fix;
}
