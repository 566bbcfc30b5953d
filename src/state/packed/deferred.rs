//! The check of a packed snapshot that is served before its slots and fingerprints are verified (keeps semantics 22).
//!
//! Its hashes, its signature and its plain shards were checked when it was opened. The progress is noted after each
//! shard, so that the next process continues there. Sections get their seals only at the end.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::cache::{CheckFile, CheckProgress, PendingSeal, SegmentStore};
use crate::format::sections::message::SectionError;
use crate::identifiers::Fingerprint;
use crate::state::base::Shard;
use crate::state::open::verify_shard;
use crate::state::{ContentError, OpenError, State, Table};

/// What a state knows of packed snapshots. The states that come from it inherit this.
#[derive(Clone, Debug, Default)]
pub(in crate::state) struct SnapshotFacts {
    /// The setting of the dataset, for a state that was recorded. Other states have it in their manifest.
    pub(in crate::state) is_recorded_as_packed: bool,
    /// Whether compactions write packed shards without their plain rows.
    pub(in crate::state) omits_plain_rows: bool,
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
    tables: Vec<UncheckedTable>,
    /// For the sections of the snapshot, and of the deltas since.
    seals: Vec<PendingSeal>,
}

/// A table whose base comes from the snapshot. Its fingerprint is the one that it should have.
#[derive(Clone, Debug)]
struct UncheckedTable {
    table: Arc<Table>,
    note: CheckFile,
    segments: SegmentStore,
}

/// The reason why a check has failed.
#[derive(Debug)]
pub(crate) struct CheckFailure {
    pub(crate) error: OpenError,
    /// Whether a file of this host is damaged, so that the snapshot is not to blame (keeps semantics 24).
    pub(crate) is_local: bool,
}

impl DeferredCheck {
    fn pending(&self) -> MutexGuard<'_, Option<Pending>> {
        self.pending.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    /// Begins the check of the snapshot `object`, if shards were opened without it.
    ///
    /// A snapshot is checked at once if it has failed on this host before.
    pub(crate) fn with_deferred_check(
        self,
        object: &str,
        segments: &SegmentStore,
    ) -> Result<Self, OpenError> {
        let deferring = self.tables.iter().filter(|table| table.base.defers_check());
        let tables: Vec<_> = deferring
            .map(|table| UncheckedTable::of(table, segments).expect("packed rows have a state directory"))
            .collect();
        for unchecked in &tables {
            let progress = unchecked.progress().unwrap_or(CheckProgress::NOT_BEGUN);
            if progress == CheckProgress::Failed {
                unchecked.check(object, &|| false).map_err(|failure| failure.error)?;
            } else {
                unchecked.note.write(object, progress);
            }
        }
        Ok(if tables.is_empty() {
            self
        } else {
            self.with_check(object, Pending { tables, seals: Vec::new() })
        })
    }

    /// Continues the check of the snapshot `object`, for a recorded state whose sections lack these `seals`.
    #[must_use]
    pub(crate) fn with_resumed_check(
        self,
        object: &str,
        seals: Vec<PendingSeal>,
        segments: &SegmentStore,
    ) -> Self {
        let tables = self.tables.iter().filter_map(|table| UncheckedTable::of(table, segments)).collect();
        self.with_check(object, Pending { tables, seals })
    }

    fn with_check(mut self, object: &str, pending: Pending) -> Self {
        self.snapshot.check = Some(Arc::new(DeferredCheck {
            object: object.to_owned(),
            pending: Mutex::new(Some(pending)),
            has_failed: AtomicBool::new(false),
        }));
        self
    }

    /// Sets whether compactions write packed shards without their plain rows.
    #[must_use]
    pub(crate) fn omitting_plain_rows(mut self, omits_plain_rows: bool) -> Self {
        self.snapshot.omits_plain_rows = omits_plain_rows;
        self
    }

    /// Tells whether the record from which this state was opened says that the dataset has packed snapshots.
    pub(crate) fn is_recorded_as_packed(&self) -> bool {
        self.snapshot.is_recorded_as_packed
    }

    /// Returns the name of the snapshot that this state builds on, until it was checked.
    pub(crate) fn unchecked_snapshot(&self) -> Option<&str> {
        self.snapshot.check.as_ref().filter(|check| check.pending().is_some()).map(|check| &check.object[..])
    }

    /// As [`State::unchecked_snapshot`], but also after the check has ended.
    pub(crate) fn snapshot_with_deferred_check(&self) -> Option<&str> {
        self.snapshot.check.as_ref().map(|check| &check.object[..])
    }

    /// Tells whether the snapshot that this state builds on, or the host's copy of it, was found to be wrong.
    pub(crate) fn has_failed_check(&self) -> bool {
        self.snapshot.check.as_ref().is_some_and(|check| check.has_failed.load(Ordering::Acquire))
    }

