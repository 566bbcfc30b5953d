//! Uploads, commits and announces a prepared version.

use std::sync::Arc;

use futures::{FutureExt, StreamExt, TryFutureExt, TryStreamExt, stream};

use super::prepare::{Blobs, Prepared};
use super::unfilled::list_unfilled;
use super::{CycleKind, CycleOptions, CycleStep, Producer, ProducerError, Publication};
use crate::environment::milliseconds;
use crate::error::{Error, ErrorKind, Result};
use crate::format::sections::changes::ChangeCounts;
use crate::format::{
    BlobReference, FinishedBlob, Manifest, ManifestLink, ManifestReference, PartSums, Patching, TypeSummary,
};
use crate::identifiers::{Attempt, ContentHash, Version};
use crate::loader::Loaded;
use crate::loader::transfer::{upload, upload_manifest};
use crate::log::{Commit, Hold, HoldReason, SnapshotReference, Staging};
use crate::progress::{Stage, Unit};
use crate::state::State;
use crate::store::ObjectName;
use crate::store::dataset::DatasetInternals;

impl Producer {
    /// Publishes a version (keeps R3, R4).
    pub(super) async fn publish(
        &mut self,
        prepared: Prepared,
        options: CycleOptions,
        kind: CycleKind,
    ) -> Result<Publication> {
        let restores = if let CycleKind::Rollback(version) = kind { Some(version) } else { None };
        let Prepared {
            state,
            blobs,
            counts,
            dropped_types,
            deltas,
            has_packed_snapshots,
            parts,
            unfilled,
            ..
        } = prepared;
        let Blobs { delta, reverse, snapshot, expanded_length } = blobs;
        let (old, version) = (self.version(), state.version());
        let attempt = Attempt(self.log.dataset().environment().random.next_u64());
        let blobs = [
            (ObjectName::Delta { from: old, to: version, attempt }, delta),
            (ObjectName::ReverseDelta { from: version, to: old, attempt }, reverse),
            (ObjectName::Snapshot { version, attempt }, snapshot),
        ];
        let reference = |(name, blob): &(ObjectName, Option<FinishedBlob>)| {
            blob.as_ref().map(|blob| blob.reference(name.to_string()))
        };
        let [delta, reverse, snapshot] = blobs.each_ref().map(reference);
        let references = Blobs { delta, reverse, snapshot, expanded_length };
        let bytes = references.bytes(|blob| blob.length);
        let mut manifest = self.manifest(&state, attempt, &references, &counts);
        manifest.set_packed_snapshots(has_packed_snapshots);
        if !(self.list_omissions(&mut manifest.tags) && list_unfilled(&unfilled, &mut manifest.tags)) {
            return Err(ProducerError::TooManyTags.into());
        }
        manifest.set_checked_references(prepared.has_checked_references);
        let patching = Patching::after(self.newest.manifest.as_deref(), deltas, expanded_length);
        let manifest = Manifest { message: options.message, restores, patching, parts, ..manifest };
        let reference = self.upload(&blobs, &manifest).await?;
        self.tracker.reach(CycleStep::Uploaded { bytes });
        self.settings.rules.confirm(kind, self.log.tail(), &self.newest).await?;
        self.commit(reference, &references, restores, options.hold_back, options.staging).await?;
        let types = state.tables().iter().zip(counts);
        let types = types.map(|(table, (name, counts))| (name, table.len(), counts)).collect();
        self.newest = Loaded { state, reference, manifest: Some(Arc::new(manifest)) }.into();
        self.tracker.reach(CycleStep::Committed { version });
        self.settings.announcer.tell_with(self.log.tail(), &mut self.hints).await;
        self.copy_omissions().await;
        Ok(Publication { version, manifest: reference, types, dropped_types, bytes })
    }

    /// Uploads blobs and manifest. At the same time, finds the tail for the commit, and waits for the first heartbeat.
    async fn upload(
        &mut self,
        blobs: &[(ObjectName, Option<FinishedBlob>)],
        manifest: &Manifest,
    ) -> Result<ManifestReference> {
        let Self { log, loader, ownership, .. } = self;
        let (dataset, progress) = (log.dataset().clone(), loader.progress());
        let blobs = blobs.iter().filter_map(|(name, blob)| Some((name, blob.as_ref()?)));
        // The manifest needs their digests.
        blobs.clone().for_each(|(_, blob)| blob.vouch(dataset.digests()));
        let total: u64 = blobs.clone().map(|(_, blob)| blob.length()).sum();
        progress.stage(Stage { name: "uploading", unit: Unit::Bytes, total: Some(total) });
        // Staged sections pass through memory, so such blobs take turns.
        let at_once = if blobs.clone().all(|(_, blob)| blob.staged().is_empty()) { 3 } else { 1 };
        let uploads = blobs.map(|(name, blob)| upload(&dataset, name, blob, loader.options(), progress));
        let uploads = stream::iter(uploads.collect::<Vec<_>>()).buffer_unordered(at_once);
        let (reference, _, _, ()) = futures::try_join!(
            upload_manifest(&dataset, manifest).err_into(),
            uploads.try_collect::<Vec<_>>().err_into(),
            log.tail().find().err_into(),
            ownership.first_heartbeat().map(Ok::<_, Error>),
        )?;
        if total > loader.options().range_length {
            // The upload may have taken so long that the log belongs to another dataset of this name.
            log.tail().find().await?;
        }
        Ok(reference)
    }

