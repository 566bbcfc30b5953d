//! Writes a run: batches of rows are sorted in parallel, each within the processor's cache, and then merged.

use std::cmp::Reverse;
use std::collections::binary_heap::{BinaryHeap, PeekMut};

use rayon::prelude::*;

use super::error::Problem;
use super::plan::Plan;
use super::span::Span;
use crate::format::sections::index::{Group, GroupWriter, KeyOrder};
use crate::segment::Words;
use crate::state::{Row, Table};

/// The number of rows in a batch.
const BATCH: u32 = 1 << 14;

/// Returns the framed section with the keys of all rows in `span`.
pub(super) fn write_run(plan: &Plan, table: &Table, span: &Span) -> Result<Words, Problem> {
    let rows = u32::try_from(span.rows()).map_err(|_| Problem::TooLarge)?;
    let batches = (0..rows.div_ceil(BATCH)).into_par_iter().map(|batch| {
        let numbers = (batch * BATCH..rows).take(BATCH as usize);
        sort(plan, numbers.filter_map(|number| Some((number, span.stored_row(table, number)?))))
    });
    let merged = merge(batches.collect::<Result<_, _>>()?, plan.order);
    merged.finish(plan.order).map_err(|_| Problem::TooLarge)
}

/// Groups rows, whose numbers ascend, by their keys.
fn sort<'t>(plan: &Plan, rows: impl Iterator<Item = (u32, Row<'t>)>) -> Result<GroupWriter, Problem> {
    let (mut reader, mut keys, mut places) = (plan.key_reader(), Vec::new(), Vec::new());
    for (number, row) in rows {
        reader.visit(row, |key, _| {
            places.push((keys.len()..keys.len() + key.len(), number));
            keys.extend_from_slice(key);
        })?;
    }
    let entries = places.into_iter().map(|(place, number)| (&keys[place], number.to_le_bytes()));
    let mut entries: Vec<_> = entries.map(|(key, row)| ((plan.order.rank(key), key), row)).collect();
    entries.sort_by_key(|(key, _)| *key);
    let (mut groups, mut rows) = (GroupWriter::with_capacity(keys.len() + 6 * entries.len()), Vec::new());
    for group in entries.chunk_by(|(left, _), (right, _)| left == right) {
        let ((_, key), _) = group[0];
        rows.clear();
        rows.extend(group.iter().map(|(_, row)| *row));
        rows.dedup();
        groups.push(Group { key, rows: &rows });
    }
    Ok(groups)
}

/// Merges batches, and joins their groups with equal keys.
fn merge(mut batches: Vec<GroupWriter>, order: KeyOrder) -> GroupWriter {
    if batches.len() == 1 {
        return batches.remove(0);
    }
    let mut merged = GroupWriter::with_capacity(batches.iter().map(GroupWriter::bytes).sum());
    let mut readers: Vec<_> = batches.iter().map(GroupWriter::groups).collect();
    let mut next = |batch: usize| {
        readers[batch].next().map(|group| Reverse((order.rank(group.key), group.key, batch, group.rows)))
    };
    let mut heads: BinaryHeap<_> = (0..batches.len()).filter_map(&mut next).collect();
    let mut rows = Vec::new();
    while let Some(&Reverse((rank, key, ..))) = heads.peek() {
        rows.clear();
        while let Some(mut head) = heads.peek_mut()
            && let Reverse((head_rank, head_key, batch, more)) = *head
            && (head_rank, head_key) == (rank, key)
        {
            rows.extend_from_slice(more);
            match next(batch) {
                Some(following) => *head = following,
                None => _ = PeekMut::pop(head),
            }
        }
        merged.push(Group { key, rows: &rows });
    }
    merged
}
