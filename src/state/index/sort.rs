//! Builds a run in bounded memory. A few threads sort batches of keys, which are then [merged](super::merge).

use std::ops::Range;

use rayon::prelude::*;

use super::budget::Budget;
use super::error::Problem;
use super::merge::merge;
use super::order::{Batches, GroupSink, Ranked, place};
use super::output::{MARK_BYTES, Output};
use super::shelf::{ByteList, Shelf, Shelved};
use crate::cache::{CacheError, SectionWriter, SegmentStore};
use crate::format::sections::index::{Group, KeyOrder};
use crate::segment::Words;

/// How and where a run is built.
pub(super) struct RunBuilder<'a> {
    pub(super) order: KeyOrder,
    pub(super) budget: Budget,
    pub(super) segments: &'a SegmentStore,
    /// Whether even a small run goes to `segments`, and not to the heap.
    pub(super) is_shared: bool,
}

impl RunBuilder<'_> {
    /// Writes the section for `rows` rows. `read` pushes the keys of a range of them, row by row.
    pub(super) fn of_keys(
        &self,
        rows: u32,
        read: impl Fn(Range<u32>, &mut Sorter<'_>) -> Result<(), Problem> + Sync,
    ) -> Result<SectionWriter, Problem> {
        let Self { order, budget, segments, is_shared } = *self;
        let shelf = Shelf::new(segments, budget.resident_bytes);
        let shares = budget.shares(rows);
        let share = shares[0].len();
        let sorters = shares.into_par_iter().map(|numbers| {
            let mut sorter = Sorter::new(self, &shelf, share);
            // A full disk ends the work soon.
            for first in numbers.clone().step_by(budget.keys) {
                read(first..numbers.end.min(first.saturating_add(budget.keys as u32)), &mut sorter)?;
                sorter.check()?;
            }
            // The keys of a small run stay unsorted, in case no sorter fills a batch.
            if share > budget.sorter_rows as usize {
                sorter.end_last_batch();
            }
            sorter.check()?;
            Ok(sorter)
        });
        let mut sorters: Vec<_> = sorters.collect::<Result<_, Problem>>()?;
        if sorters.iter().all(|sorter| sorter.batches.is_empty()) {
            return self.of_unsorted(&mut sorters);
        }
        let sorted = sorters.into_par_iter().map(|mut sorter| {
            sorter.end_last_batch();
            sorter.check()?;
            Ok((sorter.batches, sorter.joined.groups))
        });
        let sorted: Vec<_> = sorted.collect::<Result<_, Problem>>()?;
        let (has_spilled, spilled) = (shelf.is_full(), shelf.close()?);
        let batches = sorted.iter().flat_map(|(batches, _)| batches);
        let batches: Vec<_> = batches.map(|batch| batch.bytes(&spilled)).collect();
        let bytes = batches.iter().map(|batch| batch.len()).sum();
        let groups = sorted.iter().map(|(_, groups)| groups).sum();

        let target = if is_shared || has_spilled { segments } else { &SegmentStore::heap() };
        let marks = Shelf::new(segments, if has_spilled { 0 } else { usize::MAX });
        let mut output = Output::new(target, order, marks, bytes, groups)?;
        merge(Batches(&batches), order, budget.sorted_keys(order), &mut output)?;
        drop((sorted, spilled));
        output.finish()
    }

    /// Writes the section for keys that have filled no batch, like those of most deltas. One sort is enough for them.
    fn of_unsorted(&self, sorters: &mut [Sorter<'_>]) -> Result<SectionWriter, Problem> {
        let mut ranked = std::mem::take(&mut sorters[0].ranked);
        for (batch, sorter) in sorters.iter().enumerate().skip(1) {
            for [rank, offset] in sorter.ranked.as_chunks().0 {
                ranked.extend_from_slice(&[*rank, place(batch, *offset as usize)]);
            }
        }
        let ranked: &mut [Ranked] = bytemuck::cast_slice_mut(&mut ranked[..]);
        let batches: Vec<_> = sorters.iter().map(|sorter| sorter.unsorted.bytes()).collect();
        let bytes = batches.iter().map(|batch| batch.len()).sum();
        Batches(&batches).sort(self.order, ranked, &mut Words::default());

        let target = if self.is_shared { self.segments } else { &SegmentStore::heap() };
        let marks = Shelf::new(self.segments, usize::MAX);
        let mut output = Output::new(target, self.order, marks, bytes, ranked.len())?;
        Batches(&batches).join(ranked, &mut output);
        output.end_round()?;
        output.finish()
    }
}

/// Turns keys, whose rows ascend, into sorted batches. It uses the same buffers for each.
pub(super) struct Sorter<'a> {
    builder: &'a RunBuilder<'a>,
    shelf: &'a Shelf,
    /// A group for each key of the next batch.
    unsorted: ByteList,
    ranked: Words,
    scratch: Words,
    most_keys: usize,
    joined: Joined,
    batches: Vec<Shelved>,
    failure: Option<CacheError>,
}

