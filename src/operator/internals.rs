//! The internal methods of [`Operator`].

use std::sync::Arc;

use super::Operator;

/// Methods of [`Operator`] that only Hollowcast's own crates use.
pub trait OperatorWarnings {
    /// Passes warnings to `warn`, and not to the log of the program.
    #[must_use]
    fn warnings(self, warn: impl Fn(&str) + Send + Sync + 'static) -> Self;
}

impl OperatorWarnings for Operator {
    fn warnings(self, warn: impl Fn(&str) + Send + Sync + 'static) -> Self {
        Self { warn: Arc::new(warn), ..self }
    }
}
