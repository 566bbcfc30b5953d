//! Warns that older programs cannot read packed snapshots, when a version turns them on.

use std::sync::Arc;

use super::builder::Settings;
use super::newest::Newest;
use super::prepare::Prepared;
use crate::fleet::{Demand, some_names};
use crate::identifiers::Version;
use crate::store::Dataset;

/// The first version with packed snapshots.
pub(super) struct PackedWarning {
    version: Version,
    is_new_dataset: bool,
    warn: Arc<dyn Fn(&str) + Send + Sync>,
}

impl PackedWarning {
    /// Returns `None` unless `next` turns packed snapshots on.
    pub(super) fn of(settings: &Settings, newest: &Newest, next: &Prepared) -> Option<Self> {
        let turns_on = next.has_packed_snapshots && !newest.has_packed_snapshots();
        turns_on.then(|| Self {
            version: next.state.version(),
            is_new_dataset: newest.reference.is_none(),
            warn: Arc::clone(&settings.warn),
        })
    }

    /// Reads the reports of the consumers, and warns.
    ///
    /// An existing dataset may have older programs that do not report. A new one breaks none, so it warns only of
    /// the older consumers that are known to wait for it.
    pub(super) async fn tell(self, dataset: Dataset) {
        let demand = Box::pin(Demand::read(&dataset)).await;
        let older = Vec::from_iter(demand.without_packed_snapshots);
        if self.is_new_dataset && older.is_empty() {
            return;
        }
        let consumers = match demand.failure {
            Some(failure) => {
                format!("; the consumers are unknown, because their reports cannot be read: {failure}")
            }
            None if older.is_empty() => String::new(),
            None => format!("; these consumers are older: {}", some_names(&older)),
        };
        (self.warn)(&format!(
            "from version {} on, the snapshots are packed, which release 0.2.1 and older cannot read: upgrade all \
             consumers, agents, mirrors and writers first, or turn packed snapshots off{consumers}",
            self.version
        ));
    }
}

impl Newest {
    /// Tells whether the dataset has packed snapshots. If the manifest is lost, so is the choice.
    pub(super) fn has_packed_snapshots(&self) -> bool {
        self.manifest.as_ref().is_some_and(|manifest| manifest.has_packed_snapshots())
    }
}
