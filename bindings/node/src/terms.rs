//! The conditions of a `Search`.

use std::ops::Bound::{self, Excluded, Included, Unbounded};

use hollowcast::State;
use hollowcast::state::{IndexValue, Search};
use napi::Unknown;
use napi::bindgen_prelude::{Array, JsObjectValue};

use crate::failure::{Failure, Result};
use crate::keys::{Searched, Values};
use crate::values::argument;

type Key<'k> = &'k [IndexValue<'k>];

/// A call of a method of `Search`.
struct Term {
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
    fn new(term: Unknown<'_>) -> Result<Self> {
        let term = argument::<Array<'_>>(term)?;
        let keys = (2..term.len()).map(|at| Searched::new(term.get_element(at)?)).collect::<Result<_>>()?;
        Ok(Self { method: term.get_element(0)?, index: term.get_element(1)?, keys })
    }

    fn add_to<'s>(&self, search: Search<'s>) -> Result<Search<'s>> {
        let (index, keys) = (&self.index[..], self.keys.iter().map(Searched::values).collect::<Vec<_>>());
        Ok(match (&self.method[..], &keys[..]) {
            ("equal", [key]) => search.equal(index, &key[..]),
            ("anyOf", keys) => search.any_of(index, keys.iter().map(Values::as_slice)),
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
}

/// A bound without values is none.
pub(crate) fn bounds<'k>(from: Key<'k>, to: Key<'k>) -> (Bound<Key<'k>>, Bound<Key<'k>>) {
    (
        if from.is_empty() { Unbounded } else { Included(from) },
        if to.is_empty() { Unbounded } else { Excluded(to) },
    )
}
