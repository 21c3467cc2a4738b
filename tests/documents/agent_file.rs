//! The reference of `agent.toml` has the keys that the agent reads, each under its table.

use crate::{
    pages::{code_words, read},
    root,
};
use rocketmq_agent::config::settings::Settings;
use std::{collections::BTreeSet, fs};

/// Returns the keys at or below a dotted path. The agent lists the keys of a table when it finds an unknown one there.
fn accepted(prefix: &str) -> BTreeSet<String> {
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, format!("{prefix}zzzzzzzz = 1\n")).unwrap();
    let mistakes = Settings::read(file.path()).unwrap_err().to_string();
    let Some((_, rest)) = mistakes.split_once("the keys here are ") else {
        return [prefix.trim_end_matches('.').to_owned()].into();
    };
    rest.split_once(" [").unwrap().0.split(", ").flat_map(|key| accepted(&format!("{prefix}{key}."))).collect()
}

#[test]
fn the_page_of_agent_toml_names_every_key_and_no_other() {
    let mut named = BTreeSet::new();
    for section in read(&root().join("docs/reference/agent-file.md")).split("\n## ").skip(1) {
        let tables = code_words(section.lines().next().unwrap());
        let mut prefixes: Vec<String> = tables.map(|table| format!("{}.", table.trim_matches(['[', ']']))).collect();
        if prefixes.is_empty() {
            prefixes.push(String::new());
        }
        for key in section.lines().filter_map(|row| row.split('|').nth(1)).flat_map(code_words) {
            named.extend(prefixes.iter().map(|prefix| format!("{prefix}{key}")));
        }
    }
    assert_eq!(named, accepted(""));
}
