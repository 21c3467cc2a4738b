//! Carries out one step of a plan.

use super::{install::Installer, observe::file_owner};
use crate::{
    converge::{fencing::fences, metadata::new_masters},
    host::{
        accounts::Account,
        files::{self, FileError},
        untrusted,
    },
    rocketmq::acl::{self, KeyError, accounts::AccountsError},
    store::{mark, state::StoreError},
    supervise::{Supervisor, SupervisorError, systemd::mounts},
};
use rocketmq_agent_domain::{
    desired::{Desired, Owner, RenderedFile},
    observed::process::ProcessState,
    plan::Step,
    vocabulary::InstanceName,
};
use std::path::Path;
use tracing::{info, warn};

/// Why a step failed.
#[derive(Debug, thiserror::Error)]
pub enum ApplyError {
    #[error(transparent)]
    File(#[from] FileError),
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Key(#[from] KeyError),
    #[error(transparent)]
    Accounts(#[from] AccountsError),
    #[error(transparent)]
    Supervisor(#[from] SupervisorError),
}

/// Carries out one step. A step for something that is no longer desired does nothing: the next plan will not have it.
pub async fn apply(
    step: &Step,
    desired: &Desired,
    supervisor: &impl Supervisor,
    installer: &Installer,
    account: Option<Account>,
) -> Result<(), ApplyError> {
    let launch_of = |name: &InstanceName| desired.instance(name).map(|instance| &instance.launch);
    match step {
        Step::MakeDirectory { path } => {
            if let Some(directory) = desired.directories.iter().find(|directory| directory.path == *path) {
                let owner = if directory.owner == Owner::RocketMq { account } else { None };
                files::make_directory(path, directory.mode, owner)?;
                info!(folder = %path.display(), "made folder {}", path.display());
            }
        }
        Step::Bind { path, source } => mounts::bind(path, source).await?,
        Step::TakeOver { path } => {
            if let Some(directory) = desired.directories.iter().find(|directory| directory.path == *path) {
                take_over(path, directory.mode, desired, supervisor).await?;
            }
        }
        Step::KeepFile { path, .. } => {
            files::keep_copy(path)?;
            // The step's own text says what to move to the cluster file.
            warn!(file = %path.display(), "taking over: {step}");
        }
        Step::WriteFile { path } => {
            if let Some(file) = desired.files.iter().find(|file| file.path == *path) {
                write(file, desired, account)?;
                info!(file = %path.display(), "wrote {}", path.display());
            }
        }
        Step::InstallDistribution { version } => {
            if let Some(release) = desired.releases.iter().find(|release| release.version == *version) {
                installer.begin(desired, release);
            }
        }
        Step::InstallJar { instance } => {
            if let Some(jar) = desired.instance(instance).and_then(|instance| instance.jar.as_ref()) {
                installer.begin_jar(desired, jar);
            }
        }
        Step::MarkStore { instance, is_empty } => {
            if let Some((launch, identity)) = launch_of(instance).and_then(|l| Some((l, l.store.as_ref()?))) {
                if let Some(new) = desired.instance(instance) {
                    new_masters::note(new, *is_empty, desired.acl.as_ref())?;
                }
                mark::mark(launch, identity)?;
                info!(%instance, store = %identity.root.display(), "{instance}: the store is marked as its own");
            }
        }
        Step::Start { instance } => {
            if let Some(launch) = launch_of(instance) {
                // The next pass observes the result, and the supervisor logs it.
                supervisor.start(launch).await?;
            }
        }
    }
    Ok(())
}

fn write(file: &RenderedFile, desired: &Desired, account: Option<Account>) -> Result<(), ApplyError> {
    let credential = desired.acl.as_ref().map(acl::credential).transpose();
    let credential = if file.has_secret() { credential? } else { credential.ok().flatten() };
    let text = match credential.as_ref().filter(|_| file.has_secret()) {
        Some(credential) => acl::filled(file, desired, credential)?,
        None => file.text.clone(),
    };
    acl::former::keep(desired, &file.path, credential.as_ref())?;
    fences::before_writing(desired, file)?;
    Ok(files::write_file(&file.path, text.as_bytes(), file.mode, file_owner(file, account))?)
}

/// Makes root the owner of a folder in place, so that what runs in it goes on. The folder itself comes first: from then
/// on nobody can plant anything where systemd opens a file for a new unit. Then the unit follows, and then what the
/// agent keeps in the folder.
async fn take_over(path: &Path, mode: u32, desired: &Desired, supervisor: &impl Supervisor) -> Result<(), ApplyError> {
    let failed = files::failed(files::Doing::TakeOver, path);
    let folder = untrusted::seal(path, mode).map_err(&failed)?;
    if let Some(instance) = desired.instances.iter().find(|it| it.launch.directory == path) {
        let name = &instance.launch.instance;
        if matches!(supervisor.observe(name).await?, ProcessState::Running { .. }) {
            supervisor.keep(&instance.launch).await?;
        }
        untrusted::take_home(&folder).map_err(failed)?;
    } else if desired.instances.iter().any(|it| path.starts_with(&it.launch.directory)) {
        untrusted::seal_tree(&folder).map_err(failed)?;
    }
    warn!(folder = %path.display(), "took over {}: RocketMQ's account could change it", path.display());
    Ok(())
}
