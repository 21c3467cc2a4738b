use crate::SshError;
use rocketmq_agent_domain::language::Text;
use std::time::Duration;

/// Why a repository provides no file.
#[derive(Debug, thiserror::Error)]
pub enum GitError {
    #[error("{}", text!("{address} does not answer within {patience:?}", "{address} 在 {patience:?} 内没有回答"))]
    Silent { address: String, patience: Duration },
    /// The newest commit has more than a repository of configuration. The limit is in MiB.
    #[error("{}", text!(
        "its newest commit is larger than {_0} MiB. Keep the cluster file in a smaller repository",
        "它的最新提交超过 {_0} MiB。请把集群文件放到较小的仓库"
    ))]
    TooLarge(usize),
    /// No SSH connection was made, or it broke.
    #[error(transparent)]
    Ssh(#[from] SshError),
    /// A Git server gave an unexpected answer, or its repository is damaged.
    #[error("{}", text!("Git cannot fetch from it", "Git 无法从那里获取"))]
    Fetch(#[from] gix::Error),
    /// The Git repository cannot be read.
    #[error("{0}")]
    Repository(Text),
}
