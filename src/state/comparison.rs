//! Compares a stream of records with the rows that have their keys.
//!
//! Rows lie in the order of a hash, and their texts and lists elsewhere, so a comparison waits for memory twice. A record therefore passes through a
//! short queue: its row is prefetched when it enters, the values of the row halfway, and both are compared when it leaves. Meanwhile the caller encodes
//! the next records.

use super::{Row, RowId, State, Table};
use crate::identifiers::KeyHash;
use crate::schema::{StructIndex, TypeIndex};
use crate::wire::{
    CopyPlans, KeyPlan, StructReader, has_values_of, prefetch_struct, prefetch_values, row_equals,
};

/// The number of records in a queue.
const QUEUED: usize = 8;
/// A record with more words is not worth the copy into the queue.
const QUEUED_WORDS: usize = 1024;

/// Compares records with the rows of a type that has a key. Shared by all threads.
pub struct RowComparison<'t> {
    table: &'t Table,
    structure: StructIndex,
    plans: CopyPlans,
}

/// What a table has for the key of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stored {
    /// A row that equals the record, which is therefore valid.
    Equal(RowId),
    /// A row that may differ.
    Other(RowId),
    /// No row, or the record has no valid key.
    Nothing,
}

/// The records of one thread that wait for their comparison.
pub struct ComparisonQueue<'c> {
    comparison: &'c RowComparison<'c>,
    records: [Queued<'c>; QUEUED],
    /// The numbers of records that have entered and left.
    entered: usize,
    left: usize,
    canonical: Vec<u64>,
}

#[derive(Default)]
struct Queued<'t> {
    line: u64,
    words: Vec<u64>,
    key: Vec<u8>,
    /// `None` without a valid key.
    hash: Option<KeyHash>,
    candidate: Option<Row<'t>>,
}

impl<'t> RowComparison<'t> {
    /// Returns `None` if the type has no key, or no rows.
    #[must_use]
    pub fn new(state: &'t State, index: TypeIndex) -> Option<Self> {
        let (schema, table) = (state.schema(), state.table(&state.schema().record_type(index).name)?);
        (!table.is_empty() && !table.keys().is_keyless()).then(|| Self {
            table,
            structure: schema.record_type(index).structure,
            plans: CopyPlans::new(schema),
        })
    }

    /// Returns the table with the rows.
    #[must_use]
    pub fn table(&self) -> &'t Table {
        self.table
    }

    /// Returns an empty queue.
    #[must_use]
    pub fn queue(&self) -> ComparisonQueue<'_> {
        let (records, canonical) = (Default::default(), Vec::new());
        ComparisonQueue { comparison: self, records, entered: 0, left: 0, canonical }
    }

    /// Replaces `key` by that of a record, and returns its hash.
    fn key_of(&self, record: &[u64], key: &mut Vec<u8>) -> Option<KeyHash> {
        key.clear();
        self.table.keys.write_bytes(StructReader::root(record).ok()?, key).ok()?;
        Some(KeyPlan::hash(self.table.seed, key))
    }

    fn compare(&self, record: &[u64], hash: Option<KeyHash>, key: &[u8], canonical: &mut Vec<u64>) -> Stored {
        let found = hash.and_then(|hash| self.table.locate(hash, key));
        let (Some((position, row)), Ok(root)) = (found, StructReader::root(record)) else {
            return Stored::Nothing;
        };
        let is_equal = has_values_of(row.reader(), root).unwrap_or_else(|| {
            canonical.clear();
            self.plans.copy(self.structure, root, canonical).is_ok() && row_equals(row.reader(), canonical)
        });
        if is_equal { Stored::Equal(RowId(position)) } else { Stored::Other(RowId(position)) }
    }
}

impl ComparisonQueue<'_> {
    /// Adds a message of a single segment, which need not be canonical. `each` receives the records that leave the queue, in order, with their lines.
    pub fn push(&mut self, line: u64, record: &[u64], each: &mut dyn FnMut(u64, &[u64], Stored)) {
        let comparison = self.comparison;
        if record.len() > QUEUED_WORDS {
            self.drain(each);
            let key = &mut self.records[0].key;
            let hash = comparison.key_of(record, key);
            return each(line, record, comparison.compare(record, hash, key, &mut self.canonical));
        }
        let queued = &mut self.records[self.entered % QUEUED];
        queued.hash = comparison.key_of(record, &mut queued.key);
        queued.candidate = queued.hash.and_then(|hash| comparison.table.candidate(hash));
        if let Some(row) = queued.candidate {
            prefetch_struct(row.reader());
        }
        queued.line = line;
        record.clone_into(&mut queued.words);
        self.entered += 1;
        if let Some(row) = self.records[(self.entered + QUEUED / 2) % QUEUED].candidate {
            prefetch_values(row.reader());
        }
        if self.entered - self.left == QUEUED {
            self.pop(each);
        }
    }

    /// Passes the remaining records to `each`.
    pub fn drain(&mut self, each: &mut dyn FnMut(u64, &[u64], Stored)) {
        while self.left < self.entered {
            self.pop(each);
        }
    }

    fn pop(&mut self, each: &mut dyn FnMut(u64, &[u64], Stored)) {
        let Queued { line, words, key, hash, .. } = &self.records[self.left % QUEUED];
        self.left += 1;
        each(*line, words, self.comparison.compare(words, *hash, key, &mut self.canonical));
    }
}
