//! `notify`: sends a message to everybody in this host's `notify.toml`, to see whether it arrives.

use super::{exit_code, language::say};
use crate::{
    config::{notify, settings::Settings},
    notify::send,
};
use anyhow::bail;
use std::process::ExitCode;

#[derive(Debug, clap::Args)]
pub(super) struct Notify {
    #[arg(default_value = "RocketMQ: this is a test of rocketmq-agent", help = help!("The text", "文字"))]
    message: String,
}

impl Notify {
    pub(super) async fn run(self, settings: Settings) -> anyhow::Result<ExitCode> {
        let receivers = notify::read(&settings.notify_file)?;
        if receivers.is_empty() {
            bail!(text!(
                "{} names nobody; docs/operate/monitor.md shows how to add a webhook, mail or a program",
                "{} 中没有接收者；怎样添加 webhook、邮件或程序见 docs/operate/monitor.md",
                settings.notify_file.display()
            ));
        }
        let mut code = exit_code::OK;
        for (index, receiver) in receivers.iter().enumerate() {
            let number = index + 1;
            match send(receiver, &receiver.format().text(&self.message)).await {
                Ok(()) => say(text!("receiver {number} accepted the message", "接收者 {number} 接受了消息"))?,
                Err(error) => {
                    say(text!(
                        "receiver {number} did not accept the message: {error}",
                        "接收者 {number} 没有接受消息：{error}"
                    ))?;
                    code = exit_code::FAILED;
                }
            }
        }
        Ok(exit_code::code(code))
    }
}
