//! The fields that a table or an index returns.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hollowcast::State;
use hollowcast::format::sections::packed::Wanted;
use hollowcast::schema::{Field, Schema, StructIndex};
use hollowcast::state::{Row, Table};
use hollowcast::wire::StructReader;
use pyo3::prelude::*;
use pyo3::types::PyDict;

use crate::dicts::{DictLayout, Dicts};
use crate::error::{Failure, Result};

static ALL_POINTERS: Wanted = Wanted::ALL;

/// The names of some top-level fields of one type. It serves all versions, and keeps none in memory.
#[pyclass(frozen, module = "hollowcast._native")]
pub(crate) struct Selection {
    pub(crate) fields: Vec<String>,
    /// For the schema that was read last. No code of Python runs while this is locked.
    compiled: Mutex<Option<Arc<CompiledSelection>>>,
}

#[pymethods]
impl Selection {
    #[new]
    fn new(fields: Vec<String>) -> Result<Self> {
        if fields.is_empty() {
            return Err(Failure::invalid("select: expected the name of at least one field"));
        }
        Ok(Self { fields, compiled: Mutex::default() })
    }
}

impl Selection {
    /// Returns the plan for the schema of `state`. A new plan tells the consumer that its fields are read.
    #[inline]
    pub(crate) fn compiled(
        &self,
        py: Python<'_>,
        dicts: &Dicts,
        state: &State,
        table: &Table,
    ) -> Result<Arc<CompiledSelection>> {
        if let Some(last) = &*self.locked()
            && Arc::ptr_eq(&last.schema, state.schema())
        {
            return Ok(Arc::clone(last));
        }
        let compiled = CompiledSelection::new(py, dicts, state.schema(), table, &self.fields)?;
        state.name_fields(table.name(), self.fields.clone());
        *self.locked() = Some(Arc::clone(&compiled));
        Ok(compiled)
    }

    fn locked(&self) -> MutexGuard<'_, Option<Arc<CompiledSelection>>> {
        self.compiled.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// What to unpack and to convert for some fields, in one schema.
pub(crate) struct CompiledSelection {
    schema: Arc<Schema>,
    wanted: Wanted,
    layout: DictLayout,
}

impl CompiledSelection {
    pub(crate) fn new(
        py: Python<'_>,
        dicts: &Dicts,
        schema: &Arc<Schema>,
        table: &Table,
        names: &[String],
    ) -> Result<Arc<Self>> {
        let (structure, positions) = (structure_of(schema, table), positions(schema, table, names)?);
        let fields = positions.iter().map(|at| &schema.structure(structure).fields[*at]);
        let wanted = table.wanted(schema, fields);
        let layout = dicts.layout(py, structure, positions.into_iter())?;
        Ok(Arc::new(Self { schema: Arc::clone(schema), wanted, layout }))
    }
}

/// Makes the records of one call.
pub(crate) enum RecordMaker<'d> {
    Whole(&'d Dicts, &'d DictLayout),
    Selected(&'d Dicts, Arc<CompiledSelection>),
}

impl RecordMaker<'_> {
    /// Returns the pointers that [`RecordMaker::make`] reads.
    pub(crate) fn wanted(&self) -> &Wanted {
        match self {
            Self::Whole(..) => &ALL_POINTERS,
            Self::Selected(_, selection) => &selection.wanted,
        }
    }

    #[inline]
    pub(crate) fn make<'py>(&self, py: Python<'py>, record: StructReader<'_>) -> Result<Bound<'py, PyDict>> {
        match self {
            Self::Whole(dicts, layout) => dicts.dict(py, layout, record),
            Self::Selected(dicts, selection) => dicts.dict(py, &selection.layout, record),
        }
    }

    /// Converts the rows that a search has found, from their packed form if they have one.
    pub(crate) fn make_all<'py>(&self, py: Python<'py>, rows: &[Row<'_>]) -> Result<Vec<Bound<'py, PyDict>>> {
        let make = |row: &Row<'_>| {
            py.check_signals()?;
            row.with_pointers(self.wanted(), |record| self.make(py, record))
        };
        rows.iter().map(make).collect()
    }
}

/// Returns the struct of the records of a table.
pub(crate) fn structure_of(schema: &Schema, table: &Table) -> StructIndex {
    let index = schema.find_type(table.name()).expect("a table is of a type of its schema");
    schema.record_type(index).structure
}

/// Returns the positions of the fields with these names, or of all fields if there are no names.
pub(crate) fn positions(schema: &Schema, table: &Table, names: &[String]) -> Result<Vec<usize>> {
    let fields = &schema.structure(structure_of(schema, table)).fields;
    let position = |name: &String| {
        fields.iter().position(|field| field.shown_name() == name).ok_or_else(|| {
            let known = fields.iter().map(Field::shown_name).collect::<Vec<_>>().join(", ");
            Failure::invalid(format!("{} has no column {name} to select; it has {known}", table.name()))
        })
    };
    if names.is_empty() { Ok((0..fields.len()).collect()) } else { names.iter().map(position).collect() }
}
