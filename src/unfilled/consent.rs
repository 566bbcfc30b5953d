//! The fields that a person has named in an option.

use std::collections::BTreeSet;

use crate::schema::Schema;
use crate::schema::stored_fields::columns_of;

/// The variable with which an operator accepts a loss, because an old build of a producer cannot get an option.
pub(crate) const VARIABLE: &str = "HOLLOWCAST_ALLOW_MISSING";

/// Names such as `fax`, `Item=offers[].price` or `Item.fax`. Each stands for the fields within it, too.
#[derive(Clone, Debug, Default)]
pub struct FieldNames(Vec<String>);

impl FieldNames {
    /// Adds a name, or several with commas between them.
    fn add(&mut self, text: &str) {
        let text = text.replace("[]", "");
        // The name of a column may contain a comma itself.
        self.0.extend(text.split(',').map(str::trim).chain([&text[..]]).map(str::to_owned));
    }

    /// Tells whether a column of a type is named, or lies within one that is.
    pub(crate) fn covers(&self, type_name: &str, column: &str) -> bool {
        let column = column.replace("[]", "");
        self.0.iter().any(|name| {
            let own = name.strip_prefix(type_name).and_then(|rest| rest.strip_prefix('=')).unwrap_or(name);
            column.strip_prefix(own).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
        })
    }

    /// Returns the named fields of a type, under their names in manifests.
    pub(crate) fn fields(&self, schema: &Schema, type_name: &str) -> BTreeSet<String> {
        let columns = columns_of(schema, type_name, |_| true).into_iter();
        let named =
            columns.filter(|(column, it)| self.covers(type_name, column) || self.0.contains(&it.name));
        named.map(|(_, field)| field.name).collect()
    }
}

impl<T: AsRef<str>> Extend<T> for FieldNames {
    fn extend<I: IntoIterator<Item = T>>(&mut self, texts: I) {
        texts.into_iter().for_each(|text| self.add(text.as_ref()));
    }
}

/// The losses of fields that a person has accepted, as with `--allow-missing`.
#[derive(Clone, Debug, Default)]
pub struct AllowMissing {
    /// Whether the source may lack any field. That accepts neither a rename nor an emptied column.
    pub any_lacking: bool,
    /// Whether every field counts as named, as in the datasets of tests.
    names_all: bool,
    names: FieldNames,
}

impl AllowMissing {
    /// Joins the bare option with the `values` of the others.
    #[must_use]
    pub fn new(any_lacking: bool, values: &[String]) -> Self {
        let mut allowed = Self { any_lacking, ..Self::default() };
        values.iter().for_each(|value| allowed.add(value));
        allowed
    }

    /// Adds the value of an option: `true` for the bare one, `*`, or names.
    pub(crate) fn add(&mut self, value: &str) {
        match value {
            "false" => {}
            "true" => self.any_lacking = true,
            "*" => (self.any_lacking, self.names_all) = (true, true),
            names => self.names.add(names),
        }
    }

    /// Adds the value of `HOLLOWCAST_ALLOW_MISSING`.
    pub(crate) fn add_variable(&mut self) {
        let value = std::env::var(VARIABLE).unwrap_or_default();
        match value.to_lowercase().as_str() {
            "true" | "yes" | "on" | "1" => self.any_lacking = true,
            "false" | "no" | "off" | "0" | "" => {}
            _ => self.add(&value),
        }
    }

    pub(crate) fn merge(&mut self, other: Self) {
        self.any_lacking |= other.any_lacking;
        self.names_all |= other.names_all;
        self.names.0.extend(other.names.0);
    }

    /// Returns the fields of a type that may lose their values in any way, under their names in manifests.
    #[must_use]
    pub fn named_fields(&self, schema: &Schema, type_name: &str) -> BTreeSet<String> {
        match self.names_all {
            true => super::fields_of(schema, type_name).into_iter().map(|field| field.name).collect(),
            false => self.names.fields(schema, type_name),
        }
    }

    /// Tells whether a column is named. It need not have a field yet.
    #[must_use]
    pub fn names_column(&self, type_name: &str, column: &str) -> bool {
        self.names_all || self.names.covers(type_name, column)
    }

    /// Tells whether the source of a feed may lack a whole type.
    #[must_use]
    pub fn allows_type(&self, type_name: &str) -> bool {
        self.any_lacking || self.names.0.iter().any(|name| name == type_name)
    }
}
