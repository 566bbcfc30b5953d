//! Cryptographic digests, which a signed dataset has beside its hashes.
//!
//! A message of a signed dataset ends with an **annex**: one more segment, which no pointer reaches, so that readers without keys pass over it. For
//! each hash in the message, the annex has the digest of the same bytes.

use std::collections::HashMap;
use std::fmt;
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::identifiers::{ContentHash, Version};

/// The length of a hash and its digest in an annex.
const PAIR: usize = 48;
/// Digests stay known this many versions below the floor: a manifest links 256 versions, and its writer may not know the newest floor.
const BELOW_FLOOR: u64 = 512;

/// BLAKE3 of stored bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Digest(pub(crate) [u8; 32]);

impl Digest {
    pub(crate) fn of(bytes: &[u8]) -> Self {
        Self(blake3::hash(bytes).into())
    }

    /// The first 16 bytes, which name a section in the state directory of a process with keys.
    pub(crate) fn name(self) -> ContentHash {
        ContentHash(std::array::from_fn(|at| self.0[at]))
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        blake3::Hash::from(self.0).fmt(out)
    }
}

/// Adds `annex`, which consists of whole words, to a framed message.
pub(crate) fn with_annex(message: &[u8], annex: &[u8]) -> Vec<u8> {
    let (lengths, segments) = frame(message).expect("a written message has a frame");
    let mut bytes = (lengths.len() as u32).to_le_bytes().to_vec();
    bytes.extend(lengths.as_flattened());
    bytes.extend((annex.len() as u32 / 8).to_le_bytes());
    bytes.resize(bytes.len().next_multiple_of(8), 0);
    [&bytes[..], segments, annex].concat()
}

/// Returns the last segment of a framed message, if it has several.
pub(crate) fn annex_of(message: &[u8]) -> Option<&[u8]> {
    let ([_, .., words], segments) = frame(message)? else { return None };
    let length = usize::try_from(u64::from(u32::from_le_bytes(*words)) * 8).ok()?;
    segments.get(segments.len().checked_sub(length)?..)
}

/// Splits a message into the lengths of its segments and their bytes.
fn frame(message: &[u8]) -> Option<(&[[u8; 4]], &[u8])> {
    let ([last, numbers @ ..], _) = message.as_chunks::<4>() else { return None };
    let lengths = numbers.get(..=u32::from_le_bytes(*last) as usize)?;
    Some((lengths, message.get((4 + 4 * lengths.len()).next_multiple_of(8)..)?))
}

/// Returns the stored form of hashes with their digests: in ascending order, each hash once.
pub(crate) fn write_pairs(mut pairs: Vec<(ContentHash, Digest)>) -> Vec<u8> {
    pairs.sort_unstable_by_key(|(hash, _)| *hash);
    pairs.dedup_by_key(|(hash, _)| *hash);
    pairs.iter().flat_map(|(hash, digest)| hash.0.into_iter().chain(digest.0)).collect()
}

/// Finds the digest of `hash` in the result of [`write_pairs`].
pub(crate) fn find_pair(pairs: &[u8], hash: ContentHash) -> Option<Digest> {
    let (pairs, _) = pairs.as_chunks::<PAIR>();
    let at = pairs.binary_search_by(|pair| pair[..16].cmp(&hash.0)).ok()?;
    pairs[at].last_chunk().copied().map(Digest)
}

/// The digests of manifests and blobs that a signature vouches for, or that this process has written.
///
/// References carry only hashes. Each verified entry and manifest leaves the digests of its references here, for those who follow or copy them.
#[derive(Default)]
pub(crate) struct KnownDigests(Mutex<Known>);

#[derive(Default)]
struct Known {
    digests: HashMap<ContentHash, (Version, Digest)>,
    floor: Version,
}

impl KnownDigests {
    pub(crate) fn get(&self, hash: ContentHash) -> Option<Digest> {
        self.lock().digests.get(&hash).map(|(_, digest)| *digest)
    }

    /// Notes the digest of an object of `version`.
    pub(crate) fn add(&self, version: Version, hash: ContentHash, digest: Digest) {
        self.lock().digests.insert(hash, (version, digest));
    }

    /// Notes the digests that the `pairs` of a verified message have for its `references`.
    pub(crate) fn learn(&self, references: impl Iterator<Item = (Version, ContentHash)>, pairs: &[u8]) {
        let found = references.filter_map(|(version, hash)| Some((hash, (version, find_pair(pairs, hash)?))));
        self.lock().digests.extend(found);
    }

    /// Returns the pairs for a message with these `references`. Objects from before the dataset was signed have none.
    pub(crate) fn pairs(&self, references: impl Iterator<Item = (Version, ContentHash)>) -> Vec<u8> {
        write_pairs(references.filter_map(|(_, hash)| Some((hash, self.get(hash)?))).collect())
    }

    /// Forgets versions that are no longer kept, so that memory is proportional to the kept ones.
    pub(crate) fn forget_below(&self, floor: Version) {
        let mut known = self.lock();
        if std::mem::replace(&mut known.floor, floor) < floor {
            known.digests.retain(|_, (version, _)| version.0 + BELOW_FLOOR >= floor.0);
        }
    }

    fn lock(&self) -> MutexGuard<'_, Known> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
