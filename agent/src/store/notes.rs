//! Small JSON files in which the agent keeps what it found out about a store. They survive reboots, and each has one
//! writer at a time.

use super::state::StoreError;
use crate::host::files::{self, Doing};
use serde::{Serialize, de::DeserializeOwned};
use std::{
    fs, io,
    marker::PhantomData,
    path::{Path, PathBuf},
};

/// The folder of the notes, in an instance's folder or in the agent's state folder.
const FOLDER: &str = "notes";

/// The place of a note with a `T` in it.
#[derive(Debug)]
pub struct Note<T> {
    path: PathBuf,
    content: PhantomData<fn() -> T>,
}

impl<T: Serialize + DeserializeOwned> Note<T> {
    /// Returns the note `HOME/notes/NAME.json`.
    pub fn new(home: &Path, name: &str) -> Self {
        Self { path: home.join(FOLDER).join(format!("{name}.json")), content: PhantomData }
    }

    /// Returns whether the note is there, readable or not.
    pub fn exists(&self) -> bool {
        self.path.exists()
    }

    /// Returns the content; `None` if there is no note.
    ///
    /// # Errors
    /// The note cannot be read, or is damaged.
    pub fn read(&self) -> Result<Option<T>, StoreError> {
        let Some(bytes) = files::read(&self.path)? else { return Ok(None) };
        serde_json::from_slice(&bytes).map_err(|source| StoreError::Damaged { path: self.path.clone(), source })
    }

    /// Replaces the content. It is on disk when this returns.
    ///
    /// # Errors
    /// The note cannot be written.
    pub fn write(&self, content: &T) -> Result<(), StoreError> {
        let text = rocketmq_agent_domain::language::in_both(|| serde_json::to_vec(content));
        let text = text.map_err(|source| StoreError::Damaged { path: self.path.clone(), source })?;
        if let Some(folder) = self.path.parent().filter(|folder| !folder.is_dir()) {
            files::make_directory(folder, 0o755, None)?;
        }
        Ok(files::write_file(&self.path, &text, 0o644, None)?)
    }

    /// Deletes the note, if it is there.
    ///
    /// # Errors
    /// The note cannot be deleted.
    pub fn remove(&self) -> Result<(), StoreError> {
        match fs::remove_file(&self.path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                Err(files::failed(Doing::Remove, &self.path)(error).into())
            }
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_note_is_missing_whole_or_an_error() {
        let home = tempfile::tempdir().unwrap();
        let note = Note::<Vec<u64>>::new(home.path(), "ends");
        assert_eq!(note.read().unwrap(), None);
        note.write(&vec![7]).unwrap();
        assert_eq!(note.read().unwrap(), Some(vec![7]));
        fs::write(home.path().join("notes/ends.json"), "[7").unwrap();
        assert!(note.exists() && note.read().is_err());
        note.remove().unwrap();
        note.remove().unwrap();
        assert!(!note.exists());
    }
}
