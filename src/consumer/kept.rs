//! Recently used states, kept for a quick way back (keeps semantics 21).

use crate::format::ManifestReference;
use crate::identifiers::{DatasetId, Version};
use crate::loader::Loaded;

/// The default number of kept states. Most rollbacks go back a version or two, and states on the same base share all unchanged data.
pub(super) const DEFAULT_KEPT: usize = 3;

/// States other than the current one, the most recently used first.
pub(super) struct KeptStates {
    limit: usize,
    states: Vec<Loaded>,
}

impl KeptStates {
    /// Keeps up to `limit` states.
    pub(super) fn new(limit: usize) -> Self {
        Self { limit, states: Vec::new() }
    }

    /// Removes and returns the state that `target` names.
    pub(super) fn take(&mut self, target: &ManifestReference) -> Option<Loaded> {
        let at = self.states.iter().position(|kept| kept.reference == *target)?;
        Some(self.states.remove(at))
    }

    /// Finds the state of a version.
    pub(super) fn find(&self, dataset: DatasetId, version: Version) -> Option<&Loaded> {
        self.states.iter().find(|kept| kept.state.version() == version && kept.state.dataset() == dataset)
    }

    /// Adds a state, and returns the least recently used one if there are too many.
    #[must_use]
    pub(super) fn keep(&mut self, left: Loaded) -> Option<Loaded> {
        self.states.insert(0, left);
        if self.states.len() > self.limit { self.states.pop() } else { None }
    }

    pub(super) fn len(&self) -> usize {
        self.states.len()
    }

    /// Removes and returns all states but the most recently used one.
    pub(super) fn take_older(&mut self) -> Vec<Loaded> {
        self.states.split_off(self.states.len().min(1))
    }

    /// Removes and returns the states for which `matches` holds.
    pub(super) fn take_if(&mut self, matches: impl Fn(&Loaded) -> bool) -> Vec<Loaded> {
        self.states.extract_if(.., |kept| matches(kept)).collect()
    }

    /// Removes and returns all states.
    pub(super) fn clear(&mut self) -> Vec<Loaded> {
        std::mem::take(&mut self.states)
    }
}
