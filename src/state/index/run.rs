//! A run: the part of an index that covers some sections of a table.

use std::ops::{Bound, Range};
use std::sync::Arc;

use super::Index;
use super::key::Pattern;
use super::span::Span;
use crate::format::sections::cells::CellLayout;
use crate::format::sections::guide::gallop;
use crate::format::sections::index::{Buckets, Group, KeyOrder, bucket_of};
use crate::identifiers::ContentHash;
use crate::state::row::PrefetchRow;
use crate::state::{Row, Table};

/// The number of buckets by which an ascending scan prefetches rows. With fewer, it would still wait for memory.
const AHEAD: u32 = 8;

/// The keys of all rows in a span. The buckets never change: the table tells which of their rows are dead.
#[derive(Clone, Debug)]
pub(super) struct Run {
    pub(super) recipe: ContentHash,
    pub(super) buckets: Arc<Buckets>,
    /// Is present if the buckets have cells, and no keys.
    pub(super) cells: Option<CellLayout>,
    pub(super) span: Span,
    /// The number of rows in the earlier runs of its index. It turns the run's row numbers into those of the table.
    pub(super) first_row: u32,
}

impl Run {
    /// Iterates over the live rows of a group.
    #[inline(always)]
    pub(super) fn rows<'s>(
        &'s self,
        table: &'s Table,
        group: Group<'s>,
    ) -> impl DoubleEndedIterator<Item = Row<'s>> {
        group.rows.iter().filter_map(|row| self.span.live_row(table, u32::from_le_bytes(*row)))
    }

    /// Iterates over the live rows of a bucket of a sorted run, and prefetches the first row of a later one.
    #[inline(always)]
    pub(super) fn scanned_rows<'s>(
        &'s self,
        table: &'s Table,
        bucket: u32,
    ) -> impl DoubleEndedIterator<Item = Row<'s>> {
        if AHEAD < self.buckets.len() - bucket
            && let Some(number) = self.buckets.group(bucket + AHEAD).rows.first()
            && let Some(row) = self.span.live_row(table, u32::from_le_bytes(*number))
        {
            row.prefetch();
        }
        self.rows(table, self.buckets.group(bucket))
    }

    /// Returns the cells or row numbers of a hashed run that [`Run::confirm`] must judge for a key.
    #[inline(always)]
    pub(super) fn candidates(&self, hash: u64, key: &[u8]) -> &[[u8; 4]] {
        let bucket = bucket_of(hash, self.buckets.len());
        if self.cells.is_some() {
            self.buckets.prefetch_cells(bucket);
            return self.buckets.cells(bucket);
        }
        self.buckets.groups(bucket..bucket + 1).find(|group| group.key == key).unwrap_or_default().rows
    }

    /// As [`Run::candidates`], for a whole key in a run of any `order`.
    pub(super) fn candidates_in(&self, order: KeyOrder, hash: u64, key: &[u8]) -> &[[u8; 4]] {
        if order == KeyOrder::Sorted { self.sorted_group(key).rows } else { self.candidates(hash, key) }
    }

    /// Returns the row of a candidate, if it is live and has the key.
    #[inline(always)]
    pub(super) fn confirm<'s>(
        &self,
        index: &'s Index,
        candidate: [u8; 4],
        hash: u64,
        key: &[u8],
    ) -> Option<Row<'s>> {
        let row = self.probable_row(&index.table, candidate, hash)?;
        (self.cells.is_none() || index.plan.has_key(row, key)).then_some(row)
    }

    /// Returns the row of a candidate, if it is live. The row of a cell may have another key.
    #[inline(always)]
    pub(super) fn probable_row<'s>(
        &self,
        table: &'s Table,
        candidate: [u8; 4],
        hash: u64,
    ) -> Option<Row<'s>> {
        let candidate = u32::from_le_bytes(candidate);
        match self.cells {
            Some(cells) => self.span.checked_row(table, cells.row(candidate, hash)?),
            None => self.span.live_row(table, candidate),
        }
    }

    /// Finds the group of a whole key in a sorted run. The group has no rows if the key is absent.
    #[inline(always)]
    pub(super) fn sorted_group(&self, key: &[u8]) -> Group<'_> {
        Some(self.buckets.group(self.buckets.lower_bound(key)))
            .filter(|group| group.key == key)
            .unwrap_or_default()
    }

    /// Finds the buckets between two bounds in a sorted run.
    pub(super) fn between(&self, from: Bound<&Pattern>, to: Bound<&Pattern>) -> Range<u32> {
        let locate = |pattern: &Pattern, bucket| pattern.locate(self.buckets.group(bucket).key);
        let all = self.buckets.len();
        let start = match from {
            Bound::Included(from) => self.buckets.lower_bound(from.as_ref()),
            Bound::Excluded(from) => {
                gallop(self.buckets.lower_bound(from.as_ref())..all, |bucket| locate(from, bucket).is_le())
            }
            Bound::Unbounded => 0,
        };
        let end = match to {
            Bound::Included(to) => gallop(start..all, |bucket| locate(to, bucket).is_le()),
            Bound::Excluded(to) => gallop(start..all, |bucket| locate(to, bucket).is_lt()),
            Bound::Unbounded => all,
        };
        start..end
    }
}
