//! The declaration of an index.

use std::fmt;

use super::tracking::TrackedType;
use crate::schema::FieldsByType;

/// The most fields of an index. The values of a search stay on the stack.
pub(super) const MAX_FIELDS: usize = 8;

/// Declares an index for [`ConsumerBuilder::index`](crate::consumer::ConsumerBuilder::index).
///
/// A field is a dotted path through groups, structs and lists, such as `genres` or `cast.person`. The path of an optional group stands for its value.
///
/// In a hash or sorted index, a path may follow up to eight references, as in `source.maintainer.name`. All fields must
/// then lie behind the same references, and a record is not found while one of them is null or dangles. A name is
/// sought in the struct of a composite reference before its target.
///
/// `FIELD:words` as the only field gives a text a key for each of its words, for
/// [`Search::words`](super::Search::words).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IndexDefinition {
    /// The name by which the program asks for the index.
    pub name: String,
    /// The kind of the index.
    pub kind: IndexKind,
    /// The type of the records.
    pub type_name: String,
    /// The paths of one to eight fields, whose values make up a key.
    pub fields: Vec<String>,
}

/// The kind of an index.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum IndexKind {
    /// Finds the only record with a key. The consumer refuses a version in which two records have the same key, unless the key contains a null.
    Unique,
    /// Finds all records with a key.
    Hash,
    /// Finds records by key, by a range of keys or by the beginning of a key, in the order of their keys.
    Sorted,
}

impl IndexDefinition {
    /// Declares a [unique](IndexKind::Unique) index.
    #[must_use]
    pub fn unique(name: &str, type_name: &str, fields: impl IntoIterator<Item: AsRef<str>>) -> Self {
        Self { kind: IndexKind::Unique, ..Self::hash(name, type_name, fields) }
    }

    /// Declares a [hash](IndexKind::Hash) index.
    #[must_use]
    pub fn hash(name: &str, type_name: &str, fields: impl IntoIterator<Item: AsRef<str>>) -> Self {
        let fields = fields.into_iter().map(|field| field.as_ref().to_owned()).collect();
        Self { name: name.to_owned(), kind: IndexKind::Hash, type_name: type_name.to_owned(), fields }
    }

    /// Declares a [sorted](IndexKind::Sorted) index.
    #[must_use]
    pub fn sorted(name: &str, type_name: &str, fields: impl IntoIterator<Item: AsRef<str>>) -> Self {
        Self { kind: IndexKind::Sorted, ..Self::hash(name, type_name, fields) }
    }
}

/// Declares an index of intervals for [`ConsumerBuilder::interval_index`](crate::consumer::ConsumerBuilder::interval_index).
///
/// Fields are paths, as in an [`IndexDefinition`]. A record has an interval for each element of a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IntervalDefinition {
    pub(super) sorted: IndexDefinition,
    /// The number of leading fields that must be equal.
    equal: usize,
    excludes_start: bool,
    excludes_end: bool,
    ignores_case: bool,
}

impl IntervalDefinition {
    /// Declares intervals from the field `first` to the field `last`, which both belong to them. A null end is open.
    ///
    /// Both fields hold numbers, or texts with the same kind of [logical type](crate::schema::Logical), such as `ip` or `date`, or with none.
    #[must_use]
    pub fn between(name: &str, type_name: &str, first: &str, last: &str) -> Self {
        Self {
            sorted: IndexDefinition::sorted(name, type_name, [first, last]),
            ..Self::of(name, type_name, first)
        }
    }

    /// Declares intervals of one field. A `network` contains its addresses. Any other text is a prefix, and contains the texts that begin with it.
    #[must_use]
    pub fn of(name: &str, type_name: &str, field: &str) -> Self {
        let sorted = IndexDefinition::sorted(name, type_name, [field]);
        Self { sorted, equal: 0, excludes_start: false, excludes_end: false, ignores_case: false }
    }

    /// Adds fields that must be equal, such as the product and the currency of a price.
    ///
    /// [`IntervalIndex::get_for`](super::IntervalIndex::get_for) takes their values.
    #[must_use]
    pub fn per(mut self, fields: impl IntoIterator<Item: AsRef<str>>) -> Self {
        for field in fields {
            self.sorted.fields.insert(self.equal, field.as_ref().to_owned());
            self.equal += 1;
        }
        self
    }

    /// Excludes the value of the field `first` from the intervals, as in "over 2 kg, up to 5 kg".
    ///
    /// A network or prefix has no such field, so a consumer refuses to start with that combination.
    #[must_use]
    pub fn excluding_start(self) -> Self {
        Self { excludes_start: true, ..self }
    }

    /// Makes the intervals half-open: the value of the field `last` is the first one that no longer belongs to them.
    ///
    /// A network or prefix has no such field, so a consumer refuses to start with that combination.
    #[must_use]
    pub fn excluding_end(self) -> Self {
        Self { excludes_end: true, ..self }
    }

    /// Lets texts match in any letter case, as in [`ConsumerBuilder::index_ignoring_case`](crate::consumer::ConsumerBuilder::index_ignoring_case).
    #[must_use]
    pub fn ignoring_case(self) -> Self {
        Self { ignores_case: true, ..self }
    }

    /// Returns the name by which the program asks for the index.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.sorted.name
    }

    /// Returns the type of the records.
    #[must_use]
    pub fn type_name(&self) -> &str {
        &self.sorted.type_name
    }

    /// Returns the paths of the fields that must be equal, followed by those of the first and the last value, or of the network or prefix.
    #[must_use]
    pub fn fields(&self) -> &[String] {
        &self.sorted.fields
    }

    /// Returns the paths of the fields that must be equal.
    #[must_use]
    pub fn equal_fields(&self) -> &[String] {
        &self.sorted.fields[..self.equal]
    }

    /// Tells whether the intervals exclude their start.
    #[must_use]
    pub fn excludes_start(&self) -> bool {
        self.excludes_start
    }

    /// Tells whether the intervals exclude their end.
    #[must_use]
    pub fn excludes_end(&self) -> bool {
        self.excludes_end
    }

    /// Tells whether texts match in any letter case.
    #[must_use]
    pub fn ignores_case(&self) -> bool {
        self.ignores_case
    }
}

/// The indexes of a consumer.
#[derive(Debug, Default)]
pub(crate) struct Declarations {
    /// Each with whether it ignores letter case.
    pub(crate) indexes: Vec<(IndexDefinition, bool)>,
    pub(crate) intervals: Vec<IntervalDefinition>,
    pub(super) tracked: Vec<TrackedType>,
}

impl Declarations {
    /// Tracks the references of a type. The exclusions of several calls add up.
    pub(crate) fn track(&mut self, type_name: &str, excluded: Vec<String>) {
        match self.tracked.iter_mut().find(|tracked| tracked.type_name == type_name) {
            Some(tracked) => tracked.excluded.extend(excluded),
            None => self.tracked.push(TrackedType { type_name: type_name.to_owned(), excluded }),
        }
    }

    /// Returns the paths of all indexed fields.
    pub(crate) fn paths(&self) -> FieldsByType {
        let ordinary = self.indexes.iter().map(|(index, _)| index);
        let all = ordinary.chain(self.intervals.iter().map(|index| &index.sorted));
        all.flat_map(|index| index.fields.iter().map(|path| (&index.type_name[..], &path[..]))).collect()
    }
}

impl fmt::Display for IndexKind {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(match self {
            Self::Unique => "unique",
            Self::Hash => "hash",
            Self::Sorted => "sorted",
        })
    }
}
