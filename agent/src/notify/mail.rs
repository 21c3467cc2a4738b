//! Mail, over SMTP.

use crate::config::notify::{Mail, MailTls};
use lettre::{
    AsyncSmtpTransport, AsyncTransport, Message, Tokio1Executor, message::header::ContentType,
    transport::smtp::authentication::Credentials,
};
use std::{error::Error, time::Duration};

const TIMEOUT: Duration = Duration::from_secs(20);

/// Sends a text. Its first line is the subject.
///
/// # Errors
/// The server cannot be reached or refuses the message.
pub(super) async fn send(mail: &Mail, text: &str) -> Result<(), String> {
    let failed = |error: &dyn Error| error.source().map_or_else(|| error.to_string(), |why| format!("{error}: {why}"));
    let subject = text.lines().next().unwrap_or("RocketMQ");
    let to = mail.to.iter().cloned();
    let message = to.fold(Message::builder().from(mail.from.clone()), lettre::message::MessageBuilder::to);
    let message = message.subject(subject).header(ContentType::TEXT_PLAIN).body(text.to_owned());
    let message = message.map_err(|error| failed(&error))?;
    let server = match mail.tls {
        MailTls::Whole => AsyncSmtpTransport::<Tokio1Executor>::relay(&mail.server),
        MailTls::StartTls => AsyncSmtpTransport::<Tokio1Executor>::starttls_relay(&mail.server),
        MailTls::None => Ok(AsyncSmtpTransport::<Tokio1Executor>::builder_dangerous(&mail.server)),
    };
    let mut server = server.map_err(|error| failed(&error))?.port(mail.port).timeout(Some(TIMEOUT));
    if let Some((user, password)) = &mail.login {
        server = server.credentials(Credentials::new(user.clone(), password.clone()));
    }
    server.build().send(message).await.map(drop).map_err(|error| failed(&error))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use tokio::{
        io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
        net::TcpListener,
    };

    /// Takes one message as a mail server does (RFC 5321), and returns everything that the client said.
    async fn take(listener: TcpListener) -> String {
        let mut stream = BufReader::new(listener.accept().await.unwrap().0);
        let (mut said, mut answer) = (String::new(), "220 mail.example");
        loop {
            stream.write_all(format!("{answer}\r\n").as_bytes()).await.unwrap();
            let mut line = String::new();
            if stream.read_line(&mut line).await.unwrap() == 0 {
                return said;
            }
            said += &line;
            answer = "250 ok";
            if line.starts_with("DATA") {
                stream.write_all(b"354 go on\r\n").await.unwrap();
                while !said.ends_with("\r\n.\r\n") {
                    stream.read_line(&mut said).await.unwrap();
                }
            }
        }
    }

    #[tokio::test]
    async fn a_mail_has_the_first_line_as_its_subject() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let taken = tokio::spawn(take(listener));
        let [from, to] = ["agent@example.com", "ann@example.com"].map(|it| it.parse().unwrap());
        let mail = Mail { server: "127.0.0.1".into(), port, tls: MailTls::None, login: None, from, to: vec![to] };
        send(&mail, "DefaultCluster: degraded\nvm2 does not answer").await.unwrap();
        let said = taken.await.unwrap();
        for part in ["RCPT TO:<ann@example.com>", "Subject: DefaultCluster: degraded", "vm2 does not answer"] {
            assert!(said.contains(part), "{part} in\n{said}");
        }
    }
}
