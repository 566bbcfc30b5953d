//! The fields that a table or an index returns.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hollowcast::State;
use hollowcast::internal::format::sections::packed::Wanted;
use hollowcast::internal::prelude::*;
use hollowcast::internal::wire::StructReader;
use hollowcast::schema::{Field, Schema, StructIndex};
use hollowcast::state::{Row, Table};
use pyo3::prelude::*;

use crate::classes::ClassPlan;
use crate::description::describe;
use crate::dicts::{DictLayout, Dicts};
use crate::error::{Failure, Result};
use crate::fork::Reading;

static ALL_POINTERS: Wanted = Wanted::ALL;

/// What chooses the fields.
enum Choice {
    Names(Vec<String>),
    /// A function from the description of a schema to a [`ClassPlan`].
    Class(Py<PyAny>),
}

/// Some top-level fields of one type. It serves all versions, and keeps none in memory.
#[pyclass(frozen, module = "hollowcast._native")]
pub(crate) struct Selection {
    choice: Choice,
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
        Ok(Self { choice: Choice::Names(fields), compiled: Mutex::default() })
    }

    #[staticmethod]
    fn of_class(plan: Py<PyAny>) -> Self {
        Self { choice: Choice::Class(plan), compiled: Mutex::default() }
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
        let compile = |fields: &[String]| CompiledSelection::new(py, dicts, state.schema(), table, fields);
        let compiled = Arc::new(match &self.choice {
            Choice::Names(fields) => {
                let compiled = compile(fields)?;
                state.name_fields(table.name(), fields.clone());
                compiled
            }
            Choice::Class(plan) => {
                let mut class: ClassPlan = plan.bind(py).call1((describe(state.schema()),))?.extract()?;
                let mut compiled = compile(&class.fields)?;
                compiled.layout.set_arrays(std::mem::take(&mut class.arrays));
                state.name_members(table.name(), std::mem::take(&mut class.member_paths));
                CompiledSelection { class: Some(class), ..compiled }
            }
        });
        // It is dropped after the lock, because it owns objects of Python.
        let _replaced = self.locked().replace(Arc::clone(&compiled));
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
    pub(crate) fields: Vec<String>,
    /// Makes objects instead of dicts.
    class: Option<ClassPlan>,
}

impl CompiledSelection {
    pub(crate) fn new(
        py: Python<'_>,
        dicts: &Dicts,
        schema: &Arc<Schema>,
        table: &Table,
        names: &[String],
    ) -> Result<Self> {
        let (structure, positions) = (structure_of(schema, table), positions(schema, table, names)?);
        let fields = positions.iter().map(|at| &schema.structure(structure).fields[*at]);
        let wanted = table.wanted(schema, fields);
        let layout = dicts.layout(py, structure, positions.into_iter())?;
        Ok(Self { schema: Arc::clone(schema), wanted, layout, fields: names.to_vec(), class: None })
    }
}

/// Makes the records of one call.
pub(crate) enum RecordMaker<'d> {
    Whole(&'d Reading, &'d DictLayout),
    Selected(&'d Reading, Arc<CompiledSelection>),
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
    pub(crate) fn make<'py>(&self, py: Python<'py>, record: StructReader<'_>) -> Result<Bound<'py, PyAny>> {
        match self {
            Self::Whole(Reading { dicts, strings, .. }, layout) => {
                Ok(dicts.dict(py, layout, strings, record)?.into_any())
            }
            Self::Selected(Reading { dicts, strings, .. }, selection) => match &selection.class {
                Some(class) => Ok(class.object(py, dicts.values(py, &selection.layout, strings, record)?)?),
                None => Ok(dicts.dict(py, &selection.layout, strings, record)?.into_any()),
            },
        }
    }

    /// Converts the rows that a search has found, from their packed form if they have one.
    pub(crate) fn make_all<'py>(&self, py: Python<'py>, rows: &[Row<'_>]) -> Result<Vec<Bound<'py, PyAny>>> {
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
