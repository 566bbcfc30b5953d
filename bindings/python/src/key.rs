//! Converts keys from and to Python. A key of several fields is a tuple.

use std::borrow::Cow;

use hollowcast::dynamic::{KeyValue, KeyValues};
use hollowcast::internal::prelude::*;
use hollowcast::schema::{Logical, RecordType, Schema, Type};
use hollowcast::state::Table;
use pyo3::IntoPyObjectExt;
use pyo3::prelude::*;
use pyo3::types::{PyBool, PyBytes, PyString, PyTuple};

use crate::dicts::value_type;
use crate::{addresses, references};

/// Returns the value of a key field, or `None` if no key can contain such an object.
pub(crate) fn value_from_python<'k>(value: &'k Bound<'_, PyAny>) -> Option<KeyValue<'k>> {
    if let Ok(text) = value.cast::<PyString>() {
        text.to_str().ok().map(KeyValue::Text)
    } else if let Ok(bytes) = value.cast::<PyBytes>() {
        Some(KeyValue::Data(bytes.as_bytes()))
    } else if let Ok(truth) = value.cast::<PyBool>() {
        Some(KeyValue::Bool(truth.is_true()))
    } else {
        // The stable interface of Python converts 64 bits much faster than 128.
        value.extract::<i64>().map(i128::from).or_else(|_| value.extract()).ok().map(KeyValue::Integer)
    }
}

/// Returns the fields of a key: the items of a tuple, or any other object alone.
pub(crate) fn fields<'py>(key: &Bound<'py, PyAny>) -> Vec<Bound<'py, PyAny>> {
    key.cast::<PyTuple>().map_or_else(|_| vec![key.clone()], |tuple| tuple.iter().collect())
}

/// Runs [`value_from_python`] on all fields of a key.
pub(crate) fn values_from_python<'k>(fields: &'k [Bound<'_, PyAny>]) -> Option<KeyValues<'k>> {
    fields.iter().map(value_from_python).collect::<Option<_>>().map(KeyValues)
}

/// Passes the bytes of a key to `read`. Returns `None` if the key is wrong, or needs [`as_stored`] first.
#[inline]
pub(crate) fn with_bytes<R>(
    key: &Bound<'_, PyAny>,
    schema: &Schema,
    table: &Table,
    read: impl FnOnce(&[u8]) -> R,
) -> Option<R> {
    if key.is_instance_of::<PyTuple>() {
        table.with_key_bytes(schema, &values_from_python(&fields(key))?, read)
    } else {
        table.with_key_bytes(schema, value_from_python(key)?, read)
    }
}

/// Iterates over the types and labels of the key fields.
pub(crate) fn stored_fields<'s>(
    schema: &'s Schema,
    record: &'s RecordType,
) -> impl ExactSizeIterator<Item = (Type, Option<&'s Logical>)> {
    record.key.iter().map(|path| {
        let (parent, field) = schema.holder(record.structure, path);
        (value_type(schema, field), schema.logical(parent, field))
    })
}

/// Returns the fields of a key as they are stored: a date as its text, and a text in the one spelling of its logical type.
///
/// The key can also be a composite reference.
pub(crate) fn as_stored<'py>(
    key: &Bound<'py, PyAny>,
    schema: &Schema,
    record: &RecordType,
) -> PyResult<Vec<Bound<'py, PyAny>>> {
    let py = key.py();
    // Only a key of several fields is held in a struct.
    let mut fields = if record.key.len() > 1 && !key.is_instance_of::<PyTuple>() {
        let arguments = (key, references::key_names(schema, record));
        fields(&py.import("hollowcast._references")?.call_method1("held_key", arguments)?)
    } else {
        fields(key)
    };
    for (value, (stored, label)) in fields.iter_mut().zip(stored_fields(schema, record)) {
        convert(value, schema, &stored, label)?;
        if let (Some(label), Some(KeyValue::Text(text))) = (label, value_from_python(value))
            && let Ok(Cow::Owned(spelling)) = label.searched(text)
        {
            *value = spelling.into_bound_py_any(py)?;
        }
    }
    Ok(fields)
}

/// Replaces an object such as a date by what a field of this type stores, if it suits the field.
pub(crate) fn convert(
    value: &mut Bound<'_, PyAny>,
    schema: &Schema,
    stored: &Type,
    label: Option<&Logical>,
) -> PyResult<()> {
    if may_need_conversion(value, stored) {
        let arguments = (&*value, schema.type_name(stored), label.map_or_default(Logical::to_string));
        *value = value.py().import("hollowcast._values")?.call_method1("key_field", arguments)?;
    }
    Ok(())
}

pub(crate) fn may_need_conversion(value: &Bound<'_, PyAny>, stored: &Type) -> bool {
    // A bool of numpy 2.2 or older also passes as an integer.
    !value.is_instance_of::<PyString>()
        && (matches!(stored, Type::Text | Type::Bool) || value_from_python(value).is_none())
}

/// Returns the label of each key field that holds addresses or networks. A type that the schema lacks has none.
pub(crate) fn address_labels<'s>(schema: &'s Schema, type_name: &str) -> Vec<Option<&'s Logical>> {
    let record = schema.find_type(type_name).map(|index| schema.record_type(index));
    let fields = record.into_iter().flat_map(|record| stored_fields(schema, record));
    fields.map(|(_, label)| label.filter(|label| matches!(label, Logical::Ip | Logical::Network))).collect()
}

/// Converts a key whose fields have these [`address_labels`].
pub(crate) fn to_python<'py>(
    py: Python<'py>,
    key: &KeyValues<'_>,
    labels: &[Option<&Logical>],
) -> PyResult<Bound<'py, PyAny>> {
    let convert = |(at, value): (usize, &KeyValue<'_>)| match value {
        KeyValue::Bool(value) => value.into_bound_py_any(py),
        KeyValue::Integer(value) => value.into_bound_py_any(py),
        KeyValue::Text(text) => {
            // A stored key can have another spelling, which the object would not find again.
            let is_spelled =
                |label: &&Logical| label.normalized(text).is_ok_and(|spelling| spelling == *text);
            addresses::or_text(py, text, labels.get(at).copied().flatten().filter(is_spelled))
        }
        KeyValue::Data(value) => value.into_bound_py_any(py),
    };
    match &key.0[..] {
        [only] => convert((0, only)),
        values => {
            Ok(PyTuple::new(py, values.iter().enumerate().map(convert).collect::<PyResult<Vec<_>>>()?)?
                .into_any())
        }
    }
}
