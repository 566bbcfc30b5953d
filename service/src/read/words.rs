//! Words that people search for.

use hollowcast::dynamic::{DynamicStruct, DynamicValue};
use hollowcast::internal::state::fold_case;
use hollowcast::internal::wire::{MAX_NESTING, StructReader};
use hollowcast::schema::{Schema, StructIndex, Type};

use super::ReadError;

/// The largest number of words in a search.
const MOST: usize = 32;

/// Words that must all occur in texts or enums of a record, in upper or lower case.
pub(super) struct Words(Vec<Word>);

struct Word {
    /// With its letter case folded, as in an index.
    text: String,
    /// The first byte in lower and upper case, if the word is ASCII.
    first: Option<[u8; 2]>,
}

impl Words {
    /// Splits a text into words.
    pub(super) fn new(text: &str) -> Result<Self, ReadError> {
        let words: Vec<Word> = text.split_whitespace().map(Word::new).collect();
        if words.len() > MOST {
            let found = words.len();
            return Err(ReadError::Invalid(format!(
                "expected at most {MOST} words to search for, found {found}"
            )));
        }
        Ok(Self(words))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether all words occur in a record. They can occur in different fields.
    pub(super) fn occur_in(&self, schema: &Schema, structure: StructIndex, record: StructReader<'_>) -> bool {
        let mut missing = (1_u64 << self.0.len()) - 1;
        let mut search = |text: &str| {
            for (index, word) in self.0.iter().enumerate() {
                if missing & (1 << index) != 0 && word.is_in(text) {
                    missing &= !(1 << index);
                }
            }
            missing == 0
        };
        let record = DynamicValue::Struct(DynamicStruct::new(schema, structure, record));
        any_text(record, MAX_NESTING, &mut search)
    }
}

impl Word {
    fn new(word: &str) -> Self {
        let text = fold_case(word).into_owned();
        let first = text.as_bytes()[0];
        Self { first: text.is_ascii().then_some([first, first.to_ascii_uppercase()]), text }
    }

    fn is_in(&self, text: &str) -> bool {
        let Some([lower, upper]) = self.first else { return fold_case(text).contains(&self.text) };
        let (text, word) = (text.as_bytes(), self.text.as_bytes());
        let Some(last) = text.len().checked_sub(word.len()) else { return false };
        let mut starts = memchr::memchr2_iter(lower, upper, &text[..=last]);
        starts.any(|start| text[start..][..word.len()].eq_ignore_ascii_case(word))
    }
}

/// Passes the texts of a value to `search` until it returns `true`. Damaged values have no texts.
fn any_text(value: DynamicValue<'_>, depth: u32, search: &mut impl FnMut(&str) -> bool) -> bool {
    let Some(depth) = depth.checked_sub(1) else { return false };
    match value {
        DynamicValue::Text(text) => search(text),
        DynamicValue::Enum(value) => value.name().is_some_and(search),
        DynamicValue::Struct(record) => {
            let fields = &record.definition().fields;
            let mut fields = fields.iter().filter(|field| field.value_type().is_none_or(can_have_text));
            fields.any(|field| record.value(field).is_ok_and(|value| any_text(value, depth, search)))
        }
        DynamicValue::List(list) if can_have_text(list.element_type()) => {
            list.iter().any(|value| value.is_ok_and(|value| any_text(value, depth, search)))
        }
        _ => false,
    }
}

/// Whether values of a type have to be searched. Most fields of many records are numbers.
fn can_have_text(value_type: &Type) -> bool {
    match value_type {
        Type::Text | Type::Enum(_) | Type::Struct(_) => true,
        Type::List(element) => can_have_text(element),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_found_in_upper_and_lower_case() {
        let is_in = |word: &str, text: &str| Word::new(word).is_in(text);
        for (word, text) in [
            ("main", "Frankfurt am Main"),
            ("FRANK", "frankfurt"),
            ("ü", "ZÜRICH"),
            ("k", "k"),
            ("ΟΔΟΣ", "ΟΔΟΣΤΡΩΜΑ"),
        ] {
            assert!(is_in(word, text), "{word} in {text}");
        }
        for (word, text) in [("mainz", "Frankfurt am Main"), ("a", ""), ("zurich", "Zürich"), ("ab", "a b")]
        {
            assert!(!is_in(word, text), "{word} in {text}");
        }
    }
}
