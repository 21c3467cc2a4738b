//! Damage inside a commit log: where whole frames begin again, whether two copies are of one message, and the frames
//! that stand in for lost ones.

use super::{
    Frame, HEADER, frame,
    message::{BLANK, MESSAGE_V1, parts},
};

/// Where a message has its own offset.
const OWN_OFFSET: usize = 28;
/// The length of a message from an IPv4 host, without body, topic and properties.
const EMPTY: u64 = 91;
/// The topic of a placeholder. It is short, because a placeholder must fit the shortest message.
const TOPIC: &[u8] = b"%";
/// `MessageSysFlag.TRANSACTION_ROLLBACK_TYPE`: a recovery puts such a message into no queue.
const ROLLED_BACK: u32 = 12;
/// The usual length of a placeholder. A recovery reads each one into the heap.
const PLACEHOLDER: u64 = 256 << 10;

/// Returns the checksum of a piece of a log.
pub fn checksum(bytes: &[u8]) -> u32 {
    crc32fast::hash(bytes)
}

/// Returns the offsets at which a frame may begin in `bytes`, which begin at `offset`: a message that names its own
/// offset, or a filler that reaches `file_end`.
pub fn frame_starts(bytes: &[u8], offset: u64, file_end: u64) -> impl Iterator<Item = u64> {
    let starts = bytes.windows(HEADER).zip(0..).filter(move |(header, index)| {
        let at = offset + *index as u64;
        match header[4] {
            0xda => bytes.get(index + OWN_OFFSET..index + OWN_OFFSET + 8) == Some(&at.to_be_bytes()[..]),
            0xcb => frame(header, at) == Frame::Blank { size: file_end.saturating_sub(at) },
            _ => false,
        }
    });
    starts.map(move |(_, index): (_, usize)| offset + index as u64)
}

/// Returns whether two whole messages at one offset are copies of one message, although they may differ in bytes that
/// no CRC covers. A client that sends again can put the same body at the same offset of another branch, but at another
/// time and into another place of a queue.
pub fn is_one_message(offset: u64, one: &[u8], other: &[u8]) -> bool {
    let (Some((one_at, one_body)), Some((other_at, other_body))) = (parts(one, offset), parts(other, offset)) else {
        return false;
    };
    let bits: u32 = one.iter().zip(other).map(|(one, other)| (one ^ other).count_ones()).sum();
    one.len() == other.len() && one_body == other_body && (one_at == other_at || bits == 1)
}

/// Returns whether a whole message is a placeholder. No broker stores a message at time 0.
pub fn is_placeholder(offset: u64, message: &[u8]) -> bool {
    parts(message, offset).is_some_and(|(stored_at, _)| stored_at == 0) && message.ends_with(&[1, TOPIC[0], 0, 0])
}

/// Returns whether `bytes` are whole messages and nothing else.
pub fn are_messages(offset: u64, bytes: &[u8]) -> bool {
    let mut done = 0;
    while let Frame::Message { size, .. } = frame(&bytes[done..], offset + done as u64) {
        done += size as usize;
    }
    done == bytes.len()
}

/// Returns the first of the frames that stand in for `length` lost bytes at `offset`, so that a recovery continues
/// behind them. For a filler it returns the header only. `None` if no frame is that short.
pub fn placeholder(offset: u64, length: u64, ends_file: bool) -> Option<Vec<u8>> {
    if ends_file {
        return Some([u32::try_from(length).ok().filter(|size| *size >= 8)?, BLANK].map(u32::to_be_bytes).concat());
    }
    let size = if length >= 2 * PLACEHOLDER { PLACEHOLDER } else { length };
    let body = vec![0; usize::try_from(size.checked_sub(EMPTY + TOPIC.len() as u64)?).ok()?];
    let head = [u32::try_from(size).ok()?, MESSAGE_V1, checksum(&body) & 0x7fff_ffff];
    let mut bytes = head.map(u32::to_be_bytes).concat();
    bytes.resize(OWN_OFFSET, 0);
    bytes.extend(offset.to_be_bytes());
    bytes.extend(ROLLED_BACK.to_be_bytes());
    // Times, hosts, the count of retries and the offset of a transaction.
    bytes.extend([0; 44]);
    bytes.extend(u32::try_from(body.len()).ok()?.to_be_bytes());
    bytes.extend(body);
    bytes.push(1);
    bytes.extend(TOPIC);
    bytes.extend([0; 2]);
    Some(bytes)
}
