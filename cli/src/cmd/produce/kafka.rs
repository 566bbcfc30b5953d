//! Kafka as the source of `produce`.

use anyhow::Result;
use hollowcast::internal::cache::StateDirectory;
use hollowcast_kafka::internal::{KafkaConfiguration, KafkaSource};
use hollowcast_runtime::feed::SourceContext;
use serde::Deserialize;

use super::{Action, Job};
use crate::exit::Usage;
use crate::output::print;

#[derive(Deserialize)]
struct Tables {
    kafka: KafkaConfiguration,
}

pub(super) async fn run(job: Job) -> Result<()> {
    let Tables { kafka } = job.tables()?;
    let folder = job.configuration.state_dir.clone().map_or_else(StateDirectory::default_path, Ok)?;
    let open = |context: &SourceContext| {
        KafkaSource::new(&kafka, context, folder).map_err(|error| Usage(format!("{error:#}")))
    };
    match job.action {
        Action::Run => job.produce(kafka.interval(), |context| Ok(open(context)?.into_feed(context))).await,
        Action::Check => {
            let source = open(&job.context()?)?;
            job.print_summary("topics of Kafka")?;
            print(source.check().await?.as_bytes())?;
            Ok(())
        }
        Action::Forget => Err(Usage("Kafka keeps nothing that --forget could delete".to_owned()).into()),
    }
}
