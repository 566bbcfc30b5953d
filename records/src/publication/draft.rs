//! A version that is prepared, and its publication.

use std::future::pending;
use std::pin::pin;
use std::sync::Arc;

use futures::future::{Either, select};
use hollowcast::internal::log::LogEntry;
use hollowcast::producer::{CycleOptions, CycleOutcome, DryRun, Standby};
use hollowcast::progress::Progress;
use hollowcast::{Error, Result};

use super::Records;

/// A version whose producer has not claimed the dataset yet; see [`Publisher::draft`](super::Publisher::draft).
pub struct Draft {
    /// The producer, with the newest version.
    pub standby: Standby,
    /// The records to publish.
    pub records: Records,
    pub(super) progress: Arc<dyn Progress>,
}

/// The result of [`Draft::publish`] or of a [`Rollback`](super::Rollback).
#[derive(Debug)]
#[non_exhaustive]
pub struct Receipt {
    /// The new version, or the newest one if nothing has changed.
    pub outcome: CycleOutcome,
    /// The newest log entry before the cycle.
    pub before: LogEntry,
    /// The newest log entry after the cycle. It tells which consumers get the version.
    pub after: LogEntry,
}

impl Receipt {
    /// Describes a version that was published without a [`Draft`].
    #[doc(hidden)]
    #[must_use]
    pub fn new(outcome: CycleOutcome, before: LogEntry, after: LogEntry) -> Self {
        Self { outcome, before, after }
    }
}

impl Draft {
    /// Returns the result that [`Draft::publish`] would have. Works beside a live producer.
    ///
    /// # Errors
    /// As [`Standby::dry_run`].
    pub async fn dry_run(&mut self, options: CycleOptions) -> Result<DryRun> {
        Box::pin(self.records.dry_run(&mut self.standby, options, &*self.progress)).await
    }

    /// Claims the dataset, publishes the records, and releases the dataset, also after an error.
    ///
    /// # Errors
    /// As [`Standby::start`] and [`Records::publish`].
    pub async fn publish(self, options: CycleOptions) -> Result<Receipt> {
        Box::pin(self.publish_until(options, pending())).await
    }

    /// Runs [`Draft::publish`], but gives the cycle up as soon as `interrupt` returns an error, and fails with that.
    ///
    /// Unlike dropping the future, this releases the dataset, so that the next producer need not wait.
    pub async fn publish_until(
        self,
        options: CycleOptions,
        interrupt: impl Future<Output = Error>,
    ) -> Result<Receipt> {
        let mut producer = Box::pin(self.standby.start()).await?;
        let before = producer.entry().clone();
        let cycle = Box::pin(self.records.publish(&mut producer, options, &*self.progress));
        let outcome = match select(pin!(interrupt), cycle).await {
            Either::Left((error, _)) => Err(error),
            Either::Right((outcome, _)) => outcome,
        };
        let after = producer.entry().clone();
        producer.stop().await;
        Ok(Receipt { outcome: outcome?, before, after })
    }
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use hollowcast::producer::Memory;
    use hollowcast::{Dataset, ErrorKind, Producer, Schema, Store, Version};

    use super::*;
    use crate::ingest::Source;
    use crate::publication::{Input, InputOptions, Publisher, Typed};

    async fn draft(dataset: &Dataset, csv: &str) -> Draft {
        let keys = vec![Typed { type_name: None, value: vec!["id".to_owned()] }];
        let options = InputOptions { type_name: Some("Item".to_owned()), keys, ..InputOptions::default() };
        let value = Source::spooled("items.csv", &mut csv.as_bytes(), None).unwrap();
        let input = Input { sources: vec![Typed { type_name: None, value }], deletes: Vec::new() };
        let producer = Producer::builder(dataset, Schema::default()).memory(Memory::Heap);
        Publisher::new(options).draft(producer, |_| Ok(input)).await.unwrap()
    }

    #[tokio::test]
    async fn the_dataset_is_released_after_an_error_and_after_an_interrupt() {
        let (dataset, options) = (Store::memory().dataset("items").unwrap(), CycleOptions::default);
        let twice = draft(&dataset, "id,price\n1,5\n1,6\n").await.publish(options()).await;
        assert_eq!(twice.unwrap_err().kind(), ErrorKind::Invalid);

        let interrupt = ready(Error::new(ErrorKind::Cancelled, "interrupted"));
        let interrupted =
            Box::pin(draft(&dataset, "id,price\n1,5\n").await.publish_until(options(), interrupt)).await;
        assert_eq!(interrupted.unwrap_err().kind(), ErrorKind::Cancelled);

        let receipt = draft(&dataset, "id,price\n2,7\n").await.publish(options()).await.unwrap();
        assert_eq!(receipt.outcome.version(), Version(1));
        assert_eq!(
            (receipt.before.latest_version(), receipt.after.latest_version()),
            (Version::NONE, Version(1))
        );
    }
}
