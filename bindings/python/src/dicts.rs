//! Converts records to dicts, by the compiled plan of their schema.

use std::sync::{Arc, Mutex, MutexGuard, OnceLock};

use hollowcast::internal::tools::conversion::{
    Allowance, ConversionPlan, FieldPlan, Numbers, PlannedList, PlannedStruct, PlannedText, PlannedValue,
};
use hollowcast::internal::wire::StructReader;
use hollowcast::schema::{Field, FieldKind, Logical, Schema, StructIndex, Type};
use pyo3::prelude::*;
use pyo3::types::{PyDict, PyList, PyString};
use pyo3::{IntoPyObjectExt, intern};

use crate::classes::ArrayMaker;
use crate::error::Result;
use crate::string_cache::StringCache;
use crate::{addresses, key};

/// Converts the records of a schema. It keeps no value of any record.
pub(crate) struct Dicts {
    schema: Arc<Schema>,
    plan: ConversionPlan,
    /// The layout with all fields of each struct and group, from its first use on.
    whole: Vec<OnceLock<DictLayout>>,
    /// Whether a key has a text with a logical type, which has several spellings.
    pub(crate) has_spelled_keys: bool,
}

/// The dict for some fields of a struct or group. All such dicts share the strings of their keys.
pub(crate) struct DictLayout {
    /// Has `None` for each member, because a copy is much faster than a dict that grows. A struct with a
    /// union has no template, as its keys vary.
    template: Option<Py<PyDict>>,
    members: Vec<Member>,
}

struct Member {
    name: Py<PyString>,
    field: FieldPlan,
    label: Option<Logical>,
    /// Set if a class takes this list of numbers as an array.
    array: Option<ArrayMaker>,
}

impl DictLayout {
    /// Lets [`Dicts::values`] make arrays for some members.
    pub(crate) fn set_arrays(&mut self, arrays: Vec<Option<ArrayMaker>>) {
        self.members.iter_mut().zip(arrays).for_each(|(member, array)| member.array = array);
    }
}

impl Dicts {
    pub(crate) fn new(_: Python<'_>, schema: &Arc<Schema>) -> Arc<Self> {
        let mut keys = schema.types().iter().flat_map(|record| key::stored_fields(schema, record));
        Arc::new(Self {
            schema: Arc::clone(schema),
            plan: ConversionPlan::new(schema),
            whole: schema.structs().iter().map(|_| OnceLock::new()).collect(),
            has_spelled_keys: keys.any(|(stored, label)| stored == Type::Text && label.is_some()),
        })
    }

    pub(crate) fn is_for(&self, schema: &Arc<Schema>) -> bool {
        Arc::ptr_eq(&self.schema, schema)
    }

    /// Compiles the layout for the fields at `positions` of a struct.
    pub(crate) fn layout(
        &self,
        py: Python<'_>,
        structure: StructIndex,
        positions: impl Iterator<Item = usize>,
    ) -> Result<DictLayout> {
        let parent = self.schema.structure(structure);
        let member = |at: usize| Member {
            name: PyString::intern(py, parent.fields[at].shown_name()).unbind(),
            field: self.plan.fields(structure)[at].clone(),
            label: self.schema.logical(parent, &parent.fields[at]).cloned(),
            array: None,
        };
        let members: Vec<_> = positions.map(member).collect();
        if members.iter().any(|member| member.field.is_in_union()) {
            return Ok(DictLayout { template: None, members });
        }
        let template = PyDict::new(py);
        for member in &members {
            template.set_item(&member.name, py.None())?;
        }
        Ok(DictLayout { template: Some(template.unbind()), members })
    }

