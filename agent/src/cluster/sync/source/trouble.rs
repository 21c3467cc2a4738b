use super::super::LONGEST_MESSAGE;
use rocketmq_agent_domain::{
    language::Text,
    register::document::DocumentError,
    vocabulary::{Line, with_innermost},
};
use rocketmq_agent_git::GitError;
use std::{io, path::PathBuf, time::Duration};

/// Why a source provides no document, in words that say what to check.
#[derive(Debug, thiserror::Error)]
pub enum SourceError {
    /// A local file needed to reach the source cannot be read.
    #[error("{}", text!("cannot read {path}", "无法读取 {path}", path = path.display()))]
    File {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    /// Other accounts can read the password file.
    #[error("{}", text!("{path} can be read by other users (mode {mode:o}): chmod 600 it", "属主以外的人也能读 {path}（权限 {mode:o}）：对它 chmod 600", path = path.display()))]
    Open {
        path: PathBuf,
        /// Its permission bits, such as 0o644.
        mode: u32,
    },
    /// The configured certificates cannot be used.
    #[error("{}", text!("cannot use the certificates for it", "无法对它使用证书"))]
    Tls(#[source] reqwest::Error),
    /// No connection was made, so no request was sent.
    #[error("{}", text!("{address} cannot be reached", "连不到 {address}"))]
    Connect {
        address: String,
        #[source]
        source: reqwest::Error,
    },
    /// The connection broke.
    #[error("{}", text!("the connection to {address} broke", "与 {address} 的连接断了"))]
    Broken {
        address: String,
        #[source]
        source: reqwest::Error,
    },
    /// No answer came in time.
    #[error("{}", text!("{address} does not answer within {patience:?}", "{address} 在 {patience:?} 内没有回答"))]
    Silent {
        address: String,
        /// The timeout.
        patience: Duration,
    },
    /// The server answered with an error status.
    #[error("{}", text!("{address} answers {status}: {words}", "{address} 回答 {status}：{words}"))]
    Refused {
        address: String,
        /// The HTTP status.
        status: u16,
        /// The start of the server's explanation.
        words: Line,
    },
    /// An etcd member does not serve its JSON gateway.
    #[error("{}", text!(
        "{_0} does not serve the JSON gateway of etcd 3.4 or newer. Set `enable-grpc-gateway: true` in etcd's configuration file",
        "{_0} 没有提供 etcd 3.4 或更新版本的 JSON 网关。请在 etcd 的配置文件中设置 `enable-grpc-gateway: true`"
    ))]
    NoGateway(String),
    /// The gateway of an etcd with users refuses every client certificate that names one.
    #[error("{}", text!(
        "{_0} refuses client certificates with a common name (CN) at its JSON gateway. Use a certificate without a CN, and set \
         user and password_file",
        "{_0} 的 JSON 网关拒绝带通用名（CN）的客户端证书。请使用没有 CN 的证书，并设置 user 和 password_file"
    ))]
    CommonName(String),
    /// The answer is longer than any document.
    #[error("{}", text!("the answer of {_0} is longer than {LONGEST_MESSAGE} bytes", "{_0} 的回答超过 {LONGEST_MESSAGE} 字节"))]
    TooLong(String),
    /// The answer has an unexpected format: it comes from another program or release.
    #[error("{}", text!("the answer of {_0} has an unexpected format", "{_0} 的回答格式不对"))]
    Nonsense(String, #[source] serde_json::Error),
    /// The server sends its clients to another one.
    #[error("{}", text!("{address} has moved to {to}. Write the new address in agent.toml", "{address} 已搬到 {to}。请在 agent.toml 中写上新地址"))]
    Moved { address: String, to: String },
    #[error(transparent)]
    Git(#[from] GitError),
    /// The stored data is damaged, or is not a document.
    #[error("{}", text!("the data there is not a valid document", "那里的数据不是有效的文档"))]
    Document(#[from] DocumentError),
    /// The stored data is not text.
    #[error("{}", text!("the data there is not a valid document: it is not text", "那里的不是文档：它不是文本"))]
    NotText,
    /// This program cannot write to the source.
    #[error("{}", text!("the agent cannot write there", "那里不能写入"))]
    ReadOnly,
}

impl SourceError {
    /// Returns the error with its innermost cause. The causes in between only name layers of the HTTP client.
    pub fn in_words(&self) -> Text {
        with_innermost(self)
    }

    /// Whether a requested change certainly did not happen.
    pub(super) fn is_before_it_happened(&self) -> bool {
        match self {
            // 5xx: the member may have forwarded the request to the others before it failed.
            Self::Refused { status, .. } => *status < 500,
            Self::Broken { .. } | Self::Silent { .. } | Self::TooLong(_) | Self::Nonsense(..) => false,
            _ => true,
        }
    }
}
