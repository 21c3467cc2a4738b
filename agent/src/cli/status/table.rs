//! The cluster for people: what clients get, the hosts at a glance, what is wrong, and a table of all instances.

use super::{glance, groups, remarks::remarks};
use crate::{cli::duration::ago, host::clock};
use comfy_table::{Table, presets};
use rocketmq_agent_domain::{
    explain::brief::Brief,
    health::{
        cluster::ClusterReport,
        report::{HostView, InstanceReport, State},
        service::Service,
        sighting::{Sighted, Sighting},
        verdict::Verdict,
    },
    language::Text,
    vocabulary::Role,
};

const GREEN: &str = "\x1b[32m";
const YELLOW: &str = "\x1b[33m";
const RED: &str = "\x1b[31m";
const PLAIN: &str = "\x1b[0m";

/// The used part of the disk that has the broker's commit log, from 0 to 1.
const DISK: &str = "rocketmq_brokeruntime_commitlog_disk_ratio";

/// A line of the table, and the colour of its state.
struct Row {
    cells: Vec<String>,
    colour: &'static str,
}

const HEADS: [Text; 13] = [
    Text::fixed("HOST", "主机"),
    Text::fixed("INSTANCE", "实例"),
    Text::fixed("ROLE", "角色"),
    Text::fixed("ADDRESS", "地址"),
    Text::fixed("STATE", "状态"),
    Text::fixed("LAG", "落后"),
    Text::fixed("UP", "运行时间"),
    Text::fixed("ID", "ID"),
    Text::fixed("PID", "PID"),
    Text::fixed("VERSION", "版本"),
    Text::fixed("IN/s", "写入/秒"),
    Text::fixed("OUT/s", "读取/秒"),
    Text::fixed("DISK", "磁盘"),
];

/// How many columns there are without `--wide`.
const USUAL: usize = 7;

/// How the cluster is drawn.
#[derive(Debug, Clone, Copy, Default)]
pub(in crate::cli) struct Look {
    /// With colours for a terminal.
    pub colours: bool,
    /// With all columns. Otherwise the table has at most 100.
    pub wide: bool,
}

/// Draws the whole cluster.
pub(in crate::cli) fn cluster(report: &ClusterReport, look: Look) -> String {
    let verdict = match report.verdict {
        _ if report.ready => Text::of(&State::Ready),
        Verdict::Down => text!("down", "不可用"),
        _ => text!("not ready", "未就绪"),
    };
    let mut text = format!(
        "{} ({}, RocketMQ {}): {}    {}\n",
        report.cluster,
        report.mode,
        report.rocketmq,
        paint(&verdict, if report.ready { GREEN } else { RED }, look.colours),
        text!("seen from {}", "从 {} 看到", report.seen_from)
    );
    Brief::of(report).lines(clock::now()).iter().for_each(|line| text += &format!("{line}\n"));
    text.push('\n');
    let service = Service::of(report);
    if look.wide || !service.groups.iter().all(groups::is_whole) {
        let (states, rows): (Vec<_>, Vec<_>) = groups::rows(&service).into_iter().unzip();
        let colours: Vec<&str> = states.into_iter().map(|state| state.map_or("", colour_of)).collect();
        text += &(drawn(rows.into_iter(), &colours, look) + "\n");
    }
    let hosts = glance::hosts(report);
    let lines = hosts.iter().map(|(state, hosts)| [state.to_string(), hosts.clone()]);
    text += &drawn(lines, &hosts.iter().map(|(state, _)| colour_of(*state)).collect::<Vec<_>>(), look);
    let remarks = remarks(report, look.wide);
    if !remarks.is_empty() {
        text += &format!("\n{}\n", remarks.join("\n"));
    }
    let rows: Vec<Row> = report.hosts.iter().flat_map(|view| rows_of(view, report.sightings.get(&view.host))).collect();
    let width = if look.wide { HEADS.len() } else { USUAL };
    let heads = HEADS.iter().map(Text::to_string).collect();
    let lines = [heads].into_iter().chain(rows.iter().map(|row| row.cells.clone()));
    let lines = lines.map(|cells: Vec<String>| cells.into_iter().take(width));
    let colours: Vec<&str> = [""].into_iter().chain(rows.iter().map(|row| row.colour)).collect();
    text.push('\n');
    text += &drawn(lines, &colours, look);
    text
}

