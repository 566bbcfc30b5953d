//! Appends entries to the log. No other code writes to `log/`, except in a mirror.

use std::time::SystemTime;

use futures::FutureExt;
use futures::future::BoxFuture;

use super::Seal;
use super::entry::{EntryKind, LogEntry, StoredEntry};
use super::error::LogError;
use super::marker::Marker;
use super::operations::Operation;
use super::signature::{Annex, sign};
use super::tail::Tail;
use crate::environment::{milliseconds, time_of};
use crate::format::ensure_storable;
use crate::identifiers::{Nonce, Sequence};
use crate::keys::TrustError;
use crate::store::dataset::DatasetInternals;
use crate::store::error::NewStoreError;
use crate::store::objects::DatasetObjects;
use crate::store::{CreateOutcome, Dataset, Failure, ObjectName, StoreError};

/// Maximum number of rounds that an append loses to other writers. One of them makes progress in each round.
const ROUNDS: u32 = 64;
/// So many characters of four bytes leave room for a fact in the message of an entry.
const NOTED_CHARACTERS: usize = 1000;

/// The control log of a dataset, for one writer. Any number of writers may append at the same time.
#[derive(Clone)]
pub struct Log {
    tail: Tail,
    writer: String,
    message: String,
    /// The rules that a signed entry vouches for, unless the one before it names later ones.
    pub(crate) seal: Option<Seal>,
    /// The holder of a log that was found to be no mirror.
    writable: Option<Nonce>,
}

/// The result of an append.
#[derive(Clone, Debug)]
pub struct Appended {
    /// The new entry; `None` if nothing had to be changed.
    pub entry: Option<LogEntry>,
    /// The tail of the log after the append: the new entry, or a later one, which may have changed the state again.
    pub tail: LogEntry,
}

impl Log {
    /// Opens the log of `dataset`. Its new entries name `writer`.
    #[must_use]
    pub fn new(dataset: Dataset, writer: impl Into<String>) -> Self {
        Self {
            tail: Tail::new(dataset),
            writer: writer.into(),
            message: String::new(),
            seal: None,
            writable: None,
        }
    }

    /// Sets the message of its new entries. Fails if the message is too long.
    pub(crate) fn with_message(self, message: &str) -> crate::Result<Self> {
        ensure_storable("the message", message)?;
        Ok(Self { message: message.to_owned(), ..self })
    }

    /// Sets the message of its new entries. A long one is cut off.
    pub(crate) fn set_remark(&mut self, remark: &str) {
        self.message = remark.chars().take(NOTED_CHARACTERS).collect();
    }

    /// Sets the message of its new entries to a fact and its reason. A long reason is cut off.
    pub(crate) fn with_note(self, fact: &str, why: &str) -> Self {
        let why: String = why.chars().take(NOTED_CHARACTERS).collect();
        Self { message: if why.is_empty() { fact.to_owned() } else { format!("{fact}: {why}") }, ..self }
    }

    /// The name of the writer.
    #[must_use]
    pub fn writer(&self) -> &str {
        &self.writer
    }

    /// The dataset.
    #[must_use]
    pub fn dataset(&self) -> &Dataset {
        self.tail.dataset()
    }

    /// The tail of the log.
    pub fn tail(&mut self) -> &mut Tail {
        &mut self.tail
    }

    /// Returns when the last known tail was written, by the store's clock.
    pub(crate) fn written_at(&self) -> Option<SystemTime> {
        self.tail.written_at()
    }

    /// Fails if the dataset is a mirror. Costs a LIST for each new holder in the last known tail: only a deleted dataset can become a mirror.
    pub(crate) async fn refuse_mirror(&mut self) -> Result<(), LogError> {
        let tail = self.tail.known().map(|tail| (tail.entry.sequence, tail.entry.holder));
        let (sequence, holder) = tail.unzip();
        if holder.is_none() || holder != self.writable {
            Marker::admit_writer(self.dataset(), sequence.unwrap_or_default()).boxed().await?;
            self.writable = holder;
        }
        Ok(())
    }

