//! Each Chinese page has the headings, commands, tables, list items and figures of its English page.

use crate::{
    pages::{code_words, links, pages, read},
    root,
};
use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};

/// A part of a page, without the words that a translation changes.
#[derive(Debug, PartialEq)]
enum Part {
    /// A heading, with the terms of the prose up to the next one.
    Section {
        level: usize,
        terms: BTreeSet<String>,
    },
    /// A line of a code block, without its comment.
    Code(String),
    /// The terms of each cell in a table's row.
    Row(Vec<BTreeSet<String>>),
    ListItem,
}

/// Returns the inline code of a text, and the figures outside code and the targets of links.
fn terms(text: &str) -> BTreeSet<String> {
    let prose = text.split('`').step_by(2).collect::<Vec<_>>().join(" ");
    let prose = links(text).fold(prose, |prose, link| prose.replace(&format!("]({link})"), " "));
    let figures = prose.split(|c| !matches!(c, '0'..='9' | '.' | ',')).map(|it| it.trim_matches(['.', ',']));
    code_words(text).chain(figures).filter(|it| !it.is_empty()).map(str::to_owned).collect()
}

fn is_list_item(line: &str) -> bool {
    line.starts_with("- ") || line.split_once(". ").is_some_and(|(number, _)| number.parse::<u8>().is_ok())
}

/// Returns the parts of a page, each with the number of its line.
fn outline(page: &str) -> Vec<(usize, Part)> {
    let mut parts = Vec::new();
    let (mut in_code, mut section) = (false, 0);
    for (number, line) in (1..).zip(page.lines()) {
        let is_fence = line.trim_start().starts_with("```");
        in_code ^= is_fence;
        if in_code || is_fence {
            parts.push((number, Part::Code(line.split(" # ").next().unwrap().trim_end().to_owned())));
        } else if line.starts_with('|') {
            parts.push((number, Part::Row(line.replace("\\|", "¦").split('|').map(terms).collect())));
        } else if line.starts_with('#') {
            section = parts.len();
            let level = line.chars().take_while(|c| *c == '#').count();
            parts.push((number, Part::Section { level, terms: terms(line) }));
        } else {
            parts.extend(is_list_item(line).then_some((number, Part::ListItem)));
            if let Some((_, Part::Section { terms: known, .. })) = parts.get_mut(section) {
                known.extend(terms(line));
            }
        }
    }
    parts
}

/// Describes the first part in which two pages differ.
fn difference(english: &str, chinese: &str) -> Option<String> {
    let (english, chinese) = (outline(english), outline(chinese));
    let mut pairs = (0..english.len().max(chinese.len())).map(|at| [english.get(at), chinese.get(at)]);
    let pair = pairs.find(|[one, other]| one.map(|it| &it.1) != other.map(|it| &it.1))?;
    let [english, chinese] = pair.map(|it| it.map_or("ends".into(), |(line, part)| format!("line {line}: {part:?}")));
    Some(format!("  English {english}\n  Chinese {chinese}"))
}

fn chinese(page: &Path) -> PathBuf {
    page.with_extension("zh-CN.md")
}

/// Returns each Chinese page after its English one. The page of reasons is generated in both languages.
fn translated() -> Vec<(PathBuf, PathBuf)> {
    let english = |page: &Path| Some(PathBuf::from(page.to_str()?.strip_suffix(".zh-CN.md")?.to_owned() + ".md"));
    let pairs = pages().into_iter().filter_map(|page| Some((english(&page)?, page)));
    pairs.filter(|(english, _)| !english.ends_with("reasons.md")).collect()
}

#[test]
fn every_page_of_start_operate_recover_and_concepts_is_translated() {
    let folders = ["start", "operate", "recover", "concepts"].map(|it| root().join("docs").join(it));
    let mut missing = pages();
    missing.retain(|page| folders.iter().any(|it| page.starts_with(it)));
    missing.retain(|page| !page.to_string_lossy().ends_with(".zh-CN.md") && !chinese(page).exists());
    assert!(missing.is_empty(), "{missing:?}");
}

#[test]
fn both_languages_have_the_same_headings_commands_and_tables() {
    let pairs = translated();
    assert!(pairs.len() > 30, "does this test still find the pages? {pairs:?}");
    let mut wrong = Vec::new();
    for (english, chinese) in pairs {
        wrong.extend(difference(&read(&english), &read(&chinese)).map(|it| format!("{}\n{it}", chinese.display())));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn chinese_pages_link_to_chinese_pages_where_they_exist() {
    for (english, page) in translated() {
        for link in links(&read(&page)).filter(|link| !link.starts_with('#')) {
            let target = page.with_file_name(link.split('#').next().unwrap());
            assert!(target == english || !chinese(&target).exists(), "{}: {link}", page.display());
        }
    }
}

#[test]
fn a_changed_heading_command_table_list_or_figure_is_a_difference() {
    let english = "# Drain\nWait 30 s, or add `--now`.\n- Type:\n  ```\n  stop a # why\n  ```\n## Ids\n| `x` | 5 s |\n";
    let chinese =
        "# 维护\n加 `--now`，或等 30 秒。\n- 输入：\n  ```\n  stop a # 原因\n  ```\n## 标识\n| `x` | 5 秒 |\n";
    assert_eq!(difference(english, chinese), None);
    for (old, new) in [
        ("## ", "### "),
        ("stop a", "stop b"),
        ("--now", "--wait"),
        ("30", "40"),
        ("- Type", "Type"),
        ("`x`", "`y`"),
        ("5 s", "6 s"),
        ("s |", "s | cell |"),
        ("s |", "s |\n| new | row |"),
    ] {
        assert!(difference(&english.replace(old, new), chinese).is_some(), "{new}");
    }
}
