//! Signed datasets: only what the owner's writers have published reaches a consumer, whoever else can write to the store.
//!
//! Writers sign each log entry with an Ed25519 key, and BLAKE3 digests lead from the entry to every section. Readers and writers have a *trust file*
//! with the id and the public keys of each dataset. They refuse any other entry with [`ErrorKind::Untrusted`](crate::ErrorKind::Untrusted); a
//! consumer keeps its version then.
//!
//! ```no_run
//! # async fn example() -> Result<(), Box<dyn std::error::Error>> {
//! use hollowcast::signing::Signer;
//! use hollowcast::{Consumer, Dataset};
//!
//! // The key comes from `openssl genpkey -algorithm ed25519`.
//! let owned = Dataset::open("./data/prices")?.with_signing_key("importer.pem");
//! let adoption = Signer::new(&owned, "ops").adopt().await?;
//! std::fs::write("trust.toml", adoption.table)?;
//!
//! let checked = Dataset::open("./data/prices")?.with_trust("trust.toml");
//! let consumer = Consumer::builder(&checked).start().await?;
//! # Ok(())
//! # }
//! ```
//!
//! The variables `HOLLOWCAST_TRUST` and `HOLLOWCAST_SIGNING_KEY` set both files for every [`Dataset`]. The files are read again at each refresh and
//! append, so keys change without a restart.

mod adopt;
pub(crate) mod listing;
pub(crate) mod publishers;
mod repair;
mod signer;
pub(crate) mod survey;

use bytes::Bytes;
use futures::{Stream, StreamExt, TryStreamExt};

pub use crate::keys::{TrustError, set_defaults};
pub use crate::log::Signed;
pub use adopt::Adoption;
pub use repair::RepairPlan;
pub use signer::Signer;

use crate::error::Result;
use crate::identifiers::Sequence;
use crate::keys::PublicKey;
use crate::loader::Chain;
use crate::log::signature::{Annex, verify};
use crate::log::{LogEntry, LogError, Tail, newest_first};
use crate::store::Dataset;

/// A log entry with the verdict on its signature.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct CheckedEntry {
    /// The number of the entry.
    pub sequence: Sequence,
    /// What the entry says; `None` if it cannot be read.
    pub entry: Option<LogEntry>,
    /// Who the entry says has signed it.
    pub signed: Option<Signed>,
    /// Why the entry is not trusted, such as "is not signed". `None` if it is, or if no signatures are checked.
    pub refusal: Option<String>,
    /// Whether the entry says that it is a repair.
    pub is_repair: bool,
}

/// Checks the tail of the log, and tells who signed it. Returns `None` without a request if the signatures of `dataset` are not checked.
///
/// # Errors
/// `Untrusted` if the tail is refused; `NotFound` if the dataset does not exist.
pub async fn newest(dataset: &Dataset) -> Result<Option<Signed>> {
    if !dataset.checks_signatures()? {
        return Ok(None);
    }
    let mut tail = Tail::new(dataset.clone());
    Chain::read(&mut tail).await?;
    Ok(tail.signed().cloned())
}

/// Tells who `entry` says has signed it, without a check. Returns `None` if it is not signed.
#[must_use]
pub fn signer_of(dataset: &Dataset, entry: &LogEntry) -> Option<Signed> {
    let key = PublicKey(entry.signatures.first()?.key.as_slice().try_into().ok()?);
    let trusted = dataset.keys.trusted(dataset.name()).ok().flatten();
    Some(Signed::new(entry.sequence, entry.at, key, trusted.as_deref()))
}

/// Returns the newest `limit` entries, the oldest first, whether they are trusted or not.
///
/// # Errors
/// Any error of the store, and as [`Dataset::checks_signatures`]. Without keys, `Corrupt` if an entry cannot be read.
pub async fn entries(dataset: &Dataset, limit: usize) -> Result<Vec<CheckedEntry>> {
    check_entries(dataset, newest_first(dataset, limit).await?).await
}

async fn check_entries(
    dataset: &Dataset,
    newest_first: impl Stream<Item = Result<(Sequence, Bytes), LogError>>,
) -> Result<Vec<CheckedEntry>> {
    let trusted = dataset.keys.trusted(dataset.name())?;
    let checked = newest_first.map(|stored| {
        let (sequence, bytes) = match stored {
            Err(error) => match error.oversized_entry().filter(|_| trusted.is_some()) {
                Some(sequence) => (sequence, Bytes::new()),
                None => return Err(error),
            },
            Ok(stored) => stored,
        };
        let is_repair = Annex::of(&bytes).is_some_and(|annex| annex.repaired == sequence);
        let entry = match LogEntry::decode(bytes.clone(), sequence) {
            Err(error) if trusted.is_none() => return Err(error),
            decoded => decoded.ok().map(|stored| stored.entry),
        };
        let verified = trusted.as_ref().map(|trusted| verify(bytes, sequence, trusted, &dataset.keys));
        let refusal = match verified {
            _ if entry.is_none() => Some("cannot be read".to_owned()),
            Some(Err(LogError::Trust(error))) => error.refusal().map(|(_, reason)| reason),
            _ => None,
        };
        let signed = entry.as_ref().and_then(|entry| signer_of(dataset, entry));
        Ok(CheckedEntry { sequence, entry, signed, refusal, is_repair })
    });
    let mut entries: Vec<CheckedEntry> = checked.try_collect().await?;
    entries.reverse();
    Ok(entries)
}
