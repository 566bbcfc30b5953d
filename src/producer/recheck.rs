//! Keeps damage in the producer's own files out of the dataset (keeps semantics 24).
//!
//! The fingerprint of a delta builds on the rows that it replaces. If such a row is damaged, the producer's own checks
//! agree with the wrong fingerprint, and no other host can load the version. So a producer checks its files, and loads
//! the newest version anew if one is damaged:
//!
//! | when | what |
//! |---|---|
//! | before a cycle that reads all rows anyway: a full cycle, or one with a snapshot | the hashes of all files |
//! | before any other cycle | as many hashes as [`RECHECKED_BYTES_PER_SECOND`] allows |
//! | when it reads the log | the hashes of the files that were not hashed for [`RECHECK_INTERVAL`] |
//! | after it has compared its records with the old rows | the sums of the [blocks that this has read](crate::state::Table::are_lookups_intact) |
//! | after encoding | the hashes of the files that it has read, if they had no sums before |
//! | after encoding, if a check has failed or the version has a snapshot | the hashes of all files |
//! | after an upload | the hashes of the blob's temporary file |
//!
//! The first three only save a cycle from failing. The sums prove the new fingerprint, and everything that is encoded
//! later is compared with that.

use std::time::Duration;

use futures::future::BoxFuture;
use futures::{FutureExt, TryFutureExt};

use super::compare::Changes;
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

impl Producer {
    /// Hashes the files that a cycle must not trust, and restores the newest version if one is damaged.
    pub(super) fn recheck_before_cycle(&mut self, reads_all_rows: bool) -> BoxFuture<'_, Result<()>> {
        async move {
            let seconds = self.state().disk_bytes() / RECHECKED_BYTES_PER_SECOND;
            let interval = Duration::from_secs(seconds).min(RECHECK_INTERVAL);
            let max_age = match (reads_all_rows, std::mem::replace(&mut self.has_begun_a_cycle, true)) {
                // A process that publishes only once has just hashed its files, when it opened them.
                (true, false) => interval,
                (true, true) => Duration::ZERO,
                (false, _) => interval.max(SHORTEST_INTERVAL),
            };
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
        encoded: Result<Option<&(Prepared, Changes)>, &ProducerError>,
    ) -> impl Future<Output = Result<()>> + use<> {
        let needs_all_files = match encoded {
            Ok(prepared) => prepared.is_some_and(|(prepared, _)| prepared.blobs.snapshot.is_some()),
            Err(error) => error.may_come_from_damage(),
        };
        // This always hashes the files with unproven reads, and reports damage that a background snapshot has found.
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
