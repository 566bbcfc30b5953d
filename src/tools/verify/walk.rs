//! Verifies the blobs of versions.

use std::sync::Arc;

use futures::{StreamExt, stream};

use super::{Damage, VerificationReport, VerifyError, parts};
use crate::error::Result;
use crate::format::{BlobReference, Manifest, ManifestReference};
use crate::identifiers::Version;
use crate::loader::transfer::TransferError;
use crate::loader::{Blob, LoadError, Loaded, Route, VersionLoader};
use crate::log::{LogEntry, SnapshotReference};
use crate::store::objects::DatasetObjects;
use crate::store::{ObjectName, REQUESTS};

/// Maximum size of the deltas that are fetched together, in bytes. They lie in a temporary folder until they are applied.
const TOGETHER_BYTES: u64 = 256 << 20;
/// Maximum sum of the types of these versions. Each changed type keeps files open until its deltas are applied.
const TOGETHER_TYPES: usize = 128;

/// The fetched delta and reverse delta of a version.
type Deltas = [Result<Option<Blob>>; 2];

/// Moves from version to version through every blob. After a damaged one, deltas are only fetched until a snapshot leads on.
pub(super) struct Walk<'w> {
    loader: &'w VersionLoader,
    entry: &'w LogEntry,
    /// The only version to check; `None` for all.
    requested: Option<Version>,
    loaded: Option<Loaded>,
    /// The last version whose sums of parts were found right.
    summed: Option<Version>,
    damage: &'w mut Damage,
    report: VerificationReport,
}

impl<'w> Walk<'w> {
    pub(super) fn new(
        loader: &'w VersionLoader,
        entry: &'w LogEntry,
        requested: Option<Version>,
        damage: &'w mut Damage,
    ) -> Self {
        Self {
            loader,
            entry,
            requested,
            loaded: None,
            summed: None,
            damage,
            report: VerificationReport::default(),
        }
    }

    /// Visits the versions of `manifests`, which begin with the oldest.
    pub(super) async fn along(
        mut self,
        mut manifests: &[(ManifestReference, Manifest)],
    ) -> Result<VerificationReport> {
        while !manifests.is_empty() {
            let (next, later) = manifests.split_at(fetched_together(manifests));
            for ((reference, manifest), deltas) in next.iter().zip(self.fetch_deltas(next).await) {
                self.visit(reference, &Arc::new(manifest.clone()), deltas).await?;
            }
            manifests = later;
        }
        Ok(self.report)
    }

    fn is_requested(&self, manifest: &Manifest) -> bool {
        self.requested.is_none_or(|version| version == manifest.version)
    }

    /// Fetches the deltas of some versions, several at a time.
    async fn fetch_deltas(&self, manifests: &[(ManifestReference, Manifest)]) -> Vec<Deltas> {
        let requests = self.loader.requests();
        let fetch = async |blob: Option<&BlobReference>| {
            let Some(blob) = blob else { return Ok(None) };
            self.check_length(blob).await?;
            self.loader.fetch(blob, &requests).await.map(Some)
        };
        let deltas = manifests.iter().map(|(_, manifest)| async {
            // The version before the oldest is gone.
            let has_parent = manifest.version > self.entry.oldest_version();
            let delta = manifest.delta.as_ref().filter(|_| has_parent);
            let reverse = manifest.reverse_delta.as_ref();
            let reverse = reverse.filter(|_| has_parent && self.is_requested(manifest));
            [fetch(delta).await, fetch(reverse).await]
        });
        let mut fetched = stream::iter(deltas.collect::<Vec<_>>()).buffered(REQUESTS);
        let mut all = Vec::new();
        while let Some(deltas) = fetched.next().await {
            // Each further request to a store that does not answer would wait for its retries.
            let is_last = deltas.iter().any(|blob| blob.as_ref().is_err_and(|error| !error.is_loss()));
            all.push(deltas);
            if is_last {
                break;
            }
        }
        all
    }

