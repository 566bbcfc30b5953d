//! Keeps damage in the producer's own files out of the dataset (keeps semantics 24).
//!
//! The fingerprint of a delta builds on the rows that it replaces. If such a row is damaged, the producer's own checks
//! agree with the wrong fingerprint, and no other host can load the version. So a producer hashes its files again, and
//! loads the newest version anew if one is damaged:
//!
//! | when | which files |
//! |---|---|
//! | before a cycle that reads all rows anyway: a full cycle, or one with a snapshot | all |
//! | before any other cycle | as many as [`RECHECKED_BYTES_PER_SECOND`] allows |
//! | when it reads the log | those that were not hashed for [`RECHECK_INTERVAL`] |
//! | after encoding, if that has failed its own checks or has added a snapshot | all |

use std::time::Duration;

use futures::future::BoxFuture;
use futures::{FutureExt, TryFutureExt};

use super::prepare::Prepared;
use super::{Producer, ProducerError};
use crate::cache::CacheError;
use crate::error::{Error, ErrorKind, Result};
use crate::state::EncodeError;
use crate::workers;

/// The longest time for which a producer trusts a file.
const RECHECK_INTERVAL: Duration = Duration::from_secs(600);
/// Incremental cycles hash the files of a smaller dataset more often, at about this rate.
const RECHECKED_BYTES_PER_SECOND: u64 = 16 << 20;
/// Files that were hashed just now are left out, so that a quick series of deltas does not hash even a small dataset.
const SHORTEST_INTERVAL: Duration = Duration::from_secs(1);

/// What the last cycle has hashed before it began.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Rechecked {
    /// The producer has run no cycle yet.
    Nothing,
    DueFiles,
    AllFiles,
}

impl Producer {
    /// Hashes the files that a cycle must not trust, and restores the newest version if one is damaged.
    pub(super) fn recheck_before_cycle(&mut self, reads_all_rows: bool) -> BoxFuture<'_, Result<()>> {
        async move {
            let seconds = self.state().disk_bytes() / RECHECKED_BYTES_PER_SECOND;
            let interval = Duration::from_secs(seconds).min(RECHECK_INTERVAL);
            let max_age = match (reads_all_rows, self.rechecked) {
                // A process that publishes only once has just hashed its files, when it opened them.
                (true, Rechecked::Nothing) => interval,
                (true, _) => Duration::ZERO,
                (false, _) => interval.max(SHORTEST_INTERVAL),
            };
            self.rechecked = if reads_all_rows { Rechecked::AllFiles } else { Rechecked::DueFiles };
            if self.recheck(max_age).await.is_err() { self.restore().await } else { Ok(()) }
        }
        .boxed()
    }

    /// Hashes the files that are due in an idle producer. A damaged file marks the state as wrong.
    pub(super) fn recheck_old_files(&self) -> impl Future<Output = ()> + use<> {
        self.recheck(RECHECK_INTERVAL).map(drop)
    }

    /// Fails if a damaged file may have influenced the result of encoding. The next cycle restores the newest version.
    pub(super) fn recheck_after_encoding(
        &self,
        encoded: Result<Option<&Prepared>, &ProducerError>,
    ) -> impl Future<Output = Result<()>> + use<> {
        let needs_all_files = match encoded {
            Ok(prepared) => {
                self.rechecked != Rechecked::AllFiles
                    && prepared.is_some_and(|prepared| prepared.blobs.snapshot.is_some())
            }
            Err(error) => error.may_come_from_damage(),
        };
        // Without any file that is due, this still reports the damage that a background snapshot has found.
        let rechecked = self.recheck(if needs_all_files { Duration::ZERO } else { RECHECK_INTERVAL });
        rechecked.map_err(|error| {
            Error::new(ErrorKind::Conflict, format!("{error}; nothing was published, so run the cycle again"))
        })
    }

    fn recheck(&self, max_age: Duration) -> BoxFuture<'static, Result<(), CacheError>> {
        let due = self.state().due_files(self.loader.segments(), max_age);
        async move {
            let Some(due) = due else { return Ok(()) };
            workers::run(move || due.recheck()).await
        }
        .boxed()
    }
}

impl ProducerError {
    /// Tells whether a damaged row of the newest version can cause this error.
    fn may_come_from_damage(&self) -> bool {
        matches!(
            self,
            Self::Record { .. }
                | Self::Duplicate { .. }
                | Self::Encode(
                    EncodeError::Record { .. } | EncodeError::Section(_) | EncodeError::Collision { .. }
                )
                | Self::SelfCheck(_)
                | Self::NotReversible { .. }
                | Self::Snapshot(_)
        )
    }
}
