//! Publishing versions of a dataset.
//!
//! A [`Producer`] turns records into versions. A [full cycle](Producer::cycle) states all records, an [incremental cycle](Producer::incremental) only
//! changes. The producer compares them with the newest version, asks its [validators](Validator), and publishes the difference. A cycle that fails
//! leaves nothing that consumers could see.
//!
//! ```standalone_crate
//! # #[allow(warnings, clippy::all)]
//! # pub mod movies_capnp {
//! #     include!(concat!(env!("CARGO_MANIFEST_DIR"), "/examples/generated/movies_capnp.rs"));
//! # }
//! use hollowcast::producer::{CountChange, Limit};
//! use hollowcast::{Producer, Schema, Store};
//! use movies_capnp::movie;
//!
//! # #[tokio::main]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let dataset = Store::memory().dataset("movies")?;
//! let mut producer = Producer::builder(&dataset, Schema::of::<movie::Owned>()?)
//!     .validator(CountChange::shrinkage(Limit::Percent(10.0))) // refuses to lose more than a tenth of the movies
//!     .start()
//!     .await?;
//!
//! // Adds or replaces one movie and keeps all others.
//! let outcome = producer
//!     .incremental(|writer| {
//!         writer.upsert::<movie::Owned>(|mut movie| {
//!             movie.set_id(42);
//!             movie.set_title("Solaris");
//!         })
//!     })
//!     .await?;
//! println!("the newest version is {}", outcome.version());
//! # assert_eq!(outcome.version().0, 1);
//! # Ok(())
//! # }
//! ```
//!
//! If a cycle fails with [`Conflict`](crate::ErrorKind::Conflict), another version was published meanwhile: run the cycle again. After
//! [`Fenced`](crate::ErrorKind::Fenced), another producer owns the dataset: stop, or [stand by](Producer::stand_by) to take over from it.

// A cycle passes through these modules in this order: `newest` restores the version to build on, `writer` and `staged_records` take the stated
// records, `compare` finds the changes, `prepare` encodes them, `validate` judges them, `publish` uploads and commits them.
mod background_snapshot;
pub(crate) mod builder;
mod compare;
mod cycle;
pub mod distributed;
mod dry_run;
mod error;
pub(crate) mod gate;
pub(crate) mod internals;
mod listener;
mod newest;
mod prepare;
mod publish;
mod recheck;
pub(crate) mod remembered;
mod republish;
pub(crate) mod rollback;
pub(crate) mod snapshot_builder;
mod snapshot_policy;
mod staged_records;
pub(crate) mod standby;
mod stored_rules;
mod tracker;
pub(crate) mod unfilled;
pub(crate) mod validate;
pub(crate) mod writer;

use std::ffi::OsStr;
use std::sync::Arc;

use futures::FutureExt;
use futures::future::BoxFuture;

pub use crate::cache::{Memory, StateDirectoryOptions};
pub use crate::format::{Compression, Deltas};
pub use crate::loader::transfer::TransferOptions;
pub use crate::log::liveness::TakeoverPolicy;
pub use crate::store::Writers;
pub use builder::ProducerBuilder;
pub use cycle::CycleOptions;
pub use dry_run::DryRun;
pub use error::ProducerError;
pub use listener::{
    CycleEvent, CycleKind, CycleListener, CycleOutcome, CycleStage, CycleStep, Publication, PublishedBytes,
};
pub(crate) use remembered::Remembered;
pub(crate) use republish::republish;
pub use snapshot_builder::{SnapshotBuilder, SnapshotOutcome};
pub use snapshot_policy::DEFAULT_SNAPSHOT_EVERY;
pub use standby::Standby;
pub(crate) use stored_rules::RuleCompiler;
pub(crate) use validate::Scope;
pub use validate::{
    Candidate, ChangedRecord, ChangedRecords, Check, CountChange, DanglingReferences, Finding, Limit,
    MAX_EXAMPLES, MinimumCount, RemovedKeys, Validator, Verdict,
};
pub use writer::{ChangeWriter, Writer};

use crate::announce::{HintWriter, PATIENCE};
use crate::cache::FilePressure;
use crate::error::Result;
use crate::identifiers::{Epoch, Version};
use crate::loader::{DueTables, Purger, VersionLoader};
use crate::log::{Log, LogEntry, Ownership};
use crate::schema::Schema;
use crate::state::{CompactionThresholds, State};
use crate::store::Dataset;
use crate::tasks::log_fields::with_version;
use background_snapshot::BackgroundSnapshot;
use builder::Settings;
use newest::Newest;
use tracker::CycleTracker;

/// Publishes versions of a dataset, which it owns until another producer claims the dataset.
pub struct Producer {
    settings: Settings,
    tracker: CycleTracker,
    log: Log,
    hints: HintWriter,
    loader: VersionLoader,
    ownership: Ownership,
    newest: Newest,
    /// The newest log entry that the producer has read or written.
    entry: Box<LogEntry>,
    /// Whether the log may name a newer version than `newest`, for example because the result of a commit is unknown.
    is_stale: bool,
    /// The pin of everyone at the last validation, or at the last call of [`Producer::notices_new_pin`].
    known_pin: Option<Version>,
    background_snapshot: BackgroundSnapshot,
    purger: Box<Purger>,
    has_begun_a_cycle: bool,
}

