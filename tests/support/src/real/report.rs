//! Stores the result of each claim of a test program between runs, so that an interrupted run can continue.

use super::root;
use std::{
    fs::{self, OpenOptions},
    io::Write,
    path::PathBuf,
    process::Command,
    time::Duration,
};

struct Row {
    suite: String,
    claim: String,
    passed: bool,
    seconds: u64,
}

/// The results in `target/claims/PROGRAM.tsv` for the current commit.
pub struct Report {
    path: PathBuf,
    commit: String,
    before: Vec<Row>,
    rows: Vec<Row>,
}

impl Report {
    pub fn open(program: &str) -> Self {
        let path = root().join("target/claims").join(format!("{program}.tsv"));
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        let described = Command::new("git").args(["describe", "--always", "--dirty"]).current_dir(root()).output();
        let commit = described.map(|it| String::from_utf8_lossy(&it.stdout).trim().to_owned()).unwrap_or_default();
        let before = fs::read_to_string(&path).unwrap_or_default();
        let before = before.lines().filter_map(|line| match line.split('\t').collect::<Vec<_>>()[..] {
            [of, suite, claim, verdict, seconds] if of == commit => Some(Row {
                suite: suite.to_owned(),
                claim: claim.to_owned(),
                passed: verdict == "ok",
                seconds: seconds.parse().ok()?,
            }),
            _ => None,
        });
        Self { path, before: before.collect(), commit, rows: Vec::new() }
    }

    /// Whether the latest run of every claim of a suite has passed on this commit.
    pub fn has_passed(&self, suite: &str, claims: usize) -> bool {
        let mut last = std::collections::BTreeMap::new();
        for row in self.before.iter().filter(|row| row.suite == suite) {
            last.insert(&row.claim, row.passed);
        }
        last.len() == claims && last.values().all(|passed| *passed)
    }

    pub fn add(&mut self, suite: &str, claim: &str, passed: bool, took: Duration) {
        let verdict = if passed { "ok" } else { "FAILED" };
        let (seconds, commit) = (took.as_secs(), &self.commit);
        let mut file = OpenOptions::new().create(true).append(true).open(&self.path).unwrap();
        writeln!(file, "{commit}\t{suite}\t{claim}\t{verdict}\t{seconds}").unwrap();
        self.rows.push(Row { suite: suite.to_owned(), claim: claim.to_owned(), passed, seconds });
    }

    /// Writes the results of this run as JUnit.
    pub fn write_junit(&self) {
        let failures = self.rows.iter().filter(|row| !row.passed).count();
        let mut text = format!("<testsuite tests=\"{}\" failures=\"{failures}\">\n", self.rows.len());
        for Row { suite, claim, passed, seconds } in &self.rows {
            let failure = if *passed { "" } else { "<failure/>" };
            text +=
                &format!("<testcase classname=\"{suite}\" name=\"{claim}\" time=\"{seconds}\">{failure}</testcase>\n");
        }
        fs::write(self.path.with_extension("xml"), text + "</testsuite>\n").unwrap();
    }
}
