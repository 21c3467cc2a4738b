//! One place that a message must reach: a webhook, a program, or one recipient of a mail.

use super::{Failure, mail, program, webhook};
use crate::config::notify::{Mail, Receiver, Way};
use lettre::Address;
use rocketmq_agent_domain::{language::Text, vocabulary::hex};
use serde_json::Value;
use sha2::{Digest, Sha256};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Target {
    pub receiver: Receiver,
    /// The number of the receiver, as `notify` prints it.
    number: usize,
    /// `None` but for a mail.
    recipient: Option<Address>,
    /// Its name in the record of what was told: a digest, because its address is a secret.
    pub key: String,
    /// The key of the whole receiver. Its targets take turns, and start from what it was told as a whole.
    pub receiver_key: String,
}

fn key(receiver: &Receiver) -> String {
    hex(&Sha256::digest(receiver.identity())[..8])
}

impl Target {
    /// Returns the targets of the receiver at this index.
    pub fn all(index: usize, receiver: &Receiver) -> Vec<Self> {
        let whole = key(receiver);
        let target = |key, recipient| Self {
            receiver: receiver.clone(),
            number: index + 1,
            recipient,
            key,
            receiver_key: whole.clone(),
        };
        let Way::Mail(mail) = &receiver.way else { return vec![target(whole.clone(), None)] };
        let each = mail.to.iter().map(|to| {
            let way = Way::Mail(Box::new(Mail { to: vec![to.clone()], ..(**mail).clone() }));
            target(key(&Receiver { way, language: receiver.language }), Some(to.email.clone()))
        });
        each.collect()
    }

    /// Returns its name for other hosts. It is too short to confirm a guess at a secret; two alike cost a second message.
    pub fn tag(&self) -> &str {
        self.key.get(..4).unwrap_or_default()
    }

    /// Returns its name for people, without a secret.
    pub fn name(&self) -> Text {
        let what = match &self.receiver.way {
            Way::Webhook(webhook) => webhook::server(&webhook.url),
            Way::Mail(mail) => mail.server.clone(),
            Way::Program(program) => program.command.first().cloned().unwrap_or_default(),
        };
        text!("receiver {} ({what})", "接收者 {}（{what}）", self.number)
    }

    /// Sends a message. It ends within the time limit of its kind.
    pub async fn send(&self, body: &Value) -> Result<(), Failure> {
        match &self.receiver.way {
            Way::Webhook(webhook) => webhook::post(webhook, body, webhook::PATIENCE).await,
            Way::Mail(mail) => {
                let (to, text) = (self.recipient.iter().cloned().collect(), body["text"].as_str().unwrap_or_default());
                mail::send(mail, to, text, mail::PATIENCE).await
            }
            Way::Program(program) => program::run(program, body, program::PATIENCE).await,
        }
    }
}
