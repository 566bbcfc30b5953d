//! Renews the signature of a dataset, and turns signing off.

use std::sync::Arc;
use std::time::Duration;

use crate::announce::Bus;
use crate::error::Result;
use crate::format::ensure_storable;
use crate::keys::{Keys, TrustError, Trusted};
use crate::loader::Chain;
use crate::log::liveness::HeartbeatTask;
use crate::log::{Announcer, EntryKind, Log, LogEntry, Renewal, StoredEntry, Tail};
use crate::progress::Progress;
use crate::store::Dataset;
use crate::store::dataset::DatasetInternals;

/// Turns signing on and off, renews signatures and repairs the log. It needs no producer.
pub struct Signer {
    pub(super) dataset: Dataset,
    pub(super) by: String,
    pub(super) message: String,
    pub(super) progress: Arc<dyn Progress>,
    pub(super) accepts_loss: bool,
    announcer: Announcer,
    /// Keeps the position between renewals.
    pub(super) tail: Tail,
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
            accepts_loss: false,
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

    pub(super) fn trusted(&self) -> Result<Arc<Trusted>> {
        let (trusted, _) =
            self.dataset.keys.for_writer(self.dataset.name())?.ok_or(TrustError::NoTrustFile)?;
        Ok(trusted)
    }

    async fn read_tail(&mut self) -> Result<StoredEntry> {
        self.trusted()?;
        Chain::read(&mut self.tail).await?;
        Ok(self.tail.known().expect("the tail was found").clone())
    }

    pub(crate) fn log(&self, dataset: &Dataset, operation: &str) -> Result<Log> {
        let message = if self.message.is_empty() { operation } else { &self.message };
        Log::new(dataset.clone(), &self.by).with_message(message)
    }

    /// Announces a new entry. A claim is released at once, so that no producer waits for its owner.
    pub(crate) async fn conclude(&self, log: &mut Log, entry: &LogEntry) {
        if entry.kind == EntryKind::Claim {
            HeartbeatTask::start(self.dataset.clone(), entry.epoch, entry.holder).stop().await;
        }
        self.announcer.tell(log.tail()).await;
    }
}
