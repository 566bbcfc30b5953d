//! Selects record types of a dataset (keeps semantics 22).

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use super::Schema;
use crate::part::Part;

/// Selects all record types of a dataset or some of them by name, whole or in part. Cheap to clone.
///
/// The dataset need not have the types yet.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TypeFilter {
    /// `None` selects all types.
    chosen: Option<Arc<BTreeSet<String>>>,
    /// The part that is held of the types with these names.
    partial: Option<(Part, Arc<BTreeSet<String>>)>,
}

impl TypeFilter {
    /// Selects all types, including those that are added later.
    #[must_use]
    pub fn all() -> Self {
        Self::default()
    }

    /// Selects the types with these names.
    #[must_use]
    pub fn only<N: AsRef<str>>(names: impl IntoIterator<Item = N>) -> Self {
        Self { chosen: Some(set_of(names)), partial: None }
    }

    /// Selects only `part` of the types with these names, and adds them to the selected ones. Replaces an earlier part.
    #[must_use]
    pub fn with_part<N: AsRef<str>>(self, part: Part, names: impl IntoIterator<Item = N>) -> Self {
        let names = set_of(names);
        let chosen = self.chosen.map(|chosen| set_of(chosen.union(&names)));
        Self { chosen, partial: (!names.is_empty()).then_some((part, names)) }
    }

    /// Returns the part of the partial types, if there are any.
    #[must_use]
    pub fn part(&self) -> Option<Part> {
        self.partial.as_ref().map(|(part, _)| *part)
    }

    /// Returns the part that is selected of the type called `name`; `None` unless the type is partial.
    #[must_use]
    pub fn part_of(&self, name: &str) -> Option<Part> {
        self.partial.as_ref().filter(|(_, names)| names.contains(name)).map(|(part, _)| *part)
    }

    /// Iterates over the names of the partial types, in order.
    pub fn partial_types(&self) -> impl Iterator<Item = &str> {
        self.partial.iter().flat_map(|(_, names)| names.iter()).map(String::as_str)
    }

    /// Tells whether all records of all types are selected.
    pub(crate) fn is_everything(&self) -> bool {
        self.chosen.is_none() && self.partial.is_none()
    }

    /// Returns whether the type called `name` is selected.
    #[must_use]
    pub fn has(&self, name: &str) -> bool {
        self.chosen.as_ref().is_none_or(|chosen| chosen.contains(name))
    }

    /// Returns the selected names in order; `None` if all types are selected.
    #[must_use]
    pub fn chosen(&self) -> Option<&BTreeSet<String>> {
        self.chosen.as_deref()
    }

    /// Returns the selected names that are no types of `schema`.
    pub(crate) fn unknown_to(&self, schema: &Schema) -> Vec<&String> {
        let named = self.chosen().or(self.partial.as_ref().map(|(_, names)| &**names));
        named.into_iter().flatten().filter(|name| schema.find_type(name).is_none()).collect()
    }
}

fn set_of<N: AsRef<str>>(names: impl IntoIterator<Item = N>) -> Arc<BTreeSet<String>> {
    Arc::new(names.into_iter().map(|name| name.as_ref().to_owned()).collect())
}

impl fmt::Display for TypeFilter {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.chosen {
            Some(chosen) => out.write_str(&chosen.iter().map(String::as_str).collect::<Vec<_>>().join(", ")),
            None => out.write_str("all types"),
        }?;
        let Some(part) = self.part() else { return Ok(()) };
        write!(out, " (part {part} of {})", self.partial_types().collect::<Vec<_>>().join(", "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_filter_has_the_types_that_it_names() {
        let some = TypeFilter::only(["Movie", "Actor"]);
        assert!(some.has("Movie") && some.has("Actor") && !some.has("movie") && !some.has(""));
        assert!(TypeFilter::all().has("Movie") && !TypeFilter::only(Vec::<String>::new()).has("Movie"));
        assert_eq!(some, TypeFilter::only(["Actor", "Movie", "Actor"]), "order and repetition do not count");
        assert_ne!(some, TypeFilter::all());
    }
}
