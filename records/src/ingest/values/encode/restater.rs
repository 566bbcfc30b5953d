//! Encodes records by the stored schema during the first pass, and compares them with the stored rows.
//!
//! This is a guess, and never fails: at the first record that does not fit, or repeats a stored key, the [`Restater`] gives up. The second pass
//! then finds the result, or words the error. A new key that occurs twice is left to the producer.
//! The first pass observes all values either way, so its notes and errors do not depend on the guess.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use hollowcast::State;
use hollowcast::internal::state::{ComparisonQueue, RowComparison, RowId, RowSet, Stored};
use hollowcast::schema::{Schema, TypeIndex};
use tempfile::SpooledTempFile;

use super::batch::Batch;
use super::record::{Column, RecordEncoder, Target};
use super::{EncodeOptions, Restatement};
use crate::ingest::bytes::Fault;
use crate::ingest::rows::json_lines::Document;
use crate::ingest::rows::{Cell, Expected, Source, lock};
use crate::ingest::values::table::Header;

/// Changed records beyond these bytes go to a temporary file.
const SPOOLED_BYTES: usize = 1 << 20;

/// At most one in so many stored rows may be changed or added, besides [`FEW_CHANGES`]. More are not worth their temporary file.
const CHANGED_SHARE: u64 = 4;
const FEW_CHANGES: u64 = 1000;

/// Makes a [`Restatement`] of the files of a type.
pub(crate) struct Restater<'t> {
    schema: &'t Arc<Schema>,
    index: TypeIndex,
    options: EncodeOptions<'t>,
    comparison: RowComparison<'t>,
    has_given_up: AtomicBool,
    found: Mutex<Found>,
}

struct Found {
    restatement: Restatement,
    /// The rows whose keys the files have.
    stated: RowSet,
    changes_left: u64,
}

/// The part of a [`Restater`] for one file.
pub(in super::super) struct FileRestater<'t> {
    restater: &'t Restater<'t>,
    target: Target<'t>,
    /// Empty for JSON.
    columns: Vec<Column<'t>>,
}

/// The part of a [`Restater`] for one chunk.
pub(in super::super) struct ChunkRestater<'t> {
    file: &'t FileRestater<'t>,
    encoder: RecordEncoder<'t>,
    queue: ComparisonQueue<'t>,
    part: Part,
    has_given_up: bool,
}

/// The records of a chunk.
#[derive(Default)]
pub(in super::super) struct Part {
    unchanged: Vec<RowId>,
    replaced: Vec<RowId>,
    changes: Batch,
}

impl<'t> Restater<'t> {
    /// Returns `None` unless `state` has rows of the type, with a key.
    pub(crate) fn new(state: &'t State, type_name: &str, options: EncodeOptions<'t>) -> Option<Self> {
        let (schema, index) = (state.schema(), state.schema().find_type(type_name)?);
        let comparison = RowComparison::new(state, index)?;
        let table = comparison.table();
        let restatement = Restatement {
            schema: Arc::clone(schema),
            unchanged: RowSet::none_of(table),
            spool: Mutex::new(SpooledTempFile::new(SPOOLED_BYTES)),
            batches: Vec::new(),
        };
        let changes_left = table.len() / CHANGED_SHARE + FEW_CHANGES;
        let found = Mutex::new(Found { restatement, stated: RowSet::none_of(table), changes_left });
        Some(Self { schema, index, options, comparison, has_given_up: AtomicBool::new(false), found })
    }

    /// Begins the next file, which is a table if it has a `header`. Returns `None` after giving up.
    pub(in super::super) fn file<'f>(
        &'f self,
        source: &'f Source,
        header: Option<&Header>,
    ) -> Option<FileRestater<'f>> {
        if self.has_given_up.load(Ordering::Relaxed) || source.duplicates().is_some() {
            return None;
        }
        let mut target = Target::new(self.schema, self.index, self.options);
        target.begin_file(source);
        let columns = match header {
            None => Vec::new(),
            // Options can make the first pass read names and cells in another way than the second.
            Some(header) if Header::read(source, &Expected::of(self.schema, self.index)).ok()? != *header => {
                return None;
            }
            Some(header) => target.columns(&header.names().cloned().collect::<Vec<_>>()).ok()?,
        };
        lock(&self.found).restatement.batches.push(Vec::new());
        Some(FileRestater { restater: self, target, columns })
    }

    /// Returns the result, if it has all records of so many files.
    pub(crate) fn finish(self, files: usize) -> Option<Restatement> {
        let found = self.found.into_inner().unwrap_or_else(PoisonError::into_inner).restatement;
        (!self.has_given_up.into_inner() && found.batches.len() == files).then_some(found)
    }

    pub(in super::super) fn give_up(&self) {
        self.has_given_up.store(true, Ordering::Relaxed);
    }
}

impl FileRestater<'_> {
    /// Begins a chunk. Returns `None` after giving up.
    pub(in super::super) fn chunk(&self) -> Option<ChunkRestater<'_>> {
        (!self.restater.has_given_up.load(Ordering::Relaxed)).then(|| ChunkRestater {
            file: self,
            encoder: RecordEncoder::new(&self.target),
            queue: self.restater.comparison.queue(),
            part: Part::default(),
            has_given_up: false,
        })
    }

    /// Adds the records of the next chunk.
    pub(in super::super) fn add(&self, part: &Part) {
        if lock(&self.restater.found).add(part).is_none() {
            self.restater.give_up();
        }
    }
}

impl Found {
    fn add(&mut self, part: &Part) -> Option<()> {
        let Restatement { unchanged, spool, batches, .. } = &mut self.restatement;
        let is_distinct = part.unchanged.iter().all(|row| self.stated.insert(*row) && unchanged.insert(*row))
            && part.replaced.iter().all(|row| self.stated.insert(*row));
        self.changes_left = self.changes_left.checked_sub(part.changes.records().count() as u64)?;
        let words = part.changes.write_to(&mut *lock(spool)).ok()?;
        batches.last_mut().expect("a file has begun").extend((words > 0).then_some(words));
        is_distinct.then_some(())
    }
}

impl<'t> ChunkRestater<'t> {
    #[inline]
    pub(in super::super) fn row(&mut self, line: u64, cells: &[Cell<'_>]) {
        let columns = &self.file.columns;
        self.add(line, |encoder| encoder.row(columns, cells));
    }

    #[inline]
    pub(in super::super) fn object(&mut self, line: u64, document: &Document<'_>) {
        self.add(line, |encoder| encoder.object(document));
    }

    pub(in super::super) fn finish(mut self) -> Part {
        self.queue.drain(&mut |line, record, stored| self.part.add(line, record, stored));
        self.part
    }

    #[inline]
    fn add(
        &mut self,
        line: u64,
        encode: impl for<'e> FnOnce(&'e mut RecordEncoder<'t>) -> Result<&'e [u64], Fault>,
    ) {
        if self.has_given_up {
            return;
        }
        if let Ok(record) = encode(&mut self.encoder) {
            self.queue.push(line, record, &mut |line, record, stored| self.part.add(line, record, stored));
        } else {
            self.has_given_up = true;
            self.file.restater.give_up();
        }
    }
}

impl Part {
    fn add(&mut self, line: u64, record: &[u64], stored: Stored) {
        match stored {
            Stored::Equal(row) => return self.unchanged.push(row),
            Stored::Other(row) => self.replaced.push(row),
            Stored::Nothing => {}
        }
        self.changes.keep(line, record);
    }
}
