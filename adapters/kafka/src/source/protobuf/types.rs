//! The message types that a source uses, in the form that the decoder needs.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

use xxhash_rust::xxh3::{Xxh3, xxh3_64};

use super::descriptor_set::{Definition, Descriptor, DescriptorSet, NAME, damaged};
use super::wire::{MAX_NUMBER, WireType};

/// The most fields and enum values in all types that are used.
const MAX_MEMBERS: usize = 100_000;

const MESSAGE_FIELD: u32 = 2;
const MESSAGE_OPTIONS: u32 = 7;
const OPTIONS_MAP_ENTRY: u32 = 7;
const FIELD_NUMBER: u32 = 3;
const FIELD_LABEL: u32 = 4;
const FIELD_TYPE: u32 = 5;
const FIELD_TYPE_NAME: u32 = 6;
const FIELD_ONEOF: u32 = 9;
const LABEL_REPEATED: u64 = 3;
const ENUM_VALUE: u32 = 2;
const VALUE_NUMBER: u32 = 2;

pub(super) struct MessageType {
    pub(super) name: String,
    pub(super) form: Form,
    /// In the order of their declaration.
    pub(super) fields: Vec<FieldType>,
    /// The index in `fields` of each number.
    by_number: BTreeMap<u32, usize>,
    /// The number of `oneof`s. An `optional` field of proto3 is the only member of its own `oneof`.
    pub(super) oneofs: usize,
}

/// What a message stands for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    Fields,
    /// Its fields are the key and the value.
    MapEntry,
    /// The scalar in its only field.
    Wrapper,
    /// `Struct` or `ListValue`: the JSON in its only field.
    JsonCollection,
    /// `Value`: the JSON in the field that is set.
    JsonValue,
    Timestamp,
    Duration,
}

pub(super) struct FieldType {
    pub(super) name: String,
    pub(super) number: u32,
    pub(super) value: ValueType,
    pub(super) is_repeated: bool,
    /// Whether an absent value is null, instead of the default of its type.
    pub(super) has_presence: bool,
    pub(super) oneof: Option<usize>,
}

pub(super) enum ValueType {
    Scalar(Scalar, WireType),
    Enum(Arc<EnumType>),
    /// With the index of the type. Its wire type is that of bytes, or of a group.
    Message(usize, WireType),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Scalar {
    Double,
    Float,
    Int32,
    Int64,
    UInt32,
    UInt64,
    SInt32,
    SInt64,
    Bool,
    String,
    Bytes,
}

#[derive(Debug, PartialEq)]
pub(super) struct EnumType {
    /// The hash of its definition.
    pub(super) hash: u64,
    /// In the order of their declaration. The first name is the default.
    pub(super) names: Arc<[String]>,
    /// The index of the first name of each number.
    by_number: BTreeMap<i32, usize>,
}

/// Collects the types that some messages use.
pub(super) struct TypeLoader<'s> {
    set: &'s DescriptorSet<'s>,
    /// The messages that were referred to, in the order of their indexes.
    messages: Vec<(&'s str, Definition<'s>)>,
    indexes: HashMap<&'s str, usize>,
    enums: HashMap<&'s str, Arc<EnumType>>,
    members: usize,
    hash: Xxh3,
}

impl MessageType {
    /// Returns the field with this number.
    pub(super) fn field(&self, number: u32) -> Option<&FieldType> {
        self.by_number.get(&number).map(|at| &self.fields[*at])
    }

    /// Returns whether a field of this type is stored as JSON. An empty struct would get no field.
    pub(super) fn is_json(&self) -> bool {
        matches!(self.form, Form::JsonCollection | Form::JsonValue) || self.fields.is_empty()
    }
}

impl FieldType {
    /// Returns the type of the entries if the field is a map.
    pub(super) fn map_entry<'t>(&self, types: &'t [MessageType]) -> Option<&'t MessageType> {
        let ValueType::Message(index, _) = self.value else { return None };
        Some(&types[index]).filter(|entry| self.is_repeated && entry.form == Form::MapEntry)
    }

    /// Returns the type of a field that holds a single scalar.
    fn scalar(&self) -> Option<Scalar> {
        match self.value {
            ValueType::Scalar(scalar, _) if !self.is_repeated => Some(scalar),
            _ => None,
        }
    }
}

impl ValueType {
    pub(super) fn wire_type(&self) -> WireType {
        match self {
            Self::Scalar(_, wire_type) | Self::Message(_, wire_type) => *wire_type,
            Self::Enum(_) => WireType::Varint,
        }
    }
}

