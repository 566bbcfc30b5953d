//! Remembers which records of a table have passed a test.

use std::sync::atomic::AtomicU8;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, OnceLock};

use super::typed::whole_table_index;
use super::{Position, Row, State, Table, TableMismatch};
use crate::wire::KeyPlan;

/// The number of rows whose verdicts are allocated together, when the first of them is tested.
const CHUNK_ROWS: usize = 4096;
const UNKNOWN: u8 = 0;
const FAILED: u8 = 1;
const PASSED: u8 = 2;

/// The results of one test for the records of a table, in a byte for each row. All threads share them.
///
/// Many references lead to the same record, and along lists of references their number grows exponentially.
#[derive(Debug)]
pub struct Verdicts {
    table: Arc<Table>,
    /// The number of each section's first row, if all rows are numbered through the base and then the overlay.
    first_rows: Vec<usize>,
    chunks: Vec<OnceLock<Box<[AtomicU8]>>>,
}

impl Verdicts {
    /// Begins without any verdict. Fails unless the state has all records of the type.
    pub fn new(state: &State, type_name: &str) -> Result<Self, TableMismatch> {
        let table = Arc::clone(&state.tables()[whole_table_index(type_name, state)?]);
        let (mut first_rows, mut rows) = (Vec::new(), table.base.slots() as usize);
        for length in table.overlay.section_rows() {
            first_rows.push(rows);
            rows += length as usize;
        }
        Ok(Self {
            table,
            first_rows,
            chunks: (0..rows.div_ceil(CHUNK_ROWS)).map(|_| OnceLock::new()).collect(),
        })
    }

    /// Tells whether there is a record with the bytes of this key that passes `test`, which must be the same in each
    /// call.
    pub fn passes<E>(&self, key: &[u8], test: impl FnOnce(Row<'_>) -> Result<bool, E>) -> Result<bool, E> {
        let locate = |key: &[u8]| self.table.locate(KeyPlan::hash(self.table.seed, key), key);
        let Some((position, row)) = locate(key).or_else(|| locate(&self.table.keys.respelled(key)?)) else {
            return Ok(false);
        };
        let number = match position {
            Position::Base(slot) => slot.0 as usize,
            Position::Overlay(at) => self.first_rows[at.section as usize] + at.row as usize,
        };
        let unknown = || (0..CHUNK_ROWS).map(|_| AtomicU8::new(UNKNOWN)).collect();
        let verdict = &self.chunks[number / CHUNK_ROWS].get_or_init(unknown)[number % CHUNK_ROWS];
        if verdict.load(Relaxed) == UNKNOWN {
            verdict.store(if test(row)? { PASSED } else { FAILED }, Relaxed);
        }
        Ok(verdict.load(Relaxed) == PASSED)
    }
}
