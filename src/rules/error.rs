//! Errors of stored rules.

use crate::error::{Classify, ErrorKind};

const REPLACE: &str = "set all rules again with `hollowcast rules URL --clear` and their options";

/// The reason why the rules of a dataset cannot be used or changed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RulesError {
    #[error("the rules in {object} cannot be read: {reason}; restore the object, or {REPLACE}")]
    Damaged { object: String, reason: &'static str },
    #[error("the rules in {object} are missing; restore the object, or {REPLACE}")]
    Missing { object: String },
    #[error("the rules in {object} are not trusted: {reason}; find out who wrote them, then {REPLACE}")]
    Untrusted { object: String, reason: &'static str },
    #[error("the rules have {found} bytes, and at most {limit} can be stored; remove some")]
    TooLarge { found: u64, limit: u64 },
    #[error("{object} has an absurdly high number; delete it")]
    TooHigh { object: String },
    #[error("the rules of the dataset were changed meanwhile; try again")]
    Changed,
}

impl Classify for RulesError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::Damaged { .. } | Self::Missing { .. } | Self::TooHigh { .. } => ErrorKind::Corrupt,
            Self::Untrusted { .. } => ErrorKind::Untrusted,
            Self::TooLarge { .. } => ErrorKind::Invalid,
            Self::Changed => ErrorKind::Conflict,
        }
    }
}
