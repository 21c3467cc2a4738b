//! The layout of the dist folder: finds the distribution in an unpacked tree, checks its version and moves it into
//! place.
//!
//! `<into>/<version>` is either a complete distribution or absent. Names of unfinished work start with a dot.

use super::{
    error::{DistributionError, open_error, write_error},
    name, tree,
};
use crate::host::untrusted::paths;
use std::fs::{self, DirBuilder, Permissions};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::{Path, PathBuf};

/// The jars that a host needs: `lib/rocketmq-<part>-<version>.jar`. The names are the same from 4.5 to 5.5.
const PARTS: [&str; 2] = ["broker", "namesrv"];

/// Returns the folder of an installed version, or None. Costs two `stat` calls, unless the build has a suffix.
pub fn installed(into: &Path, version: &str) -> Option<PathBuf> {
    let folder = into.join(version);
    let whole = name::is_version(version) && PARTS.iter().all(|part| jar(&folder, part, version).is_some());
    whole.then_some(folder)
}

/// Marks an installed version as incomplete, so that the agent installs it again. Its archive may have been bad.
/// Running JVMs are not affected: they have their jars open.
pub fn distrust(into: &Path, version: &str) {
    // One missing jar makes the version incomplete. If this jar does not exist, the version is incomplete already.
    let _ = jar(&into.join(version), PARTS[0], version).map(fs::remove_file);
}

/// Returns the jar of a part in a distribution.
fn jar(folder: &Path, part: &str, version: &str) -> Option<PathBuf> {
    let path = |build: &str| Some(folder.join(format!("lib/rocketmq-{part}-{build}.jar"))).filter(|it| it.is_file());
    path(version).or_else(|| {
        builds(&jars(&folder.join("lib")).ok()?, part).filter(|build| is_build_of(build, version)).find_map(path)
    })
}

/// Returns whether a build is this version, perhaps with a suffix: `5.5.0-SNAPSHOT`.
fn is_build_of(build: &str, version: &str) -> bool {
    build.strip_prefix(version).is_some_and(|suffix| !suffix.starts_with(|c: char| c.is_ascii_digit()))
}

/// Returns the distribution's folder: `root` itself or the only folder in it that holds `lib/`. Returns an error if the
/// jars in it have another version.
pub(super) fn check(root: &Path, version: &str, origin: &str) -> Result<PathBuf, DistributionError> {
    let top = top(root).map_err(|e| open_error(root, e))?.ok_or_else(|| {
        let missing = text!("it must have exactly one folder `lib`", "其中必须有且只有一个目录 `lib`");
        DistributionError::NotADistribution { origin: origin.to_owned(), missing }
    })?;
    let lib = top.join("lib");
    judge_jars(&jars(&lib).map_err(|e| open_error(&lib, e))?, version, origin).map(|()| top)
}

/// Checks the names of the files in `lib/`.
pub(super) fn judge_jars(jars: &[String], version: &str, origin: &str) -> Result<(), DistributionError> {
    let mut found = Vec::new();
    for part in PARTS.into_iter().filter(|part| !builds(jars, part).any(|build| is_build_of(build, version))) {
        if builds(jars, part).next().is_none() {
            let missing =
                text!("it has no lib/rocketmq-{part}-{version}.jar", "其中没有 lib/rocketmq-{part}-{version}.jar");
            return Err(DistributionError::NotADistribution { origin: origin.to_owned(), missing });
        }
        found.extend(builds(jars, part));
    }
    if found.is_empty() {
        return Ok(());
    }
    found.sort_unstable();
    found.dedup();
    Err(DistributionError::WrongVersion {
        origin: origin.to_owned(),
        wanted: version.to_owned(),
        found: found.join(" and "),
    })
}

fn top(root: &Path) -> io::Result<Option<PathBuf>> {
    if root.join("lib").is_dir() {
        return Ok(Some(root.to_owned()));
    }
    let mut tops = Vec::new();
    for entry in paths::read_dir(root)? {
        let path = entry?.path();
        if path.join("lib").is_dir() {
            tops.push(path);
        }
    }
    Ok(tops.pop().filter(|_| tops.is_empty()))
}

/// Returns the names of the files in `lib`.
fn jars(lib: &Path) -> io::Result<Vec<String>> {
    let paths = paths::read_dir(lib)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    Ok(paths
        .iter()
        .filter(|path| path.is_file())
        .filter_map(|path| Some(path.file_name()?.to_str()?.to_owned()))
        .collect())
}

