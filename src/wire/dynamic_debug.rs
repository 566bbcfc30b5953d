//! Prints the values of a record for `{:?}`, without its schema and the words around it.

use std::fmt::{self, Debug, Formatter};

use super::{DynamicList, DynamicStruct, DynamicValue, MAX_NESTING, WireError};

impl Debug for DynamicStruct<'_> {
    fn fmt(&self, out: &mut Formatter<'_>) -> fmt::Result {
        Printed { value: Ok(DynamicValue::Struct(*self)), depth: 0 }.fmt(out)
    }
}

impl Debug for DynamicList<'_> {
    fn fmt(&self, out: &mut Formatter<'_>) -> fmt::Result {
        Printed { value: Ok(DynamicValue::List(*self)), depth: 0 }.fmt(out)
    }
}

struct Printed<'a> {
    value: Result<DynamicValue<'a>, WireError>,
    /// The pointers of a damaged record can form a cycle.
    depth: u32,
}

impl Debug for Printed<'_> {
    fn fmt(&self, out: &mut Formatter<'_>) -> fmt::Result {
        let inner = |value| Self { value, depth: self.depth + 1 };
        let value = match &self.value {
            Ok(_) if self.depth > MAX_NESTING => return out.write_str(".."),
            Ok(value) => *value,
            Err(error) => return write!(out, "<{error}>"),
        };
        match value {
            DynamicValue::Null => out.write_str("null"),
            DynamicValue::Void => out.write_str("()"),
            DynamicValue::Bool(value) => value.fmt(out),
            DynamicValue::Int(value) => value.fmt(out),
            DynamicValue::UInt(value) => value.fmt(out),
            DynamicValue::Float32(value) => value.fmt(out),
            DynamicValue::Float64(value) => value.fmt(out),
            DynamicValue::Text(value) => value.fmt(out),
            DynamicValue::Data(value) => value.fmt(out),
            DynamicValue::Enum(value) => match value.name() {
                Some(name) => out.write_str(name),
                None => value.value().fmt(out),
            },
            DynamicValue::List(list) => out.debug_list().entries(list.iter().map(inner)).finish(),
            DynamicValue::Struct(record) => {
                if let Some(value) = record.as_optional() {
                    return inner(value).fmt(out);
                }
                let mut fields = out.debug_struct(&record.definition().name);
                for (field, value) in record.fields() {
                    fields.field(field.shown_name(), &inner(value));
                }
                fields.finish()
            }
        }
    }
}
