//! A state directory, and the consumers that start on it. All times are in milliseconds.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow};
use hollowcast::consumer::{Compacted, CompactionThresholds, ConsumerBuilder, Refresh, RefreshListener};
use hollowcast::state::IndexDefinition;
use hollowcast::{Consumer, Dataset, Error};
use hollowcast_measure::dataset::consumer_builder;
use tokio::sync::mpsc;

/// The time in which the tasks of a dropped consumer unmap its files.
const UNMAPPING: Duration = Duration::from_millis(100);

pub struct Host {
    dataset: Dataset,
    state_directory: PathBuf,
    indexes: Vec<IndexDefinition>,
}

impl Host {
    pub fn new(dataset: &Dataset, state_directory: PathBuf, indexes: &[IndexDefinition]) -> Self {
        Self { dataset: dataset.clone(), state_directory, indexes: indexes.to_vec() }
    }

    /// Returns the same host for consumers with other indexes.
    pub fn with(&self, indexes: &[IndexDefinition]) -> Self {
        Self::new(&self.dataset, self.state_directory.clone(), indexes)
    }

    pub fn builder(&self) -> ConsumerBuilder {
        let builder = consumer_builder(&self.dataset, &self.state_directory);
        self.indexes.iter().cloned().fold(builder, ConsumerBuilder::index)
    }

    /// Starts a consumer, and returns it with the time of its start.
    pub async fn start(&self) -> Result<(Consumer, f64)> {
        tokio::time::sleep(UNMAPPING).await;
        timed(self.builder().start()).await
    }

    /// Returns the time of the compaction that `thresholds` make due.
    pub async fn compact(&self, thresholds: CompactionThresholds) -> Result<f64> {
        let (sender, mut receiver) = mpsc::channel(1);
        let builder = self.builder().compaction(thresholds).listener(Arc::new(Compactions(sender)));
        let _consumer = builder.start().await?;
        Ok(receiver.recv().await.context("the consumer has ended")??.as_secs_f64() * 1e3)
    }
}

/// Returns the result of `work` with its time.
pub async fn timed<T>(work: impl Future<Output = hollowcast::Result<T>>) -> Result<(T, f64)> {
    let started = Instant::now();
    Ok((work.await?, started.elapsed().as_secs_f64() * 1e3))
}

struct Compactions(mpsc::Sender<Result<Duration>>);

impl RefreshListener for Compactions {
    fn refreshed(&self, _: &Refresh) {}

    fn failed(&self, _: &Error) {}

    fn compacted(&self, compacted: &Compacted) {
        let _ = self.0.try_send(Ok(compacted.elapsed));
    }

    fn compaction_failed(&self, error: &Error) {
        let _ = self.0.try_send(Err(anyhow!("{error}")));
    }
}
