//! Names of fields, grouped by record type.

use std::collections::{BTreeMap, BTreeSet};

/// Names of fields by type, such as `{"Item": ["Item.price", "Item.Size.cm"]}`.
///
/// A name consists of the stored name of a struct, the groups within it, and the field as files call it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FieldsByType(pub BTreeMap<String, BTreeSet<String>>);

impl FieldsByType {
    /// Creates a list of one type.
    #[must_use]
    pub fn of_type(type_name: &str, fields: impl IntoIterator<Item = String>) -> Self {
        Self([(type_name.to_owned(), fields.into_iter().collect())].into())
    }

    /// Reads the result of [`FieldsByType::to_json`].
    #[must_use]
    pub fn from_json(text: &str) -> Option<Self> {
        serde_json::from_str(text).ok().map(Self)
    }

    /// Returns an object with a list of names for each type.
    #[must_use]
    pub fn to_json(&self) -> String {
        serde_json::json!(self.0).to_string()
    }

    /// Returns the fields of a type, if the type is listed.
    #[must_use]
    pub fn get(&self, type_name: &str) -> Option<&BTreeSet<String>> {
        self.0.get(type_name)
    }

    /// Tells whether a field of a type is listed.
    #[must_use]
    pub fn contains(&self, type_name: &str, field: &str) -> bool {
        self.get(type_name).is_some_and(|fields| fields.contains(field))
    }

    /// Lists a field of a type.
    pub fn insert(&mut self, type_name: &str, field: impl Into<String>) {
        self.0.entry(type_name.to_owned()).or_default().insert(field.into());
    }

    /// Adds the types and fields of `other`.
    pub fn merge(&mut self, other: Self) {
        for (type_name, fields) in other.0 {
            self.0.entry(type_name).or_default().extend(fields);
        }
    }

    /// Returns each field with its type.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().flat_map(|(name, fields)| fields.iter().map(move |field| (&name[..], &field[..])))
    }

    /// Returns the names of the fields, each once.
    #[must_use]
    pub fn names(&self) -> BTreeSet<&str> {
        self.iter().map(|(_, field)| field).collect()
    }

    /// Tells whether any field is listed.
    #[must_use]
    pub fn has_fields(&self) -> bool {
        self.iter().next().is_some()
    }

    /// Returns the fields that `other` lacks. Types without such a field are left out.
    #[must_use]
    pub fn without(&self, other: &Self) -> Self {
        self.iter().filter(|(type_name, field)| !other.contains(type_name, field)).collect()
    }
}

impl<'a> FromIterator<(&'a str, &'a str)> for FieldsByType {
    fn from_iter<I: IntoIterator<Item = (&'a str, &'a str)>>(fields: I) -> Self {
        let mut list = Self::default();
        fields.into_iter().for_each(|(type_name, field)| list.insert(type_name, field));
        list
    }
}

/// What a consumer demands of a field before it accepts a version.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Need {
    /// The version fills it.
    Values,
    /// The schema has it.
    Presence,
}

impl Need {
    /// Reads the word by which a program in another language names a need.
    #[must_use]
    pub fn parse(word: &str) -> Option<Self> {
        match word {
            "needed" => Some(Self::Values),
            "present" => Some(Self::Presence),
            _ => None,
        }
    }
}
