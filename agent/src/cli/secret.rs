//! `secret`: creates the one secret that all hosts of a cluster share.

use super::{exit_code, language::say};
use crate::{cluster::sync::trust, config::settings::Settings};
use clap::Subcommand;
use std::process::ExitCode;

#[derive(Debug, clap::Args)]
pub(super) struct Secret {
    #[command(subcommand)]
    command: SecretCommand,
}

#[derive(Debug, Subcommand)]
enum SecretCommand {
    #[command(about = help!("Create a secret; copy it to every other host over a channel that you trust", "生成密钥；用可信的方式复制到其他每台主机"))]
    New {
        #[arg(long, help = help!("Replace an existing secret", "替换已有的密钥"))]
        force: bool,
    },
}

impl Secret {
    pub(super) fn run(self, settings: Settings) -> anyhow::Result<ExitCode> {
        let SecretCommand::New { force } = self.command;
        let path = &settings.secret_file;
        trust::make(path, force)?;
        let written = text!(
            "{} was created; only its owner can read it. Copy it to every other host of the cluster, for example with \
             scp.",
            "已写出 {}，只有属主能读。把它复制到集群的其他每台主机上，例如用 scp。",
            path.display()
        );
        say(&written)?;
        Ok(exit_code::code(exit_code::OK))
    }
}
