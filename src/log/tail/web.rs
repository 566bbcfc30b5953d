//! Finds the tail of a mirror over HTTP, where there is no LIST and any answer may be an old copy.

use std::sync::Arc;
use std::time::SystemTime;

use super::Tail;
use crate::environment::milliseconds;
use crate::identifiers::{DatasetId, Sequence};
use crate::keys::{TrustError, Trusted};
use crate::log::signature::{Annex, verify};
use crate::log::{LogEntry, LogError, TailObject};
use crate::store::dataset::DatasetInternals;
use crate::store::{ListedObject, StoreError};

/// The clocks of two mirror processes may differ by so many milliseconds.
const SKEW: u64 = 60_000;

/// The newest tail object that a reader has accepted.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Reached {
    pub(crate) dataset: DatasetId,
    /// `None` for a recorded state whose generation is not known.
    pub(crate) generation: Option<u64>,
    pub(crate) sequence: Sequence,
    /// When the mirror last compared its log with its source, but not later than the object arrived.
    pub(crate) confirmed_at: SystemTime,
    /// The same time as the mirror states it, which a slow clock of this host does not lower.
    pub(crate) stated_at: SystemTime,
}

impl Reached {
    /// Tells whether `found` is from a second mirror of the dataset at this address, as after the failover of a CDN.
    ///
    /// A generation is at least the time at which it began. No old copy was confirmed after that.
    fn runs_beside(&self, found: &Self) -> bool {
        let is_recent = |began: u64| milliseconds(found.confirmed_at) > began.saturating_add(SKEW);
        found.dataset == self.dataset
            && found.generation < self.generation
            && found.confirmed_at > self.confirmed_at
            && self.generation.is_some_and(is_recent)
    }

    /// Tells whether `found` is a copy from before this one.
    ///
    /// An object that was confirmed clearly later is none, whatever its numbers: the mirror was restored from a backup, or
    /// the address has served a copy of the dataset for a while.
    ///
    /// Nobody signs the generation. With keys, a lower one therefore does not hold back a higher entry, on which R12 decides.
    fn supersedes(&self, found: &Self, is_signed: bool) -> bool {
        let known = self.generation.or(found.generation);
        let is_later = milliseconds(found.confirmed_at) > milliseconds(self.stated_at).saturating_add(SKEW);
        if found.generation > known || is_later {
            false
        } else if found.dataset != self.dataset {
            found.confirmed_at < self.confirmed_at
        } else {
            found.sequence < self.sequence || found.generation < known && !is_signed
        }
    }
}

impl Tail {
    /// The newest tail object that was accepted; `None` unless the dataset is read over HTTP.
    pub(crate) fn reached(&self) -> Option<Reached> {
        self.reached
    }

    /// Ignores tail objects from before the one that led to a recorded state.
    pub(crate) fn continue_over_http(&mut self, reached: Reached) {
        self.reached = Some(reached);
    }

    /// Makes the entry in the tail object the known one, unless a cache has sent an older object than before.
    pub(super) async fn advance_over_http(&mut self, trusted: Option<Arc<Trusted>>) -> Result<(), LogError> {
        let bytes = match self.dataset.take_polled() {
            Some(bytes) => Some(bytes),
            None => self.dataset.find_mirror_tail().await?,
        };
        let Some(bytes) = bytes else {
            self.known = None;
            return Ok(());
        };
        let object = TailObject::decode(&bytes);
        let TailObject { generation, confirmed_at: stated_at, sequence, entry } =
            object.ok_or_else(|| {
                self.unavailable("the answer is not the tail of a mirror, or only a part of it")
            })?;
        let stored = match &trusted {
            Some(trusted) => verify(entry, sequence, trusted, &self.dataset.keys)?,
            None => LogEntry::decode(entry, sequence)?,
        };
        let confirmed_at = stated_at.min(self.dataset.environment().clock.now());
        let mut found = Reached {
            dataset: stored.entry.dataset,
            generation: Some(generation),
            sequence,
            confirmed_at,
            stated_at,
        };
        if let Some(reached) = self.reached {
            // The two count as one, so that the younger mirror does not replace the log each time that it answers.
            if reached.runs_beside(&found) {
                found.generation = reached.generation;
            }
            if reached.supersedes(&found, trusted.is_some()) {
                return match (&self.known, trusted) {
                    (None, _) => Err(self.stale(sequence, reached.sequence)),
                    (Some(_), Some(trusted)) => Ok(self.check_known(&trusted)?),
                    (Some(_), None) => Ok(()),
                };
            }
            if (reached.generation, reached.sequence) == (found.generation, sequence) {
                found.confirmed_at = confirmed_at.max(reached.confirmed_at);
                found.stated_at = stated_at.max(reached.stated_at);
            }
        }
        if let Some(trusted) = &trusted {
            let is_replaced =
                self.reached.and_then(|reached| reached.generation).is_some_and(|it| it < generation);
            match self.guard.accept(&self.dataset, &stored, trusted).await {
                // Another process of the host has had a newer copy.
                Err(TrustError::Forked { entry, accepted }) if entry < accepted && !is_replaced => {
                    return Err(self.stale(entry, accepted));
                }
                accepted => accepted?,
            }
        }
        self.dataset.note_tail(Annex::of(&stored.bytes).is_some());
        let listed =
            ListedObject { name: stored.entry.name(), bytes: bytes.len() as u64, modified: confirmed_at };
        (self.known, self.reached) = (Some((listed, Box::new(stored))), Some(found));
        Ok(())
    }

    fn stale(&self, found: Sequence, followed: Sequence) -> LogError {
        self.unavailable(&format!(
            "the answer with entry {found} is older than that with entry {followed}, which this host has followed; a cache or the mirror lags behind"
        ))
    }

    fn unavailable(&self, reason: &str) -> LogError {
        let source = object_store::Error::Generic { store: "HTTP", source: reason.into() }.into();
        StoreError::Unavailable { object: format!("{}/{}", self.dataset, TailObject::NAME), tries: 1, source }
            .into()
    }
}
