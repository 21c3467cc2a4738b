//! Installs one RocketMQ version into `<base>/dist/<version>/`, completely or not at all.
//!
//! The source is a directory, zip, tar.gz or URL, with an optional checksum. The agent unpacks it beside its final
//! place, checks it, syncs it to disk and then renames it. A lock keeps other agents out. An installed version is never
//! modified.
//!
//! ```text
//! URL ─download→ archive ─checksum→ archive | directory → Tree (<into>/.<version>.partial-<pid>) ─layout→ rename
//! ```

use crate::host::untrusted::paths;
use rocketmq_agent_domain::language::Text;
mod archive;
mod checksum;
mod directory;
mod download;
mod error;
mod jar;
mod layout;
mod lock;
mod name;
mod survey;
#[cfg(test)]
#[allow(clippy::unwrap_used, clippy::panic)]
mod tests;
mod tree;

pub use checksum::sha256;
pub use download::discard;
pub use error::{DistributionError, Refusal};
pub use jar::{WantedJar, ensure_jar};
pub use layout::{distrust, installed};
pub use survey::survey;

use error::open_error;
use std::fmt;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use tree::Tree;

/// Where a distribution is taken from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DistributionSource {
    /// An unpacked distribution. It is copied.
    Directory(PathBuf),
    /// A zip or tar.gz. The content decides which.
    Archive(PathBuf),
    /// An http or https address of a zip or tar.gz.
    Url(String),
}

impl DistributionSource {
    /// Interprets the text in the cluster file. It is an address if it starts with `http://` or `https://`. Otherwise
    /// it is a directory if one with this name exists on this host, or else an archive.
    pub fn parse(text: &str) -> Self {
        let begins = |scheme: &str| text.get(..scheme.len()).is_some_and(|start| start.eq_ignore_ascii_case(scheme));
        if begins("http://") || begins("https://") {
            Self::Url(text.to_owned())
        } else if Path::new(text).is_dir() {
            Self::Directory(text.into())
        } else {
            Self::Archive(text.into())
        }
    }
}

/// A distribution to install.
#[derive(Debug, Clone)]
pub struct Wanted {
    /// RocketMQ's version as in its jar names: `5.5.0`.
    pub version: String,
    /// Where to install it from if it is missing.
    pub source: DistributionSource,
    /// SHA-512 of the archive in hexadecimal. Required for plain http, an error for a directory.
    pub sha512: Option<String>,
    /// The dist folder, `<base>/dist`. Created if missing.
    pub into: PathBuf,
}

/// What [`ensure`] is doing. Numbers never decrease within one kind, except when a download has to start over.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Progress {
    /// Another agent is working in this dist folder; this one waits.
    Waiting,
    /// Downloading the archive.
    Downloading {
        /// Bytes received so far, including earlier attempts.
        done: u64,
        /// Size of the archive in bytes, if the server reports it.
        total: Option<u64>,
    },
    /// The transfer broke off; the next attempt continues it.
    Retrying {
        /// Number of the attempt that failed, from 1.
        attempt: usize,
        why: Text,
    },
    /// Reading the archive to verify its checksum.
    Verifying {
        /// Bytes read.
        done: u64,
        /// Size of the archive in bytes.
        total: u64,
    },
    /// Writing the unpacked files.
    Unpacking {
        /// Bytes written. The total is not known in advance.
        bytes: u64,
    },
}

impl fmt::Display for Progress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mib = |bytes: &u64| bytes >> 20;
        match self {
            Progress::Waiting => {
                text!("waiting for another agent on the same folder", "等待使用同一目录的另一个 agent")
            }
            Progress::Downloading { done, total: Some(total) } if *total > 0 => {
                text!("fetched {} % of {} MiB", "已下载 {} %，共 {} MiB", done * 100 / total, mib(total))
            }
            Progress::Downloading { done, .. } => text!("fetched {} MiB", "已下载 {} MiB", mib(done)),
            Progress::Retrying { attempt, why } => {
                text!("attempt {attempt} broke off ({why})", "第 {attempt} 次尝试中断（{why}）")
            }
            Progress::Verifying { done, total } => {
                text!("checked {} of {} MiB", "已核对 {} MiB，共 {} MiB", mib(done), mib(total))
            }
            Progress::Unpacking { bytes } => text!("unpacked {} MiB", "已解开 {} MiB", mib(bytes)),
        }
        .fmt(f)
    }
}

