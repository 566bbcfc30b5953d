//! Declares indexes, and walks one of them. Unlike a search, that finds a record once for each key that matches.

use std::ops;
use std::ops::Bound::{Excluded, Included, Unbounded};

use hollowcast::State;
use hollowcast::dynamic::KeyValue;
use hollowcast::internal::state::DeclaredIndex;
use hollowcast::schema::{Logical, Schema, TimeUnit};
use hollowcast::state::{Index, IndexError, IndexField, IndexValue, IntervalIndex, Row};
use pyo3::exceptions::PyTypeError;
use pyo3::prelude::*;

use crate::error::{Failure, Result};
use crate::key;
use crate::references::label_at;

type Key<'k> = &'k [IndexValue<'k>];

/// A `hollowcast.IndexDefinition`.
#[derive(FromPyObject)]
pub(crate) struct Definition {
    name: String,
    #[pyo3(attribute("type"))]
    type_name: String,
    fields: Vec<String>,
    kind: String,
    ignore_case: bool,
}

impl Definition {
    pub(crate) fn parse(&self) -> Result<DeclaredIndex> {
        let Self { name, type_name, fields, kind, ignore_case } = self;
        DeclaredIndex::parse(name, kind, type_name, fields, *ignore_case).map_err(Failure::of)
    }
}

/// A call of a method of `hollowcast.Index`: its name, its one or two keys, `reverse` and `limit`.
#[derive(FromPyObject)]
pub(crate) struct Question<'py>(String, Bound<'py, PyAny>, Bound<'py, PyAny>, bool, Option<usize>);

/// An index of any kind.
#[derive(Clone, Copy)]
pub(crate) enum Declared<'s> {
    Keys(&'s Index),
    Intervals(&'s IntervalIndex),
}

impl<'s> Declared<'s> {
    pub(crate) fn named(state: &'s State, name: &str) -> Result<Self> {
        let found =
            state.index(name).map(Self::Keys).or_else(|| state.interval_index(name).map(Self::Intervals));
        found.ok_or_else(|| {
            let keys = state.indexes().iter().map(|index| &index.definition().name[..]);
            let intervals = state.interval_indexes().iter().map(|index| index.definition().name());
            let known: Vec<_> = keys.chain(intervals).collect();
            Failure::invalid(format!(
                "there is no index {name}, only {known:?}: pass it to `open` in `indexes`"
            ))
        })
    }

    pub(crate) fn type_name(self) -> &'s str {
        match self {
            Self::Keys(index) => &index.definition().type_name,
            Self::Intervals(index) => index.definition().type_name(),
        }
    }

    /// Answers a question.
    pub(crate) fn rows(
        self,
        schema: &Schema,
        Question(method, key, end, is_reverse, limit): &Question<'_>,
    ) -> Result<Vec<Row<'s>>> {
        let (key, end) = (self.as_stored(schema, key)?, self.as_stored(schema, end)?);
        let (key, end, limit) = (values(&key)?, values(&end)?, limit.unwrap_or(usize::MAX));
        let directed = |rows: &mut dyn DoubleEndedIterator<Item = Row<'s>>| -> Vec<Row<'s>> {
            if *is_reverse { rows.rev().take(limit).collect() } else { rows.take(limit).collect() }
        };
        let rows: Result<_, IndexError> = match (self, &method[..], &key[..]) {
            (Self::Keys(index), "get", _) => index.get(&key).map(Vec::from_iter),
            (Self::Keys(index), "find", _) => index.find(&key).map(|rows| rows.take(limit).collect()),
            (Self::Keys(index), "starting_with", _) => {
                index.starting_with(&key).map(|mut rows| directed(&mut rows))
            }
            (Self::Keys(index), ..) => {
                let (from, to) = bounds(&key, &end);
                index.range(from, to).map(|mut rows| directed(&mut rows))
            }
            (Self::Intervals(index), "get", [equal @ .., value]) => {
                index.get_for(equal, *value).map(Vec::from_iter)
            }
            (Self::Intervals(index), "find", [equal @ .., value]) => {
                index.find_for(equal, *value).map(|rows| rows.take(limit).collect())
            }
            (Self::Intervals(index), ..) => {
                let name = index.definition().name();
                return Err(Failure::invalid(format!(
                    "index {name}: it has intervals; pass one value to `get` or `find`"
                )));
            }
        };
        rows.map_err(Failure::of)
    }

    /// Returns the values of a key, each in the form that its field stores. The library parses texts.
    pub(crate) fn as_stored<'py>(
        self,
        schema: &Schema,
        key: &Bound<'py, PyAny>,
    ) -> PyResult<Vec<Bound<'py, PyAny>>> {
        let (fields, mut values) = (self.fields(), key::fields(key));
        for (at, (value, field)) in values.iter_mut().zip(fields).enumerate() {
            if !key::may_need_conversion(value, field.value_type()) {
                continue;
            }
            let label = match label_at(schema, self.type_name(), field.name()) {
                Some(Logical::Network) if matches!(self, Self::Intervals(_)) && at + 1 == fields.len() => {
                    Some(&Logical::Ip)
                }
                label => label,
            };
            key::convert(value, schema, field.value_type(), label)?;
        }
        Ok(values)
    }

    /// Refuses a cursor whose date or time may differ from the stored one, since pages would repeat or skip records.
    pub(crate) fn check_cursor(
        self,
        schema: &Schema,
        given: &Bound<'_, PyAny>,
        stored: Key<'_>,
    ) -> Result<()> {
        let Self::Keys(index) = self else { return Ok(()) };
        for (at, (value, field)) in key::fields(given).iter().zip(index.fields()).enumerate() {
            if value.get_type().module()? != "datetime" {
                continue;
            }
            let has =
                |word| matches!(index.get(&[&stored[..at], &[IndexValue::Text(word)]].concat()), Ok(Some(_)));
            let lacked = match (label_at(schema, self.type_name(), field.name()), stored[at]) {
                (
                    Some(Logical::Timestamp { unit, .. } | Logical::Time(unit) | Logical::Duration(unit)),
                    _,
                ) if *unit == TimeUnit::Nanosecond => "nanoseconds",
                (_, IndexValue::Text(text))
                    if text.starts_with("9999-12-31") && has("infinity")
                        || text.starts_with("0001-01-01") && has("-infinity") =>
                {
                    "infinity"
                }
                _ => continue,
            };
            return Err(Failure::invalid(format!(
                "after: the field {} has {lacked}, which {value:?} cannot hold; annotate the field with `Any`, or read \
                 the records as dicts, and pass that value",
                field.name()
            )));
        }
        Ok(())
    }

    fn fields(self) -> &'s [IndexField] {
        match self {
            Self::Keys(index) => index.fields(),
            Self::Intervals(index) => index.fields(),
        }
    }
}