    /// Returns the layout for all fields of a struct.
    #[inline]
    pub(crate) fn whole(&self, py: Python<'_>, structure: StructIndex) -> Result<&DictLayout> {
        let cell = &self.whole[structure.0 as usize];
        if let Some(layout) = cell.get() {
            return Ok(layout);
        }
        // A new dict can start the garbage collector, and so any code. The cell must not be locked then.
        let layout = self.layout(py, structure, 0..self.plan.fields(structure).len())?;
        Ok(cell.get_or_init(|| layout))
    }

    /// Converts the fields of a record, in the order of `layout`. An unset member of a union is `None`.
    #[inline]
    pub(crate) fn values<'py>(
        &self,
        py: Python<'py>,
        layout: &DictLayout,
        strings: &Mutex<StringCache>,
        record: StructReader<'_>,
    ) -> Result<Vec<Bound<'py, PyAny>>> {
        let mut converter =
            Converter { py, dicts: self, strings, locked_strings: None, allowance: Allowance::RECORD };
        let (record, mut values) = (PlannedStruct::record(record)?, Vec::with_capacity(layout.members.len()));
        for member in &layout.members {
            let value = if record.has(&member.field) {
                record.get(&member.field, &mut converter.allowance)?
            } else {
                PlannedValue::Null
            };
            if let Some(array) = &member.array
                && let PlannedValue::List(list) = value
                && let Some(numbers) = list.numbers()
            {
                values.push(array.make(py, numbers)?);
            } else {
                values.push(converter.object(value, member.label.as_ref())?);
            }
        }
        Ok(values)
    }

    /// Converts a record.
    #[inline]
    pub(crate) fn dict<'py>(
        &self,
        py: Python<'py>,
        layout: &DictLayout,
        strings: &Mutex<StringCache>,
        record: StructReader<'_>,
    ) -> Result<Bound<'py, PyDict>> {
        Converter { py, dicts: self, strings, locked_strings: None, allowance: Allowance::RECORD }
            .dict(layout, PlannedStruct::record(record)?)
    }
}

/// Converts the values of one record.
struct Converter<'py, 'd> {
    py: Python<'py>,
    dicts: &'d Dicts,
    strings: &'d Mutex<StringCache>,
    /// Set within a list of structs. Other texts repeat too seldom to pay for the cache.
    locked_strings: Option<MutexGuard<'d, StringCache>>,
    allowance: Allowance,
}

