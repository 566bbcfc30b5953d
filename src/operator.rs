//! Pinning consumers to a version, and steering [rollouts](crate::rollout) by hand.
//!
//! An [`Operator`] moves the consumers of a dataset, or of one ring, to a version and holds them there. Producers need not know: they continue
//! to publish, and consumers go to the newest version when they are released.
//!
//! ```no_run
//! # async fn example() -> hollowcast::Result<()> {
//! use hollowcast::rollout::Staging;
//! use hollowcast::{Operator, Version};
//!
//! let mut operator = Operator::open("./data/movies", "release desk")?;
//! operator.pin("", Version(41), "wrong prices in version 42").await?; // "" is everyone
//! operator.unpin_at("", Version(43), Staging::ByPolicy).await?; // version 43 has the right prices
//! # Ok(())
//! # }
//! ```

pub(crate) mod internals;

use std::ffi::OsStr;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;

use crate::announce::Bus;
use crate::environment::milliseconds;
use crate::error::{Error, ErrorKind, Result};
use crate::identifiers::{Nonce, Version};
use crate::loader::{Chain, VersionName};
use crate::log::{
    Announcer, Decide, Decision, Log, LogError, Operation, Pin, Plan, Release, RolloutError, RolloutState,
    SetPolicy, Staging, StartRollout, Unpin, WithBase, parse_ring,
};
pub use crate::log::{EntryKind, Hold, HoldReason, LogEntry, ManifestReference, SnapshotReference, Target};
use crate::store::Dataset;
use crate::store::dataset::DatasetInternals;

/// How far a time may be ahead of this host's clock, which may be behind the producer's.
const CLOCK_SKEW: Duration = Duration::from_mins(5);

/// The most times that an unpin reads the history of a hold, because the log has changed meanwhile.
const UNPIN_ROUNDS: u32 = 64;

