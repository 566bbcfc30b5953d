//! Reads the records of one version.

use std::sync::Arc;

use hollowcast::Part;
use hollowcast::consumer::StateChange;
use hollowcast::internal::format::Tags;
use hollowcast::internal::prelude::*;
use hollowcast::internal::unfilled;
use hollowcast::schema::{Type, TypeIndex};
use hollowcast::state::{Row, Table};
use hollowcast_records::export::Exporter;
use hollowcast_records::filter::{Condition, Found, Query};
use pyo3::exceptions::PyTypeError;
use pyo3::prelude::*;
use rayon::prelude::*;

use crate::acceptance::is_unfilled;
use crate::error::{Failure, Result};
use crate::fork::Reading;
use crate::indexes::{Declared, Question};
use crate::references::{self, Reference};
use crate::search::{self, Term};
use crate::selection::{CompiledSelection, RecordMaker, Selection, positions, structure_of};
use crate::stream::Batches;
use crate::threads::compute;
use crate::{derived, key};

/// The number of records in a batch of Arrow.
const BATCH_RECORDS: usize = 1 << 15;
/// A filter tests up to this many candidates on the calling thread, which keeps the global interpreter lock.
const FEW_CANDIDATES: usize = 256;

type Objects<'py> = Vec<Bound<'py, PyAny>>;

/// The arguments of `Table.find`.
#[derive(FromPyObject)]
#[pyo3(from_item_all)]
struct Find {
    filters: Vec<String>,
    select: Vec<String>,
    sort: Vec<String>,
    limit: Option<usize>,
}

/// The methods take the name of a type.
#[pyclass(frozen, module = "hollowcast._native")]
pub(crate) struct State {
    pub(crate) state: Arc<hollowcast::State>,
    reading: Arc<Reading>,
}

#[pymethods]
impl State {
    fn version(&self) -> u64 {
        self.state.version().0
    }

    fn tags(&self) -> &Tags {
        self.state.tags()
    }

    fn unfilled_fields(&self) -> Vec<String> {
        self.state.unfilled_fields()
    }

    fn derived(&self, py: Python<'_>) -> Option<Py<PyAny>> {
        derived::value_of(py, &self.state)
    }

    /// Describes the schema as JSON.
    fn schema(&self) -> String {
        crate::description::describe(self.state.schema())
    }

    /// Returns a number that differs for any two schemas that are in memory.
    fn schema_id(&self) -> usize {
        Arc::as_ptr(self.state.schema()).addr()
    }

    fn types(&self) -> Vec<&str> {
        self.state.tables().iter().map(|table| table.name()).collect()
    }

    fn key(&self, name: &str) -> Result<Vec<String>> {
        Ok(self.state.schema().key_names(self.index(name)?))
    }

    /// Returns the stored type of the field with a dotted name, and its logical type or "".
    fn field_type(&self, name: &str, path: &str) -> Result<Option<(String, String)>> {
        let schema = self.state.schema();
        Ok(unfilled::field_type(schema, schema.record_type(self.index(name)?).structure, path))
    }

    /// Tells whether a text names the type of the field with a dotted name.
    fn has_field_type(&self, name: &str, path: &str, text: &str) -> Result<bool> {
        let found = self.field_type(name, path)?;
        Ok(found.is_some_and(|(stored, label)| unfilled::names_type(text, &stored, &label)))
    }

    fn part(&self, name: &str) -> Result<Option<(u32, u32)>> {
        Ok(self.table(name)?.part().map(|part| (part.index(), part.count())))
    }

    fn part_of(&self, name: &str, key: &Bound<'_, PyAny>, count: u32) -> Result<u32> {
        Part::new(0, count)?;
        let fields = self.stored_key(name, key)?;
        match key::values_from_python(&fields).map(|values| self.state.part_of(name, &values, count)) {
            Some(Ok(part)) => Ok(part.index()),
            _ => self.refuse_key(name, key),
        }
    }

