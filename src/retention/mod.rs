//! Deleting old versions (keeps R6, R7 and semantics 14).
//!
//! [`Retention`] first raises the floor in the log, and then deletes what is below the floor and what failed publications left. It is safe to
//! run from any host and at any time. The next run finishes an interrupted one.
//!
//! ```no_run
//! # async fn example() -> hollowcast::Result<()> {
//! use hollowcast::{Dataset, Retention, RetentionPolicy};
//!
//! let dataset = Dataset::open("./data/movies")?;
//! let policy = RetentionPolicy { versions: 20, ..RetentionPolicy::default() };
//! let report = Retention::new(&dataset, "nightly job", policy).run(&()).await?;
//! println!("{} objects deleted", report.objects.len());
//! # Ok(())
//! # }
//! ```

mod age;
pub(crate) mod backlog;
pub(crate) mod choice;
pub(crate) mod internals;
pub(crate) mod obsolete;
mod policy;
pub(crate) mod remnants;
pub(crate) mod scope;
pub(crate) mod stored;

use futures::{StreamExt, TryStreamExt, stream};

pub use policy::RetentionPolicy;

use crate::error::{ErrorKind, Result};
use crate::fleet::Fleet;
use crate::identifiers::Version;
use crate::loader::Chain;
use crate::log::{Log, LogEntry, LogError, RaiseFloor, Refusal, SnapshotReference, WithBase};
use crate::progress::{Progress, Stage, Unit};
use crate::store::objects::DatasetObjects;
use crate::store::{Dataset, ListedObject, ObjectName, REQUESTS};
use choice::{RetentionChoice, no_period};
use internals::RetentionInternals;
use scope::Scope;
use stored::StoredPolicy;

/// Deletes old versions of a dataset.
pub struct Retention {
    log: Log,
    choice: RetentionChoice,
    /// The tail for which the last run has deleted everything.
    cleaned: Option<Box<LogEntry>>,
}

/// The result of [`Retention::run`] or [`Retention::plan`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RetentionReport {
    /// The floor before.
    pub before: Version,
    /// The floor after. Versions below it are deleted.
    pub floor: Version,
    /// The lowest target of a ring, from which versions are counted back.
    pub target: Version,
    /// The oldest version that the number of versions requires. Older ones are wanted for their age.
    pub by_number: Version,
    /// The oldest version that the policy or a target requires. Older ones are kept if they lead from the last snapshot to this one.
    pub wanted: Version,
    /// The oldest version that is kept; [`Version::NONE`] if there is no version.
    pub oldest: Version,
    /// The newest version.
    pub latest: Version,
    /// The deleted objects, or the objects to delete.
    pub objects: Vec<ListedObject>,
}

impl RetentionReport {
    /// The total size of the objects.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.objects.iter().map(|object| object.bytes).sum()
    }
}

/// What a run has decided for one tail.
struct NewFloor {
    raise: RaiseFloor,
    /// The oldest version that the policy or a target needs, and a snapshot for it that the tail has dropped.
    needed: Version,
    base: Option<SnapshotReference>,
    by_number: Version,
    /// The policy to store, if it has changed.
    to_store: Option<StoredPolicy>,
    awaits_period: bool,
}

impl Retention {
    /// Creates a retention of `dataset`. The log names `writer` as its author.
    #[must_use]
    pub fn new(dataset: &Dataset, writer: impl Into<String>, policy: RetentionPolicy) -> Self {
        Self::with_choice(dataset, writer, policy.into())
    }

    /// Sets the message that the log shows for the deletion of versions.
    ///
    /// # Errors
    /// `Invalid` if the message is too long.
    pub fn message(self, message: &str) -> Result<Self> {
        Ok(Self { log: self.log.with_message(message)?, ..self })
    }

    /// Returns what [`Retention::run`] would do now, without changing anything.
    ///
    /// # Errors
    /// `NotFound` if the dataset does not exist; otherwise the reason why it cannot be read.
    pub async fn plan(&self) -> Result<RetentionReport> {
        Chain::despite_retention(self.log.dataset(), |chain| async move {
            let tail = chain.entry();
            let new = self.new_floor(&chain).await?;
            let with_base = tail.with_base(new.needed, new.base);
            let after = LogEntry { floor: new.raise.allowed(&with_base), ..with_base };
            self.report(&new, tail, &after).await
        })
        .await
    }

    /// Raises the floor as far as the policy, the targets and the snapshots allow. Then deletes everything below it and what failed publications
    /// left, the reports of consumers that are gone, and the deltas and notes that can have values of deleted versions.
    ///
    /// The dataset [remembers](RetentionPolicy) the policy.
    ///
    /// Keep the value between runs: a later run lists only the oldest and the newest versions.
    ///
    /// A policy that keeps one version and no age also erases the findings in the remaining notes about refused versions.
    ///
    /// # Errors
    /// `NotFound` if the dataset does not exist; otherwise the error of the store. The next run deletes the remaining objects.
    pub async fn run(&mut self, progress: &dyn Progress) -> Result<RetentionReport> {
        self.log.dataset().remove_stale_files();
        let report = self.raise_and_delete(progress).await;
        self.log.dataset().fill_reserve();
        let report = report?;
        if self.choice.is_erasure() {
            Box::pin(Refusal::erase_reasons(self.log.dataset())).await?;
        }
        // The right to delete reports may belong to consumers alone.
        if let Err(error) = async { Fleet::open(self.log.dataset())?.sweep(report.floor, None).await }.await {
            tracing::warn!(%error, "the reports of consumers that are gone cannot be deleted");
        }
        Ok(report)
    }

