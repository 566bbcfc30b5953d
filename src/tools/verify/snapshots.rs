//! Finds the snapshots that only earlier entries of the log name.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::pin::pin;

use futures::StreamExt;

use crate::error::{Error, Result};
use crate::format::{Manifest, ManifestReference};
use crate::log::{LogEntry, SnapshotReference, StoredEntry, newest_first};
use crate::store::objects::DatasetObjects;
use crate::store::{Dataset, ObjectKind};

/// Returns the snapshots of `tail`, and those that it has dropped, in ascending order. A dropped one counts if the store
/// has it, and if a trusted entry of one of the `versions` names it. Its loss matters only if a version needs it.
pub(super) async fn all(
    dataset: &Dataset,
    tail: &LogEntry,
    versions: &[(ManifestReference, Manifest)],
) -> Result<Vec<SnapshotReference>> {
    let mut all: BTreeMap<_, _> =
        tail.snapshots.iter().map(|snapshot| (snapshot.version, *snapshot)).collect();
    let stored = dataset.list(ObjectKind::Snapshots, None).await?;
    let mut unnamed: BTreeSet<_> = stored.into_iter().map(|object| object.name).collect();
    unnamed.retain(|name| all.values().all(|snapshot| snapshot.name() != *name));
    if unnamed.is_empty() {
        return Ok(tail.snapshots.clone());
    }
    let versions: HashSet<_> = versions.iter().map(|(reference, _)| *reference).collect();
    let mut entries = pin!(newest_first(dataset, usize::MAX).await?);
    while !unnamed.is_empty()
        && let Some(stored) = entries.next().await
    {
        // The verification of the log reports damaged entries.
        let (sequence, bytes) = match stored.map_err(Error::from) {
            Err(error) if error.is_loss() => continue,
            stored => stored?,
        };
        let Ok(StoredEntry { entry, .. }) = StoredEntry::believe(bytes, sequence, dataset) else { continue };
        if entry.latest.is_some_and(|latest| versions.contains(&latest)) {
            for snapshot in entry.snapshots.iter().filter(|snapshot| unnamed.remove(&snapshot.name())) {
                all.entry(snapshot.version).or_insert(*snapshot);
            }
        }
    }
    Ok(all.into_values().collect())
}
