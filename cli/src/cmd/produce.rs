//! `produce` publishes files, the output of a command, or the changes of a streaming source.

mod job;
#[cfg(feature = "kafka-source")]
mod kafka;
#[cfg(feature = "postgres")]
mod postgres;

use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use hollowcast::error::without_secrets;
use hollowcast::internal::prelude::*;
use hollowcast::producer::Deltas;
use hollowcast::rollout::Controller;
use hollowcast_records::publication::{Checks, Rules};
use hollowcast_service::configuration::GivenSettings;
use hollowcast_service::produce::{ProducerConfiguration, produce};

use crate::arguments::Common;
use crate::exit::{self, Usage};
use crate::{bus, log};
use job::{Action, Job};

/// Publish continuously from files, a command, PostgreSQL (CDC) or Kafka
///
/// A source that fails validation is refused, and the newest version stays; by default, that is a source that lacks
/// more than 10% of the keys, or half for a stream. Old versions are deleted. Start a second instance as a standby: it takes over when the
/// first instance stops or fails. Both act as rollout controllers. /metrics, /healthz and /readyz are for monitoring.
/// SIGTERM starts a graceful shutdown, which waits for the current publication.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast produce --config produce.toml
  hollowcast produce --config produce.toml --check
  HOLLOWCAST_DATASET=./data/airports HOLLOWCAST_SOURCE_FILES=airports.csv hollowcast produce

