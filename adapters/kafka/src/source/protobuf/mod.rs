//! Protobuf keys and values, decoded by the user's descriptor set instead of a schema registry.
//!
//! At startup, [`settings`] finds the named messages in the [`descriptor_set`], loads their [`types`], and derives the
//! [`kinds`] that declare the fields of the dataset. The [`transcoder`] then writes each message as JSON, which needs
//! no further conversion.
//!
//! One descriptor set decodes old and new messages alike. So another set causes a replay, unless its field [`numbers`]
//! contradict those of the dataset.

mod descriptor_set;
mod kinds;
mod numbers;
mod scalars;
mod settings;
#[cfg(test)]
mod tests;
mod transcoder;
mod types;
mod unknown_fields;
mod wire;

use std::sync::Arc;

use anyhow::Result;
use hollowcast::format::Tags;
use hollowcast::{Error, ErrorKind, State};
use hollowcast_records::ingest::json_lines::{MAX_LINE, Value};

use super::formats::Payload;
use super::kind::Kind;
use super::message::push_name;
use super::setup::Setup;
use descriptor_set::DescriptorSet;
use numbers::Numbers;
use transcoder::Transcoder;
use types::{MessageType, TypeLoader};
use unknown_fields::{UnknownField, UnknownFields};

/// Has a hash of the message types in use, and of the settings that choose them.
pub(super) const TYPES_TAG: &str = "kafka.protobuf";
const MAX_MESSAGE_BYTES: usize = 16 << 20;

/// The message types of all topics.
pub(super) struct Protobuf {
    types: Vec<MessageType>,
    topics: Vec<TopicTypes>,
    /// The field for the bytes of each value.
    pub(super) raw_field: Option<String>,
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
    index: usize,
    kind: Arc<Kind>,
}

impl Protobuf {
    /// Returns the JSON of a record, and its kind.
    pub(super) fn value(&self, topic: usize, bytes: &[u8]) -> Result<(Vec<u8>, Arc<Kind>), String> {
        let TopicTypes { value, unknown, .. } = &self.topics[topic];
        let (transcoder, bare) = transcode(&self.types, value.index, bytes, MAX_LINE)?;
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
        let (transcoder, _) = transcode(&self.types, key.index, bytes, MAX_LINE)?;
        // Keys that differ only in an ignored field would overwrite each other's records.
        if let Some(UnknownField { message, number }) = transcoder.unknown.first() {
            return Err(format!(
                "it has the field number {number}, which {message} lacks: check kafka.key_messages and kafka.descriptor_set"
            ));
        }
        Ok(Some(Payload::new(&transcoder.json, Some(Arc::clone(&key.kind)))))
    }

    /// Returns a warning for each unknown field that the values of a topic have shown since the last call.
    pub(super) fn take_warnings(&self, topic: usize) -> Vec<String> {
        self.topics[topic].unknown.take_warnings()
    }

    /// Returns the name of the message type of a topic's values.
    pub(super) fn value_name(&self, topic: usize) -> &str {
        &self.types[self.topics[topic].value.index].name
    }

    /// Returns the tags for the versions after `continued`. Fails if a field of that version has changed its number.
    pub(super) fn tags_after(&self, continued: Option<&State>, setup: &Setup) -> Result<Tags> {
        let mut earlier = continued.map(|state| Numbers::of(state.tags())).unwrap_or_default();
        let mut numbers = Numbers::default();
        for (topic, TopicTypes { key, value, .. }) in setup.topics.iter().zip(&self.topics) {
            let renaming = setup.fill.renaming(&topic.type_name);
            let key = key.as_ref().map(|key| renaming.kind("", &key.kind));
            let added =
                numbers.add(&topic.type_name, (key.as_ref(), &renaming.kind("", &value.kind)), &mut earlier);
            added.map_err(|change| {
                let version = continued.map_or(0, |state| state.version().0);
                let reason = format!(
                    "kafka.descriptor_set: {change}, so older messages would give it wrong values: restore the number, \
                     or set source.replace_version = {version} to replace all records"
                );
                Error::new(ErrorKind::Conflict, reason)
            })?;
        }
        let mut tags = numbers.tags();
        tags.insert(TYPES_TAG.to_owned(), format!("{:016x}", self.hash));
        Ok(tags)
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

/// Returns the transcoder that has written a message, and the message without its prefix.
fn transcode<'t, 'b>(
    types: &'t [MessageType],
    index: usize,
    bytes: &'b [u8],
    max_json_bytes: usize,
) -> Result<(Transcoder<'t>, &'b [u8]), String> {
    let invalid = |fault| format!("invalid Protobuf for {}: {fault}", types[index].name);
    let bare = wire::without_prefix(bytes).map_err(invalid)?;
    if bare.len() > MAX_MESSAGE_BYTES {
        return Err(format!("expected at most {MAX_MESSAGE_BYTES} bytes of Protobuf, found {}", bare.len()));
    }
    let mut transcoder = Transcoder::new(types, max_json_bytes);
    transcoder.root(index, bare).map_err(invalid)?;
    Ok((transcoder, bare))
}

/// Decodes a value of the type `message` in a descriptor set to at most `max_json_bytes` of JSON, for the fuzz target.
pub fn decode_protobuf(
    set: &[u8],
    message: &str,
    bytes: &[u8],
    max_json_bytes: usize,
) -> Result<Vec<u8>, String> {
    let set = DescriptorSet::read(set)?;
    let mut loader = TypeLoader::new(&set);
    let index = loader.message(message).ok_or("the set has no such message")?;
    let (types, _) = loader.finish()?;
    kinds::of_root(&types, index)?;
    Ok(transcode(&types, index, bytes, max_json_bytes)?.0.json)
}
