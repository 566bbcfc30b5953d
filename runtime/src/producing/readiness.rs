//! Whether an instance can publish, or could after a takeover.
//!
//! A rolling update removes the old instance as soon as the new one is ready. So an instance is not ready until it has shown the opposite, and
//! does not get ready between two failed attempts.

use hollowcast::advice::{Wording, command_line};
use hollowcast::internal::prelude::*;
use hollowcast::internal::producer::StandbyListener;
use hollowcast::{Dataset, Error};
use parking_lot::Mutex;
use tokio_util::task::AbortOnDropHandle;

use super::StoreRights;

/// The readiness of a producer or a feed, be it active or a standby.
pub struct Readiness {
    dataset: Dataset,
    rights: StoreRights,
    wording: Mutex<Wording>,
    /// Why the last takeover has failed. It lasts until a takeover succeeds, or the instance waits for another owner.
    takeover: Mutex<Option<String>>,
    /// Why the log or the newest version cannot be continued.
    following: Mutex<Option<String>>,
}

impl Readiness {
    /// Returns the readiness of an instance that has tried nothing yet.
    #[must_use]
    pub fn new(dataset: &Dataset) -> Self {
        Self {
            dataset: dataset.clone(),
            rights: StoreRights::default(),
            wording: Mutex::new(command_line),
            takeover: Mutex::new(Some(format!(
                "the log and the newest version of {dataset} are being tested"
            ))),
            following: Mutex::default(),
        }
    }

    /// Tries the rights on the store until the handle is dropped. Reasons get their advice from `wording`.
    pub fn begin(&self, wording: Wording) -> AbortOnDropHandle<()> {
        *self.wording.lock() = wording;
        self.rights.try_on(&self.dataset)
    }

    /// Notes that a takeover has failed.
    pub fn cannot_take_over(&self, error: &Error) {
        *self.takeover.lock() = Some(self.worded(error));
    }

    /// Notes that the instance has claimed the dataset, and restored its newest version.
    pub fn has_taken_over(&self) {
        self.rights.are_proven();
        *self.takeover.lock() = None;
        *self.following.lock() = None;
    }

    /// Returns the reasons why the instance is not ready. Looks at the trust file and the key again.
    pub fn obstacles(&self) -> Vec<String> {
        let keys = self.dataset.ensure_keys_suffice().err().map(|error| self.worded(&error));
        let (takeover, following) = (self.takeover.lock().clone(), self.following.lock().clone());
        let mut obstacles: Vec<_> =
            [keys, takeover, following, self.rights.obstacle()].into_iter().flatten().collect();
        obstacles.dedup();
        obstacles
    }

    fn worded(&self, error: &Error) -> String {
        error.message().worded(*self.wording.lock()).to_string()
    }
}

impl StandbyListener for Readiness {
    fn waits(&self) {
        *self.takeover.lock() = None;
    }

    fn followed(&self, failure: Option<&Error>) {
        *self.following.lock() = failure.map(|error| self.worded(error));
    }
}
