//! The check of a packed snapshot that is served before it is unpacked (keeps semantics 22).
//!
//! Its hashes and slots were checked when it was opened. Its fingerprints need the plain rows.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::cache::{CacheError, PendingSeal};
use crate::identifiers::Fingerprint;
use crate::state::base::Shard;
use crate::state::open::fingerprint_of;
use crate::state::{OpenError, State, Table};

/// What a state knows of packed snapshots. The states that come from it inherit this.
#[derive(Clone, Debug, Default)]
pub(in crate::state) struct SnapshotFacts {
    /// The setting of the dataset, for a state that was recorded. Other states have it in their manifest.
    pub(in crate::state) is_recorded_as_packed: bool,
    check: Option<Arc<DeferredCheck>>,
}

#[derive(Debug)]
struct DeferredCheck {
    /// The name of the snapshot.
    object: String,
    /// `None` after the check.
    pending: Mutex<Option<Pending>>,
    has_failed: AtomicBool,
}

#[derive(Debug)]
struct Pending {
    /// The tables as the snapshot has them, with the fingerprints of its header.
    tables: Vec<Arc<Table>>,
    /// For the sections of the snapshot, and of the deltas since.
    seals: Vec<PendingSeal>,
}

impl DeferredCheck {
    fn pending(&self) -> MutexGuard<'_, Option<Pending>> {
        self.pending.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    /// Notes the tables of the snapshot `object` that were opened without their plain rows.
    #[must_use]
    pub(crate) fn with_deferred_check(mut self, object: &str) -> Self {
        let tables: Vec<_> =
            self.tables.iter().filter(|table| table.base.lacks_plain_rows()).cloned().collect();
        if !tables.is_empty() {
            self.snapshot.check = Some(Arc::new(DeferredCheck {
                object: object.to_owned(),
                pending: Mutex::new(Some(Pending { tables, seals: Vec::new() })),
                has_failed: AtomicBool::new(false),
            }));
        }
        self
    }

    /// Tells whether the record from which this state was opened says that the dataset has packed snapshots.
    pub(crate) fn is_recorded_as_packed(&self) -> bool {
        self.snapshot.is_recorded_as_packed
    }

    /// Returns the name of the snapshot that this state builds on, until its fingerprints were checked.
    pub(crate) fn unchecked_snapshot(&self) -> Option<&str> {
        self.snapshot.check.as_ref().filter(|check| check.pending().is_some()).map(|check| &check.object[..])
    }

    /// Tells whether the snapshot that this state builds on was found to be wrong.
    pub(crate) fn has_failed_check(&self) -> bool {
        self.snapshot.check.as_ref().is_some_and(|check| check.has_failed.load(Ordering::Acquire))
    }

    /// Notes that [`State::check_snapshot`] has found the snapshot to be wrong. Its sections are never sealed.
    pub(crate) fn fail_check(&self) {
        if let Some(check) = &self.snapshot.check {
            check.has_failed.store(true, Ordering::Release);
            check.pending().take();
        }
    }

    /// Seals verified sections of this state: at once, or else when its snapshot passes its check.
    pub(crate) fn seal_when_checked(&self, seals: Vec<PendingSeal>) {
        if let Some(check) = &self.snapshot.check
            && let Some(pending) = check.pending().as_mut()
        {
            pending.seals.extend(seals);
            return;
        }
        if !self.has_failed_check() {
            seals.into_iter().for_each(PendingSeal::seal_if_possible);
        }
    }

    /// Unpacks the shards of the snapshot one after the other, and checks its fingerprints, unless `stopped` returns
    /// true. The outer error is one of this host, and the next call continues. The inner one is the snapshot's.
    pub(crate) fn check_snapshot(
        &self,
        stopped: impl Fn() -> bool,
    ) -> Result<Result<(), OpenError>, CacheError> {
        let Some(check) = &self.snapshot.check else { return Ok(Ok(())) };
        let tables = check.pending().as_ref().map(|pending| pending.tables.clone()).unwrap_or_default();
        for table in &tables {
            let mut found = Fingerprint::default();
            for shard in table.base.shards() {
                if stopped() {
                    return Ok(Ok(()));
                }
                match table.unpack_and_sum(shard)? {
                    Ok(fingerprint) => found = found.plus(fingerprint),
                    Err(error) => return Ok(Err(error)),
                }
            }
            let unpacked = Table { fingerprint: found, ..Table::clone(table) };
            if let Err(error) = unpacked.check_content(table.count, table.fingerprint) {
                return Ok(Err(error.into()));
            }
        }
        let shards = tables.iter().flat_map(|table| table.base.shards());
        let of_plain_rows = shards.filter_map(|shard| shard.records.published.as_ref()?.seal());
        // Whoever sees that the check has ended can rely on the seals.
        let mut pending = check.pending();
        if let Some(Pending { seals, .. }) = pending.take() {
            of_plain_rows.chain(seals).for_each(PendingSeal::seal_if_possible);
        }
        Ok(Ok(()))
    }
}

impl Table {
    /// Returns the fingerprint of a shard. Its plain rows leave memory at once. The errors are as for [`State::check_snapshot`].
    fn unpack_and_sum(&self, shard: &Shard) -> Result<Result<Fingerprint, OpenError>, CacheError> {
        if let Some(published) = &shard.records.published
            && let Err(error) = published.unpack()?
        {
            return Ok(Err(OpenError::Base { name: self.name().to_owned(), error: error.into() }));
        }
        shard.records.read_ahead();
        let fingerprint = fingerprint_of(self, std::slice::from_ref(shard));
        shard.records.release_if_packed();
        Ok(fingerprint)
    }
}
