//! The one reader of /proc. Names are relative to it, such as `meminfo` or `1/comm`.

use std::{
    fmt::Display,
    fs::{self, File},
    io,
    path::PathBuf,
};

pub const OWN_PROGRAM: &str = "/proc/self/exe";

/// # Errors
/// The file is missing, its process has ended, or this account may not look; likewise in the next functions.
pub fn open(name: impl Display) -> io::Result<File> {
    File::open(format!("/proc/{name}"))
}

/// Names of programs and paths may have any bytes. Those that are no UTF-8 are replaced.
pub fn read(name: impl Display) -> io::Result<String> {
    let bytes = fs::read(format!("/proc/{name}"))?;
    Ok(String::from_utf8(bytes).unwrap_or_else(|error| String::from_utf8_lossy(error.as_bytes()).into_owned()))
}

pub fn link(name: impl Display) -> io::Result<PathBuf> {
    fs::read_link(format!("/proc/{name}"))
}

/// Returns the rest of the first line that begins with a key.
pub fn field<'t>(text: &'t str, key: &str) -> Option<&'t str> {
    text.lines().find_map(|line| line.strip_prefix(key)).map(str::trim)
}

/// Returns the first number behind a key in a file, such as `MemTotal:` in `meminfo`.
pub fn number(name: impl Display, key: &str) -> Option<u64> {
    field(&read(name).ok()?, key)?.split_whitespace().next()?.parse().ok()
}

/// Returns the entries of a folder whose names are numbers.
fn ids(folder: impl Display) -> io::Result<Vec<u32>> {
    let entries = fs::read_dir(format!("/proc/{folder}"))?;
    entries.filter_map(|entry| entry.map(|it| it.file_name().to_str()?.parse().ok()).transpose()).collect()
}

pub fn pids() -> io::Result<Vec<u32>> {
    ids("")
}

pub fn threads(pid: u32) -> io::Result<Vec<u32>> {
    ids(format_args!("{pid}/task"))
}

/// Returns the variables that a process was started with; none if they cannot be read.
pub fn environment(pid: u32) -> Vec<(String, String)> {
    let text = read(format_args!("{pid}/environ")).unwrap_or_default();
    text.split('\0').filter_map(|it| it.split_once('=')).map(|(name, value)| (name.into(), value.into())).collect()
}

/// Returns the open files of a process; none if it has ended, or belongs to another user.
pub fn open_files(pid: u32) -> impl Iterator<Item = OpenFile> {
    ids(format!("{pid}/fd")).unwrap_or_default().into_iter().filter_map(move |fd| OpenFile::at(pid, fd))
}

/// An open file of a process.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OpenFile {
    pub pid: u32,
    /// The file descriptor in that process.
    pub fd: u32,
    /// The link in /proc: a path, followed by ` (deleted)` if the file was deleted, or `socket:[inode]`.
    pub target: PathBuf,
}

impl OpenFile {
    fn at(pid: u32, fd: u32) -> Option<Self> {
        Some(Self { pid, fd, target: link(format_args!("{pid}/fd/{fd}")).ok()? })
    }

    /// Returns whether the descriptor still has this target.
    pub fn is_open(&self) -> bool {
        Self::at(self.pid, self.fd).as_ref() == Some(self)
    }

    /// Returns the file's metadata, even if it was deleted.
    ///
    /// # Errors
    /// The file was closed, or the process belongs to another user.
    pub fn metadata(&self) -> io::Result<fs::Metadata> {
        fs::metadata(format!("/proc/{}/fd/{}", self.pid, self.fd))
    }

    /// Returns the file's fdinfo: its flags and locks.
    ///
    /// # Errors
    /// The file was closed, or the process belongs to another user.
    pub fn info(&self) -> io::Result<String> {
        fs::read_to_string(format!("/proc/{}/fdinfo/{}", self.pid, self.fd))
    }
}

/// Returns the target of a descriptor that has a socket open.
pub fn socket(inode: u64) -> PathBuf {
    format!("socket:[{inode}]").into()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn this_process_is_found_with_its_figures_and_an_open_file() {
        let (pid, file) = (std::process::id(), tempfile::NamedTempFile::new().unwrap());
        assert!(pids().unwrap().contains(&pid) && threads(pid).unwrap().contains(&pid));
        assert_eq!(number("self/status", "Tgid:"), Some(pid.into()));
        assert!(number("meminfo", "SwapTotal:").is_some() && number("meminfo", "Nothing:").is_none());
        let found = open_files(pid).find(|it| it.target == file.path().canonicalize().unwrap()).unwrap();
        assert!(found.is_open());
        drop(file);
        assert!(!found.is_open());
    }
}
