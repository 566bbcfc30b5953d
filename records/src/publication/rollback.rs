//! The steps of a rollback, for every program that has one.

use std::pin::pin;

use futures::future::{Either, select};
use hollowcast::error::without_secrets;
use hollowcast::internal::loader::Chain;
use hollowcast::internal::log::{LogEntry, LogError};
use hollowcast::internal::prelude::*;
use hollowcast::producer::{CycleOptions, CycleOutcome, DryRun, ProducerBuilder, Standby};
use hollowcast::{Dataset, Error, Operator, Result, Version};

use super::{Receipt, refuse_fed};
use crate::internal::describe::holds::DEFAULT_RING;
use crate::internal::shell::quoted;

/// Pins the consumers at an older version, publishes its content as a new version, and holds the consumers there.
///
/// All later versions wait for an unpin. Consumers that are pinned at another version stay there. A live producer and a
/// break that is not accepted are refused before the pin. After a later failure, consumers stay at the older version,
/// and the same rollback can run again.
pub struct Rollback {
    dataset: Dataset,
    operator: Operator,
    producer: ProducerBuilder,
}

impl Rollback {
    /// Prepares a rollback of `dataset`. `operator` and `producer` must be of the same dataset.
    #[must_use]
    pub fn new(dataset: &Dataset, operator: Operator, producer: ProducerBuilder) -> Self {
        Self { dataset: dataset.clone(), operator, producer }
    }

    /// Returns to `version`. Gives the cycle up as soon as `interrupt` returns an error. `notice` is told if a failure leaves consumers pinned.
    ///
    /// # Errors
    /// `Conflict` if a feed publishes the dataset; otherwise as [`Producer::rollback`](hollowcast::Producer::rollback).
    pub async fn run(
        self,
        version: Version,
        options: CycleOptions,
        interrupt: impl Future<Output = Error>,
        notice: impl FnOnce(&str),
    ) -> Result<Receipt> {
        let Self { dataset, mut operator, producer } = self;
        refuse_rollback_of_fed(&dataset, version).await?;
        let mut producer = producer.stand_by()?;
        Box::pin(refuse_live_producer(&mut producer, &dataset, version)).await?;
        Box::pin(producer.check_rollback(version, &options)).await?;
        // The reason identifies the pin of this rollback, also after an interrupted run.
        let why = format!("rollback to version {version}");
        let before = operator.pin_unless_held(DEFAULT_RING, version, &why).await?.entry;
        let published = Box::pin(publish(producer, version, options, interrupt)).await;
        if published.is_err() && before.target(DEFAULT_RING).hold.as_ref().is_some_and(|hold| hold.why == why)
        {
            notice(&format!(
                "consumers are pinned at version {version} now: correct the error below and run the command again, or release them with `hollowcast unpin URL VERSION`"
            ));
        }
        let (outcome, after) = published?;
        Ok(Receipt { outcome, before, after })
    }

    /// Returns the result that [`Rollback::run`] would have, and changes nothing. It works beside a live producer.
    #[doc(hidden)]
    pub async fn dry_run(
        self,
        version: Version,
        options: CycleOptions,
        warn: impl Fn(&str),
    ) -> Result<DryRun> {
        refuse_rollback_of_fed(&self.dataset, version).await?;
        let mut producer = self.producer.stand_by()?;
        let dry_run = Box::pin(producer.dry_run_rollback(version, options)).await?;
        if let Some(found) = Chain::open(&self.dataset).await?.taken_back(version).await? {
            warn(&found.to_string());
        }
        if let Err(error) = Box::pin(refuse_live_producer(&mut producer, &self.dataset, version)).await {
            warn(&format!("the rollback would be refused now: {error}"));
        }
        Ok(dry_run)
    }
}

async fn refuse_live_producer(producer: &mut Standby, dataset: &Dataset, version: Version) -> Result<()> {
    producer.check_owner().await.map_err(|error| {
        let Some(facts) = error.downcast_ref().and_then(LogError::live_producer) else { return error };
        let url = quoted(&without_secrets(&dataset.to_string()));
        error.with_message(
            format!(
                "{facts}; nothing was changed\n  to send consumers back, run `hollowcast pin {url} {version}`\n  \
                 then correct the producer's source, and run `hollowcast unpin {url} VERSION`"
            )
            .into(),
        )
    })
}

async fn publish(
    producer: Standby,
    version: Version,
    options: CycleOptions,
    interrupt: impl Future<Output = Error>,
) -> Result<(CycleOutcome, LogEntry)> {
    let mut producer = producer.start().await?;
    let outcome = match select(pin!(interrupt), Box::pin(producer.rollback_with(version, options))).await {
        Either::Left((error, _)) => Err(error),
        Either::Right((outcome, _)) => outcome,
    };
    let after = producer.entry().clone();
    producer.stop().await;
    Ok((outcome?, after))
}

/// Fails if a feed has published the newest version of `dataset`.
async fn refuse_rollback_of_fed(dataset: &Dataset, version: Version) -> Result<()> {
    let chain = Chain::open(dataset).await?;
    let advice = format!(
        "send consumers back with `hollowcast pin URL {version}`, correct the records in their source, and then run `hollowcast unpin URL VERSION`"
    );
    chain
        .readable(chain.entry().latest)
        .await
        .values()
        .try_for_each(|newest| refuse_fed(&newest.tags, &advice))
}
