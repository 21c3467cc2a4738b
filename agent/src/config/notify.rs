//! `notify.toml`: who is told when the state of the cluster changes: webhooks, mail addresses and programs of this host.
//! The file contains tokens and passwords, so it is for its owner only, and no message shows them.

use super::{
    door,
    settings::{SettingsError, choice, key},
};
use crate::host::files;
use lettre::message::Mailbox;
use rocketmq_agent_domain::{
    cluster_file::{
        AnyText, Section, document,
        problem::Problems,
        saved,
        shape::{Key, Kind},
    },
    explain::notice::Format,
    language::{Language, Text},
    vocabulary::Saved,
};
use rustix::thread::CapabilitySet;
use std::{cell::RefCell, fmt, fs, io, os::unix::fs::MetadataExt, path::Path};

const KEYS: &[Key] = &[
    key("webhook", Kind::Sections(WEBHOOK)),
    key("mail", Kind::Sections(MAIL)),
    key("program", Kind::Sections(PROGRAM)),
];
const WEBHOOK: &[Key] =
    &[key("url", Kind::Text), key("format", Kind::Text), key("secret", Kind::Text), key("language", Kind::Text)];
const MAIL: &[Key] = &[
    key("server", Kind::Text),
    key("port", Kind::Integer),
    key("tls", Kind::Text),
    key("user", Kind::Text),
    key("password", Kind::Text),
    key("from", Kind::Text),
    key("to", Kind::Texts),
    key("language", Kind::Text),
];
const PROGRAM: &[Key] = &[
    key("command", Kind::Texts),
    key("user", Kind::Text),
    key("each_host", Kind::Flag),
    key("capabilities", Kind::Texts),
    key("language", Kind::Text),
];
/// What a program may ask for: enough to move an address and to announce it.
pub const CAPABILITIES: [(&str, CapabilitySet); 2] =
    [("CAP_NET_ADMIN", CapabilitySet::NET_ADMIN), ("CAP_NET_RAW", CapabilitySet::NET_RAW)];

/// Who is told, and in which language.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Receiver {
    pub way: Way,
    pub language: Language,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Way {
    Webhook(Webhook),
    Mail(Box<Mail>),
    Program(Program),
}

/// An address that gets a POST.
#[derive(Clone, PartialEq, Eq)]
pub struct Webhook {
    /// Contains a token.
    pub url: String,
    pub format: Format,
    /// The key that signs each request.
    pub secret: Option<String>,
}

impl fmt::Debug for Webhook {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Webhook({:?})", self.format)
    }
}

/// How a connection to a mail server is encrypted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MailTls {
    /// From the first byte on: port 465.
    Whole,
    /// After STARTTLS: port 587.
    StartTls,
    /// Never: port 25.
    None,
}

/// Mail addresses, and the server that takes mail for them.
#[derive(Clone, PartialEq, Eq)]
pub struct Mail {
    pub server: String,
    pub port: u16,
    pub tls: MailTls,
    /// The agent logs in only if it has both.
    pub user: Option<String>,
    pub password: Option<String>,
    pub from: Mailbox,
    pub to: Vec<Mailbox>,
}

impl fmt::Debug for Mail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Mail({}:{})", self.server, self.port)
    }
}

/// A program of this host that gets the message as JSON on its standard input.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Program {
    /// The program and its arguments; no shell reads them.
    pub command: Vec<String>,
    /// Whose rights it has. `None`: those of the agent, which is not root.
    pub user: Option<String>,
    /// It runs on this host even if another one sends the notifications.
    pub each_host: bool,
    /// What it may do beyond its user's rights.
    pub capabilities: CapabilitySet,
}

impl Receiver {
    /// Returns what is allowed in its settings, but probably not meant.
    pub fn warning(&self) -> Option<Text> {
        match &self.way {
            Way::Mail(mail) if mail.user.is_some() != mail.password.is_some() => Some(text!(
                "the agent does not log in, because only one of user and password is set",
                "user 和 password 只设置了一个，所以 agent 不会登录"
            )),
            Way::Program(program) if program.user.as_deref() == Some("root") => Some(text!(
                "the program has all rights of the agent. Choose another user, and set capabilities if it needs some",
                "这个程序拥有 agent 的全部权限。请改用其他用户，需要时设置 capabilities"
            )),
            _ => None,
        }
    }