impl Producer {
    /// Claims the dataset at `url` with default settings, and creates it if it does not exist; see [`Dataset::open`] for the forms of `url`.
    ///
    /// # Errors
    /// As [`ProducerBuilder::start`].
    pub async fn open(url: impl AsRef<OsStr>, schema: Schema) -> Result<Self> {
        Self::builder(&Dataset::open(url)?, schema).start().await
    }

    /// Collects the settings of a producer that publishes records of `schema` to `dataset`.
    ///
    /// The stored schema may have more fields and types than `schema`. The producer leaves such types as they are. Such fields get their defaults in the
    /// records that it states, which [`ProducerBuilder::allow_missing`] must accept once (keeps semantics 9).
    #[must_use]
    pub fn builder(dataset: &Dataset, schema: Schema) -> ProducerBuilder {
        ProducerBuilder::new(dataset.clone(), schema)
    }

    /// The newest version; [`Version::NONE`] before the first.
    #[must_use]
    pub fn version(&self) -> Version {
        self.state().version()
    }

    /// The state of the newest version. It has no records before the first version.
    #[must_use]
    pub fn state(&self) -> &Arc<State> {
        &self.newest.state
    }

    /// The epoch that began with this producer's claim.
    #[must_use]
    pub fn epoch(&self) -> Epoch {
        self.ownership.epoch
    }

    /// The newest log entry that this producer has read or written. It names the target of each ring.
    #[must_use]
    pub fn entry(&self) -> &LogEntry {
        &self.entry
    }

    /// Replaces the schema of the records to publish, for example when the source has a new field.
    pub fn set_schema(&mut self, schema: Schema) {
        self.settings.schema = schema;
    }

    /// The number of listener calls that panicked.
    #[must_use]
    pub fn listener_panics(&self) -> u64 {
        self.tracker.panics()
    }

    /// Moves to the newest version (keeps semantics 9).
    ///
    /// The next cycle does this itself where it is necessary, such as after a conflict. An idle producer can call it from time to time,
    /// so that the rows of deleted versions leave its state directory, and damaged files are downloaded again.
    ///
    /// # Errors
    /// `Fenced` if another producer has claimed the dataset; otherwise the reason why the newest version cannot be read.
    pub fn restore(&mut self) -> BoxFuture<'_, Result<()>> {
        async move {
            let found = self.log.tail().find().await?.map(|found| found.entry.clone());
            let entry =
                found.ok_or_else(|| ProducerError::LogGone { dataset: self.log.dataset().to_string() })?;
            if entry.sequence < self.entry.sequence || entry.shares_history(&self.entry) == Some(false) {
                let (dataset, newest) = (self.log.dataset(), entry.latest_version());
                with_version(newest.0, || { tracing::warn!(
                    "{dataset} was replaced, as by a restore from a backup; its newest version is {newest}"
                ); });
            }
            self.recheck_old_files().await;
            let (loaded, tail) = (self.newest.loaded(), self.log.tail());
            let restored =
                newest::restore(&self.settings, &self.loader, loaded.as_ref(), tail, &self.ownership, entry);
            (self.newest, *self.entry) = restored.await?;
            self.is_stale = false;
            self.purge_if_due().await;
            Ok(())
        }
        .boxed()
    }

    /// Drops the rows of deleted versions from the state directory (keeps semantics 14).
    ///
    /// Each own snapshot replaces the base, so only a snapshot of another process can make a compaction necessary.
    async fn purge_if_due(&mut self) {
        if self.purger.is_due(&self.loader, &self.entry) {
            self.take_background_snapshot().await;
            self.purger.purge(&self.loader, &self.entry, &mut self.newest.state).boxed().await;
        }
    }

    /// Merges the changes since the last snapshot if the process nears its limit of open files or of mappings.
    async fn compact_if_files_are_short(&mut self) {
        if FilePressure::of_process() == FilePressure::Low {
            return;
        }
        let state = &mut self.newest.state;
        let thresholds = CompactionThresholds::default().on_disk(state, self.loader.segments());
        if state.is_compaction_due(&thresholds)
            && let Err(error) =
                self.loader.compact_in_place(state, DueTables::Reaching(thresholds)).boxed().await
        {
            tracing::warn!(%error, "the state of the producer cannot be compacted");
        }
    }

    /// Stops the producer and releases the dataset, so that the next producer need not wait.
    ///
    /// Waits until a [background snapshot](ProducerBuilder::background_snapshots) is finished, and until the newest version is announced in the
    /// store. If a producer is dropped instead, the next one of this process starts at once, but other processes may have to wait until its last
    /// heartbeat is old.
    pub async fn stop(self) {
        let Self { background_snapshot, mut log, mut hints, ownership, .. } = self;
        background_snapshot.finish().await;
        futures::join!(hints.wait(PATIENCE), log.release(ownership));
    }

    /// Releases the dataset and waits for another turn, for example after this producer was fenced.
    pub async fn stand_by(self) -> Standby {
        let Self { settings, mut log, mut hints, loader, newest, ownership, purger, .. } = self;
        futures::join!(hints.wait(PATIENCE), log.release(ownership));
        Standby { settings, log, loader, loaded: newest.loaded(), purger }
    }
}