/// Size limits. A real release has about 300 entries and 110 MB (RocketMQ 5.5.0).
#[derive(Debug, Clone)]
struct Limits {
    entries: usize,
    /// Limit in bytes, for the archive and for its unpacked content.
    bytes: u64,
    /// Largest ratio of unpacked to packed size.
    ratio: u64,
}

impl Default for Limits {
    fn default() -> Self {
        Self { entries: 20_000, bytes: 2 << 30, ratio: 100 }
    }
}

/// Receives progress from the async part and from the unpacking thread.
type Report = Arc<dyn Fn(Progress) + Send + Sync>;

/// Installs the wanted version if it is missing, and returns its folder `<into>/<version>`, which holds `lib/`.
///
/// After a failure only a partial download remains, and the next call continues it. Dropping the future stops a
/// download. Unpacking runs in its own thread and always finishes.
///
/// # Errors
/// See [`DistributionError`]. After an error, an installed version is unchanged.
pub async fn ensure(
    wanted: &Wanted,
    progress: impl Fn(Progress) + Send + 'static,
) -> Result<PathBuf, DistributionError> {
    ensure_within(wanted, progress, Limits::default(), download::Patience::default()).await
}

/// Fetches a file from an address by a client that decides whom to believe. What came of an earlier attempt is continued.
/// The content is for the caller to check; [`discard`] forgets it.
///
/// # Errors
/// See [`DistributionError`]; what has come is kept for the next attempt.
pub async fn fetch(
    client: &reqwest::Client,
    url: &str,
    file: &Path,
    progress: impl Fn(Progress) + Send + 'static,
) -> Result<(), DistributionError> {
    let progress = Mutex::new(progress);
    let report: Report = Arc::new(move |p| (progress.lock().unwrap_or_else(PoisonError::into_inner))(p));
    let limit = Limits::default().bytes;
    let download = download::Download { url, file: file.to_owned(), has_checksum: true, limit };
    download.fetch_by(client, &download::Patience::default(), &report).await.map(drop)
}

async fn ensure_within(
    wanted: &Wanted,
    progress: impl Fn(Progress) + Send + 'static,
    limits: Limits,
    patience: download::Patience,
) -> Result<PathBuf, DistributionError> {
    let sha512 = check(wanted)?;
    if let Some(folder) = installed(&wanted.into, &wanted.version) {
        return Ok(folder);
    }
    // A mutex, because callers with a channel or a Cell cannot satisfy a Sync bound.
    let progress = Mutex::new(progress);
    let report: Report = Arc::new(move |p| {
        (progress.lock().unwrap_or_else(PoisonError::into_inner))(p);
    });
    let lock = lock::take(&wanted.into, &report).await?;
    if let Some(folder) = installed(&wanted.into, &wanted.version) {
        return Ok(folder);
    }
    let downloaded = match &wanted.source {
        DistributionSource::Url(url) => {
            let download = download::Download {
                url,
                file: download::file(&wanted.into, &wanted.version),
                has_checksum: sha512.is_some(),
                limit: limits.bytes,
            };
            Some(download.fetch(&patience, &report).await?)
        }
        DistributionSource::Directory(_) | DistributionSource::Archive(_) => None,
    };
    let wanted = wanted.clone();
    let work = move || {
        // The thread holds the lock, because it continues after the future is dropped.
        let _lock = lock;
        let result = install(&wanted, downloaded.as_deref(), sha512.as_deref(), &limits, &*report);
        if let Some(file) = downloaded.filter(|_| !is_ours(&result)) {
            download::discard(&file);
        }
        result
    };
    tokio::task::spawn_blocking(work).await.map_err(|source| DistributionError::Interrupted { source })?
}

