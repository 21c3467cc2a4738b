//! Checks a commit log by the checksums and the framing of its messages, and finds where damage begins and ends.

use super::{Files, LogError, files::LONGEST_MESSAGE};
use rocketmq_agent_domain::{
    rocketmq::commit_log::{Frame, HEADER, frame, frame_size, frame_starts},
    scrub::{Damage, Kind},
    vocabulary::Timestamp,
};
use std::{ops::Range, time::Duration};

/// Bytes to read at once.
const READ: u64 = 1 << 20;
/// A step ends at the first message boundary after this many bytes.
const STEP: u64 = if cfg!(test) { 1500 } else { 4 << 20 };
/// How far behind the apparent end of a log messages are looked for, in bytes. Most of a new file is blank.
const HORIZON: u64 = 8 << 20;
/// More than the bytes of a message up to its own offset.
const HEAD: u64 = 64;
const PAGE: u64 = 4096;
/// A power loss leaves no blank page in messages that are this much older than the newest one.
const FLUSHED: Duration = Duration::from_secs(120);
/// A recovery begins in a file at most this much older than the newest message (`store::checkpoint`).
const RECOVERED: Duration = Duration::from_secs(300);
/// It reads at least this many files (`CommitLog.recoverNormally`, 4.x), and at most this many bytes (5.5.0).
const LAST_FILES: usize = 3;
const MOST_RECOVERED: u64 = 10 << 30;

/// What is known about a log beside its files.
#[derive(Debug, Clone, Copy, Default)]
pub struct Bounds {
    /// The length that the files should have, if that is known. Otherwise the longest file counts.
    pub file_size: Option<u64>,
    /// The end that its running broker reports.
    pub end: Option<u64>,
    /// The log of a slave may end in half a message.
    pub is_slave: bool,
}

/// A message boundary, and the last whole message before it.
#[derive(Debug, Clone, Copy, Default)]
pub struct Cursor {
    pub at: u64,
    pub before: Option<(u64, Frame)>,
}

impl Cursor {
    pub fn new(at: u64) -> Self {
        Self { at, before: None }
    }

    fn time(&self) -> Timestamp {
        self.before.and_then(|(_, frame)| frame.stored_at()).unwrap_or_default()
    }
}

/// Damage, and its place in the log.
#[derive(Debug, Clone)]
pub struct Flaw {
    pub damage: Damage,
    /// The last whole message before it.
    pub before: Option<(u64, Frame)>,
    /// No message follows it.
    pub is_tail: bool,
    /// A file is cut behind its last message, so it lacks only zeros.
    pub is_harmless: bool,
}

/// The result of one step.
#[derive(Debug, Default)]
pub struct Stretch {
    /// The whole frames that the step began with.
    pub frames: Vec<Range<u64>>,
    /// The damage behind them.
    pub flaw: Option<Flaw>,
    /// Where the next step begins.
    pub next: Cursor,
    /// The log ends here.
    pub is_last: bool,
}

impl Files {
    /// Returns the length that each file should have.
    pub fn full_size(&self, bounds: Bounds) -> u64 {
        let fits = |size: &u64| *size > 0 && self.files.iter().all(|(start, _)| start % size == 0);
        self.file_size().max(bounds.file_size.filter(fits).unwrap_or_default())
    }

    /// Returns the offsets that the files should cover.
    pub fn span(&self, bounds: Bounds) -> Range<u64> {
        self.min().unwrap_or_default()..self.files.last().map_or(0, |(start, _)| start + self.full_size(bounds))
    }

    /// Returns each offset at which a file ends too early or is missing. It reads no file.
    pub fn gaps(&self, bounds: Bounds) -> Vec<u64> {
        let (all, size) = (&self.files, self.full_size(bounds));
        let gap = |(index, (start, length)): (usize, &(u64, u64))| match all.get(index + 1) {
            Some((next, _)) => (start + length < *next).then_some(start + length),
            // The last file may be so new that it has no length yet.
            None => (1..size).contains(length).then_some(start + length),
        };
        all.iter().enumerate().filter_map(gap).collect()
    }

