//! The keys of an index as bytes whose order is that of their values. A key is its fields, one after the other.
//!
//! Readers in other languages depend on these bytes, which docs/internals/agent.md specifies.

use std::cmp::Ordering;

use super::IndexValue;
use crate::wire::KeyBytes;

/// The encoding of null. All other values begin with a larger byte.
const NULL: u8 = 0;
/// Precedes floats, and texts that are empty or begin with this byte or a lower one.
const PRESENT: u8 = 1;
/// The first byte of an integer is this one plus the number of its bytes, inverted for a negative integer.
const ZERO: u8 = 0x80;
/// Stands for a zero byte in a text that another field follows.
const ESCAPED_ZERO: [u8; 2] = [0, 1];
/// Ends a text that another field follows.
const END: [u8; 2] = [0, 0];

/// Passes the encoded value to `put`. `is_last` tells whether it belongs to the last field of the index.
#[inline]
pub(super) fn encode(value: IndexValue<'_>, is_last: bool, put: &mut impl FnMut(&[u8])) {
    encode_beginning(value, is_last, put);
    if !is_last && value.bytes().is_some() {
        put(&END);
    }
}

/// Encodes a value, but leaves out the end of a text.
#[inline]
fn encode_beginning(value: IndexValue<'_>, is_last: bool, put: &mut impl FnMut(&[u8])) {
    match value {
        IndexValue::Null => put(&[NULL]),
        IndexValue::Bool(value) => encode_integer(value.into(), put),
        IndexValue::Int(value) => encode_integer(value, put),
        IndexValue::Float(value) => encode_float(value, put),
        IndexValue::Text(text) => encode_bytes(text.as_bytes(), is_last, put),
        IndexValue::Data(data) => encode_bytes(data, is_last, put),
    }
}

fn encode_integer(value: i128, put: &mut impl FnMut(&[u8])) {
    let sign = value >> 127;
    let skipped = (value ^ sign).leading_zeros() as usize / 8;
    put(&[(ZERO + 16 - skipped as u8) ^ sign as u8]);
    put(&value.to_be_bytes()[skipped..]);
}

fn encode_float(value: f64, put: &mut impl FnMut(&[u8])) {
    let ordered = match value.partial_cmp(&0.0) {
        Some(Ordering::Less) => !value.to_bits(),
        Some(_) => value.to_bits() | 1 << 63,
        None => u64::MAX,
    };
    put(&[PRESENT]);
    put(&ordered.to_be_bytes());
}

fn encode_bytes(bytes: &[u8], is_last: bool, put: &mut impl FnMut(&[u8])) {
    if needs_mark(bytes) {
        put(&[PRESENT]);
    }
    if is_last {
        return put(bytes);
    }
    for (at, piece) in bytes.split(|byte| *byte == 0).enumerate() {
        if at > 0 {
            put(&ESCAPED_ZERO);
        }
        put(piece);
    }
}

#[inline(always)]
fn needs_mark(bytes: &[u8]) -> bool {
    bytes.first().is_none_or(|first| *first <= PRESENT)
}

/// Returns a whole key without copying it, if it is a single text that is its own encoding.
#[inline(always)]
pub(super) fn verbatim<'a>(values: &[IndexValue<'a>]) -> Option<&'a [u8]> {
    let [value] = values else { return None };
    value.bytes().filter(|bytes| !needs_mark(bytes))
}

/// The keys that a lookup asks for: a single key, or all keys with a prefix.
#[derive(Clone, Debug)]
pub(super) struct Pattern {
    bytes: KeyBytes,
    is_prefix: bool,
}

impl Pattern {
    /// Matches the keys whose leading fields have these values, in an index with `fields` fields.
    #[inline]
    pub(super) fn equal(values: &[IndexValue<'_>], fields: usize) -> Self {
        let mut pattern = Self { bytes: KeyBytes::default(), is_prefix: values.len() < fields };
        for (at, value) in values.iter().enumerate() {
            encode(*value, at + 1 == fields, &mut |bytes| pattern.bytes.push(bytes));
        }
        pattern
    }

    /// Is the same as [`Pattern::equal`], but a text in the last value may continue. An empty text there matches null as well.
    pub(super) fn beginning(values: &[IndexValue<'_>], fields: usize) -> Self {
        let mut pattern = Self::equal(&values[..values.len().saturating_sub(1)], fields);
        if let Some(last) = values.last().filter(|last| last.bytes() != Some(&[])) {
            encode_beginning(*last, values.len() == fields, &mut |bytes| pattern.bytes.push(bytes));
        }
        pattern
    }

    /// Returns the only key that matches, unless this is a prefix.
    pub(super) fn whole_key(&self) -> Option<&[u8]> {
        (!self.is_prefix).then(|| self.as_ref())
    }

    /// Tells whether `key` lies before, among or after the matching keys.
    #[inline]
    pub(super) fn locate(&self, key: &[u8]) -> Ordering {
        let compared = key.get(..self.as_ref().len()).filter(|_| self.is_prefix);
        compared.unwrap_or(key).cmp(self.as_ref())
    }
}

impl AsRef<[u8]> for Pattern {
    #[inline]
    fn as_ref(&self) -> &[u8] {
        self.bytes.as_ref()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXTS: [&[u8]; 11] =
        [b"", b"\0", b"\0\0", b"\0\x01", b"\x01", b"\x02", b"a", b"a\0", b"a\0b", b"ab", b"\xff"];

    fn key(values: &[IndexValue<'_>]) -> Vec<u8> {
        Pattern::equal(values, values.len()).as_ref().to_vec()
    }

    #[test]
    fn keys_have_the_order_of_their_values() {
        let integers = [i128::MIN, -65_537, -257, -256, -2, -1, 0, 1, 255, 256, u64::MAX.into(), i128::MAX];
        let floats = [f64::NEG_INFINITY, -2.0, -1e-310, 0.0, 1e-310, 2.0, f64::INFINITY, -f64::NAN];
        let (integers, floats) = (integers.map(IndexValue::Int), floats.map(IndexValue::Float));
        for ascending in [&integers[..], &floats, &TEXTS.map(IndexValue::Data)] {
            let values = [&[IndexValue::Null], ascending].concat();
            let pairs = values.iter().flat_map(|first| values.iter().map(|second| key(&[*first, *second])));
            assert!(pairs.is_sorted_by(|before, after| before < after), "{values:?}");
        }
        assert_eq!(key(&[(-0.0).into()]), key(&[0.0.into()]));
    }

    #[test]
    fn a_beginning_matches_the_texts_that_start_with_it() {
        for (prefix, text) in TEXTS.iter().flat_map(|prefix| TEXTS.map(|text| (*prefix, text))) {
            for values in [&[text.into()][..], &[text.into(), IndexValue::Null]] {
                let found = Pattern::beginning(&[prefix.into()], values.len()).locate(&key(values));
                assert_eq!(found.is_eq(), text.starts_with(prefix), "{prefix:?} {values:?}");
            }
        }
    }

    #[test]
    fn a_key_has_the_documented_bytes() {
        let values = [1994.into(), (-2).into(), IndexValue::Null, "a\0".into(), 1.0.into(), "b".into()];
        assert_eq!(key(&values), b"\x82\x07\xca\x7e\xfe\0a\0\x01\0\0\x01\xbf\xf0\0\0\0\0\0\0b");
    }
}
