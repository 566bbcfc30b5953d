//! The keys `trust` and `signing_key` of a configuration.

use std::path::PathBuf;

use serde::Deserialize;

use super::optional;

/// The files for signed datasets.
#[derive(Deserialize)]
pub(super) struct SigningFiles {
    #[serde(deserialize_with = "optional")]
    trust: Option<PathBuf>,
    /// Readers have no such key.
    #[serde(default, deserialize_with = "optional")]
    signing_key: Option<PathBuf>,
}

impl SigningFiles {
    /// Applies the files to all datasets that this process opens, unless a flag has named others before.
    pub(super) fn apply(self) {
        hollowcast::signing::set_defaults(self.trust, self.signing_key);
    }
}
