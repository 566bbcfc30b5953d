//! Sets of rows, by their numbers in a table. All indexes of a table number its rows alike, so a search can intersect
//! them without reading a record.

use std::borrow::Cow;

use smallvec::SmallVec;

use super::Index;
use crate::format::sections::guide::gallop;
use crate::state::Row;

/// A live row, and its number among all rows of its table.
#[derive(Clone, Copy)]
pub(super) struct Hit<'s> {
    pub(super) number: u32,
    pub(super) row: Row<'s>,
}

/// Ascending row numbers. Their rows may be dead.
pub(super) struct Numbers<'s>(SmallVec<Stretch<'s>, 2>);

/// The numbers from one run.
struct Stretch<'s> {
    /// Is added to each of `rows`.
    first: u32,
    rows: Cow<'s, [[u8; 4]]>,
    /// Where the last test has ended.
    at: u32,
}

impl<'s> Numbers<'s> {
    /// Sorts the numbers of some rows, which are all different.
    pub(super) fn collected(hits: impl Iterator<Item = Hit<'s>>) -> Self {
        let rows = ascending(hits.map(|hit| hit.number));
        Self([Stretch { first: 0, rows, at: 0 }].into_iter().collect())
    }

    pub(super) fn len(&self) -> usize {
        self.0.iter().map(|stretch| stretch.rows.len()).sum()
    }

    /// Is fastest if the numbers ascend from call to call.
    pub(super) fn contains(&mut self, number: u32) -> bool {
        let Some(stretch) = self.0.iter_mut().rfind(|stretch| stretch.first <= number) else { return false };
        let (rows, sought) = (&*stretch.rows, number - stretch.first);
        let is_below = |at: u32| u32::from_le_bytes(rows[at as usize]) < sought;
        let start = if stretch.at > 0 && is_below(stretch.at - 1) { stretch.at } else { 0 };
        stretch.at = gallop(start..rows.len() as u32, is_below);
        rows.get(stretch.at as usize) == Some(&sought.to_le_bytes())
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = u32> {
        self.0
            .iter()
            .flat_map(|stretch| stretch.rows.iter().map(|row| stretch.first + u32::from_le_bytes(*row)))
    }

    pub(super) fn into_numbers(self) -> impl DoubleEndedIterator<Item = u32> + use<'s> {
        self.0.into_iter().flat_map(|Stretch { first, rows, .. }| {
            (0..rows.len()).map(move |at| first + u32::from_le_bytes(rows[at]))
        })
    }
}

fn ascending(numbers: impl Iterator<Item = u32>) -> Cow<'static, [[u8; 4]]> {
    let mut numbers: Vec<_> = numbers.collect();
    numbers.sort_unstable();
    numbers.into_iter().map(u32::to_le_bytes).collect()
}

impl Index {
    /// Returns the rows that have a whole key. Groups stay where they are mapped; only cells are collected.
    pub(super) fn numbers<'s>(&'s self, key: &[u8]) -> Numbers<'s> {
        let hash = self.plan.order.rank(key);
        let stretches = self.runs.iter().map(|run| {
            let rows = run.candidates_in(self.plan.order, hash, key);
            let rows = match run.cells {
                Some(cells) => {
                    let confirmed = rows.iter().filter(|cell| run.confirm(self, **cell, hash, key).is_some());
                    ascending(confirmed.filter_map(|cell| cells.row(u32::from_le_bytes(*cell), hash)))
                }
                None => Cow::Borrowed(rows),
            };
            Stretch { first: run.first_row, rows, at: 0 }
        });
        Numbers(stretches.filter(|stretch| !stretch.rows.is_empty()).collect())
    }

    /// Returns the row with a number in the table of this index, unless it is dead.
    #[inline]
    pub(super) fn hit(&self, number: u32) -> Option<Hit<'_>> {
        let run = self.runs.iter().rfind(|run| run.first_row <= number)?;
        Some(Hit { number, row: run.span.live_row(&self.table, number - run.first_row)? })
    }
}
