//! Writes a message as the JSON of its record, straight from the wire format and without building its values.
//!
//! It follows Protobuf's rules for a field that occurs several times: the last scalar counts, messages are merged,
//! lists are joined, and the last member of a `oneof` and the last entry of a map key replace the earlier ones.
//!
//! The memory is bounded by the length of the message, which has at most one entry for each two bytes, and by the limit
//! on its JSON. That limit is needed because two bytes can stand for a message with thousands of defaults.

use std::collections::BTreeMap;

use hollowcast_records::ingest::Fault;

use super::super::conversion::Storage;
use super::super::message::{push_comma, push_name, push_text};
use super::scalars::{map_key, push_duration, push_enum, push_scalar, push_timestamp};
use super::types::{FieldType, Form, MessageType, ValueType};
use super::unknown_fields::UnknownField;
use super::wire::{Entry, MAX_DEPTH, Wire, WireType, too_deep};

pub(super) struct Transcoder<'t> {
    types: &'t [MessageType],
    pub(super) json: Vec<u8>,
    max_json_bytes: usize,
    /// The JSON of replaced values. It counts towards the limit, which thereby also bounds the time.
    discarded_bytes: usize,
    /// The messages around the current value.
    path: Vec<usize>,
    /// The first few unknown fields.
    pub(super) unknown: Vec<UnknownField>,
}

impl<'t> Transcoder<'t> {
    pub(super) fn new(types: &'t [MessageType], max_json_bytes: usize) -> Self {
        let (json, path, unknown) = Default::default();
        Self { types, json, max_json_bytes, discarded_bytes: 0, path, unknown }
    }

    /// Writes a whole key or value.
    pub(super) fn root(&mut self, index: usize, bytes: &[u8]) -> Result<(), Fault> {
        self.json.reserve(2 * bytes.len());
        self.message(index, &[Entry { number: 0, wire_type: WireType::Bytes, bytes }], Storage::Fields)?;
        self.check_length()
    }

