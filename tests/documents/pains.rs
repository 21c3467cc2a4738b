//! The table of RocketMQ's known troubles names checks, rules and keys that exist.

use crate::{root, texts};
use rocketmq_agent::maintenance::doctor::CHECKS;
use std::fs;

#[test]
fn each_of_the_forty_pains_is_met_where_the_table_says() {
    let page = fs::read_to_string(root().join("docs/internals/pains.md")).unwrap();
    let rows: Vec<&str> = page.lines().filter(|line| line.starts_with("| ")).skip(1).collect();
    let numbers: Vec<String> = rows.iter().map(|row| row.split('|').nth(1).unwrap().trim().to_owned()).collect();
    assert_eq!(numbers, (1..=40).map(|number| number.to_string()).collect::<Vec<_>>());
    let code = texts(&root().join("agent"), &[".rs"]);
    let unit = texts(&root().join("agent/domain/src/desired/unit"), &["mod.rs"]);
    let rendered = texts(&root().join("tests/fixtures/rendered/2m-2s-sync"), &[".conf", ".command"]);
    for row in rows {
        assert!(["`", "*not ours*"].iter().any(|word| row.contains(word)), "nothing is said: {row}");
        let names = row.split('`').skip(1).step_by(2).filter_map(|word| word.split_once(':'));
        for (kind, name) in names {
            let is_there = match kind {
                "doctor" => CHECKS.iter().any(|check| check.id == name),
                "rule" => root().join(format!("tests/fixtures/rejected/{name}.toml")).exists(),
                "key" => rendered.contains(name),
                "unit" => unit.contains(&format!("\"{name}\"")),
                "reason" => code.contains(&format!("\"{name}\"")),
                _ => false,
            };
            assert!(is_there, "there is no {kind}:{name}: {row}");
        }
    }
}
