//! Uploads and downloads manifests.

use bytes::Bytes;

use super::error::TransferError;
use crate::digest::{Digest, annex_of};
use crate::format::{MAX_MANIFEST_LENGTH, Manifest, ManifestReference, check_digest, known_digest};
use crate::identifiers::ContentHash;
use crate::store::Dataset;
use crate::store::objects::DatasetObjects;

/// Stores a manifest. Returns the reference for the log entry.
///
/// # Errors
/// `Invalid` if the manifest violates the format; `Unavailable` if retries do not help.
pub(crate) async fn upload_manifest(
    store: &Dataset,
    manifest: &Manifest,
) -> Result<ManifestReference, TransferError> {
    let digests = store.digests();
    let bytes = digests.map_or_else(|| manifest.encode(), |known| manifest.encode_signed(known))?;
    let (version, attempt, hash) = (manifest.version, manifest.attempt, ContentHash::of(&bytes));
    let reference = ManifestReference { version, attempt, hash };
    if let Some(known) = digests {
        known.add(version, hash, Digest::of(&bytes));
    }
    store.put(&reference.name(), bytes).await?;
    Ok(reference)
}

/// Fetches and verifies a manifest.
///
/// # Errors
/// `NotFound` if it does not exist; `Corrupt` if it has another hash or digest than `reference`; `Unavailable` if retries do not help.
pub(crate) async fn fetch_manifest(
    store: &Dataset,
    reference: &ManifestReference,
) -> Result<Manifest, TransferError> {
    Ok(fetch_stored_manifest(store, reference).await?.0)
}

/// As [`fetch_manifest`], with the stored bytes.
pub(crate) async fn fetch_stored_manifest(
    store: &Dataset,
    reference: &ManifestReference,
) -> Result<(Manifest, Bytes), TransferError> {
    let bytes = store.get(&reference.name(), MAX_MANIFEST_LENGTH as u64).await?;
    let Some(known) = store.digests() else { return Ok((Manifest::decode(&bytes, reference)?, bytes)) };
    let object = reference.name().to_string();
    check_digest(&bytes, known_digest(known, reference.hash, &object)?, &object)?;
    let manifest = Manifest::decode(&bytes, reference)?;
    known.learn(manifest.references(), annex_of(&bytes).unwrap_or_default());
    Ok((manifest, bytes))
}
