//! JSON strings.

const LOW: u64 = u64::MAX / 255;
const HIGH: u64 = LOW << 7;

/// Returns the number of bytes before the first quote, backslash or control character: those that need no escape in a JSON string.
#[inline]
#[must_use]
pub fn plain_length(bytes: &[u8]) -> usize {
    let (words, _) = bytes.as_chunks::<8>();
    for (at, word) in words.iter().enumerate() {
        let special = special_bytes(u64::from_le_bytes(*word));
        if special != 0 {
            return at * 8 + (special.trailing_zeros() / 8) as usize;
        }
    }
    let rest = words.len() * 8;
    rest + bytes[rest..].iter().take_while(|byte| is_plain(**byte)).count()
}

/// Returns `text` as a JSON string.
pub(crate) fn quoted(text: &str) -> String {
    let mut out = Vec::new();
    write_text(text, &mut out);
    String::from_utf8(out).expect("JSON is text")
}

/// Appends `text` as a JSON string.
#[inline]
pub(crate) fn write_text(text: &str, out: &mut Vec<u8>) {
    out.push(b'"');
    let mut rest = text.as_bytes();
    loop {
        let plain = plain_length(rest);
        out.extend_from_slice(&rest[..plain]);
        let Some(special) = rest.get(plain) else { break };
        write_escape(*special, out);
        rest = &rest[plain + 1..];
    }
    out.push(b'"');
}

/// Appends the text of Cap'n Proto in `words` as a JSON string, if it is ASCII without escapes. Otherwise appends nothing, and returns false.
///
/// `length` is its number of bytes with the terminating zero, and ends within the last word.
#[inline(always)]
pub(crate) fn write_plain_text(words: &[u64], length: usize, out: &mut Vec<u8>) -> bool {
    let Some((last, full)) = words.split_last() else { return false };
    let (start, last_bytes) = (out.len(), (length - 1) % 8);
    let needs_care = |word: u64| special_bytes(word) | word & HIGH != 0;
    // Spaces stand in for the terminating zero and the padding.
    if last >> (8 * last_bytes) != 0 || needs_care(last | (LOW * 0x20) << (8 * last_bytes)) {
        return false;
    }
    out.push(b'"');
    for word in full {
        if needs_care(*word) {
            out.truncate(start);
            return false;
        }
        out.extend_from_slice(&word.to_le_bytes());
    }
    put_first(&(last | u64::from(b'"') << (8 * last_bytes)).to_le_bytes(), last_bytes + 1, out);
    true
}

/// Appends the first `length` of `bytes`. To append all and take some back needs neither a branch nor a call of `memcpy`.
#[inline(always)]
pub(crate) fn put_first<const N: usize>(bytes: &[u8; N], length: usize, out: &mut Vec<u8>) {
    let end = out.len() + length;
    out.extend_from_slice(bytes);
    out.truncate(end);
}

/// Sets the top bit of the lowest byte that needs an escape. Higher bits are undefined.
#[inline]
fn special_bytes(word: u64) -> u64 {
    let equals = |byte: u8| {
        let different = word ^ (LOW * u64::from(byte));
        different.wrapping_sub(LOW) & !different
    };
    let control = word.wrapping_sub(LOW * 0x20) & !word;
    (equals(b'"') | equals(b'\\') | control) & HIGH
}

#[inline]
fn is_plain(byte: u8) -> bool {
    byte >= 0x20 && byte != b'"' && byte != b'\\'
}

#[cold]
fn write_escape(special: u8, out: &mut Vec<u8>) {
    const DIGITS: &[u8; 16] = b"0123456789abcdef";
    let short = match special {
        b'"' | b'\\' => special,
        8 => b'b',
        9 => b't',
        10 => b'n',
        12 => b'f',
        13 => b'r',
        _ => {
            let digits = [DIGITS[usize::from(special >> 4)], DIGITS[usize::from(special & 15)]];
            out.extend_from_slice(b"\\u00");
            out.extend_from_slice(&digits);
            return;
        }
    };
    out.extend_from_slice(&[b'\\', short]);
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn written(text: &str) -> String {
        let mut out = Vec::new();
        write_text(text, &mut out);
        String::from_utf8(out).unwrap()
    }

    #[test]
    fn special_characters_are_escaped() {
        assert_eq!(written(""), "\"\"");
        assert_eq!(written("a\"b\\c/d"), r#""a\"b\\c/d""#);
        assert_eq!(written("\u{8}\t\n\u{c}\r\0\u{1f}\u{7f}é"), "\"\\b\\t\\n\\f\\r\\u0000\\u001f\u{7f}é\"");
        assert_eq!(written("0123456789\n0123456789"), r#""0123456789\n0123456789""#);
    }

    proptest! {
        #[test]
        fn exactly_the_plain_texts_are_written_by_words(text in "[ -~]{0,20}[\\x00\n\u{7f}é]?[a-z]{0,9}") {
            let mut words = vec![0_u64; text.len() / 8 + 1];
            bytemuck::cast_slice_mut(&mut words)[..text.len()].copy_from_slice(text.as_bytes());
            let is_plain = text.is_ascii() && text.bytes().all(is_plain);
            let mut out = b"[".to_vec();
            prop_assert_eq!(write_plain_text(&words, text.len() + 1, &mut out), is_plain);
            let expected = if is_plain { format!("[\"{text}\"") } else { "[".to_owned() };
            prop_assert_eq!(out, expected.into_bytes());
        }

        #[test]
        fn plain_bytes_are_counted_like_one_by_one(
            bytes in prop::collection::vec(prop_oneof![any::<u8>(), 0x1eu8..0x24, 0x5au8..0x5e, Just(b'a'), Just(0xa2)], 0..40)
        ) {
            prop_assert_eq!(plain_length(&bytes), bytes.iter().take_while(|byte| is_plain(**byte)).count());
        }
    }
}
