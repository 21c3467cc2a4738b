//! The `docs/…` paths in messages, sample files and comments lead to pages.

use crate::{pages, root, texts};
use std::{collections::BTreeSet, fs, process::Command};

/// The former pages that the messages, help texts and sample files of released versions name. Users' hosts keep such
/// texts, so `packaging/moved.sh` writes these paths into the packages.
const MOVED: [&str; 17] = [
    "docs/acl.md",
    "docs/cluster-file.md",
    "docs/config-sync.md",
    "docs/grow-and-shrink.md",
    "docs/http.md",
    "docs/java.md",
    "docs/modes.md",
    "docs/monitoring.md",
    "docs/notify.md",
    "docs/power-loss.md",
    "docs/promote.md",
    "docs/reasons.md",
    "docs/reasons.zh-CN.md",
    "docs/remove-and-adopt.md",
    "docs/resync.md",
    "docs/tls.md",
    "docs/topics.md",
];

/// Returns the text of all files that go into the program or the packages.
fn product() -> String {
    let sources = [".rs", ".html", ".toml", ".json", ".yml", ".cfg", ".conf", ".service", ".catalog"];
    let scripts = [".sh", "postinst", "prerm", "postrm"];
    let ends: Vec<&str> = sources.into_iter().chain(scripts).collect();
    ["agent", "conf", "systemd", "packaging"].map(|folder| texts(&root().join(folder), &ends)).concat()
}

/// Returns the `docs/….md` paths in a line.
fn named(line: &str) -> Vec<String> {
    let is_of_path = |c: &char| c.is_ascii_alphanumeric() || "/._-".contains(*c);
    let words = line.split("docs/").skip(1).map(|rest| rest.chars().take_while(is_of_path).collect::<String>());
    words.map(|word| format!("docs/{}", word.trim_end_matches('.'))).filter(|path| path.ends_with(".md")).collect()
}

#[test]
fn every_page_that_the_product_names_exists() {
    let paths: BTreeSet<String> = product().lines().flat_map(named).collect();
    assert!(paths.len() > 15, "does this test still find the paths? {paths:?}");
    let exists = |path: &str| root().join(path).is_file() || MOVED.contains(&path);
    let missing: Vec<&String> = paths.iter().filter(|path| !exists(path)).collect();
    assert!(missing.is_empty(), "{missing:?}");
}

#[test]
fn messages_name_only_pages_that_the_packages_have() {
    let product = product();
    let paths = product.lines().filter(|line| !line.trim_start().starts_with("//")).flat_map(named);
    let unshipped: Vec<String> =
        paths.filter(|path| path.starts_with("docs/internals/") || path.starts_with("docs/decisions/")).collect();
    assert!(unshipped.is_empty(), "{unshipped:?}");
}

#[test]
fn every_moved_page_is_written_and_leads_to_its_new_place() {
    let folder = tempfile::tempdir().unwrap();
    let status = Command::new(root().join("packaging/moved.sh")).arg(folder.path().join("docs")).status();
    assert!(status.unwrap().success());
    for path in MOVED {
        let text = fs::read_to_string(folder.path().join(path)).unwrap_or_default();
        assert!(pages::links(&text).count() > 0, "{path} is missing, or has no link");
        for link in pages::links(&text) {
            assert_eq!(pages::broken(&root().join(path), link), None, "{path}: {link}");
        }
    }
}
