//! Writes a run. Batches of rows are sorted, each within the processor's cache, and then merged range by range of keys. Both steps use all cores.

use rayon::prelude::*;

use super::error::Problem;
use super::plan::Plan;
use super::span::Span;
use crate::format::sections::index::{Group, GroupWriter, Groups, KeyOrder, write_groups};
use crate::segment::{Words, prefetch};
use crate::state::rows_fingerprint::ROWS_AHEAD;
use crate::state::{Row, Table};

/// The number of rows in a batch.
const BATCH: u32 = 1 << 13;
/// The most ranges of keys. Each batch is cut into that many pieces.
const RANGES: usize = 256;

/// Returns the framed section with the keys of all rows in `span`.
pub(super) fn write_run(plan: &Plan, table: &Table, span: &Span) -> Result<Words, Problem> {
    let rows = u32::try_from(span.rows()).map_err(|_| Problem::TooLarge)?;
    let batches = (0..rows.div_ceil(BATCH)).into_par_iter().map(|batch| {
        let numbers = (batch * BATCH..rows).take(BATCH as usize);
        let rows = numbers.filter_map(|number| Some((number, span.stored_row(table, number)?)));
        sort(plan, &rows.collect::<Vec<_>>())
    });
    let ranges = merge(batches.collect::<Result<_, _>>()?, plan.order);
    write_groups(&ranges, plan.order).map_err(|_| Problem::TooLarge)
}

/// Groups rows, whose numbers ascend, by their keys.
fn sort(plan: &Plan, rows: &[(u32, Row<'_>)]) -> Result<GroupWriter, Problem> {
    let (mut reader, mut groups) = (plan.key_reader(), Vec::new());
    for (at, (number, row)) in rows.iter().enumerate() {
        if let Some((_, ahead)) = rows.get(at + ROWS_AHEAD as usize) {
            plan.prefetch(*ahead);
        }
        reader.visit(*row, |key, _| {
            Group { key, rows: &[number.to_le_bytes()] }.write(|bytes| groups.extend_from_slice(bytes));
        })?;
    }
    Ok(join(&groups, plan.order))
}

/// Merges batches into ascending ranges of keys.
fn merge(batches: Vec<GroupWriter>, order: KeyOrder) -> Vec<GroupWriter> {
    let [sample, _, ..] = &batches[..] else { return batches };
    // Rows lie in the order of a hash, so the keys of any batch are a random sample.
    let step = sample.len().div_ceil(batches.len().min(RANGES)).max(1);
    let ends: Vec<_> =
        sample.groups().step_by(step).skip(1).map(|group| (order.rank(group.key), group.key)).collect();
    let pieces = batches.par_iter().map(|batch| {
        let mut rest = batch.groups();
        let mut pieces: Vec<_> =
            ends.iter().map(|end| rest.split_off_while(|key| (order.rank(key), key) < *end)).collect();
        pieces.push(rest);
        pieces
    });
    let pieces: Vec<_> = pieces.collect();
    let ranges = (0..=ends.len()).into_par_iter().map(|range| {
        let groups: Vec<_> = pieces.iter().map(|of_batch| of_batch[range].0).collect();
        join(&groups.concat(), order)
    });
    ranges.collect()
}

/// Sorts the groups in `bytes`, and joins those with equal keys. The rows of these must ascend from each to the next.
fn join(bytes: &[u8], order: KeyOrder) -> GroupWriter {
    let (mut ranked, mut rest) = (Vec::new(), Groups(bytes));
    while let (left, Some(group)) = (rest.0.len(), rest.next()) {
        ranked.push((order.rank(group.key), bytes.len() - left));
    }
    // A sort by numbers alone needs no branches.
    ranked.sort_by_key(|(rank, _)| *rank);
    let group = |start: usize| Groups(&bytes[start..]).next().expect("a group begins here");
    let (mut joined, mut groups, mut rows) =
        (GroupWriter::with_capacity(bytes.len()), Vec::new(), Vec::new());
    let mut ahead = ranked.iter().skip(ROWS_AHEAD as usize);
    for tied in ranked.chunk_by(|left, right| left.0 == right.0) {
        ahead.by_ref().take(tied.len()).for_each(|(_, start)| prefetch(&bytes[*start]));
        if let [(_, only)] = tied {
            joined.push(group(*only));
            continue;
        }
        groups.clear();
        groups.extend(tied.iter().map(|(_, start)| group(*start)));
        groups.sort_by_key(|group| group.key);
        for equal in groups.chunk_by(|left, right| left.key == right.key) {
            rows.clear();
            rows.extend(equal.iter().flat_map(|group| group.rows).copied());
            rows.dedup();
            joined.push(Group { key: equal[0].key, rows: &rows });
        }
    }
    joined
}
