//! The checked settings of a source, which all its parts share.

use std::path::PathBuf;

use anyhow::{Result, bail, ensure};
use hollowcast::internal::unfilled::AllowMissing;
use hollowcast::schema::infer::{ColumnLabel, InferenceOptions};
use hollowcast_runtime::feed::SourceContext;

use super::cluster::Cluster;
use super::configuration::{
    Envelope, InvalidMessages, KafkaConfiguration, KeyFormat, MessageFormat, TypedTopic,
};
use super::omitted::Omitted;
use super::protobuf::Protobuf;
use super::registry::Registry;
use super::renaming::FillSetting;
use super::unconverted::Unconverted;
use crate::KafkaError;
use crate::settings::Settings;
use crate::settings::url::DEFAULT_TOPIC;

pub(super) struct Setup {
    pub(super) cluster: Cluster,
    pub(super) topics: Vec<Topic>,
    /// Avro needs one, and Protobuf can have one.
    pub(super) registry: Option<Registry>,
    /// Only for Protobuf.
    pub(super) protobuf: Option<Protobuf>,
    pub(super) key_format: KeyFormat,
    pub(super) envelope: Envelope,
    /// Whether `kafka.envelope` is not stated, so that an envelope is probably not meant to be a record.
    pub(super) refuses_envelopes: bool,
    pub(super) allow_missing: AllowMissing,
    pub(super) fill: FillSetting,
    pub(super) skips: bool,
    pub(super) unconverted: Unconverted,
    pub(super) omitted: Omitted,
    /// The folder for messages that do not fit the memory.
    pub(super) folder: PathBuf,
}

/// A topic, with the settings for its record type.
pub(super) struct Topic {
    pub(super) name: String,
    pub(super) type_name: String,
    /// Empty if the dataset or the keys of the messages name the columns.
    pub(super) key: Vec<String>,
    pub(super) options: InferenceOptions,
    pub(super) labels: Vec<(String, ColumnLabel)>,
    /// The same labels, also for the columns that fill their fields under `source.fill`.
    pub(super) labels_of_columns: Vec<(String, ColumnLabel)>,
}

impl Setup {
    /// Fails for settings that contradict each other.
    pub(super) fn new(kafka: &KafkaConfiguration, context: &SourceContext, folder: PathBuf) -> Result<Self> {
        let mut settings = match Settings::parse(&kafka.url, |name| std::env::var(name).ok()) {
            Err(KafkaError::Url { reason, .. }) => {
                bail!("kafka.url: {reason}; expected kafka://HOST[:PORT][,HOST[:PORT]…][?PROPERTY=VALUE]")
            }
            settings => settings?,
        };
        ensure!(settings.topic == DEFAULT_TOPIC, "kafka.url has a topic: name it in kafka.topics instead");
        ensure!(
            !kafka.topics.is_empty(),
            "kafka.topics is empty: name a topic, as in [\"Product=products\"]"
        );
        for (at, TypedTopic { type_name, name }) in kafka.topics.iter().enumerate() {
            let is_new = kafka.topics[..at].iter().all(|it| it.type_name != *type_name && it.name != *name);
            ensure!(
                is_new,
                "kafka.topics: {type_name}={name} repeats a type or a topic; each type has its own topic"
            );
        }
        for key in &context.key {
            match key.type_name.as_ref().or(context.type_name.as_ref()) {
                Some(name) => ensure!(
                    kafka.topics.iter().any(|topic| topic.type_name == *name),
                    "source.key names the type {name}, which kafka.topics lacks"
                ),
                None => ensure!(kafka.topics.len() == 1, "source.key needs its type: write TYPE=COLUMN"),
            }
        }
        for name in context.fill.iter().filter_map(|fill| fill.type_name.as_ref()) {
            ensure!(
                kafka.topics.iter().any(|topic| topic.type_name == *name),
                "source.fill names the type {name}, which kafka.topics lacks"
            );
        }
        let registry = match (kafka.format, &kafka.registry) {
            (MessageFormat::Avro | MessageFormat::Protobuf, Some(url)) => {
                Some(Registry::new(url, settings.clone())?)
            }
            (MessageFormat::Json | MessageFormat::Protobuf, None) => None,
            (MessageFormat::Avro, None) => bail!("Avro needs a schema registry: set kafka.registry"),
            (MessageFormat::Json, Some(_)) => {
                bail!("kafka.registry is only for Avro and Protobuf: set kafka.format, or omit it for JSON")
            }
        };
        let topics: Vec<_> = kafka.topics.iter().map(|topic| Topic::new(topic, context)).collect();
        let names: Vec<_> = kafka.topics.iter().map(|topic| topic.name.clone()).collect();
        // Errors about rights name it.
        settings.topic = names.join(", ");
        Ok(Self {
            cluster: Cluster::new(settings, names, kafka.allow_uncompacted),
            protobuf: Protobuf::new(kafka, &topics)?,
            topics,
            registry,
            key_format: kafka.key_format,
            envelope: kafka.envelope.unwrap_or(Envelope::None),
            refuses_envelopes: kafka.envelope.is_none(),
            allow_missing: context.allowed_missing(),
            fill: FillSetting::new(context.fill.clone()),
            skips: kafka.invalid == InvalidMessages::Skip,
            unconverted: Unconverted::default(),
            omitted: Omitted::default(),
            folder,
        })
    }

    /// Returns whether records contain the bytes of their messages.
    pub(super) fn keeps_raw_bytes(&self) -> bool {
        self.protobuf.as_ref().is_some_and(|protobuf| protobuf.raw_field.is_some())
    }
}

impl Topic {
    fn new(TypedTopic { type_name, name }: &TypedTopic, context: &SourceContext) -> Self {
        let key = context.key.iter().rfind(|key| {
            key.type_name.as_ref().or(context.type_name.as_ref()).is_none_or(|name| name == type_name)
        });
        let columns = || context.columns.iter().filter_map(|given| given.within(type_name));
        let types = columns().map(|(column, value_type, _)| (column.to_owned(), value_type.clone()));
        let labels = columns().filter_map(|(column, _, label)| Some((column.to_owned(), label?.clone())));
        let labels: Vec<_> = labels.collect();
        let mut labels_of_columns = labels.clone();
        for fill in
            context.fill.iter().filter(|fill| fill.type_name.as_ref().is_none_or(|name| name == type_name))
        {
            let of_field = labels.iter().filter(|(field, _)| *field == fill.field);
            labels_of_columns.extend(of_field.map(|(_, label)| (fill.column.clone(), label.clone())));
        }
        Self {
            name: name.clone(),
            type_name: type_name.clone(),
            key: key.map_or_default(|key| key.value.clone()),
            options: InferenceOptions { columns: types.collect(), widen: context.widen },
            labels,
            labels_of_columns,
        }
    }
}
