//! Installs releases and jars beside the loop: a download must not delay the restart of a crashed broker.

use crate::{
    rocketmq::distribution::{self, DistributionError, DistributionSource, Progress, Wanted, WantedJar},
    store::room::lacks_room_to_install,
};
use rocketmq_agent_domain::{
    desired::{Desired, JarFile},
    observed::DistributionState,
    plan,
    topology::Release,
    vocabulary::Cause,
};
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};
use tokio::sync::Notify;
use tracing::{error, info};

/// The pause before a failed installation is tried again. Somebody may have put the file in place.
const RETRY: Duration = Duration::from_secs(30);
/// The same pause for a source that is downloaded each time.
const RETRY_FETCH: Duration = Duration::from_secs(600);

/// Where something comes from, and its checksum.
type From = (String, Option<String>);

/// The state of the work on one folder or file.
#[derive(Debug, Clone)]
enum Work {
    Installing(String),
    Failed { cause: Box<Cause>, at: Instant, from: From },
}

/// Installs releases and jars. `works` has what is under way, by its target path.
#[derive(Debug, Clone, Default)]
pub struct Installer {
    works: Arc<Mutex<BTreeMap<PathBuf, Work>>>,
    changed: Arc<Notify>,
}

impl Installer {
    /// Returns the state of the release.
    pub fn observe(&self, folder: &Path, release: &Release) -> DistributionState {
        let version = release.version.to_string();
        let is_there = distribution::installed(folder, &version).is_some();
        self.state(is_there, &folder.join(version), release_from(release).as_ref())
    }

    /// Returns the state of a jar.
    pub fn observe_jar(&self, jar: &JarFile) -> DistributionState {
        self.state(jar.path.is_file(), &jar.path, Some(&jar_from(jar)))
    }

    fn state(&self, is_there: bool, target: &PathBuf, wanted: Option<&From>) -> DistributionState {
        if is_there {
            return DistributionState::Installed;
        }
        match self.works.lock().unwrap_or_else(PoisonError::into_inner).get(target) {
            Some(Work::Installing(progress)) => DistributionState::Installing(progress.clone()),
            // A changed source is tried at once.
            Some(Work::Failed { cause, at, from }) if Some(from) == wanted && at.elapsed() < retry(from) => {
                DistributionState::Failed(Cause::clone(cause))
            }
            _ => DistributionState::Missing,
        }
    }

    /// Resolves when an installation has ended.
    pub async fn changed(&self) {
        self.changed.notified().await;
    }

    fn set(&self, target: &PathBuf, work: Option<Work>) {
        let mut works = self.works.lock().unwrap_or_else(PoisonError::into_inner);
        match work {
            Some(work) => drop(works.insert(target.clone(), work)),
            None => drop(works.remove(target)),
        }
    }

    /// Starts to install the release below a folder, and returns at once.
    pub fn begin(&self, desired: &Desired, release: &Release) {
        let (folder, version) = (&desired.distributions, release.version.to_string());
        let Some(from) = release_from(release).filter(|from| self.has_room(desired, &folder.join(&version), from))
        else {
            return;
        };
        let wanted = Wanted {
            version,
            source: DistributionSource::parse(&from.0),
            sha512: from.1.clone(),
            into: folder.to_owned(),
        };
        let (what, fix) =
            (format!("RocketMQ {}", wanted.version), ["rocketmq.source", "rocketmq.sha512"].map(str::to_owned));
        let told = self.begun(&wanted.into.join(&wanted.version), &what, &from);
        let installer = self.clone();
        tokio::spawn(async move {
            let target = wanted.into.join(&wanted.version);
            let done = distribution::ensure(&wanted, told).await;
            installer.ended(target, &what, fix, from, done.map(|_| ()));
        });
    }

    /// Starts to install a jar, and returns at once.
    pub fn begin_jar(&self, desired: &Desired, jar: &JarFile) {
        let from = jar_from(jar);
        if !self.has_room(desired, &jar.path, &from) {
            return;
        }
        let (source, sha256) = (jar.jar.location.clone(), jar.jar.sha256.clone());
        let wanted = WantedJar { source, sha256, path: jar.path.clone() };
        let what = format!("the {}'s jar", jar.jar.role);
        let fix = ["source", "sha256"].map(|key| format!("{}.{key}", jar.jar.role));
        let told = self.begun(&wanted.path, &what, &from);
        let installer = self.clone();
        tokio::spawn(async move {
            let done = distribution::ensure_jar(&wanted, told).await;
            installer.ended(wanted.path, &what, fix, from, done);
        });
    }

    /// Fails an installation that would make a broker delete messages.
    fn has_room(&self, desired: &Desired, target: &PathBuf, from: &From) -> bool {
        let Some(cause) = lacks_room_to_install(target, desired) else { return true };
        self.set(target, Some(Work::Failed { cause: Box::new(cause), at: Instant::now(), from: from.clone() }));
        false
    }

    /// Logs the start. Returns the function that records progress.
    fn begun(&self, target: &PathBuf, what: &str, from: &From) -> impl Fn(Progress) + Send + 'static {
        info!(source = %from.0, "installing {what}");
        self.set(target, Some(Work::Installing("beginning".to_owned())));
        let (installer, target) = (self.clone(), target.clone());
        move |progress: Progress| installer.set(&target, Some(Work::Installing(progress.to_string())))
    }

    fn ended(
        &self,
        target: PathBuf,
        what: &str,
        [source, sum]: [String; 2],
        from: From,
        done: Result<(), DistributionError>,
    ) {
        match done {
            Ok(()) => {
                info!(path = %target.display(), "{what} is installed");
                self.set(&target, None);
            }
            Err(failure) => {
                let why = format!("{:#}", anyhow::Error::from(failure));
                error!(error = %why, "{what} cannot be installed");
                let cause = plan::finding::INSTALL_FAILED.with(&[("why", &why), ("source", &source), ("sum", &sum)]);
                self.set(&target, Some(Work::Failed { cause: Box::new(cause), at: Instant::now(), from }));
            }
        }
        self.changed.notify_one();
    }
}

fn release_from(release: &Release) -> Option<From> {
    release.source.as_ref().map(|source| (source.location.clone(), source.sha512.clone()))
}

fn jar_from(jar: &JarFile) -> From {
    (jar.jar.location.clone(), Some(jar.jar.sha256.clone()))
}

fn retry(from: &From) -> Duration {
    if from.0.starts_with("http") { RETRY_FETCH } else { RETRY }
}
