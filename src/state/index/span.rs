//! Divides the sections of a table among the runs of an index.
//!
//! The base is one span. Changes sections are combined like the digits of a binary counter: sections 0 to 6 make the spans 0–3, 4–5 and 6. A lookup
//! thus visits few runs, and a row is sorted a few times at most. The spans follow from the table alone, so all processes of a host agree on them.
//!
//! A search in a sorted run costs much more than one in a hashed run. Sorted indexes therefore merge their last spans into one: during the refresh
//! while they are small, and otherwise in the background.

use std::ops::Range;

use crate::cache::SectionName;
use crate::index::directory::OverlayPosition;
use crate::state::base::Shard;
use crate::state::records::Records;
use crate::state::table::DEAD;
use crate::state::{Row, Table};

/// The most rows of several changes sections in one span. This bounds the work of a refresh beyond its own changes.
const COMBINED_ROWS: u64 = 1 << 16;
/// A refresh sorts fewer changed rows than this again, to keep them in one run.
const RESORTED_ROWS: u64 = 1 << 12;

/// The sections that one run covers. Their rows are numbered consecutively.
#[derive(Clone, Debug)]
pub(in crate::state) struct Span {
    pub(in crate::state) is_base: bool,
    parts: Vec<Part>,
    /// The number of the first row of each part.
    starts: Vec<u32>,
}

/// A shard of the base, or a changes section.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Part {
    number: u32,
    rows: u32,
    name: SectionName,
}

/// Consecutive rows of a span in one shard or changes section.
pub(super) struct Piece<'t> {
    /// `None` for changes.
    pub(super) shard: Option<&'t Shard>,
    pub(super) records: &'t Records,
    pub(super) rows: Range<u32>,
    /// The number in the span of the row 0 of `records`.
    pub(super) start: u32,
}

impl Span {
    /// Returns the spans of a table, the base first.
    pub(in crate::state) fn all(table: &Table) -> Vec<Self> {
        let shards = (0..).zip(table.base.shards()).map(|(number, shard)| (number, &shard.records));
        let changes = table.overlay.live_sections().map(|(number, live)| (number, live.section.records()));
        let parts = shards.chain(changes);
        let parts: Vec<_> = parts
            .map(|(number, records)| Part { number, rows: records.len(), name: records.name() })
            .collect();
        let (shards, changes) = parts.split_at(table.base.shards().len());
        let next = table.overlay.next_number();
        let changes = combine(changes, 0..next.next_power_of_two(), next);
        let changes = changes.into_iter().map(|parts| Self::new(false, parts));
        [Self::new(true, shards)].into_iter().chain(changes).filter(|span| span.rows() > 0).collect()
    }

    /// Returns the spans of a sorted index after a merge in the background.
    pub(super) fn merged(table: &Table) -> Vec<Self> {
        let (mut spans, last) = Self::split_off_mergeable(table);
        spans.extend(Self::joined(&last));
        spans
    }

