//! The internal methods of [`Retention`].

use super::choice::RetentionChoice;
use super::{Retention, RetentionPolicy};
use crate::error::Result;
use crate::loader::Chain;
use crate::log::Log;
use crate::store::Dataset;

/// Methods of [`Retention`] that only Hollowcast's own crates use.
pub trait RetentionInternals {
    /// As [`Retention::new`], for a caller that knows which values its user has stated.
    #[must_use]
    fn with_choice(dataset: &Dataset, writer: impl Into<String>, choice: RetentionChoice) -> Self;

    /// Returns the policy that applies, with what the dataset remembers.
    async fn policy(&self) -> Result<RetentionPolicy>;
}

impl RetentionInternals for Retention {
    fn with_choice(dataset: &Dataset, writer: impl Into<String>, choice: RetentionChoice) -> Self {
        Self { log: Log::new(dataset.clone(), writer), choice, cleaned: None }
    }

    async fn policy(&self) -> Result<RetentionPolicy> {
        let dataset = self.log.dataset();
        Ok(self.choice.policy(self.choice.read_stored(dataset, Chain::open(dataset).await?.entry()).await?))
    }
}