impl<'py> Converter<'py, '_> {
    fn dict(&mut self, layout: &DictLayout, record: PlannedStruct<'_>) -> Result<Bound<'py, PyDict>> {
        let dict = match &layout.template {
            Some(template) => template.bind(self.py).copy()?,
            None => PyDict::new(self.py),
        };
        for member in &layout.members {
            if !record.has(&member.field) {
                continue;
            }
            match record.get(&member.field, &mut self.allowance)? {
                PlannedValue::Null if layout.template.is_some() => {}
                value => dict.set_item(&member.name, self.object(value, member.label.as_ref())?)?,
            }
        }
        Ok(dict)
    }

    #[inline(always)]
    fn object(&mut self, value: PlannedValue<'_>, label: Option<&Logical>) -> Result<Bound<'py, PyAny>> {
        let (py, dicts) = (self.py, self.dicts);
        Ok(match value {
            PlannedValue::Null => py.None().into_bound(py),
            PlannedValue::Bool(value) => value.into_bound_py_any(py)?,
            PlannedValue::Signed(value) => value.into_bound_py_any(py)?,
            PlannedValue::Unsigned(value) => value.into_bound_py_any(py)?,
            PlannedValue::Float(value) => value.into_bound_py_any(py)?,
            PlannedValue::Text(text) => match label {
                Some(label) => labelled_text(py, text.to_str()?, label)?,
                None => self.string(text)?.into_any(),
            },
            PlannedValue::Data(value) => value.into_bound_py_any(py)?,
            PlannedValue::Enum(index, number) => {
                match dicts.schema.enumeration(index).enumerants.get(usize::from(number)) {
                    Some(name) => name.into_bound_py_any(py)?,
                    None => number.into_bound_py_any(py)?,
                }
            }
            PlannedValue::Struct(structure, inner) => {
                self.dict(dicts.whole(py, structure)?, inner)?.into_any()
            }
            PlannedValue::List(entries) if matches!(label, Some(Logical::Map)) && entries.has_structs() => {
                self.map(entries)?.into_any()
            }
            PlannedValue::List(elements) => self.list(elements, label)?.into_any(),
        })
    }

    /// Python checks the encoding while it copies a text. Only a failure needs our check, which words the error.
    #[inline(always)]
    fn string(&mut self, text: PlannedText<'_>) -> Result<Bound<'py, PyString>> {
        let string = match &mut self.locked_strings {
            Some(cache) => cache.string(self.py, text.bytes),
            None => PyString::from_bytes(self.py, text.bytes),
        };
        string.map_err(|error| match text.to_str() {
            Ok(_) => error.into(),
            Err(damage) => damage.into(),
        })
    }

    fn list(&mut self, elements: PlannedList<'_>, label: Option<&Logical>) -> Result<Bound<'py, PyList>> {
        if let Some(numbers) = elements.numbers() {
            return Ok(list_of_numbers(self.py, numbers)?);
        }
        let locks_strings = elements.has_structs() && self.locked_strings.is_none();
        if locks_strings {
            // A finalizer or another thread can read in the middle of a conversion. Waiting would deadlock.
            self.locked_strings = self.strings.try_lock().ok();
        }
        let list = PyList::empty(self.py);
        for index in 0..elements.count() {
            let element = elements.get(index, &mut self.allowance)?;
            list.append(self.object(element, label)?)?;
        }
        if locks_strings {
            self.locked_strings = None;
        }
        Ok(list)
    }

    fn map(&mut self, entries: PlannedList<'_>) -> Result<Bound<'py, PyDict>> {
        let (py, dicts) = (self.py, self.dicts);
        let map = PyDict::new(py);
        for index in 0..entries.count() {
            let PlannedValue::Struct(structure, entry) = entries.get(index, &mut self.allowance)? else {
                unreachable!("an entry is a struct")
            };
            let entry = self.dict(dicts.whole(py, structure)?, entry)?;
            map.set_item(entry.get_item(intern!(py, "key"))?, entry.get_item(intern!(py, "value"))?)?;
        }
        Ok(map)
    }
}

fn list_of_numbers<'py>(py: Python<'py>, numbers: Numbers<'_>) -> PyResult<Bound<'py, PyList>> {
    match numbers {
        Numbers::Int8(all) => PyList::new(py, all),
        Numbers::Int16(all) => PyList::new(py, all),
        Numbers::Int32(all) => PyList::new(py, all),
        Numbers::Int64(all) => PyList::new(py, all),
        Numbers::UInt8(all) => PyList::new(py, all),
        Numbers::UInt16(all) => PyList::new(py, all),
        Numbers::UInt32(all) => PyList::new(py, all),
        Numbers::UInt64(all) => PyList::new(py, all),
        Numbers::Float32(all) => PyList::new(py, all),
        Numbers::Float64(all) => PyList::new(py, all),
    }
}

fn labelled_text<'py>(py: Python<'py>, text: &str, label: &Logical) -> PyResult<Bound<'py, PyAny>> {
    if *label == Logical::Json && label.normalized(text).is_ok() {
        return py.import("json")?.call_method1("loads", (text,));
    }
    addresses::or_text(py, text, Some(label))
}

/// Returns the type of a field as Python sees it: an optional group is its value, and another group is a struct.
pub(crate) fn value_type(schema: &Schema, field: &Field) -> Type {
    match &field.kind {
        FieldKind::Slot { value_type, .. } => value_type.clone(),
        FieldKind::Group(group) => {
            schema.optional_value(*group).map_or(Type::Struct(*group), |value| value_type(schema, value))
        }
    }
}
