//! `watch`: does what `init` does for a cluster that runs already, with the agent's hands off.

use super::{
    import::Import,
    init::{self, Init},
    language::say,
};
use crate::{
    config::{cluster::Cluster, settings::Settings},
    host::files,
    maintenance::setup,
};
use anyhow::ensure;
use rocketmq_agent_domain::{
    cluster_file::release::{NamedRelease, with_release},
    operations::import::file_for_adoption,
};
use std::{path::Path, process::ExitCode};

#[derive(Debug, clap::Args)]
pub(super) struct Watch {
    #[command(flatten)]
    import: Import,
    #[arg(long, value_name = "FILE|URL", help = help!("The release that runs already: an archive or folder on this host, or a URL", "正在运行的发行包：这台主机上的归档或目录，或者网址"))]
    release: String,
}

impl Watch {
    pub(super) async fn run(self, settings: Settings, config: &Path) -> anyhow::Result<ExitCode> {
        let path = &settings.cluster_file;
        ensure!(
            setup::written(&settings)?.is_none(),
            text!(
                "{} exists and stays as it is. `rocketmq-agent init` uses it",
                "{} 已经存在，不会改动它。`rocketmq-agent init` 会使用它",
                path.display()
            )
        );
        let (client, mut notes) = (self.import.client()?, Vec::new());
        let found = self.import.look(&client, &mut notes).await?;
        let (imported, source) = (file_for_adoption(&found)?, Some(init::found(&self.release)?));
        let body = imported.text.split_once("\n\n").map_or(imported.text.as_str(), |(_, body)| body);
        let text = with_release(body, &NamedRelease { version: found.version, source, sha512: None })?;
        let cluster = Cluster::from_text(path, text, None)?;
        imported.notes.iter().chain(&notes).try_for_each(say)?;
        setup::watch_only(config)?;
        if let Some((acl, signer)) =
            cluster.topology.acl.as_ref().zip(client.signer()).filter(|it| !it.0.key_file.exists())
        {
            files::write_file(&acl.key_file, format!("{}\n", signer.secret_key()).as_bytes(), 0o600, None)?;
        }
        setup::write(path, &cluster.text)?;
        say(text!("{} is written", "{} 已写入", path.display()))?;
        Init::default().run(settings, config).await
    }
}