A configuration for one file:
  dataset = \"s3://my-bucket/airports\"
  [source]
  files = [\"/data/airports.csv\"]
  type = \"Airport\"
  key = [\"icao\"]

The file service/produce.toml in the repository explains all keys of the configuration. Each key is also an environment variable: source.files is
HOLLOWCAST_SOURCE_FILES.")]
pub(crate) struct Produce {
    /// The configuration file
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Delta format: `rows` stores whole records, and `fields` only the changed fields; overrides the key `deltas`
    #[arg(long, value_name = "rows|fields")]
    deltas: Option<Deltas>,
    /// Maximum number of partitions (shards) per type: a power of two up to 64; overrides the key `parts`
    #[arg(long, value_name = "COUNT", value_parser = crate::arguments::number_of_parts)]
    parts: Option<u32>,
    /// Only validate the configuration and print a summary
    #[arg(long)]
    check: bool,
    /// Only delete what the source keeps for this dataset, such as the replication slot of PostgreSQL; pass SLOT to delete the slot of another dataset
    #[arg(long, conflicts_with = "check", value_name = "SLOT")]
    #[allow(clippy::option_option, reason = "clap reads an option with an optional value so")]
    forget: Option<Option<String>>,
}

impl Produce {
    /// Publishes until the process is told to end.
    pub(crate) async fn run(self, common: &Common) -> Result<u8> {
        let given = GivenSettings::read::<ProducerConfiguration>(self.config.as_deref());
        let given = given.map_err(|error| Usage(error.to_string()))?;
        let configuration = self.configuration(&given, common)?;
        log::init_service(common.log.as_deref(), &configuration.log)?;
        let bus = configuration.bus.as_deref().map(bus::open_flushed).transpose()?;
        let dataset = configuration.open_dataset()?;
        log::set_dataset(dataset.name());
        let controller = Controller::new(&dataset, "");
        configuration.rollout.add_to(controller).map_err(|error| Usage(error.to_string()))?;
        let action = match (self.check, self.forget.is_some()) {
            (true, _) => Action::Check,
            (_, true) => Action::Forget,
            _ => Action::Run,
        };
        let job = Job { action, given, configuration, bus };
        match job.configuration.streams().first().copied() {
            #[cfg(feature = "postgres")]
            Some("postgres") => Box::pin(postgres::run(job, self.forget.flatten())).await?,
            #[cfg(feature = "kafka-source")]
            Some("kafka") => Box::pin(kafka::run(job)).await?,
            Some(table) => return Err(without(table).into()),
            None => publish_files(job).await?,
        }
        Ok(exit::DONE)
    }

    /// Returns the configuration, over which the command line prevails.
    fn configuration(&self, given: &GivenSettings, common: &Common) -> Result<ProducerConfiguration, Usage> {
        let mut configuration: ProducerConfiguration =
            given.parse().map_err(|error| Usage(error.to_string()))?;
        configuration.bus = common.bus.clone().or(configuration.bus);
        configuration.state_dir = common.state_dir.clone().or(configuration.state_dir);
        configuration.deltas = self.deltas.or(configuration.deltas);
        configuration.parts = self.parts.or(configuration.parts);
        configuration.store.extend(common.store_options.iter().cloned());
        configuration.check().map_err(|error| Usage(error.to_string()))?;
        Ok(configuration)
    }
}

async fn publish_files(job: Job) -> Result<()> {
    let source = &job.configuration.source;
    let every = humantime::format_duration(source.every);
    let from = match &source.command {
        Some(_) => format!("the output of source.command every {every}"),
        None if source.on_change => format!("{} when they change", listed(&source.files)),
        None => format!("{} every {every}, if they have changed", listed(&source.files)),
    };
    match job.action {
        Action::Run => produce(job.configuration, job.bus).await,
        Action::Check => job.print_summary(&from),
        Action::Forget => {
            Err(Usage("files and commands keep nothing that --forget could delete".to_owned()).into())
        }
    }
}

/// Returns the error for the table of a source that this build lacks.
fn without(table: &str) -> Usage {
    let feature = if table == "kafka" { "kafka-source" } else { table };
    let lack = format!("this program was built without the feature `{feature}`, which [{table}] needs");
    Usage(format!("{lack}: build it with --features {feature}"))
}

/// Says in words what a configuration does.
fn summary(configuration: &ProducerConfiguration, from: &str) -> Result<String> {
    let ProducerConfiguration { dataset, checks, retention, http, .. } = configuration;
    let kept = match (retention.every, retention.max_age) {
        (Some(_), Some(age)) => {
            let age = humantime::format_duration(age.into_inner());
            format!("the last {} versions, and all that are younger than {age}", retention.versions)
        }
        (Some(_), None) => {
            format!(
                "the last {} versions, and those of the dataset's period or of 7 days",
                retention.versions
            )
        }
        (None, _) => "all versions".to_owned(),
    };
    let is_stream = configuration.source.files.is_empty() && configuration.source.command.is_none();
    let refused = refusals(&checks.usual, &checks.rules, if is_stream { "half" } else { "10%" });
    let (dataset, rollout) = (without_secrets(dataset), configuration.rollout.summary());
    let deltas =
        if configuration.deltas == Some(Deltas::Fields) { "sends only changed fields\n" } else { "" };
    let parts = configuration.parts.filter(|parts| *parts > 1);
    let parts =
        parts.map_or_default(|parts| format!("lets consumers load one of up to {parts} partitions\n"));
    let packs = match configuration.packed_snapshots {
        Some(true) => "packs its snapshots\n",
        Some(false) => "does not pack its snapshots\n",
        None => "",
    };
    let [_, key] = configuration.open_dataset()?.signing_files();
    let signs = key.map_or_default(|key| format!("signs with {}\n", key.display()));
    Ok(format!(
        "publishes {from}\nto {dataset}\n{deltas}{parts}{packs}{signs}{refused}{rollout}keeps {kept}\nlistens on http://{}\n",
        http.listen
    ))
}

/// Returns a line for each check that is turned on. `share` is the default limit on removed keys.
fn refusals(checks: &Checks, rules: &Rules, share: &str) -> String {
    let limit = |name: &str, values: String| (!values.is_empty()).then(|| format!("{name} {values}"));
    let raised = match (checks.max_shrink.is_empty(), rules.max_removed.is_empty()) {
        (true, true) => "",
        (false, true) => ", unless checks.max_shrink allows more",
        (true, false) => ", unless checks.max_removed allows more",
        (false, false) => ", unless checks.max_shrink or checks.max_removed allows more",
    };
    let refused = [
        (!checks.allow_shrink).then(|| format!("the removal of more than {share} of the keys{raised}")),
        limit("fewer records than", listed(&checks.min_count)),
        limit("a loss of more than", listed(&checks.max_shrink)),
        limit("a growth or loss of more than", listed(&checks.max_change)),
        limit("more removed keys than", listed(&rules.max_removed)),
        checks.no_dangling.then(|| "references to missing records".to_owned()),
        limit("records that break", listed(&rules.require)),
        limit("more changes of a field than", listed(&rules.max_field_change)),
        limit("duplicates of", listed(&rules.unique)),
        limit("overlaps of", listed(&rules.no_overlap)),
    ];
    refused.into_iter().flatten().map(|case| format!("refuses {case}\n")).collect()
}

fn listed(values: &[impl ToString]) -> String {
    values.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}
