//! One step that an agent can take on its host.

use crate::{
    desired::{Desired, Instance},
    language::Text,
    observed::adoption::KEPT_AS,
    vocabulary::{InstanceName, Version},
};
use serde::Serialize;
use std::path::{Path, PathBuf};

/// One step on the host.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case", tag = "step")]
pub enum Step {
    /// Create a folder.
    MakeDirectory {
        /// The missing folder.
        path: PathBuf,
    },
    /// Mount a folder at another path.
    Bind { path: PathBuf, source: PathBuf },
    /// Make root the owner of a folder and of the agent's files in it.
    TakeOver {
        /// The folder to take over.
        path: PathBuf,
    },
    /// Keep a copy of a hand-written file beside it.
    KeepFile {
        path: PathBuf,
        /// Keys that the file sets and the rendered one does not.
        lost: Vec<String>,
    },
    /// Write a file as rendered.
    WriteFile {
        /// The file to write.
        path: PathBuf,
    },
    /// Fetch and unpack the release.
    InstallDistribution {
        /// The release's version.
        version: Version,
    },
    /// Fetch a jar that is not part of the release.
    InstallJar {
        /// The instance that needs the jar.
        instance: InstanceName,
    },
    /// Record which broker a store belongs to.
    MarkStore {
        /// The broker that owns the store.
        instance: InstanceName,
        /// No message was ever stored in it.
        is_empty: bool,
    },
    /// Start an instance.
    Start {
        /// The instance to start.
        instance: InstanceName,
    },
}

impl Step {
    /// Returns whether `later` cannot be done if this step fails. A step for one instance only holds up that instance;
    /// a step for the whole host holds up everything.
    pub fn is_needed_for(&self, later: &Step, desired: &Desired) -> bool {
        match self.instance(desired) {
            Some(instance) => later.instance(desired) == Some(instance),
            None => true,
        }
    }

    /// Returns the instance that the step is for; `None` for the whole host.
    fn instance<'s>(&'s self, desired: &'s Desired) -> Option<&'s InstanceName> {
        match self {
            Step::MakeDirectory { path }
            | Step::TakeOver { path }
            | Step::Bind { path, .. }
            | Step::KeepFile { path, .. }
            | Step::WriteFile { path } => {
                desired.instances.iter().find(|it| holds(it, path)).map(|it| &it.launch.instance)
            }
            Step::InstallDistribution { .. } => None,
            Step::InstallJar { instance } | Step::MarkStore { instance, .. } | Step::Start { instance } => {
                Some(instance)
            }
        }
    }
}

/// Returns whether a path lies in the folders of an instance.
pub(super) fn holds(instance: &Instance, path: &Path) -> bool {
    let store = instance.launch.store.as_ref();
    path.starts_with(&instance.launch.directory)
        || store.is_some_and(|store| path.starts_with(&store.root) || path.starts_with(&store.commit_log))
}

impl std::fmt::Display for Step {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let text = match self {
            Step::MakeDirectory { path } => text!("create folder {}", "建立目录 {}", path.display()),
            Step::Bind { path, source } => text!("mount {} at {}", "把 {} 挂载到 {}", source.display(), path.display()),
            Step::TakeOver { path } => text!("take over folder {}", "接管目录 {}", path.display()),
            Step::KeepFile { path, lost } => {
                let lost = match lost.is_empty() {
                    true => Text::default(),
                    false => text!(
                        "; it sets keys that cluster.toml does not: {}",
                        "；它设置了 cluster.toml 没有设置的：{}",
                        lost.join(", ")
                    ),
                };
                text!(
                    "keep a copy of {} with the suffix {KEPT_AS}{lost}",
                    "把 {} 原样留一份副本，名字以 {KEPT_AS} 结尾{lost}",
                    path.display()
                )
            }
            Step::WriteFile { path } => text!("write {}", "写 {}", path.display()),
            Step::InstallDistribution { version } => text!("install RocketMQ {version}", "安装 RocketMQ {version}"),
            Step::InstallJar { instance } => text!("fetch the jar of {instance}", "取得 {instance} 的 jar"),
            Step::MarkStore { instance, .. } => {
                text!("mark the store of {instance} as its own", "把 {instance} 的存储标记为它自己的")
            }
            Step::Start { instance } => text!("start {instance}", "启动 {instance}"),
        };
        text.fmt(f)
    }
}