    /// Describes the reference with a dotted name, in the records of a selection.
    fn reference(
        &self,
        py: Python<'_>,
        name: &str,
        path: &str,
        selection: Option<&Selection>,
    ) -> Result<Reference<'_>> {
        let schema = self.state.schema();
        let (target, mut steps, parts) =
            references::describe(schema, schema.record_type(self.index(name)?), path)?;
        // Even a null reference fails without its type.
        self.table(target)?;
        if let Some(selection) = selection.filter(|_| steps[0].may_be_absent) {
            let selected = selection.compiled(py, &self.reading.dicts, &self.state, self.table(name)?)?;
            steps[0].may_be_absent = selected.fields.iter().any(|field| field == steps[0].name);
        }
        Ok((target, steps, parts))
    }

    /// Fails if the type lacks a selected field.
    fn check_selection(&self, py: Python<'_>, name: &str, selection: &Selection) -> Result<()> {
        self.maker(py, self.table(name)?, Some(selection)).map(drop)
    }

    pub(crate) fn get<'py>(
        &self,
        name: &str,
        key: &Bound<'py, PyAny>,
        selection: Option<&Selection>,
    ) -> Result<Option<Bound<'py, PyAny>>> {
        let table = self.table(name)?;
        self.record(table, key, &self.maker(key.py(), table, selection)?)
    }

    fn get_many<'py>(
        &self,
        py: Python<'py>,
        name: &str,
        keys: Objects<'py>,
        selection: Option<&Selection>,
    ) -> Result<Vec<Option<Bound<'py, PyAny>>>> {
        let table = self.table(name)?;
        let maker = self.maker(py, table, selection)?;
        let encode = |key| key::with_bytes(key, self.state.schema(), table, <[u8]>::to_vec);
        // Single lookups convert keys, and name the wrong one.
        let Some(encoded) = keys.iter().map(encode).collect::<Option<Vec<Vec<u8>>>>() else {
            return keys.iter().map(|key| self.record(table, key, &maker)).collect();
        };
        let is_miss_final = table.part().is_none() && !self.reading.dicts.has_spelled_keys;
        let mut records = Vec::with_capacity(keys.len());
        table.read_by_keys(&encoded, maker.wanted(), |found| -> Result<()> {
            py.check_signals()?;
            let at = records.len();
            records.push(match found {
                Some(record) => Some(maker.make(py, record)?),
                None if is_miss_final => None,
                None => self.record(table, &keys[at], &maker)?,
            });
            Ok(())
        })?;
        Ok(records)
    }

    fn contains(&self, name: &str, key: &Bound<'_, PyAny>) -> Result<bool> {
        let table = self.table(name)?;
        Ok(self.look_up(table, key, |bytes| table.get_bytes(bytes))?.is_some())
    }

    /// Returns the keys in a piece of the table, or `None` after the last one.
    fn keys<'py>(&self, py: Python<'py>, name: &str, part: usize) -> Result<Option<Objects<'py>>> {
        let records = self.state.held_records(name)?;
        let labels = key::address_labels(self.state.schema(), name);
        let key = |row| Ok(records.with_key(row, |key| key::to_python(py, &key, &labels))??);
        self.table(name)?.parts().nth(part).map(|rows| rows.map(key).collect()).transpose()
    }

    /// Returns the records in a piece of the table, or `None` after the last one.
    fn values<'py>(
        &self,
        py: Python<'py>,
        name: &str,
        part: usize,
        selection: Option<&Selection>,
    ) -> Result<Option<Objects<'py>>> {
        let table = self.table(name)?;
        let maker = self.maker(py, table, selection)?;
        let make = |row: Row<'_>| row.with_scanned(maker.wanted(), |record| maker.make(py, record));
        table.parts().nth(part).map(|rows| rows.map(make).collect()).transpose()
    }

    /// Tells whether the version does not fill a field, and no record has a value in it, as some have after an upsert.
    fn lacks_values(&self, py: Python<'_>, name: &str, path: &str) -> Result<bool> {
        let (schema, table) = (self.state.schema(), self.table(name)?);
        if table.is_empty()
            || !is_unfilled(schema, structure_of(schema, table), path, &self.state.unfilled_fields())
        {
            return Ok(false);
        }
        Ok(self.count(py, name, vec![format!("{}!=null", serde_json::Value::from(path))])? == 0)
    }

    fn count(&self, py: Python<'_>, name: &str, filters: Vec<String>) -> Result<u64> {
        if filters.is_empty() {
            return Ok(self.table(name)?.len());
        }
        Ok(answer(py, &self.query(name, &filters)?.limit(0))?.matches)
    }

    /// The fields of `search` take the place of `selection`.
    fn find<'py>(
        &self,
        py: Python<'py>,
        name: &str,
        search: Find,
        selection: Option<&Selection>,
    ) -> Result<Vec<Bound<'py, PyAny>>> {
        let (table, dicts) = (self.table(name)?, &*self.reading.dicts);
        let maker = if search.select.is_empty() {
            self.maker(py, table, selection)?
        } else {
            let compiled = CompiledSelection::new(py, dicts, self.state.schema(), table, &search.select)?;
            RecordMaker::Selected(&self.reading, Arc::new(compiled))
        };
        maker.make_all(py, &answer(py, &self.sorted_query(name, &search)?)?.rows)
    }

    fn type_of_index(&self, index: &str) -> Result<&str> {
        Ok(Declared::named(&self.state, index)?.type_name())
    }

    fn walk<'py>(
        &self,
        py: Python<'py>,
        index: &str,
        question: Question<'py>,
        selection: Option<&Selection>,
    ) -> Result<Vec<Bound<'py, PyAny>>> {
        let index = Declared::named(&self.state, index)?;
        let rows = index.rows(self.state.schema(), &question)?;
        self.maker(py, self.table(index.type_name())?, selection)?.make_all(py, &rows)
    }

    fn search<'py>(
        &self,
        py: Python<'py>,
        name: &str,
        terms: Vec<Term<'py>>,
        limit: Option<usize>,
        selection: Option<&Selection>,
    ) -> Result<Vec<Bound<'py, PyAny>>> {
        let rows = search::build(&self.state, name, &terms)?.rows()?;
        let rows: Vec<_> = rows.take(limit.unwrap_or(usize::MAX)).collect();
        self.maker(py, self.table(name)?, selection)?.make_all(py, &rows)
    }

    fn count_matches(&self, name: &str, terms: Vec<Term<'_>>) -> Result<u64> {
        Ok(search::build(&self.state, name, &terms)?.count())
    }

    fn batches(
        &self,
        py: Python<'_>,
        name: &str,
        search: Find,
        selection: Option<&Selection>,
    ) -> Result<Batches> {
        let fields = match selection {
            Some(selection) if search.select.is_empty() => {
                selection.compiled(py, &self.reading.dicts, &self.state, self.table(name)?)?.fields.clone()
            }
            _ => search.select.clone(),
        };
        let positions = positions(self.state.schema(), self.table(name)?, &fields)?;
        compute(py, |interrupt| {
            let rows = match (&search.filters[..], &search.sort[..], search.limit) {
                ([], [], None) => self.table(name)?.rows().collect(),
                _ => self.sorted_query(name, &search)?.find()?.rows,
            };
            let chunks = if rows.is_empty() { vec![&rows[..]] } else { rows.chunks(BATCH_RECORDS).collect() };
            let exporter = Exporter::new(self.state.schema(), self.table(name)?);
            let batches = chunks.into_par_iter().map(|rows| {
                interrupt.check()?;
                exporter.arrow_batches(&positions, rows)
            });
            Ok(Batches(batches.collect::<hollowcast::Result<Vec<_>>>()?.concat()))
        })
    }

    /// Returns the keys that were added, removed and changed since `previous`.
    fn changed_keys<'py>(
        &self,
        py: Python<'py>,
        name: &str,
        previous: &Self,
        is_deep: bool,
    ) -> Result<[Objects<'py>; 3]> {
        let change = StateChange { previous: Arc::clone(&previous.state), state: Arc::clone(&self.state) };
        let keys = py.detach(|| if is_deep { change.deep_keys(name) } else { change.keys(name) })?;
        let convert = |keys: &[_], holder: &Self| {
            let labels = key::address_labels(holder.state.schema(), name);
            keys.iter().map(|key| key::to_python(py, key, &labels)).collect::<PyResult<_>>()
        };
        Ok([convert(&keys.added, self)?, convert(&keys.removed, previous)?, convert(&keys.changed, self)?])
    }
}

