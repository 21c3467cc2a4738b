//! A plain cluster file at an address or in a Git repository. People write it; nothing in it is made by a machine.

use super::{Place, git::Git, url::Url};
use crate::config::settings;
use rocketmq_agent_domain::{cluster_file::saved, language::Text};
use std::path::Path;

pub struct Plain(Kind);

enum Kind {
    Url(Box<Url>),
    Git(Git),
}

impl Plain {
    /// Returns `None` for etcd, which has no files.
    pub fn new(settings: &settings::DocumentSource, state_dir: &Path) -> Option<Self> {
        match settings.place.clone() {
            settings::Place::Url(url) => Some(Self(Kind::Url(Box::new(Url::new(url, settings.clone()))))),
            settings::Place::Git { repository, branch, path } => {
                Some(Self(Kind::Git(Git::new((repository, branch, path), settings, state_dir))))
            }
            settings::Place::Etcd { .. } => None,
        }
    }

    /// Returns a description without secrets.
    pub fn name(&self) -> &str {
        match &self.0 {
            Kind::Url(url) => url.name(),
            Kind::Git(git) => git.name(),
        }
    }

    /// Returns the file, or why there is none.
    pub async fn read(&mut self) -> Result<String, Text> {
        let read = match &mut self.0 {
            Kind::Url(url) => url.bytes().await,
            Kind::Git(git) => git.bytes().await,
        };
        let bytes = read.map_err(|error| error.in_words())?;
        let bytes = bytes.ok_or_else(|| text!("there is no such file", "没有这个文件"))?;
        saved(&bytes).map_err(|_| text!("it is not UTF-8: save it so", "它不是 UTF-8 编码：请另存为 UTF-8"))
    }
}
