//! A dataset of generated records in a folder, with a producer and consumers.

use std::marker::PhantomData;
use std::path::Path;
use std::time::Duration;

use hollowcast::consumer::{ConsumerBuilder, Memory, PollOptions, Wait};
use hollowcast::producer::{CycleOutcome, ProducerBuilder, Publication};
use hollowcast::tools::TypeStats;
use hollowcast::{Consumer, Dataset, Producer, Schema, State};
use rayon::prelude::*;

use crate::generator::{Change, Live};
use crate::record::GeneratedRecord;

/// The share of the records that each version changes.
pub const CHANGED: f64 = 0.01;

/// A dataset of records `R` and its producer, in one folder.
pub struct Setup<R> {
    pub dataset: Dataset,
    pub producer: Producer,
    pub live: Live,
    record: PhantomData<R>,
}

impl<R: GeneratedRecord> Setup<R> {
    /// Starts a producer that has published nothing yet and will write a snapshot every `snapshot_every` versions.
    pub async fn new(records: u32, folder: &Path, snapshot_every: u64) -> anyhow::Result<Self> {
        Self::with(records, folder, |producer| producer.snapshot_every(snapshot_every)).await
    }

    /// Starts a producer that has published nothing yet, with the settings of `adjust`.
    pub async fn with(
        records: u32,
        folder: &Path,
        adjust: impl FnOnce(ProducerBuilder) -> ProducerBuilder,
    ) -> anyhow::Result<Self> {
        let dataset = Dataset::open(folder.join("store").join(R::DATASET))?;
        Self::at(dataset, records, folder, adjust).await
    }

    /// Starts a producer of `dataset`, which may be in any store. Its own files are in `folder`.
    ///
    /// Its snapshots are plain, like the rows of [`consumer_builder`], unless `adjust` packs them.
    pub async fn at(
        dataset: Dataset,
        records: u32,
        folder: &Path,
        adjust: impl FnOnce(ProducerBuilder) -> ProducerBuilder,
    ) -> anyhow::Result<Self> {
        let memory = Memory::Mapped(Some(folder.join("producer")));
        let builder = Producer::builder(&dataset, Schema::of::<R::Record>()?).memory(memory);
        let producer = adjust(builder.packed_snapshots(false)).start().await?;
        Ok(Self { dataset, producer, live: Live::new(records), record: PhantomData })
    }

    /// Publishes all live records, written from all cores.
    pub async fn full(&mut self) -> anyhow::Result<Publication> {
        let records: Vec<(u32, u32)> = self.live.records().collect();
        let outcome = self.producer.cycle(|writer| {
            let add = |(id, version): &(u32, u32)| writer.add::<R::Record>(|to| R::write(*id, *version, to));
            records.par_iter().try_for_each(add)
        });
        published(outcome.await?)
    }

    /// Publishes `change`, written from all cores.
    pub async fn incremental(&mut self, change: &Change) -> anyhow::Result<Publication> {
        let outcome = self.producer.incremental(|writer| {
            let upsert =
                |(id, version): &(u32, u32)| writer.upsert::<R::Record>(|to| R::write(*id, *version, to));
            change.upserts.par_iter().try_for_each(upsert)?;
            change.removed.iter().try_for_each(|id| R::remove(*id, writer))
        });
        published(outcome.await?)
    }
}

/// Returns the new version of a cycle that must have made one.
pub fn published(outcome: CycleOutcome) -> anyhow::Result<Publication> {
    match outcome {
        CycleOutcome::Published(publication) => Ok(*publication),
        CycleOutcome::Unchanged(version) => anyhow::bail!("nothing changed since version {version}"),
    }
}

/// Starts a consumer that refreshes only on request.
pub async fn consumer(dataset: &Dataset, state_directory: &Path) -> anyhow::Result<Consumer> {
    Ok(consumer_builder(dataset, state_directory).start().await?)
}

/// Configures a consumer that refreshes only on request.
#[must_use]
pub fn consumer_builder(dataset: &Dataset, state_directory: &Path) -> ConsumerBuilder {
    let never = Duration::from_secs(3600);
    Consumer::builder(dataset)
        .memory(Memory::Mapped(Some(state_directory.to_path_buf())))
        .poll(PollOptions { interval: never, unprompted: never })
        .packed(false)
        .wait(Wait::Never)
}

/// Returns the mapped bytes of the snapshot's sections.
pub fn mapped_bytes(state: &State) -> anyhow::Result<u64> {
    let stats = TypeStats::of_state(state)?;
    Ok(stats.iter().map(|stats| stats.rows_bytes + stats.keys_bytes).sum())
}