impl EnumType {
    /// Yields each number with the name that records get for it.
    pub(super) fn values(&self) -> impl Iterator<Item = (i32, &str)> {
        self.by_number.iter().map(|(number, at)| (*number, self.names[*at].as_str()))
    }

    pub(super) fn name(&self, number: i32) -> Option<&str> {
        self.by_number.get(&number).map(|at| self.names[*at].as_str())
    }
}

impl<'s> TypeLoader<'s> {
    pub(super) fn new(set: &'s DescriptorSet<'s>) -> Self {
        let (messages, indexes, enums) = Default::default();
        Self { set, messages, indexes, enums, members: 0, hash: Xxh3::new() }
    }

    /// Returns the index that a message will have, or `None` if the set has no such message.
    pub(super) fn message(&mut self, name: &str) -> Option<usize> {
        let (name, definition) = self.set.find(name).filter(|(_, definition)| !definition.is_enum)?;
        Some(*self.indexes.entry(name).or_insert_with(|| {
            self.messages.push((name, definition));
            self.messages.len() - 1
        }))
    }

    /// Returns the messages and all messages within them, and a hash of their definitions.
    pub(super) fn finish(mut self) -> Result<(Vec<MessageType>, u64), String> {
        let mut types = Vec::new();
        while let Some(&(name, definition)) = self.messages.get(types.len()) {
            types.push(self.message_type(name, definition)?);
        }
        Ok((types, self.hash.digest()))
    }

    fn message_type(&mut self, name: &str, definition: Definition<'s>) -> Result<MessageType, String> {
        self.admit(name, definition)?;
        let (mut fields, mut by_number, mut names, mut oneofs) =
            (Vec::new(), BTreeMap::new(), HashSet::new(), HashMap::new());
        for descriptor in definition.descriptor.all(MESSAGE_FIELD) {
            let descriptor = self.count(descriptor?)?;
            let (own, number) = (descriptor.text(NAME)?, descriptor.integer(FIELD_NUMBER)?.unwrap_or(0));
            let is_valid = !own.is_empty() && (1..=MAX_NUMBER).contains(&number);
            if !is_valid || !names.insert(own) || by_number.insert(number as u32, fields.len()).is_some() {
                return Err(damaged(&format!("a field of {name} has no name or number of its own")));
            }
            let (value, known) = (self.value_type(descriptor)?, oneofs.len());
            let is_repeated = descriptor.integer(FIELD_LABEL)? == Some(LABEL_REPEATED);
            let oneof = descriptor.integer(FIELD_ONEOF)?.map(|index| *oneofs.entry(index).or_insert(known));
            let is_explicit =
                definition.syntax != "proto3" || oneof.is_some() || matches!(value, ValueType::Message(..));
            let (name, number, has_presence) = (own.to_owned(), number as u32, is_explicit && !is_repeated);
            fields.push(FieldType { name, number, value, is_repeated, has_presence, oneof });
        }
        let is_entry = definition.descriptor.last(MESSAGE_OPTIONS)?.integer(OPTIONS_MAP_ENTRY)? == Some(1);
        let form = form(name, is_entry, &fields)
            .ok_or_else(|| damaged(&format!("{name} does not have the fields that Protobuf gives it")))?;
        Ok(MessageType { name: name.to_owned(), form, fields, by_number, oneofs: oneofs.len() })
    }

    fn value_type(&mut self, field: Descriptor<'s>) -> Result<ValueType, String> {
        use WireType::{Bytes, Fixed32, Fixed64, Group, Varint};
        let written = field.text(FIELD_TYPE_NAME)?;
        let name = written.strip_prefix('.').unwrap_or(written);
        let missing = || format!("it lacks the type {name}: pass --include_imports to protoc");
        let (scalar, wire_type) = match field.integer(FIELD_TYPE)?.unwrap_or(0) {
            1 => (Scalar::Double, Fixed64),
            2 => (Scalar::Float, Fixed32),
            3 => (Scalar::Int64, Varint),
            4 => (Scalar::UInt64, Varint),
            5 => (Scalar::Int32, Varint),
            6 => (Scalar::UInt64, Fixed64),
            7 => (Scalar::UInt32, Fixed32),
            8 => (Scalar::Bool, Varint),
            9 => (Scalar::String, Bytes),
            10 => return Ok(ValueType::Message(self.message(name).ok_or_else(missing)?, Group)),
            11 => return Ok(ValueType::Message(self.message(name).ok_or_else(missing)?, Bytes)),
            12 => (Scalar::Bytes, Bytes),
            13 => (Scalar::UInt32, Varint),
            14 => {
                let found = self.set.find(name).filter(|(_, definition)| definition.is_enum);
                let (name, definition) = found.ok_or_else(missing)?;
                return self.enum_type(name, definition).map(ValueType::Enum);
            }
            15 => (Scalar::Int32, Fixed32),
            16 => (Scalar::Int64, Fixed64),
            17 => (Scalar::SInt32, Varint),
            18 => (Scalar::SInt64, Varint),
            _ => return Err(damaged("a field has no known type")),
        };
        Ok(ValueType::Scalar(scalar, wire_type))
    }