    /// Notes that [`State::check_snapshot`] has failed. The sections of this state are never sealed.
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

    /// Checks the slots and fingerprints of the snapshot, and seals its sections. If `stopped` returns true before the
    /// end, the next call continues, also in another process.
    pub(crate) fn check_snapshot(&self, stopped: impl Fn() -> bool) -> Result<(), CheckFailure> {
        let Some(check) = &self.snapshot.check else { return Ok(()) };
        let tables = check.pending().as_ref().map_or_default(|pending| pending.tables.clone());
        for unchecked in &tables {
            if !unchecked.check(&check.object, &stopped)? {
                return Ok(());
            }
        }
        let shards = tables.iter().flat_map(|unchecked| unchecked.table.published_shards());
        let of_plain_rows = shards.filter_map(super::PublishedRows::seal);
        // Whoever sees that the check has ended can rely on the seals.
        let mut pending = check.pending();
        if let Some(Pending { seals, .. }) = pending.take() {
            seals.into_iter().chain(of_plain_rows).for_each(PendingSeal::seal_if_possible);
        }
        Ok(())
    }
}

impl UncheckedTable {
    /// Returns `None` for a table without a base.
    fn of(table: &Arc<Table>, segments: &SegmentStore) -> Option<Self> {
        let note = CheckFile::of(segments, table.name(), &table.base.section_names())?;
        Some(Self { table: Arc::clone(table), note, segments: segments.clone() })
    }

    fn progress(&self) -> Option<CheckProgress> {
        self.note.read().map(|note| note.progress)
    }

    /// Checks the base, which comes from the snapshot `object`, and notes the result. Returns false if it was `stopped`.
    fn check(&self, object: &str, stopped: &impl Fn() -> bool) -> Result<bool, CheckFailure> {
        self.compare(object, stopped).map_err(|error| {
            let files = self.table.mapped_sections().map(|section| &**section.segment());
            let is_local = self.segments.recheck(files, Duration::ZERO).is_err();
            if !is_local {
                self.note.write(object, CheckProgress::Failed);
            }
            CheckFailure { error, is_local }
        })
    }

    /// Verifies the slots of a shard, and returns its fingerprint.
    ///
    /// Also fails if the file is damaged. The note would otherwise pass a wrong sum on to the next download.
    fn check_shard(&self, number: usize, shard: &Shard) -> Result<Fingerprint, OpenError> {
        let fingerprint = verify_shard(&self.table, number as u32, shard)?;
        let rows = match &shard.records.published {
            Some(published) => published.packed_section(),
            None => shard.records.section(),
        };
        if self.segments.verify_hash(rows.name(), rows.segment()) {
            return Ok(fingerprint);
        }
        let error = SectionError::Inconsistent {
            what: "a file in the state directory",
            expected: format!("section {}", rows.name()),
            found: "damaged".to_owned(),
        };
        Err(OpenError::Base { name: self.table.name().to_owned(), error: error.into() })
    }

    fn compare(&self, object: &str, stopped: &impl Fn() -> bool) -> Result<bool, OpenError> {
        let table = &*self.table;
        let Some(found) = self.sum_of_shards(object, stopped)? else { return Ok(false) };
        let expected = table.fingerprint_of_base().map_err(|error| OpenError::Base {
            name: table.name().to_owned(),
            error: SectionError::from(error).into(),
        })?;
        if found != expected {
            return Err(ContentError::Fingerprint { name: table.name().to_owned(), expected, found }.into());
        }
        self.note.write(object, CheckProgress::Summed { shards: table.base.shards().len(), sum: found });
        Ok(true)
    }

    /// Verifies and sums up the shards that no process has checked yet. Returns `None` if it was `stopped`.
    fn sum_of_shards(
        &self,
        object: &str,
        stopped: &impl Fn() -> bool,
    ) -> Result<Option<Fingerprint>, OpenError> {
        let (mut done, mut found) = (0, Fingerprint::default());
        loop {
            // A consumer that has ended writes no note, because its folder may have been deleted.
            if stopped() {
                return Ok(None);
            }
            match self.progress() {
                Some(CheckProgress::Summed { shards, sum }) if shards >= done => {
                    (done, found) = (shards, sum);
                }
                // Only a check that passes as a whole replaces a failure.
                Some(CheckProgress::Failed) => {}
                _ => self.note.write(object, CheckProgress::Summed { shards: done, sum: found }),
            }
            let Some(shard) = self.table.base.shards().get(done) else { return Ok(Some(found)) };
            found = found.plus(self.check_shard(done, shard)?);
            done += 1;
        }
    }
}
