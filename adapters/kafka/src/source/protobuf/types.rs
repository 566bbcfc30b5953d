//! Loads a descriptor set, and tells what its message types stand for.

use std::collections::HashSet;

use prost_reflect::prost::Message as _;
use prost_reflect::prost_types::field_descriptor_proto::Type;
use prost_reflect::prost_types::{DescriptorProto, FileDescriptorSet};
use prost_reflect::{DescriptorPool, FieldDescriptor, Kind as ValueType, MessageDescriptor};
use xxhash_rust::xxh3::Xxh3;

/// The types of a descriptor set, as `protoc` and `buf` write it.
pub(super) struct Types {
    pub(super) pool: DescriptorPool,
    /// The same types with 64 bits for each varint, and with lists of entries instead of maps. The library would
    /// silently cut a value that is too wide for its field, and read a value of any wire type as the entry of a map.
    wide: DescriptorPool,
    /// The files that use editions, whose features change the presence and the encoding of fields.
    unsupported: HashSet<String>,
}

/// What a message stands for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    Fields,
    /// The scalar in its only field.
    Wrapper,
    /// `Struct` or `ListValue`: the JSON in its only field.
    JsonCollection,
    /// `Value`: the JSON in the field that is set.
    JsonValue,
    Timestamp,
    Duration,
}

impl Types {
    pub(super) fn read(bytes: &[u8]) -> Result<Self, String> {
        let mut set = FileDescriptorSet::decode(bytes).map_err(damaged)?;
        // Sets that were concatenated repeat their common imports.
        let mut seen = HashSet::new();
        set.file.retain(|file| seen.insert(file.encode_to_vec()));
        let names: HashSet<_> = set.file.iter().map(|file| file.name().to_owned()).collect();
        if names.is_empty() {
            return Err(damaged("it has no files"));
        }
        let mut unsupported = HashSet::new();
        for file in &mut set.file {
            let name = file.name().to_owned();
            if let Some(import) = file.dependency.iter().find(|import| !names.contains(*import)) {
                return Err(format!(
                    "it lacks {import}, which {name} imports: pass --include_imports to protoc"
                ));
            }
            // The library panics on editions. Such a file does no harm unless its types are used.
            let syntax = file.syntax.take_if(|syntax| syntax != "proto3");
            unsupported
                .extend(syntax.filter(|syntax| !["", "proto2"].contains(&syntax.as_str())).map(|_| name));
            // Extensions count as unknown fields.
            file.extension.clear();
            each_message(&mut file.message_type, &|message| message.extension.clear());
        }
        let pool = pool_of(set)?;
        let mut wide = FileDescriptorSet { file: pool.file_descriptor_protos().cloned().collect() };
        wide.file.iter_mut().for_each(|file| each_message(&mut file.message_type, &widen));
        Ok(Self { pool, wide: pool_of(wide)?, unsupported })
    }

    pub(super) fn widened(&self, message: &MessageDescriptor) -> MessageDescriptor {
        self.wide.get_message_by_name(message.full_name()).expect("both pools have the same messages")
    }

    /// Checks these messages and all types within them, and returns a hash of their definitions.
    pub(super) fn admit(&self, messages: impl Iterator<Item = MessageDescriptor>) -> Result<u64, String> {
        let (mut waiting, mut seen) = (messages.map(ValueType::Message).collect::<Vec<_>>(), HashSet::new());
        let mut hash = Xxh3::new();
        while let Some(next) = waiting.pop() {
            let (name, file, definition) = match &next {
                ValueType::Message(it) => {
                    (it.full_name(), it.parent_file(), it.descriptor_proto().encode_to_vec())
                }
                ValueType::Enum(it) => {
                    (it.full_name(), it.parent_file(), it.enum_descriptor_proto().encode_to_vec())
                }
                _ => continue,
            };
            if self.unsupported.contains(file.name()) {
                return Err(format!(
                    "{} uses editions, but only proto2 and proto3 are supported",
                    file.name()
                ));
            }
            if next.as_message().is_some_and(|message| !has_usual_fields(message)) {
                return Err(damaged(format!("{name} does not have the fields that Protobuf gives it")));
            }
            if seen.insert(name.to_owned()) {
                let syntax = file.file_descriptor_proto().syntax();
                [name.as_bytes(), syntax.as_bytes(), &definition].iter().for_each(|part| hash.update(part));
                waiting.extend(next.as_message().into_iter().flat_map(fields).map(|field| field.kind()));
            }
        }
        Ok(hash.digest())
    }
}

