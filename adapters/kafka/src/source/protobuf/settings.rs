//! Checks the settings for Protobuf, and loads the types that they name. Each error begins with its setting.

use std::sync::Arc;

use anyhow::{Context, Result, anyhow, bail, ensure};
use hollowcast::schema::DeclaredType;
use hollowcast::schema::infer::field_name;
use prost_reflect::{DescriptorPool, MessageDescriptor};
use xxhash_rust::xxh3::xxh3_64;

use super::super::configuration::{Envelope, KafkaConfiguration, KeyFormat, MessageFormat};
use super::super::kind::{Field, Kind};
use super::super::setup::Topic;
use super::other_type::OtherType;
use super::types::Types;
use super::{Protobuf, Root, TopicTypes, kinds};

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
        let hash = xxh3_64(format!("{hash} {names:?} {}", kafka.raw_field).as_bytes());
        let of_topic = |((topic, value), key): ((&Topic, Option<_>), Option<_>)| {
            let name = &topic.type_name;
            let value = value.with_context(|| {
                format!("kafka.messages lacks the type {name}: add its message type, as in \"{name}=shop.v1.{name}\"")
            })?;
            let key = key.map(key_root).transpose().context("kafka.key_messages")?;
            let mut value = value_root(value).context("kafka.messages")?;
            if !kafka.raw_field.is_empty() {
                value.kind = with_raw_field(&value, key.as_ref(), topic, &kafka.raw_field)?;
            }
            let other_type = OtherType::new(&value.message);
            Ok(TopicTypes { key, value, unknown: super::UnknownFields::default(), other_type })
        };
        let topics = topics.iter().zip(values).zip(keys).map(of_topic).collect::<Result<_>>()?;
        Ok(Self { topics, raw_field: Some(kafka.raw_field.clone()).filter(|it| !it.is_empty()), hash })
    }
}

fn refuse_unused(kafka: &KafkaConfiguration) -> Result<()> {
    let settings = [
        ("descriptor_set", kafka.descriptor_set.is_empty()),
        ("messages", kafka.messages.is_empty()),
        ("key_messages", kafka.key_messages.is_empty()),
        ("raw_field", kafka.raw_field.is_empty()),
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
            let similar = similar.map(|known| format!(", such as {}", known.full_name())).unwrap_or_default();
            format!("the descriptor set has no message {name}: write a full name with its package{similar}")
        })?;
        ensure!(
            found[at].replace(message).is_none(),
            "{type_name} is listed twice, but a topic has one message type"
        );
    }
    Ok(found)
}

fn root(message: MessageDescriptor) -> Result<Root> {
    let kind = kinds::of_root(&message).map_err(|reason| anyhow!("{} {reason}", message.full_name()))?;
    Ok(Root { message, kind: Arc::new(kind) })
}

fn value_root(message: MessageDescriptor) -> Result<Root> {
    let root = root(message)?;
    let name = root.message.full_name();
    ensure!(matches!(*root.kind, Kind::Struct(_)), "{name} is a single value, not a record with fields");
    Ok(root)
}

/// A key is a message with scalar fields, or a single value such as a `StringValue`.
fn key_root(message: MessageDescriptor) -> Result<Root> {
    let root = root(message)?;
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
