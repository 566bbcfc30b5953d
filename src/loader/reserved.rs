//! Reserves the sections that the next process of the host needs, but that no recorded state names.

use futures::FutureExt;
use futures::future::BoxFuture;

use super::{Loaded, VersionLoader};
use crate::cache::{Purpose, Reservations};
use crate::identifiers::Sequence;
use crate::store::dataset::DatasetInternals;
use crate::workers;

impl VersionLoader {
    /// Reserves the indexes that this loader has mapped, and the sections of `loaded`, for `purpose`.
    pub(crate) fn reserve(&self, purpose: Purpose, loaded: Option<&Loaded>) -> BoxFuture<'_, ()> {
        let loaded = loaded.cloned();
        async move {
            let Some(directory) = self.segments.reusable() else { return };
            let mut sections = directory.mapped_derived();
            if loaded.is_none() && sections.is_empty() {
                return;
            }
            let reservations = Reservations::of(directory, &self.dataset.identity(), &self.filter);
            let now = self.dataset.environment().clock.now();
            workers::run_blocking(move || {
                if let Some(Loaded { state, reference, .. }) = loaded {
                    sections.extend(state.record(String::new(), Sequence(0), reference, now).sections());
                }
                reservations.write(&purpose, sections);
            })
            .await;
        }
        .boxed()
    }

    /// Ends the reservations of unfinished downloads. The caller has mapped the version that they were for.
    pub(super) async fn end_downloads(&self) {
        if let Some(directory) = self.segments.reusable() {
            let reservations = Reservations::of(directory, &self.dataset.identity(), &self.filter);
            workers::run_blocking(move || reservations.end_downloads()).await;
        }
    }
}