    /// Checks the next few megabytes, within one file. It continues at the first file if retention has deleted the
    /// cursor's.
    ///
    /// # Errors
    /// A file cannot be read.
    pub fn survey(&self, from: Cursor, bounds: Bounds) -> Result<Stretch, LogError> {
        let (size, span) = (self.full_size(bounds), self.span(bounds));
        let from = if from.at < span.start { Cursor::new(span.start) } else { from };
        let end = bounds.end.unwrap_or(u64::MAX);
        let (Some(start), true) = (self.start_of(from.at), size > 0 && from.at < span.end) else {
            return Ok(Stretch { next: from, is_last: true, ..Stretch::default() });
        };
        if from.at >= start + size {
            let damage = Damage::new(Kind::Missing, from.at..self.after(from.at).unwrap_or(span.end));
            let next = Cursor { at: damage.to, ..from };
            let flaw = Flaw { damage, before: from.before, is_tail: false, is_harmless: false };
            return Ok(Stretch { frames: Vec::new(), flaw: Some(flaw), next, is_last: false });
        }
        let file = start..start + size;
        let is_short = self.gaps(bounds).iter().any(|gap| file.contains(gap));
        // A broker whose file is cut may have gone on since it reported its end.
        let bounds = Bounds { end: bounds.end.filter(|_| !is_short), ..bounds };
        let limit = file.end.min(bounds.end.unwrap_or(u64::MAX));
        let (frames, next) = self.frames(from, limit, file.end)?;
        let mut stretch = Stretch { frames, flaw: None, next, is_last: !is_short && next.at >= end };
        if next.at < limit && next.at - from.at < STEP {
            stretch.flaw = self.flaw(next, &file, bounds, is_short)?;
            stretch.is_last = stretch.flaw.as_ref().is_none_or(|flaw| flaw.is_tail);
            stretch.next.at = stretch.flaw.as_ref().map_or(next.at, |flaw| flaw.damage.to);
        }
        Ok(stretch)
    }

    /// Returns the whole frames from a cursor on that end within `limit`, and the cursor behind them.
    fn frames(&self, from: Cursor, limit: u64, file_end: u64) -> Result<(Vec<Range<u64>>, Cursor), LogError> {
        let (mut frames, mut next) = (Vec::new(), from);
        let (mut buffer, mut begins) = (Vec::new(), from.at);
        while next.at < limit && next.at - from.at < STEP {
            let at = next.at;
            let mut found = frame(buffer.get((at - begins) as usize..).unwrap_or_default(), at);
            if found == Frame::Broken {
                let size = frame_size(&self.bytes(at..at + HEADER as u64)?, file_end - at);
                let wanted = size.filter(|size| *size <= LONGEST_MESSAGE).unwrap_or_default().max(READ);
                (buffer, begins) = (self.bytes(at..file_end.min(at + wanted))?, at);
                found = frame(&buffer, at);
            }
            match found {
                Frame::Message { size, .. } if at + size <= limit => {
                    next = Cursor { at: at + size, before: Some((at, found)) };
                }
                Frame::Blank { size } if at + size == file_end && file_end <= limit && self.room(at) == size => {
                    next.at = file_end;
                }
                _ => break,
            }
            frames.push(at..next.at);
        }
        Ok((frames, next))
    }

    /// Judges a place that has no whole frame. Returns `None` if the log simply ends there.
    fn flaw(&self, at: Cursor, file: &Range<u64>, bounds: Bounds, is_short: bool) -> Result<Option<Flaw>, LogError> {
        let is_sealed = match bounds.end {
            Some(end) => end >= file.end,
            None => self.has_data_after(file.start)?,
        };
        let flaw = |kind, to, is_tail| Flaw {
            damage: Damage::new(kind, at.at..to),
            before: at.before,
            is_tail,
            is_harmless: false,
        };
        let is_certain = is_sealed || bounds.end.is_some();
        let limit = file.end.min(bounds.end.unwrap_or(if is_sealed { u64::MAX } else { at.at + HORIZON }));
        // RocketMQ does not clear what it cuts off. Such remains are older than the messages that were written since.
        let continues = |found: Frame| is_certain || found.stored_at().is_some_and(|time| time >= at.time());
        if let Some((to, _)) = self.next_frame(at.at + 1..limit, file.end)?.filter(|(_, found)| continues(*found)) {
            return Ok(Some(flaw(Kind::Broken, to, false)));
        }
        let header = self.bytes(at.at..file.end.min(at.at + HEADER as u64))?;
        if is_short {
            let is_harmless = !is_sealed && header == [0; HEADER];
            return Ok(Some(Flaw { is_harmless, ..flaw(Kind::Cut, file.end, !is_sealed) }));
        }
        if is_sealed {
            return Ok(Some(flaw(Kind::Broken, file.end, false)));
        }
        let stated = frame_size(&header, file.end - at.at).map(|size| at.at + size);
        Ok(match (bounds.end, stated) {
            (Some(end), _) if end - at.at < HEADER as u64 => None,
            (Some(end), Some(stated)) if stated > end && bounds.is_slave => None,
            (Some(end), _) => Some(flaw(Kind::Broken, end, true)),
            // Half a message ends in zeros.
            (None, Some(stated)) if self.bytes(stated - 3..stated)? != [0; 3] => Some(flaw(Kind::Broken, stated, true)),
            (None, _) => None,
        })
    }

