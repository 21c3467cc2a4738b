//! Reads what people hand to the agent: up to a limit, and whatever their editor made of it.

use crate::host::untrusted::paths;
use rocketmq_agent_domain::{
    cluster_file::LONGEST_FILE,
    vocabulary::{Saved, Size},
};
use std::{
    io::{self, Read},
    path::Path,
};

/// Returns the bytes of a file or a pipe, for [`rocketmq_agent_domain::cluster_file::saved`].
///
/// # Errors
/// It cannot be read, or is longer than [`LONGEST_FILE`].
pub fn bytes(path: &Path) -> io::Result<Vec<u8>> {
    up_to(paths::open(path)?, LONGEST_FILE)
}

/// Returns the text of a secret, a key or a token, with LF line ends and without a BOM.
///
/// # Errors
/// It cannot be read, or has more than `most` bytes.
pub fn text(from: impl Read, most: u64) -> io::Result<String> {
    Ok(Saved::decode(&up_to(from, most)?).text)
}

fn up_to(from: impl Read, most: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if from.take(most + 1).read_to_end(&mut bytes)? as u64 > most {
        let why = text!(
            "it is longer than the limit of {} (docs/reference/limits.md)",
            "它超过了 {} 的上限（见 docs/reference/limits.md）",
            Size(most)
        );
        return Err(io::Error::new(io::ErrorKind::FileTooLarge, why));
    }
    Ok(bytes)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn an_endless_file_is_refused_with_the_limit() {
        let said = bytes(Path::new("/dev/zero")).unwrap_err().to_string();
        assert!(said.starts_with("it is longer than the limit of 4 MiB"), "{said}");
        assert_eq!(text(&b"\xef\xbb\xbfkey\r\n"[..], 8).unwrap(), "key\n");
        assert!(text(&b"123456789"[..], 8).is_err());
    }
}
