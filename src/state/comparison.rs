//! Compares a stream of records with the rows that have their keys.
//!
//! Rows lie in the order of a hash, and their texts and lists elsewhere, so a comparison mostly waits for memory. Records therefore wait in a queue,
//! until short loops can prefetch the rows and values of many. A prefetch for each record as it comes would wait for the translation of its address
//! alone.

use std::sync::OnceLock;

use arrayvec::ArrayVec;

use super::{RowId, State, Table};
use crate::identifiers::KeyHash;
use crate::schema::{Schema, StructIndex, TypeIndex};
use crate::wire::{
    CopyPlans, KeyPlan, StructReader, has_values_of, prefetch_struct, prefetch_value, row_equals,
};

/// The number of records in a queue.
const QUEUED: usize = 32;
/// A record with more words is not worth the copy into the queue.
const QUEUED_WORDS: usize = 1024;

/// Compares records with the rows of a type that has a key. Shared by all threads.
pub struct RowComparison<'t> {
    table: &'t Table,
    schema: &'t Schema,
    structure: StructIndex,
    /// Covers all types of the schema, and is rarely needed for flat records.
    plans: OnceLock<CopyPlans>,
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
    records: [Queued; QUEUED],
    /// The number of `records` that wait. The others only keep their buffers.
    len: usize,
    canonical: Vec<u64>,
}

#[derive(Default)]
struct Queued {
    line: u64,
    words: Vec<u64>,
    key: Vec<u8>,
    /// `None` without a valid key.
    hash: Option<KeyHash>,
}

impl<'t> RowComparison<'t> {
    /// Returns `None` if the type has no key, or no rows.
    #[must_use]
    pub fn new(state: &'t State, index: TypeIndex) -> Option<Self> {
        let (schema, table) = (state.schema(), state.table(&state.schema().record_type(index).name)?);
        (!table.is_empty() && !table.keys().is_keyless()).then(|| Self {
            table,
            schema,
            structure: schema.record_type(index).structure,
            plans: OnceLock::new(),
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
        ComparisonQueue { comparison: self, records, len: 0, canonical }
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
            let plans = self.plans.get_or_init(|| CopyPlans::new(self.schema));
            plans.copy(self.structure, root, canonical).is_ok() && row_equals(row.reader(), canonical)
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
        let queued = &mut self.records[self.len];
        queued.hash = comparison.key_of(record, &mut queued.key);
        queued.line = line;
        record.clone_into(&mut queued.words);
        self.len += 1;
        if self.len == QUEUED {
            self.drain(each);
        }
    }

    /// Passes the waiting records to `each`.
    pub fn drain(&mut self, each: &mut dyn FnMut(u64, &[u64], Stored)) {
        let (table, records) = (self.comparison.table, &self.records[..std::mem::take(&mut self.len)]);
        let rows = records.iter().filter_map(|queued| table.candidate(queued.hash?));
        let rows: ArrayVec<_, QUEUED> = rows.map(|row| row.reader()).collect();
        for row in &rows {
            prefetch_struct(*row);
        }
        // Field by field, because the values of one row mostly share a page.
        for index in 0..table.width.pointer_words {
            for row in &rows {
                prefetch_value(*row, index.into());
            }
        }
        for Queued { line, words, key, hash } in records {
            each(*line, words, self.comparison.compare(words, *hash, key, &mut self.canonical));
        }
    }
}