    /// Writes the message that `parts` give when they are merged.
    fn message(&mut self, index: usize, parts: &[Entry<'_>], storage: Storage) -> Result<(), Fault> {
        if self.path.len() == MAX_DEPTH {
            return Err(too_deep());
        }
        let message = &self.types[index];
        let storage = if message.is_json() || self.path.contains(&index) { Storage::Json } else { storage };
        self.path.push(index);
        let entries = self.entries(message, parts)?;
        let of = |at: usize| entries_of(&message.fields[at], &entries);
        let bits = |at: usize| of(at).last().map_or(0, Entry::bits);
        match message.form {
            Form::Timestamp => push_timestamp(bits(0) as i64, bits(1) as i32, &mut self.json)?,
            Form::Duration => push_duration(bits(0) as i64, bits(1) as i32, &mut self.json)?,
            Form::Wrapper => self.single(&message.fields[0].value, of(0), storage)?,
            Form::JsonCollection => self.field(&message.fields[0], of(0), storage)?,
            Form::JsonValue => match entries.first().and_then(|entry| message.field(entry.number)) {
                Some(field) if !matches!(field.value, ValueType::Enum(_)) => {
                    self.field(field, &entries, storage)?;
                    // `Value` has only doubles, and stands for JSON in which a whole number has no point.
                    if self.json.ends_with(b".0") {
                        self.json.truncate(self.json.len() - 2);
                    }
                }
                _ => self.json.extend(b"null"),
            },
            Form::Fields | Form::MapEntry => {
                self.json.push(b'{');
                for (at, field) in message.fields.iter().enumerate() {
                    push_name(&field.name, &mut self.json);
                    self.field(field, of(at), storage).map_err(|fault| fault.within(&field.name))?;
                }
                self.json.push(b'}');
            }
        }
        self.path.pop();
        Ok(())
    }

    /// Returns the entries of the known fields that count, sorted by their numbers and otherwise in their order.
    fn entries<'b>(&mut self, message: &MessageType, parts: &[Entry<'b>]) -> Result<Vec<Entry<'b>>, Fault> {
        let mut entries = Vec::new();
        for part in parts {
            let mut wire = Wire(part.bytes);
            while let Some(entry) = wire.entry()? {
                match message.field(entry.number) {
                    Some(field) => entries.push(checked(field, entry)?),
                    None => UnknownField::note(&message.name, entry.number, &mut self.unknown),
                }
            }
        }
        if message.oneofs > 0 && entries.len() > 1 {
            self.drop_replaced_members(message, &mut entries)?;
        }
        entries.sort_by_key(|entry| entry.number);
        Ok(entries)
    }

    /// Keeps only the last member of each `oneof`, with its entries since another member was last set.
    fn drop_replaced_members(
        &mut self,
        message: &MessageType,
        entries: &mut Vec<Entry<'_>>,
    ) -> Result<(), Fault> {
        /// No field has this number.
        const REPLACED: u32 = 0;
        let mut last_members = vec![None; message.oneofs];
        for entry in entries.iter_mut().rev() {
            let Some(field @ FieldType { oneof: Some(oneof), .. }) = message.field(entry.number) else {
                continue;
            };
            let member = last_members[*oneof].get_or_insert(entry.number);
            if *member != entry.number {
                self.discard(|this| this.field(field, &[*entry], Storage::Json))
                    .map_err(|fault| fault.within(&field.name))?;
                (*member, entry.number) = (REPLACED, REPLACED);
            }
        }
        entries.retain(|entry| entry.number != REPLACED);
        Ok(())
    }

    fn field(&mut self, field: &FieldType, entries: &[Entry<'_>], storage: Storage) -> Result<(), Fault> {
        match field.map_entry(self.types) {
            Some(entry_type) => self.map(entry_type, entries, storage),
            None if field.is_repeated => self.list(&field.value, entries, storage),
            None if entries.is_empty() && field.has_presence => {
                self.json.extend(b"null");
                self.check_length()
            }
            None => self.single(&field.value, entries, storage),
        }
    }

    /// Writes the value that the entries of one field give together, or the default if there are none.
    fn single(&mut self, value: &ValueType, entries: &[Entry<'_>], storage: Storage) -> Result<(), Fault> {
        match value {
            ValueType::Message(index, _) => self.message(*index, entries, storage)?,
            ValueType::Enum(symbols) => push_enum(symbols, entries.last(), &mut self.json),
            ValueType::Scalar(scalar, _) => {
                for replaced in entries.iter().rev().skip(1) {
                    self.discard(|this| push_scalar(*scalar, Some(replaced), &mut this.json))?;
                }
                push_scalar(*scalar, entries.last(), &mut self.json)?;
            }
        }
        self.check_length()
    }

    fn list(&mut self, element: &ValueType, entries: &[Entry<'_>], storage: Storage) -> Result<(), Fault> {
        self.json.push(b'[');
        for entry in entries {
            if entry.wire_type == element.wire_type() {
                push_comma(&mut self.json);
                self.single(element, &[*entry], storage)?;
                continue;
            }
            let mut packed = Wire(entry.bytes);
            while !packed.0.is_empty() {
                push_comma(&mut self.json);
                self.single(element, &[packed.value(entry.number, element.wire_type())?], storage)?;
            }
        }
        self.json.push(b']');
        self.check_length()
    }

    /// Sorts the keys, because writers put them in any order, and equal maps must give equal records.
    fn map(
        &mut self,
        entry_type: &MessageType,
        entries: &[Entry<'_>],
        storage: Storage,
    ) -> Result<(), Fault> {
        let [key_field @ FieldType { value: ValueType::Scalar(key_type, _), .. }, value_field] =
            &entry_type.fields[..]
        else {
            unreachable!("the form of the entry was checked")
        };
        let push_value = |this: &mut Self, entry: Entry<'_>| {
            let members = this.entries(entry_type, &[entry])?;
            this.single(&value_field.value, entries_of(value_field, &members), storage)
        };
        let mut sorted = BTreeMap::new();
        for entry in entries {
            let members = self.entries(entry_type, &[*entry])?;
            let key = map_key(*key_type, entries_of(key_field, &members).last())?;
            if let Some(replaced) = sorted.insert(key, *entry) {
                self.discard(|this| push_value(this, replaced))?;
            }
        }
        let is_object = storage == Storage::Json;
        self.json.push(if is_object { b'{' } else { b'[' });
        for (key, entry) in sorted {
            if is_object {
                push_name(&key, &mut self.json);
                push_value(self, entry)?;
            } else {
                push_comma(&mut self.json);
                self.json.extend(b"{\"key\":");
                push_text(&key, &mut self.json);
                self.json.extend(b",\"value\":");
                push_value(self, entry)?;
                self.json.push(b'}');
            }
        }
        self.json.push(if is_object { b'}' } else { b']' });
        self.check_length()
    }

    /// Checks a value that a later value replaces. Google's decoders would refuse the raw bytes if it were malformed.
    fn discard(&mut self, write: impl FnOnce(&mut Self) -> Result<(), Fault>) -> Result<(), Fault> {
        let start = self.json.len();
        write(self)?;
        self.discarded_bytes += self.json.len() - start;
        self.json.truncate(start);
        self.check_length()
    }

    fn check_length(&self) -> Result<(), Fault> {
        if self.json.len() + self.discarded_bytes > self.max_json_bytes {
            let expected = format!("at most {} bytes of JSON with the defaults", self.max_json_bytes);
            return Err(Fault::value(expected, "more"));
        }
        Ok(())
    }
}

/// Refuses an entry of the wrong wire type. A list of numbers may be packed or not, whatever its field declares.
fn checked<'b>(field: &FieldType, entry: Entry<'b>) -> Result<Entry<'b>, Fault> {
    let expected = field.value.wire_type();
    let is_packed = field.is_repeated && entry.wire_type == WireType::Bytes && expected != WireType::Group;
    if entry.wire_type == expected || is_packed {
        return Ok(entry);
    }
    let found = format!("the wrong wire type, {}", entry.wire_type.describe());
    Err(Fault::value(expected.describe(), found).within(&field.name))
}

/// Finds the entries of a field among sorted entries.
fn entries_of<'e, 'b>(field: &FieldType, entries: &'e [Entry<'b>]) -> &'e [Entry<'b>] {
    let rest = &entries[entries.partition_point(|entry| entry.number < field.number)..];
    &rest[..rest.partition_point(|entry| entry.number == field.number)]
}
