//! `carry-offsets`: takes over newer consumer offsets from a slave. A master's unit runs it before the start
//! (ExecStartPre), under the instance's lock. It needs no file: addresses and folders are arguments.

use super::{exit_code, log};
use crate::{config::settings::Settings, host::hands, replicas::admission::Admission, store::offsets};
use rocketmq_agent_domain::vocabulary::InstanceName;
use std::{net::SocketAddr, path::PathBuf, process::ExitCode};

#[derive(Debug, clap::Args)]
pub(super) struct CarryOffsets {
    #[arg(long, value_delimiter = ',', required = true, help = help!("Where the slaves listen", "各从节点监听的地址"))]
    slave: Vec<SocketAddr>,
    #[arg(long, help = help!("The master's storePathRootDir", "主节点的 storePathRootDir"))]
    store: PathBuf,
    #[arg(long, help = help!("The instance's folder", "实例的目录"))]
    folder: PathBuf,
    #[arg(long, help = help!("The instance, whose permit says whether it has all messages of the slave", "实例；它的许可说明它是否有从节点的全部消息"))]
    instance: Option<InstanceName>,
    #[arg(long, value_delimiter = ',', help = help!("Those of these addresses that accept TLS connections only", "这些地址中只接受 TLS 连接的"))]
    tls: Vec<SocketAddr>,
}

impl CarryOffsets {
    pub(super) async fn run(self, settings: Settings) -> anyhow::Result<ExitCode> {
        log::init();
        let over_tls = self.tls.into_iter().collect();
        let permit = self.instance.and_then(|name| Admission::of_host(&settings).permit(&name));
        let has_all = permit.is_some_and(|permit| permit.has_all_of_slave());
        if !hands::are_off() {
            offsets::carry(&self.store, &self.folder, &self.slave, over_tls, None, has_all).await;
        }
        Ok(exit_code::code(exit_code::OK))
    }
}
