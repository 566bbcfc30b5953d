//! Protobuf keys and values, decoded by the user's descriptor set.
//!
//! At startup, [`settings`] finds the named messages among the [`types`] of the set, and derives the [`kinds`] that
//! declare the fields of the dataset. The crate `prost-reflect` decodes each message, and the [`transcoder`] writes it
//! as JSON, which needs no further conversion.
//!
//! One descriptor set decodes old and new messages alike. So another set causes a replay, unless its field [`numbers`]
//! contradict those of the dataset. The schemas of the [`writers`] must fit it too.

mod encoding;
mod framing;
mod kinds;
mod numbers;
mod scalars;
mod settings;
#[cfg(test)]
mod tests;
mod transcoder;
mod types;
mod unknown_fields;
mod writer_schema;
mod writers;

use std::sync::Arc;

use anyhow::Result;
use hollowcast::advice::escaped;
use hollowcast::internal::format::Tags;
use hollowcast::{Error, ErrorKind, State};
use hollowcast_records::ingest::json_lines::{MAX_LINE, Value};
use prost_reflect::{DynamicMessage, MessageDescriptor};

use super::conversion::Storage;
use super::formats::Payload;
use super::kind::{Field, Kind};
use super::message::push_name;
use super::setup::{Setup, Topic};
pub(super) use encoding::Encoding;
use framing::Framing;
use numbers::Numbers;
use transcoder::Transcoder;
use types::Types;
use unknown_fields::{UnknownField, UnknownFields};
pub(super) use writer_schema::WriterSchema;
use writers::Framings;
pub(super) use writers::WriterCheck;

/// Has a hash of the message types in use, and of the settings that choose and check them.
pub(super) const TYPES_TAG: &str = "kafka.protobuf";
/// Has `kafka.raw_field`, unless that is empty.
const RAW_FIELD_TAG: &str = "kafka.raw_field";
const MAX_MESSAGE_BYTES: usize = 16 << 20;

/// The message types of all topics.
pub(super) struct Protobuf {
    topics: Vec<TopicTypes>,
    /// The field for the bytes of each value.
    pub(super) raw_field: Option<String>,
    /// The ids in `kafka.accept_schemas`, as they are shown.
    accepted: Vec<String>,
    pub(super) framings: Framings,
    hash: u64,
}

struct TopicTypes {
    /// `None` if the keys are text, JSON or integers.
    key: Option<Root>,
    value: Root,
    unknown: UnknownFields,
}

/// The type of whole keys or values.
struct Root {
    message: MessageDescriptor,
    /// The type that decodes it, which has 64 bits for each varint.
    wide: MessageDescriptor,
    kind: Arc<Kind>,
    /// The strings that are null if they are absent, each as the numbers of the fields that lead to it.
    null_strings: Vec<Vec<u32>>,
}

impl Protobuf {
    /// Returns the JSON of a record, and its kind.
    pub(super) fn value(&self, topic: usize, bytes: &[u8]) -> Result<(Vec<u8>, Arc<Kind>), String> {
        let TopicTypes { value, unknown, .. } = &self.topics[topic];
        let (transcoder, bare) = transcode(value, bytes, MAX_LINE)?;
        unknown.add(&transcoder.unknown);
        let mut json = transcoder.json;
        if let Some(name) = &self.raw_field {
            json.pop();
            push_name(name, &mut json);
            scalars::push_bytes(bare, &mut json);
            json.push(b'}');
        }
        Ok((json, Arc::clone(&value.kind)))
    }

    /// Returns `None` if the keys of the topic are not Protobuf.
    pub(super) fn key(&self, topic: usize, bytes: &[u8]) -> Result<Option<Payload>, String> {
        let Some(key) = &self.topics[topic].key else { return Ok(None) };
        let (transcoder, _) = transcode(key, bytes, MAX_LINE)?;
        // Keys that differ only in an ignored field would overwrite each other's records.
        if let Some(UnknownField { message, number }) = transcoder.unknown.first() {
            return Err(format!(
                "it has the field number {number}, which {message} lacks: check kafka.key_messages and kafka.descriptor_set"
            ));
        }
        Ok(Some(Payload::new(&transcoder.json, Some(Arc::clone(&key.kind)))))
    }

    /// Returns a warning for each unknown field that a topic has shown since the last call.
    pub(super) fn take_warnings(&self, topics: &[Topic]) -> Vec<String> {
        let warnings = self.topics.iter().zip(topics).flat_map(|(types, topic)| {
            let warnings = types.unknown.take_warnings().into_iter();
            warnings.map(|warning| format!("topic {}: {}", topic.name, escaped(&warning)))
        });
        warnings.collect()
    }

    /// Returns the name of the message type of a topic's values.
    pub(super) fn value_name(&self, topic: usize) -> &str {
        self.topics[topic].value.message.full_name()
    }

