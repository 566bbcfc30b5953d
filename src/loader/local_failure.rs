//! The limits and the damaged files of this host while it loads a version. No route is to blame for them.

use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;

use super::expansion::expanded_bytes;
use super::fetch::{first_length, wanted_sections};
use super::packed::wrong_snapshot;
use super::partial::part_of;
use super::refused_blobs::RefusedBlobs;
use super::transfer::{RemoteBlob, TransferError};
use super::{Blob, LoadError, Loaded, Route, VersionLoader};
use crate::cache::{CacheError, SegmentStore, is_at_process_limit, is_shortage};
use crate::error::Error;
use crate::format::{FormatError, Manifest};
use crate::identifiers::Version;
use crate::part::Part;
use crate::state::State;

/// All that a route has read when it comes to a wrong result.
pub(super) struct Suspects<'a> {
    pub(super) start: Option<&'a State>,
    /// A state that builds on the same snapshot as the wrong result, if the route has got so far.
    pub(super) base: Option<&'a State>,
    pub(super) blobs: &'a [Blob],
    pub(super) segments: &'a SegmentStore,
}

impl Suspects<'_> {
    /// Refuses the `blamed` blobs and returns their `error`, unless a file of this host is damaged
    /// (keeps semantics 24), or the snapshot below them fails its deferred check (keeps semantics 22).
    pub(super) fn blame(&self, blamed: &[Blob], error: LoadError, refused_blobs: &RefusedBlobs) -> Error {
        let wrong_snapshot = self.base.and_then(wrong_snapshot);
        let of_start = self.start.map_or(Ok(()), |state| state.recheck(self.segments));
        let sections = self.blobs.iter().flat_map(|blob| blob.fetched.sections.values());
        let of_blobs = self.segments.recheck(sections.map(|section| &**section.segment()), Duration::ZERO);
        if let Err(damage) = of_start.and(of_blobs) {
            return damage.into();
        }
        if let Some((object, error)) = wrong_snapshot {
            refused_blobs.add(object);
            return error.into();
        }
        blamed.iter().for_each(|blob| refused_blobs.add(&blob.name));
        error.into()
    }
}

/// Tells whether the state directory, the memory or a limit of the process has failed, and not the store or a blob.
pub(super) fn is_local(error: &Error) -> bool {
    let is_of_writing = matches!(
        error.downcast_ref(),
        Some(TransferError::Sink { .. } | TransferError::Format(FormatError::Output { .. }))
    );
    // Bytes that are not a section are noticed when they are stored.
    !error.is_loss()
        && (is_of_writing || error.downcast_ref::<CacheError>().is_some() || is_at_process_limit(error))
}

/// Tells whether `route` needs room for more than its `target`: for the versions on the way, or for patches beside their expansion.
pub(super) fn needs_extra_room(route: &Route, target: &Manifest) -> bool {
    let has_patches = matches!(route, Route::Forward(_)) && target.has_patches_to(target.version);
    route.blobs().count() > 1 || has_patches
}

/// Tells whether `route` may fit where `failed` did not: it leaves out some of its deltas, or needs no snapshot.
pub(super) fn may_be_smaller(route: &Route, failed: &Route) -> bool {
    match (route, failed) {
        (
            Route::Snapshot { deltas, .. },
            Route::Snapshot { deltas: failed, .. } | Route::Forward(failed) | Route::Reverse(failed),
        ) => deltas.len() < failed.len(),
        _ => true,
    }
}

impl VersionLoader {
    /// On a small disk, puts a snapshot before deltas that are half as large. Deltas stay beside the `current` state, and a snapshot replaces it.
    ///
    /// A part, too, compares the first two routes again: it fetches only its share of a snapshot, but all of each small delta.
    pub(super) fn for_the_disk<R: Iterator<Item = Route> + Send>(
        &self,
        routes: R,
        current: Option<&Loaded>,
        target: &Manifest,
    ) -> impl Iterator<Item = Route> + Send {
        let place = self.segments.state_directory().zip(current);
        let is_small = place.is_some_and(|(directory, own)| directory.is_crowded_by(own.state.disk_bytes()));
        let parts = self.filter.part().map_or(1, Part::count);
        let mut routes = routes.fuse();
        let mut first: Vec<_> = routes.by_ref().take(if is_small || parts > 1 { 2 } else { 0 }).collect();
        first.sort_by_key(|route| match route {
            Route::Snapshot { .. } if is_small => route.bytes_of_part(target, parts) / 2,
            _ => route.bytes_of_part(target, parts),
        });
        first.into_iter().chain(routes)
    }

    /// Replaces the `error` of a full disk by one that tells how much space `route` needs. Costs a request for the header of each blob.
    pub(super) fn with_needed_bytes<'a>(
        &'a self,
        error: Error,
        route: &'a Route,
        version: Version,
    ) -> BoxFuture<'a, Error> {
        async move {
            let Some(directory) = self.segments.state_directory().filter(|_| is_shortage(&error)) else {
                return error;
            };
            let (blobs, requests): (Vec<_>, _) = (route.blobs().collect(), self.requests());
            let mut needed_bytes = 0_u64;
            for blob in blobs {
                let opened =
                    RemoteBlob::open(&self.dataset, blob, first_length(&self.filter), &requests).await;
                let Ok(remote) = opened else { return error };
                for section in wanted_sections(remote.header(), &self.filter) {
                    let Some(expanded) = expanded_bytes(&remote, section).await else { return error };
                    let parts = part_of(section.id, &self.filter).map_or(1, Part::count);
                    let bytes = match u64::from(parts / section.id.parts) {
                        0 | 1 => self.room_of_section()(&section) + expanded,
                        // The old rows of other parts are about as large as the expansion.
                        cut => section.host_bytes() + expanded + section.host_bytes().max(expanded) / cut,
                    };
                    needed_bytes = needed_bytes.saturating_add(bytes);
                }
            }
            directory.too_small(&error, version, needed_bytes).map_or(error, Error::from)
        }
        .boxed()
    }
}
