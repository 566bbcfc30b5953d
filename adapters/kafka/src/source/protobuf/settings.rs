//! Checks the settings for Protobuf, and loads the types that they name. Each error begins with its setting.

use std::collections::HashSet;
use std::sync::Arc;

use anyhow::{Context, Result, anyhow, bail, ensure};
use hollowcast::schema::infer::{MAX_MEMBERS, field_name};
use hollowcast::schema::{DeclaredType, Logical};
use prost_reflect::{DescriptorPool, MessageDescriptor};
use xxhash_rust::xxh3::xxh3_64;

use super::super::configuration::{AcceptedSchema, Envelope, KafkaConfiguration, KeyFormat, MessageFormat};
use super::super::kind::{Field, Kind};
use super::super::setup::Topic;
use super::types::Types;
use super::{Framings, Protobuf, Root, TopicTypes, kinds};

impl Protobuf {
    /// Returns `None` for another format.
    pub(in super::super) fn new(kafka: &KafkaConfiguration, topics: &[Topic]) -> Result<Option<Self>> {
        if kafka.format != MessageFormat::Protobuf {
            return refuse_unused(kafka).map(|()| None);
        }
        ensure!(
            kafka.envelope != Some(Envelope::Debezium),
            "kafka.envelope: Debezium's envelope is not supported with Protobuf; let the connector write JSON or Avro"
        );
        let path = &kafka.descriptor_set;
        ensure!(
            !path.is_empty(),
            "Protobuf needs kafka.descriptor_set: create the file with protoc --include_imports --descriptor_set_out=FILE"
        );
        let bytes =
            std::fs::read(path).with_context(|| format!("kafka.descriptor_set: cannot read {path}"))?;
        Self::of_set(&bytes, kafka, topics).map(Some)
    }

    pub(super) fn of_set(bytes: &[u8], kafka: &KafkaConfiguration, topics: &[Topic]) -> Result<Self> {
        let unusable =
            |reason| anyhow!("kafka.descriptor_set: cannot use {}: {reason}", kafka.descriptor_set);
        let types = Types::read(bytes).map_err(unusable)?;
        let values = find_all(&kafka.messages, topics, &types.pool).context("kafka.messages")?;
        let keys = find_all(&kafka.key_messages, topics, &types.pool).context("kafka.key_messages")?;
        ensure!(
            kafka.key_format == KeyFormat::Auto || keys.contains(&None),
            "kafka.key_format has no effect, because kafka.key_messages names the keys of all types: remove one of them"
        );
        let hash = types.admit(values.iter().chain(&keys).flatten().cloned()).map_err(unusable)?;
        let names: Vec<_> =
            values.iter().chain(&keys).map(|it| it.as_ref().map(MessageDescriptor::full_name)).collect();
        let accepted: Vec<_> = kafka.accept_schemas.iter().map(shown_id).collect::<Result<_>>()?;
        let checks = (kafka.registry.is_some(), &accepted);
        let hash = xxh3_64(format!("{hash} {names:?} {} {checks:?}", kafka.raw_field).as_bytes());
        let of_topic = |((topic, value), key): ((&Topic, Option<_>), Option<_>)| {
            let name = &topic.type_name;
            let value = value.with_context(|| {
                format!("kafka.messages lacks the type {name}: add its message type, as in \"{name}=shop.v1.{name}\"")
            })?;
            let key = key.map(|key| key_root(&types, key)).transpose().context("kafka.key_messages")?;
            let mut value = value_root(&types, value).context("kafka.messages")?;
            if !kafka.raw_field.is_empty() {
                value.kind = with_raw_field(&value, key.as_ref(), topic, &kafka.raw_field)?;
            }
            refuse_wide(&value, key.as_ref(), topic)?;
            find_null_strings(&value.kind, "", &mut Vec::new(), topic, &mut value.null_strings);
            Ok(TopicTypes { key, value, unknown: super::UnknownFields::default() })
        };
        let topics = topics.iter().zip(values).zip(keys).map(of_topic).collect::<Result<_>>()?;
        let raw_field = Some(kafka.raw_field.clone()).filter(|it| !it.is_empty());
        Ok(Self { topics, raw_field, accepted, framings: Framings::default(), hash })
    }
}

fn refuse_unused(kafka: &KafkaConfiguration) -> Result<()> {
    let settings = [
        ("descriptor_set", kafka.descriptor_set.is_empty()),
        ("messages", kafka.messages.is_empty()),
        ("key_messages", kafka.key_messages.is_empty()),
        ("raw_field", kafka.raw_field.is_empty()),
        ("accept_schemas", kafka.accept_schemas.is_empty()),
    ];
    match settings.into_iter().find(|(_, is_empty)| !is_empty) {
        Some((name, _)) => {
            bail!("kafka.{name} is only for Protobuf: set kafka.format = \"protobuf\", or remove it")
        }
        None => Ok(()),
    }
}