    /// Returns the tags for the versions after `continued`. Fails if a number has changed its meaning since that
    /// version.
    pub(super) fn tags_after(&self, continued: Option<&State>, setup: &Setup) -> Result<Tags> {
        let mut earlier = continued.map_or_default(|state| Numbers::of(state.tags()));
        let mut numbers = Numbers::default();
        for (topic, TopicTypes { key, value, .. }) in setup.topics.iter().zip(&self.topics) {
            let renaming = setup.fill.renaming(&topic.type_name);
            let key = key.as_ref().map(|key| renaming.kind("", &Self::key_as_record(key)));
            let added =
                numbers.add(&topic.type_name, (key.as_ref(), &renaming.kind("", &value.kind)), &mut earlier);
            added.map_err(|change| {
                let version = continued.map_or(0, |state| state.version().0);
                let reason = format!(
                    "kafka.descriptor_set: {change}. To keep the change instead, first write all messages again with \
                     the new types, and then set source.replace_version = {version}. That setting converts nothing: it \
                     replaces all records, and reads any remaining older messages with the new types"
                );
                Error::new(ErrorKind::Conflict, reason)
            })?;
        }
        let mut tags = numbers.tags();
        tags.insert(TYPES_TAG.to_owned(), format!("{:016x}", self.hash));
        tags.extend(self.raw_field.clone().map(|name| (RAW_FIELD_TAG.to_owned(), name)));
        Ok(tags)
    }

    /// Gives a key that is a single value, such as an `Int64Value`, a field under which its type is remembered.
    fn key_as_record(key: &Root) -> Kind {
        if !key.kind.members().is_empty() {
            return Kind::clone(&key.kind);
        }
        let encoding = Encoding::of_message(&key.message, "message".to_owned(), &[]);
        let whole = Field::new("(whole key)", Kind::clone(&key.kind));
        Kind::of_fields(vec![Field { number: Some(0), encoding: Some(Arc::new(encoding)), ..whole }])
    }

    /// Explains why a type loses the columns `gone`, which the version with the tags `parent` fills.
    ///
    /// It advises no rename. A renamed field keeps its number, so [`Self::tags_after`] has already refused it.
    pub(super) fn describe_loss(
        &self,
        topic: usize,
        type_name: &str,
        gone: &[&str],
        parent: &Tags,
    ) -> String {
        let raw_field = parent.get(RAW_FIELD_TAG).map(String::as_str).filter(|name| gone.contains(name));
        let removed: Vec<_> = gone.iter().copied().filter(|column| Some(*column) != raw_field).collect();
        let mut reasons = Vec::new();
        if !removed.is_empty() {
            let (message, columns) = (self.value_name(topic), removed.join(", "));
            reasons.push(format!(
                "{message} in kafka.descriptor_set lacks the field {columns}, which {type_name} has: restore it, or set \
                 source.allow_missing, which also removes its values from the records of older messages"
            ));
        }
        if let Some(name) = raw_field {
            reasons.push(format!(
                "kafka.raw_field no longer names the field {name}, which {type_name} has: set kafka.raw_field = \
                 {name:?} again, or set source.allow_missing, which removes the raw bytes from that field in all records"
            ));
        }
        reasons.join("; ")
    }
}

/// Returns whether a row of this kind is Protobuf, and has in `column` what an absent field gives.
pub(super) fn is_unset(row: &Kind, column: &str, value: Value<'_>) -> bool {
    let Some(field) = row.members().iter().find(|field| field.name == column && field.number.is_some())
    else {
        return false;
    };
    match (value, &field.kind) {
        (Value::Null, _) => true,
        _ if field.is_nullable => false,
        (Value::Text(text), Kind::Enum(names)) => names.first().is_some_and(|default| default == text),
        (Value::Text(text), _) => text.is_empty(),
        (Value::Number(number), _) => number.text() == "0",
        (value, _) => matches!(value, Value::Bool(false)),
    }
}

/// Returns the transcoder that has written a message, and the bare message.
fn transcode<'r, 'b>(
    root: &'r Root,
    bytes: &'b [u8],
    max_json_bytes: usize,
) -> Result<(Transcoder<'r>, &'b [u8]), String> {
    let declared = &root.message;
    let invalid = |fault: &str| format!("invalid Protobuf for {}: {fault}", declared.full_name());
    let (framing, bare) = Framing::split(bytes).map_err(invalid)?;
    if bare.len() > MAX_MESSAGE_BYTES {
        return Err(format!("expected at most {MAX_MESSAGE_BYTES} bytes of Protobuf, found {}", bare.len()));
    }
    let message = DynamicMessage::decode(root.wide.clone(), bare).map_err(|error| {
        // A refusal is written to the store, and the number at the end of an error may be a part of a value.
        let error = error.to_string();
        let fault = error.trim_start_matches("failed to decode Protobuf message: ");
        let fault = invalid(fault.trim_end_matches(|letter| matches!(letter, '0'..='9' | ':' | ' ')));
        match framing {
            Some(_) => format!(
                "{fault}; the message has Confluent's framing, so check that its writer puts message indexes after the schema id"
            ),
            None => format!("{fault}; it may be cut off, or have another format or type"),
        }
    })?;
    let mut transcoder = Transcoder::new(&root.null_strings, max_json_bytes);
    transcoder.json.reserve(2 * bare.len());
    transcoder.message(declared, &message, Storage::Fields).map_err(|fault| invalid(&fault.to_string()))?;
    Ok((transcoder, bare))
}

/// Decodes a value of the type `message` in a descriptor set to at most `max_json_bytes` of JSON, for the fuzz target.
pub fn decode_protobuf(
    set: &[u8],
    message: &str,
    bytes: &[u8],
    max_json_bytes: usize,
) -> Result<Vec<u8>, String> {
    let types = Types::read(set)?;
    let message = types.pool.get_message_by_name(message).ok_or("the set has no such message")?;
    types.admit([message.clone()].into_iter())?;
    let root = settings::root(&types, message).map_err(|error| error.to_string())?;
    Ok(transcode(&root, bytes, max_json_bytes)?.0.json)
}
