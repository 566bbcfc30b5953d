//! Converts bytes to words.

use std::borrow::Cow;

/// Returns the whole words of `bytes`, without a copy if they are aligned.
pub(crate) fn words_of(bytes: &[u8]) -> Cow<'_, [u64]> {
    let whole = &bytes[..bytes.len() / 8 * 8];
    match bytemuck::try_cast_slice(whole) {
        Ok(words) => Cow::Borrowed(words),
        Err(_unaligned) => Cow::Owned(whole.as_chunks().0.iter().copied().map(u64::from_ne_bytes).collect()),
    }
}
