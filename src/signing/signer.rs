//! Renews and repairs the log of a signed dataset, and turns signing off.

use std::sync::Arc;
use std::time::Duration;

use crate::announce::Bus;
use crate::error::Result;
use crate::format::ensure_storable;
use crate::identifiers::{Nonce, Sequence};
use crate::keys::{Keys, TrustError, Trusted};
use crate::loader::Chain;
use crate::log::liveness::HeartbeatTask;
use crate::log::signature::verify;
use crate::log::{Announcer, Claim, EntryKind, Log, LogEntry, LogError, Operation, StoredEntry, Tail};
use crate::progress::Progress;
use crate::store::{Dataset, ObjectKind, ObjectName};

/// The most numbers that a repair skips. Entries that are further ahead could use up all numbers.
const LONGEST_SKIP: u64 = 1 << 32;

/// Turns signing on and off, renews signatures and repairs the log. It needs no producer.
pub struct Signer {
    pub(super) dataset: Dataset,
    pub(super) by: String,
    pub(super) message: String,
    pub(super) progress: Arc<dyn Progress>,
    announcer: Announcer,
    /// Keeps the position between renewals.
    tail: Tail,
}

/// An entry that changes nothing. It has an existing kind, because older releases refuse new ones.
pub(crate) struct Renewal;

impl Operation for Renewal {
    fn apply(&self, tail: Option<&LogEntry>, _nonce: Nonce) -> Result<Option<LogEntry>, LogError> {
        Ok(Some(LogEntry { kind: EntryKind::Floor, ..tail.ok_or(LogError::NoDataset)?.clone() }))
    }
}

impl Signer {
    /// Creates a signer with the keys of `dataset`. The log names `by` as the author of its entries.
    #[must_use]
    pub fn new(dataset: &Dataset, by: impl Into<String>) -> Self {
        Self {
            dataset: dataset.clone(),
            by: by.into(),
            message: String::new(),
            progress: Arc::new(()),
            announcer: Announcer::new(dataset),
            tail: Tail::new(dataset.clone()),
        }
    }

