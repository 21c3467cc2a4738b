//! Encodes and decodes the frames of the remoting protocol. The format is the same from RocketMQ 4.5 to 5.5.0
//! (`RemotingCommand.java`), big-endian:
//!
//! ```text
//! u32 length of the rest | u8 serialize type | u24 header length | header | body
//! ```
//!
//! The agent writes JSON headers, which every version accepts. It reads JSON and binary (ROCKETMQ) headers: 4.9 answers
//! in the type of the request, the others always in JSON. So each frame is parsed by its own type. This module uses no
//! sockets.

use std::{collections::BTreeMap, io, mem::size_of};

use bytes::{Buf, BufMut, Bytes, BytesMut};
use serde::{Deserialize, Serialize};
use tokio_util::codec::{Decoder, Encoder};

use super::json;

/// Longest frame that RocketMQ accepts, in bytes without the length field (`NettyDecoder`, frameMaxLength).
pub const DEFAULT_FRAME_LIMIT: usize = 16 << 20;
/// Longest answer that the agent reads, in bytes. A broker sends a table in one frame of any length.
pub const LARGEST_FRAME_LIMIT: usize = 64 << 20;

const JSON: u8 = 0;
const ROCKETMQ: u8 = 1;
const RESPONSE_FLAG: i32 = 1;
const HEADER_LIMIT: usize = 0xff_ffff;
/// Buffers above this size are released after a frame, so that an idle connection does not keep the memory of a large
/// answer.
const KEPT_BUFFER: usize = 64 << 10;

/// A request or an answer, independent of its serialize type.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RemotingCommand {
    /// The request code, or the response code of an answer.
    pub code: i32,
    /// The sender's `MQVersion` ordinal. Most requests of this agent have 0, which every version accepts.
    pub version: i32,
    /// The request's id, repeated in its answer.
    pub opaque: i32,
    /// Bit 0: this is an answer. Bit 1: the sender expects no answer.
    pub flag: i32,
    /// The peer's explanation in words. It may be "not set any response code" even on success, so only `code` counts.
    pub remark: Option<String>,
    /// The parameters of the request or answer.
    pub ext_fields: BTreeMap<String, String>,
    pub body: Bytes,
}

impl RemotingCommand {
    /// Whether this is an answer and not a request.
    pub fn is_response(&self) -> bool {
        self.flag & RESPONSE_FLAG != 0
    }
}

/// Encodes and decodes frames up to a size limit.
#[derive(Debug, Clone)]
pub struct FrameCodec {
    limit: usize,
}

impl Default for FrameCodec {
    fn default() -> Self {
        Self::with_limit(DEFAULT_FRAME_LIMIT)
    }
}

impl FrameCodec {
    /// Creates a codec for frames of up to `limit` bytes, at most [`LARGEST_FRAME_LIMIT`].
    pub fn with_limit(limit: usize) -> Self {
        Self { limit: limit.min(LARGEST_FRAME_LIMIT) }
    }
}

