//! Runs claims about real clusters in order. The standard test runner cannot do this: the claims share a cluster,
//! because starting one is expensive.
//!
//! An argument selects a suite by its name, or else the claims whose names contain it. The first and last claims of their
//! suite run too, because they start and stop the cluster. An argument that selects nothing is an error. `--list`
//! prints all claims. `--resume` skips suites that have passed completely on this commit. The results are in
//! `target/claims`, as a table and as JUnit. `--only=SUITE` selects whole suites.

use super::report::Report;
use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    process::ExitCode,
    time::Instant,
};

/// The name of a claim and the function that checks it.
pub type Claim<L> = (&'static str, fn(&mut L));

/// A cluster and the claims about it, in order. The first claim starts the cluster, the last one stops it.
pub struct Suite<L> {
    pub name: &'static str,
    pub lab: fn() -> L,
    pub claims: Vec<Claim<L>>,
}

/// The cluster that a suite uses.
pub trait Cluster {
    /// Prints the logs that explain why a claim failed.
    fn show_logs(&self);
    /// Waits until the cluster is healthy again. Panics if it does not recover.
    fn until_whole(&mut self);
}

/// Lists claims and names each after its function.
#[macro_export]
macro_rules! claims {
    ($lab:ty: $($module:ident :: $name:ident),* $(,)?) => {
        vec![$((stringify!($name), $module::$name as fn(&mut $lab))),*]
    };
}
pub use claims;

/// The results so far.
struct Tally {
    report: Report,
    passed: usize,
    failed: usize,
    left_out: usize,
}

/// Runs the claims that the program's arguments select.
pub fn run<L: Cluster>(program: &str, mut suites: Vec<Suite<L>>) -> ExitCode {
    let filters: Vec<String> = std::env::args().skip(1).filter(|argument| !argument.starts_with('-')).collect();
    let is_given = |option: &str| std::env::args().any(|argument| argument == option);
    let has_only = std::env::args().any(|argument| argument.starts_with("--only="));
    suites.retain(|it| !has_only || is_given(&format!("--only={}", it.name)));
    if suites.is_empty() {
        eprintln!("no suite is selected; --list names all");
        return ExitCode::from(2);
    }
    if is_given("--list") {
        for suite in &suites {
            suite.claims.iter().for_each(|(claim, _)| println!("{}::{claim}: test", suite.name));
        }
        return ExitCode::SUCCESS;
    }
    let names: Vec<&str> = suites.iter().map(|suite| suite.name).collect();
    let picks = |filter: &String, suite: &Suite<L>, claim: &str| match names.contains(&filter.as_str()) {
        true => suite.name == filter,
        false => claim.contains(filter),
    };
    let picks_any =
        |filter: &&String| suites.iter().any(|suite| suite.claims.iter().any(|(claim, _)| picks(filter, suite, claim)));
    if let Some(nothing) = filters.iter().find(|filter| !picks_any(filter)) {
        eprintln!("no suite is called {nothing:?}, and no claim's name holds it; --list names all");
        return ExitCode::from(2);
    }
    let mut tally = Tally { report: Report::open(program), passed: 0, failed: 0, left_out: 0 };
    for suite in suites {
        let wanted = |claim: &str| filters.is_empty() || filters.iter().any(|filter| picks(filter, &suite, claim));
        let has_passed = is_given("--resume") && tally.report.has_passed(suite.name, suite.claims.len());
        if has_passed || !suite.claims.iter().any(|(claim, _)| wanted(claim)) {
            tally.left_out += suite.claims.len();
            continue;
        }
        tally.run(&suite, wanted);
    }
    let Tally { report, passed, failed, left_out } = tally;
    report.write_junit();
    let verdict = if failed == 0 { "ok" } else { "FAILED" };
    println!(
        "\ntest result: {verdict}. {passed} passed; {failed} failed; {left_out} ignored; 0 measured; 0 filtered out"
    );
    ExitCode::from(u8::from(failed != 0))
}

impl Tally {
    fn run<L: Cluster>(&mut self, suite: &Suite<L>, wanted: impl Fn(&str) -> bool) {
        let mut lab = (suite.lab)();
        let last = suite.claims.len() - 1;
        for (index, (name, show)) in suite.claims.iter().enumerate() {
            if !wanted(name) && index != 0 && index != last {
                self.left_out += 1;
                continue;
            }
            let began = Instant::now();
            let shown = catch_unwind(AssertUnwindSafe(|| show(&mut lab)));
            let verdict = if shown.is_ok() { "ok" } else { "FAILED" };
            println!("test {}::{name} ... {verdict} ({} s)", suite.name, began.elapsed().as_secs());
            self.report.add(suite.name, name, shown.is_ok(), began.elapsed());
            if shown.is_ok() {
                self.passed += 1;
                continue;
            }
            self.failed += 1;
            lab.show_logs();
            // Later claims do not depend on this one, but they need a healthy cluster.
            if index == 0 || index == last || catch_unwind(AssertUnwindSafe(|| lab.until_whole())).is_err() {
                self.left_out += last - index;
                return;
            }
        }
    }
}
