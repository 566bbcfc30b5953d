//! The files of a type as they differ from its stored rows, so that they need no second pass.

use std::io::Seek;
use std::sync::{Arc, Mutex};

use hollowcast::internal::state::{RowComparison, RowSet};
use hollowcast::schema::Schema;
use tempfile::SpooledTempFile;

use super::batch::Batch;
use super::outlet::{Delivery, KeepRow, Outlet, Sink};
use crate::ingest::bytes::{BytesRead, InputError};
use crate::ingest::rows::{Source, lock, process_chunks, spool_error};

/// What the first pass has found with a [`Restater`](super::Restater).
#[derive(Debug)]
pub(crate) struct Restatement {
    /// The schema of the records.
    pub(super) schema: Arc<Schema>,
    /// The rows that the files have as they are.
    pub(super) unchanged: RowSet,
    /// The batches of all other records.
    pub(super) spool: Mutex<SpooledTempFile>,
    /// For each file, the number of words in each of its batches.
    pub(super) batches: Vec<Vec<usize>>,
}

impl Restatement {
    /// Whether the files were encoded by this schema, and compared with these very rows.
    pub(crate) fn applies_to(&self, schema: &Schema, comparison: &RowComparison<'_>) -> bool {
        (std::ptr::eq(&raw const *self.schema, schema) || *self.schema == *schema)
            && self.unchanged.is_of(comparison.table())
    }

    /// Does what [`deliver`](super::deliver) would do with the files, without reading them.
    pub(crate) fn deliver(
        &self,
        sources: &[Source],
        (comparison, keep): (&RowComparison<'_>, &KeepRow<'_>),
        bytes_read: &BytesRead<'_>,
        sink: &Sink<'_>,
    ) -> Result<(), InputError> {
        self.unchanged.rows().for_each(|row| assert!(keep(row), "a set has each row once"));
        let (mut spool, mut is_rewound) = (lock(&self.spool), false);
        let spool = &mut *spool;
        for (source, batches) in sources.iter().zip(&self.batches) {
            source.ensure_running().map_err(|error| source.read_error(0, error))?;
            let (outlet, mut batches) =
                (Outlet { source, delivery: Delivery::Compared(comparison, keep), sink }, batches.iter());
            let mut next = |batch: &mut Batch| {
                let Some(words) = batches.next() else { return Ok(false) };
                let rewound = if std::mem::replace(&mut is_rewound, true) { Ok(()) } else { spool.rewind() };
                let read = rewound.and_then(|()| batch.read_from(spool, *words));
                read.map(|()| true).map_err(|error| spool_error(source.name(), error))
            };
            let work = |(): &mut (), batch: &Batch| {
                outlet.chunk(|pending| {
                    batch.records().try_for_each(|(line, record)| {
                        outlet.give(pending, line, record).map_err(|fault| source.error(line, fault))
                    })
                })
            };
            process_chunks(&mut next, || (), work, |batch| outlet.pass_on(&batch))?;
            source.ensure_unchanged()?;
            bytes_read(source.size()?);
        }
        Ok(())
    }
}
