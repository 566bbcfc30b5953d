//! Writes a decoded message as the JSON of its record.
//!
//! The JSON has a limit of its own, because two bytes can stand for a message with thousands of defaults.

use std::collections::BTreeMap;

use hollowcast_records::ingest::Fault;
use prost_reflect::{
    DynamicMessage, FieldDescriptor, Kind as ValueType, MessageDescriptor, ReflectMessage as _, Value,
};

use super::super::conversion::Storage;
use super::super::message::{push_comma, push_name, push_text};
use super::scalars::{map_key, push_duration, push_scalar, push_timestamp};
use super::types::{Form, fields, is_json, map_entry, only_field};
use super::unknown_fields::UnknownField;

/// The most messages within each other.
const MAX_DEPTH: usize = 32;

pub(super) struct Transcoder<'r> {
    pub(super) json: Vec<u8>,
    max_json_bytes: usize,
    /// The messages around the current value.
    path: Vec<MessageDescriptor>,
    /// The numbers of the fields around the current value.
    numbers: Vec<u32>,
    /// Those of the strings that are null if they are absent.
    null_strings: &'r [Vec<u32>],
    /// The first few unknown fields.
    pub(super) unknown: Vec<UnknownField>,
}

impl<'r> Transcoder<'r> {
    pub(super) fn new(null_strings: &'r [Vec<u32>], max_json_bytes: usize) -> Self {
        let (json, path, numbers, unknown) = Default::default();
        Self { json, max_json_bytes, path, numbers, null_strings, unknown }
    }

    /// `message` has the wide twin of the `declared` type.
    pub(super) fn message(
        &mut self,
        declared: &MessageDescriptor,
        message: &DynamicMessage,
        storage: Storage,
    ) -> Result<(), Fault> {
        if self.path.len() == MAX_DEPTH {
            return Err(Fault::value(format!("at most {MAX_DEPTH} levels of messages"), "more"));
        }
        let storage = if is_json(declared) || self.path.contains(declared) { Storage::Json } else { storage };
        self.path.push(declared.clone());
        self.note_unknown_fields(message);
        let integer = |number| {
            let value = message.get_field_by_number(number).and_then(|value| value.as_i64());
            value.expect("the fields of well-known types were checked")
        };
        match Form::of(declared) {
            Form::Timestamp => push_timestamp(integer(1), integer(2), &mut self.json)?,
            Form::Duration => push_duration(integer(1), integer(2), &mut self.json)?,
            Form::Wrapper | Form::JsonCollection => self.field(&only_field(declared), message, storage)?,
            Form::JsonValue => match declared.fields().find(|it| message.has_field_by_number(it.number())) {
                Some(field) if field.kind().as_enum().is_none() => {
                    self.field(&field, message, storage)?;
                    // `Value` has only doubles, and stands for JSON in which a whole number has no point.
                    if self.json.ends_with(b".0") {
                        self.json.truncate(self.json.len() - 2);
                    }
                }
                _ => self.json.extend(b"null"),
            },
            Form::Fields => {
                self.json.push(b'{');
                for field in fields(declared) {
                    push_name(field.name(), &mut self.json);
                    self.numbers.push(field.number());
                    self.field(&field, message, storage).map_err(|fault| fault.within(field.name()))?;
                    self.numbers.pop();
                }
                self.json.push(b'}');
            }
        }
        self.path.pop();
        self.check_length()
    }

    fn field(
        &mut self,
        field: &FieldDescriptor,
        message: &DynamicMessage,
        storage: Storage,
    ) -> Result<(), Fault> {
        let is_nullable = field.supports_presence() || self.null_strings.contains(&self.numbers);
        if is_nullable && !message.has_field_by_number(field.number()) {
            self.json.extend(b"null");
            return Ok(());
        }
        match &*message.get_field_by_number(field.number()).expect("the message has this type") {
            Value::List(entries) if field.is_map() => self.map(field, entries, storage),
            value => self.value(&field.kind(), value, storage),
        }
    }

    fn value(&mut self, declared: &ValueType, value: &Value, storage: Storage) -> Result<(), Fault> {
        match (declared, value) {
            (_, Value::List(elements)) => {
                self.json.push(b'[');
                for element in elements {
                    push_comma(&mut self.json);
                    self.value(declared, element, storage)?;
                }
                self.json.push(b']');
            }
            (ValueType::Message(declared), Value::Message(message)) => {
                self.message(declared, message, storage)?;
            }
            _ => push_scalar(declared, value, &mut self.json)?,
        }
        self.check_length()
    }

    /// Sorts the keys, because writers put them in any order, and equal maps must give equal records.
    fn map(&mut self, field: &FieldDescriptor, entries: &[Value], storage: Storage) -> Result<(), Fault> {
        let (key_field, value_field) = map_entry(field).expect("the field is a map");
        let mut sorted = BTreeMap::new();
        for entry in entries.iter().filter_map(Value::as_message) {
            self.note_unknown_fields(entry);
            let part =
                |number| entry.get_field_by_number(number).expect("the fields of entries were checked");
            sorted.insert(map_key(&key_field.kind(), &part(1))?, part(2));
        }
        let is_object = storage == Storage::Json;
        self.json.push(if is_object { b'{' } else { b'[' });
        for (key, value) in sorted {
            if is_object {
                push_name(&key, &mut self.json);
            } else {
                push_comma(&mut self.json);
                self.json.extend(b"{\"key\":");
                push_text(&key, &mut self.json);
                self.json.extend(b",\"value\":");
            }
            self.value(&value_field.kind(), &value, storage)?;
            self.json.extend((!is_object).then_some(b'}'));
        }
        self.json.push(if is_object { b'}' } else { b']' });
        Ok(())
    }

    fn note_unknown_fields(&mut self, message: &DynamicMessage) {
        for field in message.unknown_fields() {
            UnknownField::note(message.descriptor().full_name(), field.number(), &mut self.unknown);
        }
    }

    fn check_length(&self) -> Result<(), Fault> {
        if self.json.len() > self.max_json_bytes {
            let expected = format!("at most {} bytes of JSON with the defaults", self.max_json_bytes);
            return Err(Fault::value(expected, "more"));
        }
        Ok(())
    }
}
