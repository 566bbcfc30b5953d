//! The position of a record in an order: bytes that compare as the records do, and depend on nothing but the record.
//!
//! A position has the record's [beginning](Sort::beginning), and then each field of the order. A field is 1 for null,
//! or 0 and its value: a rank in big-endian, or bytes that end with two zeros, and in which a 1 follows each zero. The
//! bits of the value are inverted in a descending field. A record without a key ends with its whole message.

use std::fmt::Write;

use hollowcast::internal::state::scan::Scale;
use hollowcast::internal::wire::StructReader;
use hollowcast::schema::Type;
use hollowcast::state::{IndexValue, Row, Table};

use super::{Sort, SortField, first_word};
use crate::filter::route::Value;
use crate::sort_key;

const PRESENT: u8 = 0;
const NULL: u8 = 1;
/// The room that a position begins with. Most need no more.
const USUAL_BYTES: usize = 64;

impl Sort {
    /// Returns a text that is equal for two orders only if their positions mean the same.
    pub(in crate::filter) fn name(&self) -> String {
        let mut text = String::new();
        for SortField { name, type_name, is_descending, .. } in &self.fields {
            write!(text, "{name:?} {type_name:?} {is_descending},").expect("a string grows");
        }
        text
    }

    /// Returns at most the first `most` bytes of the position of `row`. `record` has at least the fields of the order.
    pub(in crate::filter) fn position(
        &self,
        table: &Table,
        row: Row<'_>,
        record: StructReader<'_>,
        most: usize,
    ) -> Vec<u8> {
        let mut position = Vec::with_capacity(USUAL_BYTES);
        position.extend(self.beginning(record).to_be_bytes());
        for field in &self.fields {
            if position.len() < most {
                field.write(record, &mut position, most);
            }
        }
        if self.key_fields == 0 && position.len() < most {
            position.extend(sort_key(table, row).unwrap_or_default());
        }
        position.truncate(most);
        position.shrink_to(most.max(USUAL_BYTES));
        position
    }

    /// Tells whether a record comes after a position.
    #[inline]
    pub(in crate::filter) fn is_after(
        &self,
        table: &Table,
        row: Row<'_>,
        record: StructReader<'_>,
        position: &[u8],
    ) -> bool {
        let in_full = || self.position(table, row, record, position.len() + 1)[..].cmp(position);
        position.is_empty() || self.beginning(record).cmp(&first_word(position)).then_with(in_full).is_gt()
    }

    /// Returns the value of the most significant field in a position, with its text in `bytes`.
    ///
    /// Returns `None` for null, and for a text with a logical type, whose sort key does not tell its spelling.
    pub(in crate::filter) fn first_value<'b>(
        &self,
        position: &[u8],
        bytes: &'b mut Vec<u8>,
    ) -> Option<IndexValue<'b>> {
        let field = self.fields.first().filter(|field| field.label.is_none())?;
        let written = position.get(size_of::<u64>()..)?.strip_prefix(&[PRESENT])?;
        let mut written = written.iter().map(|byte| if field.is_descending { !byte } else { *byte });
        if matches!(field.value_type, Type::Text | Type::Data) {
            loop {
                let byte = written.next()?;
                if byte == 0 && written.next()? == 0 {
                    break;
                }
                bytes.push(byte);
            }
            return match field.value_type {
                Type::Text => str::from_utf8(bytes).ok().map(IndexValue::Text),
                _ => Some(IndexValue::Data(bytes)),
            };
        }
        bytes.extend(written.take(size_of::<u64>()));
        let (rank, scale) = (first_word(bytes), Scale::of(&field.value_type));
        Some(match field.value_type {
            Type::Bool => IndexValue::Bool(rank != 0),
            Type::Float32 | Type::Float64 => IndexValue::Float(scale.float(rank)),
            _ => IndexValue::Int(i128::from(rank) - i128::from(scale.sign)),
        })
    }
}

impl SortField {
    /// Appends this field to a position, of which only the first `most` bytes are needed.
    fn write(&self, record: StructReader<'_>, position: &mut Vec<u8>, most: usize) {
        let value = self.value(record);
        position.push(if value == Value::Null { NULL } else { PRESENT });
        let start = position.len();
        match value {
            Value::Null => {}
            Value::Rank(rank) => position.extend(rank.to_be_bytes()),
            Value::Bytes(bytes) => {
                let bytes = self.sort_key(bytes);
                for piece in bytes[..bytes.len().min(most)].split_inclusive(|byte| *byte == 0) {
                    position.extend_from_slice(piece);
                    position.extend(piece.ends_with(&[0]).then_some(1));
                }
                position.extend([0, 0]);
            }
        }
        if self.is_descending {
            position[start..].iter_mut().for_each(|byte| *byte = !*byte);
        }
    }
}
