//! Decides whether a process with keys accepts a signed entry as the tail (keeps semantics 36, R12).

use std::sync::{Arc, PoisonError};
use std::time::SystemTime;

use futures::FutureExt;
use futures::future::{BoxFuture, OptionFuture, Shared};

use super::entry::{LogEntry, StoredEntry};
use super::signature::{Annex, check_dataset};
use crate::cache::StateDirectory;
use crate::environment::{milliseconds, time_of};
use crate::identifiers::{ContentHash, DatasetId, Nonce, Sequence};
use crate::keys::{PublicKey, TrustError, Trusted};
use crate::store::Dataset;
use crate::workers;

/// Who signed a log entry, and when.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Signed {
    /// The number of the entry.
    pub entry: Sequence,
    /// The time of the entry, by its writer's clock.
    pub at: SystemTime,
    /// The public key, as a trust file has it.
    pub key: String,
    /// The name of the key; `None` if the trust file does not list it.
    pub key_name: Option<String>,
}

impl Signed {
    pub(crate) fn new(entry: Sequence, at: SystemTime, key: PublicKey, trusted: Option<&Trusted>) -> Self {
        let key_name = trusted.and_then(|trusted| trusted.find(key)).map(|(name, _)| name.clone());
        Self { entry, at, key: key.to_string(), key_name }
    }
}

/// Remembers the last accepted entry, and refuses a log that does not continue it.
#[derive(Clone, Debug, Default)]
pub(super) struct Guard {
    accepted: Option<Accepted>,
    /// The same for people.
    pub(super) signed: Option<Signed>,
    /// The number of the last repair according to the last accepted entry, or 0.
    pub(super) repaired: Sequence,
    /// Keeps the position across restarts.
    pub(super) directory: Option<StateDirectory>,
    /// The entry of a recorded state. It stands in if the recorded position was lost.
    pub(super) resumed: Sequence,
    /// Writes the last accepted entry to `directory`, when it is first awaited.
    recording: Option<Shared<BoxFuture<'static, ()>>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Accepted {
    dataset: DatasetId,
    sequence: Sequence,
    nonce: Nonce,
    key: PublicKey,
    at: SystemTime,
    /// Whether a signed entry was seen that is not older and does not build on this one. Its successors stay refused, however many there are.
    has_fork: bool,
}

impl Guard {
    /// Takes over the position of the host, or without a state directory that of the process, unless an entry was accepted already. It must be read before the log is listed.
    pub(super) async fn prepare(&mut self, dataset: &Dataset, trusted: &Trusted) {
        if self.accepted.is_none() {
            self.accepted = match self.directory.clone() {
                Some(directory) => {
                    let dataset = dataset.clone();
                    let recorded = workers::run(move || directory.read_position(&dataset)).await;
                    recorded.as_deref().and_then(Accepted::decode)
                }
                None => {
                    Accepted::decode(&dataset.keys.position.lock().unwrap_or_else(PoisonError::into_inner))
                }
            };
            if let Some(known) = self.accepted {
                known.share(dataset, trusted);
            }
        }
        self.describe(trusted);
    }

    /// Checks a verified entry against the position and the trust file, which may have changed since the verification.
    pub(super) fn check(&self, stored: &StoredEntry, trusted: &Trusted) -> Result<(), TrustError> {
        let (entry, min_entry) = (stored.entry.sequence, trusted.min_entry);
        let annex = Annex::of(&stored.bytes).ok_or(TrustError::Unsigned { entry })?;
        if trusted.find(annex.key).is_none() {
            return Err(TrustError::UnknownKey { entry, key: annex.key.to_string() });
        }
        check_dataset(&stored.entry, trusted)?;
        if entry < min_entry {
            return Err(TrustError::TooOld { entry, min_entry });
        }
        match self.accepted {
            Some(last) if last.counts(trusted) && !last.leads_to(&stored.entry, annex.repaired) => {
                Err(TrustError::Forked { entry, accepted: last.sequence })
            }
            None if entry < self.resumed => Err(TrustError::Forked { entry, accepted: self.resumed }),
            _ => Ok(()),
        }
    }

    /// Moves the position to a verified entry, unless [`Guard::check`] refuses it. Either way, [`Guard::recorded`] must follow.
    pub(super) async fn accept(
        &mut self,
        dataset: &Dataset,
        stored: &StoredEntry,
        trusted: &Arc<Trusted>,
    ) -> Result<(), TrustError> {
        if let Err(error) = self.check(stored, trusted) {
            if let (TrustError::Forked { entry, .. }, Some(last)) = (&error, self.accepted)
                && *entry >= last.sequence
            {
                self.record(dataset, Accepted { has_fork: true, ..last }, trusted).await;
            }
            return Err(error);
        }
        let annex = Annex::of(&stored.bytes).expect("a checked entry is signed");
        annex.vouch(&stored.entry, &dataset.keys);
        let LogEntry { dataset: id, sequence, nonce, at, .. } = stored.entry;
        let accepted = Accepted { dataset: id, sequence, nonce, key: annex.key, at, has_fork: false };
        self.repaired = annex.repaired;
        self.record(dataset, accepted, trusted).await;
        self.describe(trusted);
        Ok(())
    }

