//! Pinning consumers to a version, and steering [rollouts](crate::rollout) by hand.
//!
//! An [`Operator`] moves the consumers of a dataset, or of one ring, to a version and holds them there. Producers need not know: they continue
//! to publish, and consumers go to the newest version when they are released.
//!
//! ```no_run
//! # async fn example() -> hollowcast::Result<()> {
//! use hollowcast::{Operator, Version};
//!
//! let mut operator = Operator::open("./data/movies", "release desk")?;
//! operator.pin("", Version(41), "wrong prices in version 42").await?; // "" is everyone
//! operator.unpin("").await?;
//! # Ok(())
//! # }
//! ```

use std::ffi::OsStr;

use crate::announce::Bus;
use crate::error::Result;
use crate::identifiers::Version;
use crate::loader::Chain;
use crate::log::{
    Announcer, Decide, Decision, Log, Operation, Pin, Plan, SetPolicy, Staging, StartRollout, Unpin,
    parse_ring,
};
pub use crate::log::{EntryKind, Hold, HoldReason, LogEntry, ManifestReference, SnapshotReference, Target};
use crate::store::Dataset;

/// Pins and releases the consumers of a dataset (keeps R8, semantics 21).
pub struct Operator {
    log: Log,
    announcer: Announcer,
}

/// The result of an operator's action.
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
        Self { announcer: Announcer::new(dataset), log: Log::new(dataset.clone(), by) }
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

    /// Pins the consumers of `ring` to `version` for the reason `why`. The ring is a name or a share such as `10%`. The ring "" is
    /// everyone, except for rings with a pin of their own; pinning it ends a rollout.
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

    /// Releases the consumers of `ring`. They go to the newest version, under a policy by a rollout.
    ///
    /// # Errors
    /// `NotFound` if the dataset does not exist, or if the ring has no target of its own; `Conflict` if a rollout holds it.
    pub async fn unpin(&mut self, ring: &str) -> Result<OperatorOutcome> {
        self.unpin_with(ring, Staging::ByPolicy).await
    }

    /// Releases a ring like [`Operator::unpin`], by a plan or at once. Releasing everyone at once ends a rollout.
    ///
    /// # Errors
    /// As [`Operator::unpin`].
    pub async fn unpin_with(&mut self, ring: &str, staging: Staging) -> Result<OperatorOutcome> {
        self.remove_pin(ring, None, staging).await
    }

    /// Releases a ring at once, but only if it is held for the reason `why`.
    ///
    /// # Errors
    /// As [`Operator::unpin`].
    pub async fn unpin_if_held(&mut self, ring: &str, why: &str) -> Result<OperatorOutcome> {
        self.remove_pin(ring, Some(why.to_owned()), Staging::Now).await
    }

    /// Sets the plan that every commit follows, or removes it. An active rollout keeps its plan.
    ///
    /// # Errors
    /// `NotFound` if the dataset does not exist.
    pub async fn set_policy(&mut self, plan: Option<Plan>) -> Result<OperatorOutcome> {
        let dataset = self.tail().await?.dataset;
        self.append(&SetPolicy { dataset, plan }).await
    }

    /// Begins a rollout of the newest version: by `plan`, else by the policy, else by the plan of the latest rollout.
    ///
    /// # Errors
    /// `Conflict` unless a version was held back or taken back; `Invalid` if there is no plan.
    pub async fn start_rollout(&mut self, plan: Option<Plan>) -> Result<OperatorOutcome> {
        let dataset = self.tail().await?.dataset;
        self.append(&StartRollout { dataset, plan }).await
    }

    /// Gives the version on trial to the next ring, without wait and checks. A halted rollout runs again.
    ///
    /// # Errors
    /// `Conflict` if no rollout is active, or if another decision was first.
    pub async fn promote(&mut self, why: &str) -> Result<OperatorOutcome> {
        self.decide(Decision::Advance, why).await
    }

    /// Keeps all rings where they are, until the rollout is promoted or taken back.
    ///
    /// # Errors
    /// As [`Operator::promote`].
    pub async fn halt(&mut self, why: &str) -> Result<OperatorOutcome> {
        self.decide(Decision::Halt, why).await
    }

    /// Returns all rings to the version before the rollout. This also works after its end, as long as everyone has its version.
    ///
    /// # Errors
    /// As [`Operator::promote`]; `NotFound` if the rollout is done and the version before is no longer kept.
    pub async fn take_back(&mut self, why: &str) -> Result<OperatorOutcome> {
        self.decide(Decision::Back, why).await
    }

    async fn decide(&mut self, decision: Decision, why: &str) -> Result<OperatorOutcome> {
        let seen = self.tail().await?;
        self.append(&Decide::on(&seen, decision, self.log.writer(), why)?).await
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
            ring: parse_ring(ring)?,
            manifest: chain.find(Some(version)).await?,
            by: self.log.writer().to_owned(),
            why: why.to_owned(),
            yields,
        };
        self.append(&pin).await
    }

    async fn remove_pin(
        &mut self,
        ring: &str,
        only: Option<String>,
        staging: Staging,
    ) -> Result<OperatorOutcome> {
        let tail = self.tail().await?;
        self.append(&Unpin { dataset: tail.dataset, ring: parse_ring(ring)?, only, staging }).await
    }

    async fn tail(&mut self) -> Result<LogEntry> {
        Ok(Chain::read(self.log.tail()).await?.entry().clone())
    }

    async fn append(&mut self, operation: &dyn Operation) -> Result<OperatorOutcome> {
        let appended = self.log.append(operation).await?;
        self.announcer.tell(self.log.tail()).await;
        Ok(OperatorOutcome { is_new: appended.entry.is_some(), entry: appended.tail })
    }
}