    async fn raise_and_delete(&mut self, progress: &dyn Progress) -> Result<RetentionReport> {
        let (mut raised, mut deleted) = (self.raise_floor().await, Vec::new());
        // What is obsolete under the old floor can make room for the entry with the new one.
        if raised.as_ref().is_err_and(|error| error.downcast_ref().is_some_and(LogError::is_full)) {
            let dataset = self.log.dataset();
            deleted = obsolete::find(dataset, Chain::open(dataset).await?.entry(), Scope::All).await?;
            self.delete(&deleted, progress).await?;
            raised = self.raise_floor().await;
        }
        let (mut report, tail, unstored) = raised?;
        self.delete(&report.objects, progress).await?;
        if let Some(policy) = unstored {
            policy.write(self.log.dataset(), tail.dataset).await?;
        }
        self.cleaned = Some(Box::new(tail));
        report.objects.append(&mut deleted);
        Ok(report)
    }

    /// Returns the new tail, too, and the policy if it could not be stored yet: a full disk has room only after the deletion.
    async fn raise_floor(&self) -> Result<(RetentionReport, LogEntry, Option<StoredPolicy>)> {
        let dataset = self.log.dataset();
        let raised = Chain::despite_retention(dataset, |chain| async move {
            let new = self.new_floor(&chain).await?;
            // Without a period, the append changes nothing, but still refuses a mirror and a writer without a key.
            let keep_from = if new.awaits_period { Version::NONE } else { new.raise.keep_from };
            let raise = RaiseFloor { keep_from, ..new.raise };
            let operation = WithBase { operation: &raise, version: new.needed, base: new.base };
            let after = self.log.clone().append(&operation).await?.tail;
            let mut unstored = new.to_store;
            if let Some(policy) = new.to_store
                && policy.write(dataset, after.dataset).await.is_ok()
            {
                unstored = None;
            }
            if new.awaits_period {
                return Err(no_period());
            }
            let report = self.report(&new, chain.entry(), &after).await?;
            Ok((report, after, unstored))
        });
        Box::pin(raised).await
    }

    async fn new_floor(&self, chain: &Chain) -> Result<NewFloor> {
        let (dataset, tail) = (self.log.dataset(), chain.entry());
        let stored = self.choice.read_stored(dataset, tail).await?;
        let keep_from = self.choice.keep_from(dataset, chain, stored).await?;
        let (raise, needed) =
            (RaiseFloor { dataset: tail.dataset, keep_from }, keep_from.min(tail.oldest_needed()));
        let base = nearer_base(chain, needed).await?;
        let next = self.choice.to_store(stored, tail, raise.allowed(&tail.with_base(needed, base)));
        Ok(NewFloor {
            raise,
            needed,
            base,
            by_number: self.choice.policy(stored).by_number(tail),
            to_store: next.filter(|_| next != stored),
            awaits_period: self.choice.is_unattended && next.is_some_and(|next| next.awaits_period),
        })
    }

    async fn report(&self, new: &NewFloor, before: &LogEntry, after: &LogEntry) -> Result<RetentionReport> {
        Ok(RetentionReport {
            before: before.floor,
            floor: after.floor,
            target: after.oldest_needed(),
            by_number: new.by_number,
            wanted: new.raise.keep_from.max(after.oldest_version()),
            oldest: after.oldest_version(),
            latest: after.latest_version(),
            objects: obsolete::find(self.log.dataset(), after, Scope::after(self.cleaned.as_deref(), after))
                .await?,
        })
    }

    /// Deletes the objects, log entries last (keeps R6).
    async fn delete(&self, objects: &[ListedObject], progress: &dyn Progress) -> Result<()> {
        let total = Some(objects.iter().map(|object| object.bytes).sum());
        progress.stage(Stage { name: "deleting", unit: Unit::Bytes, total });
        let is_entry = |object: &ListedObject| matches!(object.name, ObjectName::LogEntry(_));
        let (entries, others): (Vec<_>, Vec<_>) = objects.iter().copied().partition(is_entry);
        self.delete_in_parallel(others, progress).await?;
        self.delete_in_parallel(entries, progress).await
    }

    async fn delete_in_parallel(&self, objects: Vec<ListedObject>, progress: &dyn Progress) -> Result<()> {
        let dataset = self.log.dataset();
        let delete =
            |object: ListedObject| async move { dataset.delete(&object.name).await.map(|()| object.bytes) };
        let mut deleted = stream::iter(objects).map(delete).buffered(REQUESTS);
        while let Some(bytes) = deleted.try_next().await? {
            progress.advance(bytes);
        }
        Ok(())
    }
}

/// Returns a snapshot for the floor that the tail has dropped, if the tail may not lead to `version`.
async fn nearer_base(chain: &Chain, version: Version) -> Result<Option<SnapshotReference>> {
    if !chain.entry().may_need_dropped_base(version) {
        return Ok(None);
    }
    match chain.dropped_base(version).await {
        // Its key was retired. The floor waits until it can rise to a version of a later key.
        Err(error) if error.kind() == ErrorKind::Untrusted => Ok(None),
        base => base,
    }
}
