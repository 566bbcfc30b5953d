//! Leads from the changes to a routine copy, without stopping them while the copy waits.

use anyhow::Result;
use futures::TryStreamExt;
use hollowcast::internal::tasks::log_fields::with_version;
use hollowcast::producer::CycleOutcome;

use super::Session;
use crate::feed::copies::Occasion;
use crate::feed::{Batch, ChangeSource, CopyAgain, Preparation};

impl<S: ChangeSource> Session<'_, S> {
    /// Returns the occasion if the copy can begin, and sets `is_preparing` if it waits.
    pub(super) async fn prepare(
        &mut self,
        committed: &S::Position,
        is_preparing: &mut bool,
    ) -> Result<Option<Occasion>> {
        let preparation = self.source.prepare_copy(committed).await;
        *is_preparing = matches!(preparation, Ok(Preparation::Waiting));
        match preparation {
            Ok(Preparation::Waiting) => Ok(None),
            Ok(Preparation::Ahead) => Ok(Some(Occasion::Routine)),
            Ok(Preparation::Positioned) => Ok(Some(Occasion::Comparison)),
            Err(error) if error.is::<CopyAgain>() => Err(error),
            Err(error) => {
                tracing::warn!("the routine copy is postponed: {error}");
                self.copies.ended(false);
                Ok(None)
            }
        }
    }

    /// Publishes the changes up to the position of the prepared copy. If they are refused, the copy cannot be compared with them.
    pub(super) async fn catch_up(&mut self, committed: S::Position) -> Result<Occasion> {
        let mut batches = self.source.follow(&committed);
        let mut pending = Batch::<S>::empty(committed);
        loop {
            let next = batches.try_next().await.map_err(|error| self.unreadable_change(error))?;
            let is_last = next.map(|next| pending.append(next)).is_none();
            if !is_last && !pending.is_full() {
                continue;
            }
            match self.publish(&pending).await {
                Ok(outcome) => self.feed.health.producer.succeeded(&outcome, self.producer.state()),
                Err(error) => return self.refuse(error).await.map(|_| Occasion::Repair),
            }
            self.source.acknowledge(&pending.position).await?;
            if is_last {
                return Ok(Occasion::Comparison);
            }
            pending = Batch::empty(pending.position);
        }
    }

    /// Counts what a routine copy has changed, and warns if the changes should have brought it.
    pub(super) fn report_differences(&self, occasion: Occasion, outcome: &CycleOutcome) {
        if !matches!(occasion, Occasion::Routine | Occasion::Comparison) {
            return;
        }
        let differences = self.feed.health.compared(outcome).join(", ");
        if occasion == Occasion::Comparison && !differences.is_empty() {
            with_version(self.producer.version().0, || {
                tracing::warn!(
                    "the routine copy has repaired differences that the stream missed (records: {differences}); \
                 compare version {} with the one before to see them",
                    self.producer.version()
                );
            });
        }
    }
}
