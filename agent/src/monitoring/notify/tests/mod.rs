#![allow(clippy::unwrap_used)]

mod dispatching;
mod programs;
mod services;
mod stand_ins;

use crate::{
    config::notify::{self, Receiver},
    host::files,
};
use std::path::{Path, PathBuf};

/// Writes a `notify.toml` into a folder.
fn write(folder: &Path, text: &str) -> PathBuf {
    let path = folder.join("notify.toml");
    files::write_file(&path, text.as_bytes(), 0o600, None).unwrap();
    path
}

fn receiver(text: &str) -> Receiver {
    notify::read(&write(tempfile::tempdir().unwrap().path(), text)).unwrap().remove(0)
}
