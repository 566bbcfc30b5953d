//! Adds up the records of a table by the ranges of their key hashes.

use std::sync::Arc;

use rayon::prelude::*;

use super::{Row, RowError, Table};
use crate::format::RangeSums;
use crate::identifiers::{Fingerprint, KeyHash};

impl RangeSums {
    /// Reads all records of `table`, and returns the sums of `count` ranges.
    pub(crate) fn of_table(table: &Table, count: u32) -> Result<Self, RowError> {
        Self::new(count).with_rows(table, table.par_rows(), Self::add)
    }

    /// Turns the sums of `before` into those of `after`. If both have the same base, only the rows that differ are read.
    pub(crate) fn moved(self, before: &Table, after: &Table) -> Result<Self, RowError> {
        if !Arc::ptr_eq(&before.base, &after.base) {
            return Self::of_table(after, self.each().len() as u32);
        }
        let shared = self.with_rows(before, before.par_rows_unlike(Some(after)), Self::remove)?;
        shared.with_rows(after, after.par_rows_unlike(Some(before)), Self::add)
    }

    /// Applies `change`, which is [`RangeSums::add`] or [`RangeSums::remove`], for some rows of `table`.
    pub(crate) fn with_rows<'t>(
        self,
        table: &Table,
        rows: impl ParallelIterator<Item = Row<'t>>,
        change: fn(&mut Self, KeyHash, Fingerprint),
    ) -> Result<Self, RowError> {
        let empty = || Self::new(self.each().len() as u32);
        let shares = rows.try_fold(
            || (empty(), Vec::new()),
            |(mut sums, mut scratch), row| {
                change(&mut sums, table.key_hash(row)?, table.fingerprint_of_row(row, &mut scratch)?);
                Ok::<_, RowError>((sums, scratch))
            },
        );
        let shares = shares.map(|share| share.map(|(sums, _)| sums));
        Ok(shares.try_reduce(empty, |left, right| Ok(left.plus(&right)))?.plus(&self))
    }
}
