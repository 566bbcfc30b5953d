//! Builds snapshots of published versions (keeps semantics 11).

use std::sync::Arc;

use super::ProducerError;
use super::prepare::snapshot_of;
use crate::cache::{StateDirectory, with_room};
use crate::error::{Classify, ErrorKind, Result};
use crate::format::{BlobWriterOptions, Compression};
use crate::identifiers::{Attempt, Version};
use crate::loader::transfer::upload;
use crate::loader::{Chain, Loaded, VersionLoader};
use crate::log::{AddSnapshot, Log, LogEntry, LogError, SnapshotReference, ensure_fit};
use crate::progress::{Stage, Unit};
use crate::state::Compaction;
use crate::store::ObjectName;
use crate::store::dataset::DatasetInternals;
use crate::store::objects::DatasetObjects;
use crate::workers;

/// Adds snapshots to published versions, from any host and at any time, without a producer.
///
/// If a builder is killed, it leaves at most an unused object, which [`Retention`](crate::Retention) deletes together with the version.
pub struct SnapshotBuilder {
    pub(super) log: Log,
    pub(super) loader: VersionLoader,
    pub(super) blobs: BlobWriterOptions,
    /// Replaces the compression in `blobs`. `None` chooses by the size of each snapshot.
    pub(super) compression: Option<Compression>,
}

/// The result of [`SnapshotBuilder::build`].
#[derive(Clone, Debug)]
pub enum SnapshotOutcome {
    /// The version has a new snapshot.
    Added(SnapshotReference),
    /// The version already had this snapshot.
    Known(SnapshotReference),
}

impl SnapshotOutcome {
    /// The snapshot of the version.
    #[must_use]
    pub fn snapshot(&self) -> &SnapshotReference {
        let (Self::Added(snapshot) | Self::Known(snapshot)) = self;
        snapshot
    }
}

/// A new snapshot that the log names.
pub(super) struct AddedSnapshot {
    pub(super) outcome: SnapshotOutcome,
    /// The log entry after the snapshot was added.
    pub(super) entry: LogEntry,
    /// Replaces the tables of the version by those of the snapshot.
    pub(super) compaction: Compaction,
}

impl SnapshotBuilder {
    /// Creates a builder for the dataset of `loader`. The log names `writer` as the author of the snapshots.
    #[must_use]
    pub fn new(loader: VersionLoader, writer: impl Into<String>, compression: Compression) -> Self {
        workers::use_all_cores();
        let directory = loader.segments().state_directory();
        let temporary_folder = directory.map(StateDirectory::temporary_folder);
        let blobs = BlobWriterOptions {
            compression,
            temporary_folder,
            digests: loader.dataset().digests().is_some(),
            ..BlobWriterOptions::default()
        };
        Self {
            log: Log::new(loader.dataset().clone(), writer),
            loader,
            blobs,
            compression: Some(compression),
        }
    }

    /// Sets the message that the log shows for each snapshot.
    ///
    /// # Errors
    /// `Invalid` if the message is too long.
    pub fn message(self, message: &str) -> Result<Self> {
        Ok(Self { log: self.log.with_message(message)?, ..self })
    }

    /// Adds a snapshot to `version`, or to the newest version. A snapshot that has been deleted from the store is replaced.
    ///
    /// # Errors
    /// `NotFound` if there is no such dataset or version, or if retention has deleted the version meanwhile; otherwise the reason why the version
    /// cannot be loaded or the snapshot cannot be stored.
    pub async fn build(&mut self, version: Option<Version>) -> Result<SnapshotOutcome> {
        let chain = Chain::read(self.log.tail()).await?;
        self.log.refuse_mirror().await?;
        let version = chain.find(version).await?.version;
        let named = snapshot_in(chain.entry(), version);
        if let Some(known) = named {
            match self.log.dataset().length(&known.name()).await {
                Ok(_) => return Ok(SnapshotOutcome::Known(known)),
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                Err(error) => return Err(error.into()),
            }
        }
        ensure_fit(self.loader.dataset(), self.log.tail().known()).await?;
        let loaded = self.loader.load(&chain, Some(version), None).await?;
        Ok(self.build_of(&loaded, named).await?.outcome)
    }

