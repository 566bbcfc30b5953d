//! Searches that combine several indexes of a type.

use std::ops::Bound::{self, Included};
use std::ops::RangeBounds;

use super::error::Problem;
use super::numbers::{Hit, Numbers};
use super::ordering::Order;
use super::term::{KeyRange, Term};
use super::words::words;
use super::{Index, IndexKind, IndexValue, SearchKey};
use crate::error::{Error, ErrorKind, Result};
use crate::state::typed::table_index;
use crate::state::{Row, State, Table};

pub(super) type Rows<'s> = Box<dyn Iterator<Item = Row<'s>> + Send + Sync + 's>;

/// Finds the records of one type that match all of its terms. Each term names an [index](super::IndexDefinition).
///
/// A record is returned once, and in no particular order without [`Search::order_by`]. Terms are combined by the
/// numbers of their rows, so a search reads hardly any record that it does not return. A wide range beside another term
/// still costs time for each of its rows.
///
/// `R` is the form of a record: a [`Row`] from [`State::search`], or a generated reader from
/// [`TypedTable::search`](crate::state::TypedTable::search). A call fails with `Invalid` if its index is not one of the
/// type, if it needs an order that the index lacks, or if a value does not fit its field.
///
/// ```no_run
/// use hollowcast::state::IndexDefinition;
///
/// # async fn example() -> hollowcast::Result<()> {
/// # let dataset = hollowcast::Dataset::open("./data/packages")?;
/// let consumer = hollowcast::Consumer::builder(&dataset)
///     .index(IndexDefinition::hash("maintainer", "Package", ["source.maintainer.name"]))
///     .index(IndexDefinition::sorted("text", "Package", ["summary:words"]))
///     .index(IndexDefinition::sorted("size", "Package", ["size", "id"]))
///     .start()
///     .await?;
/// let state = consumer.read();
/// let games = state.search("Package")?.any_of("maintainer", ["Ada", "Lin"])?.words("text", "chess eng")?;
/// println!("{} games", games.count());
/// let page: Vec<_> = games.order_by("size")?.reversed()?.after((4096, 17))?.rows()?.take(20).collect();
/// # Ok(())
/// # }
/// ```
#[must_use]
pub struct Search<'s, R = Row<'s>> {
    state: &'s State,
    table: &'s Table,
    terms: Vec<Term<'s>>,
    order: Option<Order<'s>>,
    read: fn(&'s State, Row<'s>) -> R,
}

impl State {
    /// Begins a search among the records of a type. Of a [partial](State::part) type, it covers only the part.
    ///
    /// # Errors
    /// `Invalid` if the version has no such type, or the type was not loaded.
    pub fn search(&self, type_name: &str) -> Result<Search<'_>> {
        Ok(Search::new(self, &self.tables[table_index(type_name, self)?], |_, row| row))
    }
}

impl<'s, R> Search<'s, R> {
    pub(in crate::state) fn new(
        state: &'s State,
        table: &'s Table,
        read: fn(&'s State, Row<'s>) -> R,
    ) -> Self {
        Self { state, table, terms: Vec::new(), order: None, read }
    }