    fn manifest(
        &self,
        state: &State,
        attempt: Attempt,
        uploaded: &Blobs<BlobReference>,
        counts: &[(String, ChangeCounts)],
    ) -> Manifest {
        let types = state.tables().iter().zip(counts).map(|(table, (_, changes))| TypeSummary {
            name: table.name().to_owned(),
            records: table.len(),
            fingerprint: table.fingerprint(),
            changes: Some(*changes),
        });
        Manifest {
            dataset_id: state.dataset(),
            version: state.version(),
            parent: self.newest.reference,
            epoch: self.ownership.epoch,
            attempt,
            created_at_ms: self.created_at_ms(),
            schema_hash: ContentHash::of(&state.schema().stored_bytes()),
            key_seed: state.seed(),
            types: types.collect(),
            tags: self.settings.rules.tagged(state.tags().clone(), &self.newest),
            delta: uploaded.delta.clone(),
            reverse_delta: uploaded.reverse.clone(),
            links: self.links(),
            writer: self.log.writer().to_owned(),
            message: String::new(),
            restores: None,
            patching: Patching::default(),
            parts: PartSums::default(),
        }
    }

    /// Returns the current time. If the previous version has a later date, one of two clocks is wrong, and the one nearer to the store's counts.
    ///
    /// So a slow clock does not make versions look old to retention, and later versions do not inherit the date of a fast one.
    fn created_at_ms(&self) -> u64 {
        let before = self.newest.manifest.as_ref().map_or(0, |manifest| manifest.created_at_ms);
        let now = milliseconds(self.log.dataset().environment().clock.now());
        match self.log.written_at().map(milliseconds) {
            Some(store) if now.abs_diff(store) < before.abs_diff(store) => now,
            _ => now.max(before),
        }
    }

    /// Returns the links from the new version to its ancestors. If the manifest of the parent cannot be read, only the parent is known.
    fn links(&self) -> Vec<ManifestLink> {
        match (&self.newest.manifest, &self.entry.latest) {
            (Some(manifest), Some(latest)) => manifest.child_links(latest.hash, self.entry.floor),
            (None, Some(latest)) => vec![ManifestLink {
                version: latest.version,
                attempt: latest.attempt,
                manifest_hash: latest.hash,
                delta: None,
                reverse_delta: None,
            }],
            (_, None) => Vec::new(),
        }
    }

    async fn commit(
        &mut self,
        manifest: ManifestReference,
        uploaded: &Blobs<BlobReference>,
        restores: Option<Version>,
        hold_back: Option<String>,
        staging: Staging,
    ) -> Result<()> {
        let ManifestReference { version, attempt, .. } = manifest;
        let snapshot = uploaded.snapshot.as_ref().map(|blob| SnapshotReference {
            version,
            attempt,
            hash: blob.hash,
            bytes: blob.length,
            begins: uploaded.delta.is_none(),
        });
        let by = self.log.writer().to_owned();
        let commit = Commit {
            epoch: self.ownership.epoch,
            holder: self.ownership.holder,
            parent: self.entry.latest,
            manifest,
            snapshot,
            staging,
            rollback: restores.map(|restored| self.rollback_hold(manifest, restored, hold_back.is_some())),
            hold_back: hold_back.map(|why| Hold { reason: HoldReason::HeldBack, by, why }),
        };
        // If this future is dropped while it waits, the entry may have been created.
        self.is_stale = true;
        let tail = match self.log.append(&commit).await.map_err(Error::from) {
            Ok(appended) => appended.tail,
            Err(error) => {
                self.is_stale = error.kind() != ErrorKind::Fenced;
                return Err(error);
            }
        };
        self.is_stale = tail.latest_version() != version;
        self.settings.rules.note_own_entry(tail.sequence);
        *self.entry = tail;
        Ok(())
    }
}
