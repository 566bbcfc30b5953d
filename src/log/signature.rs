//! Signs entries, and verifies their signatures.

use std::sync::Arc;

use bytes::Bytes;
use ed25519_dalek::{Signer, SigningKey};

use super::Seal;
use super::entry::{LogEntry, Signature, StoredEntry};
use super::error::LogError;
use crate::digest::{annex_of, find_pair, with_annex};
use crate::identifiers::{ContentHash, Sequence, Version};
use crate::keys::{Keys, PublicKey, TrustError, Trusted};
use crate::store::Dataset;

/// Comes before the signed bytes, so that no signature of something else passes for that of an entry.
const CONTEXT: &[u8] = b"hollowcast log entry 1\0";
const SIGNATURE_LENGTH: usize = 64;

/// The annex of a signed entry. It counts only after [`verify`].
pub(crate) struct Annex<'a> {
    pairs: &'a [u8],
    /// The number of the last repair, or 0.
    pub(crate) repaired: Sequence,
    pub(crate) key: PublicKey,
    signature: &'a [u8; SIGNATURE_LENGTH],
}

impl<'a> Annex<'a> {
    /// Returns `None` if the stored entry is not signed.
    pub(crate) fn of(entry: &'a [u8]) -> Option<Self> {
        let (rest, signature) = annex_of(entry)?.split_last_chunk()?;
        let (rest, key) = rest.split_last_chunk()?;
        let (pairs, repaired) = rest.split_last_chunk()?;
        Some(Self {
            pairs,
            repaired: Sequence(u64::from_le_bytes(*repaired)),
            key: PublicKey(*key),
            signature,
        })
    }

    /// The stored rules that the entry vouches for.
    pub(crate) fn rules(&self) -> Option<Seal> {
        Seal::of_pairs(self.pairs)
    }

    pub(super) fn signature(&self) -> Signature {
        Signature { key: self.key.0.to_vec(), bytes: self.signature.to_vec() }
    }

    /// Whether the object with this hash was written after the adoption.
    pub(crate) fn has_digest(&self, hash: ContentHash) -> bool {
        find_pair(self.pairs, hash).is_some()
    }

    /// Makes the digests of the verified `entry` known.
    pub(crate) fn learn(&self, entry: &LogEntry, keys: &Keys) {
        keys.digests.learn(references(entry), self.pairs);
    }

    /// As [`Annex::learn`], for the entry that the process continues from.
    pub(super) fn vouch(&self, entry: &LogEntry, keys: &Keys) {
        keys.digests.forget_below(entry.floor);
        self.learn(entry, keys);
        keys.set_repaired(self.repaired);
    }
}

fn references(entry: &LogEntry) -> impl Iterator<Item = (Version, ContentHash)> {
    let manifests = entry.named_versions().map(|manifest| (manifest.version, manifest.hash));
    manifests.chain(entry.snapshots.iter().map(|snapshot| (snapshot.version, snapshot.hash)))
}

/// Adds the annex to an encoded entry.
pub(super) fn sign(
    StoredEntry { mut entry, bytes }: StoredEntry,
    repaired: Sequence,
    rules: Option<Seal>,
    key: &SigningKey,
    keys: &Keys,
) -> Result<StoredEntry, LogError> {
    let mut annex = rules.map_or_default(Seal::to_pair);
    annex.extend(keys.digests.pairs(references(&entry)));
    annex.extend(repaired.0.to_le_bytes());
    annex.extend(key.verifying_key().to_bytes());
    annex.extend([0; SIGNATURE_LENGTH]);
    let mut bytes = with_annex(&bytes, &annex);
    let (found, limit) = (bytes.len() as u64, LogEntry::LIMIT);
    if found > limit {
        return Err(LogError::TooLarge { object: entry.name(), found, limit });
    }
    let signature = key.sign(&signed_part(&bytes));
    bytes.truncate(bytes.len() - SIGNATURE_LENGTH);
    bytes.extend(signature.to_bytes());
    entry.signatures.extend(Annex::of(&bytes).map(|annex| annex.signature()));
    let bytes = Bytes::from(bytes);
    keys.verified.store(Some(Arc::new(bytes.clone())));
    Ok(StoredEntry { entry, bytes })
}

fn signed_part(entry: &[u8]) -> Vec<u8> {
    [CONTEXT, &entry[..entry.len() - SIGNATURE_LENGTH]].concat()
}

/// Decodes entry `sequence` if a trusted key has signed it for the trusted dataset.
pub(crate) fn verify(
    bytes: Bytes,
    sequence: Sequence,
    trusted: &Trusted,
    keys: &Keys,
) -> Result<StoredEntry, LogError> {
    if let Err(error) = check_signature(&bytes, sequence, trusted, keys) {
        // If the dataset was replaced, that says more than the signature.
        if let Ok(claimed) = LogEntry::decode(bytes, sequence) {
            check_dataset(&claimed.entry, trusted)?;
        }
        return Err(error.into());
    }
    // A signed entry that was copied to another number is as good as an altered one.
    let stored = LogEntry::decode(bytes, sequence).map_err(|error| match error {
        LogError::Malformed { .. } => TrustError::Altered { entry: sequence }.into(),
        other => other,
    })?;
    check_dataset(&stored.entry, trusted)?;
    Ok(stored)
}

impl StoredEntry {
    /// Decodes an entry of `dataset` that need not be the tail. With a trust file, it is verified, and its digests become known.
    pub(crate) fn believe(bytes: Bytes, sequence: Sequence, dataset: &Dataset) -> Result<Self, LogError> {
        let Some(trusted) = dataset.keys.trusted(dataset.name())? else {
            return LogEntry::decode(bytes, sequence);
        };
        let stored = verify(bytes, sequence, &trusted, &dataset.keys)?;
        if let Some(annex) = Annex::of(&stored.bytes) {
            annex.learn(&stored.entry, &dataset.keys);
        }
        Ok(stored)
    }
}

fn check_signature(bytes: &Bytes, entry: Sequence, trusted: &Trusted, keys: &Keys) -> Result<(), TrustError> {
    let annex = Annex::of(bytes).ok_or(TrustError::Unsigned { entry })?;
    let unknown = || TrustError::UnknownKey { entry, key: annex.key.to_string() };
    let (_, key) = trusted.find(annex.key).ok_or_else(unknown)?;
    if keys.verified.load().as_deref() != Some(bytes) {
        let signature = ed25519_dalek::Signature::from_bytes(annex.signature);
        key.verify_strict(&signed_part(bytes), &signature).map_err(|_| TrustError::Altered { entry })?;
        keys.verified.store(Some(Arc::new(bytes.clone())));
    }
    Ok(())
}

pub(super) fn check_dataset(entry: &LogEntry, trusted: &Trusted) -> Result<(), TrustError> {
    let (expected, found) = (trusted.id, entry.dataset);
    if found != expected {
        return Err(TrustError::OtherDataset { entry: entry.sequence, expected, found });
    }
    Ok(())
}
