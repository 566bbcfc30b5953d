//! The order of records by key, which the tables do not have.

use hollowcast::internal::prelude::*;
use hollowcast::state::{Row, Table};
use hollowcast_records::sort_key;
use rayon::prelude::*;

use super::ReadError;

/// The keys of a type in ascending order.
pub(super) struct SortedKeys(Vec<Box<[u8]>>);

impl SortedKeys {
    /// Reads and sorts all keys.
    pub(super) fn of(table: &Table) -> Result<Self, ReadError> {
        let rows: Vec<Row<'_>> = table.rows().collect();
        let keys = rows.into_par_iter().map(|row| {
            let mut key = Vec::new();
            row.with_key(|record| table.keys().write_bytes(record, &mut key))
                .map_err(hollowcast::Error::from)?;
            Ok((sort_key(table, row)?, key.into_boxed_slice()))
        });
        let mut keys = keys.collect::<hollowcast::Result<Vec<(Vec<u8>, Box<[u8]>)>>>()?;
        keys.par_sort_unstable_by(|(left, _), (right, _)| left.cmp(right));
        Ok(Self(keys.into_iter().map(|(_, key)| key).collect()))
    }

    /// Finds the records in this order, without the first `skipped`.
    pub(super) fn rows<'t>(
        &'t self,
        table: &'t Table,
        skipped: usize,
    ) -> impl Iterator<Item = Row<'t>> + Send {
        self.0.iter().skip(skipped).filter_map(|key| table.get_bytes(key))
    }
}
