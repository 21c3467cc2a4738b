//! Files with a checksum. The first line is `rocketmq-agent ledger 1 SHA256`, followed by the body. A file with a
//! single wrong bit is rejected.

use rocketmq_agent_domain::register::{
    Entry, Seats,
    document::{Document, DocumentHash},
};

const FIRST_LINE: &str = "rocketmq-agent ledger 1 ";

/// Returns the content of a file with this body.
pub(super) fn seal(body: &str) -> String {
    format!("{FIRST_LINE}{}\n{body}", DocumentHash::digest(body.as_bytes()))
}

/// Returns the body of a file, or None if the file is damaged.
pub(super) fn open(file: &[u8]) -> Option<&str> {
    let (first, body) = str::from_utf8(file).ok()?.split_once('\n')?;
    let expected: DocumentHash = first.strip_prefix(FIRST_LINE)?.parse().ok()?;
    (DocumentHash::digest(body.as_bytes()) == expected).then_some(body)
}

/// Encodes an entry so that people can read it too: the voters on one line, then the document's file unchanged.
pub(super) fn write_entry(entry: &Entry) -> Result<String, serde_json::Error> {
    Ok(format!("{}\n{}", serde_json::to_string(entry.seats())?, entry.document()))
}

pub(super) fn read_entry(body: &str) -> Option<Entry> {
    let (seats, document) = body.split_once('\n')?;
    let seats: Seats = serde_json::from_str(seats).ok()?;
    Entry::new(Document::read(document).ok()?, seats).ok()
}
