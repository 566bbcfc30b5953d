//! The typed handles of a consumer, which decide whether it can use a version with another schema (keeps semantics 25).

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use crate::error::{Error, Result};
use crate::state::State;

type Check = Box<dyn Fn(&State) -> Result<()> + Send + Sync>;

/// The checks of the handles that a consumer has created. Handles of the same kind share one.
#[derive(Default)]
pub(super) struct Handles(Mutex<BTreeMap<String, Check>>);

impl Handles {
    /// Adds the check of a handle. `kind` is the same for handles that read the same records.
    pub(super) fn add<E: Into<Error>>(
        &self,
        kind: String,
        check: impl Fn(&State) -> Result<(), E> + Send + Sync + 'static,
    ) {
        let mut checks = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        checks.entry(kind).or_insert_with(|| Box::new(move |state| check(state).map_err(Into::into)));
    }

    /// Checks that all handles can read `state`.
    pub(super) fn check(&self, state: &State) -> Result<()> {
        let checks = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        checks.values().try_for_each(|check| check(state))
    }
}
