//! The types and fields that a program names.

use crate::schema::FieldsByType;

/// What a program has said that it reads.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NamedFields {
    /// The types and fields. A field within a struct comes with the fields that lead to it.
    pub fields: FieldsByType,
    /// Whether the program may read other fields too, for example because it has only named an index.
    pub is_partial: bool,
    /// The fields without whose values the consumer refuses a version.
    pub needed: FieldsByType,
    /// The fields that it only needs to be in the schema, such as those of its indexes. It also needs each listed type.
    /// An entry such as `:Float64 size.cm` demands a type of the field with that dotted name.
    pub present: FieldsByType,
}

impl NamedFields {
    /// Returns the entry of `present` that demands a type of a field.
    pub(crate) fn typed(path: &str, expected: &str) -> String {
        format!(":{} {path}", expected.replace(' ', ""))
    }

    /// Returns the type and the dotted name in such an entry.
    pub(super) fn split_typed(entry: &str) -> Option<(&str, &str)> {
        entry.strip_prefix(':')?.split_once(' ')
    }

    /// Leaves out fields until the JSON of all lists has at most `limit` bytes.
    pub(super) fn shortened(&self, limit: usize) -> Self {
        let [needed, present] = [&self.needed, &self.present].map(|list| shortened(list, limit / 4));
        let lists = [&needed, &present].into_iter().filter(|list| !list.0.is_empty());
        let fields = shortened(&self.fields, limit - lists.map(|list| list.to_json().len()).sum::<usize>());
        Self { is_partial: self.is_partial || fields != self.fields, fields, needed, present }
    }
}

fn shortened(fields: &FieldsByType, limit: usize) -> FieldsByType {
    let mut short = fields.clone();
    loop {
        let mut excess = short.to_json().len().saturating_sub(limit);
        if excess == 0 || short.0.is_empty() {
            return short;
        }
        while excess > 0
            && let Some(mut last) = short.0.last_entry()
        {
            let name = last.get_mut().pop_last().unwrap_or_else(|| last.remove_entry().0);
            excess = excess.saturating_sub(name.len() + r#""","#.len());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shortened_list_says_that_it_is_partial() {
        let fields = FieldsByType::of_type("Item", ["Item.a", "Item.b", "Item.c"].map(String::from));
        let named = NamedFields { fields, ..NamedFields::default() };
        assert_eq!(named.shortened(37), named);
        let short = named.shortened(36);
        assert_eq!(
            (&short.fields.to_json()[..], short.is_partial),
            (r#"{"Item":["Item.a","Item.b"]}"#, true)
        );
        assert!(named.shortened(0).fields.0.is_empty());
    }
}
