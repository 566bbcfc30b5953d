//! Compares the objects of a signed dataset with their digests.

use super::error::{Flaw, FormatError, ensure};
use crate::digest::{Digest, KnownDigests};
use crate::identifiers::ContentHash;

/// Returns the digest of the manifest or blob `object`. A process with keys reads no object without one.
pub(crate) fn known_digest(
    known: &KnownDigests,
    hash: ContentHash,
    object: &str,
) -> Result<Digest, FormatError> {
    known.get(hash).ok_or_else(|| missing("the object").at(object, 0))
}

/// Fails unless the manifest or the head of the blob `object` has the digest `expected`.
pub(crate) fn check_digest(bytes: &[u8], expected: Digest, object: &str) -> Result<(), FormatError> {
    let found = Digest::of(bytes);
    ensure(found == expected, || Flaw::new("the digest", expected, found)).map_err(|flaw| flaw.at(object, 0))
}

pub(super) fn missing(of: impl std::fmt::Display) -> Flaw {
    Flaw::new(format!("the digest of {of}"), "one that a signature vouches for", "none")
}
