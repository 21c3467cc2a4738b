//! A running tests/java/Application.java or Mishaps.java.

use crate::{
    lab::Lab,
    real::{LONG, made, root, signal, until},
};
use rustix::process::Signal;
use std::{
    fs,
    process::{Child, Command, Stdio},
};
use tempfile::NamedTempFile;

pub struct Application(Child, NamedTempFile);

impl Application {
    pub fn start(lab: &Lab, words: &str) -> Self {
        Self::of_class(lab, "Application", words)
    }

    pub fn of_class(lab: &Lab, class: &str, words: &str) -> Self {
        let (mut java, log) = (Command::new("java"), NamedTempFile::new_in(&lab.dir).unwrap());
        java.args(["-Xmx192m", "-XX:TieredStopAtLevel=1", &format!("-Duser.home={}", lab.dir.display()), "-cp"]);
        java.arg(made(&format!("client-{}/lib", lab.version)).join("*"))
            .arg(root().join(format!("tests/java/{class}.java")));
        java.arg(lab.namesrv_list()).args(words.split(' ')).stdin(Stdio::piped()).stdout(log.reopen().unwrap());
        let it = Self(java.spawn().unwrap(), log);
        until(LONG, "the application has started", || !it.lines("started").is_empty());
        it
    }

    /// Leaves its connections open and silent, as a lost machine would.
    pub fn freeze(&self) {
        signal(self.0.id(), Signal::STOP);
    }

    /// Returns the rest of each line that begins so.
    pub fn lines(&self, start: &str) -> Vec<String> {
        fs::read_to_string(&self.1).unwrap().lines().filter_map(|it| Some(it.strip_prefix(start)?.to_owned())).collect()
    }
}

impl Drop for Application {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
