//! A small file that may change while the process runs.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use super::TrustError;
use crate::digest::Digest;

/// A file that is read at each use, and parsed if it has changed. While it is broken, its last good content applies.
pub(super) struct Reread<T> {
    what: &'static str,
    path: PathBuf,
    parse: fn(&str) -> Result<T, String>,
    /// The last good content, and the digest of the last text; `None` if the file could not be read.
    last: Mutex<Option<(Arc<T>, Option<Digest>)>>,
}

impl<T> Reread<T> {
    pub(super) fn new(what: &'static str, path: PathBuf, parse: fn(&str) -> Result<T, String>) -> Self {
        Self { what, path, parse, last: Mutex::new(None) }
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the content. Fails only if the file has never been good.
    pub(super) fn get(&self) -> Result<Arc<T>, TrustError> {
        let mut last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
        let text = fs::read_to_string(&self.path);
        let digest = text.as_ref().ok().map(|text| Digest::of(text.as_bytes()));
        if let Some((content, _)) = last.as_ref().filter(|(_, known)| *known == digest) {
            return Ok(Arc::clone(content));
        }
        let parsed = text.map_err(|error| error.to_string()).and_then(|text| (self.parse)(&text));
        let parsed =
            parsed.map_err(|fault| TrustError::File { what: self.what, file: self.path.clone(), fault });
        let content = match (parsed, last.take()) {
            (Ok(content), _) => Arc::new(content),
            (Err(error), Some((content, _))) => {
                tracing::warn!("{error}; its last good content stays in use");
                content
            }
            (Err(error), None) => return Err(error),
        };
        *last = Some((Arc::clone(&content), digest));
        Ok(content)
    }
}
