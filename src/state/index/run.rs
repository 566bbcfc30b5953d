//! A run: the part of an index that covers some sections of a table.

use std::ops::{Bound, Range};
use std::sync::Arc;

use super::key::Pattern;
use super::span::Span;
use crate::format::sections::index::{Buckets, Group, bucket_of};
use crate::identifiers::ContentHash;
use crate::state::{Row, Table};
use crate::wire::prefetch_struct;

/// The number of buckets by which an ascending scan prefetches rows. With fewer, it would still wait for memory.
const AHEAD: u32 = 8;

/// The keys of all rows in a span. The buckets never change: the table tells which of their rows are dead.
#[derive(Clone, Debug)]
pub(super) struct Run {
    pub(super) recipe: ContentHash,
    pub(super) buckets: Arc<Buckets>,
    pub(super) span: Span,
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
            prefetch_struct(row.reader());
        }
        self.rows(table, self.buckets.group(bucket))
    }

    /// Finds the group of a key in a hashed run. The group has no rows if the key is absent.
    #[inline(always)]
    pub(super) fn hashed_group(&self, hash: u64, key: &[u8]) -> Group<'_> {
        let bucket = bucket_of(hash, self.buckets.len());
        self.buckets.groups(bucket..bucket + 1).find(|group| group.key == key).unwrap_or_default()
    }

    /// Finds the buckets between two bounds in a sorted run.
    pub(super) fn between(&self, from: Bound<&Pattern>, to: Bound<&Pattern>) -> Range<u32> {
        let locate = |pattern: &Pattern, bucket| pattern.locate(self.buckets.group(bucket).key);
        let all = self.buckets.len();
        let start = match from {
            Bound::Included(from) => bisect(0..all, |bucket| locate(from, bucket).is_lt()),
            Bound::Excluded(from) => bisect(0..all, |bucket| locate(from, bucket).is_le()),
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

/// Returns the first number in `range` for which `is_before` is false, or else its end.
fn bisect(mut range: Range<u32>, is_before: impl Fn(u32) -> bool) -> u32 {
    while !range.is_empty() {
        let middle = range.start.midpoint(range.end);
        range = if is_before(middle) { middle + 1..range.end } else { range.start..middle };
    }
    range.start
}

/// Is the same as [`bisect`], but faster if the result is near the start (exponential search).
pub(super) fn gallop(Range { mut start, end }: Range<u32>, is_before: impl Fn(u32) -> bool) -> u32 {
    let mut skipped = 0;
    while start + skipped < end && is_before(start + skipped) {
        start += skipped + 1;
        skipped = 2 * skipped + 1;
    }
    bisect(start..end.min(start + skipped), is_before)
}