    async fn record(&mut self, dataset: &Dataset, accepted: Accepted, trusted: &Arc<Trusted>) {
        accepted.share(dataset, trusted);
        if let Some(directory) = self.directory.clone().filter(|_| self.accepted != Some(accepted)) {
            let (dataset, trusted) = (dataset.clone(), Arc::clone(trusted));
            let replaces = move |recorded: &[u8]| accepted.replaces(Accepted::decode(recorded), &trusted);
            let is_after_repair = self
                .accepted
                .is_some_and(|last| last.sequence < self.repaired || last.sequence > accepted.sequence);
            let write = move || {
                if is_after_repair {
                    directory.forget_derived();
                }
                directory.write_position(&dataset, &accepted.encode(), replaces)
            };
            let recording = workers::run(write).map(|written| {
                if let Err(error) = written {
                    tracing::warn!(%error, "the position in the log cannot be recorded; a restart may accept an older entry");
                }
            });
            self.recording = Some(recording.boxed().shared());
            // No load may find what was derived before the repair.
            if is_after_repair {
                self.recorded().await;
            }
        }
        self.accepted = Some(accepted);
    }

    /// Ends when the state directory has the position.
    pub(super) fn recorded(&self) -> impl Future<Output = ()> + use<> {
        OptionFuture::from(self.recording.clone()).map(drop)
    }

    fn describe(&mut self, trusted: &Trusted) {
        let accepted = self.accepted.filter(|last| last.dataset == trusted.id);
        self.signed = accepted.map(|last| Signed::new(last.sequence, last.at, last.key, Some(trusted)));
    }
}

impl Accepted {
    /// A position counts only while its key is trusted: a thief may have signed any number.
    fn counts(&self, trusted: &Trusted) -> bool {
        self.dataset == trusted.id && trusted.find(self.key).is_some()
    }

    fn replaces(&self, other: Option<Self>, trusted: &Trusted) -> bool {
        other.is_none_or(|other| {
            (other.sequence, other.has_fork) < (self.sequence, self.has_fork) || !other.counts(trusted)
        })
    }

    /// Makes this the position at which retention, tools and other new readers of the log in this process start.
    fn share(&self, dataset: &Dataset, trusted: &Trusted) {
        let mut shared = dataset.keys.position.lock().unwrap_or_else(PoisonError::into_inner);
        if self.replaces(Accepted::decode(&shared), trusted) {
            *shared = self.encode();
        }
    }

    fn leads_to(&self, entry: &LogEntry, repaired: Sequence) -> bool {
        let Some(ahead) = entry.sequence.0.checked_sub(self.sequence.0) else { return false };
        let is_too_far_to_tell = ahead > LogEntry::RECENT as u64 && !self.has_fork;
        entry.builds_on(self.nonce) || is_too_far_to_tell || repaired > self.sequence
    }

    /// Returns the hash of what follows, the dataset, the nonce, the key, the number, whether there is a fork, and the time.
    fn encode(&self) -> Vec<u8> {
        let (sequence, at) = (self.sequence.0.to_le_bytes(), milliseconds(self.at).to_le_bytes());
        let fields =
            [&self.dataset.0[..], &self.nonce.0, &self.key.0, &sequence, &[self.has_fork.into()], &at]
                .concat();
        [&ContentHash::of(&fields).0[..], &fields].concat()
    }

    fn decode(bytes: &[u8]) -> Option<Self> {
        let (_, fields) =
            bytes.split_first_chunk().filter(|(hash, fields)| **hash == ContentHash::of(fields).0)?;
        let (dataset, rest) = fields.split_first_chunk()?;
        let (nonce, rest) = rest.split_first_chunk()?;
        let (key, rest) = rest.split_first_chunk()?;
        let (sequence, rest) = rest.split_first_chunk()?;
        let (has_fork, at) = rest.split_first()?;
        Some(Self {
            dataset: DatasetId(*dataset),
            sequence: Sequence(u64::from_le_bytes(*sequence)),
            nonce: Nonce(*nonce),
            key: PublicKey(*key),
            at: time_of(u64::from_le_bytes(at.try_into().ok()?))?,
            has_fork: *has_fork != 0,
        })
    }
}
