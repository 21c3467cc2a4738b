//! `/v1/reasons`: the meaning of each id, for the page.

use super::answer::Answer;
use rocketmq_agent_domain::{explain::meaning, language::in_both};
use serde_json::json;
use std::{collections::BTreeMap, sync::LazyLock};

static ALL: LazyLock<Answer> = LazyLock::new(|| {
    let of = |it: &meaning::Meaning| (it.id, json!({ "means": it.means, "matters": it.matters, "act": it.act }));
    in_both(|| Answer::json(&meaning::all().map(of).collect::<BTreeMap<_, _>>()))
});

/// Returns every id with its texts, in both languages.
pub(super) fn all() -> Answer {
    ALL.clone()
}
