//! Hashes the files of a state again, to tell damage on this host from a fault of the store (keeps semantics 24).

use std::time::Duration;

use super::{State, Table};
use crate::cache::{CacheError, DueFiles, SegmentStore};
use crate::identifiers::KeyHash;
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

    /// Returns the segments that lookups of `hashes` may read: those of their shards, and all changes since the base.
    pub(crate) fn segments_of_keys(&self, hashes: impl Iterator<Item = KeyHash>) -> Vec<&Segment> {
        let sharding = self.base.sharding();
        let mut is_read = vec![false; sharding.shards() as usize];
        hashes.for_each(|hash| is_read[sharding.shard(hash) as usize] = true);
        let shards = self.base.shards().iter().zip(is_read).filter(|(_, is_read)| *is_read);
        let base = shards.flat_map(|(shard, _)| {
            let packed = shard.records.packed().map(|packed| &packed.section);
            [shard.records.section_if_present(), packed, Some(&shard.keys_section)].into_iter().flatten()
        });
        let changes = self.overlay.live_sections().map(|(_, live)| live.section.records().section());
        base.chain(changes).map(|section| &**section.segment()).collect()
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
