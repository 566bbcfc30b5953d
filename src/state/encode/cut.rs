//! Chooses the sections of a table. Those of a task in a distributed build follow its plan.

use rayon::prelude::*;

use super::TableEncoder;
use crate::format::RangeCut;
use crate::format::sections::changes::{Change, Written};
use crate::format::sections::sharding::{ShardSizes, Sharding};
use crate::identifiers::KeyHash;

impl TableEncoder<'_> {
    /// Chooses the shards of the whole type.
    pub(super) fn base_sharding(&self, sizes: &ShardSizes) -> Sharding {
        let Some(cut) = self.cut() else { return sizes.choose_for_part(self.table.range()) };
        let (records, bytes) = sizes.total();
        sharding(cut.range.count() * cut.choose(cut.shards, Sharding::usual(records, bytes).shards()))
    }

    /// Chooses the sections of a change, which divide the range of the table. `bytes` returns the size of a record with its hash.
    pub(super) fn change_sharding<R: Sync>(
        &self,
        change: &Change<R>,
        bytes: impl Fn(&R) -> u64 + Sync,
    ) -> Sharding {
        let range = self.table.range();
        let written =
            change.written.par_iter().map(|written| (range.stretch(written.hash), bytes(&written.record)));
        let usual =
            Sharding::choose(written.chain(change.removed.par_iter().map(|hash| (range.stretch(*hash), 8))));
        self.cut().map_or(usual, |cut| sharding(cut.choose(cut.changes, usual.shards())))
    }

    /// Returns the written records and the removed hashes of one of these sections.
    pub(super) fn changes_in<'c, R>(
        &self,
        change: &'c Change<R>,
        parts: Sharding,
        part: u32,
    ) -> (&'c [Written<R>], &'c [KeyHash]) {
        let range = self.table.range();
        let written = parts.range(&change.written, part, |written| range.stretch(written.hash));
        let removed = parts.range(&change.removed, part, |hash| range.stretch(*hash));
        (&change.written[written], &change.removed[removed])
    }

    fn cut(&self) -> Option<RangeCut> {
        self.blob?.cut.filter(|_| self.table.part.is_some())
    }
}

fn sharding(parts: u32) -> Sharding {
    Sharding::of_parts(parts).expect("a plan has powers of two")
}
