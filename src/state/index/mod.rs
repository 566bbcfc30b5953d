//! Secondary indexes (keeps semantics 28).
//!
//! An index is a list of runs: one over the base of its table, and a few over the changes sections. A run never changes, and the table's bits of
//! dead rows filter it, so a delta costs only the run for its own rows.

mod axis;
mod budget;
mod cells;
mod combined;
pub(crate) mod count;
mod counting;
pub(crate) mod declared;
mod definition;
mod direct;
mod error;
mod field;
mod floor;
mod fold;
mod indexer;
pub(crate) mod intervals;
mod key;
mod links;
mod merge;
mod numbers;
mod order;
mod ordering;
mod output;
mod overlaps;
mod path;
mod pieces;
mod plan;
mod references;
mod run;
mod scan;
mod search;
mod search_key;
mod shelf;
mod sort;
mod source;
mod span;
mod span_keys;
mod term;
#[cfg(test)]
mod tests;
mod text_ends;
mod tracking;
mod typed;
mod typed_intervals;
mod typed_key;
mod unique;
mod value;
mod view;
#[cfg(feature = "derive")]
mod wanted;
mod words;

use std::ops::Bound;
use std::sync::Arc;

pub use axis::Point;
pub use combined::Search;
pub use declared::{DeclaredIndex, EXCLUSIVE};
pub(crate) use definition::Declarations;
pub use definition::{IndexDefinition, IndexKind, IntervalDefinition};
pub use error::IndexError;
pub use field::IndexField;
pub use floor::Floor;
pub use fold::fold_case;
pub(crate) use indexer::Indexer;
pub use intervals::IntervalIndex;
pub use overlaps::Overlaps;
pub(super) use references::References;
pub use search_key::SearchKey;
pub(super) use span::Span;
pub use typed::{SortedIndex, TypedIndex};
pub use typed_intervals::TypedIntervalIndex;
pub use typed_key::IndexKey;
pub use value::IndexValue;
pub(crate) use view::REFERENCES;

use super::{Row, State, Table};
use crate::part::Part;
use count::Counts;
use error::Problem;
use key::Pattern;
use plan::Plan;
use run::Run;
use value::Values;

/// Finds the records of one state by the values of their fields, without generated code.
///
/// Searches take no lock and do not allocate, except for keys of more than 256 bytes. They fail if a value does not fit its field, or if they need an
/// order and the index is not sorted. With generated code, use a [`TypedIndex`].
///
/// A record has a key for each element of an indexed list, and is returned once for each distinct key that matches. Texts with a
/// [logical type](crate::schema::Logical) are found and ordered by value; a search for one of them may allocate.
///
/// An index along a [path](IndexDefinition) allocates, and returns each record once. A [`Search`] combines several
/// indexes.
///
/// ```no_run
/// use hollowcast::state::IndexDefinition;
///
/// # async fn example() -> hollowcast::Result<()> {
/// # let dataset = hollowcast::Dataset::open("./data/movies")?;
/// let by_genre = IndexDefinition::hash("by_genre", "Movie", ["genres"]);
/// let consumer = hollowcast::Consumer::builder(&dataset).index(by_genre).start().await?;
/// let state = consumer.read();
/// if let Some(by_genre) = state.index("by_genre") {
///     println!("{} westerns", by_genre.find(&["Western".into()])?.count());
/// }
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct Index {
    definition: IndexDefinition,
    plan: Plan,
    /// The table that the runs cover. That is where a path ends.
    table: Arc<Table>,
    runs: Vec<Run>,
    /// The reference indexes that lead from `table` back to the declared type.
    via: Vec<Arc<Index>>,
    counts: Counts,
}

impl State {
    /// Returns the indexes of the consumer, in the order of their declarations. [Those of intervals](State::interval_indexes) are not among them.
    #[inline]
    #[must_use]
    pub fn indexes(&self) -> &[Index] {
        &self.indexes
    }

    /// Returns the index `name`, or `None` if the consumer has not declared it.
    #[must_use]
    pub fn index(&self, name: &str) -> Option<&Index> {
        self.indexes.iter().find(|index| index.definition.name == name)
    }
}

impl Index {
    /// Returns the part that this index covers, or `None` if its type is loaded whole.
    #[must_use]
    pub fn part(&self) -> Option<Part> {
        self.of_results().table.part()
    }

    /// Returns the declaration of this index.
    #[must_use]
    pub fn definition(&self) -> &IndexDefinition {
        &self.definition
    }

    /// Tells whether the index was declared to [ignore letter case](crate::consumer::ConsumerBuilder::index_ignoring_case).
    #[must_use]
    pub fn ignores_case(&self) -> bool {
        self.plan.ignores_case
    }

