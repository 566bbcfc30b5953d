//! The table `[kafka]` of the producer service.

use std::time::Duration;

use hollowcast_runtime::configuration::optional;
use serde::Deserialize;

use crate::settings::url::topic_name;

/// The table `[kafka]`. `service/produce.toml` explains its keys.
#[derive(Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct KafkaConfiguration {
    pub(super) url: String,
    pub(super) topics: Vec<TypedTopic>,
    pub(super) format: MessageFormat,
    #[serde(default)]
    pub(super) key_format: KeyFormat,
    #[serde(deserialize_with = "optional")]
    pub(super) envelope: Option<Envelope>,
    #[serde(deserialize_with = "optional")]
    pub(super) registry: Option<String>,
    #[serde(default)]
    pub(super) descriptor_set: String,
    #[serde(default)]
    pub(super) messages: Vec<String>,
    #[serde(default)]
    pub(super) key_messages: Vec<String>,
    #[serde(default)]
    pub(super) raw_field: String,
    #[serde(default)]
    pub(super) accept_schemas: Vec<AcceptedSchema>,
    pub(super) invalid: InvalidMessages,
    pub(super) allow_uncompacted: bool,
    #[serde(with = "humantime_serde")]
    interval: Duration,
    #[serde(deserialize_with = "optional")]
    pub(super) copy_every: Option<humantime_serde::Serde<Duration>>,
}

impl KafkaConfiguration {
    /// Returns the shortest time between two versions.
    #[must_use]
    pub fn interval(&self) -> Duration {
        self.interval
    }
}

/// A topic, and the record type of its messages: `TYPE=TOPIC`.
#[derive(Clone, Deserialize)]
#[serde(try_from = "String")]
pub(super) struct TypedTopic {
    pub(super) type_name: String,
    pub(super) name: String,
}

impl TryFrom<String> for TypedTopic {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let is_type = |name: &str| {
            name.starts_with(|first: char| first.is_ascii_uppercase())
                && name.bytes().all(|byte| byte.is_ascii_alphanumeric())
        };
        match text.split_once('=') {
            Some((type_name, name)) if is_type(type_name) && !name.is_empty() => {
                Ok(Self { type_name: type_name.to_owned(), name: topic_name(name)? })
            }
            _ => Err("expected TYPE=TOPIC, such as Product=shop.public.product".to_owned()),
        }
    }
}

/// The id of a schema, as a number or as a GUID.
#[derive(Clone, Deserialize)]
#[serde(untagged, expecting = "expected the id or the GUID of a schema")]
pub(super) enum AcceptedSchema {
    Number(u32),
    Text(String),
}

#[derive(Clone, Copy, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub(super) enum MessageFormat {
    Json,
    Avro,
    Protobuf,
}

#[derive(Clone, Copy, Default, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub(super) enum KeyFormat {
    /// The format of the values, JSON or text.
    #[default]
    Auto,
    /// Four bytes, the most significant first.
    Int,
    /// Eight bytes.
    Long,
}

#[derive(Clone, Copy, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub(super) enum Envelope {
    None,
    Debezium,
}

/// What happens to a message that cannot become a record.
#[derive(Clone, Copy, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub(super) enum InvalidMessages {
    Hold,
    Skip,
}