    /// Returns what distinguishes it from all others. Contains secrets.
    pub fn identity(&self) -> String {
        match &self.way {
            Way::Webhook(webhook) => webhook.url.clone(),
            Way::Mail(mail) => {
                let to: Vec<String> = mail.to.iter().map(ToString::to_string).collect();
                format!("mail {} {}", mail.server, to.join(" "))
            }
            Way::Program(program) => format!("program {}", program.command.join(" ")),
        }
    }

    /// Returns the format of its messages.
    pub fn format(&self) -> Format {
        match &self.way {
            Way::Webhook(webhook) => webhook.format,
            _ => Format::Json,
        }
    }
}

#[derive(Debug, thiserror::Error)]
pub enum NotifyError {
    #[error(transparent)]
    File(#[from] files::FileError),
    #[error(transparent)]
    Invalid(#[from] SettingsError),
    #[error("{}", text!("{_0} can be read by other users: chmod 600 it", "其他用户能读取 {_0}：请执行 chmod 600"))]
    Open(String),
}

/// Reads the file; a missing one has no receivers.
///
/// # Errors
/// The file cannot be read, others can read it, or it has mistakes.
pub fn read(path: &Path) -> Result<Vec<Receiver>, NotifyError> {
    let bytes = match door::bytes(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        read => read.map_err(files::failed(files::Doing::Read, path))?,
    };
    if fs::metadata(path).is_ok_and(|found| found.mode() & 0o077 != 0) {
        return Err(NotifyError::Open(path.display().to_string()));
    }
    // Releases accepted any encoding, and a garbled name is no reason to notify nobody.
    let text = saved(&bytes).unwrap_or_else(|_| Saved::decode(&bytes).text);
    let problems = RefCell::new(Problems::new(&text));
    let document = document(&text, &problems);
    let top = Section::top(document.get_ref(), KEYS, &problems);
    let all = |key, read: fn(&Section<'_, '_>) -> Option<Way>| {
        let receiver = |section: &Section<'_, '_>| Some(Receiver { way: read(section)?, language: language(section) });
        top.sections(key).iter().filter_map(receiver).collect::<Vec<_>>()
    };
    let receivers = [all("webhook", webhook), all("mail", mail), all("program", program)].concat();
    let problems = problems.into_inner().into_vec();
    match problems.is_empty() {
        true => Ok(receivers),
        false => Err(SettingsError::Invalid { path: path.to_owned(), problems }.into()),
    }
}

fn language(section: &Section<'_, '_>) -> Language {
    choice(section, "language", &[("en", Language::English), ("zh", Language::Chinese)]).unwrap_or(Language::English)
}

fn webhook(section: &Section<'_, '_>) -> Option<Way> {
    if !section.has("url") {
        section.missing(
            "url",
            text!("the address that the chat program shows for its webhook", "聊天软件为它的 webhook 显示的地址"),
        );
    }
    let url = section.text("url")?;
    if !url.value.starts_with("https://") && !url.value.starts_with("http://") {
        section.problem(
            url.at,
            "bad-source",
            "url",
            text!("must begin with https:// or http://", "必须以 https:// 或 http:// 开头"),
            "",
        );
    }
    let url = rocketmq_agent_domain::vocabulary::trimmed(&url.value).to_owned();
    let (format, secret) = (choice(section, "format", &Format::ALL).unwrap_or(Format::Json), section.text("secret"));
    if let Some(secret) = secret.as_ref().filter(|_| !matches!(format, Format::DingTalk | Format::Feishu)) {
        let what = text!("is only for the formats dingtalk and feishu", "只用于 dingtalk 和 feishu 格式");
        section.problem(
            secret.at,
            "bad-choice",
            "secret",
            what,
            text!("set format, or remove it", "设置 format，或去掉它"),
        );
    }
    Some(Way::Webhook(Webhook { url, format, secret: secret.map(|it| it.value.trim().to_owned()) }))
}

fn mail(section: &Section<'_, '_>) -> Option<Way> {
    for (key, fix) in [
        ("server", text!("the host name of your mail server", "邮件服务器的主机名")),
        ("from", text!("the sender's address", "发件人的地址")),
        ("to", text!("the addresses that get the message", "收件人的地址")),
    ] {
        if !section.has(key) {
            section.missing(key, fix);
        }
    }
    let ways = [("tls", MailTls::Whole), ("starttls", MailTls::StartTls), ("none", MailTls::None)];
    let tls = choice(section, "tls", &ways).unwrap_or(MailTls::StartTls);
    let usual = match tls {
        MailTls::Whole => 465,
        MailTls::StartTls => 587,
        MailTls::None => 25,
    };
    let text = |key| section.text(key).map(|text| text.value);
    Some(Way::Mail(Box::new(Mail {
        server: text("server")?,
        port: section.port("port").map_or(usual, |port| port.value),
        tls,
        user: text("user"),
        password: text("password"),
        from: section.parsed("from", "bad-address")?.value,
        to: section.list("to", "bad-address")?.value.into_iter().map(|to| to.value).collect(),
    })))
}

fn program(section: &Section<'_, '_>) -> Option<Way> {
    if !section.has("command") {
        section.missing("command", text!("the program and its arguments", "程序和它的参数"));
    }
    let command = section.list::<AnyText>("command", "wrong-type")?;
    let words: Vec<String> = command.value.into_iter().map(|word| word.value.0).collect();
    if !words.first().is_some_and(|program| program.starts_with('/')) {
        let what = text!("must begin with the absolute path of a program", "必须以程序的绝对路径开头");
        section.problem(command.at, "bad-path", "command", what, "");
    }
    let mut capabilities = CapabilitySet::empty();
    for name in section.list::<AnyText>("capabilities", "wrong-type").into_iter().flat_map(|names| names.value) {
        match CAPABILITIES.iter().find(|(known, _)| known.eq_ignore_ascii_case(&name.value.0)) {
            Some((_, capability)) => capabilities |= *capability,
            None => {
                let what = text!("may list CAP_NET_ADMIN and CAP_NET_RAW", "只能列出 CAP_NET_ADMIN 和 CAP_NET_RAW");
                section.problem(name.at, "bad-choice", "capabilities", what, "");
            }
        }
    }
    Some(Way::Program(Program {
        command: words,
        user: section.text("user").map(|user| user.value),
        each_host: section.flag("each_host").is_some_and(|flag| flag.value),
        capabilities,
    }))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn mistakes_are_named_without_the_token() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("notify.toml");
        assert!(read(&path).unwrap().is_empty());
        let written = |text: &str, mode: u32| {
            files::write_file(&path, text.as_bytes(), mode, None).unwrap();
            read(&path).map_err(|error| error.to_string())
        };
        let good = "[[webhook]]\nurl = \"https://x.example/?t=s3cret\"\nformat = \"dingtalk\"\nlanguage = \"zh\"\n";
        let read = written(good, 0o600).unwrap_or_default();
        assert!(matches!(read[..], [Receiver { way: Way::Webhook(_), language: Language::Chinese }]));
        let pasted = format!("\u{feff}{}", good.replace("\"zh\"", "“zh”").replace('\n', "\r\n"));
        assert_eq!(written(&pasted, 0o600).unwrap(), read);
        assert!(written(good, 0o644).unwrap_err().ends_with("can be read by other users: chmod 600 it"));
        let said = written("[[webhook]]\nurl = \"s3cret\"\nformat = \"dingtlak\"\n", 0o600).unwrap_err();
        assert!(said.contains("did you mean \"dingtalk\"") && !said.contains("s3cret"), "{said}");
    }

    #[test]
    fn mail_and_programs_are_read_with_their_defaults() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("notify.toml");
        let text = "[[mail]]\nserver = \"mail.example\"\nfrom = \"RocketMQ <mq@x.example>\"\nto = [\"ops@x.example\"]\n\
                    [[program]]\ncommand = [\"/usr/local/bin/move-address\", \"eth0\"]\nuser = \"ops\"\n";
        files::write_file(&path, text.as_bytes(), 0o600, None).unwrap();
        let read = read(&path).unwrap();
        let [Receiver { way: Way::Mail(mail), .. }, Receiver { way: Way::Program(program), .. }] = &read[..] else {
            unreachable!("{read:?}")
        };
        assert_eq!((mail.port, mail.tls, &mail.user), (587, MailTls::StartTls, &None));
        assert_eq!((program.command.len(), program.user.as_deref()), (2, Some("ops")));
        let wrong = "[[mail]]\nserver = \"x\"\nfrom = \"nobody\"\n[[program]]\ncommand = [\"run\"]\n\
                     capabilities = [\"CAP_SYS_ADMIN\"]\n[[webhook]]\nurl = \"https://x\"\nsecret = \"s\"\n";
        files::write_file(&path, wrong.as_bytes(), 0o600, None).unwrap();
        let said = super::read(&path).unwrap_err().to_string();
        let words = ["to: is missing", "from: ", "absolute path", "may list CAP_NET_ADMIN", "secret: is only for"];
        assert!(words.iter().all(|word| said.contains(word)), "{said}");
    }
}
