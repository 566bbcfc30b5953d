//! Turns column names into names that Cap'n Proto allows.

use std::collections::{HashMap, HashSet};

use super::shape::{Member, ObjectShape};
use crate::schema::MemberDeclaration;
use crate::schema::names::BUILT_IN;

/// Further names that Cap'n Proto's compiler declares. A nested struct of the same name would hide them.
const PREDECLARED: [&str; 4] = ["AnyStruct", "AnyList", "Capability", "Object"];

/// Returns the field name for a column, which consists of ASCII letters and digits and begins with a small letter.
///
/// Symbols separate words, and each word except the first begins with a capital letter: `icao_code` becomes `icaoCode`, `ICAOCode` becomes
/// `icaoCode`. A letter beyond ASCII is replaced by its code point: `Straße` becomes `straUdfE`. `2024` becomes `n2024`. If the name has only
/// symbols, they are replaced by their code points: `%` becomes `u25`. The empty name becomes `empty`.
#[must_use]
pub fn field_name(column: &str) -> String {
    let mut words = words(column, char::is_alphanumeric);
    if words.is_empty() {
        words = self::words(column, |_| true);
    }
    let Some((first, others)) = words.split_first() else {
        return "empty".to_owned();
    };
    let mut name = uncapitalised(first);
    if name.starts_with(|first: char| first.is_ascii_digit()) {
        name.insert(0, 'n');
    }
    name.extend(others.iter().map(|word| capitalised(word)));
    name
}

/// Returns distinct names for new fields beside the `existing` ones: `id` and `_id` become `id` and `idAlt`, and `@id` then `idAlt2`.
///
/// No field may have the name that another one has in files, so a column that is a valid name keeps it.
pub(super) fn field_names(existing: &[MemberDeclaration], new: &ObjectShape) -> Vec<String> {
    let with_values = new.members().iter().filter(|member| !member.shape.is_void());
    let mut taken: HashSet<String> = with_values.map(|member| member.name.clone()).collect();
    let mut members: Vec<_> = existing.iter().collect();
    while let Some(member) = members.pop() {
        match member {
            MemberDeclaration::Field { name, original_name, .. }
            | MemberDeclaration::Group { name, original_name, .. } => {
                taken.extend(original_name.iter().chain([name]).cloned());
            }
            MemberDeclaration::Union { members: inner } => members.extend(inner),
        }
    }
    let mut tries: HashMap<String, u32> = HashMap::new();
    let name = |Member { name: column, shape }: &Member| {
        let plain = field_name(column);
        let (mut name, tries) = (plain.clone(), tries.entry(plain.clone()).or_default());
        while name != *column && !shape.is_void() && !taken.insert(name.clone()) {
            *tries += 1;
            name = if *tries == 1 { format!("{plain}Alt") } else { format!("{plain}Alt{tries}") };
        }
        name
    };
    new.members().iter().map(name).collect()
}

/// Returns the name for the struct of a field. `Value` is appended if the name is reserved or `taken`.
pub(crate) fn struct_name(field: &str, taken: impl Fn(&str) -> bool) -> String {
    let mut name = capitalised(field);
    while is_reserved(&name) || taken(&name) {
        name.push_str("Value");
    }
    name
}

/// Returns whether a record type can have this name.
pub(super) fn is_type_name(name: &str) -> bool {
    name.starts_with(|first: char| first.is_ascii_uppercase())
        && name.chars().all(|letter| letter.is_ascii_alphanumeric())
        && !is_reserved(name)
}

fn is_reserved(name: &str) -> bool {
    BUILT_IN.contains(&name) || PREDECLARED.contains(&name)
}

/// Splits a name into words of ASCII letters and digits. Characters beyond ASCII, and those for which `keep` returns `true`, become words with
/// their code points.
fn words(column: &str, keep: impl Fn(char) -> bool) -> Vec<String> {
    let mut words = Vec::new();
    let mut word = String::new();
    for letter in column.chars() {
        if letter.is_ascii_alphanumeric() {
            word.push(letter);
            continue;
        }
        words.push(std::mem::take(&mut word));
        if keep(letter) || !letter.is_ascii() {
            words.push(format!("u{:x}", u32::from(letter)));
        }
    }
    words.push(word);
    words.retain(|word| !word.is_empty());
    words
}

/// Turns the capitals at the beginning of a word into small letters. The last one is kept if it begins another word: `ICAOCode` becomes
/// `icaoCode`.
fn uncapitalised(word: &str) -> String {
    let capitals = word.bytes().take_while(u8::is_ascii_uppercase).count();
    let small = if capitals > 1 && word[capitals..].starts_with(|next: char| next.is_ascii_lowercase()) {
        capitals - 1
    } else {
        capitals
    };
    word[..small].to_ascii_lowercase() + &word[small..]
}

fn capitalised(word: &str) -> String {
    let mut letters = word.chars();
    letters.next().map(|first| first.to_ascii_uppercase()).into_iter().chain(letters).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_get_valid_names() {
        let cases = [
            ("icao", "icao"),
            ("icao_code", "icaoCode"),
            ("userId", "userId"),
            ("ICAO", "icao"),
            ("ICAOCode", "icaoCode"),
            ("Name", "name"),
            ("a-b.c d", "aBCD"),
            ("_id", "id"),
            ("2024", "n2024"),
            ("2nd place", "n2ndPlace"),
            ("Straße", "straUdfE"),
            ("名前", "u540dU524d"),
            ("%", "u25"),
            ("$ %", "u24U20U25"),
            ("", "empty"),
            ("A", "a"),
            ("x1Y", "x1Y"),
        ];
        for (column, expected) in cases {
            assert_eq!(field_name(column), expected, "{column}");
        }
    }

    #[test]
    fn structs_do_not_hide_built_in_types() {
        assert_eq!(struct_name("ratings", |_| false), "Ratings");
        assert_eq!(struct_name("text", |_| false), "TextValue");
        assert_eq!(struct_name("list", |name| name == "ListValue"), "ListValueValue");
        assert!(is_type_name("Airport2"));
        for refused in ["", "airport", "My_Type", "Text", "2A", "É"] {
            assert!(!is_type_name(refused), "{refused}");
        }
    }
}
