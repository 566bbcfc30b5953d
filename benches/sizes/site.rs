//! The life of a dataset in a folder, step by step.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use hollowcast::consumer::Memory;
use hollowcast::dynamic::RecordBuilder;
use hollowcast::identifiers::{ContentHash, Nonce};
use hollowcast::internal::loader::Chain;
use hollowcast::internal::log::{LogEntry, Tail};
use hollowcast::producer::ProducerBuilder;
use hollowcast::rollout::Staging;
use hollowcast::tools::{History, HistoryOptions, VerifyOptions, verify};
use hollowcast::{Dataset, Operator, Producer, Retention, RetentionPolicy, Version};
use hollowcast_measure::dataset::{consumer, published};
use rayon::prelude::*;

use crate::movies;
use crate::shape::Shape;

#[derive(Clone, Copy)]
pub(crate) enum Step {
    Publish,
    Start,
    Change,
    Refresh,
    Verify,
    Versions,
    History,
    Retain,
}

impl Step {
    /// Returns the steps for a shape in order, with their names.
    pub(crate) fn all(shape: Shape) -> Vec<(&'static str, Self)> {
        let mut steps = vec![
            (
                if shape.entries > 0 { "write the entries as plain files" } else { "publish all" },
                Self::Publish,
            ),
            ("start a consumer on a new host", Self::Start),
            ("restart the producer, change 1 %", Self::Change),
            ("restart the consumer, refresh", Self::Refresh),
        ];
        if !shape.has_movies {
            steps.push(("verify", Self::Verify));
        }
        if shape.versions > 1 {
            steps.extend([
                ("list the versions", Self::Versions),
                ("history of a record that always changes", Self::History),
            ]);
        }
        if shape.versions > 1 || shape.entries > 0 {
            steps.push(("publish a snapshot, delete all before it", Self::Retain));
        }
        steps
    }
}

/// A store, and the state directories of a producer and a consumer.
pub(crate) struct Site {
    shape: Shape,
    folder: PathBuf,
    dataset: Dataset,
}

impl Site {
    pub(crate) fn new(shape: Shape, folder: PathBuf) -> Result<Self> {
        Ok(Self { shape, dataset: Dataset::open(folder.join("dataset"))?, folder })
    }

    /// Takes a step and checks its result.
    pub(crate) async fn run(&self, step: Step) -> Result<()> {
        let newest = self.shape.versions + 1;
        match step {
            Step::Publish => Box::pin(self.publish()).await?,
            Step::Start => self.read(self.shape.versions).await?,
            Step::Change => Box::pin(self.change(self.producer()?.start().await?, 1)).await?,
            Step::Refresh => self.read(newest).await?,
            Step::Verify => {
                let checked = verify(&self.dataset, VerifyOptions::default()).await?;
                ensure!(checked.versions == u64::from(newest) && checked.entries > self.shape.entries.into());
            }
            Step::Versions => {
                ensure!(Chain::open(&self.dataset).await?.manifests().await?.len() == newest as usize);
            }
            Step::History => ensure!(self.changes_of_a_record().await? == newest),
            Step::Retain => {
                Box::pin(self.change(self.producer()?.snapshot_every(1).start().await?, 1)).await?;
                let policy = RetentionPolicy { versions: 1, max_age: Duration::ZERO };
                let report = Retention::new(&self.dataset, "sizes", policy).run(&()).await?;
                ensure!(report.oldest == report.latest);
            }
        }
        Ok(())
    }

    fn producer(&self) -> Result<ProducerBuilder> {
        let memory = Memory::Mapped(Some(self.folder.join("producer")));
        Ok(Producer::builder(&self.dataset, self.shape.schema()?).memory(memory).packed_snapshots(false))
    }

    async fn publish(&self) -> Result<()> {
        let mut producer = self.producer()?.start().await?;
        let cycle = producer.cycle(|writer| {
            if self.shape.has_movies {
                return movies::add_all(writer, self.shape.records);
            }
            (0..).zip(self.shape.type_names()).try_for_each(|(number, name)| {
                let index = writer.type_index(&name)?;
                (0..self.shape.records).into_par_iter().try_for_each_init(RecordBuilder::new, |to, id| {
                    writer.add_words(index, self.shape.record(to, number, id, 1)?)
                })
            })
        });
        published(cycle.await?)?;
        Box::pin(self.change(producer, self.shape.versions - 1)).await?;
        if self.shape.entries > 0 {
            self.lengthen_log().await?;
        }
        Ok(())
    }

    /// Publishes versions that change every hundredth record of each type, and stops the producer.
    async fn change(&self, mut producer: Producer, versions: u32) -> Result<()> {
        let mut to = RecordBuilder::new();
        for _ in 0..versions {
            let version = producer.version().next().0 as u32;
            let cycle = producer.incremental(|writer| {
                if self.shape.has_movies {
                    return movies::change(writer, self.shape.records, version);
                }
                for (number, name) in (0..).zip(self.shape.type_names()) {
                    let index = writer.type_index(&name)?;
                    for id in (0..self.shape.records).step_by(100) {
                        writer.upsert_words(index, self.shape.record(&mut to, number, id, version)?)?;
                    }
                }
                Ok(())
            });
            published(cycle.await?)?;
        }
        producer.stop().await;
        Ok(())
    }

    /// Writes entries that repeat a pin. Real appends would each list the folder and wait for the disk.
    async fn lengthen_log(&self) -> Result<()> {
        let mut operator = Operator::new(&self.dataset, "sizes");
        operator.pin("", Version(1), "").await?;
        let mut tail = Tail::new(self.dataset.clone()).find().await?.context("the log is empty")?.clone();
        for _ in 0..self.shape.entries {
            let mut next = LogEntry { previous: Some(tail.hash()), ..tail.entry };
            next.sequence.0 += 1;
            next.recent.insert(0, next.nonce);
            next.recent.truncate(LogEntry::RECENT);
            next.nonce = Nonce(ContentHash::of(&next.nonce.0).0);
            tail = next.encode()?;
            fs::write(self.folder.join("dataset").join(tail.entry.name().to_string()), &tail.bytes)?;
        }
        operator.unpin_at("", tail.entry.latest_version(), Staging::ByPolicy).await?;
        Ok(())
    }

    /// Starts the consumer, which must reach `version`.
    async fn read(&self, version: u32) -> Result<()> {
        let consumer = consumer(&self.dataset, &self.folder.join("consumer")).await?;
        consumer.refresh().await?;
        if self.shape.has_movies {
            return movies::check(&consumer, self.shape.records, version);
        }
        let state = consumer.state();
        for name in self.shape.type_names() {
            let records = state.records(&name)?;
            ensure!(records.len() == u64::from(self.shape.records));
            for (id, expected) in [(0, version), (self.shape.records - 1, 1)] {
                ensure!(records.get(id)?.map(|record| record.reader().u32(1)) == Some(expected));
            }
        }
        Ok(())
    }

    async fn changes_of_a_record(&self) -> Result<u32> {
        let memory = Memory::Mapped(Some(self.folder.join("consumer")));
        let history =
            History::open_with(&self.dataset, HistoryOptions { memory, ..HistoryOptions::default() }).await?;
        let (mut changes, mut count) = (history.changes::<u32>("Type0", 0)?, 0);
        while changes.next().await?.is_some() {
            count += 1;
        }
        Ok(count)
    }
}
