//! Finds the Java that this host's JVMs start with: the explicit home, or the best one in the usual places.
//!
//! This module reads only names and `release` files and executes nothing. A check on every pass is therefore cheap, and
//! a broken Java cannot hang the agent. It ignores the variable `JAVA_HOME`: a shell's setting must not decide what a
//! service runs on.

use crate::host::untrusted::paths;
use rocketmq_agent_domain::desired::launch::Launch;
use std::env;
use std::fmt::{self, Write as _};
use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

/// The preferred versions, best first; after them comes the highest accepted one. All have long-term support. 8 comes
/// last because it lacks what the others share (`release` beside `bin` in every build, unified GC logging, G1 as
/// default).
const PREFERRED: [u16; 4] = [17, 11, 21, 8];

/// The PATH that systemd gives a service.
const PATH_OF_SERVICES: [&str; 6] = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"];

/// Where people set `JAVA_HOME` for all accounts.
const PROFILES: [&str; 5] = ["/etc/profile", "/etc/profile.d", "/etc/bashrc", "/etc/bash.bashrc", "/etc/environment"];

/// A Java installation that can be started.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Java {
    /// The folder that holds `bin/java`. An explicit home is kept as given, so a link that follows updates stays a
    /// link. Other homes have their links resolved.
    pub home: PathBuf,
    /// `<home>/bin/java`.
    pub program: PathBuf,
    /// The feature version: 8, 11, 17 …
    pub version: u16,
    /// As in the `release` file: `17.0.15`, `1.8.0_412`.
    pub full_version: String,
}

/// Why there is no Java to use.
#[derive(Debug, thiserror::Error)]
pub enum JavaError {
    /// The explicit home cannot be used. No other is tried instead.
    #[error("{}", text!("java_home {} cannot be used: {why}", "java_home {} 不能用：{why}", home.display()))]
    Explicit {
        /// As given, with links unresolved.
        home: PathBuf,
        why: Unfit,
    },
    #[error("{}", text!("no Java found in PATH, {}; install one or set java_home", "PATH 和 {} 中都没有 Java；安装一个，或设置 java_home", list(roots)))]
    None {
        /// The folders that were searched.
        roots: Vec<PathBuf>,
    },
    #[error("{}", text!("no suitable Java among those found: {}", "找到的 Java 都不合适：{}", list_found(found)))]
    NoneSuitable {
        /// In the order of the search.
        found: Vec<Found>,
    },
}

/// A Java that was found and rejected.
#[derive(Debug)]
pub struct Found {
    pub home: PathBuf,
    pub why: Unfit,
}

/// Why a Java was rejected.
#[derive(Debug)]
pub enum Unfit {
    NoProgram,
    NotExecutable,
    NoRelease(io::Error),
    NoVersion,
    Version {
        /// As in the `release` file.
        full_version: String,
    },
}

impl fmt::Display for Unfit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoProgram => f.write_str(&text!("there is no bin/java in it", "里面没有 bin/java")),
            Self::NotExecutable => {
                f.write_str(&text!("its bin/java is not an executable file", "它的 bin/java 不是可执行文件"))
            }
            Self::NoRelease(e) => write!(
                f,
                "{}",
                text!("its version is unknown (release file: {e})", "不知道它的版本（release 文件：{e}）")
            ),
            Self::NoVersion => f.write_str(&text!(
                "its version is unknown (no JAVA_VERSION in its release file)",
                "不知道它的版本（release 文件中没有 JAVA_VERSION）"
            )),
            Self::Version { full_version } => {
                write!(f, "{}", text!("version {full_version} is not supported", "版本 {full_version} 不能用"))
            }
        }
    }
}

/// Where to look for Java.
#[derive(Debug, Clone)]
pub struct Places {
    /// Folders that may hold a `java`, in the order of PATH.
    pub path: Vec<PathBuf>,
    /// Folders whose subfolders may be Java homes.
    pub roots: Vec<PathBuf>,
    /// Like `roots`, for a host that has no suitable Java there or in PATH. A running JVM so keeps its Java.
    pub spare_roots: Vec<PathBuf>,
    /// Files and folders of files that login shells read. A `JAVA_HOME` in them counts like one below `spare_roots`.
    pub profiles: Vec<PathBuf>,
}