    fn enum_type(&mut self, name: &'s str, definition: Definition<'s>) -> Result<Arc<EnumType>, String> {
        if let Some(known) = self.enums.get(name) {
            return Ok(Arc::clone(known));
        }
        self.admit(name, definition)?;
        let (mut names, mut by_number) = (Vec::new(), BTreeMap::new());
        for value in definition.descriptor.all(ENUM_VALUE) {
            let value = self.count(value?)?;
            by_number.entry(value.integer(VALUE_NUMBER)?.unwrap_or(0) as i32).or_insert(names.len());
            names.push(value.text(NAME)?.to_owned());
        }
        if names.is_empty() {
            return Err(damaged(&format!("the enum {name} has no values")));
        }
        let loaded =
            Arc::new(EnumType { hash: xxh3_64(definition.descriptor.0), names: names.into(), by_number });
        self.enums.insert(name, Arc::clone(&loaded));
        Ok(loaded)
    }

    /// Adds a definition to the hash. Refuses editions, whose features change the presence and the encoding of fields.
    fn admit(&mut self, name: &str, definition: Definition<'_>) -> Result<(), String> {
        let Definition { descriptor, file, syntax, .. } = definition;
        if !["", "proto2", "proto3"].contains(&syntax) {
            return Err(format!(
                "{file} has the syntax {syntax:?}, but only proto2 and proto3 are supported"
            ));
        }
        [name.as_bytes(), syntax.as_bytes(), descriptor.0].iter().for_each(|part| self.hash.update(part));
        Ok(())
    }

    fn count(&mut self, member: Descriptor<'s>) -> Result<Descriptor<'s>, String> {
        self.members += 1;
        if self.members > MAX_MEMBERS {
            return Err(format!("its types have more than {MAX_MEMBERS} fields and enum values"));
        }
        Ok(member)
    }
}

/// Returns `None` if a map entry or a well-known type has other fields than the decoder relies on.
fn form(name: &str, is_entry: bool, fields: &[FieldType]) -> Option<Form> {
    let is_time = |seconds: &FieldType, nanos: &FieldType| {
        (seconds.scalar(), nanos.scalar()) == (Some(Scalar::Int64), Some(Scalar::Int32))
    };
    let (form, is_valid) = match (name.strip_prefix("google.protobuf.").unwrap_or_default(), fields) {
        (_, [key, value]) if is_entry => {
            let is_key = |key| !matches!(key, Scalar::Double | Scalar::Float | Scalar::Bytes);
            let is_plain = !value.is_repeated && key.oneof.is_none() && value.oneof.is_none();
            (Form::MapEntry, is_plain && key.scalar().is_some_and(is_key))
        }
        _ if is_entry => return None,
        ("Timestamp", _) => (Form::Timestamp, matches!(fields, [seconds, nanos] if is_time(seconds, nanos))),
        ("Duration", _) => (Form::Duration, matches!(fields, [seconds, nanos] if is_time(seconds, nanos))),
        ("Struct" | "ListValue", _) => (Form::JsonCollection, matches!(fields, [only] if only.is_repeated)),
        ("Value", _) => (Form::JsonValue, fields.iter().all(|field| field.oneof == Some(0))),
        (
            "DoubleValue" | "FloatValue" | "Int64Value" | "UInt64Value" | "Int32Value" | "UInt32Value"
            | "BoolValue" | "StringValue" | "BytesValue",
            _,
        ) => (Form::Wrapper, matches!(fields, [only] if only.scalar().is_some())),
        _ => (Form::Fields, true),
    };
    is_valid.then_some(form)
}
