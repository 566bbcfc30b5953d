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
//! | after encoding any other delta | those that it builds on, if the [`Allowance`] covers them |
//!
//! So only a quick series of deltas that each touch many shards can build on a damaged row.

use std::time::Duration;

use futures::future::BoxFuture;
use futures::{FutureExt, TryFutureExt};

use super::compare::Changes;
use super::prepare::Prepared;
use super::{Producer, ProducerError};
use crate::cache::{CacheError, DueFiles};
use crate::error::{Error, ErrorKind, Result};
use crate::segment::Segment;
use crate::state::EncodeError;
use crate::store::dataset::DatasetInternals;
use crate::workers;

/// The longest time for which a producer trusts a file.
const RECHECK_INTERVAL: Duration = Duration::from_secs(600);
/// Incremental cycles hash the files of a smaller dataset more often, at about this rate.
const RECHECKED_BYTES_PER_SECOND: u64 = 16 << 20;
/// Files that were hashed just now are left out, so that a quick series of deltas does not hash even a small dataset.
const SHORTEST_INTERVAL: Duration = Duration::from_secs(1);
/// A producer saves up its [`Allowance`] for at most this long, which limits the delay of one delta.
const LONGEST_SAVING: Duration = Duration::from_secs(2);
/// Hashing a small file takes about as long as hashing this many bytes, because of its system calls.
const LEAST_FILE_BYTES: u64 = 16 << 10;

/// The bytes that a producer may hash for its deltas. They grow by [`RECHECKED_BYTES_PER_SECOND`].
pub(super) struct Allowance {
    /// The time up to which it is spent, on the monotonic clock.
    spent_until: Duration,
}

impl Allowance {
    /// Begins without any bytes, because the files were hashed when they were opened.
    pub(super) fn beginning_at(now: Duration) -> Self {
        Self { spent_until: now }
    }

    /// Takes `bytes`, unless there are fewer. Returns whether it has taken them.
    fn spend(&mut self, bytes: u64, now: Duration) -> bool {
        let price = Duration::from_secs_f64(bytes as f64 / RECHECKED_BYTES_PER_SECOND as f64);
        let until = self.spent_until.max(now.saturating_sub(LONGEST_SAVING)) + price;
        let is_covered = until <= now;
        if is_covered {
            self.spent_until = until;
        }
        is_covered
    }
}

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
        &mut self,
        encoded: Result<Option<&(Prepared, Changes)>, &ProducerError>,
    ) -> impl Future<Output = Result<()>> + use<> {
        let (needs_all_files, touched) = match encoded {
            Ok(Some((prepared, changes))) if self.rechecked != Rechecked::AllFiles => {
                let has_snapshot = prepared.blobs.snapshot.is_some();
                (has_snapshot, if has_snapshot { None } else { self.touched_files(changes) })
            }
            Ok(_) => (false, None),
            Err(error) => (error.may_come_from_damage(), None),
        };
        // Without any file that is due, this still reports the damage that a background snapshot has found.
        let others = self.recheck(if needs_all_files { Duration::ZERO } else { RECHECK_INTERVAL });
        let rechecked = hash(touched).and_then(|()| others);
        rechecked.map_err(|error| {
            Error::new(ErrorKind::Conflict, format!("{error}; nothing was published, so run the cycle again"))
        })
    }

    /// Selects the files that the old records of `changes` were looked up in, if the allowance covers all of them.
    fn touched_files(&mut self, changes: &Changes) -> Option<DueFiles> {
        let types =
            changes.parent.tables().iter().zip(&changes.types).filter(|(_, change)| !change.is_empty());
        let touched = types.flat_map(|(table, change)| {
            let written = change.forward.written.iter().map(|written| written.hash);
            table.segments_of_keys(written.chain(change.forward.removed.iter().copied()))
        });
        let touched: Vec<&Segment> = touched.collect();
        let bytes = touched.iter().map(|segment| LEAST_FILE_BYTES.max(segment.section_bytes().len() as u64));
        if !self.allowance.spend(bytes.sum(), self.log.dataset().environment().clock.monotonic()) {
            return None;
        }
        self.loader.segments().due_files(touched.into_iter(), Duration::ZERO)
    }

    fn recheck(&self, max_age: Duration) -> BoxFuture<'static, Result<(), CacheError>> {
        hash(self.state().due_files(self.loader.segments(), max_age))
    }
}

fn hash(due: Option<DueFiles>) -> BoxFuture<'static, Result<(), CacheError>> {
    async move {
        let Some(due) = due else { return Ok(()) };
        workers::run(move || due.recheck()).await
    }
    .boxed()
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn deltas_hash_at_most_16_mib_a_second_and_32_mib_at_once_semantics_24() {
        let at = Duration::from_millis;
        let mut allowance = Allowance::beginning_at(at(5000));
        assert!(!allowance.spend(1 << 20, at(5000)));
        assert!(!allowance.spend(9 << 20, at(5500)) && allowance.spend(8 << 20, at(5500)));
        assert!(!allowance.spend(1 << 20, at(5500)));
        assert!(!allowance.spend(33 << 20, at(60_000)) && allowance.spend(32 << 20, at(60_000)));
    }
}
