//! The conditions that JavaScript puts on indexes: one for an `Index`, or several for a `Search`.

use std::ops::Bound::{self, Excluded, Included, Unbounded};

use hollowcast::State;
use hollowcast::state::{IndexValue, Row, Search};
use napi::Unknown;
use napi::bindgen_prelude::{Array, JsObjectValue};

use crate::failure::{Failure, Result};
use crate::keys::Searched;
use crate::values::argument;

pub(crate) type Rows<'s> = Box<dyn Iterator<Item = Row<'s>> + 's>;

type Key<'k> = &'k [IndexValue<'k>];

/// A call of a method of `Search`.
pub(crate) struct Term {
    method: String,
    index: String,
    keys: Vec<Searched>,
}

/// Builds a search from an array of terms.
pub(crate) fn search<'s>(state: &'s State, type_name: &str, terms: Unknown<'_>) -> Result<Search<'s>> {
    let terms = argument::<Array<'_>>(terms)?;
    (0..terms.len())
        .try_fold(state.search(type_name)?, |search, at| Term::new(terms.get_element(at)?)?.add_to(search))
}

impl Term {
    /// Reads an array of the method, the index and the keys.
    pub(crate) fn new(term: Unknown<'_>) -> Result<Self> {
        let term = argument::<Array<'_>>(term)?;
        let keys = (2..term.len()).map(|at| Searched::new(term.get_element(at)?)).collect::<Result<_>>()?;
        Ok(Self { method: term.get_element(0)?, index: term.get_element(1)?, keys })
    }

    fn add_to<'s>(&self, search: Search<'s>) -> Result<Search<'s>> {
        let (index, keys) = (&self.index[..], self.keys.iter().map(Searched::values).collect::<Vec<_>>());
        Ok(match (&self.method[..], &keys[..]) {
            ("equal", [key]) => search.equal(index, &key[..]),
            ("anyOf", keys) => search.any_of(index, keys.iter().map(Vec::as_slice)),
            ("startingWith", [key]) => search.starting_with(index, &key[..]),
            ("range", [from, to]) => search.range::<Key<'_>>(index, bounds(from, to)),
            ("words", [key]) => match key[..] {
                [IndexValue::Text(text)] => search.words(index, text),
                _ => return Err(Failure::wrong_type("words needs a string")),
            },
            ("orderBy", []) => search.order_by(index),
            ("reversed", []) => search.reversed(),
            ("after", [key]) => search.after(&key[..]),
            (method, _) => return Err(Failure::internal(format!("there is no term {method}"))),
        }?)
    }

    /// Walks the index alone. Unlike a search, this finds a record once for each key that matches.
    pub(crate) fn rows<'s>(&self, state: &'s State, is_reverse: bool) -> Result<Rows<'s>> {
        let (name, mut keys) = (&self.index, self.keys.iter().map(Searched::values));
        let (key, end) = (keys.next().unwrap_or_default(), keys.next().unwrap_or_default());
        let Some(index) = state.index(name) else {
            let intervals = state.interval_index(name).filter(|_| self.method == "equal" && !is_reverse);
            let advice =
                || Failure::new("INVALID", format!("index {name}: it has intervals; call get or find"));
            let intervals = intervals.ok_or_else(advice)?;
            let (equal, point) = self.keys[0].point(intervals)?;
            // The iterator of the library cannot outlive the value.
            let rows: Vec<_> = intervals.find_for(&equal, point).map_err(Failure::of)?.collect();
            return Ok(Box::new(rows.into_iter()));
        };
        let between = |(from, to)| index.range(from, to).map(|rows| directed(rows, is_reverse));
        let rows = match (&self.method[..], key.last()) {
            ("range", _) => between(bounds(&key, &end)),
            ("equal", _) if !is_reverse => index.find(&key).map(|rows| Box::new(rows) as Rows<'s>),
            // Only ranges and prefixes have a direction. Other values than these are no prefix, but NaN is no bound.
            ("equal", Some(IndexValue::Text(_) | IndexValue::Data(_))) => {
                between((Included(&key[..]), Included(&key[..])))
            }
            _ => index.starting_with(&key).map(|rows| directed(rows, is_reverse)),
        };
        rows.map_err(Failure::of)
    }
}

/// A bound without values is none.
fn bounds<'k>(from: Key<'k>, to: Key<'k>) -> (Bound<Key<'k>>, Bound<Key<'k>>) {
    (
        if from.is_empty() { Unbounded } else { Included(from) },
        if to.is_empty() { Unbounded } else { Excluded(to) },
    )
}

fn directed<'s>(rows: impl DoubleEndedIterator<Item = Row<'s>> + 's, is_reverse: bool) -> Rows<'s> {
    if is_reverse { Box::new(rows.rev()) } else { Box::new(rows) }
}
