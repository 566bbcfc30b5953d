//! The trust file or the file of the signing key.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use super::TrustError;
use crate::reload::Reloadable;

/// A file that is first read when it is needed, and then looked at on each use.
pub(super) struct KeyFile<T> {
    what: &'static str,
    path: PathBuf,
    parse: fn(&str) -> Result<T, String>,
    /// `None` until the file has been good.
    content: Mutex<Option<Reloadable<T>>>,
}

impl<T> KeyFile<T> {
    pub(super) fn new(what: &'static str, path: PathBuf, parse: fn(&str) -> Result<T, String>) -> Self {
        Self { what, path, parse, content: Mutex::new(None) }
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the last good content. Fails only if the file has never been good.
    pub(super) fn get(&self) -> Result<Arc<T>, TrustError> {
        let mut content = self.content.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(content) = content.as_mut() {
            content.reload(Duration::ZERO, || self.load());
            return Ok(content.value());
        }
        Ok(content.insert(Reloadable::open(self.what, vec![self.path.clone()], || self.load())?).value())
    }

    fn load(&self) -> Result<T, TrustError> {
        let text = fs::read_to_string(&self.path).map_err(|error| error.to_string());
        let parsed = text.and_then(|text| (self.parse)(&text));
        parsed.map_err(|fault| TrustError::File { what: self.what, file: self.path.clone(), fault })
    }
}
