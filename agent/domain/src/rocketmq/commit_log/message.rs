//! One message in a commit log. In: bytes that start with the message, and their offset. Out: whether the message is
//! whole.
//!
//! The layout is that of `MessageDecoder`. "Whole" means what `CommitLog.checkMessageAndReturnSize` accepts
//! (4.5-5.5.0): the lengths add up, and the body matches its CRC. Neither check covers the properties, where a power
//! loss can leave a blank page: see [`super::compare_tails`].

use crate::vocabulary::Timestamp;

/// Number of bytes that [`frame_size`] needs.
pub const HEADER: usize = 8;

pub(super) const MESSAGE_V1: u32 = 0xdaa3_20a7;
const MESSAGE_V2: u32 = 0xdaa3_20ab;
/// Marks the filler at the end of a file that has no room for the next message (`CommitLog.BLANK_MAGIC_CODE`).
pub(super) const BLANK: u32 = 0xcbd4_3194;
const BORN_HOST_IPV6: u32 = 0x10;
const STORE_HOST_IPV6: u32 = 0x20;

/// What the log has at an offset.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Frame {
    /// A whole message.
    Message {
        /// Length in bytes.
        size: u64,
        /// When the master stored it.
        stored_at: Timestamp,
    },
    /// The filler at the end of a file.
    Blank {
        /// Length in bytes.
        size: u64,
    },
    /// Nothing, or a part of a frame.
    Broken,
}

impl Frame {
    /// Returns the length in bytes; `None` for a broken frame.
    pub fn size(self) -> Option<u64> {
        match self {
            Frame::Message { size, .. } | Frame::Blank { size } => Some(size),
            Frame::Broken => None,
        }
    }

    /// Returns when a whole message was stored.
    pub fn stored_at(self) -> Option<Timestamp> {
        match self {
            Frame::Message { stored_at, .. } => Some(stored_at),
            Frame::Blank { .. } | Frame::Broken => None,
        }
    }
}

/// Returns the length that the first [`HEADER`] bytes state, if a message or a filler starts there and has at most
/// `room` bytes.
pub fn frame_size(header: &[u8], room: u64) -> Option<u64> {
    let mut fields = Fields(header);
    let (size, magic) = (u64::from(fields.u32()?), fields.u32()?);
    let fits = size >= HEADER as u64 && size <= room && [MESSAGE_V1, MESSAGE_V2, BLANK].contains(&magic);
    fits.then_some(size)
}

/// Returns the frame at `offset`. `bytes` may reach beyond the frame. A frame that reaches beyond `bytes` is broken.
pub fn frame(bytes: &[u8], offset: u64) -> Frame {
    let room = bytes.len() as u64;
    let mut fields = Fields(bytes);
    if let (Some(size), Some(BLANK)) = (fields.u32(), fields.u32()) {
        // 5.x writes only the head of a filler; the rest can have any content.
        return if size as usize >= HEADER { Frame::Blank { size: size.into() } } else { Frame::Broken };
    }
    let Some(size) = frame_size(bytes, room) else { return Frame::Broken };
    let whole = usize::try_from(size).ok().and_then(|size| bytes.get(..size));
    match whole.and_then(|whole| parts(whole, offset)) {
        Some((stored_at, _)) => Frame::Message { size, stored_at: Timestamp(stored_at) },
        None => Frame::Broken,
    }
}

/// Returns the store time and the body of a message, if the message is whole.
pub(super) fn parts(message: &[u8], offset: u64) -> Option<(u64, &[u8])> {
    let mut fields = Fields(message);
    fields.u32()?;
    let magic = fields.u32()?;
    let body_crc = fields.u32()?;
    let _queue_id_and_flag = fields.take(8)?;
    let _queue_offset = fields.u64()?;
    let physical_offset = fields.u64()?;
    let sys_flag = fields.u32()?;
    let _born_timestamp = fields.u64()?;
    let host = |flag: u32| if sys_flag & flag == 0 { 8 } else { 20 };
    fields.take(host(BORN_HOST_IPV6))?;
    let stored_at = fields.u64()?;
    fields.take(host(STORE_HOST_IPV6))?;
    let _reconsume_times = fields.u32()?;
    let _prepared_transaction_offset = fields.u64()?;
    let length = fields.u32()? as usize;
    let body = fields.take(length)?;
    let length = if magic == MESSAGE_V2 { fields.u16()? } else { fields.take(1)?[0].into() };
    fields.take(length.into())?;
    let length = fields.u16()?;
    fields.take(length.into())?;
    // `UtilAll.crc32` clears the sign bit.
    let has_body = body.is_empty() || crc32fast::hash(body) & 0x7fff_ffff == body_crc;
    (fields.0.is_empty() && physical_offset == offset && has_body).then_some((stored_at, body))
}

/// Reads big-endian fields one after the other.
struct Fields<'b>(&'b [u8]);

impl<'b> Fields<'b> {
    fn take(&mut self, length: usize) -> Option<&'b [u8]> {
        let (taken, rest) = self.0.split_at_checked(length)?;
        self.0 = rest;
        Some(taken)
    }

    fn u16(&mut self) -> Option<u16> {
        Some(u16::from_be_bytes(self.take(2)?.try_into().ok()?))
    }

    fn u32(&mut self) -> Option<u32> {
        Some(u32::from_be_bytes(self.take(4)?.try_into().ok()?))
    }

    fn u64(&mut self) -> Option<u64> {
        Some(u64::from_be_bytes(self.take(8)?.try_into().ok()?))
    }
}
