//! `admit` and `await-permit`, which a boot runs before a member of a group starts. `admit` runs as root, compares the
//! member's commit log with the other member's, and writes the permit. `await-permit` runs in the member's own unit and
//! waits for the permit.

use super::{exit_code, log, show_token};
use crate::{
    config::{
        inventory::Inventory,
        settings::{LastGood, Settings},
    },
    host::files::reserve,
    replicas::admission::Admission,
    supervise::systemd,
};
use rocketmq_agent_domain::{
    language::Text,
    vocabulary::{InstanceName, LocalName, NameError, chain},
};
use std::{
    path::Path,
    process::ExitCode,
    str::FromStr,
    time::{Duration, Instant},
};
use tokio::time::sleep;

/// The pause between two looks at a small file.
const PAUSE: Duration = Duration::from_millis(100);
/// How long `admit` may take to find the damage that `await-permit` has found.
const REVIEW: Duration = Duration::from_secs(120);

#[derive(Debug, clap::Args)]
pub(super) struct Admit {
    #[arg(help = help!("The instance, such as broker-a or, of cluster orders, orders:broker-a", "实例，例如 broker-a；集群 orders 的写作 orders:broker-a"))]
    member: Member,
}

/// An instance as the parameter of `rocketmq-admission@.service` has it.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Member {
    /// `None` for the first cluster of the host.
    cluster: Option<LocalName>,
    instance: InstanceName,
}

impl FromStr for Member {
    type Err = NameError;

    fn from_str(text: &str) -> Result<Self, NameError> {
        let (cluster, instance) = text.split_once(':').map_or((None, text), |(cluster, rest)| (Some(cluster), rest));
        Ok(Self { cluster: cluster.map(str::parse).transpose()?, instance: instance.parse()? })
    }
}

#[derive(Debug, clap::Args)]
pub(super) struct AwaitPermit {
    #[arg(help = help!("The instance, such as broker-a", "实例，例如 broker-a"))]
    instance: InstanceName,
    #[arg(long, help = help!("Fail at once if there is no permit", "没有许可时立即失败"))]
    now: bool,
}

impl Admit {
    /// Returns the cluster that the parameter names.
    pub(super) fn cluster(&self) -> Option<&LocalName> {
        self.member.cluster.as_ref()
    }

    pub(super) async fn run(self, config: &Path, last_good: &LastGood) -> anyhow::Result<ExitCode> {
        log::init();
        let settings = working_settings(config, last_good)?;
        show_token(&settings);
        reserve::locate(&settings.state_dir);
        let (admission, name) = (Admission::of_host(&settings), &self.member.instance);
        // `systemctl restart` starts this command while the broker still stops.
        if admission.permit(name).is_some()
            && let Err(error) = systemd::await_stop(&settings.names, name).await
        {
            tracing::warn!(instance = %name, "{name}: cannot tell whether it is stopping: {}", chain(&error));
        }
        admission.review_if_stopped(name);
        admission.seek_permit(name).await;
        Ok(exit_code::code(exit_code::OK))
    }
}

/// Returns the settings of the file, or the last good ones if only these lead to this host's brokers.
fn working_settings(config: &Path, last_good: &LastGood) -> anyhow::Result<Settings> {
    let check = |settings: &Settings| -> anyhow::Result<()> {
        anyhow::ensure!(Inventory::of_applied(settings)?.is_some(), "its state_dir has no applied cluster file");
        Ok(())
    };
    let present = Settings::read(config);
    let why = match present.as_ref().map(check) {
        Ok(Ok(())) => return Ok(present?),
        Ok(Err(error)) => format!("{error:#}"),
        Err(error) => chain(error).to_string(),
    };
    let Some(earlier) = last_good.read().filter(|earlier| check(earlier).is_ok()) else { return Ok(present?) };
    let (config, copy) = (config.display(), last_good.path.display());
    tracing::warn!("{config} cannot be used, so the last settings that worked apply ({copy}). Correct the file: {why}");
    Ok(earlier)
}

