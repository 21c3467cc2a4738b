//! Tests the systemd supervisor against a fake systemd at the other end of a socket pair. The fake reads the written
//! units, runs their processes and reports changes as systemd does.

mod by_hand;
mod fake;
mod running;
mod steady;

use super::*;
use crate::supervise::{Start, Supervisor};
use fake::Fake;
use rocketmq_agent_domain::{desired::launch::Launch, observed::process::ProcessState, vocabulary::Role};
use std::{fs, time::Duration};
use tempfile::TempDir;

/// A host with a fake systemd. Processes that still run are killed at the end.
struct Host {
    folder: TempDir,
    fake: Fake,
}

impl Host {
    async fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let units = folder.path().join("units");
        fs::create_dir(&units).unwrap();
        Self { fake: Fake::new(units).await, folder }
    }

    async fn agent(&self) -> Systemd {
        let state = self.folder.path().join("state");
        let connection = self.fake.connect().await;
        let programs = Programs { flock: "/usr/bin/flock".into(), agent: None };
        Systemd::with(
            &state,
            (programs, LocalNames::default()),
            None,
            self.folder.path().join("units"),
            Some(connection),
        )
        .unwrap()
    }

    fn unit(&self, name: &str) -> PathBuf {
        self.folder.path().join(format!("units/rocketmq-{name}.service"))
    }

    /// Returns a launch of a process that sleeps for a long time.
    fn sleeper(&self, name: &str) -> Launch {
        self.launch(name, "/bin/sleep", &["600"])
    }

    fn launch(&self, name: &str, program: &str, arguments: &[&str]) -> Launch {
        let directory = self.folder.path().join(name);
        fs::create_dir_all(&directory).unwrap();
        Launch {
            instance: name.parse().unwrap(),
            role: Role::Namesrv,
            program: program.into(),
            java_release: None,
            arguments: arguments.iter().map(|argument| (*argument).to_owned()).collect(),
            environment: [("PATH".to_owned(), "/usr/bin:/bin".to_owned())].into(),
            console: directory.join("console.log"),
            logs: Vec::new(),
            directory,
            store: None,
            service: None,
            offsets_of: Vec::new(),
            partners: Vec::new(),
            ports: Vec::new(),
            stop_deadline: Duration::from_secs(60),
            limits: Default::default(),
            written: Vec::new(),
            binds: Default::default(),
            fingerprint: "f1".to_owned(),
        }
    }
}

async fn start(agent: &Systemd, launch: &Launch) -> u32 {
    match agent.start(launch).await.unwrap() {
        Start::Running { pid } => pid,
        other => panic!("{} did not start: {other:?}", launch.instance),
    }
}

/// Waits until the supervisor reports the wanted state of an instance.
async fn until(agent: &Systemd, launch: &Launch, wanted: impl Fn(&ProcessState) -> bool) -> ProcessState {
    let waiting = async {
        loop {
            let state = agent.observe(&launch.instance).await.unwrap();
            if wanted(&state) {
                return state;
            }
            agent.changed().await;
        }
    };
    match tokio::time::timeout(Duration::from_secs(30), waiting).await {
        Ok(state) => state,
        Err(_) => panic!("still {:?}", agent.observe(&launch.instance).await),
    }
}
