//! The words of a text, for an index on `FIELD:words`.

/// The first and the last code point of each range of separators, in ascending order.
///
/// They are the spaces, punctuation marks and symbols in common use. Views list them, so that all languages split a
/// text in the same way, whichever version of Unicode they know.
#[rustfmt::skip]
pub(super) const SEPARATORS: &[u32] = &[
    // ASCII and Latin-1, without letters and numbers.
    0x00, 0x2F,  0x3A, 0x40,  0x5B, 0x60,  0x7B, 0xA9,  0xAB, 0xB1,  0xB4, 0xB4,  0xB6, 0xB8,  0xBB, 0xBB,
    0xBF, 0xBF,  0xD7, 0xD7,  0xF7, 0xF7,
    // The punctuation of Greek, Armenian, Hebrew and Arabic.
    0x37E, 0x37E,  0x387, 0x387,  0x55D, 0x55D,  0x589, 0x58A,  0x5BE, 0x5BE,  0x5C3, 0x5C3,  0x60C, 0x60D,
    0x61B, 0x61F,  0x66A, 0x66D,  0x6D4, 0x6D4,
    // That of Indic scripts, Tibetan, Myanmar, Ethiopic and Khmer.
    0x964, 0x965,  0xF04, 0xF14,  0x104A, 0x104B,  0x1360, 0x1368,  0x17D4, 0x17D6,
    // General punctuation, currencies, signs such as ℃, № and ™, arrows, operators and shapes.
    0x2000, 0x206F,  0x20A0, 0x20CF,  0x2103, 0x2106,  0x2109, 0x2109,  0x2116, 0x2117,  0x2120, 0x2122,
    0x2190, 0x245F,  0x2500, 0x2775,  0x2794, 0x27FF,  0x2900, 0x2BFF,  0x2E00, 0x2E2E,
    // The punctuation of Chinese, Japanese and Korean. Letters such as 々 lie in the gaps.
    0x3000, 0x3004,  0x3008, 0x3020,  0x3030, 0x3030,  0x30FB, 0x30FB,
    // The selectors of emoji, small and wide forms, the byte order mark, and emoji.
    0xFE0E, 0xFE19,  0xFE30, 0xFE6F,  0xFEFF, 0xFF0F,  0xFF1A, 0xFF20,  0xFF3B, 0xFF40,  0xFF5B, 0xFF65,
    0xFFE0, 0xFFEE,  0x1F1E6, 0x1F1FF,  0x1F300, 0x1FAFF,
];

/// Iterates over the words of `text`, in their own letter case.
pub(super) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(is_separator).filter(|word| !word.is_empty())
}

fn is_separator(letter: char) -> bool {
    !letter.is_ascii_alphanumeric()
        && SEPARATORS.binary_search(&letter.into()).err().is_none_or(|at| at % 2 == 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_letter_or_number_separates_words() {
        assert!(SEPARATORS.is_sorted() && SEPARATORS.len().is_multiple_of(2));
        let wrong = ('\0'..=char::MAX).filter(|letter| is_separator(*letter) && letter.is_alphanumeric());
        assert_eq!(wrong.collect::<String>(), "");
    }

    #[test]
    fn the_punctuation_of_any_script_separates_words() {
        for (text, expected) in [
            ("¿Qué? «Non»", "Qué Non"),
            ("\u{FEFF}Acme® 10×20 5€ I❤\u{FE0F}NY🍕", "Acme 10 20 5 I NY"),
            ("佐々木（東京），ジョン・スミス", "佐々木 東京 ジョン スミス"),
            ("مرحبا، हिन्दी। cafe\u{301}", "مرحبا हिन्दी cafe\u{301}"),
        ] {
            assert_eq!(words(text).collect::<Vec<_>>().join(" "), expected);
        }
    }
}
