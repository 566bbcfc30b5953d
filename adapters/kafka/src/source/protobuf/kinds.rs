//! Finds the kind of a message type, which declares the fields of its records.

use std::sync::Arc;

use hollowcast::schema::infer::MAX_MEMBERS;
use hollowcast::schema::{DeclaredType, Logical, TimeUnit};
use prost_reflect::{FieldDescriptor, Kind as ValueType, MessageDescriptor};

use super::super::avro_types::{MAX_LEVELS, MAX_TYPES, NAME_BYTES};
use super::super::kind::{Field, Kind};
use super::encoding::Encoding;
use super::types::{Form, fields, is_json, map_entry, only_field};

struct Kinds {
    /// The messages around the current field.
    path: Vec<MessageDescriptor>,
    /// A message type counts each time it is used, so a short schema could otherwise fill the memory.
    count: usize,
}

/// Returns the kind of a whole key or value. Unlike in a field, a message without fields is a struct here.
pub(super) fn of_root(message: &MessageDescriptor) -> Result<Kind, String> {
    let mut kinds = Kinds { path: Vec::new(), count: 0 };
    if Form::of(message) == Form::Fields { kinds.record(message, 0) } else { kinds.message(message, 0) }
}

pub(super) fn too_wide(fields: usize) -> String {
    format!(
        "has {fields} fields, but a record can have {MAX_MEMBERS}: compile the descriptor set from a copy of the .proto \
         file that has only the fields which consumers need"
    )
}

pub(super) fn timestamp() -> Logical {
    Logical::Timestamp { unit: TimeUnit::Nanosecond, zone: Some("UTC".into()) }
}

impl Kinds {
    /// `path_bytes` is the length of the dotted name of the column, which the names of all its members repeat.
    fn message(&mut self, message: &MessageDescriptor, path_bytes: usize) -> Result<Kind, String> {
        match Form::of(message) {
            _ if is_json(message) || self.path.contains(message) => Ok(Kind::Any),
            Form::Timestamp => Ok(Kind::Labelled(timestamp())),
            Form::Duration => Ok(Kind::Labelled(Logical::Duration(TimeUnit::Nanosecond))),
            Form::Wrapper => self.value(&only_field(message), path_bytes),
            _ => self.record(message, path_bytes),
        }
    }

    fn record(&mut self, message: &MessageDescriptor, path_bytes: usize) -> Result<Kind, String> {
        if self.path.len() == MAX_LEVELS {
            return Err(format!("has more than {MAX_LEVELS} levels"));
        }
        if message.fields().len() > MAX_MEMBERS {
            let within = if self.path.is_empty() {
                String::new()
            } else {
                format!("contains {}, which ", message.full_name())
            };
            return Err(within + &too_wide(message.fields().len()));
        }
        self.path.push(message.clone());
        self.count += 1;
        let mut members = Vec::with_capacity(message.fields().len());
        for field in fields(message) {
            let kind = self.field(&field, path_bytes + field.name().len() + 1)?;
            let (is_nullable, number) = (field.supports_presence(), Some(field.number()));
            let encoding = Some(Arc::new(Encoding::of_field(&field, &self.path)));
            members.push(Field { is_nullable, number, encoding, ..Field::new(field.name(), kind) });
        }
        self.path.pop();
        Ok(Kind::of_fields(members))
    }

    fn field(&mut self, field: &FieldDescriptor, path_bytes: usize) -> Result<Kind, String> {
        self.count += 1 + usize::from(field.is_list() || field.is_map()) + path_bytes / NAME_BYTES;
        if self.count > MAX_TYPES {
            return Err(format!("has more than {MAX_TYPES} types"));
        }
        Ok(match map_entry(field) {
            Some((_, value)) => Kind::Map(Box::new(self.value(&value, path_bytes)?)),
            None if field.is_list() => Kind::List(Box::new(self.value(field, path_bytes)?)),
            None => self.value(field, path_bytes)?,
        })
    }

    fn value(&mut self, field: &FieldDescriptor, path_bytes: usize) -> Result<Kind, String> {
        Ok(match field.kind() {
            ValueType::Message(message) => return self.message(&message, path_bytes),
            ValueType::Enum(symbols) => Kind::Enum(
                symbols.enum_descriptor_proto().value.iter().map(|it| it.name().to_owned()).collect(),
            ),
            ValueType::Double => Kind::Plain(DeclaredType::Float64),
            ValueType::Float => Kind::Labelled(Logical::Float(32)),
            ValueType::Int32 | ValueType::Sint32 | ValueType::Sfixed32 => Kind::Labelled(Logical::Int(32)),
            ValueType::Int64 | ValueType::Sint64 | ValueType::Sfixed64 => Kind::Plain(DeclaredType::Int64),
            ValueType::Uint32 | ValueType::Fixed32 => Kind::Labelled(Logical::UInt(32)),
            ValueType::Uint64 | ValueType::Fixed64 => Kind::Plain(DeclaredType::UInt64),
            ValueType::Bool => Kind::Plain(DeclaredType::Bool),
            ValueType::String => Kind::Plain(DeclaredType::Text),
            ValueType::Bytes => Kind::Labelled(Logical::Bytes(None)),
        })
    }
}
