//! A value that follows its files while the process runs: keys, tokens and certificates.
//!
//! The client of the key-value store can be built without this library, and compiles this file through a link. So it
//! uses only `std` and `tracing`.

use std::fmt::Display;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use std::{fs, thread};

/// The bytes of each file; `None` for one that cannot be read.
type Contents = Vec<Option<Vec<u8>>>;

/// A value that is loaded again when its files change. While they are broken, the last good value stays in use.
///
/// Its owner decides how often the files are looked at.
pub struct Reloadable<T> {
    /// Names the value in the log.
    what: &'static str,
    files: Vec<PathBuf>,
    value: Arc<T>,
    /// What `value` was loaded from; `None` if the files changed during the first load.
    loaded: Option<Contents>,
    /// The error of the last load, which is logged only once.
    failure: Option<String>,
}

impl<T> Reloadable<T> {
    /// Calls `load`, which reads `files`.
    ///
    /// # Errors
    /// That of `load`.
    pub fn open<E>(
        what: &'static str,
        files: Vec<PathBuf>,
        load: impl FnOnce() -> Result<T, E>,
    ) -> Result<Self, E> {
        let found = contents(&files);
        let value = Arc::new(load()?);
        let loaded = (found == contents(&files)).then_some(found);
        Ok(Self { what, files, value, loaded, failure: None })
    }

    /// Calls `load` again if the files have changed, or if it failed last time. Blocks.
    ///
    /// A file that is being written can be valid and incomplete. So the result counts only if the files stay the same
    /// for the time `settling`, and while they are loaded.
    pub fn reload<E: Display>(&mut self, settling: Duration, load: impl FnOnce() -> Result<T, E>) {
        self.reload_or_warn("stays as it was", settling, load);
    }

    /// As [`Reloadable::reload`], for an owner that tells the log another `consequence` of broken files.
    pub fn reload_or_warn<E: Display>(
        &mut self,
        consequence: &str,
        settling: Duration,
        load: impl FnOnce() -> Result<T, E>,
    ) {
        let found = contents(&self.files);
        if self.failure.is_none() && self.loaded.as_ref() == Some(&found) {
            return;
        }
        thread::sleep(settling);
        let result = load();
        if found != contents(&self.files) {
            return;
        }
        match result {
            Ok(value) => {
                (self.value, self.loaded, self.failure) = (Arc::new(value), Some(found), None);
                tracing::info!("{} is reloaded", self.what);
            }
            Err(error) => {
                let failure = Some(error.to_string());
                if failure != self.failure {
                    tracing::warn!("{} {consequence}: {error}", self.what);
                }
                self.failure = failure;
            }
        }
    }

    /// Returns the last good value.
    #[must_use]
    pub fn value(&self) -> Arc<T> {
        Arc::clone(&self.value)
    }

    /// Tells whether the last load failed, so that the value is older than its files.
    #[must_use]
    pub fn is_failing(&self) -> bool {
        self.failure.is_some()
    }
}

/// Reads the files. A pipe is left alone, because it can be read only once.
fn contents(files: &[PathBuf]) -> Contents {
    files.iter().map(|file| file.is_file().then(|| fs::read(file).ok()).flatten()).collect()
}
