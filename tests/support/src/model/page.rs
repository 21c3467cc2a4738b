//! One HTML page about a run: a time line of steps, sends, latency and verdicts.

use super::{
    Judgement,
    history::{History, Millis},
};

/// Pixels for a second, and for the lanes' names.
const SECOND: u64 = 4;
const MARGIN: u64 = 110;
const LANE: u64 = 18;
const CHART: u64 = 70;
/// The latency at the top of its chart: a client's time limit.
const SLOWEST: Millis = 3000;

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

/// A picture that grows downwards, one lane after the other.
struct Picture {
    start: Millis,
    top: u64,
    shapes: String,
}

impl Picture {
    fn x(&self, at: Millis) -> u64 {
        MARGIN + at.saturating_sub(self.start) * SECOND / 1000
    }

    fn lane(&mut self, name: &str, height: u64, draw: impl FnOnce(&mut Self)) {
        self.shapes += &format!("<text x='0' y='{}'>{}</text>", self.top + 12, escaped(name));
        draw(self);
        self.top += height + 6;
    }

    fn bar(&mut self, (from, to): (Millis, Millis), (down, height): (u64, u64), class: &str, title: &str) {
        let (x, y, width) = (self.x(from), self.top + down, (self.x(to) - self.x(from)).max(2));
        let title = if title.is_empty() { String::new() } else { format!("<title>{}</title>", escaped(title)) };
        self.shapes +=
            &format!("<rect class='{class}' x='{x}' y='{y}' width='{width}' height='{height}'>{title}</rect>");
    }

    fn label(&mut self, span: (Millis, Millis), row: usize, class: &str, words: &str) {
        let down = row as u64 * LANE;
        self.bar(span, (down, LANE - 2), class, words);
        let (x, y) = (self.x(span.0) + 3, self.top + down + 12);
        self.shapes += &format!("<text x='{x}' y='{y}'>{}</text>", escaped(words));
    }

    /// Draws one value for each second.
    fn chart(&mut self, name: &str, class: &str, values: &[u64]) {
        let most = values.iter().copied().max().unwrap_or_default().max(1);
        self.lane(&format!("{name} ≤ {most}"), CHART, |it| {
            for (second, value) in (0..).zip(values).filter(|(_, value)| **value > 0) {
                let (at, height) = (it.start + second * 1000, (value * CHART / most).max(1));
                it.bar((at, at + 1000), (CHART - height, height), class, "");
            }
        });
    }
}

fn steps(picture: &mut Picture, history: &History) {
    let rows = history.episodes.iter().map(|it| it.spans.len()).max().unwrap_or_default() as u64;
    picture.lane("episodes", LANE, |it| {
        for (number, episode) in (1..).zip(&history.episodes) {
            let words = format!("{number}, at {} s", (episode.from - it.start) / 1000);
            it.label((episode.from, episode.to), 0, "episode", &words);
        }
    });
    picture.lane("steps", rows * LANE, |it| {
        for (row, span) in history.episodes.iter().flat_map(|episode| episode.spans.iter().enumerate()) {
            it.label((span.from, span.to), row, if span.action.is_fault() { "fault" } else { "command" }, span.words);
        }
    });
    picture.lane("operator", 2 * LANE, |it| {
        for (number, entry) in history.episodes.iter().flat_map(|episode| &episode.commands).enumerate() {
            let words = format!("{}: {} → {}", entry.host, entry.command, entry.status);
            it.label((entry.at, entry.at), number % 2, "command", &words);
        }
    });
}

pub fn render(title: &str, history: &History, judgement: &Judgement) -> String {
    let start = history.sends.first().map_or(0, |it| it.at).min(history.episodes.first().map_or(0, |it| it.from));
    let mut picture = Picture { start, top: 0, shapes: String::new() };
    steps(&mut picture, history);
    let seconds: Vec<_> = (start..history.end).step_by(1000).map(|at| history.sends_between(at, at + 1000)).collect();
    let each = |value: fn(&[super::history::Send]) -> u64| seconds.iter().map(|it| value(it)).collect::<Vec<_>>();
    picture.chart("SEND_OK", "ok", &each(|sends| sends.iter().filter(|it| it.group.is_some()).count() as u64));
    picture.chart("failed", "down", &each(|sends| sends.iter().filter(|it| it.has_failed()).count() as u64));
    picture.chart("ms", "slow", &each(|sends| sends.iter().map(|it| it.took.min(SLOWEST)).max().unwrap_or_default()));
    for (host, verdicts) in &history.verdicts {
        picture.lane(&format!("status of {host}"), LANE, |it| {
            for run in verdicts.chunk_by(|one, next| one.1 == next.1 && next.0 - one.0 < 5000) {
                it.bar((run[0].0, run[run.len() - 1].0 + 1000), (0, LANE), run[0].1, run[0].1);
            }
        });
    }
    picture.lane("findings", judgement.findings.len() as u64 * LANE, |it| {
        for (row, finding) in judgement.findings.iter().enumerate() {
            it.label((finding.at, finding.at), row, "down", &format!("{:?}", finding.rule));
        }
    });
    let item = |it: &super::Finding| {
        let second = it.at.saturating_sub(start) / 1000;
        format!("<li>episode {}, at {second} s: {}", history.episode_at(it.at) + 1, escaped(&it.to_string()))
    };
    let findings: String = judgement.findings.iter().map(item).collect();
    let (title, width, Picture { top, shapes, .. }) = (escaped(title), picture.x(history.end) + 200, picture);
    format!(
        "<!doctype html><html lang='en'><meta charset='utf-8'><title>{title}</title><style>\
         body{{font:15px system-ui;margin:1.5em}}text{{font-size:12px}}div{{overflow-x:auto}}.episode{{fill:#e5e7eb}}\
         .fault{{fill:#fca5a5}}.command{{fill:#93c5fd}}.ok{{fill:#16a34a}}.degraded{{fill:#f59e0b}}.down{{fill:#dc2626}}\
         .slow{{fill:#6b7280}}</style><h1>{title}</h1><p>{}<ul>{findings}</ul>\
         <div><svg width='{width}' height='{top}'>{shapes}</svg></div></html>\n",
        escaped(&super::table::summary(history, judgement))
    )
}
