//! What the agent keeps of a predecessor, in `handovers` of its state folder. Only root may read it.

use super::{estate, process, starter};
use crate::{host::files, supervise::process::Identity};
use anyhow::Context;
use rocketmq_agent_domain::{
    desired::Instance,
    language::{Text, in_both},
    operations::adoption::{
        Predecessor, Starter,
        transfer::{Stage, terms},
    },
    register::document::intent::Course,
    vocabulary::InstanceName,
};
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Record {
    pub stage: Stage,
    pub course: Option<Course>,
    pub identity: Identity,
    pub process: Predecessor,
    /// Its configuration file without a fence.
    pub conf: Option<Vec<u8>>,
    pub trees: Vec<PathBuf>,
    pub terms: BTreeMap<String, String>,
    /// Why the adoption of `course` has failed.
    pub failure: Option<Text>,
}

pub(super) fn path(state_dir: &Path, name: &InstanceName, kind: &str) -> PathBuf {
    state_dir.join("handovers").join(format!("{name}.{kind}"))
}

impl Record {
    /// Looks at a running process. What stands in the way of its adoption is the record's failure.
    pub async fn of(identity: Identity, instance: &Instance, course: Option<Course>) -> anyhow::Result<Self> {
        let mut process = process::describe(identity.pid, &instance.launch)?;
        let trees = async {
            process.starter = starter::of(identity.pid).await?;
            let (process, launch) = (process.clone(), instance.launch.clone());
            tokio::task::spawn_blocking(move || estate::trees(&process, &launch)).await?
        };
        let trees = trees.await;
        let failure = trees.as_ref().err().map(|error| text!("{error:#}", "{error:#}"));
        let (conf, trees, terms) = (estate::conf(&process), trees.unwrap_or_default(), terms(instance));
        Ok(Self { stage: Stage::Loan, course, identity, process, conf, trees, terms, failure })
    }

    pub fn read(state_dir: &Path, name: &InstanceName) -> anyhow::Result<Option<Self>> {
        let path = path(state_dir, name, "json");
        files::read(&path)?
            .map(|it| serde_json::from_slice(&it))
            .transpose()
            .with_context(|| path.display().to_string())
    }

    pub fn write(&self, state_dir: &Path, name: &InstanceName) -> anyhow::Result<()> {
        files::make_directory(&state_dir.join("handovers"), 0o700, None)?;
        // Beside the agent's process, the script would start a second one on the store.
        let script = match self.stage {
            Stage::Loan | Stage::Operator if self.process.starter == Starter::Script => {
                self.process.script(&path(state_dir, name, "lock").to_string_lossy())
            }
            _ => "echo 'this instance is not started by a script' >&2; exit 1\n".to_owned(),
        };
        files::write_file(&path(state_dir, name, "sh"), script.as_bytes(), 0o600, None)?;
        Ok(files::write_file(&path(state_dir, name, "json"), &in_both(|| serde_json::to_vec(self))?, 0o600, None)?)
    }

    /// Returns what a person types to start it the old way.
    pub fn command(&self, state_dir: &Path, name: &InstanceName) -> String {
        match &self.process.starter {
            Starter::Script => format!("sh {}", path(state_dir, name, "sh").display()),
            Starter::Unit { name, .. } => format!("systemctl start {name}"),
            Starter::Container(id) => format!("docker start {id:.12}"),
        }
    }
}
