//! Tells whether a load will need every byte of its blobs, so that no request has to wait for a header.

use std::sync::atomic::Ordering;

use super::{Route, VersionLoader};
use crate::identifiers::DatasetId;
use crate::workers;

impl VersionLoader {
    /// For a producer, which records no state: any section in its directory may be one of its own last snapshot.
    pub(crate) fn expecting_own_snapshot(self) -> Self {
        let names = self.segments.reusable().and_then(|directory| directory.section_names().ok());
        self.has_fetched_snapshot.store(names.is_some_and(|names| !names.is_empty()), Ordering::Relaxed);
        self
    }

    /// Tells whether all sections of `route` are wanted, and the host probably has none of them.
    ///
    /// A wrong guess costs requests that are cancelled when the header arrives. A folder has no round trips to save.
    pub(super) async fn needs_all_bytes(&self, route: &Route, dataset: DatasetId) -> bool {
        let is_whole_snapshot = matches!(route, Route::Snapshot { .. }) && self.filter.is_everything();
        if !is_whole_snapshot || self.dataset.store().is_folder() {
            return false;
        }
        let Some(directory) = self.segments.reusable().cloned() else { return true };
        // An earlier attempt may have left sections, or found that they do not fit.
        if self.has_fetched_snapshot.swap(true, Ordering::Relaxed) {
            return false;
        }
        workers::run_blocking(move || directory.served_states(dataset).is_ok_and(|states| states.is_empty()))
            .await
    }
}