/// Returns the versions of this part's jars.
fn builds<'j>(jars: &'j [String], part: &'j str) -> impl Iterator<Item = &'j str> {
    let build = move |name: &'j String| {
        name.strip_prefix("rocketmq-")?.strip_prefix(part)?.strip_prefix('-')?.strip_suffix(".jar")
    };
    jars.iter().filter_map(build).filter(|build| build.starts_with(|c: char| c.is_ascii_digit()))
}

/// Removes unfinished work of agents that died. The caller must hold the lock: then no other agent works here, and
/// everything unfinished is left over, even if its pid now belongs to another process.
pub(super) fn clear_leftovers(into: &Path) -> Result<(), DistributionError> {
    for entry in paths::read_dir(into).map_err(|e| open_error(into, e))? {
        let entry = entry.map_err(|e| open_error(into, e))?;
        if entry.file_name().to_str().is_some_and(is_leftover) {
            remove(&entry.path()).map_err(|e| write_error(&entry.path(), e))?;
        }
    }
    Ok(())
}

fn is_leftover(name: &str) -> bool {
    name.starts_with('.')
        && [".partial-", ".old-"].iter().any(|mark| {
            name.rsplit_once(mark).is_some_and(|(_, pid)| !pid.is_empty() && pid.bytes().all(|b| b.is_ascii_digit()))
        })
}

// Only root can change the folder for releases.
#[expect(clippy::disallowed_methods)]
fn remove(path: &Path) -> io::Result<()> {
    if fs::symlink_metadata(path)?.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) }
}

/// The folder being filled. Dropping it deletes the folder, unless it was put in place.
pub(super) struct Partial {
    path: PathBuf,
    old: PathBuf,
    target: PathBuf,
    into: PathBuf,
}

impl Partial {
    // Only root can change the folder for releases.
    #[expect(clippy::disallowed_methods)]
    pub(super) fn new(into: &Path, version: &str) -> Result<Self, DistributionError> {
        let pid = std::process::id();
        let partial = Self {
            path: into.join(format!(".{version}.partial-{pid}")),
            old: into.join(format!(".{version}.old-{pid}")),
            target: into.join(version),
            into: into.to_owned(),
        };
        DirBuilder::new()
            .mode(0o755)
            .create(&partial.path)
            .and_then(|()| fs::set_permissions(&partial.path, Permissions::from_mode(0o755)))
            .map_err(|e| write_error(&partial.path, e))?;
        Ok(partial)
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Renames `top` (this folder or one inside it) to the version's final name.
    ///
    /// If an incomplete version has that name, for example because somebody deleted jars, it is moved aside first. It
    /// is deleted once the new one is in place.
    pub(super) fn put_in_place(self, top: &Path) -> Result<PathBuf, DistributionError> {
        let failed = |e| write_error(&self.target, e);
        match fs::rename(&self.target, &self.old) {
            Ok(()) => {}
            Err(e) if e.kind() == ErrorKind::NotFound => {}
            Err(e) => return Err(failed(e)),
        }
        if let Err(e) = fs::rename(top, &self.target) {
            // The old folder is incomplete, but restore it: nothing better has replaced it.
            let _ = fs::rename(&self.old, &self.target);
            return Err(failed(e));
        }
        tree::sync(&self.into).map_err(failed)?;
        // A failure does not matter: the next agent that holds the lock cleans up.
        let _ = remove(&self.old);
        Ok(self.target.clone())
    }
}

impl Drop for Partial {
    fn drop(&mut self) {
        // A failure does not matter: the next agent that holds the lock cleans up.
        let _ = remove(&self.path);
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_build_with_a_suffix_is_installed_as_its_release() {
        let into = tempfile::tempdir().unwrap();
        let folder = into.path().join("5.5.1");
        fs::create_dir_all(folder.join("lib")).unwrap();
        PARTS
            .iter()
            .for_each(|part| fs::write(folder.join(format!("lib/rocketmq-{part}-5.5.1-SNAPSHOT.jar")), "").unwrap());
        assert_eq!(check(&folder, "5.5.1", "ours").ok(), installed(into.path(), "5.5.1"));
        assert!(installed(into.path(), "5.5.1").is_some() && check(&folder, "5.5.0", "ours").is_err());
        assert!(!is_build_of("5.5.10", "5.5.1"));
        distrust(into.path(), "5.5.1");
        assert_eq!(installed(into.path(), "5.5.1"), None);
    }
}