    async fn visit(
        &mut self,
        reference: &ManifestReference,
        manifest: &Arc<Manifest>,
        [delta, reverse]: Deltas,
    ) -> Result<()> {
        let (delta, reverse) = (self.damage.note(delta)?.flatten(), self.damage.note(reverse)?.flatten());
        let before = self.loaded.take().filter(|before| before.reference.version.next() == manifest.version);
        if let (Some(before), Some(delta)) = (&before, delta) {
            let applied = self.loader.apply(vec![delta], Some(before), manifest, reference).await;
            self.loaded = self.damage.note(applied)?;
            if self.is_requested(manifest) {
                self.count_delta(manifest.delta.as_ref());
            }
        }
        if self.is_requested(manifest) || self.loaded.is_none() {
            let loaded = self.load_snapshot(reference, manifest).await;
            self.loaded = self.damage.note(loaded)?.flatten().or(self.loaded.take());
        }
        if !self.is_requested(manifest) {
            return Ok(());
        }
        self.report.versions += 1;
        // A manifest lists its own delta, and those of the versions that it links.
        let is_in_reach =
            |base: SnapshotReference| manifest.version.0 - base.version.0 <= 1 + LogEntry::SNAPSHOT_REACH;
        let has_route =
            self.loaded.is_some() && self.entry.base_of(manifest.version).is_some_and(is_in_reach);
        if !has_route && self.damage.is_empty() {
            self.damage.add(VerifyError::Unreachable { version: manifest.version });
        }
        if let Some(loaded) = &self.loaded {
            let verified = before.as_ref().filter(|before| Some(before.reference.version) == self.summed);
            self.summed = self.damage.note(parts::check(loaded, verified).await)?.map(|()| manifest.version);
        }
        let checked = self.check_reverse_delta(before, manifest, reverse).await;
        self.damage.note(checked).map(drop)
    }

    fn count_delta(&mut self, delta: Option<&BlobReference>) {
        self.report.deltas += 1;
        self.report.bytes += delta.map_or(0, |delta| delta.length);
    }

    /// Loads the snapshot of a version, if it has one.
    async fn load_snapshot(
        &mut self,
        reference: &ManifestReference,
        manifest: &Arc<Manifest>,
    ) -> Result<Option<Loaded>> {
        let snapshot = self.entry.snapshots.iter().find(|snapshot| snapshot.version == manifest.version);
        let Some(snapshot) = snapshot else { return Ok(None) };
        let blob = snapshot.blob();
        self.check_length(&blob).await?;
        let route = Route::Snapshot { snapshot: blob, deltas: Vec::new() };
        let (loaded, _) = self.loader.take(&route, None, manifest, reference).await?;
        if self.is_requested(manifest) {
            self.report.snapshots += 1;
            self.report.bytes += snapshot.bytes;
        }
        Ok(Some(loaded))
    }

    /// Checks that nothing follows the last section, where consumers do not read.
    async fn check_length(&self, blob: &BlobReference) -> Result<()> {
        let name =
            ObjectName::parse(&blob.name).ok_or_else(|| TransferError::Name { found: blob.name.clone() })?;
        let found = self.loader.dataset().length(&name).await;
        let found = found.map_err(|error| LoadError::for_object(&blob.name, error))?;
        if found != blob.length {
            let (object, expected) = (blob.name.clone(), blob.length);
            return Err(VerifyError::Length { object, expected, found }.into());
        }
        Ok(())
    }

    /// Checks that the reverse delta leads back to the previous version.
    async fn check_reverse_delta(
        &mut self,
        before: Option<Loaded>,
        manifest: &Manifest,
        fetched: Option<Blob>,
    ) -> Result<()> {
        let (Some(before), Some(reverse), Some(fetched)) = (before, &manifest.reverse_delta, fetched) else {
            return Ok(());
        };
        let (Some(loaded), Some(parent)) = (&self.loaded, &before.manifest) else { return Ok(()) };
        let reached = self.loader.apply(vec![fetched], Some(loaded), parent, &before.reference).await?;
        let (expected, found) = (before.state.fingerprint(), reached.state.fingerprint());
        if expected != found {
            return Err(VerifyError::Reverse { object: reverse.name.clone(), expected, found }.into());
        }
        self.count_delta(Some(reverse));
        Ok(())
    }
}

/// The number of versions whose deltas are fetched together: as many as the limits allow, and at least one.
fn fetched_together(manifests: &[(ManifestReference, Manifest)]) -> usize {
    let (mut bytes, mut types) = (0, 0);
    let together = manifests.iter().take_while(|(_, manifest)| {
        bytes += manifest.delta.iter().chain(&manifest.reverse_delta).map(|blob| blob.length).sum::<u64>();
        types += manifest.types.len();
        bytes <= TOGETHER_BYTES && types <= TOGETHER_TYPES
    });
    together.count().max(1)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::samples;

    #[test]
    fn small_deltas_are_limited_by_their_number_and_large_ones_by_their_bytes() {
        let together = |length| {
            let mut manifest = samples::manifest(2);
            manifest.delta.as_mut().unwrap().length = length;
            fetched_together(&vec![(manifest.parent.unwrap(), manifest); 1000])
        };
        // The sample has two types.
        assert_eq!([together(1000), together(100 << 20), together(1 << 30)], [64, 2, 1]);
    }
}