impl Places {
    /// Returns the usual places: PATH, and the folders of Debian, Red Hat, SUSE, Oracle and the container images.
    pub fn of_this_host() -> Self {
        let path = env::var_os("PATH").unwrap_or_default();
        Self {
            path: env::split_paths(&path).filter(|p| p.is_absolute()).collect(),
            roots: ["/usr/lib/jvm", "/usr/lib64/jvm", "/usr/java", "/opt", "/opt/java"].map(PathBuf::from).into(),
            spare_roots: ["/usr/local", "/usr/local/java"].map(PathBuf::from).into(),
            profiles: PROFILES.map(PathBuf::from).into(),
        }
    }

    /// Returns the places to search if the usual ones have nothing.
    fn spare(&self) -> Self {
        let files = self.profiles.iter().flat_map(|path| match paths::read_dir(path) {
            Ok(files) => files.flatten().map(|file| file.path()).collect(),
            Err(_) => vec![path.clone()],
        });
        let texts: Vec<String> =
            files.filter_map(|file| Some(String::from_utf8_lossy(&paths::read(file).ok()?).into_owned())).collect();
        let mut path: Vec<PathBuf> =
            texts.iter().flat_map(|text| text.lines()).filter_map(java_home).map(|home| home.join("bin")).collect();
        path.sort();
        Self { path, roots: self.spare_roots.clone(), spare_roots: Vec::new(), profiles: Vec::new() }
    }

    /// Returns each home that holds `bin/java` once, with links resolved.
    fn homes(&self) -> Vec<PathBuf> {
        let on_path = self.path.iter().filter_map(|folder| {
            let program = fs::canonicalize(folder.join("java")).ok()?;
            Some(program.parent()?.parent()?.to_owned())
        });
        let in_roots = self.roots.iter().flat_map(|root| {
            let mut homes: Vec<PathBuf> = paths::read_dir(root)
                .into_iter()
                .flatten()
                .flatten()
                .filter_map(|child| fs::canonicalize(child.path()).ok())
                // A Java 8 runtime without the development kit has its program only in `jre`.
                .flat_map(|home| [home.join("jre"), home])
                .collect();
            homes.sort();
            homes
        });
        let mut homes: Vec<PathBuf> = Vec::new();
        for home in on_path.chain(in_roots) {
            if !homes.contains(&home) && home.join("bin/java").exists() {
                homes.push(home);
            }
        }
        homes
    }
}

/// Finds the Java to use on this host.
///
/// `accepts` tells whether the wanted RocketMQ runs on a feature version (8, 11, 17 …). An explicit home is used or
/// refused. Otherwise 17 is preferred, then 11, 21, 8, then the highest accepted version. Within a version, the newest
/// update wins, then the first on PATH.
///
/// # Errors
/// [`JavaError`], which lists every Java found and why it was rejected.
pub fn find(explicit_home: Option<&Path>, accepts: impl Fn(u16) -> bool) -> Result<Java, JavaError> {
    find_in(&Places::of_this_host(), explicit_home, accepts)
}

/// Returns the program of a launch; if an update has moved it, another one of the same major version.
pub fn program_of(launch: &Launch) -> PathBuf {
    let moved = launch.java_release.filter(|_| !launch.program.exists()).and_then(|it| of_release(it).ok());
    moved.map_or_else(|| launch.program.clone(), |java| java.program)
}

/// Finds a Java of this major version.
///
/// # Errors
/// As [`find`].
pub fn of_release(release: u16) -> Result<Java, JavaError> {
    find(None, |version| version == release)
}

/// Whether a service finds a suitable Java too, which does not have this process's PATH.
pub fn is_found_by_services(accepts: impl Fn(u16) -> bool) -> bool {
    find_in(&Places { path: PATH_OF_SERVICES.map(PathBuf::from).into(), ..Places::of_this_host() }, None, accepts)
        .is_ok()
}

