//! Tells who published the current versions. A renewal vouches for them whoever that was, so the tail does not show it.

use std::collections::HashSet;
use std::pin::pin;

use futures::future::BoxFuture;
use futures::{FutureExt, TryStreamExt};

use super::{Signed, signer_of};
use crate::error::Result;
use crate::identifiers::Version;
use crate::loader::Chain;
use crate::log::{EntryKind, LogEntry, Tail, newest_first};
use crate::store::Dataset;

/// Returns the newest version and the targets that were published since the last repair with a key that the trust file does not list.
///
/// That is normal after a rotation. Reads the log back to the commits of these versions.
///
/// # Errors
/// As [`newest`](super::newest).
pub fn unlisted_publishers(dataset: &Dataset) -> BoxFuture<'_, Result<Vec<(Version, Signed)>>> {
    async move {
        let (mut tail, mut unlisted) = (Tail::new(dataset.clone()), Vec::new());
        if !dataset.checks_signatures()? {
            return Ok(unlisted);
        }
        let chain = Chain::read(&mut tail).await?;
        let targets = chain.entry().targets.iter().filter_map(|target| target.manifest);
        let mut current: HashSet<_> = targets.chain(chain.entry().latest).collect();
        let mut entries = pin!(newest_first(dataset, usize::MAX).await?);
        while !current.is_empty()
            && let Some((sequence, bytes)) = entries.try_next().await?
            && sequence > tail.repaired()
        {
            let entry = LogEntry::decode(bytes, sequence)?.entry;
            if entry.kind == EntryKind::Commit && entry.latest.is_some_and(|latest| current.remove(&latest)) {
                let signed = signer_of(dataset, &entry).filter(|signed| signed.key_name.is_none());
                unlisted.extend(signed.map(|signed| (entry.latest_version(), signed)));
            }
        }
        Ok(unlisted)
    }
    .boxed()
}
