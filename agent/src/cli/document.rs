//! `document`: prints the next document, to be published if `[sync.source]` is a url or git. It is made from a cluster
//! file and the document before it.

use super::{
    apply::{author, unreadable, unwrapped},
    exit_code,
};
use crate::{
    cluster::sync::{Voters, proposal},
    config::{cluster::Cluster, door, settings::Settings},
    host::{clock, machine},
    lifecycle::control::Client,
};
use anyhow::Context;
use rocketmq_agent_domain::register::{
    Entry,
    document::{Change, Document},
};
use std::{
    io::{self, Write},
    path::PathBuf,
    process::ExitCode,
};

#[derive(Debug, clap::Args)]
pub(super) struct DocumentCommand {
    #[arg(help = help!("The cluster file", "集群文件"))]
    file: PathBuf,
    #[arg(short, long, required_unless_present = "first", help = help!("The reason, shown in the history", "原因，显示在历史中"))]
    message: Option<String>,
    #[arg(long, value_name = "DOCUMENT", help = help!("The currently published document [default: the one that this host's agent holds]", "现在发布的文档 [默认：这台主机的 agent 持有的那份]"))]
    after: Option<PathBuf>,
    #[arg(long, conflicts_with = "after", help = help!("Create the first document", "生成第一份文档"))]
    first: bool,
}

impl DocumentCommand {
    pub(super) async fn run(self, settings: Settings) -> anyhow::Result<ExitCode> {
        let text = Cluster::text_of(&self.file).map_err(unreadable)?;
        let document = if self.first {
            proposal::first(&settings.state_dir, &self.file, text).map_err(unwrapped)?
        } else {
            let held = match &self.after {
                Some(path) => {
                    // A document is read byte for byte: they make its hash.
                    let read = door::bytes(path).and_then(|bytes| String::from_utf8(bytes).map_err(io::Error::other));
                    let read = read.with_context(|| text!("cannot read {}", "无法读取 {}", path.display()))?;
                    let document = Document::read(&read).with_context(|| path.display().to_string())?;
                    Entry::seatless(document)
                }
                None => {
                    let documents = Client::new(settings.control_socket.clone()).documents().await?;
                    documents.last().cloned().context(text!(
                        "this host holds no document yet: use --first to create the first one",
                        "还没有持有任何文档：--first 生成第一份文档"
                    ))?
                }
            };
            let cluster = proposal::cluster(&held, &self.file, text).map_err(unwrapped)?;
            let change = Change {
                author: author(),
                host: machine::machine_name()
                    .parse()
                    .context(text!("this machine's name is not a valid host name", "这台机器的名字不是有效的主机名"))?,
                time: clock::now(),
                message: self.message.unwrap_or_default(),
            };
            proposal::document(&held, cluster, &Voters::default(), (None, Vec::new()), change).map_err(unwrapped)?
        };
        write!(io::stdout(), "{document}")?;
        Ok(exit_code::code(exit_code::OK))
    }
}
