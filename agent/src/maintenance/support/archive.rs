//! The archive: texts without their secrets, in one folder, readable by its owner alone.

use crate::host::untrusted::paths;
use crate::host::{clock, untrusted};
use flate2::{Compression, read::GzDecoder, write::GzEncoder};
use rocketmq_agent_domain::{
    cluster_file::{Concealed, concealed, saved},
    vocabulary::Saved,
};
use rocketmq_agent_domain::{language::Text, vocabulary::blanked};
use std::{
    fs::File,
    io::{self, Read, Seek, SeekFrom, Write},
    path::{Component, Path, PathBuf},
};
use tar::{Builder, Header};

/// The longest text, in bytes. A cluster file that is gigabytes long by mistake must not fill the disk.
const LONGEST: u64 = 8 << 20;
/// The most that is unpacked of another host's archive, in bytes.
const LONGEST_UNPACKED: u64 = 512 << 20;
const MISSING: &str = "missing.txt";

/// An archive that is being written.
pub struct Archive {
    tar: Builder<GzEncoder<File>>,
    folder: String,
    /// What it should hold but does not, and why.
    lacks: Vec<Text>,
    /// Values of the cluster file that units, rendered files and logs must not give away, the longest first.
    concealed: Vec<String>,
}

impl Archive {
    /// Creates a new archive, which unpacks to `folder`.
    ///
    /// # Errors
    /// The file exists already, or cannot be created.
    pub fn create(path: &Path, folder: &str) -> io::Result<Self> {
        let file = paths::create_new(path, 0o600)?;
        Ok(Self::in_file(file, folder))
    }

    /// Begins an archive in a file or pipe that is open.
    pub fn in_file(file: File, folder: &str) -> Self {
        let tar = Builder::new(GzEncoder::new(file, Compression::default()));
        Self { tar, folder: folder.to_owned(), lacks: Vec::new(), concealed: Vec::new() }
    }

    /// Adds the texts of another host's archive below a folder. It takes nothing that would unpack elsewhere.
    pub fn add_archive(&mut self, folder: &str, packed: &[u8]) -> io::Result<()> {
        let mut archive = tar::Archive::new(GzDecoder::new(packed).take(LONGEST_UNPACKED));
        for entry in archive.entries()? {
            match entry.and_then(unpack) {
                Ok(Some((name, text))) => self.add(&format!("{folder}/{}", name.display()), &text)?,
                Ok(None) => {}
                Err(error) => {
                    self.lacks(folder, text!("its archive is damaged: {error}", "它的归档已损坏：{error}"));
                    break;
                }
            }
        }
        Ok(())
    }

    /// Adds a text without its secrets.
    ///
    /// # Errors
    /// The archive cannot be written. The other methods fail in the same way.
    pub fn add(&mut self, name: &str, text: &str) -> io::Result<()> {
        let text = self.concealed.iter().fold(blanked(text), |text, value| text.replace(value, "…"));
        let mut header = Header::new_gnu();
        header.set_size(text.len() as u64);
        header.set_mode(0o600);
        header.set_mtime(clock::now().0 / 1000);
        self.tar.append_data(&mut header, format!("{}/{name}", self.folder), text.as_bytes())
    }

    /// Adds a cluster file without the values that may be secret, and keeps them out of all later texts.
    pub fn add_cluster_file(&mut self, name: &str, bytes: &[u8]) -> io::Result<()> {
        let Concealed { text, values } = concealed(&saved(bytes).unwrap_or_else(|_| Saved::decode(bytes).text));
        // A shorter one would also match offsets and words.
        self.concealed.extend(values.into_iter().filter(|it| it.len() >= 6));
        self.concealed.sort_by_key(|it| std::cmp::Reverse(it.len()));
        self.add(name, &text)
    }

    /// Adds a file of this host.
    pub fn add_file(&mut self, name: &str, path: &Path) -> io::Result<()> {
        self.add_tail(name, path, LONGEST)
    }

    /// Adds the end of a file, at most `most` bytes.
    pub fn add_tail(&mut self, name: &str, path: &Path, most: u64) -> io::Result<()> {
        self.add_read(name, path, tail(path, most))
    }

    /// Adds what was read from a file, or notes why it could not be read.
    pub fn add_read(&mut self, name: &str, path: &Path, read: io::Result<String>) -> io::Result<()> {
        match read {
            Ok(text) => self.add(name, &text),
            Err(error) => {
                self.lacks(name, text!("cannot read {}: {error}", "无法读取 {}：{error}", path.display()));
                Ok(())
            }
        }
    }

    /// Notes what is missing, and why.
    pub fn lacks(&mut self, name: &str, why: impl Into<Text>) {
        let why = why.into();
        self.lacks.push(text!("{name}: {why}", "{name}：{why}"));
    }

    /// Finishes the archive. Returns what it lacks.
    pub fn finish(mut self) -> io::Result<Vec<Text>> {
        if !self.lacks.is_empty() {
            let lacks: String = self.lacks.iter().map(|lack| format!("{lack}\n")).collect();
            self.add(MISSING, &lacks)?;
        }
        let mut file = self.tar.into_inner()?.finish()?;
        if file.metadata()?.is_file() { file.sync_all() } else { file.flush() }?;
        Ok(self.lacks)
    }
}

/// Returns the name of an entry below the archive's folder, and its text. `None` unless it is a plain file there.
fn unpack(entry: tar::Entry<'_, impl Read>) -> io::Result<Option<(PathBuf, String)>> {
    let path = entry.path()?.into_owned();
    let name: PathBuf = path.components().skip(1).collect();
    let is_plain =
        entry.header().entry_type().is_file() && path.components().all(|it| matches!(it, Component::Normal(_)));
    if !is_plain || name.as_os_str().is_empty() {
        return Ok(None);
    }
    let mut bytes = Vec::new();
    entry.take(LONGEST).read_to_end(&mut bytes)?;
    Ok(Some((name, String::from_utf8_lossy(&bytes).into_owned())))
}

/// Returns the last bytes of a file, from the start of a line.
pub(super) fn tail(path: &Path, most: u64) -> io::Result<String> {
    let mut file = untrusted::file(path)?;
    let length = file.metadata()?.len();
    file.seek(SeekFrom::Start(length.saturating_sub(most)))?;
    let mut bytes = Vec::new();
    file.take(most).read_to_end(&mut bytes)?;
    let text = String::from_utf8_lossy(&bytes).into_owned();
    Ok(match text.split_once('\n') {
        Some((_, whole_lines)) if length > most => whole_lines.to_owned(),
        _ => text,
    })
}