/// Draws lines in columns, each with its colour.
fn drawn(lines: impl Iterator<Item = impl IntoIterator<Item = String>>, colours: &[&str], look: Look) -> String {
    let mut table = Table::new();
    table.load_style(presets::NOTHING);
    table.add_rows(lines);
    let lines = table.lines().zip(colours);
    lines.map(|(line, colour)| format!("{}\n", paint(line.trim_end(), colour, look.colours))).collect()
}

fn colour_of(state: State) -> &'static str {
    match state {
        State::Ready => GREEN,
        State::Starting | State::Stopping | State::Unknown => YELLOW,
        _ => RED,
    }
}

fn paint(text: &str, colour: &str, colours: bool) -> String {
    if colours && !colour.is_empty() { format!("{colour}{text}{PLAIN}") } else { text.to_owned() }
}

/// Returns the row of an instance whose agent is silent.
fn sighted_row(view: &HostView, it: &Sighted) -> Row {
    let state = if it.answers {
        text!("answers (no agent)", "有回答（agent 无回答）")
    } else {
        text!("no answer", "没有回答")
    };
    let cells =
        [view.host.as_str(), it.instance.as_str(), &it.role.to_string(), &it.address, &state].map(str::to_owned);
    Row { cells: cells.into(), colour: if it.answers { YELLOW } else { RED } }
}

fn rows_of(view: &HostView, sighting: Option<&Sighting>) -> Vec<Row> {
    if let Some(sighting) = sighting {
        let others = view.report.iter().flat_map(|it| &it.instances);
        let others = others.filter(|it| it.role != Role::Namesrv && !it.role.is_broker()).map(|it| row(view, it, true));
        return sighting.instances.iter().map(|it| sighted_row(view, it)).chain(others).collect();
    }
    let stale = view.unknown_since.is_some();
    match &view.report {
        Some(report) if report.witness => {
            let (state, _) = glance::state(view);
            let (witness, colour) = (text!("witness", "见证者"), colour_of(state));
            let cells = [view.host.as_str(), "-", &witness, &view.address, &state.to_string()].map(str::to_owned);
            vec![Row { cells: cells.into(), colour }]
        }
        Some(report) => report.instances.iter().map(|instance| row(view, instance, stale)).collect(),
        None => {
            let cells = [view.host.as_str(), "?", "?", &view.address, &State::Unknown.to_string()].map(str::to_owned);
            vec![Row { cells: cells.into(), colour: YELLOW }]
        }
    }
}

