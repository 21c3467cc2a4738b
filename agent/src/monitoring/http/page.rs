//! The status page: `page.html` with this host's report filled in, so that it says something without its script (text
//! browsers, curl). With the script, it shows the whole cluster from `/v1/cluster`.

use super::answer::{Answer, Kind};
use axum::http::StatusCode;
use rocketmq_agent_domain::health::report::{HostReport, State, in_words};
use std::fmt::Write;

const PAGE: &str = include_str!("page.html");
/// The place in the page for this host's part.
const PLACE: &str = "<!-- this host -->";

/// Returns the page with a host's report.
pub(super) fn with(report: &HostReport) -> Answer {
    let word = if report.ready { State::Ready } else { State::NotReady };
    let mut part = format!("<p>{} of {} is {word}.</p>", escaped(report.host.as_str()), escaped(&report.cluster));
    part.push_str("<table><tr><th>instance</th><th>role</th><th>address</th><th>state</th><th>why</th></tr>");
    for instance in &report.instances {
        let why: Vec<String> =
            instance.reasons.iter().chain(&instance.warnings).map(|cause| escaped(&in_words(cause))).collect();
        // Writing to a String cannot fail.
        let _ = write!(
            part,
            "<tr><td>{}</td><td>{}</td><td>{}</td><td>{}</td><td>{}</td></tr>",
            instance.instance,
            instance.role_in_words(),
            escaped(&instance.address),
            instance.state,
            why.join("<br>")
        );
    }
    part.push_str("</table>");
    for reason in report.blocked.iter().map(|blocked| in_words(&blocked.cause)) {
        let _ = write!(part, "<p>{}</p>", escaped(&reason));
    }
    filled(&part)
}

/// Returns the page while there is nothing to show.
pub(super) fn without(why: &str) -> Answer {
    filled(&format!("<p>{}</p>", escaped(why)))
}

fn filled(part: &str) -> Answer {
    Answer { status: StatusCode::OK, kind: Kind::Page, body: PAGE.replacen(PLACE, part, 1).into() }
}

/// Escapes text for HTML, because reasons quote logs and other programs.
fn escaped(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '&' => safe.push_str("&amp;"),
            '<' => safe.push_str("&lt;"),
            '>' => safe.push_str("&gt;"),
            '"' => safe.push_str("&quot;"),
            '\'' => safe.push_str("&#39;"),
            c => safe.push(c),
        }
    }
    safe
}
