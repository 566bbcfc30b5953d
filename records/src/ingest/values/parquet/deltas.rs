//! The outline of a list of integers in the encoding `DELTA_BINARY_PACKED`. All functions return `None` for an incomplete one.

/// Returns the number of values that the list at the start of `bytes` claims.
pub(super) fn count(mut bytes: &[u8]) -> Option<u64> {
    let [_block, _parts, count] = numbers(&mut bytes)?;
    Some(count)
}

/// Returns the bytes behind the list at the start of `bytes`.
pub(super) fn after(mut bytes: &[u8]) -> Option<&[u8]> {
    let [block, parts, count, _first] = numbers(&mut bytes)?;
    let (values_in_part, mut left) = (block.checked_div(parts)?, count.saturating_sub(1));
    while left > 0 {
        let [_least_delta] = numbers(&mut bytes)?;
        for width in bytes.split_off(..usize::try_from(parts).ok()?)? {
            // The last block has widths for parts without values, but no bytes.
            if left > 0 {
                let bits = values_in_part.checked_mul(u64::from(*width))?;
                bytes = bytes.get(usize::try_from(bits / 8).ok()?..)?;
                left = left.saturating_sub(values_in_part);
            }
        }
    }
    Some(bytes)
}

/// Takes numbers of variable length from the start of `bytes`.
pub(super) fn numbers<const N: usize>(bytes: &mut &[u8]) -> Option<[u64; N]> {
    let mut numbers = [0; N];
    for number in &mut numbers {
        let last = bytes.iter().position(|byte| *byte < 0x80)?;
        *number = bytes.split_off(..=last)?.iter().rfold(0, |sum, byte| sum << 7 | u64::from(byte & 0x7f));
    }
    Some(numbers)
}
