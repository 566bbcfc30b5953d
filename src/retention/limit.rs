//! Notices a history that is shorter than retention wants, because the log has no room for more snapshots (keeps
//! semantics 14).

use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;

use crate::environment::milliseconds;
use crate::error::Result;
use crate::loader::Chain;
use crate::log::LogEntry;
use crate::store::Dataset;
use crate::store::dataset::DatasetInternals;

/// The history that the log can keep.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ShortHistory {
    /// The number of versions.
    pub versions: u64,
    /// The age of the oldest one.
    pub age: Duration,
}

impl ShortHistory {
    /// Returns the history of `tail` if the limit of snapshots makes it shorter than `max_age`.
    ///
    /// Costs a request for every 256 versions if the log is at that limit, and otherwise none.
    ///
    /// # Errors
    /// Any error of fetching a manifest.
    #[must_use]
    pub fn find<'a>(
        dataset: &'a Dataset,
        tail: &'a LogEntry,
        max_age: Duration,
    ) -> BoxFuture<'a, Result<Option<Self>>> {
        async move {
            if max_age.is_zero() {
                return Ok(None);
            }
            let chain = Chain::at(dataset, tail.clone());
            let Some(first) = chain.oldest_after_cut().await? else { return Ok(None) };
            let created_at_ms = chain.manifest(&first).await?.created_at_ms;
            let now = milliseconds(dataset.environment().clock.now());
            let age = Duration::from_millis(now.saturating_sub(created_at_ms));
            let versions = tail.latest_version().next().0.saturating_sub(first.version.0);
            Ok((age < max_age).then_some(Self { versions, age }))
        }
        .boxed()
    }
}
