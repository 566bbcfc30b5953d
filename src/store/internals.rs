//! The internal methods of [`Store`].

use super::Store;

/// Methods of [`Store`] that only Hollowcast's own crates use.
pub trait StoreCredentials {
    /// Describes where the credentials for a cloud come from, without any secret.
    #[must_use]
    fn credential_source(&self) -> Option<&str>;
}

impl StoreCredentials for Store {
    fn credential_source(&self) -> Option<&str> {
        self.credential_source.as_deref()
    }
}
