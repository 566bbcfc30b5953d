//! Finds the records that can match, without a scan.

use hollowcast::state::{Row, Table};

use super::Operator;
use super::comparison::{Comparison, Operand};

/// Returns at most one record if the comparisons give all `fields` of the key.
pub(super) fn by_key<'s>(
    table: &'s Table,
    fields: &[String],
    comparisons: &[Comparison],
) -> Option<Vec<Row<'s>>> {
    let mut key = Vec::new();
    for (field, kind) in fields.iter().zip(table.keys().kinds()) {
        match operand(comparisons, field, Operator::Equal)? {
            Operand::Bits(bits) => key.extend(&bits.to_le_bytes()[..kind.width()?]),
            Operand::Bytes(bytes) => key.extend((bytes.len() as u32).to_le_bytes().iter().chain(bytes)),
            Operand::Null => return Some(Vec::new()),
        }
    }
    (!fields.is_empty()).then(|| Vec::from_iter(table.get_bytes(&key)))
}

/// Returns the value with which `operator` compares `field`.
fn operand<'c>(comparisons: &'c [Comparison], field: &str, operator: Operator) -> Option<&'c Operand> {
    let found = comparisons.iter().find(|known| known.field == field && known.operator == operator);
    found.map(|comparison| &comparison.operand)
}