impl AwaitPermit {
    pub(super) async fn run(self, settings: Settings) -> anyhow::Result<ExitCode> {
        let admission = Admission::of_host(&settings);
        if self.now {
            anyhow::ensure!(
                admission.permit(&self.instance).is_some(),
                "its permit has ended, so it is compared again"
            );
            return Ok(exit_code::code(exit_code::OK));
        }
        let mut shown = Text::default();
        let (began, doubted) = (Instant::now(), admission.permit_under_review(&self.instance));
        while let permit = admission.permit(&self.instance).map(|permit| permit.at)
            && (permit.is_none() || permit == doubted)
        {
            // The next start of the unit runs `admit` again.
            anyhow::ensure!(
                permit.is_none() || began.elapsed() < REVIEW,
                "its commit log must be compared again, and its admission has not done that"
            );
            let pending = admission.pending(&self.instance);
            let waits = || text!("waiting for permission to start", "等待准许启动");
            let text = pending.map_or_else(waits, |pending| pending.cause.what.into());
            if text != shown {
                // This fails if systemd did not start the command: then there is nobody to tell.
                let _ = sd_notify::notify(&[sd_notify::NotifyState::Status(&text)]);
                shown = text;
            }
            sleep(PAUSE).await;
        }
        Ok(exit_code::code(exit_code::OK))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::config::cluster::{Applied, Cluster};
    use rocketmq_agent_domain::{desired::unit::IF_INSTALLED, vocabulary::LocalNames};
    use std::{fs, os::unix::fs::MetadataExt, process::Command};

    #[test]
    fn a_mistake_in_the_settings_gives_way_to_the_last_good_ones() {
        let folder = tempfile::tempdir().unwrap();
        let (config, state) = (folder.path().join("agent.toml"), folder.path().join("state"));
        let cluster = "[cluster]\nmode = \"single\"\n[rocketmq]\nversion = \"5.5.0\"\n[[host]]\nname = \"vm1\"\naddress = \"127.0.0.1\"\n";
        fs::create_dir(&state).unwrap();
        Applied::write(&Cluster::from_text(&config, cluster.to_owned(), None).unwrap(), &state).unwrap();
        let good = format!("host = \"vm1\"\nstate_dir = {state:?}\n");
        let copy = LastGood { path: state.join("copy"), names: LocalNames::default() };
        let used = |text: &str| {
            fs::write(&config, text).unwrap();
            working_settings(&config, &copy).map(|it| (it.host.unwrap().to_string(), it.state_dir, it.listen.is_some()))
        };
        assert!(used(&good.replace("host", "hots")).is_err(), "there is no copy yet");
        copy.keep(&good).unwrap();
        assert_eq!(fs::metadata(&copy.path).unwrap().mode() & 0o777, 0o600);
        for (right, wrong) in [("host", "hots"), ("vm1", "vm9"), ("/state", "/stat")] {
            assert_eq!(used(&good.replace(right, wrong)).unwrap(), ("vm1".to_owned(), state.clone(), false), "{wrong}");
        }
        assert!(used(&format!("{good}listen = \"127.0.0.1:1\"\n")).unwrap().2, "a good edit applies");
    }

    #[test]
    fn a_unit_goes_on_without_the_program_but_not_after_it_was_killed() {
        let goes_on =
            |line: &[&str]| Command::new("/bin/sh").args(["-c", IF_INSTALLED]).args(line).status().unwrap().success();
        assert!(goes_on(&["/nonexistent/rocketmq-agent", "await-permit"]));
        assert!(goes_on(&["/bin/sh", "-c", "exit 0"]));
        for end in ["kill -KILL $$", "kill -TERM $$", "exit 1"] {
            assert!(!goes_on(&["/bin/sh", "-c", end]), "{end}");
        }
    }

    #[test]
    fn the_parameter_of_the_unit_names_the_cluster_and_the_instance() {
        let member: Member = "orders:broker-a".parse().unwrap();
        assert_eq!(member.cluster.unwrap().as_str(), "orders");
        assert_eq!(member.instance.as_str(), "broker-a");
        assert_eq!("broker-a".parse::<Member>().unwrap().cluster, None);
        for wrong in [":broker-a", "orders:", "a-b:broker-a", "orders:broker:a"] {
            assert!(wrong.parse::<Member>().is_err(), "{wrong}");
        }
    }
}