impl Form {
    pub(super) fn of(message: &MessageDescriptor) -> Self {
        match message.full_name().strip_prefix("google.protobuf.") {
            Some("Timestamp") => Self::Timestamp,
            Some("Duration") => Self::Duration,
            Some("Struct" | "ListValue") => Self::JsonCollection,
            Some("Value") => Self::JsonValue,
            Some(
                "DoubleValue" | "FloatValue" | "Int64Value" | "UInt64Value" | "Int32Value" | "UInt32Value"
                | "BoolValue" | "StringValue" | "BytesValue",
            ) => Self::Wrapper,
            _ => Self::Fields,
        }
    }
}

/// Yields the fields in the order of their declaration. The library sorts them by number.
pub(super) fn fields(message: &MessageDescriptor) -> impl Iterator<Item = FieldDescriptor> {
    message.descriptor_proto().field.iter().filter_map(|field| message.get_field(field.number() as u32))
}

/// Returns the field of a wrapper, a `Struct` or a `ListValue`.
pub(super) fn only_field(message: &MessageDescriptor) -> FieldDescriptor {
    message.get_field(1).expect("the fields of well-known types were checked")
}

/// Returns the fields for the key and the value if `field` is a map.
pub(super) fn map_entry(field: &FieldDescriptor) -> Option<(FieldDescriptor, FieldDescriptor)> {
    let entry = field.is_map().then(|| field.kind())?;
    entry.as_message().map(|entry| (entry.map_entry_key_field(), entry.map_entry_value_field()))
}

/// Returns whether a field of this type is stored as JSON. An empty struct would get no field.
pub(super) fn is_json(message: &MessageDescriptor) -> bool {
    matches!(Form::of(message), Form::JsonCollection | Form::JsonValue) || message.fields().len() == 0
}

/// Tells whether a map entry or a well-known type has the fields that decoding relies on.
fn has_usual_fields(message: &MessageDescriptor) -> bool {
    use ValueType::{Bytes, Double, Enum, Float, Message};
    let outline = |message: &MessageDescriptor| -> Vec<_> {
        let fields = message.descriptor_proto().field.iter();
        fields.map(|field| (field.number(), field.label(), field.r#type(), field.type_name.clone())).collect()
    };
    if message.is_map_entry() {
        let is_key =
            |key: FieldDescriptor| !matches!(key.kind(), Double | Float | Bytes | Enum(_) | Message(_));
        return message.fields().map(|field| field.number()).eq([1, 2])
            && message.fields().all(|field| !field.is_list() && !field.is_map())
            && is_key(message.map_entry_key_field());
    }
    Form::of(message) == Form::Fields
        || DescriptorPool::global()
            .get_message_by_name(message.full_name())
            .is_some_and(|usual| outline(&usual) == outline(message))
}

fn widen(message: &mut DescriptorProto) {
    // One of the options marks the entry of a map.
    message.options = None;
    for field in &mut message.field {
        let wide = match field.r#type() {
            Type::Int32 | Type::Enum => Type::Int64,
            Type::Uint32 => Type::Uint64,
            Type::Sint32 => Type::Sint64,
            _ => continue,
        };
        field.set_type(wide);
        (field.type_name, field.default_value) = (None, None);
    }
}

fn each_message(messages: &mut [DescriptorProto], change: &impl Fn(&mut DescriptorProto)) {
    for message in messages {
        change(message);
        each_message(&mut message.nested_type, change);
    }
}

/// The library panics on some damaged sets, and refuses a few that `protoc` accepts.
fn pool_of(set: FileDescriptorSet) -> Result<DescriptorPool, String> {
    let loaded = std::panic::catch_unwind(|| DescriptorPool::from_file_descriptor_set(set));
    loaded.map_err(|_| damaged("its definitions cannot be loaded"))?.map_err(|reason| {
        let place = reason.file().map_or_default(|file| format!(" in {file}"));
        format!(
            "{reason}{place}: compile the set from a copy of the .proto files in which you rename or remove such a field, or \
             import the file of such a type directly"
        )
    })
}

fn damaged(reason: impl std::fmt::Display) -> String {
    format!(
        "it is not a valid descriptor set ({reason}): create it with protoc --include_imports --descriptor_set_out=FILE"
    )
}
