//! Pinning consumers to a version.
//!
//! An [`Operator`] moves the consumers of a dataset, or of one ring, to a version and holds them there. Producers need not know: they continue
//! to publish, and consumers go to the newest version when they are released.
//!
//! ```no_run
//! # async fn example() -> hollowcast::Result<()> {
//! use hollowcast::{Operator, Version};
//!
//! let mut operator = Operator::open("./data/movies", "release desk")?;
//! operator.pin("", Version(41), "wrong prices in version 42").await?; // "" are all consumers without a ring of their own
//! operator.unpin("").await?;
//! # Ok(())
//! # }
//! ```

use std::ffi::OsStr;

use crate::announce::Bus;
use crate::error::Result;
use crate::identifiers::Version;
use crate::loader::Chain;
use crate::log::{Announcer, Log, Operation, Pin, Unpin};
pub use crate::log::{EntryKind, Hold, HoldReason, LogEntry, ManifestReference, SnapshotReference, Target};
use crate::store::Dataset;

/// Pins and releases the consumers of a dataset (keeps R8, semantics 21).
pub struct Operator {
    log: Log,
    announcer: Announcer,
    by: String,
}

/// The result of a pin or its release.
#[derive(Clone, Debug)]
pub struct OperatorOutcome {
    /// Whether the log was changed.
    pub is_new: bool,
    /// The newest log entry, which names the target of each ring.
    pub entry: LogEntry,
}

impl Operator {
    /// Opens the dataset at `url`; see [`Dataset::open`] for the forms of `url`. The log names `by` as the author of each pin.
    ///
    /// # Errors
    /// As [`Dataset::open`].
    pub fn open(url: impl AsRef<OsStr>, by: impl Into<String>) -> Result<Self> {
        Ok(Self::new(&Dataset::open(url)?, by))
    }

    /// Creates an operator of `dataset`. The log names `by` as the author of each pin.
    #[must_use]
    pub fn new(dataset: &Dataset, by: impl Into<String>) -> Self {
        let by = by.into();
        Self { announcer: Announcer::new(dataset), log: Log::new(dataset.clone(), by.clone()), by }
    }

    /// Announces each change through `bus`, so that its consumers refresh at once.
    #[must_use]
    pub fn bus(mut self, bus: &(impl Bus + Clone + 'static)) -> Self {
        self.announcer.set_bus(bus.clone());
        self
    }

    /// Sets the message that the log shows for each change, such as the reason for a release.
    ///
    /// # Errors
    /// `Invalid` if the message is too long.
    pub fn message(self, message: &str) -> Result<Self> {
        Ok(Self { log: self.log.with_message(message)?, ..self })
    }

    /// Pins the consumers of `ring` to `version` for the reason `why`. The ring "" is all consumers without a target of their own.
    ///
    /// If the ring is already pinned to this version, only author and reason are replaced, and only if `why` is not empty.
    ///
    /// # Errors
    /// `NotFound` if the dataset or the version does not exist, or if the version is no longer kept.
    pub async fn pin(&mut self, ring: &str, version: Version, why: &str) -> Result<OperatorOutcome> {
        self.add_pin(ring, version, why, false).await
    }

    /// Pins a ring like [`Operator::pin`], but changes nothing if it is held for another reason than `why`.
    ///
    /// # Errors
    /// As [`Operator::pin`].
    pub async fn pin_unless_held(
        &mut self,
        ring: &str,
        version: Version,
        why: &str,
    ) -> Result<OperatorOutcome> {
        self.add_pin(ring, version, why, true).await
    }

    /// Releases the consumers of `ring`. They go to the newest version.
    ///
    /// # Errors
    /// `NotFound` if the dataset does not exist, or if the ring has no target of its own.
    pub async fn unpin(&mut self, ring: &str) -> Result<OperatorOutcome> {
        self.remove_pin(ring, None).await
    }

    /// Releases a ring like [`Operator::unpin`], but only if it is held for the reason `why`.
    ///
    /// # Errors
    /// As [`Operator::unpin`].
    pub async fn unpin_if_held(&mut self, ring: &str, why: &str) -> Result<OperatorOutcome> {
        self.remove_pin(ring, Some(why.to_owned())).await
    }

    async fn add_pin(
        &mut self,
        ring: &str,
        version: Version,
        why: &str,
        yields: bool,
    ) -> Result<OperatorOutcome> {
        let chain = Chain::read(self.log.tail()).await?;
        let pin = Pin {
            dataset: chain.entry().dataset,
            ring: ring.to_owned(),
            manifest: chain.find(Some(version)).await?,
            by: self.by.clone(),
            why: why.to_owned(),
            yields,
        };
        self.append(&pin).await
    }

    async fn remove_pin(&mut self, ring: &str, only: Option<String>) -> Result<OperatorOutcome> {
        let chain = Chain::read(self.log.tail()).await?;
        self.append(&Unpin { dataset: chain.entry().dataset, ring: ring.to_owned(), only }).await
    }

    async fn append(&mut self, operation: &dyn Operation) -> Result<OperatorOutcome> {
        let appended = self.log.append(operation).await?;
        self.announcer.tell(&appended.tail).await;
        Ok(OperatorOutcome { is_new: appended.entry.is_some(), entry: appended.tail })
    }
}
