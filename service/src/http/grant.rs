//! What a request may see.

use std::sync::Arc;

use glob::Pattern;

/// A right to a dataset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Right {
    /// The records, schema and events of the current version.
    Read,
    /// Also other versions, differences, the past of records, and the fleet.
    History,
}

/// The rights of a request.
#[derive(Clone)]
pub(crate) enum Grant {
    /// The service has no tokens.
    Anybody,
    /// The token of `http.token_file`, which has all rights.
    Single,
    Named(Arc<NamedToken>),
}

/// A token of `http.tokens_file`, with patterns for the names of its datasets.
pub(crate) struct NamedToken {
    pub(super) name: String,
    pub(super) read: Vec<Pattern>,
    pub(super) history: Vec<Pattern>,
}

impl Grant {
    /// Decides on all access to datasets. Without a right, the request must not learn that the dataset exists.
    pub(crate) fn right_to(&self, dataset: &str) -> Option<Right> {
        let Self::Named(token) = self else { return Some(Right::History) };
        let matches = |patterns: &[Pattern]| patterns.iter().any(|pattern| pattern.matches(dataset));
        match matches(&token.history) {
            true => Some(Right::History),
            false => matches(&token.read).then_some(Right::Read),
        }
    }

    /// Returns the name of the token, for the access log.
    pub(crate) fn name(&self) -> Option<&str> {
        match self {
            Self::Anybody => None,
            Self::Single => Some("http.token_file"),
            Self::Named(token) => Some(&token.name),
        }
    }
}
