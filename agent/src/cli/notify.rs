//! `notify`: sends a message to everybody in this host's `notify.toml`, to see whether it arrives.

use super::{exit_code, language::say};
use crate::{
    config::{notify, settings::Settings},
    lifecycle::control::{Client, ControlError},
    monitoring::notify::{Test, test_without_agent},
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
                "{} names nobody; docs/operate/notify.md shows how to add a webhook, mail or a program",
                "{} 中没有接收者；怎样添加 webhook、邮件或程序见 docs/operate/notify.md",
                settings.notify_file.display()
            ));
        }
        let test = Test { file: settings.notify_file, text: self.message };
        let answers = match Client::new(settings.control_socket).notify(&test).await {
            Ok(Some(answers)) => answers,
            // An older agent does not know the request, and gives no reason.
            Err(ControlError::Failed(why)) if !why.is_empty() => return Err(ControlError::Failed(why).into()),
            Ok(None) | Err(ControlError::Connect { .. } | ControlError::Failed(_)) => {
                say(text!(
                    "No agent takes the test, so this command sends it. The service may have other rights and another proxy.",
                    "没有 agent 接手测试，所以由这个命令发送。服务的权限和代理可能不同。"
                ))?;
                test_without_agent(&receivers, &test.text).await
            }
            Err(error) => return Err(error.into()),
        };
        for (index, (receiver, answer)) in receivers.iter().zip(&answers).enumerate() {
            let number = index + 1;
            if answer.refusals.is_empty() {
                say(text!("receiver {number} accepted the message", "接收者 {number} 接受了消息"))?;
            }
            for why in &answer.refusals {
                say(text!(
                    "receiver {number} did not accept the message: {why}",
                    "接收者 {number} 没有接受消息：{why}"
                ))?;
            }
            if let Some(warning) = receiver.warning() {
                say(text!("  warning: {warning}", "  警告：{warning}"))?;
            }
        }
        let is_accepted = answers.iter().all(|answer| answer.refusals.is_empty());
        Ok(exit_code::code(if is_accepted { exit_code::OK } else { exit_code::FAILED }))
    }
}
