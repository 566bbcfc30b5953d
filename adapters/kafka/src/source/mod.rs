//! Compacted topics as the source of a dataset, for `hollowcast produce`.
//!
//! A reader decodes each message to a key and a JSON object, whatever its format and envelope. The messages of the next version go to a backlog on
//! disk, where the last one of each key counts. These are then read twice, like the lines of a file: for the schema, and for the records.

mod avro;
mod avro_types;
mod backlog;
mod cluster;
mod columns;
mod configuration;
mod conversion;
mod debezium;
mod decoder;
mod draft;
mod evolution;
mod fitting;
mod formats;
mod hazards;
mod journal;
mod key;
mod kind;
mod long_tag;
mod message;
mod metrics;
mod moves;
mod null_elements;
mod omitted;
mod position;
mod protobuf;
mod reader;
mod registry;
mod rejections;
mod renaming;
mod resolution;
mod rows;
mod sample;
mod setup;
mod snapshots;
mod switches;
mod topics;
mod trail;
mod unconverted;
mod union;
mod vectors;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use hollowcast::Dataset;
use hollowcast_runtime::feed::{ChangeSource, SourceContext};
use rdkafka::Offset;
use tokio::task::block_in_place;

pub use configuration::KafkaConfiguration;
pub use decoder::decode_avro;
pub use protobuf::decode_protobuf;
use setup::Setup;
use topics::TopicSource;

/// Topics with the settings for reading them.
pub struct KafkaSource {
    setup: Arc<Setup>,
    dataset: Dataset,
    copy_every: Option<Duration>,
}

impl KafkaSource {
    /// Checks the settings. A replay keeps its messages in `folder`.
    pub fn new(configuration: &KafkaConfiguration, context: &SourceContext, folder: PathBuf) -> Result<Self> {
        let copy_every = configuration.copy_every.as_deref().copied();
        let setup = Arc::new(Setup::new(configuration, context, folder)?);
        Ok(Self { setup, dataset: context.dataset.clone(), copy_every })
    }

    /// Tries brokers, topics, registry and the last messages, and describes them in a line each. Needs a runtime with several threads.
    pub async fn check(&self) -> Result<String> {
        let Setup { cluster, topics, registry, protobuf, skips, .. } = &*self.setup;
        if self.setup.keeps_raw_bytes() {
            self.setup.omitted.refresh(&self.dataset, &self.setup).await?;
        }
        let survey = || {
            anyhow::Ok((
                cluster.survey(Offset::Beginning)?,
                cluster.survey(Offset::End)?,
                cluster.tombstone_retention()?,
            ))
        };
        let (starts, ends, retention) = block_in_place(survey)?;
        let mut lines = format!("reaches the Kafka cluster {} at {}\n", ends.cluster, cluster.brokers());
        for (at, topic) in topics.iter().enumerate() {
            let messages: i64 =
                starts.distances(&ends).filter(|(of, ..)| *of == at).map(|(.., count)| count).sum();
            let (name, type_name, partitions) = (&topic.name, &topic.type_name, ends.offsets[at].len());
            lines += &format!(
                "reads {type_name} from {name} (partitions: {partitions}, messages: at most {messages})\n"
            );
            if let Some(protobuf) = protobuf {
                lines += &format!("decodes {type_name} as {}\n", protobuf.value_name(at));
            }
        }
        if let Some(registry) = registry {
            registry.check().await?;
            lines += &format!("reaches {registry}\n");
        }
        lines += &sample::try_last(&self.setup, starts, &ends).await?;
        if retention < Duration::MAX {
            lines += &format!(
                "replays the topics if it is behind for {}\n",
                humantime::format_duration(retention / 2)
            );
        }
        Ok(lines
            + if *skips {
                "skips invalid messages\n"
            } else {
                "publishes nothing while the last message of a key is invalid\n"
            })
    }

    /// Returns the source for a feed, and registers its metrics.
    #[must_use]
    pub fn into_feed(self, context: &SourceContext) -> impl ChangeSource + use<> {
        TopicSource::new(self.setup, context.clone(), self.copy_every)
    }
}