/// Returns the bounds of a range that leaves out its end. A bound without values is none.
pub(crate) fn bounds<'k>(start: Key<'k>, stop: Key<'k>) -> (ops::Bound<Key<'k>>, ops::Bound<Key<'k>>) {
    let start = if start.is_empty() { Unbounded } else { Included(start) };
    (start, if stop.is_empty() { Unbounded } else { Excluded(stop) })
}

pub(crate) fn values<'v>(objects: &'v [Bound<'_, PyAny>]) -> PyResult<Vec<IndexValue<'v>>> {
    let value = |object: &'v Bound<'_, PyAny>| match key::value_from_python(object) {
        Some(KeyValue::Bool(value)) => Ok(IndexValue::Bool(value)),
        Some(KeyValue::Integer(value)) => Ok(IndexValue::Int(value)),
        Some(KeyValue::Text(value)) => Ok(IndexValue::Text(value)),
        Some(KeyValue::Data(value)) => Ok(IndexValue::Data(value)),
        None if object.is_none() => Ok(IndexValue::Null),
        None => object.extract().map(IndexValue::Float).map_err(|_| {
            PyTypeError::new_err(format!(
                "{object:?} does not fit its field in the index; several values are a tuple"
            ))
        }),
    };
    objects.iter().map(value).collect()
}