/// Whether the cause of a failure is this host's disk. Then the download is good and can be used again.
fn is_ours(result: &Result<PathBuf, DistributionError>) -> bool {
    use DistributionError::{DiskFull, Unreadable, Write};
    matches!(result, Err(DiskFull { .. } | Write { .. } | Unreadable { .. }))
}

/// Validates the request without any I/O. Returns the checksum in lower case.
fn check(wanted: &Wanted) -> Result<Option<String>, DistributionError> {
    if !name::is_version(&wanted.version) {
        return Err(DistributionError::Version { version: wanted.version.clone() });
    }
    let sha512 = wanted.sha512.as_deref().map(|sum| checksum::parse(sum, 128)).transpose()?;
    match (&wanted.source, &sha512) {
        (DistributionSource::Directory(path), Some(_)) => {
            Err(DistributionError::ChecksumOfDirectory { path: path.clone() })
        }
        _ => Ok(sha512),
    }
}

/// Unpacks, checks and renames the distribution. Runs in its own thread, under the lock.
fn install(
    wanted: &Wanted,
    downloaded: Option<&Path>,
    sha512: Option<&str>,
    limits: &Limits,
    progress: &dyn Fn(Progress),
) -> Result<PathBuf, DistributionError> {
    layout::clear_leftovers(&wanted.into)?;
    let partial = layout::Partial::new(&wanted.into, &wanted.version)?;
    let origin = match (&wanted.source, downloaded) {
        (DistributionSource::Directory(from), _) => {
            let mut tree = Tree::new(from, partial.path(), limits, None, progress);
            directory::copy(from, &wanted.into, &mut tree)?;
            tree.finish()?;
            from.display().to_string()
        }
        (DistributionSource::Archive(path), _) => {
            unpack(path, partial.path(), sha512, limits, progress)?;
            path.display().to_string()
        }
        (DistributionSource::Url(url), file) => {
            let file = file.expect("a URL has been downloaded before");
            unpack(file, partial.path(), sha512, limits, progress)?;
            download::shown(url)
        }
    };
    let top = layout::check(partial.path(), &wanted.version, &origin)?;
    partial.put_in_place(&top)
}

fn unpack(
    path: &Path,
    into: &Path,
    sha512: Option<&str>,
    limits: &Limits,
    progress: &dyn Fn(Progress),
) -> Result<(), DistributionError> {
    let (file, length) = verified(path, sha512, limits, progress)?;
    let mut tree = Tree::new(path, into, limits, Some(length), progress);
    archive::unpack(path, file, &mut tree, limits)?;
    tree.finish()
}

/// Opens an archive and checks its checksum. Returns it with its length.
fn verified(
    path: &Path,
    sha512: Option<&str>,
    limits: &Limits,
    progress: &dyn Fn(Progress),
) -> Result<(File, u64), DistributionError> {
    // Opening a pipe would hang, and opening a directory would fail late. So check the type first.
    let kind = fs::metadata(path).map_err(|e| open_error(path, e))?;
    if !kind.is_file() {
        let source = std::io::Error::other("it is not a regular file");
        return Err(open_error(path, source));
    }
    let mut file = paths::open(path).map_err(|e| open_error(path, e))?;
    if kind.len() > limits.bytes {
        return Err(DistributionError::TooBig {
            origin: path.display().to_string(),
            limit: text!("{} bytes", "{} 字节", limits.bytes),
        });
    }
    // The same open file for both steps, so that the unpacked bytes are the verified bytes.
    if let Some(expected) = sha512 {
        checksum::verify(path, &mut file, expected, progress)?;
    }
    Ok((file, kind.len()))
}