    /// Announces each entry through `bus`, so that its consumers refresh at once.
    #[must_use]
    pub fn bus(mut self, bus: &(impl Bus + Clone + 'static)) -> Self {
        self.announcer.set_bus(bus.clone());
        self
    }

    /// Sets the message of the entries. Default: the name of the operation.
    ///
    /// # Errors
    /// `Invalid` if the message is too long.
    pub fn message(self, message: &str) -> Result<Self> {
        ensure_storable("the message", message)?;
        Ok(Self { message: message.to_owned(), ..self })
    }

    /// Reports the progress of an adoption to `progress`.
    #[must_use]
    pub fn progress(self, progress: Arc<dyn Progress>) -> Self {
        Self { progress, ..self }
    }

    /// Signs the state of the tail again, with the current key and time. Returns the new tail.
    ///
    /// # Errors
    /// `Untrusted` if the tail is refused; `Invalid` without a trust file, or without a key that it lists.
    pub async fn renew(&mut self) -> Result<LogEntry> {
        self.read_tail().await?;
        self.append_renewal().await
    }

    /// Like [`Signer::renew`], but does nothing while the tail is younger than `age`.
    ///
    /// # Errors
    /// As [`Signer::renew`].
    pub async fn renew_if_older(&mut self, age: Duration) -> Result<Option<LogEntry>> {
        let at = self.read_tail().await?.entry.at;
        let now = self.dataset.environment().clock.now();
        // A date in the future comes from a wrong clock, and must not prevent renewals.
        if now.duration_since(at).unwrap_or_else(|ahead| ahead.duration()) < age {
            return Ok(None);
        }
        self.append_renewal().await.map(Some)
    }

    /// Reads entry `from`, which must be signed with a key of the trust file. A person should look at it before [`Signer::repair`].
    ///
    /// # Errors
    /// `NotFound` if the log lacks the entry; otherwise as [`Signer::renew`].
    pub async fn valid_entry(&self, from: Sequence) -> Result<LogEntry> {
        Ok(self.read_valid(from).await?.entry)
    }

    /// Continues the log with the state of the valid entry `from`. All later entries become void, and the producer is fenced.
    ///
    /// The new entry is numbered above all stored ones and `above`, the highest entry that any host has accepted. Consumers with keys load a snapshot.
    ///
    /// # Errors
    /// As [`Signer::valid_entry`]; `Invalid` if the log has an entry with an absurd number, which must be deleted first.
    pub async fn repair(&mut self, from: Sequence, above: Option<Sequence>) -> Result<LogEntry> {
        let base = self.read_valid(from).await?;
        let listed = self.dataset.list(ObjectKind::Log, None).await?.into_iter();
        let numbers = listed.filter_map(|object| match object.name {
            ObjectName::LogEntry(sequence) => Some(sequence),
            _ => None,
        });
        let below_min = Sequence(self.trusted()?.min_entry.0.saturating_sub(1));
        let highest = numbers.chain(above).fold(from.max(below_min), Sequence::max);
        if highest.0 - from.0 > LONGEST_SKIP {
            return Err(TrustError::TooHigh { entry: highest }.into());
        }
        let claim = Claim { new_dataset: base.entry.dataset, fences: Some(base.entry.holder) };
        let mut log = self.log(&self.dataset, &format!("repair from entry {from}"))?;
        let entry = log.append_to(Some(&base), &claim, Some(Sequence(highest.0 + 1))).await?;
        self.conclude(&mut log, &entry).await;
        self.tail = log.tail().clone();
        Ok(entry)
    }

    /// Appends an unsigned entry, so that writers without keys can continue. Processes whose trust file has keys for the dataset refuse it.
    ///
    /// # Errors
    /// As [`Signer::renew`].
    pub async fn turn_off(&mut self) -> Result<LogEntry> {
        let tail = self.read_tail().await?;
        let mut log = self.log(&self.dataset.clone().with_keys(Keys::default()), "end of signing")?;
        let entry = log.append_to(Some(&tail), &Renewal, None).await?;
        self.conclude(&mut log, &entry).await;
        Ok(entry)
    }

    async fn append_renewal(&mut self) -> Result<LogEntry> {
        let mut log = self.log(&self.dataset, "renewal")?;
        log.tail().clone_from(&self.tail);
        let tail = log.append(&Renewal).await?.tail;
        self.announcer.tell(log.tail()).await;
        self.tail.clone_from(log.tail());
        Ok(tail)
    }

    fn trusted(&self) -> Result<Arc<Trusted>> {
        let (trusted, _) =
            self.dataset.keys.for_writer(self.dataset.name())?.ok_or(TrustError::NoTrustFile)?;
        Ok(trusted)
    }

    async fn read_tail(&mut self) -> Result<StoredEntry> {
        self.trusted()?;
        Chain::read(&mut self.tail).await?;
        Ok(self.tail.known().expect("the tail was found").clone())
    }

    async fn read_valid(&self, entry: Sequence) -> Result<StoredEntry> {
        let trusted = self.trusted()?;
        let bytes = self.dataset.find(&ObjectName::LogEntry(entry), LogEntry::LIMIT).await?;
        Ok(verify(bytes.ok_or(TrustError::NoEntry { entry })?, entry, &trusted, &self.dataset.keys)?)
    }

    pub(super) fn log(&self, dataset: &Dataset, operation: &str) -> Result<Log> {
        let message = if self.message.is_empty() { operation } else { &self.message };
        Log::new(dataset.clone(), &self.by).with_message(message)
    }

    /// Announces a new entry. A claim is released at once, so that no producer waits for its owner.
    pub(super) async fn conclude(&self, log: &mut Log, entry: &LogEntry) {
        if entry.kind == EntryKind::Claim {
            HeartbeatTask::start(self.dataset.clone(), entry.epoch, entry.holder).stop().await;
        }
        self.announcer.tell(log.tail()).await;
    }
}