fn row(view: &HostView, instance: &InstanceReport, stale: bool) -> Row {
    let state = match stale {
        true => text!("unknown (was {})", "未知（此前{}）", instance.state),
        false => Text::of(&instance.state),
    };
    let lag = instance.lag.map_or(String::new(), |lag| lag.to_string());
    let up = instance.started_at.filter(|_| !stale).map_or(String::new(), ago);
    let colour = match (stale, instance.state) {
        (true, _) => YELLOW,
        (_, State::Ready) if !instance.warnings.is_empty() => YELLOW,
        (_, state) => colour_of(state),
    };
    let figure = |name: &str| {
        let known = instance.figures.get(name).filter(|_| !stale);
        known.map(|value| format!("{value:.0}")).unwrap_or_default()
    };
    let disk = instance.figures.get(DISK).map(|ratio| format!("{:.0} %", ratio * 100.0));
    let cells = vec![
        view.host.to_string(),
        instance.instance.to_string(),
        instance.role_in_words().into(),
        instance.address.to_string(),
        state.into(),
        lag,
        up,
        instance.broker_id.map(|id| id.to_string()).unwrap_or_default(),
        instance.pid.map(|pid| pid.to_string()).unwrap_or_default(),
        instance.version.as_ref().map(ToString::to_string).unwrap_or_default(),
        figure("rocketmq_broker_tps"),
        figure("rocketmq_broker_qps"),
        disk.unwrap_or_default(),
    ];
    Row { cells, colour }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use rocketmq_agent_domain::{language::Language, register::document::Change, vocabulary::Timestamp};

    fn report() -> ClusterReport {
        let text = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/status/cluster.json"));
        serde_json::from_str(text).unwrap()
    }

    #[test]
    fn the_table_fits_a_hundred_columns_and_names_every_instance_and_reason() {
        let text = cluster(&report(), Look::default());
        let table: Vec<&str> = text.lines().filter(|line| line.starts_with(' ')).collect();
        assert!(table.iter().all(|line| line.chars().count() <= 100), "{text}");
        for word in ["vm1", "vm2", "namesrv", "broker-a", "slave", "unknown", "effects: no-replication"] {
            assert!(text.contains(word), "{word} in\n{text}");
        }
    }

    #[test]
    fn the_chinese_table_is_aligned_within_a_hundred_columns() {
        let text = Language::Chinese.within(|| cluster(&report(), Look::default()));
        let table = text.split("\n!").next().unwrap().replace("[host-unknown]", "");
        let columns = |text: &str| text.chars().map(|it| if it.is_ascii() { 1 } else { 2 }).sum::<usize>();
        assert!(text.lines().filter(|line| line.starts_with(' ')).all(|line| columns(line) <= 100), "{text}");
        let begins = |line: &str, word: &str| line.find(word).map(|at| columns(&line[..at]));
        let heads = text.lines().find(|line| line.starts_with(" 主机")).unwrap();
        let broker = text.lines().find(|line| line.contains(" 主节点 ")).unwrap();
        for (head, cell) in [("实例", "broker-a"), ("角色", "主节点"), ("地址", "10.0.0.1"), ("状态", "未就绪")]
        {
            assert!(begins(heads, head).is_some() && begins(heads, head) == begins(broker, cell), "{head}\n{text}");
        }
        for english in ["HOST", "ready", "master", "slave", "seen from", "unknown", "pending", " for "] {
            assert!(!table.contains(english), "{english} in\n{table}");
        }
    }

    #[test]
    fn every_state_and_role_has_its_chinese() {
        use State::{NotReady, Quarantined, Ready, Starting, Stopped, Stopping, Unknown};
        let states = [Ready, Starting, NotReady, Stopping, Stopped, Quarantined, Unknown].map(|it| Text::of(&it));
        for text in states.iter().chain(&[Text::of(&Role::Master), Text::of(&Role::Slave), Text::of(&Role::Member)]) {
            assert!(!text.in_language(Language::Chinese).is_ascii(), "{text}");
        }
    }

    #[test]
    fn what_hosts_say_holds_no_commands_for_a_terminal() {
        let hostile = "\u{1b}[2J\u{9b}1m\u{202e}ready\r\n";
        let text = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/status/cluster.json"));
        let json = serde_json::to_string(hostile).unwrap();
        let text =
            text.replace("no slave is connected", json.trim_matches('"')).replace("no-replication", "no-effect-of-vm2");
        let mut report: ClusterReport = serde_json::from_str(&text).unwrap();
        let own = report.hosts.iter_mut().find(|view| view.host == report.seen_from).unwrap();
        let config = &mut own.report.as_mut().unwrap().config;
        (config.synced, config.generation) = (true, Some(2));
        let host = report.seen_from.clone();
        let change = Change { author: hostile.into(), host, time: Timestamp::default(), message: hostile.into() };
        config.paused = Some(change);
        for language in [Language::English, Language::Chinese] {
            let shown = language.within(|| cluster(&report, Look::default()));
            assert_eq!(shown.matches("\\u{1b}[2J").count(), 3, "{shown}");
            assert!(!shown.contains(['\u{1b}', '\u{9b}', '\u{202e}', '\r']), "{shown}");
        }
    }

    #[test]
    fn colours_are_for_terminals_only() {
        assert!(!cluster(&report(), Look::default()).contains('\x1b'));
        assert!(cluster(&report(), Look { colours: true, wide: true }).contains(RED));
    }
}
