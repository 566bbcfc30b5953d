//! The place at which a page of records begins.

use std::fmt;
use std::str::FromStr;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hollowcast::identifiers::{KeyHash, KeySeed};
use hollowcast::internal::wire::KeyPlan;

use super::ReadError;

/// The most records that a page skips, because a search has to keep them all.
const MOST_SKIPPED: usize = 10_000;
/// The most bytes of a position in a cursor, which must fit into a URL.
const POSITION_BYTES: usize = 768;

/// The value of `after`. Those that `next` has depend only on the records, so they hold on any instance and in any version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Cursor {
    /// The first page, without so many records.
    Offset(usize),
    /// The records after a position in the order of some fields and the key.
    Sorted(OrderId, Position),
    /// The records from a key hash on.
    Hashed(OrderId, KeyHash),
}

/// Identifies an order: the type, its sorted fields and its key, and the seed if the order is that of the hashes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct OrderId(u32);

impl OrderId {
    pub(super) fn new(name: &str, seed: KeySeed) -> Self {
        Self(KeyPlan::hash(seed, name.as_bytes()).0 as u32)
    }
}

/// The position of the last record of a page. The default is before all records.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Position {
    pub(super) start: Vec<u8>,
    /// If the position is longer than `start`: the key hash of its record, and the digest of the whole position.
    pub(super) rest: Option<(KeyHash, u64)>,
}

impl Position {
    /// Shortens the position of the record with the key hash `hash`, if necessary.
    pub(super) fn new(whole: &[u8], hash: KeyHash) -> Self {
        let rest = (whole.len() > POSITION_BYTES).then(|| (hash, KeyPlan::hash(KeySeed(0), whole).0));
        Self { start: whole[..whole.len().min(POSITION_BYTES)].to_vec(), rest }
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Offset(skipped) => write!(out, "{skipped}"),
            Self::Sorted(OrderId(order), Position { start, rest }) => {
                write!(out, "s.{order:x}.{}", URL_SAFE_NO_PAD.encode(start))?;
                rest.map_or(Ok(()), |(KeyHash(hash), digest)| write!(out, ".{hash:x}.{digest:x}"))
            }
            Self::Hashed(OrderId(order), KeyHash(first)) => write!(out, "h.{order:x}.{first:x}"),
        }
    }
}

impl FromStr for Cursor {
    type Err = ReadError;

    fn from_str(text: &str) -> Result<Self, ReadError> {
        let order = |text| u32::from_str_radix(text, 16).ok().map(OrderId);
        let word = |text| u64::from_str_radix(text, 16).ok();
        let sorted = |id, start: &str, rest| {
            Some(Self::Sorted(order(id)?, Position { start: URL_SAFE_NO_PAD.decode(start).ok()?, rest }))
        };
        let parse = || match text.split('.').collect::<Vec<_>>()[..] {
            [skipped] => skipped.parse().ok().filter(|skipped| *skipped <= MOST_SKIPPED).map(Self::Offset),
            ["s", id, start] => sorted(id, start, None),
            ["s", id, start, hash, digest] => sorted(id, start, Some((KeyHash(word(hash)?), word(digest)?))),
            ["h", id, first] => Some(Self::Hashed(order(id)?, KeyHash(word(first)?))),
            _ => None,
        };
        parse().ok_or_else(|| {
            ReadError::Invalid(format!(
                "after: expected the value of `next` in the page before, or at most {MOST_SKIPPED} records to skip, found {text:?}"
            ))
        })
    }
}
