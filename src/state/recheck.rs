//! Hashes the files of a state again, to tell damage on this host from a fault of the store (keeps semantics 24).

use std::time::Duration;

use super::{State, Table};
use crate::cache::{CacheError, DueFiles, SegmentStore};
use crate::segment::Segment;

impl State {
    /// As [`SegmentStore::due_files`], for all files of the state. If their check fails, the state
    /// [has wrong rows](State::has_wrong_rows).
    pub(crate) fn due_files(&self, segments: &SegmentStore, max_age: Duration) -> Option<DueFiles> {
        segments.due_files(self.segments(), max_age)
    }

    /// Hashes all files of the state again. It must run on the threads of the workers.
    pub(crate) fn recheck(&self, segments: &SegmentStore) -> Result<(), CacheError> {
        segments.recheck(self.segments(), Duration::ZERO)
    }

    /// Tells whether a file of the state was found to be damaged.
    pub(super) fn has_damaged_file(&self) -> bool {
        self.segments().any(Segment::is_damaged)
    }
}

impl Table {
    /// As [`State::recheck`], for the files of this table.
    pub(super) fn recheck(&self, segments: &SegmentStore) -> Result<(), CacheError> {
        let files = self.mapped_sections().map(|section| &**section.segment());
        segments.recheck(files, Duration::ZERO).inspect_err(|_| self.report_damaged_shards())
    }

    /// As [`SegmentStore::recheck`], for the files of the changes since the base.
    pub(super) fn recheck_changes(
        &self,
        segments: &SegmentStore,
        max_age: Duration,
    ) -> Result<(), CacheError> {
        let changes = self.overlay.live_sections().map(|(_, live)| live.section.records().section());
        segments.recheck(changes.map(|section| &**section.segment()), max_age)
    }
}
