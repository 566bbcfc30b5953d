//! Reports of refreshes and compactions.

use std::fmt;
use std::time::Duration;

use futures::future::BoxFuture;

use super::StateChange;
use crate::error::Error;
use crate::identifiers::{Sequence, Version};
use crate::loader::{Route, RouteFailure};
use crate::log::Hold;

/// The result of a refresh.
#[derive(Clone, Debug)]
pub struct Refresh {
    /// The version before the refresh; [`Version::NONE`] at the start, and if the store has [lost](Replacement::is_lost) that version.
    pub from: Version,
    /// The version after the refresh.
    pub to: Version,
    /// The newest log entry that the consumer has read.
    pub sequence: Sequence,
    /// The version that the consumer is pinned to by [`Consumer::pin`](super::Consumer::pin).
    pub pinned: Option<Version>,
    /// The pin, held-back version or rollout in the log that keeps this consumer from the newest version.
    pub hold: Option<Hold>,
    /// The route to the new version; `None` if the version did not change.
    pub route: Option<RefreshRoute>,
    /// The number of blobs on that route.
    pub blobs: usize,
    /// Bytes fetched from the store.
    pub fetched_bytes: u64,
    /// Time from the request of the log until readers saw the new state.
    pub elapsed: Duration,
    /// The number of records in the current state.
    pub records: u64,
    /// Routes that failed before this one succeeded.
    pub refused: Vec<RouteFailure>,
}

/// The route of a consumer to another version.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum RefreshRoute {
    /// Deltas.
    Delta,
    /// Reverse deltas.
    ReverseDelta,
    /// A snapshot and the deltas after it.
    Snapshot,
    /// A state that the consumer had kept, or another process of the host. Nothing was fetched.
    Kept,
}

impl RefreshRoute {
    /// Returns `delta`, `reverse delta`, `snapshot` or `kept state`.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Delta => "delta",
            Self::ReverseDelta => "reverse delta",
            Self::Snapshot => "snapshot",
            Self::Kept => "kept state",
        }
    }
}

impl From<&Route> for RefreshRoute {
    fn from(route: &Route) -> Self {
        match route {
            Route::Forward(_) => Self::Delta,
            Route::Reverse(_) => Self::ReverseDelta,
            Route::Snapshot { .. } => Self::Snapshot,
            Route::Recorded => Self::Kept,
        }
    }
}

impl fmt::Display for RefreshRoute {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(self.name())
    }
}

/// The result of a compaction: the same version, with fewer changes to search and to load at the next start.
#[derive(Clone, Debug)]
pub struct Compacted {
    /// The version.
    pub version: Version,
    /// The types that were compacted.
    pub types: Vec<String>,
    /// Time from the start of the compaction until readers saw the new state.
    pub elapsed: Duration,
}

/// The discovery that a dataset was restored from a backup, or deleted and created again. Its numbers may stand for other content since.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Replacement {
    /// The version that readers see.
    pub served: Version,
    /// The newest version that the store has.
    pub newest: Version,
    /// Whether the dataset was created again, and not restored.
    pub is_other_dataset: bool,
    /// Whether the store has lost the served version. It may have another one with the same number.
    pub is_lost: bool,
    /// Whether the owner has repaired the log of a signed dataset. The served version then counts as lost.
    pub is_repaired: bool,
}

impl fmt::Display for Replacement {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { served, newest, is_other_dataset, is_lost, is_repaired } = self;
        if *is_repaired {
            return write!(
                out,
                "the dataset was replaced: its log was repaired, so the served version {served} is void; the newest version is {newest}"
            );
        }
        let cause = if *is_other_dataset { "deleted and created again" } else { "restored from a backup" };
        let has = if *is_lost { "has lost" } else { "still has" };
        write!(
            out,
            "the dataset was replaced: it was {cause}; the store {has} the served version {served}, "
        )?;
        write!(out, "and its newest version is {newest}")
    }
}

/// Receives a report of every refresh and compaction, for logs, metrics, and data that is derived from the records.
///
/// The methods run on a task of the consumer after readers see the new state, and delay the next refresh, so they must return quickly. A panic is logged
/// and counted ([`Consumer::listener_panics`](super::Consumer::listener_panics)) and has no other effect (keeps semantics 13).
pub trait RefreshListener: Send + Sync {
    /// Readers see another version: the first one, a newer one, or an older one after a pin. After a [`Replacement`], it can have any number,
    /// also that of the version before.
    ///
    /// Each change begins at the version with which the one before ended. [`StateChange::keys`] finds the changed keys. Except at the start,
    /// [`RefreshListener::refreshed`] follows.
    fn changed(&self, change: &StateChange) {
        let _ = change;
    }

    /// The dataset was replaced in the store (keeps semantics 35). Whatever the program remembers by the numbers of versions may be wrong.
    ///
    /// Readers still see the old state. The refresh goes on, and ends with [`RefreshListener::refreshed`] or [`RefreshListener::failed`].
    fn replaced(&self, replacement: &Replacement) {
        let _ = replacement;
    }

    /// A refresh succeeded, whether the version changed or not.
    fn refreshed(&self, refresh: &Refresh) {
        let _ = refresh;
    }

    /// A refresh failed. The current state stays in use. By default, the error is logged.
    fn failed(&self, error: &Error) {
        tracing::warn!(%error, "the refresh failed");
    }

    /// A compaction succeeded, or a full disk has made the consumer drop the plain copy of packed rows.
    fn compacted(&self, compacted: &Compacted) {
        let _ = compacted;
    }

    /// A compaction failed. The current state stays in use, and the compaction is repeated after some minutes.
    fn compaction_failed(&self, error: &Error) {
        let _ = error;
    }

    /// [Packing](super::Consumer::packing) has ended, and the plain rows have left memory. A start that finds all rows packed does not call this.
    fn packed(&self) {}

    /// Returns a garbage collection, if the program needs one to free states. The consumer awaits it when the disk is full.
    #[doc(hidden)]
    fn release(&self) -> Option<BoxFuture<'static, ()>> {
        None
    }

    /// Whether the consumer should fetch the manifest of its version also after a restart, which does without it.
    #[doc(hidden)]
    fn needs_manifest(&self) -> bool {
        false
    }
}