    /// Tells whether the fields lie behind references, in records of another type or in other records.
    #[inline]
    #[must_use]
    pub fn follows_references(&self) -> bool {
        !self.via.is_empty()
    }

    /// Tells whether the index is on `FIELD:words`.
    #[must_use]
    pub fn has_words(&self) -> bool {
        self.fields().iter().any(|field| field.has_words)
    }

    /// Returns the fields that make up a key.
    #[inline]
    #[must_use]
    pub fn fields(&self) -> &[IndexField] {
        &self.plan.fields
    }

    /// Returns the size of the index in bytes, mapped or on the heap. Indexes along the same references share some of
    /// them.
    #[must_use]
    pub fn memory_bytes(&self) -> u64 {
        self.run_bytes() + self.via.iter().map(|index| index.run_bytes()).sum::<u64>()
    }

    pub(in crate::state) fn run_bytes(&self) -> u64 {
        self.runs.iter().map(|run| run.buckets.bytes()).sum()
    }

    /// Returns the index whose table has the records that this one finds.
    fn of_results(&self) -> &Self {
        self.via.last().map_or(self, |index| &**index)
    }

    /// Returns the first record that [`Index::find`] would return.
    pub fn get(&self, values: &[IndexValue<'_>]) -> Result<Option<Row<'_>>, IndexError> {
        Ok(self.first_equal(&self.convert(values, false)?))
    }

    /// Finds the records whose fields have these values, in no particular order. A sorted index needs only the values of its leading fields.
    pub fn find<'s>(
        &'s self,
        values: &[IndexValue<'_>],
    ) -> Result<impl Iterator<Item = Row<'s>> + use<'s>, IndexError> {
        Ok(self.equal(&self.convert(values, false)?))
    }

    /// Finds the records between two bounds, in ascending order.
    ///
    /// A bound with fewer values than fields stands for all keys that begin with them. Without a lower bound, nulls in the first field are skipped.
    pub fn range<'s>(
        &'s self,
        from: Bound<&[IndexValue<'_>]>,
        to: Bound<&[IndexValue<'_>]>,
    ) -> Result<impl DoubleEndedIterator<Item = Row<'s>> + use<'s>, IndexError> {
        self.expect_sorted()?;
        Ok(self.between(self.bound(from)?, self.bound(to)?))
    }

    /// Finds the records whose leading fields have these values, in ascending order. A text or data in the last value is a prefix.
    pub fn starting_with<'s>(
        &'s self,
        values: &[IndexValue<'_>],
    ) -> Result<impl DoubleEndedIterator<Item = Row<'s>> + use<'s>, IndexError> {
        self.expect_sorted()?;
        Ok(self.beginning(&self.convert(values, true)?))
    }

    /// Iterates over all records in ascending order, nulls first.
    pub fn rows(&self) -> Result<impl DoubleEndedIterator<Item = Row<'_>>, IndexError> {
        self.starting_with(&[])
    }

    fn bound(&self, bound: Bound<&[IndexValue<'_>]>) -> Result<Bound<Pattern>, IndexError> {
        let (Bound::Included(values) | Bound::Excluded(values)) = bound else { return Ok(Bound::Unbounded) };
        let values = self.convert(values, false)?;
        if values.iter().any(|value| matches!(value, IndexValue::Float(number) if number.is_nan())) {
            return Err(Problem::NanBound.of(&self.definition.name));
        }
        Ok(bound.map(|_| self.pattern(&values)))
    }

    /// Converts values to the types of the fields.
    fn convert<'v>(&self, values: &[IndexValue<'v>], is_prefix: bool) -> Result<Values<'v>, IndexError> {
        let pairs = self.fields().iter().zip(values);
        let converted = match self.accepts(values.len()) {
            true => pairs.map(|(field, value)| field.convert(&self.plan.schema, *value, is_prefix)).collect(),
            false => Err(Problem::Values { fields: self.plan.fields_text(), found: values.len() }),
        };
        converted.map_err(|problem| problem.of(&self.definition.name))
    }

    /// Tells whether a search can have this number of values.
    fn accepts(&self, values: usize) -> bool {
        values == self.fields().len()
            || values < self.fields().len() && self.definition.kind == IndexKind::Sorted
    }

    fn expect_sorted(&self) -> Result<(), IndexError> {
        match self.definition.kind {
            IndexKind::Sorted => Ok(()),
            IndexKind::Unique | IndexKind::Hash => Err(Problem::NotSorted.of(&self.definition.name)),
        }
    }
}

/// Methods of [`Index`] that only Hollowcast's own crates use.
pub trait IndexInternals {
    /// Returns the number of runs that a search may visit.
    #[must_use]
    fn run_count(&self) -> usize;
}

impl IndexInternals for Index {
    fn run_count(&self) -> usize {
        self.runs.len()
    }
}