    /// Adds a snapshot to a version that is in memory, or `replaces` a deleted one.
    pub(super) async fn build_of(
        &mut self,
        loaded: &Loaded,
        replaces: Option<SnapshotReference>,
    ) -> Result<AddedSnapshot> {
        let progress = self.loader.progress();
        progress.stage(Stage { name: "writing the snapshot", unit: Unit::Records, total: None });
        let (state, segments) = (Arc::clone(&loaded.state), self.loader.segments().clone());
        let compression = self.compression.unwrap_or_else(|| compression_for(state.disk_bytes()));
        let blobs = BlobWriterOptions {
            compression,
            packs_rows: loaded.has_packed_snapshots(),
            ..self.blobs.clone()
        };
        let (compaction, blob) = workers::run(move || {
            let (opened, blob) =
                with_room(segments.state_directory(), || snapshot_of(&state, &segments, &blobs))?;
            Ok::<_, ProducerError>((Compaction::from_snapshot(&state, opened), blob))
        })
        .await?;
        let (dataset, version) = (loaded.state.dataset(), loaded.state.version());
        let attempt = Attempt(self.log.dataset().environment().random.next_u64());
        let object = ObjectName::Snapshot { version, attempt };
        progress.stage(Stage { name: "uploading", unit: Unit::Bytes, total: Some(blob.length()) });
        let stored = upload(self.log.dataset(), &object, &blob, self.loader.options(), progress).await?;
        let before = self.log.tail().known().map(|known| known.entry.clone());
        let tail =
            self.log.tail().find().await?.map(|found| &found.entry).filter(|tail| tail.dataset == dataset);
        if before.zip(tail).is_some_and(|(before, tail)| {
            tail.sequence < before.sequence || tail.shares_history(&before) == Some(false)
        }) {
            return Err(LogError::Restored { version }.into());
        }
        let snapshot = SnapshotReference {
            version,
            attempt,
            hash: stored.hash,
            bytes: stored.length,
            // Versions without a delta were published with a snapshot, which the log may have dropped since.
            begins: replaces.is_some_and(|deleted| deleted.begins)
                || loaded.manifest.as_ref().is_some_and(|manifest| manifest.is_break()),
        };
        let appended = self.log.append(&AddSnapshot { dataset, snapshot, replaces }).await?;
        let outcome = match appended.entry {
            Some(_) => SnapshotOutcome::Added(snapshot),
            None => {
                let known = snapshot_in(&appended.tail, version);
                SnapshotOutcome::Known(known.expect("nothing to do means that there is a snapshot"))
            }
        };
        Ok(AddedSnapshot { outcome, entry: appended.tail, compaction })
    }
}

/// Methods of [`SnapshotBuilder`] that only Hollowcast's own crates use.
pub trait SnapshotBuilderInternals {
    /// Chooses the level of zstd by the size of each snapshot, as a producer does for background snapshots.
    #[must_use]
    fn compression_by_size(self) -> Self;
}

impl SnapshotBuilderInternals for SnapshotBuilder {
    fn compression_by_size(self) -> Self {
        Self { compression: None, ..self }
    }
}

/// Chooses the compression for a state of so many bytes, when no cycle waits for it.
fn compression_for(bytes: u64) -> Compression {
    // These levels save about 25 %, 17 % and 10 % of the bytes of level 1, and take about 90, 4 and 2 times as long.
    let level = match bytes >> 20 {
        0..8 => 18,
        8..1024 => 6,
        _ => 3,
    };
    Compression::Zstd { level }
}

fn snapshot_in(entry: &LogEntry, version: Version) -> Option<SnapshotReference> {
    entry.snapshots.iter().find(|snapshot| snapshot.version == version).copied()
}
