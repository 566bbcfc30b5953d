//! Checks the settings for Protobuf, and loads the types that they name. Each error begins with its setting.

use std::fs::File;
use std::io::Read;
use std::sync::Arc;

use anyhow::{Context, Result, anyhow, bail, ensure};
use hollowcast::schema::DeclaredType;
use hollowcast::schema::infer::field_name;
use xxhash_rust::xxh3::xxh3_64;

use super::super::configuration::{Envelope, KafkaConfiguration, KeyFormat, MessageFormat};
use super::super::kind::{Field, Kind};
use super::super::setup::Topic;
use super::descriptor_set::DescriptorSet;
use super::other_type::OtherType;
use super::types::{MessageType, TypeLoader};
use super::{Protobuf, Root, TopicTypes, kinds};

const MAX_SET_BYTES: u64 = 64 << 20;

impl Protobuf {
    /// Returns `None` for another format.
    pub(in super::super) fn new(kafka: &KafkaConfiguration, topics: &[Topic]) -> Result<Option<Self>> {
        if kafka.format != MessageFormat::Protobuf {
            return refuse_unused(kafka).map(|()| None);
        }
        ensure!(
            kafka.envelope == Envelope::None,
            "kafka.envelope: Debezium's envelope is not supported with Protobuf; let the connector write JSON or Avro"
        );
        let path = &kafka.descriptor_set;
        ensure!(
            !path.is_empty(),
            "Protobuf needs kafka.descriptor_set: create the file with protoc --include_imports --descriptor_set_out=FILE"
        );
        let bytes = read(path).with_context(|| format!("kafka.descriptor_set: cannot read {path}"))?;
        Self::of_set(&bytes, kafka, topics).map(Some)
    }

    pub(super) fn of_set(bytes: &[u8], kafka: &KafkaConfiguration, topics: &[Topic]) -> Result<Self> {
        let unusable =
            |reason| anyhow!("kafka.descriptor_set: cannot use {}: {reason}", kafka.descriptor_set);
        let set = DescriptorSet::read(bytes).map_err(unusable)?;
        let mut loader = TypeLoader::new(&set);
        let values = find_all(&kafka.messages, topics, &set, &mut loader).context("kafka.messages")?;
        let keys = find_all(&kafka.key_messages, topics, &set, &mut loader).context("kafka.key_messages")?;
        ensure!(
            kafka.key_format == KeyFormat::Auto || keys.contains(&None),
            "kafka.key_format has no effect, because kafka.key_messages names the keys of all types: remove one of them"
        );
        let (types, hash) = loader.finish().map_err(unusable)?;
        let hash = xxh3_64(format!("{hash} {values:?} {keys:?} {}", kafka.raw_field).as_bytes());
        let of_topic = |((topic, value), key): ((&Topic, Option<usize>), Option<usize>)| {
            let name = &topic.type_name;
            let value = value.with_context(|| {
                format!("kafka.messages lacks the type {name}: add its message type, as in \"{name}=shop.v1.{name}\"")
            })?;
            let key = key.map(|key| key_root(&types, key)).transpose().context("kafka.key_messages")?;
            let mut value = value_root(&types, value).context("kafka.messages")?;
            if !kafka.raw_field.is_empty() {
                value.kind = with_raw_field(&value, key.as_ref(), topic, &kafka.raw_field)?;
            }
            let other_type = OtherType::new(set.position(&types[value.index].name));
            Ok(TopicTypes { key, value, unknown: super::UnknownFields::default(), other_type })
        };
        let topics = topics.iter().zip(values).zip(keys).map(of_topic).collect::<Result<_>>()?;
        Ok(Self { types, topics, raw_field: Some(kafka.raw_field.clone()).filter(|it| !it.is_empty()), hash })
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

fn read(path: &str) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path)?.take(MAX_SET_BYTES + 1).read_to_end(&mut bytes)?;
    ensure!(bytes.len() as u64 <= MAX_SET_BYTES, "it has more than {} MiB", MAX_SET_BYTES >> 20);
    Ok(bytes)
}

/// Returns for each topic the index of the message type that an entry `TYPE=MESSAGE` gives to it.
fn find_all(
    entries: &[String],
    topics: &[Topic],
    set: &DescriptorSet<'_>,
    loader: &mut TypeLoader<'_>,
) -> Result<Vec<Option<usize>>> {
    let mut found = vec![None; topics.len()];
    for entry in entries {
        let (type_name, name) = entry.split_once('=').with_context(|| {
            format!("expected TYPE=MESSAGE, such as Product=shop.v1.Product, found {entry:?}")
        })?;
        let at = topics.iter().position(|topic| topic.type_name == type_name);
        let at =
            at.with_context(|| format!("{entry} names the type {type_name}, which kafka.topics lacks"))?;
        let index = loader.message(name).with_context(|| {
            let similar = set.similar(name).map(|full| format!(", such as {full}")).unwrap_or_default();
            format!("the descriptor set has no message {name}: write a full name with its package{similar}")
        })?;
        ensure!(
            found[at].replace(index).is_none(),
            "{type_name} is listed twice, but a topic has one message type"
        );
    }
    Ok(found)
}

fn root(types: &[MessageType], index: usize) -> Result<Root> {
    let kind = kinds::of_root(types, index).map_err(|reason| anyhow!("{} {reason}", types[index].name))?;
    Ok(Root { index, kind: Arc::new(kind) })
}

fn value_root(types: &[MessageType], index: usize) -> Result<Root> {
    let (root, name) = (root(types, index)?, &types[index].name);
    ensure!(matches!(*root.kind, Kind::Struct(_)), "{name} is a single value, not a record with fields");
    Ok(root)
}

/// A key is a message with scalar fields, or a single value such as a `StringValue`.
fn key_root(types: &[MessageType], index: usize) -> Result<Root> {
    let (root, name) = (root(types, index)?, &types[index].name);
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
