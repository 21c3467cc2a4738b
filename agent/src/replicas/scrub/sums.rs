//! Checksums of a commit log from the time when its bytes were new. They lie in root's folder `log-sums` of an
//! instance, in one file for each [`SPAN`] of the log. A record has 16 bytes: offset, length and checksum.

use crate::{
    host::files::{self, Doing, FileError},
    store::commit_log::{LocalLog, LogError},
};
use rocketmq_agent_domain::rocketmq::commit_log::{checksum, chunks};
use std::{
    fs,
    ops::Range,
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

/// The bytes of a log that one file covers: a multiple of the longest piece.
const SPAN: u64 = 64 << 20;
const RECORD: usize = 16;

/// A piece of a log, and its checksum.
pub(super) type Sum = (Range<u64>, u32);

#[derive(Debug, Clone)]
pub(super) struct Sums(PathBuf);

impl Sums {
    pub fn new(home: &Path) -> Self {
        Self(home.join("log-sums"))
    }

    fn numbers(&self) -> Vec<u64> {
        files::entries(&self.0).unwrap_or_default().iter().filter_map(|name| name.parse().ok()).collect()
    }

    fn read(&self, number: u64) -> Vec<Sum> {
        let bytes = files::read(&self.0.join(number.to_string())).ok().flatten().unwrap_or_default();
        let sum = |record: &[u8; RECORD]| {
            let record = u128::from_be_bytes(*record);
            let from = (record >> 64) as u64;
            (from..from.saturating_add(u64::from((record >> 32) as u32)), record as u32)
        };
        // A power loss can leave any bytes in a file.
        let is_piece = |(range, _): &Sum| range.start / SPAN == number && chunks(range.clone()).take(2).count() == 1;
        bytes.as_chunks().0.iter().map(sum).filter(is_piece).collect()
    }

    /// Returns the end of the piece that was recorded last.
    pub fn end(&self) -> Option<u64> {
        Some(self.read(self.numbers().into_iter().max()?).last()?.0.end)
    }

    /// Returns the sums of the pieces that overlap a range.
    pub fn of(&self, range: &Range<u64>) -> Vec<Sum> {
        let all = (range.start / SPAN..=range.end / SPAN).flat_map(|number| self.read(number));
        all.filter(|(piece, _)| piece.start < range.end && range.start < piece.end).collect()
    }

    /// Records the sums of a range of a log. They are on disk when it returns.
    pub async fn record(&self, log: &LocalLog, range: Range<u64>) -> anyhow::Result<()> {
        let sums = log.with(move |files| {
            let sum = |piece: Range<u64>| {
                let bytes = files.bytes(piece.clone())?;
                Ok((piece.start..piece.start + bytes.len() as u64, checksum(&bytes)))
            };
            chunks(range).map(sum).collect::<Result<Vec<Sum>, LogError>>()
        });
        let (sums, this) = (sums.await?, self.clone());
        Ok(tokio::task::spawn_blocking(move || this.append(&sums)).await??)
    }

    fn append(&self, sums: &[Sum]) -> Result<(), FileError> {
        if !self.0.is_dir() {
            files::make_directory(&self.0, 0o700, None)?;
        }
        for part in sums.chunk_by(|one, other| one.0.start / SPAN == other.0.start / SPAN) {
            let path = self.0.join((part[0].0.start / SPAN).to_string());
            let record = |(piece, sum): &Sum| {
                (u128::from(piece.start) << 64 | u128::from(piece.end - piece.start) << 32 | u128::from(*sum))
                    .to_be_bytes()
            };
            let file = files::open_private(&path)?;
            let appended = || {
                let end = file.metadata()?.len() / RECORD as u64 * RECORD as u64;
                file.write_all_at(&part.iter().flat_map(record).collect::<Vec<u8>>(), end)?;
                file.sync_data()
            };
            appended().map_err(files::failed(Doing::Write, &path))?;
        }
        Ok(())
    }

    /// Deletes the sums of what lies outside the log's files.
    pub fn keep_within(&self, files: &Range<u64>) {
        for number in self.numbers().into_iter().filter(|it| !(files.start / SPAN..=files.end / SPAN).contains(it)) {
            // A file that stays is deleted the next time.
            let _ = fs::remove_file(self.0.join(number.to_string()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_checksums_of_42e761c6_open_whole() {
        let home = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/released/42e761c6/state/vm1/rocketmq/broker-a");
        assert_eq!(Sums::new(Path::new(home)).of(&(0..SPAN)), [(0..1480, 0xf2e5e390)]);
    }
}
