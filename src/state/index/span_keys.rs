//! Reads the keys of the rows in a span, from their plain or their packed form.

use std::collections::HashSet;
use std::ops::Range;

use super::IndexValue;
use super::direct::DirectField;
use super::error::Problem;
use super::key::verbatim;
use super::plan::Plan;
use super::span::{Piece, Span};
use crate::format::sections::packed::{TextReader, UnpackedRow};
use crate::state::Table;
use crate::state::records::Records;
use crate::state::rows_fingerprint::ROWS_AHEAD;

/// The most rows by which the keys of a span are judged.
const SAMPLED_ROWS: u64 = 1 << 10;
/// Keys are nearly distinct if at most one of so many sampled ones repeats an earlier one.
const KEYS_PER_REPEAT: usize = 16;

/// The keys that a plan gives the rows of a span, also the dead ones: a run serves other states too.
#[derive(Clone, Copy)]
pub(super) struct SpanKeys<'a> {
    pub(super) plan: &'a Plan,
    pub(super) table: &'a Table,
    pub(super) span: &'a Span,
}

impl SpanKeys<'_> {
    /// Passes the keys of some rows to `push`, in order and with the numbers of their rows.
    #[inline]
    pub(super) fn read(&self, numbers: Range<u32>, mut push: impl FnMut(&[u8], u32)) -> Result<(), Problem> {
        let (mut reader, mut buffer) = (self.plan.key_reader(), UnpackedRow::default());
        for Piece { shard, records, rows, start } in self.span.pieces(self.table, numbers) {
            if let Some(texts) = self.text_reader(records) {
                texts.for_each(rows, |row, text| {
                    if let Some(key) = text.and_then(|text| verbatim(&[IndexValue::Data(text)])) {
                        push(key, start + row);
                        return Ok(());
                    }
                    reader.visit(records.row(row), |key, _| push(key, start + row))
                })?;
                continue;
            }
            let is_plain = records.packed().is_none();
            if is_plain {
                records.read_ahead();
            }
            for row in rows {
                if is_plain && let Some(ahead) = records.get(row + ROWS_AHEAD) {
                    self.plan.prefetch(ahead);
                }
                if shard.is_none_or(|shard| shard.populated(row)) {
                    let record = records.row(row).read_in_order(&self.plan.wanted, &mut buffer);
                    reader.visit_record(record, |key, _| push(key, start + row))?;
                }
            }
        }
        Ok(())
    }

    /// Tells whether hardly any key repeats in a sample. All processes take the same one.
    pub(super) fn are_nearly_distinct(&self) -> Result<bool, Problem> {
        let (mut reader, mut hashes, mut keys) = (self.plan.key_reader(), HashSet::new(), 0_usize);
        let rows = self.span.rows();
        let numbers = (0..rows).step_by(rows.div_ceil(SAMPLED_ROWS).max(1) as usize);
        for row in numbers.filter_map(|number| self.span.stored_row(self.table, number as u32)) {
            reader.visit(row, |key, _| {
                keys += 1;
                hashes.insert(self.plan.order.rank(key));
            })?;
        }
        Ok(KEYS_PER_REPEAT * (keys - hashes.len()) <= keys)
    }

    /// Returns a reader if the rows are packed, and their key is a single text.
    fn text_reader<'r>(&self, records: &'r Records) -> Option<TextReader<'r>> {
        let pointer = self.plan.direct.as_ref().and_then(DirectField::unconditional_text)?;
        records.packed()?.rows.text_reader(pointer as usize)
    }
}
