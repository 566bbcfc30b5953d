//! Collects the errors of a verification.

use std::collections::HashSet;

use super::VerifyError;
use crate::error::{Error, Result};

/// The errors about damaged and missing objects, in the order in which they were found.
#[derive(Default)]
pub(super) struct Damage {
    errors: Vec<Error>,
}

impl Damage {
    pub(super) fn add(&mut self, error: impl Into<Error>) {
        self.errors.push(error.into());
    }

    /// Returns the value of `result`, or `None` if an object is damaged or missing. Other errors end the verification.
    pub(super) fn note<T>(&mut self, result: Result<T, impl Into<Error>>) -> Result<Option<T>> {
        match result.map_err(Into::into) {
            Err(error) if error.is_loss() => {
                self.add(error);
                Ok(None)
            }
            result => result.map(Some),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.errors.is_empty()
    }

    pub(super) fn into_result(self) -> Result<()> {
        let (mut errors, mut messages) = (self.errors, HashSet::new());
        // Some manifests are fetched twice.
        errors.retain(|error| messages.insert(error.to_string()));
        if errors.len() > 1 {
            return Err(VerifyError::Several { errors }.into());
        }
        errors.pop().map_or(Ok(()), Err)
    }
}