    /// Applies `operation` to the last known tail and appends the resulting entry (keeps R1, R2, R4 and R13).
    ///
    /// [Find](Tail::find) the tail shortly before: an old one can make the operation fail, and the log may belong to another dataset by now. Only a
    /// log whose tail was never found searches for it here.
    ///
    /// Returns when a LIST has confirmed the entry. If another writer was first, the operation is applied again to the new tail. Without other
    /// writers this costs a create and a LIST.
    ///
    /// If the future is dropped, the entry may or may not become part of the log.
    ///
    /// # Errors
    /// Any error of `operation`; [`LogError::OutcomeUnknown`] if the entry may or may not become part of the log.
    pub fn append<'a>(
        &'a mut self,
        operation: &'a dyn Operation,
    ) -> BoxFuture<'a, Result<Appended, LogError>> {
        async move {
            if self.tail.known().is_none() {
                self.tail.find().await?;
            }
            for _ in 0..ROUNDS {
                self.refuse_mirror().await?;
                let (before, keys) = (self.tail.known(), &self.dataset().keys);
                let annex = before.and_then(|before| Annex::of(&before.bytes));
                let signer = match keys.for_writer(self.dataset().name())? {
                    Some((trusted, key)) => self.tail.check_known(&trusted).map(|()| Some(key))?,
                    None if annex.is_some() => return Err(TrustError::Signed.into()),
                    None => None,
                };
                let rules = self.seal.into_iter().chain(annex.as_ref().and_then(Annex::rules));
                let rules = rules.max_by_key(|seal| seal.revision);
                let repaired = annex.map_or(Sequence(0), |annex| annex.repaired);
                let nonce = Nonce(self.dataset().environment().random.next_bytes());
                let Some(next) = operation.apply(before.map(|before| &before.entry), nonce)? else {
                    let tail = before.expect("without a tail there is something to change").entry.clone();
                    return Ok(Appended { entry: None, tail });
                };
                ensure_fit(self.dataset(), before).await?;
                let mut next = self.complete(next, before, nonce).encode()?;
                if let Some(key) = signer {
                    next = sign(next, repaired, rules, &key, keys)?;
                }
                let own = self.create(&next).await?.then_some(&next);
                let entry = &next.entry;
                if entry.kind == EntryKind::Commit {
                    tracing::info!(
                        target: "hollowcast::phase::created",
                        object = %entry.name(),
                        "confirming the log entry"
                    );
                }
                let tail = self.find_from(entry.sequence, own).await?;
                if is_confirmed(entry, &tail)? {
                    self.writable = Some(entry.holder);
                    return Ok(Appended { entry: Some(next.entry), tail });
                }
            }
            Err(LogError::Contention { rounds: ROUNDS })
        }
        .boxed()
    }

    /// Applies `operation` once to an entry that a person vouches for: in an adoption, a repair, a promotion, and at the end of signing. Returns the new entry.
    ///
    /// A `repair` is the number of the new entry, which may skip others. A signed `base` must have been verified then.
    pub(crate) fn append_to<'a>(
        &'a mut self,
        base: Option<&'a StoredEntry>,
        operation: &'a dyn Operation,
        repair: Option<Sequence>,
    ) -> BoxFuture<'a, Result<LogEntry, LogError>> {
        async move {
            let dataset = self.dataset().clone();
            let nonce = Nonce(dataset.environment().random.next_bytes());
            let next =
                operation.apply(base.map(|base| &base.entry), nonce)?.expect("the operation has an effect");
            let mut next = self.complete(next, base, nonce);
            if let (Some(sequence), Some(base)) = (repair, base) {
                let skipped = std::iter::repeat_n(Nonce::default(), (sequence.0 - next.sequence.0) as usize);
                next.recent = skipped.chain(next.recent).take(LogEntry::RECENT).collect();
                next.sequence = sequence;
                if let Some(annex) = Annex::of(&base.bytes) {
                    annex.vouch(&base.entry, &dataset.keys);
                }
            }
            Marker::admit_writer(&dataset, Sequence(next.sequence.0 - 1)).await?;
            ensure_fit(&dataset, base).await?;
            let mut next = next.encode()?;
            if let Some((_, key)) = dataset.keys.for_writer(dataset.name())? {
                let rules = base.and_then(|base| Annex::of(&base.bytes)?.rules());
                next = sign(next, repair.unwrap_or_default(), rules, &key, &dataset.keys)?;
            }
            let entry = next.entry.sequence;
            let is_created = self.create(&next).await?
                || dataset.find(&next.entry.name(), LogEntry::LIMIT).await?.as_ref() == Some(&next.bytes);
            if !is_created || !is_confirmed(&next.entry, &self.find_from(entry, Some(&next)).await?)? {
                return Err(TrustError::Overtaken { entry }.into());
            }
            Ok(next.entry)
        }
        .boxed()
    }

    /// Sets the fields that identify `next` as the entry after `before`.
    fn complete(&self, next: LogEntry, before: Option<&StoredEntry>, nonce: Nonce) -> LogEntry {
        if let Some(before) = before {
            assert_follows(&next, &before.entry);
        }
        let now = milliseconds(self.dataset().environment().clock.now());
        LogEntry {
            sequence: Sequence(before.map_or(0, |before| before.entry.sequence.0) + 1),
            nonce,
            at: time_of(now).expect("the clock returns a valid time"),
            writer: self.writer.clone(),
            message: self.message.clone(),
            recent: before.map_or_else(Vec::new, |before| before.entry.recent_of_next()),
            previous: before.map(StoredEntry::hash),
            signatures: Vec::new(),
            ..next
        }
    }

    /// Sends the create until there is an entry with this number (rule R2). Returns whether it is certainly this one.
    ///
    /// Otherwise, it may be another writer's. The following LIST decides that, so the entry is not read here.
    async fn create(&self, next: &StoredEntry) -> Result<bool, LogError> {
        let dataset = self.dataset();
        let object = next.entry.name();
        let mut delays = dataset.retries().delays(dataset.environment());
        let mut tries = 0;
        loop {
            tries += 1;
            let CreateOutcome::Unknown(error) = dataset.create(&object, next.bytes.clone()).await else {
                return Ok(true);
            };
            match dataset.length(&object).await {
                Ok(_) => return Ok(false),
                Err(absent) if absent.is_not_found() => {}
                Err(error) => return Err(outcome_unknown(object, error)),
            }
            tracing::debug!(%object, tries, %error, "the log entry does not exist after a create");
            let failure = Failure::of(&error);
            // Only entries that let retention delete may use the reserve.
            let frees_space = matches!(next.entry.kind, EntryKind::Floor | EntryKind::Unpin);
            if failure == Failure::Full && frees_space && dataset.draw_on_reserve() {
                // A local write that has failed cannot arrive later.
                tries -= 1;
                continue;
            }
            let is_transient = dataset.is_transient(failure);
            let error = StoreError::new(dataset.place(&object), tries, error);
            // After a refusal of a later try, an earlier one can still create the entry. A lost one can do so at any time.
            if tries == 1 && !is_transient && failure != Failure::Lost {
                return Err(error.into());
            }
            let delay = if is_transient { delays.next() } else { None };
            let Some(delay) = delay else {
                return Err(outcome_unknown(object, error));
            };
            dataset.environment().clock.sleep(delay).await;
        }
    }

    /// Finds the tail, which must have at least the number of the `created` entry. `own` is that entry if this writer created it.
    async fn find_from(
        &mut self,
        created: Sequence,
        own: Option<&StoredEntry>,
    ) -> Result<LogEntry, LogError> {
        let environment = self.dataset().environment().clone();
        let mut delays = self.dataset().retries().delays(&environment);
        loop {
            if let Some(tail) = self.tail.find_after(own).await?
                && tail.entry.sequence >= created
            {
                return Ok(tail.entry.clone());
            }
            let Some(delay) = delays.next() else {
                return Err(LogError::NotListed { object: ObjectName::LogEntry(created) });
            };
            environment.clock.sleep(delay).await;
        }
    }
}

