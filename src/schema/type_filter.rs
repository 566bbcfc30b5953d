//! Selects record types of a dataset (keeps semantics 22).

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use super::Schema;

/// Selects all record types of a dataset or some of them by name. Cheap to clone.
///
/// The dataset need not have the types yet.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TypeFilter {
    /// `None` selects all types.
    chosen: Option<Arc<BTreeSet<String>>>,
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
        Self { chosen: Some(Arc::new(names.into_iter().map(|name| name.as_ref().to_owned()).collect())) }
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
        self.chosen().into_iter().flatten().filter(|name| schema.find_type(name).is_none()).collect()
    }
}

impl fmt::Display for TypeFilter {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.chosen {
            Some(chosen) => out.write_str(&chosen.iter().map(String::as_str).collect::<Vec<_>>().join(", ")),
            None => out.write_str("all types"),
        }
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
