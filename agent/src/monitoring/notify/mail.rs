//! Mail, over SMTP.

use super::Failure;
use crate::{
    config::notify::{Mail, MailTls},
    host::{clock, machine},
};
use lettre::{
    Address, AsyncSmtpTransport, AsyncTransport, Message, Tokio1Executor,
    address::Envelope,
    message::{MessageBuilder, header::ContentType},
    transport::smtp::{authentication::Credentials, extension::ClientId},
};
use ring::rand::{SystemRandom, generate};
use rocketmq_agent_domain::{
    language::Text,
    vocabulary::{Line, hex},
};
use std::{error::Error, time::Duration};
use tokio::time::timeout;

/// The limit of a whole exchange. lettre's own covers only the TCP connection.
pub(super) const PATIENCE: Duration = Duration::from_secs(30);
/// The port that expects TLS from the first byte on (RFC 8314).
const TLS_PORT: u16 = 465;

/// Sends a text to some of a mail's recipients. Its first line is the subject.
pub(super) async fn send(mail: &Mail, to: Vec<Address>, text: &str, patience: Duration) -> Result<(), Failure> {
    let named = to.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
    match timeout(patience, exchange(mail, to, text)).await {
        Ok(Ok(())) => Ok(()),
        Ok(Err(error)) => {
            let said = Line::excerpt(&error.to_string());
            Err(text!("mail to {named}: {said}", "发给 {named} 的邮件：{said}").into())
        }
        Err(_) => {
            let advice = match mail.port == TLS_PORT && mail.tls != MailTls::Whole {
                true => text!(". Port {TLS_PORT} needs tls = \"tls\"", "。端口 {TLS_PORT} 需要 tls = \"tls\""),
                false => Text::default(),
            };
            Err(text!("no answer within {patience:?}{advice}", "{patience:?} 内没有回答{advice}").into())
        }
    }
}

async fn exchange(mail: &Mail, to: Vec<Address>, text: &str) -> Result<(), Box<dyn Error + Send + Sync>> {
    let unique = generate::<[u8; 12]>(&SystemRandom::new()).map(|random| hex(&random.expose())).unwrap_or_default();
    let message = mail.to.iter().cloned().fold(Message::builder().from(mail.from.clone()), MessageBuilder::to);
    let message = message
        .envelope(Envelope::new(Some(mail.from.email.clone()), to)?)
        // Gmail bounces mail without one.
        .message_id(Some(format!("<{}.{unique}@{}>", clock::now().0, mail.from.email.domain())))
        .subject(text.lines().next().unwrap_or("RocketMQ"))
        .header(ContentType::TEXT_PLAIN)
        .body(text.to_owned())?;
    let server = match mail.tls {
        MailTls::Whole => AsyncSmtpTransport::<Tokio1Executor>::relay(&mail.server)?,
        MailTls::StartTls => AsyncSmtpTransport::<Tokio1Executor>::starttls_relay(&mail.server)?,
        MailTls::None => AsyncSmtpTransport::<Tokio1Executor>::builder_dangerous(&mail.server),
    };
    let name = own_name(&machine::machine_name(), mail.from.email.domain());
    let mut server = server.port(mail.port).hello_name(ClientId::Domain(name));
    if let (Some(user), Some(password)) = (&mail.user, &mail.password) {
        server = server.credentials(Credentials::new(user.clone(), password.clone()));
    }
    server.build().send(message).await?;
    Ok(())
}

/// Returns the name for EHLO. Strict servers want a full domain name (RFC 5321, 4.1.4).
pub(super) fn own_name(machine: &str, domain: &str) -> String {
    let is_label = |it: &str| !it.is_empty() && it.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    match (machine.split('.').all(is_label), machine.contains('.')) {
        (true, true) => machine.to_owned(),
        (true, false) => format!("{machine}.{domain}"),
        (false, _) => domain.to_owned(),
    }
}
