//! The file of the control socket.

use crate::host::files::{self, FileError};
use std::{
    fs::{self, Permissions},
    io,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
};
use tokio::net::{UnixListener, UnixStream};

/// Why commands cannot reach this agent.
#[derive(Debug, thiserror::Error)]
pub enum SocketError {
    #[error(transparent)]
    Folder(#[from] FileError),
    #[error("{}", text!("cannot listen on {path}", "无法监听 {path}", path = path.display()))]
    Listen {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
}

/// Listens on the socket. Removes a socket that an earlier agent left.
///
/// # Errors
/// Another agent listens on it, or it cannot be created.
// The socket lies in a folder of root, in /run.
#[expect(clippy::disallowed_methods)]
pub async fn bind(path: &Path) -> Result<UnixListener, SocketError> {
    let failed = |source| SocketError::Listen { path: path.to_owned(), source };
    if let Some(folder) = path.parent()
        && !folder.exists()
    {
        files::make_directory(folder, 0o755, None)?;
    }
    if UnixStream::connect(path).await.is_ok() {
        return Err(failed(io::Error::new(
            io::ErrorKind::AddrInUse,
            text!("another agent listens on it", "另一个 agent 正在监听它"),
        )));
    }
    match fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(failed(error)),
        _ => {}
    }
    let listener = UnixListener::bind(path).map_err(failed)?;
    fs::set_permissions(path, Permissions::from_mode(0o600)).map_err(failed)?;
    Ok(listener)
}
