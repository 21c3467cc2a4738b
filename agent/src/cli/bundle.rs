//! `bundle`: one file with everything that hosts without a network need: packages, the RocketMQ release, and perhaps a
//! Java.

use super::{exit_code, language::say, running};
use crate::{
    config::settings::Settings,
    host::clock,
    host::untrusted::paths,
    rocketmq::distribution::{self, DistributionSource},
};
use anyhow::{Context, bail};
use rocketmq_agent_domain::vocabulary::Size;
use std::{path::PathBuf, process::ExitCode};
use tar::{Builder, Header};

/// The folder that the file unpacks to.
const FOLDER: &str = "rocketmq-offline";
const INSTALL: &str = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/packaging/offline/install.sh"));

#[derive(Debug, clap::Args)]
pub(super) struct Bundle {
    #[arg(help = help!("The file to write, such as rocketmq-offline.tar", "要写的文件，例如 rocketmq-offline.tar"))]
    output: PathBuf,
    #[arg(long = "package", value_name = "FILE", required = true, help = help!("A package of rocketmq-agent, .deb or .rpm; can be repeated", "rocketmq-agent 的软件包，.deb 或 .rpm；可以重复"))]
    packages: Vec<PathBuf>,
    #[arg(long, value_name = "FILE", help = help!("The RocketMQ archive [default: that of this host's cluster file]", "RocketMQ 的归档 [默认：这台主机的集群文件中的那个]"))]
    release: Option<PathBuf>,
    #[arg(long, value_name = "FILE", help = help!("A Java as .tar.gz, for hosts that have none; can be repeated for other processors", "Java 的 .tar.gz，给没有 Java 的主机；可以为其他处理器重复"))]
    java: Vec<PathBuf>,
    #[arg(long = "jar", value_name = "FILE", help = help!("Another file that the cluster file names, such as the dashboard's jar; can be repeated", "集群文件中提到的其他文件，例如 dashboard 的 jar；可以重复"))]
    jars: Vec<PathBuf>,
}

impl Bundle {
    pub(super) fn run(self, settings: Settings) -> anyhow::Result<ExitCode> {
        let release = match self.release {
            Some(release) => release,
            None => archive(&settings)?,
        };
        let parts = [("packages", self.packages), ("release", vec![release]), ("jars", self.jars)];
        let parts = parts.into_iter().chain([("java", self.java)]);
        let length = parts.clone().flat_map(|(_, paths)| paths).filter_map(|it| Some(it.metadata().ok()?.len())).sum();
        super::archive_room::check(&settings, &self.output, rocketmq_agent_domain::vocabulary::Size(length))?;
        let output = self.output.display();
        let file = paths::create_new(&self.output, 0o666);
        let mut tar = Builder::new(file.with_context(|| text!("cannot create {output}", "无法创建 {output}"))?);
        let mut sums = String::new();
        for (folder, path) in parts.flat_map(|(folder, paths)| paths.into_iter().map(move |path| (folder, path))) {
            let failed = || text!("cannot read {}", "无法读取 {}", path.display());
            let name = path.file_name().with_context(failed)?.to_string_lossy();
            sums += &format!(
                "{}  {folder}/{name}\n",
                paths::open(&path).and_then(distribution::sha256).with_context(failed)?
            );
            paths::open(&path)
                .and_then(|mut file| tar.append_file(format!("{FOLDER}/{folder}/{name}"), &mut file))
                .with_context(failed)?;
        }
        for (name, text, mode) in [("SHA256SUMS", sums.as_str(), 0o644), ("install.sh", INSTALL, 0o755)] {
            let mut header = Header::new_gnu();
            header.set_size(text.len() as u64);
            header.set_mode(mode);
            header.set_mtime(clock::now().0 / 1000);
            tar.append_data(&mut header, format!("{FOLDER}/{name}"), text.as_bytes())?;
        }
        let file = tar.into_inner()?;
        file.sync_all()?;
        let size = Size(file.metadata()?.len());
        say(text!("wrote {output} ({size})", "已写入 {output}（{size}）"))?;
        say(text!("copy it to each host, and run there:", "把它复制到每台主机，并在那里运行："))?;
        let name = self.output.file_name().unwrap_or_default().to_string_lossy();
        say(format!("  tar -xf {name} && sudo {FOLDER}/install.sh"))?;
        Ok(exit_code::code(exit_code::OK))
    }
}

/// Returns the archive that the cluster file of this host names.
fn archive(settings: &Settings) -> anyhow::Result<PathBuf> {
    let cluster = running::cluster(None, settings)?;
    match cluster.topology.source.as_ref().map(|source| DistributionSource::parse(&source.location)) {
        Some(DistributionSource::Archive(path)) => Ok(path),
        _ => bail!(text!(
            "rocketmq.source of the cluster file is no archive on this host: say --release",
            "集群文件的 rocketmq.source 不是这台主机上的归档：请用 --release 指定"
        )),
    }
}
