//! Finds out how much of an old log entry the store still has. Retention may have run since, or a backup may be incomplete.

use std::collections::HashMap;

use futures::future::try_join_all;

use crate::error::Result;
use crate::format::{BlobReference, ManifestLink};
use crate::identifiers::Version;
use crate::keys::Keys;
use crate::loader::Chain;
use crate::log::LogEntry;
use crate::store::objects::DatasetObjects;
use crate::store::{Dataset, ObjectKind};

/// The manifests and blobs in the store. Their presence and lengths count, and not their content, whose check would take hours in an emergency.
pub(crate) struct Survey {
    /// Has no keys, so that it also sees the versions from before the adoption. They can only raise the floor.
    dataset: Dataset,
    lengths: HashMap<String, u64>,
}

/// What is left of the state of an entry.
pub(crate) enum Remains {
    /// The state without the older versions and the snapshots that are gone.
    Whole(Box<LogEntry>),
    /// The newest version or a target cannot be loaded or verified.
    Lost { version: Version },
}

impl Survey {
    pub(crate) async fn of(dataset: &Dataset) -> Result<Self> {
        let kinds = [ObjectKind::Manifests, ObjectKind::Snapshots, ObjectKind::Deltas, ObjectKind::Reverse];
        let listed = try_join_all(kinds.map(|kind| dataset.list(kind, None))).await?;
        let lengths = listed.into_iter().flatten().map(|object| (object.name.to_string(), object.bytes));
        Ok(Self { dataset: dataset.clone().with_keys(Keys::default()), lengths: lengths.collect() })
    }

    /// Costs a request for every 256 versions.
    pub(crate) async fn remains(&self, entry: &LogEntry) -> Result<Remains> {
        let (links, _) = Chain::at(&self.dataset, entry.clone()).readable_links().await?;
        let mut left = entry.clone();
        left.snapshots.retain(|snapshot| self.has(&snapshot.blob()));
        let oldest = self.oldest_whole(entry, &links);
        let needed = entry.needed_versions().chain([entry.latest_version()]);
        if let Some(version) = needed.filter(|version| !version.is_none() && *version < oldest).max() {
            return Ok(Remains::Lost { version });
        }
        if entry.latest.is_some() && oldest > entry.oldest_version() {
            left.floor = oldest;
            left.snapshots.retain(|snapshot| snapshot.version >= oldest);
        }
        Ok(Remains::Whole(Box::new(left)))
    }

    /// Returns the oldest version with a snapshot from which on nothing is missing, or else the one after the newest. `links` begin with the newest.
    ///
    /// A snapshot that thinning has dropped from the entry is no loss.
    fn oldest_whole(&self, entry: &LogEntry, links: &[ManifestLink]) -> Version {
        let mut oldest = entry.latest_version().next();
        // Whether the store lacks a snapshot of the entry between `oldest` and the current version.
        let mut lacks_snapshot = false;
        for link in links {
            let is_in_reach = oldest.0.saturating_sub(link.version.0 + 1) <= LogEntry::SNAPSHOT_REACH;
            let has_manifest = self.lengths.contains_key(&link.manifest_reference().name().to_string());
            if !has_manifest || (lacks_snapshot && !is_in_reach) {
                break;
            }
            if let Some(snapshot) = entry.snapshots.iter().find(|snapshot| snapshot.version == link.version) {
                lacks_snapshot = !self.has(&snapshot.blob());
                if !lacks_snapshot {
                    oldest = link.version;
                }
            }
            if lacks_snapshot && link.is_break() {
                break;
            }
            if !link
                .delta_reference()
                .iter()
                .chain(&link.reverse_delta_reference())
                .all(|blob| self.has(blob))
            {
                break;
            }
        }
        oldest
    }

    pub(crate) fn has(&self, blob: &BlobReference) -> bool {
        self.lengths.get(&blob.name) == Some(&blob.length)
    }
}