    fn has_data_after(&self, start: u64) -> Result<bool, LogError> {
        for (later, length) in self.files.iter().filter(|(later, _)| *later > start) {
            if self.bytes(*later..later + (*length).min(HEAD))?.iter().any(|byte| *byte != 0) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the first whole frame that begins in a range of one file.
    fn next_frame(&self, range: Range<u64>, file_end: u64) -> Result<Option<(u64, Frame)>, LogError> {
        let blank = vec![0; (READ + HEAD) as usize];
        for from in range.clone().step_by(READ as usize) {
            let bytes = self.bytes(from..file_end.min(from + READ + HEAD))?;
            let used = bytes.chunks(PAGE as usize).rposition(|page| !blank.starts_with(page));
            let Some(bytes) = used.map(|last| &bytes[..bytes.len().min((last + 1) * PAGE as usize + HEADER)]) else {
                continue;
            };
            for at in frame_starts(bytes, from, file_end).take_while(|at| *at < range.end) {
                let found = frame(&self.at(at)?, at);
                if found.size().is_some_and(|size| size <= self.room(at)) {
                    return Ok(Some((at, found)));
                }
            }
        }
        Ok(None)
    }

    /// Returns the damage that a broker would meet at its start: files that are cut or missing, and broken messages in
    /// the files that its recovery reads. With each comes whether a power loss can explain it.
    ///
    /// # Errors
    /// A file cannot be read.
    pub fn flaws_at_start(&self, bounds: Bounds) -> Result<Vec<(Flaw, bool)>, LogError> {
        let (size, end) = (self.full_size(bounds), self.span(bounds).end);
        let (mut flaws, mut newest, mut read_from) = (Vec::new(), Timestamp::default(), end);
        let (turn, mut proofs) = (self.turn_to_check(), self.proofs());
        for (count, (start, _)) in self.files.iter().rev().enumerate() {
            let (stamp, known) = (self.stamp(*start), flaws.len());
            let from = proofs.rest(*start, stamp);
            let cursor = self.check(from..start + size, bounds, &mut flaws)?;
            let last_whole = flaws.get(known).map_or(cursor.before, |first| first.before);
            // A running broker can write to its last file without changing that file's time.
            let is_final = bounds.end.is_none_or(|end| start + size <= end);
            if let Some((until, _)) = last_whole.filter(|_| from == *start && is_final) {
                proofs.add(*start, stamp, until);
            }
            newest = newest.max(cursor.time());
            read_from = *start;
            let first = frame(&self.at(*start)?, *start).stored_at();
            let is_old = first.is_some_and(|first| newest.since(first) > RECOVERED);
            if count + 1 >= LAST_FILES && (is_old || end - start >= MOST_RECOVERED) {
                break;
            }
        }
        proofs.write(turn);
        for gap in self.gaps(bounds) {
            let start = self.start_of(gap).unwrap_or(gap);
            if start < read_from {
                self.check(start..start + size, bounds, &mut flaws)?;
            }
            if self.after(start).is_some_and(|next| next > start + size) {
                self.check(start + size..start + size + 1, bounds, &mut flaws)?;
            }
        }
        flaws.sort_by_key(|flaw| flaw.damage.from);
        let judged = flaws.into_iter().map(|flaw| {
            let is_torn = flaw.is_tail || self.is_torn(&flaw, newest)?;
            Ok((flaw, is_torn))
        });
        judged.collect()
    }

    /// Adds the flaws of a range. Returns the cursor at its end.
    fn check(&self, range: Range<u64>, bounds: Bounds, flaws: &mut Vec<Flaw>) -> Result<Cursor, LogError> {
        let mut cursor = Cursor::new(range.start);
        while cursor.at < range.end {
            let stretch = self.survey(cursor, bounds)?;
            flaws.extend(stretch.flaw);
            cursor = stretch.next;
            if stretch.is_last {
                break;
            }
        }
        Ok(cursor)
    }

    /// Returns whether damage is recent, and has a page that ends in zeros.
    fn is_torn(&self, Flaw { damage, before, .. }: &Flaw, newest: Timestamp) -> Result<bool, LogError> {
        let behind = frame(&self.at(damage.to)?, damage.to).stored_at();
        let time = behind.or(before.and_then(|(_, frame)| frame.stored_at()));
        if damage.kind != Kind::Broken || time.is_some_and(|time| newest.since(time) > FLUSHED) {
            return Ok(false);
        }
        for page_end in ((damage.from / PAGE + 1) * PAGE..=damage.to).step_by(PAGE as usize) {
            if self.bytes(page_end - 1..page_end)? == [0] {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