/// Returns for each topic the message type that an entry `TYPE=MESSAGE` gives to it.
fn find_all(
    entries: &[String],
    topics: &[Topic],
    pool: &DescriptorPool,
) -> Result<Vec<Option<MessageDescriptor>>> {
    let mut found = vec![None; topics.len()];
    for entry in entries {
        let (type_name, name) = entry.split_once('=').with_context(|| {
            format!("expected TYPE=MESSAGE, such as Product=shop.v1.Product, found {entry:?}")
        })?;
        let at = topics.iter().position(|topic| topic.type_name == type_name);
        let at =
            at.with_context(|| format!("{entry} names the type {type_name}, which kafka.topics lacks"))?;
        let message = pool.get_message_by_name(name).with_context(|| {
            let similar = pool.all_messages().find(|known| name.rsplit('.').next() == Some(known.name()));
            let similar = similar.map_or_default(|known| format!(", such as {}", known.full_name()));
            format!("the descriptor set has no message {name}: write a full name with its package{similar}")
        })?;
        ensure!(
            found[at].replace(message).is_none(),
            "{type_name} is listed twice, but a topic has one message type"
        );
    }
    Ok(found)
}

pub(super) fn root(types: &Types, message: MessageDescriptor) -> Result<Root> {
    let kind = kinds::of_root(&message).map_err(|reason| anyhow!("{} {reason}", message.full_name()))?;
    Ok(Root { wide: types.widened(&message), message, kind: Arc::new(kind), null_strings: Vec::new() })
}

fn value_root(types: &Types, message: MessageDescriptor) -> Result<Root> {
    let root = root(types, message)?;
    let name = root.message.full_name();
    ensure!(matches!(*root.kind, Kind::Struct(_)), "{name} is a single value, not a record with fields");
    Ok(root)
}

/// A key is a message with scalar fields, or a single value such as a `StringValue`.
fn key_root(types: &Types, message: MessageDescriptor) -> Result<Root> {
    let root = root(types, message)?;
    let name = root.message.full_name();
    let is_scalar = |kind: &Kind| matches!(kind, Kind::Plain(_) | Kind::Labelled(_) | Kind::Enum(_));
    ensure!(
        is_scalar(&root.kind) || !root.kind.members().is_empty(),
        "{name} has no fields that could be a key"
    );
    if let Some(field) = root.kind.members().iter().find(|field| !is_scalar(&field.kind)) {
        bail!("the field {} of {name} is a list, map or message, which cannot be part of a key", field.name);
    }
    Ok(root)
}

fn with_raw_field(value: &Root, key: Option<&Root>, topic: &Topic, raw_field: &str) -> Result<Arc<Kind>> {
    let fields = value.kind.members().iter().chain(key.into_iter().flat_map(|key| key.kind.members()));
    let mut columns = fields.map(|field| &field.name).chain(&topic.key);
    if let Some(column) = columns.find(|column| field_name(column) == field_name(raw_field)) {
        bail!("kafka.raw_field: {} already has the field {column}: choose another name", topic.type_name);
    }
    // Unlike the Base64 text of a `bytes` field, `Data` can be passed straight to a generated class.
    let raw = Field::new(raw_field, Kind::Plain(DeclaredType::Data));
    Ok(Arc::new(Kind::of_fields([value.kind.members(), &[raw]].concat())))
}

/// Returns an entry of `kafka.accept_schemas` as errors show the id.
fn shown_id(entry: &AcceptedSchema) -> Result<String> {
    match entry {
        AcceptedSchema::Number(number) => Ok(number.to_string()),
        AcceptedSchema::Text(text) => (text.parse::<u32>().ok().map(|number| number.to_string()))
            .or_else(|| Logical::Uuid.normalized(text).ok().map(String::from))
            .with_context(|| {
                format!("kafka.accept_schemas: expected the id or the GUID of a schema, found {text:?}")
            }),
    }
}

/// Refuses a record that has too many fields together with its key and its raw bytes.
fn refuse_wide(value: &Root, key: Option<&Root>, topic: &Topic) -> Result<()> {
    let fields = value.kind.members().iter().chain(key.into_iter().flat_map(|key| key.kind.members()));
    let columns: HashSet<_> = fields.map(|field| &field.name).chain(&topic.key).collect();
    ensure!(
        columns.len() <= MAX_MEMBERS,
        "kafka.messages: with its key and kafka.raw_field, {} {}",
        value.message.full_name(),
        kinds::too_wide(columns.len())
    );
    Ok(())
}

/// Adds the strings below `path` whose type in `source.columns` has no empty value, such as `uuid`.
fn find_null_strings(
    kind: &Kind,
    path: &str,
    numbers: &mut Vec<u32>,
    topic: &Topic,
    found: &mut Vec<Vec<u32>>,
) {
    match kind {
        Kind::List(element) => find_null_strings(element, &format!("{path}[]"), numbers, topic, found),
        Kind::Map(values) => find_null_strings(values, &format!("{path}[].value"), numbers, topic, found),
        _ => {}
    }
    for field in kind.members() {
        let column = if path.is_empty() { field.name.clone() } else { format!("{path}.{}", field.name) };
        let mut labels =
            topic.labels_of_columns.iter().filter(|(name, _)| *name == column).map(|it| it.1.logical());
        let mut types = topic.options.columns.iter().filter(|(name, _)| *name == column).map(|it| &it.1);
        // A field of JSON takes any string as a JSON string.
        let lacks_empty = labels.any(|label| *label != Logical::Json && label.normalized("").is_err())
            || types.any(|it| !matches!(it, DeclaredType::Text | DeclaredType::Data));
        numbers.push(field.number.unwrap_or(0));
        if lacks_empty && !field.is_nullable && field.kind == Kind::Plain(DeclaredType::Text) {
            found.push(numbers.clone());
        }
        find_null_strings(&field.kind, &column, numbers, topic, found);
        numbers.pop();
    }
}