/// Fails if the store would let two writers create the entry after `tail`. The store of a new dataset has passed a longer test.
pub(crate) async fn ensure_fit(dataset: &Dataset, tail: Option<&StoredEntry>) -> Result<(), StoreError> {
    let Some(tail) = tail else { return Ok(()) };
    dataset.ensure_conditional_writes(dataset.path(&tail.entry.name()), tail.bytes.clone()).await
}

/// Tells whether the log that ends with `tail` contains the entry `own`, whose create was sent (rule R4).
fn is_confirmed(own: &LogEntry, tail: &LogEntry) -> Result<bool, LogError> {
    if tail.builds_on(own.nonce) {
        return Ok(true);
    }
    // The writer was paused for so long that the tail no longer names its entry in either case.
    if tail.sequence.0 - own.sequence.0 > LogEntry::RECENT as u64 {
        return Err(LogError::OutcomeUnknown { object: own.name(), source: None });
    }
    Ok(false)
}

fn outcome_unknown(object: ObjectName, error: StoreError) -> LogError {
    LogError::OutcomeUnknown { object, source: Some(Box::new(error)) }
}

/// Asserts what no operation may change.
fn assert_follows(next: &LogEntry, tail: &LogEntry) {
    assert_eq!(next.dataset, tail.dataset, "a dataset keeps its identity");
    assert!(next.epoch >= tail.epoch, "epochs never fall");
    assert!(next.floor >= tail.floor, "the floor never falls");
    assert!(next.latest_version() >= tail.latest_version(), "the newest version never goes back");
}
