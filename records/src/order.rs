//! The order of records by key.

use hollowcast::Result;
use hollowcast::internal::prelude::*;
use hollowcast::internal::wire::KeyKind;
use hollowcast::schema::Logical;
use hollowcast::state::{Row, Table};

/// Returns the sort key of a record: numbers and logical types sort by value and other texts by their bytes, field after field.
///
/// # Errors
/// `Corrupt` for a malformed record.
pub fn sort_key(table: &Table, row: Row<'_>) -> Result<Vec<u8>> {
    let mut key = Vec::new();
    row.with_key(|record| table.keys().write_bytes(record, &mut key))?;
    Ok(sortable(table.keys().kinds(), table.keys().logicals(), &key))
}

/// Converts key bytes so that they compare like the fields of the key.
fn sortable<'l>(
    kinds: &[KeyKind],
    mut labels: impl Iterator<Item = Option<&'l Logical>>,
    mut key: &[u8],
) -> Vec<u8> {
    let mut sortable = Vec::with_capacity(key.len() + 1);
    for kind in kinds {
        let label = labels.next().flatten();
        if let Some(width) = kind.width() {
            let (number, rest) = key.split_at(width);
            let signed = matches!(kind, KeyKind::Int8 | KeyKind::Int16 | KeyKind::Int32 | KeyKind::Int64);
            let start = sortable.len();
            sortable.extend(number.iter().rev());
            sortable[start] ^= if signed { 0x80 } else { 0 };
            key = rest;
        } else {
            let (length, rest) = key.split_at(4);
            let length = u32::from_le_bytes(length.try_into().expect("four bytes")) as usize;
            let (bytes, rest) = rest.split_at(length);
            // A zero byte is escaped, because two zero bytes end a text.
            for byte in &*label.map_or(bytes.into(), |label| label.sort_key(bytes)) {
                sortable.extend(if *byte == 0 { &[0, 1][..] } else { std::slice::from_ref(byte) });
            }
            sortable.extend([0, 0]);
            key = rest;
        }
    }
    if kinds.is_empty() { key.to_vec() } else { sortable }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sortable(kinds: &[KeyKind], key: &[u8]) -> Vec<u8> {
        super::sortable(kinds, std::iter::empty(), key)
    }

    fn counted(bytes: &[u8], out: &mut Vec<u8>) {
        out.extend((bytes.len() as u32).to_le_bytes());
        out.extend_from_slice(bytes);
    }

    #[test]
    fn sort_keys_compare_like_their_fields() {
        let text = |text: &str| {
            let mut bytes = Vec::new();
            counted(text.as_bytes(), &mut bytes);
            bytes
        };
        let texts = ["", "\0", "\0\0", "a", "a\0", "ab", "b", "é"].map(text);
        let sorted = texts.clone().map(|key| sortable(&[KeyKind::Text], &key));
        assert!(sorted.windows(2).all(|pair| pair[0] < pair[1]), "{sorted:?}");
        let numbers = [i32::MIN, -256, -1, 0, 1, 255, 256, i32::MAX];
        let sorted = numbers.map(|number| sortable(&[KeyKind::Int32], &number.to_le_bytes()));
        assert!(sorted.windows(2).all(|pair| pair[0] < pair[1]), "{sorted:?}");
        let pair = |first: &str, second: u32| [text(first), second.to_le_bytes().to_vec()].concat();
        let kinds = [KeyKind::Text, KeyKind::UInt32];
        assert!(sortable(&kinds, &pair("a", 9)) < sortable(&kinds, &pair("ab", 1)));
        assert!(sortable(&kinds, &pair("a", 256)) > sortable(&kinds, &pair("a", 255)));
    }
}
