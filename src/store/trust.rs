//! The settings of a signed dataset.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use super::Dataset;
use crate::digest::KnownDigests;
use crate::error::Result;
use crate::keys::{Keys, TrustError};

impl Dataset {
    /// The same dataset, checked against this trust file. Default: the variable `HOLLOWCAST_TRUST`.
    #[must_use]
    pub fn with_trust(self, file: impl Into<PathBuf>) -> Self {
        let keys = Keys::new(Some(file.into()), self.keys.signing_path().map(Path::to_owned));
        self.with_keys(keys)
    }

    /// The same dataset, whose writers sign with the private key in this file. Default: the variable `HOLLOWCAST_SIGNING_KEY`.
    #[must_use]
    pub fn with_signing_key(self, file: impl Into<PathBuf>) -> Self {
        let keys = Keys::new(self.keys.trust_path().map(Path::to_owned), Some(file.into()));
        self.with_keys(keys)
    }

    /// Tells whether there is a trust file with keys for this dataset. Needs no network.
    ///
    /// # Errors
    /// `Invalid` if the file cannot be read; `Untrusted` if it does not list the dataset.
    pub fn checks_signatures(&self) -> Result<bool> {
        Ok(self.keys.trusted(self.name())?.is_some())
    }

    /// Tells whether writers sign their entries. Needs no network.
    ///
    /// # Errors
    /// As [`Dataset::checks_signatures`]; `Invalid` if only one of the two files is set, or if the trust file does not list the signing key.
    pub fn signs(&self) -> Result<bool> {
        Ok(self.keys.for_writer(self.name())?.is_some())
    }

    /// Warns once if the dataset [ignores signatures](Self::ignores_signatures).
    pub(crate) fn warn_of_ignored_signatures(&self) {
        if self.ignores_signatures() && !self.keys.has_warned.swap(true, Ordering::Relaxed) {
            tracing::warn!(
                "{self} is signed, but this program does not check its signatures, so whoever can write to the store can change its data; set HOLLOWCAST_TRUST to a trust file with its keys, see docs/security.md"
            );
        }
    }

    /// Notes whether the tail of the log has a signature.
    pub(crate) fn note_tail(&self, is_signed: bool) {
        self.keys.is_log_signed.store(is_signed, Ordering::Relaxed);
    }

    pub(crate) fn with_keys(mut self, keys: Keys) -> Self {
        self.keys = Arc::new(keys);
        self
    }

    /// The digests that objects must have; `None` if signatures are not checked.
    pub(crate) fn digests(&self) -> Option<&KnownDigests> {
        self.keys.are_checked(self.name()).then_some(&self.keys.digests)
    }
}

/// Methods of [`Dataset`] that only Hollowcast's own crates use.
pub trait DatasetTrust {
    /// Fails if the keys keep a writer from continuing the log, as this process has last read it. Needs no network.
    fn ensure_keys_suffice(&self) -> Result<()>;

    /// Tells whether the log, as this process has last read it, has signatures that are not checked. Needs no network.
    #[must_use]
    fn ignores_signatures(&self) -> bool;

    /// Returns the paths of the trust file and of the signing key.
    #[must_use]
    fn signing_files(&self) -> [Option<PathBuf>; 2];
}

impl DatasetTrust for Dataset {
    fn ensure_keys_suffice(&self) -> Result<()> {
        match !self.signs()? && self.keys.is_log_signed.load(Ordering::Relaxed) {
            true => Err(TrustError::Signed.into()),
            false => Ok(()),
        }
    }

    fn ignores_signatures(&self) -> bool {
        self.keys.is_log_signed.load(Ordering::Relaxed) && self.digests().is_none()
    }

    fn signing_files(&self) -> [Option<PathBuf>; 2] {
        [self.keys.trust_path(), self.keys.signing_path()].map(|path| path.map(Path::to_owned))
    }
}