#[derive(Default)]
struct Joined {
    bytes: ByteList,
    /// The number of groups in all batches so far.
    groups: usize,
}

impl<'a> Sorter<'a> {
    fn new(builder: &'a RunBuilder<'a>, shelf: &'a Shelf, rows: usize) -> Self {
        let mut unsorted = ByteList::default();
        // A list doubles, and so never outgrows a batch.
        unsorted.reset((32 * rows).next_power_of_two().min(builder.budget.batch_bytes));
        let most_keys = builder.budget.sorted_keys(builder.order);
        let ranked = Words::with_capacity(2 * rows.next_power_of_two().min(most_keys));
        Self {
            builder,
            shelf,
            unsorted,
            ranked,
            scratch: Words::default(),
            most_keys,
            joined: Joined::default(),
            batches: Vec::new(),
            failure: None,
        }
    }

    #[inline]
    pub(super) fn push(&mut self, key: &[u8], row: u32) {
        let (group, budget) = (Group { key, rows: &[row.to_le_bytes()] }, &self.builder.budget);
        if self.unsorted.len() + group.bytes() > budget.batch_bytes || self.ranked.len() == 2 * self.most_keys
        {
            self.end_batch();
        }
        self.ranked.extend_from_slice(&[self.builder.order.rank(key), place(0, self.unsorted.len())]);
        let mut room = self.unsorted.grow(group.bytes());
        group.write(|bytes| room.split_off_mut(..bytes.len()).expect("it has room").copy_from_slice(bytes));
    }

    /// Fails if a batch could not be stored.
    fn check(&mut self) -> Result<(), CacheError> {
        self.failure.take().map_or(Ok(()), Err)
    }

    /// Also frees the buffers.
    fn end_last_batch(&mut self) {
        self.end_batch();
        (self.unsorted, self.ranked, self.scratch, self.joined.bytes) = Default::default();
    }

    #[inline(never)]
    fn end_batch(&mut self) {
        if self.failure.is_none() && !self.ranked.is_empty() {
            let (unsorted, before) = ([self.unsorted.bytes()], self.joined.groups);
            let ranked: &mut [Ranked] = bytemuck::cast_slice_mut(&mut self.ranked[..]);
            Batches(&unsorted).sort(self.builder.order, ranked, &mut self.scratch);
            self.joined.bytes.reset(self.unsorted.len());
            Batches(&unsorted).join(ranked, &mut self.joined);
            match self.shelf.put(&mut self.joined.bytes, MARK_BYTES * (self.joined.groups - before)) {
                Ok(batch) => self.batches.push(batch),
                Err(error) => self.failure = Some(error),
            }
        }
        self.unsorted.reset(0);
        self.ranked.clear();
    }
}

impl GroupSink for Joined {
    #[inline(always)]
    fn begin(&mut self, _rank: u64, _key: &[u8]) {
        self.groups += 1;
    }

    #[inline(always)]
    fn append(&mut self, bytes: &[u8]) {
        self.bytes.append(bytes);
    }
}
