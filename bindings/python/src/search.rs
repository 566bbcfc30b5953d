//! Builds a search of the library from the terms of a `hollowcast.Search`.

use hollowcast::State;
use hollowcast::state::{IndexValue, Search};
use pyo3::prelude::*;
use pyo3::pybacked::PyBackedStr;

use crate::error::{Failure, Result};
use crate::indexes::{Declared, bounds, values};

/// A call of a method of `hollowcast.Search`: its name, the name of an index, and its keys.
#[derive(FromPyObject)]
pub(crate) struct Term<'py>(PyBackedStr, PyBackedStr, Vec<Bound<'py, PyAny>>);

pub(crate) fn build<'s>(state: &'s State, type_name: &str, terms: &[Term<'_>]) -> Result<Search<'s>> {
    terms.iter().try_fold(state.search(type_name)?, |search, term| term.add_to(state, search))
}

impl Term<'_> {
    fn add_to<'s>(&self, state: &'s State, search: Search<'s>) -> Result<Search<'s>> {
        let Self(method, name, keys) = self;
        let index = Declared::named(state, name)?;
        let stored =
            keys.iter().map(|key| index.as_stored(state.schema(), key)).collect::<PyResult<Vec<_>>>()?;
        let keys = stored.iter().map(|key| values(key)).collect::<PyResult<Vec<_>>>()?;
        let keys: Vec<&[IndexValue<'_>]> = keys.iter().map(Vec::as_slice).collect();
        Ok(match (&**method, &keys[..]) {
            ("equal", &[key]) => search.equal(name, key),
            ("any_of", keys) => search.any_of(name, keys.iter().copied()),
            ("starting_with", &[key]) => search.starting_with(name, key),
            ("range", &[start, stop]) => search.range::<&[IndexValue<'_>]>(name, bounds(start, stop)),
            ("words", [[IndexValue::Text(text)]]) => search.words(name, text),
            ("order_by", []) => search.order_by(name),
            ("reversed", []) => search.reversed(),
            ("after", &[key]) => {
                index.check_cursor(state.schema(), &self.2[0], key)?;
                search.after(key)
            }
            (method, _) => return Err(Failure::invalid(format!("{method}: the arguments do not fit"))),
        }?)
    }
}
