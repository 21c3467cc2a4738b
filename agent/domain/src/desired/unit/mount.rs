//! The unit that mounts a store of somebody's home into its instance's folder. A mount of the host, unlike `BindPaths=`,
//! works on systemd 219, and admission sees it too.

use super::{FIRST_LINE, UnitError, WANTED_BY, quoting::raw_path};
use std::path::Path;

/// Returns the name that systemd requires for a mount point (`unit_name_from_path`).
pub fn name(point: &Path) -> String {
    let sign = |(at, byte): (usize, u8)| match byte {
        b'/' => "-".to_owned(),
        _ if byte.is_ascii_alphanumeric() || byte == b'_' || byte == b'.' && at > 0 => char::from(byte).to_string(),
        _ => format!("\\x{byte:02x}"),
    };
    point.to_string_lossy().trim_matches('/').bytes().enumerate().map(sign).collect::<String>() + ".mount"
}

/// # Errors
/// systemd has no syntax for one of the paths.
pub fn render(point: &Path, source: &Path) -> Result<String, UnitError> {
    let (point, source) = (raw_path(point)?, raw_path(source)?);
    Ok(format!(
        "{FIRST_LINE}\n\n[Unit]\nDescription=RocketMQ data in {source}\n\n\
         [Mount]\nWhat={source}\nWhere={point}\nType=none\nOptions=bind,nofail\n\n[Install]\nWantedBy={WANTED_BY}\n"
    ))
}
