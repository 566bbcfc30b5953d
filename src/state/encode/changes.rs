//! Writing changes sections.

use std::sync::Arc;

use rayon::prelude::*;

use super::{EncodeError, PutRow, TableEncoder, put_row};
use crate::format::SectionKind;
use crate::format::sections::changes::{Change, Written, write_changes};
use crate::format::sections::message::SectionError;
use crate::format::sections::sharding::Sharding;
use crate::identifiers::KeyHash;
use crate::segment::Words;
use crate::state::many::GROUP;
use crate::state::packed::PackedRow;
use crate::state::{Position, Section, Table};
use crate::wire::WireError;

impl TableEncoder<'_> {
    /// Writes a change, in several sections if it is large.
    ///
    /// `words` returns the [size](Table::words_of) of a record, `put` writes a record into its row. `prefetch` gets the
    /// next few records before `put` does.
    pub(crate) fn write_changes<R: Sync>(
        &self,
        change: &Change<R>,
        words: impl Fn(&R) -> Result<u32, WireError> + Sync,
        prefetch: impl Fn(&[Written<R>]) + Sync,
        put: impl Fn(&R, PutRow<'_>) -> Result<(), SectionError> + Sync,
    ) -> Result<Vec<Arc<Section>>, EncodeError> {
        let parts = self.change_sharding(change, |record| bytes_of(words(record)));
        self.write_parts(parts, |parts, part| {
            let (written, removed) = self.changes_in(change, parts, part);
            let removed = removed.iter().copied();
            let hashes = written.iter().map(|written| written.hash);
            let is_added = |index: usize| written[index].added;
            write_changes(self.table.width, hashes, is_added, removed, |index, row| {
                if index % GROUP == 0 {
                    prefetch(&written[index..written.len().min(index + GROUP)]);
                }
                put(&written[index].record, row)
            })
        })
    }

    /// Writes the changes since `earlier`, an earlier state of the table on the same base.
    pub(crate) fn write_changes_since(&self, earlier: &Table) -> Result<Vec<Arc<Section>>, EncodeError> {
        let table = self.table;
        let change = table.changes_since(earlier)?;
        let words = |position: u64| {
            table.row(Position::of_word(position)).with_whole(|record| table.words_of(record))
        };
        // The sections of a partial table divide its part.
        let place = |hash: &u64| table.range().stretch(KeyHash(*hash));
        let written = change.written().par_iter();
        let written = written.map(|[hash, position]| (place(hash), bytes_of(words(*position))));
        let removed = change.removed().par_iter().map(|hash| (place(hash), 8));
        self.write_parts(Sharding::choose(written.chain(removed)), |parts, part| {
            let written = &change.written()[parts.range(change.written(), part, |[hash, _]| place(hash))];
            let removed = &change.removed()[parts.range(change.removed(), part, place)];
            let hashes = written.iter().map(|[hash, _]| KeyHash(*hash));
            let is_added = |index: usize| change.is_added(KeyHash(written[index][0]));
            let removed = removed.iter().map(|hash| KeyHash(*hash));
            write_changes(table.width, hashes, is_added, removed, |index, row| {
                put_row(table, Position::of_word(written[index][1]), row)
            })
        })
    }

    /// Writes a section for each part, in parallel.
    fn write_parts(
        &self,
        parts: Sharding,
        write: impl Fn(Sharding, u32) -> Result<Words, SectionError> + Sync,
    ) -> Result<Vec<Arc<Section>>, EncodeError> {
        let sections = (0..parts.shards()).into_par_iter();
        sections
            .map(|part| self.add_section(&write(parts, part)?, SectionKind::Changes, part, parts))
            .collect()
    }
}

/// Returns the bytes of a record and its hash. A malformed record counts as empty here; writing it fails later.
pub(super) fn bytes_of(words: Result<u32, WireError>) -> u64 {
    words.map_or(0, |words| u64::from(words + 1) * 8)
}