    /// Keeps the records that [`Index::find`] finds for `key`.
    pub fn equal<'v>(self, index: &str, key: impl SearchKey<'v>) -> Result<Self> {
        let index = self.index(index)?;
        let pattern = index.pattern(&index.convert(key.index_values().as_ref(), false)?);
        Ok(self.with(Term::new(index, KeyRange::Equal(pattern))))
    }

    /// Keeps the records that [`Search::equal`] keeps for any of `keys`. Without keys, it keeps none.
    pub fn any_of<'v>(self, index: &str, keys: impl IntoIterator<Item: SearchKey<'v>>) -> Result<Self> {
        let (index, mut patterns) = (self.index(index)?, Vec::new());
        for key in keys {
            patterns.push(index.pattern(&index.convert(key.index_values().as_ref(), false)?));
        }
        Ok(self.with(Term::any_of(index, patterns)))
    }

    /// Keeps the records that [`Index::starting_with`] finds for `key`.
    pub fn starting_with<'v>(self, index: &str, key: impl SearchKey<'v>) -> Result<Self> {
        let index = self.index(index)?;
        index.expect_sorted()?;
        let (from, to) = index.beginning_bounds(&index.convert(key.index_values().as_ref(), true)?);
        Ok(self.with(Term::new(index, KeyRange::Between(Included(from), Included(to)))))
    }

    /// Keeps the records that [`Index::range`] finds between the ends of `range`.
    pub fn range<'v, K: SearchKey<'v>>(self, index: &str, range: impl RangeBounds<K>) -> Result<Self> {
        let index = self.index(index)?;
        index.expect_sorted()?;
        let bound = |bound: Bound<&K>| {
            let values = bound.map(SearchKey::index_values);
            index.bound(values.as_ref().map(AsRef::as_ref))
        };
        let (from, to) = (index.above_null(bound(range.start_bound())?), bound(range.end_bound())?);
        Ok(self.with(Term::new(index, KeyRange::Between(from, to))))
    }

    /// Keeps the records that have all words of `text` in an index on `FIELD:words`, in any letter case.
    ///
    /// In a sorted index, the last word is a prefix. A text without words keeps all records.
    pub fn words(mut self, index: &str, text: &str) -> Result<Self> {
        let found = self.index(index)?;
        if !found.has_words() {
            return Err(Problem::NoWords.of(index).into());
        }
        let mut words = words(text).peekable();
        while let Some(word) = words.next() {
            let is_prefix = words.peek().is_none() && found.definition.kind == IndexKind::Sorted;
            let word = IndexValue::Text(word);
            self = if is_prefix { self.starting_with(index, word)? } else { self.equal(index, word)? };
        }
        Ok(self)
    }

    /// Returns the records in the order of a sorted index, nulls first. It replaces an earlier order and its cursor.
    ///
    /// A record with a list comes at the first of its keys that the search meets. An index along a path lacks some
    /// records, so [`Search::rows`] fails unless the search also has a term on it.
    pub fn order_by(self, index: &str) -> Result<Self> {
        Ok(Self { order: Some(Order::new(self.index(index)?)?), ..self })
    }

    /// Lets the order descend. Fails before [`Search::order_by`].
    pub fn reversed(mut self) -> Result<Self> {
        self.order("reversed")?.is_reversed = true;
        Ok(self)
    }

    /// Begins behind `key`, which has the last record's value for each field of the ordering index.
    ///
    /// This cursor is valid in any version and on any host. It fails before [`Search::order_by`], and unless the index
    /// includes the primary key, because records with equal keys would be skipped.
    pub fn after<'v>(mut self, key: impl SearchKey<'v>) -> Result<Self> {
        self.order("after")?.begin_after(key.index_values().as_ref())?;
        Ok(self)
    }

    /// Returns the number of matches, whatever the order and the cursor are.
    #[must_use]
    pub fn count(&self) -> u64 {
        match &self.terms[..] {
            [] => self.table.len(),
            [term] => term.count(),
            terms => intersection(terms[0].index, numbers_of(terms)).count() as u64,
        }
    }

    /// Iterates over the matches. Taking only the first ones does not cost the time for all.
    pub fn rows(&self) -> Result<impl Iterator<Item = R> + Send + Sync + use<'s, R>> {
        let rows: Rows<'s> = match (&self.order, &self.terms[..]) {
            (Some(order), terms) => order.rows(terms)?,
            (None, []) => Box::new(self.table.rows()),
            (None, [term]) => Box::new(term.hits(None).map(|hit| hit.row)),
            (None, terms) => Box::new(intersection(terms[0].index, numbers_of(terms)).map(|hit| hit.row)),
        };
        let (state, read) = (self.state, self.read);
        Ok(rows.map(move |row| read(state, row)))
    }

    fn with(mut self, term: Term<'s>) -> Self {
        self.terms.push(term);
        self
    }

    fn index(&self, name: &str) -> Result<&'s Index> {
        let type_name = self.table.name();
        let own = self.state.indexes().iter().filter(|index| index.definition.type_name == type_name);
        own.clone().find(|index| index.definition.name == name).ok_or_else(|| {
            let known = own.map(|index| index.definition.name.clone()).collect();
            Problem::NotSearchable { type_name: type_name.to_owned(), known }.of(name).into()
        })
    }

    fn order(&mut self, call: &str) -> Result<&mut Order<'s>> {
        let message = || format!("`{call}` needs an order; first order the search by a sorted index");
        self.order.as_mut().ok_or_else(|| Error::new(ErrorKind::Invalid, message()))
    }
}

impl<R> Clone for Search<'_, R> {
    fn clone(&self) -> Self {
        Self { terms: self.terms.clone(), order: self.order.clone(), ..*self }
    }
}

impl<R> std::fmt::Debug for Search<'_, R> {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let indexes: Vec<_> = self.terms.iter().map(|term| &term.index.definition.name).collect();
        out.debug_struct("Search")
            .field("type", &self.table.name())
            .field("terms", &indexes)
            .finish_non_exhaustive()
    }
}

/// Returns the rows of each term, the largest set first.
pub(super) fn numbers_of<'s>(terms: &[Term<'s>]) -> Vec<Numbers<'s>> {
    let mut sets: Vec<_> = terms.iter().map(Term::numbers).collect();
    sets.sort_unstable_by_key(|set| std::cmp::Reverse(set.len()));
    sets
}

/// Tells whether all of `sets` have a row. The smallest is asked first, because it is the likeliest to say no.
pub(super) fn all_contain(sets: &mut [Numbers<'_>], number: u32) -> bool {
    sets.iter_mut().rev().all(|set| set.contains(number))
}

/// Walks the smallest of `sets`, and keeps the live rows that all others have. `index` is any index of their type.
fn intersection<'s>(index: &'s Index, mut sets: Vec<Numbers<'s>>) -> impl Iterator<Item = Hit<'s>> {
    let (smallest, index) = (sets.pop().expect("there are terms"), index.of_results());
    let common = smallest.into_numbers().filter(move |number| all_contain(&mut sets, *number));
    common.filter_map(move |number| index.hit(number))
}