impl State {
    pub(crate) fn new(state: Arc<hollowcast::State>, reading: Arc<Reading>) -> Self {
        Self { state, reading }
    }

    fn table(&self, name: &str) -> Result<&Table> {
        self.state
            .held(name)
            .ok_or_else(|| self.state.held_records(name).expect_err("there is no table").into())
    }

    fn index(&self, name: &str) -> Result<TypeIndex> {
        let index = self.state.schema().find_type(name);
        index.ok_or_else(|| self.table(name).expect_err("a table is of a type of its schema"))
    }

    #[inline]
    fn maker(&self, py: Python<'_>, table: &Table, selection: Option<&Selection>) -> Result<RecordMaker<'_>> {
        let dicts = &*self.reading.dicts;
        Ok(match selection {
            Some(selection) => {
                RecordMaker::Selected(&self.reading, selection.compiled(py, dicts, &self.state, table)?)
            }
            None => {
                RecordMaker::Whole(&self.reading, dicts.whole(py, structure_of(self.state.schema(), table))?)
            }
        })
    }

    #[inline]
    fn record<'py>(
        &self,
        table: &Table,
        key: &Bound<'py, PyAny>,
        maker: &RecordMaker<'_>,
    ) -> Result<Option<Bound<'py, PyAny>>> {
        let read =
            |bytes: &[u8]| table.read_by_key(bytes, maker.wanted(), |record| maker.make(key.py(), record));
        self.look_up(table, key, read)?.transpose()
    }

    /// Passes the bytes of a key to `find`: first as it is given, and if needed in its stored form.
    #[inline]
    fn look_up<R>(
        &self,
        table: &Table,
        key: &Bound<'_, PyAny>,
        find: impl Fn(&[u8]) -> Option<R>,
    ) -> Result<Option<R>> {
        let schema = self.state.schema();
        // A table has no rows of other parts, so only a miss needs the check.
        let find_in_part = |bytes: &[u8]| match find(bytes) {
            None => table.check_key(bytes).map(|()| None),
            found => Ok(found),
        };
        if let Some(Ok(found)) = key::with_bytes(key, schema, table, find_in_part)
            && (found.is_some() || !self.reading.dicts.has_spelled_keys)
        {
            return Ok(found);
        }
        let fields = self.stored_key(table.name(), key)?;
        let values = key::values_from_python(&fields);
        match values.and_then(|values| table.with_key_bytes(schema, &values, find_in_part)) {
            Some(found) => found.map_err(Failure::of),
            None => self.refuse_key(table.name(), key),
        }
    }

    fn stored_key<'py>(&self, name: &str, key: &Bound<'py, PyAny>) -> Result<Objects<'py>> {
        let schema = self.state.schema();
        Ok(key::as_stored(key, schema, schema.record_type(self.index(name)?))?)
    }

    fn refuse_key<T>(&self, name: &str, key: &Bound<'_, PyAny>) -> Result<T> {
        Err(PyTypeError::new_err(format!("{key:?} is no key of {name}, {}", self.key_advice(name)?)).into())
    }

    fn key_advice(&self, name: &str) -> Result<String> {
        let schema = self.state.schema();
        let types = key::stored_fields(schema, schema.record_type(self.index(name)?));
        let types = types.map(|(stored, label)| match label {
            Some(label) if stored == Type::Text => label.to_string(),
            _ => schema.type_name(&stored),
        });
        let fields = self.key(name)?.into_iter().zip(types);
        let fields: Vec<_> = fields.map(|(field, kind)| format!("{field}: {kind}")).collect();
        Ok(match fields.is_empty() {
            true => "which has none: use find() or values()".to_owned(),
            false => format!("whose key is ({})", fields.join(", ")),
        })
    }

    fn query(&self, name: &str, filters: &[String]) -> Result<Query<'_>> {
        let conditions = filters.iter().map(|filter| filter.parse().map_err(Failure::of));
        let conditions = conditions.collect::<Result<Vec<Condition>>>()?;
        Query::new(&self.state, self.index(name)?, &conditions).map_err(Failure::of)
    }

    fn sorted_query(&self, name: &str, search: &Find) -> Result<Query<'_>> {
        let query = self.query(name, &search.filters)?.sort_by(&search.sort).map_err(Failure::of)?;
        Ok(query.limit(search.limit.unwrap_or(usize::MAX)))
    }
}

/// Answers a query. Handing it to the pool takes longer than testing a few candidates.
fn answer<'s>(py: Python<'_>, query: &Query<'s>) -> Result<Found<'s>> {
    match query.find_among_few(FEW_CANDIDATES)? {
        Some(found) => Ok(found),
        None => compute(py, |_| Ok(query.find()?)),
    }
}