    /// Returns the spans of a sorted index after a refresh. They include the longest of the `known` spans that still fits.
    pub(super) fn few<'k>(table: &Table, known: impl Iterator<Item = &'k Self>) -> Vec<Self> {
        let (mut spans, mut last) = Self::split_off_mergeable(table);
        let Some(whole) = Self::joined(&last) else { return spans };
        let fitting =
            known.filter(|known| whole.rows() >= RESORTED_ROWS && whole.parts.starts_with(&known.parts));
        if let Some(known) = fitting.max_by_key(|known| known.parts.len()) {
            let end = known.numbers().last();
            for span in &mut last {
                let covered = span.parts.partition_point(|part| Some(part.number) <= end);
                *span = Self::new(false, &span.parts[covered..]);
            }
            spans.push(known.clone());
        }
        match Self::joined(&last).filter(|rest| rest.rows() < RESORTED_ROWS) {
            Some(rest) => spans.push(rest),
            None => spans.extend(last.into_iter().filter(|span| span.rows() > 0)),
        }
        spans
    }

    /// Divides the spans of a table into the first ones, and the last ones that are small enough to become one.
    fn split_off_mergeable(table: &Table) -> (Vec<Self>, Vec<Self>) {
        let (mut spans, mut rows) = (Self::all(table), 0);
        let kept = spans.iter().rposition(|span| {
            rows += span.rows();
            span.is_base || rows > COMBINED_ROWS
        });
        let last = spans.split_off(kept.map_or(0, |at| at + 1));
        (spans, last)
    }

    /// Joins spans of changes. Returns `None` if they have no rows.
    fn joined(spans: &[Self]) -> Option<Self> {
        let parts: Vec<_> = spans.iter().flat_map(|span| &span.parts).copied().collect();
        (rows_of(&parts) > 0).then(|| Self::new(false, &parts))
    }

    fn new(is_base: bool, parts: &[Part]) -> Self {
        let starts = parts
            .iter()
            .scan(0u32, |next, part| Some(std::mem::replace(next, next.saturating_add(part.rows))));
        Self { is_base, parts: parts.to_vec(), starts: starts.collect() }
    }

    /// Returns the number of rows, dead and unused ones included.
    pub(super) fn rows(&self) -> u64 {
        rows_of(&self.parts)
    }

    /// Iterates over the numbers of the shards or changes sections.
    pub(in crate::state) fn numbers(&self) -> impl Iterator<Item = u32> {
        self.parts.iter().map(|part| part.number)
    }

    /// Lists the names of the sections.
    pub(super) fn names(&self) -> String {
        self.parts.iter().map(|part| format!("{} ", part.name)).collect()
    }

    /// Divides some rows by their shards or sections.
    pub(super) fn pieces<'t>(
        &self,
        table: &'t Table,
        numbers: Range<u32>,
    ) -> impl Iterator<Item = Piece<'t>> {
        self.parts.iter().zip(&self.starts).filter_map(move |(part, &start)| {
            let rows = numbers.start.saturating_sub(start)..numbers.end.saturating_sub(start).min(part.rows);
            let shard = self.is_base.then(|| &table.base.shards()[part.number as usize]);
            let records =
                shard.map_or_else(|| table.overlay.section(part.number).records(), |shard| &shard.records);
            (!rows.is_empty()).then_some(Piece { shard, records, rows, start })
        })
    }

    /// Returns a row even if it is dead, because a run serves other states too. Returns `None` for an unused slot.
    pub(super) fn stored_row<'t>(&self, table: &'t Table, number: u32) -> Option<Row<'t>> {
        let (section, row) = self.locate(number)?;
        if !self.is_base {
            return Some(table.overlay.row(OverlayPosition { section, row }));
        }
        let shard = &table.base.shards()[section as usize];
        shard.populated(row).then(|| shard.records.row(row))
    }

    /// Returns a row, or `None` if it is dead.
    #[inline(always)]
    pub(super) fn live_row<'t>(&self, table: &'t Table, number: u32) -> Option<Row<'t>> {
        let (section, row) = self.locate(number)?;
        if !self.is_base {
            return table.overlay.live(OverlayPosition { section, row }).map(|(_, row)| row);
        }
        let is_live = table.slots.pair(2 * u64::from(number)) & DEAD == 0;
        is_live.then(|| table.base.shards()[section as usize].records.row(row))
    }

    /// Counts the live ones among the rows of a group.
    #[inline]
    pub(super) fn count_live(&self, table: &Table, rows: &[[u8; 4]]) -> usize {
        let numbers = rows.iter().map(|row| u32::from_le_bytes(*row));
        match self.is_base {
            true => numbers.filter(|number| table.slots.pair(2 * u64::from(*number)) & DEAD == 0).count(),
            false => numbers.filter(|number| self.live_row(table, *number).is_some()).count(),
        }
    }

    /// Tells whether a row of this span may be dead, without looking at any.
    pub(super) fn may_have_dead_rows(&self, table: &Table) -> bool {
        match self.is_base {
            true => table.base.records() + table.overlay.live_rows() != table.len(),
            false => table.overlay.has_dead_rows(),
        }
    }

    /// As [`Span::live_row`], for any number. An unused slot has a copy of a record that may be dead.
    #[inline(always)]
    pub(super) fn checked_row<'t>(&self, table: &'t Table, number: u32) -> Option<Row<'t>> {
        if !self.is_base {
            return self.live_row(table, number);
        }
        let (section, row) = self.locate(number)?;
        let shard = &table.base.shards()[section as usize];
        // The caller reads the key next. These cache misses overlap with those of the two checks.
        shard.records.prefetch_with_values(row);
        let is_live = table.slots.pair(2 * u64::from(number)) & DEAD == 0;
        (is_live && shard.populated(row)).then(|| shard.records.row(row))
    }

    /// Returns the number of a row's shard or section, and its number there.
    #[inline(always)]
    fn locate(&self, number: u32) -> Option<(u32, u32)> {
        let at = self.starts.partition_point(|start| *start <= number) - 1;
        let (part, row) = (&self.parts[at], number - self.starts[at]);
        (row < part.rows).then_some((part.number, row))
    }
}

/// Halves the section numbers in `block` until each half is small, and lies before `next`, the number of the next section.
fn combine(parts: &[Part], block: Range<u32>, next: u32) -> Vec<&[Part]> {
    if parts.len() <= 1 || block.end <= next && rows_of(parts) <= COMBINED_ROWS {
        return vec![parts];
    }
    let middle = block.start.midpoint(block.end);
    let (before, after) = parts.split_at(parts.partition_point(|part| part.number < middle));
    [combine(before, block.start..middle, next), combine(after, middle..block.end, next)].concat()
}

fn rows_of(parts: &[Part]) -> u64 {
    parts.iter().map(|part| u64::from(part.rows)).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn combined(numbers: &[u32], rows: u32) -> Vec<Vec<u32>> {
        let part = |number: &u32| Part { number: *number, rows, name: SectionName::of(b"") };
        let parts: Vec<_> = numbers.iter().map(part).collect();
        combine(&parts, 0..8, 7).iter().map(|span| span.iter().map(|part| part.number).collect()).collect()
    }

    #[test]
    fn sections_are_combined_up_to_a_limit() {
        let all = [0, 1, 2, 3, 4, 5, 6];
        assert_eq!(combined(&all, 16_384), [&[0, 1, 2, 3][..], &[4, 5], &[6]]);
        assert_eq!(combined(&all, 16_385), [&[0, 1][..], &[2, 3], &[4, 5], &[6]]);
        assert_eq!(combined(&all, 100_000).len(), 7);
    }

    #[test]
    fn a_dropped_section_changes_only_its_own_span() {
        assert_eq!(combined(&[1, 2, 3, 4, 5, 6], 1), [&[1, 2, 3][..], &[4, 5], &[6]]);
    }
}
