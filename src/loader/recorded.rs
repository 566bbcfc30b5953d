//! States that the host has recorded in its state directory, which are loaded without the network (keeps semantics 24).

use std::sync::{Arc, Mutex, PoisonError};
use std::time::SystemTime;

use futures::FutureExt;
use futures::future::BoxFuture;
use rayon::prelude::*;

use super::packed::NeededForms;
use super::{LoadError, Loaded, VersionLoader};
use crate::cache::{CheckFile, CheckProgress, Records, SectionName, ServedState};
use crate::error::Result;
use crate::format::ManifestReference;
use crate::identifiers::{DatasetId, Sequence};
use crate::state::{Section, State};
use crate::store::dataset::DatasetInternals;
use crate::workers;

/// Stands for a ring in the records of [`VersionLoader::remember`]. The names of real rings have no control characters.
pub(super) const LOADED: &str = "\u{1}loaded";

impl VersionLoader {
    /// Finds the version `target` among the states that the host has recorded, for whatever ring and URL.
    pub(crate) async fn recorded(&self, dataset: DatasetId, target: &ManifestReference) -> Option<Loaded> {
        let (loader, target) = (self.clone(), *target);
        let find = move || {
            let states = loader.segments.state_directory()?.served_states(dataset).ok()?;
            let repaired = loader.dataset.keys.repaired();
            let mut states = states
                .into_iter()
                .flatten()
                .filter(|state| state.manifest == target && state.sequence >= repaired);
            states.find_map(|state| loader.reopen(&state, false).ok())
        };
        workers::run(find).await
    }

    /// Loads a recorded state from the state directory, without the network. Lookups do not wait for the disk if all pages are `prefaulted`,
    /// which applies only to plain rows.
    ///
    /// # Errors
    /// `NotFound` if a section was deleted or the record lacks a type; `Corrupt` if the record does not fit its sections.
    pub(crate) fn reopen(&self, served: &ServedState, prefaulted: bool) -> Result<Loaded> {
        let has_packed_snapshots = served.has_packed_snapshots;
        let (forms, snapshot) = (self.needed_forms(has_packed_snapshots), self.snapshot_under_check(served));
        let missing_seals = Mutex::new(Vec::new());
        let find = |name: &SectionName| -> Result<Arc<Section>> {
            let found = self.find_recorded(*name, forms, snapshot.is_some())?;
            let (section, seals) = found.ok_or_else(|| LoadError::SectionGone { name: name.to_string() })?;
            missing_seals.lock().unwrap_or_else(PoisonError::into_inner).extend(seals);
            if prefaulted && forms == NeededForms::Plain {
                section.segment().prefault()?;
            }
            Ok(section)
        };
        let state = State::reopen(served, &self.filter, |names| names.par_iter().map(find).collect())?;
        let mut state = state.omitting_plain_rows(self.compacts_without_plain_rows(has_packed_snapshots));
        if forms != NeededForms::Plain {
            state.release_hashed_rows(&self.segments);
        }
        let seals = missing_seals.into_inner().unwrap_or_else(PoisonError::into_inner);
        if let Some(snapshot) = snapshot.filter(|_| !seals.is_empty()) {
            state = state.with_resumed_check(&snapshot, seals, &self.segments);
            if !self.defers_check_of(forms) {
                state.check_snapshot(|| false).map_err(|failure| failure.error)?;
            }
        }
        Ok(Loaded { state: Arc::new(state), reference: served.manifest, manifest: None })
    }

    /// Returns the snapshot of a state that may have been recorded before its check ended, unless that has failed.
    fn snapshot_under_check(&self, served: &ServedState) -> Option<String> {
        let files = served.types.iter().filter_map(|own| CheckFile::of(&self.segments, &own.name, &own.base));
        let mut notes: Vec<_> = files.filter_map(|file| file.read()).collect();
        if notes.iter().any(|note| note.progress == CheckProgress::Failed) {
            return None;
        }
        notes.pop().map(|note| note.snapshot)
    }

    /// Records the newest version, which log entry `sequence` names, for processes that load it next. A failure costs them only time.
    pub(crate) async fn remember(&self, loaded: &Loaded, sequence: Sequence) {
        let now = self.dataset.environment().clock.now();
        if let Err(error) = self.record(loaded, LOADED, sequence, now).await {
            tracing::debug!(%error, "the loaded version cannot be recorded in the state directory");
        }
    }

    /// Records a state in the state directory, so that a restart needs no network. Log entry `sequence` confirmed the state as the target of `ring`.
    pub(crate) fn record<'a>(
        &'a self,
        loaded: &'a Loaded,
        ring: &str,
        sequence: Sequence,
        confirmed_at: SystemTime,
    ) -> BoxFuture<'a, Result<()>> {
        let ring = ring.to_owned();
        async move {
            let Some(directory) = self.segments.state_directory().cloned() else { return Ok(()) };
            let (loaded, origin) = (loaded.clone().with_unfilled_list(), self.dataset.identity());
            let recorded = workers::run_blocking(move || {
                let mut served = loaded.state.record(ring, sequence, loaded.reference, confirmed_at);
                served.has_packed_snapshots = loaded.has_packed_snapshots();
                Records { directory: &directory, url: &origin, dataset: served.dataset }
                    .write(&served, loaded.state.filter())
            });
            Ok(recorded.await?)
        }
        .boxed()
    }
}
