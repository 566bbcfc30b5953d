//! What the searches below each `/*` have shown, which decides whether a dataset is absent or only unknown.

use std::collections::BTreeSet;

use hollowcast::Store;
use hollowcast::internal::cache::StateDirectory;

/// The state of the searches below one `/*`.
pub(super) struct Searches {
    store: Store,
    /// The folders that the last listing could not read; `None` until the store was listed.
    unreadable: Option<BTreeSet<String>>,
    is_failing: bool,
}

impl Searches {
    pub(super) fn new(store: Store) -> Self {
        Self { store, unreadable: None, is_failing: false }
    }

    /// Notes a listing, all of whose datasets are followed by now.
    pub(super) fn note_listing(&mut self, unreadable: BTreeSet<String>) {
        self.is_failing = !unreadable.is_empty();
        self.unreadable = Some(unreadable);
    }

    pub(super) fn note_failure(&mut self) {
        self.is_failing = true;
    }

    /// Tells whether the last search has failed, or could not read a folder.
    pub(super) fn is_failing(&self) -> bool {
        self.is_failing
    }

    /// Tells whether the store may have a dataset called `name` that no search has found.
    pub(super) fn may_have_missed(&self, name: &str, directory: Option<&StateDirectory>) -> bool {
        self.unreadable.as_ref().is_none_or(|unreadable| unreadable.contains(name))
            && self
                .store
                .dataset(name)
                .is_ok_and(|dataset| !directory.is_some_and(|directory| directory.is_retired(&dataset)))
    }
}
