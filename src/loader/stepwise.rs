//! Takes a route whose deltas together take too much of the state directory, or too many open files.
//!
//! Producers add snapshots by the compressed size of deltas. Deltas that compress much better than the rest of the dataset can therefore take
//! many times its space.

use std::sync::Arc;

use futures::FutureExt;
use futures::future::BoxFuture;

use super::{Loaded, Route, VersionLoader, build};
use crate::cache::{ExpectedFiles, FilePressure, is_at_process_limit, is_shortage};
use crate::error::{Error, Result};
use crate::format::{Manifest, ManifestReference};
use crate::state::{Compaction, CompactionThresholds};
use crate::workers;

/// A route with up to this many blobs needs hardly more files than its compactions would.
const FEW_BLOBS: usize = 4;

impl VersionLoader {
    /// Tells whether [`VersionLoader::take_stepwise`] could save space on `route`.
    pub(super) fn has_steps(&self, route: &Route) -> bool {
        let snapshots = usize::from(matches!(route, Route::Snapshot { .. }));
        self.checks_parts && route.blobs().count() > snapshots + 1
    }

    /// As [`VersionLoader::take`], but begins again stepwise if the deltas crowd the disk. Their sections need no second download.
    ///
    /// A state that just fits would leave room neither for its compaction nor for a snapshot, and the host would stay at it for good.
    pub(super) async fn take_with_room(
        &self,
        route: &Route,
        current: Option<&Loaded>,
        manifest: &Arc<Manifest>,
        target: &ManifestReference,
    ) -> Result<(Loaded, u64)> {
        let Some((loaded, fetched_bytes)) =
            self.take_if_files_suffice(route, current, manifest, target).await?
        else {
            return self.take_stepwise(route, current, manifest, target).await;
        };
        if !self.has_steps(route) || !loaded.state.crowds(&self.segments, &CompactionThresholds::default()) {
            return Ok((loaded, fetched_bytes));
        }
        workers::run(move || drop(loaded)).await;
        let (loaded, more_bytes) = match self.take_stepwise(route, current, manifest, target).await {
            // The disk is too small for a compaction.
            Err(error) if is_shortage(&error) => self.take(route, current, manifest, target).await?,
            taken => taken?,
        };
        Ok((loaded, fetched_bytes + more_bytes))
    }

    /// As [`VersionLoader::take`]. Returns `None` if the process has too few files for all deltas at once.
    async fn take_if_files_suffice(
        &self,
        route: &Route,
        current: Option<&Loaded>,
        manifest: &Arc<Manifest>,
        target: &ManifestReference,
    ) -> Result<Option<(Loaded, u64)>> {
        if !self.has_steps(route) || self.segments.state_directory().is_none() {
            return self.take(route, current, manifest, target).await.map(Some);
        }
        let blobs = route.blobs().count();
        // These files stay open until a compaction, so other loads need as many again meanwhile.
        let _expected = ExpectedFiles::add(2 * blobs);
        if blobs > FEW_BLOBS && FilePressure::of_process() > FilePressure::Low {
            return Ok(None);
        }
        match self.take(route, current, manifest, target).await {
            Err(error) if is_at_process_limit(&error) => Ok(None),
            taken => taken.map(Some),
        }
    }

    /// As [`VersionLoader::take`], but fetches one blob at a time, and compacts in between. Nobody sees the versions on the way.
    pub(super) fn take_stepwise<'a>(
        &'a self,
        route: &'a Route,
        current: Option<&'a Loaded>,
        manifest: &'a Arc<Manifest>,
        target: &'a ManifestReference,
    ) -> BoxFuture<'a, Result<(Loaded, u64)>> {
        async move {
            let (mut blobs, requests): (Vec<_>, _) = (route.blobs().collect(), self.requests());
            let last = blobs.pop().expect("the route has steps");
            let start = current.filter(|_| !matches!(route, Route::Snapshot { .. }));
            let (mut state, mut fetched_bytes) = (start.map(|loaded| Arc::clone(&loaded.state)), 0);
            let omits_plain_rows = self.compacts_without_plain_rows(manifest.has_packed_snapshots());
            // The compactions on the way need checked rows.
            let checking = self.clone().with_rows(self.rows.checking_first());
            for reference in blobs {
                let blob = checking.fetch_on_route(reference, manifest, &requests).await?;
                fetched_bytes += blob.fetched.fetched_bytes;
                let (refused_blobs, segments) = (Arc::clone(&self.refused_blobs), self.segments.clone());
                let next = workers::run(move || {
                    let next = build(
                        state.as_deref(),
                        std::slice::from_ref(&blob),
                        &refused_blobs,
                        &segments,
                        None,
                    )?;
                    let next = next.omitting_plain_rows(omits_plain_rows);
                    // A restart needs the seals. It finds no record of the state unless that matches the manifest in the end.
                    blob.seal(&next);
                    let thresholds = CompactionThresholds::default().on_disk(&next, &segments);
                    let compacted = Compaction::of(&next, &thresholds, &segments, || false)?.finish(&next);
                    Ok::<_, Error>(Arc::new(compacted.unwrap_or(next)))
                });
                state = Some(next.await?);
            }
            let blob = self.fetch_on_route(last, manifest, &requests).await?;
            fetched_bytes += blob.fetched.fetched_bytes;
            let start = state.map(|state| Loaded { state, reference: *target, manifest: None });
            Ok((self.apply(vec![blob], start.as_ref(), manifest, target).await?, fetched_bytes))
        }
        .boxed()
    }
}
