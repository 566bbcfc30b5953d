//! The options of `open`, which JavaScript has checked.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use hollowcast::consumer::Memory;
use hollowcast::internal::cache::StateDirectory;
use hollowcast::internal::consumer::{ConsumerSettings, Meter};
use hollowcast::internal::prelude::*;
use hollowcast::internal::state::DeclaredIndex;
use hollowcast::internal::unfilled::Need;
use hollowcast::{Consumer, Dataset, Version};
use hollowcast_nats::NatsBus;
use serde::Deserialize;

use crate::failure::{Failure, Result};
use crate::mailbox::{Outcome, Sender, Ticket};
use crate::shortage::collector;

/// How long `open` waits for a first version by default. It does not limit a download.
const DEFAULT_WAIT: Duration = Duration::from_secs(30);

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Options {
    url: String,
    name: Option<String>,
    ring: Option<String>,
    metrics_name: Option<String>,
    types: Option<Vec<String>>,
    part: Option<Part>,
    indexes: Vec<Index>,
    packed: Option<bool>,
    has_tests: bool,
    derives: bool,
    /// The types of `trackReferences`, each with the references that it leaves out.
    tracked: Vec<(String, Vec<String>)>,
    /// The dotted names in the shapes of `require` and of indexes, with their types.
    named_fields: Vec<(String, Vec<String>)>,
    /// The fields for which `require` refuses versions: the type, the dotted name, and the word of a [`Need`].
    #[serde(default)]
    needs: Vec<(String, String, String)>,
    version: Option<u64>,
    poll_interval: Option<f64>,
    #[serde(default)]
    pace: f64,
    bus: Option<String>,
    state_directory: Option<PathBuf>,
    storage_options: BTreeMap<String, String>,
    trust: Option<PathBuf>,
    wait: Option<f64>,
    variables: BTreeMap<String, String>,
}

#[derive(Deserialize)]
struct Part {
    index: u32,
    count: u32,
    types: Vec<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Index {
    name: String,
    r#type: String,
    fields: Vec<String>,
    kind: String,
    ignore_case: bool,
}

impl Options {
    pub(crate) async fn open(self, sender: Sender) -> Result<Outcome> {
        let meter = Meter::new(self.metrics_name.as_deref());
        let storage: Vec<_> =
            self.storage_options.iter().map(|(name, value)| (&name[..], &value[..])).collect();
        let dataset = self.trust.iter().fold(Dataset::open_with(&self.url, &storage)?, Dataset::with_trust);
        let indexes = self.indexes.iter().map(|Index { name, r#type, fields, kind, ignore_case }| {
            DeclaredIndex::parse(name, kind, r#type, fields, *ignore_case).map_err(Failure::of)
        });
        let settings = ConsumerSettings {
            name: self.name,
            ring: self.ring,
            // An empty path means the user's cache, whatever the variable says.
            memory: Some(Memory::Mapped(match self.state_directory {
                Some(path) if path.as_os_str().is_empty() => StateDirectory::default_path().ok(),
                path => path,
            })),
            packed: self.packed,
            types: self.types,
            part: self.part.map(|part| (part.index, part.count, part.types)),
            indexes: indexes.collect::<Result<_>>()?,
            tracked: self.tracked,
            pinned: self.version.map(Version),
            wait: Some(self.wait.map_or(DEFAULT_WAIT, milliseconds)),
            poll: self.poll_interval.map(milliseconds),
            pace: Some(milliseconds(self.pace)),
            variables: self.variables,
            ..ConsumerSettings::default()
        };
        let mut builder = Consumer::builder(&dataset)
            .settings(settings)
            .unpacks_lookups()
            .listener(meter.clone())
            .listener(collector())
            .listener(Arc::new(sender.clone()));
        for (type_name, fields) in self.named_fields {
            builder = builder.name_fields(&type_name, fields);
        }
        for (type_name, path, need) in self.needs {
            if let Some(need) = Need::parse(&need) {
                builder = builder.needs(&type_name, path, need);
            }
        }
        if self.wait.is_none() {
            builder = builder.waits_for_download();
        }
        if let Some(url) = self.bus {
            builder = builder.bus(&bus(&url)?);
        }
        if self.derives {
            let sender = sender.clone();
            builder = builder.derive(move |old: Option<&Ticket>, change| sender.derive(old, change));
        }
        if self.has_tests {
            builder = builder.accept(move |previous, next| sender.test(previous, next));
        }
        Ok(Outcome::Opened(Box::pin(builder.start()).await?, meter))
    }
}

fn bus(url: &str) -> Result<NatsBus> {
    if !url.starts_with("nats://") && !url.starts_with("tls://") {
        let problem = r#"the bus must be NATS, with a URL that begins with nats:// or tls://; to poll the store instead, pass bus: """#;
        return Err(Failure::new("INVALID", problem));
    }
    NatsBus::open(url).map_err(|error| Failure::new("INVALID", format!("bus: {error}")))
}

/// A longer time than a clock can add becomes one of more than a century.
pub(crate) fn milliseconds(count: f64) -> Duration {
    Duration::try_from_secs_f64((count / 1000.0).min(u32::MAX.into())).unwrap_or_default()
}
