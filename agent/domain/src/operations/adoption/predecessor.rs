//! A JVM that the agent did not start. Any account can imitate one, so all of this is data: the agent executes none of it.

use crate::language::Text;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, path::PathBuf};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Predecessor {
    pub pid: u32,
    pub uid: u32,
    pub gid: u32,
    pub program: PathBuf,
    pub arguments: Vec<String>,
    pub directory: PathBuf,
    /// Only the variables that RocketMQ and Java read.
    pub environment: BTreeMap<String, String>,
    /// Its limit of open files.
    pub files: Option<u64>,
    pub starter: Starter,
    /// Its Java, if the agent would choose another one and only root can change this one.
    pub java_home: Option<PathBuf>,
}

/// What has started a process.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Starter {
    #[default]
    Script,
    /// A unit that runs nothing else.
    Unit { name: String, is_enabled: bool },
    /// A container of Docker, with its id.
    Container(String),
}

impl Starter {
    pub fn in_words(&self) -> Text {
        match self {
            Self::Script => text!("a script", "脚本"),
            Self::Unit { name, .. } => name.clone().into(),
            Self::Container(id) => text!("the container {id:.12}", "容器 {id:.12}"),
        }
    }
}

impl Predecessor {
    /// Returns the options of the JVM, which stand before RocketMQ's class.
    pub fn options(&self) -> impl Iterator<Item = &String> {
        self.arguments.iter().take_while(|it| !it.starts_with("org.apache.rocketmq."))
    }

    /// Returns its configuration file, if it has one on the host itself.
    pub fn conf(&self) -> Option<PathBuf> {
        let named = self.arguments.windows(2).rfind(|it| ["-c", "--configFile"].contains(&it[0].as_str()))?;
        (!matches!(self.starter, Starter::Container(_))).then(|| self.directory.join(&named[1]))
    }

    /// Returns a script that starts it again as the same account, for a person to read and to run. The process
    /// holds the `lock`, so a second call starts nothing.
    pub fn script(&self, lock: &str) -> String {
        let word = |text: &str| format!("'{}'", text.replace('\'', r"'\''"));
        let variables = self.environment.iter().map(|(name, value)| word(&format!("{name}={value}")));
        let paths = [&self.directory, &self.program].map(|it| word(&it.to_string_lossy()));
        let words = variables.chain([r#"/bin/sh -c 'cd "$0" && exec "$@"'"#.to_owned()]).chain(paths);
        let line = Vec::from_iter(words.chain(self.arguments.iter().map(|it| word(it)))).join(" \\\n  ");
        let limit = self.files.map(|files| format!("ulimit -n {files}\n")).unwrap_or_default();
        let account = format!("--reuid={} --regid={} --clear-groups", self.uid, self.gid);
        let once = format!("exec 9>>{} && flock -n 9 || {{ echo 'it runs already' >&2; exit 1; }}\n", word(lock));
        format!("{once}{limit}trap '' HUP\nsetsid setpriv {account} env -i \\\n  {line} </dev/null >/dev/null 2>&1 &\n")
    }
}
