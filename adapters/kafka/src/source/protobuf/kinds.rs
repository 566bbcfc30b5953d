//! Finds the kind of a message type, which declares the fields of its records.

use std::sync::Arc;

use hollowcast::schema::{DeclaredType, Logical, TimeUnit};

use super::super::avro_types::{MAX_LEVELS, MAX_TYPES, NAME_BYTES};
use super::super::kind::{Field, Kind};
use super::encoding::Encoding;
use super::types::{FieldType, Form, MessageType, Scalar, ValueType};

struct Kinds<'t> {
    types: &'t [MessageType],
    /// The messages around the current field.
    path: Vec<usize>,
    /// A message type counts each time it is used, so a short schema could otherwise fill the memory.
    count: usize,
}

/// Returns the kind of a whole key or value. Unlike in a field, a message without fields is a struct here.
pub(super) fn of_root(types: &[MessageType], index: usize) -> Result<Kind, String> {
    let mut kinds = Kinds { types, path: Vec::new(), count: 0 };
    if types[index].form == Form::Fields { kinds.record(index, 0) } else { kinds.message(index, 0) }
}

pub(super) fn timestamp() -> Logical {
    Logical::Timestamp { unit: TimeUnit::Nanosecond, zone: Some("UTC".into()) }
}

impl Kinds<'_> {
    /// `path_bytes` is the length of the dotted name of the column, which the names of all its members repeat.
    fn message(&mut self, index: usize, path_bytes: usize) -> Result<Kind, String> {
        let message = &self.types[index];
        match message.form {
            _ if message.is_json() || self.path.contains(&index) => Ok(Kind::Any),
            Form::Timestamp => Ok(Kind::Labelled(timestamp())),
            Form::Duration => Ok(Kind::Labelled(Logical::Duration(TimeUnit::Nanosecond))),
            Form::Wrapper => self.value(&message.fields[0].value, path_bytes),
            _ => self.record(index, path_bytes),
        }
    }

    fn record(&mut self, index: usize, path_bytes: usize) -> Result<Kind, String> {
        if self.path.len() == MAX_LEVELS {
            return Err(format!("has more than {MAX_LEVELS} levels"));
        }
        self.path.push(index);
        self.count += 1;
        let declared = &self.types[index].fields;
        let mut fields = Vec::with_capacity(declared.len());
        for field in declared {
            let kind = self.field(field, path_bytes + field.name.len() + 1)?;
            let (is_nullable, number) = (field.has_presence, Some(field.number));
            let encoding = Some(Arc::new(Encoding::of_field(field, self.types, &self.path)));
            fields.push(Field { is_nullable, number, encoding, ..Field::new(&field.name, kind) });
        }
        self.path.pop();
        Ok(Kind::of_fields(fields))
    }

    fn field(&mut self, field: &FieldType, path_bytes: usize) -> Result<Kind, String> {
        self.count += 1 + usize::from(field.is_repeated) + path_bytes / NAME_BYTES;
        if self.count > MAX_TYPES {
            return Err(format!("has more than {MAX_TYPES} types"));
        }
        Ok(match field.map_entry(self.types) {
            Some(entry) => Kind::Map(Box::new(self.value(&entry.fields[1].value, path_bytes)?)),
            None if field.is_repeated => Kind::List(Box::new(self.value(&field.value, path_bytes)?)),
            None => self.value(&field.value, path_bytes)?,
        })
    }

    fn value(&mut self, value: &ValueType, path_bytes: usize) -> Result<Kind, String> {
        Ok(match value {
            ValueType::Message(index, _) => return self.message(*index, path_bytes),
            ValueType::Enum(symbols) => Kind::Enum(symbols.names.clone()),
            ValueType::Scalar(scalar, _) => match scalar {
                Scalar::Double => Kind::Plain(DeclaredType::Float64),
                Scalar::Float => Kind::Labelled(Logical::Float(32)),
                Scalar::Int32 | Scalar::SInt32 => Kind::Labelled(Logical::Int(32)),
                Scalar::Int64 | Scalar::SInt64 => Kind::Plain(DeclaredType::Int64),
                Scalar::UInt32 => Kind::Labelled(Logical::UInt(32)),
                Scalar::UInt64 => Kind::Plain(DeclaredType::UInt64),
                Scalar::Bool => Kind::Plain(DeclaredType::Bool),
                Scalar::String => Kind::Plain(DeclaredType::Text),
                Scalar::Bytes => Kind::Labelled(Logical::Bytes(None)),
            },
        })
    }
}
