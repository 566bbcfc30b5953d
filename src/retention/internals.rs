//! The internal methods of [`Retention`].

use super::{Retention, ShortHistory};
use crate::error::Result;
use crate::loader::Chain;

/// Methods of [`Retention`] that only Hollowcast's own crates use.
pub trait RetentionInternals {
    /// Returns the history if the log cannot keep it for the `max_age` of the policy.
    async fn short_history(&self) -> Result<Option<ShortHistory>>;
}

impl RetentionInternals for Retention {
    async fn short_history(&self) -> Result<Option<ShortHistory>> {
        let (dataset, max_age) = (self.log.dataset(), self.policy.max_age);
        let find = |chain: Chain| async move { ShortHistory::find(dataset, chain.entry(), max_age).await };
        Chain::despite_retention(dataset, find).await
    }
}