/// Why bytes cannot be decoded, or a command cannot be encoded.
#[derive(Debug, thiserror::Error)]
pub enum FrameError {
    /// The underlying stream failed, or ended within a frame.
    #[error("{}", text!("the connection broke while reading", "读取时连接断了"))]
    Io(#[from] io::Error),
    /// The frame is longer than allowed or shorter than 4 bytes. Text such as HTTP also fails here.
    #[error("{}", text!("the frame has {length} bytes; 4 to {limit} are allowed", "帧有 {length} 字节，而只允许 4 到 {limit} 字节"))]
    Length {
        /// The frame's length without the length field, in bytes.
        length: usize,
        limit: usize,
    },
    /// The header is longer than the frame or, when encoding, than its length field can express.
    #[error("{}", text!("the header has {length} bytes; at most {limit} are possible", "帧头有 {length} 字节，而最多只能有 {limit} 字节"))]
    HeaderLength {
        length: usize,
        /// The longest possible header, in bytes.
        limit: usize,
    },
    /// The serialize type is neither JSON (0) nor ROCKETMQ (1).
    #[error("{}", text!("unknown serialize type {_0}", "不认识的序列化类型 {_0}"))]
    SerializeType(u8),
    /// The header is not a command in JSON.
    #[error("{}", text!("the JSON header cannot be read", "无法读取 JSON 头"))]
    JsonHeader(#[source] serde_json::Error),
    /// The binary header ends too early or contains an impossible length.
    #[error("{}", text!("the binary header is damaged at field {_0}", "二进制帧头在 {_0} 处损坏"))]
    BinaryHeader(&'static str),
}

impl Decoder for FrameCodec {
    type Item = RemotingCommand;
    type Error = FrameError;

    /// Removes one frame from the front of `src`. Returns None while the frame is incomplete.
    fn decode(&mut self, src: &mut BytesMut) -> Result<Option<RemotingCommand>, FrameError> {
        let Some(length) = src.first_chunk().copied().map(u32::from_be_bytes) else {
            return Ok(None);
        };
        let length = length as usize;
        let limit = self.limit;
        if length < size_of::<u32>() || length > limit {
            return Err(FrameError::Length { length, limit });
        }
        if src.len() < size_of::<u32>() + length {
            // Reserve nothing: a claimed length counts only when the bytes have arrived.
            return Ok(None);
        }
        src.advance(size_of::<u32>());
        let frame = src.split_to(length).freeze();
        if length > KEPT_BUFFER {
            let mut fresh = BytesMut::with_capacity(src.len().max(8 << 10));
            fresh.extend_from_slice(src);
            *src = fresh;
        }
        parse(frame).map(Some)
    }
}

/// Parses a whole frame without its length field. It must have at least 4 bytes.
fn parse(mut frame: Bytes) -> Result<RemotingCommand, FrameError> {
    let serialize_type = frame.get_u8();
    let header_length = frame.get_uint(3) as usize;
    if header_length > frame.len() {
        return Err(FrameError::HeaderLength { length: header_length, limit: frame.len() });
    }
    let header = frame.split_to(header_length);
    let mut command = match serialize_type {
        JSON => json::from_slice::<JsonHeader>(&header).map_err(FrameError::JsonHeader)?.into(),
        ROCKETMQ => parse_binary_header(header)?,
        other => return Err(FrameError::SerializeType(other)),
    };
    command.body = frame;
    Ok(command)
}

/// A JSON header. This agent does not need `language` and `serializeTypeCurrentRPC`.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct JsonHeader {
    code: i32,
    #[serde(default)]
    version: i32,
    #[serde(default)]
    opaque: i32,
    #[serde(default)]
    flag: i32,
    #[serde(default)]
    remark: Option<String>,
    #[serde(default, deserialize_with = "json::texts")]
    ext_fields: BTreeMap<String, String>,
}

impl From<JsonHeader> for RemotingCommand {
    fn from(header: JsonHeader) -> Self {
        Self {
            code: header.code,
            version: header.version,
            opaque: header.opaque,
            flag: header.flag,
            remark: header.remark,
            ext_fields: header.ext_fields,
            body: Bytes::new(),
        }
    }
}

/// Parses a binary header (`RocketMQSerializable.java`): i16 code, u8 language, i16 version, i32 opaque, i32 flag, the
/// remark with an i32 length, then the fields with an i32 total length. Each field is a key with an i16 length and a
/// value with an i32 length.
fn parse_binary_header(mut header: Bytes) -> Result<RemotingCommand, FrameError> {
    use FrameError::BinaryHeader as Broken;
    let mut command = RemotingCommand {
        code: header.try_get_i16().map_err(|_| Broken("code"))?.into(),
        ..RemotingCommand::default()
    };
    header.try_get_u8().map_err(|_| Broken("language"))?;
    command.version = header.try_get_i16().map_err(|_| Broken("version"))?.into();
    command.opaque = header.try_get_i32().map_err(|_| Broken("opaque"))?;
    command.flag = header.try_get_i32().map_err(|_| Broken("flag"))?;
    let length = header.try_get_i32().ok();
    let remark = take(&mut header, length).ok_or(Broken("remark"))?;
    command.remark = (!remark.is_empty()).then(|| text(&remark));
    let length = header.try_get_i32().ok();
    let mut fields = take(&mut header, length).ok_or(Broken("extFields"))?;
    while fields.has_remaining() {
        let length = fields.try_get_i16().ok().map(i32::from);
        let key = take(&mut fields, length).ok_or(Broken("key"))?;
        let length = fields.try_get_i32().ok();
        let value = take(&mut fields, length).ok_or(Broken("value"))?;
        command.ext_fields.insert(text(&key), text(&value));
    }
    Ok(command)
}

/// Takes the next `length` bytes. Returns None if there are fewer, or if the length is negative or missing.
fn take(from: &mut Bytes, length: Option<i32>) -> Option<Bytes> {
    let length = usize::try_from(length?).ok()?;
    (length <= from.len()).then(|| from.split_to(length))
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

impl Encoder<&RemotingCommand> for FrameCodec {
    type Error = FrameError;

    /// Appends the command with a JSON header. Appends nothing on error.
    fn encode(&mut self, command: &RemotingCommand, dst: &mut BytesMut) -> Result<(), FrameError> {
        #[derive(Serialize)]
        #[serde(rename_all = "camelCase")]
        struct Header<'a> {
            code: i32,
            // RocketMQ accepts unknown words too, but OTHER is in every version's LanguageCode.
            language: &'static str,
            version: i32,
            opaque: i32,
            flag: i32,
            #[serde(skip_serializing_if = "Option::is_none")]
            remark: Option<&'a str>,
            #[serde(skip_serializing_if = "BTreeMap::is_empty")]
            ext_fields: &'a BTreeMap<String, String>,
            #[serde(rename = "serializeTypeCurrentRPC")]
            serialize_type: &'static str,
        }
        let header = serde_json::to_vec(&Header {
            code: command.code,
            language: "OTHER",
            version: command.version,
            opaque: command.opaque,
            flag: command.flag,
            remark: command.remark.as_deref(),
            ext_fields: &command.ext_fields,
            serialize_type: "JSON",
        })
        .map_err(FrameError::JsonHeader)?;
        if header.len() > HEADER_LIMIT {
            return Err(FrameError::HeaderLength { length: header.len(), limit: HEADER_LIMIT });
        }
        let length = size_of::<u32>() + header.len() + command.body.len();
        let limit = self.limit;
        if length > limit {
            return Err(FrameError::Length { length, limit });
        }
        dst.reserve(size_of::<u32>() + length);
        dst.put_uint(length as u64, 4);
        dst.put_u8(JSON);
        dst.put_uint(header.len() as u64, 3);
        dst.put_slice(&header);
        dst.put_slice(&command.body);
        Ok(())
    }
}

#[cfg(test)]
mod tests;
