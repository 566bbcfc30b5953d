//! The ownership of a dataset by a producer.

use futures::FutureExt;
use futures::future::BoxFuture;

use super::append::Log;
use super::entry::LogEntry;
use super::error::LogError;
use super::liveness::{HeartbeatTask, TakeoverPolicy, admit};
use super::operations::{Claim, fenced};
use crate::identifiers::{DatasetId, Epoch, Nonce};
use crate::store::dataset::DatasetInternals;
use crate::store::web::WebDataset;
use crate::store::{Writers, ensure_supported};

/// Maximum number of claims that a producer loses to others before it gives up.
const TURNS: u32 = 64;

/// The right of a producer to commit versions. Lasts until another producer claims the dataset.
#[derive(Debug)]
pub struct Ownership {
    /// The epoch of the producer.
    pub epoch: Epoch,
    /// The nonce of the claim.
    pub holder: Nonce,
    /// The log entry of the claim. Its `latest` is the version to restore.
    pub claim: LogEntry,
    heartbeat: HeartbeatTask,
}

impl Ownership {
    /// Checks that the producer still owns the dataset.
    ///
    /// # Errors
    /// `Fenced` if another producer claimed the dataset.
    pub fn confirm(&self, tail: &LogEntry) -> Result<(), LogError> {
        match (tail.epoch, tail.holder) == (self.epoch, self.holder) {
            true => Ok(()),
            false => Err(fenced(self.epoch, tail)),
        }
    }

    /// Waits until the first heartbeat was written. If this process ends before, other producers have to wait until the claim is old.
    ///
    /// A producer waits for it before its first commit, because an owner without a heartbeat counts as alive only while its claim is the tail.
    pub async fn first_heartbeat(&mut self) {
        self.heartbeat.first_attempt().await;
    }

    /// Ends the ownership and says so in the heartbeat, so that the next producer need not wait. If an ownership is dropped instead, the producer
    /// looks to other processes like one that died.
    pub async fn stop(self) {
        self.heartbeat.stop().await;
    }
}

impl Log {
    /// Claims the dataset, which begins a new epoch (rule R3), and starts the heartbeat. `policy` decides what happens if the owner is alive.
    ///
    /// Creates the dataset if it does not exist and the store supports `writers`. Must be called within a tokio runtime.
    pub fn claim(
        &mut self,
        policy: TakeoverPolicy,
        writers: Writers,
    ) -> BoxFuture<'_, Result<Ownership, LogError>> {
        async move {
            self.dataset().ensure_not_web()?;
            self.dataset().choose_writers(writers);
            let mut turns = 0;
            loop {
                let fences = self.admit(policy).await?;
                if fences.is_none() {
                    ensure_supported(self.dataset(), writers).await?;
                }
                let new_dataset = DatasetId(self.dataset().environment().random.next_bytes());
                match self.append(&Claim { new_dataset, fences }).await {
                    Ok(appended) => {
                        let claim = appended.entry.expect("a claim always appends an entry");
                        self.dataset().fill_reserve();
                        let (epoch, holder) = (claim.epoch, claim.holder);
                        let heartbeat = HeartbeatTask::start(self.dataset().clone(), epoch, holder);
                        return Ok(Ownership { epoch, holder, claim, heartbeat });
                    }
                    Err(LogError::Overtaken { .. }) if policy != TakeoverPolicy::Refuse && turns < TURNS => {
                        turns += 1;
                    }
                    Err(error) => return Err(error),
                }
            }
        }
        .boxed()
    }

    /// Waits until the dataset may be claimed, and writes nothing. Returns the holder to fence, if there is a log.
    pub(crate) async fn admit(&mut self, policy: TakeoverPolicy) -> Result<Option<Nonce>, LogError> {
        let fences = admit(self.tail(), policy).await;
        // The owner that the log of a mirror names is that of its source.
        if matches!(fences, Ok(_) | Err(LogError::Live { .. })) {
            self.refuse_mirror().await?;
        }
        fences
    }

    /// Ends an ownership. If the known tail belongs to another owner, its heartbeat is left alone.
    pub async fn release(&mut self, ownership: Ownership) {
        if self.tail().known().is_none_or(|tail| ownership.confirm(&tail.entry).is_ok()) {
            ownership.stop().await;
        }
    }
}
