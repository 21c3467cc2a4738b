//! Progress bars on stderr, for people. Where stderr is no terminal, only the lines on stdout appear.

use super::language::{safe, say};
use crate::rocketmq::distribution::Progress;
use indicatif::{ProgressBar, ProgressStyle};
use rocketmq_agent_domain::{
    health::cluster::ClusterReport,
    language::Text,
    operations::upgrade::crash_loop,
    vocabulary::{HostName, InstanceName},
};
use std::{collections::BTreeSet, fmt::Display, io, time::Duration};

/// A bar that is there until it is dropped.
#[derive(Debug)]
pub(super) struct Bar(ProgressBar);

impl Bar {
    /// `template` is in indicatif's form.
    fn new(template: &str) -> Self {
        let bar = ProgressBar::new(0);
        // A template that cannot be read leaves the default one; a test reads them all.
        if let Ok(style) = ProgressStyle::with_template(template) {
            bar.set_style(style.progress_chars("=> "));
        }
        // The time that has passed shows that the command lives.
        bar.enable_steady_tick(Duration::from_millis(500));
        Self(bar)
    }

    const BYTES: &str = "[{bar:30}] {bytes}/{total_bytes} {msg}";
    const STEPS: &str = "[{bar:30}] {pos}/{len} {elapsed} {msg}";

    /// Returns a bar for an archive that is fetched and checked.
    pub fn of_archive() -> Self {
        Self::new(Self::BYTES)
    }

    /// Returns a bar for bytes that are read.
    pub fn of_bytes() -> Self {
        Self::new(Self::BYTES)
    }

    pub fn reach(&self, done: u64, total: u64, what: impl Display) {
        self.0.set_length(total);
        self.0.set_position(done);
        self.0.set_message(safe(&what.to_string()));
    }

    pub fn show(&self, progress: &Progress) {
        if let Progress::Downloading { done, total: Some(total) } | Progress::Verifying { done, total } = progress {
            self.0.set_length(*total);
            self.0.set_position(*done);
        }
        self.0.set_message(safe(&progress.to_string()));
    }

    /// Prints a line above the bar.
    pub fn say(&self, line: impl Display) -> io::Result<()> {
        self.0.suspend(|| say(line))
    }
}

impl Drop for Bar {
    fn drop(&mut self) {
        self.0.finish_and_clear();
    }
}

/// A change on its way to all instances.
#[derive(Debug)]
pub(super) struct RollOut {
    pub bar: Bar,
    /// What the instances are to run with, such as `the new release`.
    what: Text,
    /// Those that lacked it at the last look.
    lacking: BTreeSet<(HostName, InstanceName)>,
    done: u64,
}

impl RollOut {
    pub fn new(what: Text) -> Self {
        Self { bar: Bar::new(Bar::STEPS), what, lacking: BTreeSet::new(), done: 0 }
    }

    /// Shows how far the change is. Returns whether all instances are ready and have it.
    ///
    /// # Errors
    /// Why an instance does not run with it.
    pub fn show(&mut self, report: &ClusterReport) -> io::Result<Result<bool, Text>> {
        if let Some(why) = crash_loop(report, &self.what) {
            return Ok(Err(why));
        }
        let (mut now, mut all_ready) = (None, true);
        for (host, it) in report.instances() {
            let key = (host.clone(), it.instance.clone());
            all_ready &= it.is_ready();
            if it.restart_pending {
                now = it.rollout.as_ref().filter(|turn| turn.waits.is_none()).map(|turn| (key.clone(), turn)).or(now);
                self.lacking.insert(key);
            } else if it.is_ready() && self.lacking.remove(&key) {
                // It may be away for a moment again, while its partner restarts.
                self.done += 1;
                self.bar.say(text!("{host}: {} runs with {}", "{host}：{} 已用{}运行", it.instance, self.what))?;
            }
        }
        self.bar.0.set_length(self.done + self.lacking.len() as u64);
        self.bar.0.set_position(self.done);
        let now = now.map(|((host, name), turn)| format!("{host} {name}: {}", turn.in_words()));
        self.bar.0.set_message(safe(&now.unwrap_or_default()));
        Ok(Ok(all_ready && self.lacking.is_empty()))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn the_templates_can_be_read() {
        for template in [Bar::BYTES, Bar::STEPS] {
            ProgressStyle::with_template(template).unwrap();
        }
    }

    #[test]
    fn an_instance_counts_when_it_runs_with_the_change() {
        let text = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/status/cluster.json"));
        let mut report: ClusterReport = serde_json::from_str(text).unwrap();
        let mut rollout = RollOut::new(text!("the new file", "新文件"));
        report.hosts[0].report.as_mut().unwrap().instances[0].restart_pending = true;
        assert_eq!(rollout.show(&report).unwrap(), Ok(false));
        assert_eq!(rollout.done, 0);
        for it in report.hosts.iter_mut().filter_map(|view| view.report.as_mut()).flat_map(|it| &mut it.instances) {
            (it.restart_pending, it.state) = (false, rocketmq_agent_domain::health::report::State::Ready);
        }
        assert_eq!(rollout.show(&report).unwrap(), Ok(true));
        assert!(rollout.done > 0);
        let broken = report.hosts.iter_mut().find_map(|view| view.report.as_mut()).unwrap();
        (broken.instances[0].failures, broken.instances[0].pid) = (3, None);
        let why = rollout.show(&report).unwrap().unwrap_err();
        assert!(why.contains("does not run with the new file"), "{why}");
    }
}
