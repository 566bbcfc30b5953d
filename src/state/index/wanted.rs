//! Searches that unpack a row once, both to confirm its indexed field and for the caller.

use super::{Index, IndexValue};
use crate::error::Result;
use crate::format::sections::index::KeyOrder;
use crate::format::sections::packed::{UnpackedRow, Wanted};
use crate::state::Row;
use crate::state::packed::with_buffer;
use crate::wire::StructReader;

impl Index {
    /// Passes the records that [`Index::find`] finds to `each`. They have at least the `wanted` pointers.
    pub(in crate::state) fn read_equal(
        &self,
        values: &[IndexValue<'_>],
        wanted: &Wanted,
        each: &mut dyn FnMut(StructReader<'_>) -> Result<()>,
    ) -> Result<()> {
        let values = self.convert(values, false)?;
        with_buffer(|buffer| {
            if self.plan.order == KeyOrder::Sorted {
                return self.equal(&values).try_for_each(|row| each(row.read_pointers(wanted, buffer)));
            }
            let pattern = self.pattern(&values);
            let key = pattern.as_ref();
            let hash = self.plan.order.rank(key);
            for run in &self.runs {
                for candidate in run.candidates(hash, key) {
                    let Some(row) = run.probable_row(&self.table, *candidate, hash) else { continue };
                    if run.cells.is_none() {
                        each(row.read_pointers(wanted, buffer))?;
                    } else if let Some(record) = self.read_with_key(row, key, wanted, buffer) {
                        each(record)?;
                    }
                }
            }
            Ok(())
        })
    }

    /// Reads `row` if its indexed field has `key`.
    fn read_with_key<'b>(
        &self,
        row: Row<'b>,
        key: &[u8],
        wanted: &Wanted,
        buffer: &'b mut UnpackedRow,
    ) -> Option<StructReader<'b>> {
        let ((records, slot), direct) = (row.place(), self.plan.direct.as_ref()?);
        let has_key = |record: StructReader<'_>| direct.has_key(record, key);
        if let Some(packed) = records.packed()
            && let Ok(is_found) = packed.rows.unpack_if(slot, &self.plan.wanted, has_key, wanted, buffer)
        {
            return is_found.then_some(buffer.reader());
        }
        self.plan.has_key(row, key).then(|| row.read_pointers(wanted, buffer))
    }
}