/// Pins and releases the consumers of a dataset (keeps R8, semantics 21).
pub struct Operator {
    log: Log,
    announcer: Announcer,
    warn: Arc<dyn Fn(&str) + Send + Sync>,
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
        let warn = Arc::new(|text: &str| tracing::warn!("{text}"));
        Self { announcer: Announcer::new(dataset), log: Log::new(dataset.clone(), by), warn }
    }

    /// Returns the number of the version that `name` stands for in a pin or a rollback.
    ///
    /// Unlike [`Chain::resolve`], it does not lead to a version that was taken back, unless `name` is its number. A time
    /// stands for the version that consumers had then.
    ///
    /// # Errors
    /// `Invalid` for a time that is more than five minutes ahead; `Conflict` if a time or `latest` names a version
    /// that was taken back, or one with the same records, and if everyone is pinned below `previous`; otherwise as
    /// [`Chain::resolve`].
    pub async fn resolve(&mut self, name: VersionName) -> Result<Version> {
        let now = self.log.dataset().environment().clock.now();
        match name {
            VersionName::Number(version) => Ok(version),
            VersionName::At(time) if i128::from(time) > i128::from(milliseconds(now + CLOCK_SKEW)) => {
                // The last millisecond of a second is shown as that second.
                let now = VersionName::At((milliseconds(now) / 1000 * 1000 + 999).cast_signed());
                let problem = format!(
                    "{name} is in the future, as it is {now} now; times are UTC unless they have a time zone, as in \
                     2026-03-04T09:00+01:00"
                );
                Err(Error::new(ErrorKind::Invalid, problem))
            }
            _ => Chain::read(self.log.tail()).await?.resolve_for_consumers(name).boxed().await,
        }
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
    /// A version that was taken back is pinned too, with a warning in the program's log. [`Operator::resolve`]
    /// finds the number of `previous` or of a time.
    ///
    /// # Errors
    /// `NotFound` if the dataset or the version does not exist, or if the version is no longer kept.
    pub async fn pin(&mut self, ring: &str, version: Version, why: &str) -> Result<OperatorOutcome> {
        self.add_pin(ring, version, why, false).await
    }

    /// Pins a ring like [`Operator::pin`], but changes nothing if it is held for another reason than `why`.
    ///
    /// It does not warn of missing objects, because a rollback publishes the records again.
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

    /// Releases the consumers of `ring`, unless that could give them withdrawn data. They go to the newest version,
    /// under a policy by a rollout.
    ///
    /// This works if they serve the records of the newest version, if the pin has frozen the version that was the
    /// newest and involves no other hold or rollback, if only one version waits for its review, and for a ring that
    /// only joins the others. Any other hold needs [`Operator::unpin_at`].
    ///
    /// # Errors
    /// `NotFound` if the dataset does not exist, or if the ring has no target of its own; `Conflict` if a rollout holds it,
    /// or if a version must be named.
    pub async fn unpin(&mut self, ring: &str) -> Result<OperatorOutcome> {
        self.unpin_with(ring, Staging::ByPolicy).await
    }

    /// Releases a ring like [`Operator::unpin`], by a plan or at once. Releasing everyone at once ends a rollout.
    ///
    /// # Errors
    /// As [`Operator::unpin`].
    pub async fn unpin_with(&mut self, ring: &str, staging: Staging) -> Result<OperatorOutcome> {
        self.release(ring, None, staging).boxed().await
    }

    /// Declares `version` good, and ends the pin, abort, rollback or review that holds `ring`. Its consumers then follow
    /// the newest version, which may be a later one.
    ///
    /// If the newest version was taken back, the program's log gets a warning.
    ///
    /// # Errors
    /// As [`Operator::unpin`]; `Conflict` if `version` is older than the one that was the newest when the hold began,
    /// or than the one after a rollback; and if it is not the newest during a review, or while the newest version has
    /// the records of an earlier one again.
    pub async fn unpin_at(
        &mut self,
        ring: &str,
        version: Version,
        staging: Staging,
    ) -> Result<OperatorOutcome> {
        let outcome = self.release(ring, Some(version), staging).boxed().await?;
        if outcome.is_new {
            let chain = Chain::at(self.log.dataset(), outcome.entry.clone());
            self.warn_if_taken_back(&chain, outcome.entry.latest_version()).await;
        }
        Ok(outcome)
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
    /// If that version was taken back, it is tried again, with a warning in the program's log.
    ///
    /// # Errors
    /// `Conflict` unless a version was held back or taken back; `Invalid` if there is no plan.
    pub async fn start_rollout(&mut self, plan: Option<Plan>) -> Result<OperatorOutcome> {
        let chain = Chain::read(self.log.tail()).await?;
        let started = self.append(&StartRollout { dataset: chain.entry().dataset, plan }).await?;
        self.warn_if_taken_back(&chain, chain.entry().latest_version()).await;
        Ok(started)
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
    /// All later versions wait for [`Operator::unpin_at`] or [`Operator::start_rollout`].
    ///
    /// # Errors
    /// As [`Operator::promote`]; `NotFound` if the rollout is done and the version before is no longer kept.
    pub async fn take_back(&mut self, why: &str) -> Result<OperatorOutcome> {
        let taken_back = self.decide(Decision::Back, why).await;
        taken_back.map_err(|error| self.with_way_back(error))
    }

    /// Replaces the advice to begin a rollout, which sends nobody back, and would lead past a pin of everyone.
    fn with_way_back(&mut self, error: Error) -> Error {
        if matches!(error.downcast_ref(), Some(LogError::Rollout(RolloutError::None))) {
            let message =
                "the dataset has no rollout; to send consumers back, run `hollowcast pin URL previous`";
            return error.with_message(message.into());
        }
        let Some(pinned) = self.log.tail().known().and_then(|tail| tail.entry.pinned_version()) else {
            return error;
        };
        let facts = match error.downcast_ref() {
            Some(LogError::Rollout(RolloutError::Over(rollout))) => format!("{rollout} already"),
            _ => return error,
        };
        let message =
            format!("{facts}; consumers are pinned at version {pinned}: correct the source before you unpin");
        error.with_message(message.into())
    }

    async fn decide(&mut self, decision: Decision, why: &str) -> Result<OperatorOutcome> {
        let seen = self.tail().await?;
        let decide = Decide { is_by_person: true, ..Decide::on(&seen, decision, self.log.writer(), why)? };
        // The log keeps the way back only while the rollout is active.
        let done = seen.rollout.as_ref().filter(|rollout| rollout.state == RolloutState::Done);
        let Some(before) = done
            .map(|rollout| rollout.before)
            .filter(|before| decision == Decision::Back && before.version >= seen.floor)
        else {
            return self.append(&decide).await;
        };
        let base = Chain::at(self.log.dataset(), seen).base_of(before).await?;
        self.append(&WithBase { operation: &decide, version: before.version, base }).await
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
        let base = chain.base_of(pin.manifest).await?;
        // Missing objects must not block an undo, because running consumers may still reach the version.
        if !yields && chain.entry().target(&pin.ring).manifest != Some(pin.manifest) {
            let entry = chain.entry().with_base(version, base);
            Chain::at(self.log.dataset(), entry).warn_unless_stored(pin.manifest).await?;
        }
        let outcome = self.append(&WithBase { operation: &pin, version, base }).await?;
        if outcome.entry.target(&pin.ring).manifest == Some(pin.manifest) {
            self.warn_if_taken_back(&chain, version).await;
        }
        Ok(outcome)
    }

    /// Runs after the change, which neither has to wait for the history nor fails with it.
    async fn warn_if_taken_back(&self, chain: &Chain, version: Version) {
        match chain.taken_back(version).await {
            Ok(None) => {}
            Ok(Some(found)) => (self.warn)(&found.to_string()),
            Err(error) => {
                (self.warn)(&format!("cannot tell whether version {version} was aborted: {error}"));
            }
        }
    }

    /// Appends a [`Release`]. The history of the hold is read only if the tail alone does not allow it.
    async fn release(
        &mut self,
        ring: &str,
        good: Option<Version>,
        staging: Staging,
    ) -> Result<OperatorOutcome> {
        let unpin = Unpin { dataset: self.tail().await?.dataset, ring: parse_ring(ring)?, staging };
        let mut release = Release { unpin, good, history: None };
        for _ in 0..UNPIN_ROUNDS {
            match self.append(&release).await {
                Err(error) if is_unconfirmed(&error) => {}
                result => return result,
            }
            let chain = Chain::read(self.log.tail()).await?;
            release.history = Some(chain.hold_history(&release.unpin.ring, good).await?);
            // Only a refusal for the tail whose history is known is final.
            release.apply(Some(chain.entry()), Nonce::default())?;
        }
        Err(LogError::Contention { rounds: UNPIN_ROUNDS }.into())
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

fn is_unconfirmed(error: &Error) -> bool {
    matches!(error.downcast_ref(), Some(LogError::Rollout(RolloutError::Unconfirmed { .. })))
}
