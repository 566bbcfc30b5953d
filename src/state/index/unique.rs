//! Checks that no two records have the same key in a unique index.

use rayon::prelude::*;

use super::Index;
use super::error::Problem;
use super::source::SHARED_ROWS;
use crate::cache::SegmentStore;
use crate::identifiers::ContentHash;
use crate::state::Row;
use crate::state::packed::PackedRow;
use crate::wire::key_text;

/// In a larger bucket, such as that of the nulls, comparing all pairs of cells would take too long.
const MOST_COMPARED_CELLS: usize = 32;

impl Index {
    /// Checks the records that were not checked in the `earlier` states of this index, or by another process of the host.
    pub(super) fn check_unique(&self, earlier: &[&Self], segments: &SegmentStore) -> Result<(), Problem> {
        let content = self.content();
        if earlier.iter().any(|earlier| earlier.content() == content)
            || segments.find_derived(content)?.is_some()
        {
            return Ok(());
        }
        match earlier.iter().find(|earlier| self.table.extends(&earlier.table)) {
            Some(earlier) => self.check_rows(self.table.overlay.par_rows_since(&earlier.table.overlay))?,
            None => self.check_all_rows()?,
        }
        if self.table.len() >= SHARED_ROWS {
            // A section with the recipe as its only field spares the next start the check.
            let [first, second]: [u64; 2] = bytemuck::cast(content.0);
            segments.store_derived(content, bytemuck::cast_slice(&[3 << 32, 2 << 32, first, second]))?;
        }
        Ok(())
    }

    /// Names the indexed fields and the records, however they are divided into sections.
    fn content(&self) -> ContentHash {
        self.plan.recipe(&format!("unique {}", self.table.fingerprint()))
    }

    /// Two rows of a run can have the same key only if their cells look alike, so most rows need no search.
    fn check_all_rows(&self) -> Result<(), Problem> {
        let base = self.runs.iter().find(|run| run.span.is_base);
        let Some((base, layout)) = base.and_then(|run| Some((run, run.cells?))) else {
            return self.check_rows(self.table.par_rows());
        };
        let suspects = (0..base.buckets.len()).into_par_iter().flat_map_iter(|bucket| {
            let cells = base.buckets.cells(bucket).iter().map(move |cell| layout.split(*cell));
            let (others, is_crowded) = (cells.clone(), cells.len() > MOST_COMPARED_CELLS);
            cells
                .filter(move |(bits, _)| {
                    is_crowded || others.clone().filter(|other| other.0 == *bits).count() > 1
                })
                .filter_map(|(_, row)| base.span.checked_row(&self.table, row))
        });
        self.check_rows(suspects)?;
        let changes: Vec<_> = self.table.overlay.parts_unlike(None).collect();
        self.check_rows(changes.into_par_iter().flatten_iter())
    }

    fn check_rows<'s>(&'s self, rows: impl ParallelIterator<Item = Row<'s>>) -> Result<(), Problem> {
        let reader = || self.plan.key_reader();
        rows.try_for_each_init(reader, |reader, row| {
            let mut pair = None;
            reader.visit(row, |key, has_null| {
                if !has_null {
                    let mut rows = self.hashed_rows(key);
                    pair = pair.or(rows.next().zip(rows.next()));
                }
            })?;
            pair.map_or(Ok(()), |pair| Err(self.duplicate(pair.into())))
        })
    }

    fn duplicate(&self, rows: [Row<'_>; 2]) -> Problem {
        let mut keys = rows.map(|row| {
            let mut bytes = Vec::new();
            // A key that cannot be read is shown as `?`.
            let _ = row.with_key(|record| self.table.keys.write_bytes(record, &mut bytes));
            key_text(self.table.keys.kinds(), &bytes)
        });
        keys.sort();
        Problem::Duplicate { keys, fields: self.definition.fields.join(" and ") }
    }
}
