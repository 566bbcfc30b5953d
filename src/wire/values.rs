//! Prefetches the values of a row, and compares them with those of a record that is not canonical.

use super::StructReader;
use super::measure::without_zeros;
use super::pointer::{byte_list, distance, without_distance};
use crate::segment::prefetch;

const CACHE_LINE_WORDS: usize = 8;

/// Begins to load the data and the pointers of a struct.
#[inline(always)]
pub(crate) fn prefetch_struct(row: StructReader<'_>) {
    let words = usize::from(row.data_words()) + usize::from(row.pointer_words());
    let words = &row.segment()[row.start() as usize..][..words];
    if let (Some(first), Some(last)) = (words.first(), words.last()) {
        prefetch(first);
        prefetch(last);
    }
    for line in 1..words.len().div_ceil(CACHE_LINE_WORDS) {
        prefetch(&words[line * CACHE_LINE_WORDS]);
    }
}

/// Begins to load some rows, and then their values, so that the cache misses overlap.
#[inline]
pub(crate) fn prefetch_rows<'r>(rows: impl Iterator<Item = StructReader<'r>> + Clone) {
    rows.clone().for_each(prefetch_struct);
    rows.for_each(prefetch_values);
}

/// Begins to load a message, or the first kilobyte of a long one.
#[inline(always)]
pub(crate) fn prefetch_message(message: &[u64]) {
    let first = &message[..message.len().min(16 * CACHE_LINE_WORDS)];
    first.iter().step_by(CACHE_LINE_WORDS).chain(first.last()).for_each(prefetch);
}

/// Begins to load the first two cache lines of each value that a struct points to.
#[inline]
pub(crate) fn prefetch_values(row: StructReader<'_>) {
    (0..row.pointer_words()).for_each(|index| prefetch_value(row, index.into()));
}

/// Begins to load the first two cache lines of the value that pointer `index` of a struct leads to.
#[inline]
pub(crate) fn prefetch_value(row: StructReader<'_>, index: u32) {
    let Some(pointer) = row.pointer_section().get(index as usize) else { return };
    let start = (i64::from(row.pointer_at(index)) + 1 + distance(*pointer)) as usize;
    if let Some(value) = row.segment().get(start..).and_then(<[u64]>::first_chunk::<{ CACHE_LINE_WORDS + 1 }>)
    {
        prefetch(&value[0]);
        prefetch(&value[CACHE_LINE_WORDS]);
    }
}

/// Returns whether `record` has the same words of data and the same texts as `row`, wherever they lie. `None` if that is not enough to tell, because
/// they also point to structs or lists.
///
/// A record that differs only in bits that its canonical copy would clear counts as different.
#[inline]
pub(crate) fn has_values_of(row: StructReader<'_>, record: StructReader<'_>) -> Option<bool> {
    let (stored, stated) = (without_zeros(row.pointer_section()), without_zeros(record.pointer_section()));
    if stored.len() != stated.len()
        || !are_equal(without_zeros(row.data_section()), without_zeros(record.data_section()))
    {
        return Some(false);
    }
    for (index, (stored, stated)) in (0..).zip(stored.iter().zip(stated)) {
        if stored | stated == 0 {
            continue;
        }
        let (stored_words, _) = byte_list(row.segment(), row.pointer_at(index))?;
        let (stated_words, _) = byte_list(record.segment(), record.pointer_at(index))?;
        if without_distance(stored ^ stated) != 0 || !are_equal(stored_words, stated_words) {
            return Some(false);
        }
    }
    Some(true)
}

/// Most values have a few words, for which a call of `memcmp` takes longer.
#[inline]
pub(crate) fn are_equal(left: &[u64], right: &[u64]) -> bool {
    left.len() == right.len() && left.iter().zip(right).all(|(left, right)| left == right)
}