/// Does the same as [`find`], but searches other places.
///
/// # Errors
/// As [`find`].
pub fn find_in(
    places: &Places,
    explicit_home: Option<&Path>,
    accepts: impl Fn(u16) -> bool,
) -> Result<Java, JavaError> {
    let fit = |home: &Path| {
        let java = look(home)?;
        if accepts(java.version) { Ok(java) } else { Err(Unfit::Version { full_version: java.full_version }) }
    };
    if let Some(home) = explicit_home {
        return fit(home).map_err(|why| JavaError::Explicit { home: home.to_owned(), why });
    }
    let mut best: Option<Java> = None;
    let mut found = Vec::new();
    let mut search = |places: &Places| {
        for home in places.homes() {
            match fit(&home) {
                Ok(java) if best.as_ref().is_none_or(|b| rank(&java) > rank(b)) => best = Some(java),
                Err(why) if !found.iter().any(|it: &Found| it.home == home) => found.push(Found { home, why }),
                _ => {}
            }
        }
        best.is_some()
    };
    if !search(places) {
        search(&places.spare());
    }
    match best {
        Some(java) => Ok(java),
        None if found.is_empty() => Err(JavaError::None { roots: [&places.roots[..], &places.spare_roots].concat() }),
        None => Err(JavaError::NoneSuitable { found }),
    }
}

/// Returns the folder in a line such as `export JAVA_HOME=/data/jdk`. Nothing is expanded.
fn java_home(line: &str) -> Option<&Path> {
    let value = line.trim().trim_start_matches("export").trim_start().strip_prefix("JAVA_HOME=")?;
    let home = Path::new(value.split([' ', '\t', ';']).next()?.trim_matches(['"', '\'']));
    home.is_absolute().then_some(home)
}

/// Identifies the Java in `home` by its files alone.
fn look(home: &Path) -> Result<Java, Unfit> {
    let program = home.join("bin/java");
    let file = fs::metadata(&program).map_err(|_| Unfit::NoProgram)?;
    if !file.is_file() || file.permissions().mode() & 0o111 == 0 {
        return Err(Unfit::NotExecutable);
    }
    let release = paths::read_to_string(home.join("release")).or_else(|e| {
        // In the `jre` folder of a Java 8 kit, the file is one level up, beside the kit's own `bin`.
        match home.parent().filter(|_| home.ends_with("jre")) {
            Some(kit) => paths::read_to_string(kit.join("release")),
            None => Err(e),
        }
    });
    let release = match release {
        // Debian's Java 8 has no `release` file. Only Java 8 has this jar: 7 has no Nashorn, 9 has no extension folder.
        Err(_) if ["lib/ext/nashorn.jar", "jre/lib/ext/nashorn.jar"].iter().any(|jar| home.join(jar).exists()) => {
            "JAVA_VERSION=\"1.8.0\"".to_owned()
        }
        release => release.map_err(Unfit::NoRelease)?,
    };
    let full_version = java_version(&release).ok_or(Unfit::NoVersion)?;
    Ok(Java {
        home: home.to_owned(),
        program,
        version: feature(full_version).ok_or(Unfit::NoVersion)?,
        full_version: full_version.to_owned(),
    })
}

/// Returns the value of the line `JAVA_VERSION="17.0.15"`.
fn java_version(release: &str) -> Option<&str> {
    let value = release.lines().find_map(|line| line.trim().strip_prefix("JAVA_VERSION="))?;
    Some(value.trim().trim_matches('"'))
}

/// Returns the feature version: 17 for `17.0.15` (JEP 223), 8 for `1.8.0_412` (before Java 9).
fn feature(full_version: &str) -> Option<u16> {
    match *numbers(full_version) {
        [1, feature, ..] | [feature, ..] if full_version.starts_with(|c: char| c.is_ascii_digit()) => {
            u16::try_from(feature).ok()
        }
        _ => None,
    }
}

fn numbers(full_version: &str) -> Vec<u64> {
    full_version.split(|c: char| !c.is_ascii_digit()).filter_map(|digits| digits.parse().ok()).collect()
}

/// Greater is better.
fn rank(java: &Java) -> (usize, u16, Vec<u64>) {
    let place = PREFERRED.iter().position(|v| *v == java.version);
    let preference = place.map_or(0, |place| PREFERRED.len() - place);
    (preference, java.version, numbers(&java.full_version))
}

fn list(paths: &[PathBuf]) -> String {
    let shown: Vec<String> = paths.iter().map(|p| p.display().to_string()).collect();
    shown.join(", ")
}

fn list_found(found: &[Found]) -> String {
    let mut text = String::new();
    for Found { home, why } in found {
        let comma = if text.is_empty() { "" } else { "; " };
        write!(text, "{comma}{}: {why}", home.display()).expect("writing to a String cannot fail");
    }
    text
}

#[cfg(test)]
#[allow(clippy::unwrap_used, clippy::panic)]
mod tests;
