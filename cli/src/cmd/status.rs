//! `status` tells why a change has not arrived.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::Result;
use clap::Args;
use futures::{StreamExt, stream};
use hollowcast::Dataset;
use hollowcast::advice::escaped;
use hollowcast::fleet::Fleet;
use hollowcast::internal::log::LogEntry;
use hollowcast::internal::prelude::*;
use hollowcast::store::RetryOptions;
use hollowcast_runtime::status::{Consumers, Diagnosis, Severity, age_text, period_text};
use serde_json::{Value, json};
use tokio::time::{Instant, timeout_at};

use crate::arguments::{Common, DatasetUrl, positive_time};
use crate::describe::authors::author_text;
use crate::describe::holds::{DEFAULT_RING, reason_text, rings_json};
use crate::exit;
use crate::output::{counted, print, print_json, redacted, time};
use crate::session::lost_log;
use crate::wording::dataset_arguments;

/// How long a failing request is repeated.
const RETRIES: Duration = Duration::from_secs(10);
/// The time for all checks of a dataset, and for those of each mirror.
const PATIENCE: Duration = Duration::from_secs(60);
/// The number of datasets below a `/*` that are examined at the same time.
const AT_ONCE: usize = 4;
/// The number of findings that fit a screen.
const FINDINGS: usize = 6;
/// Longer lines are shortened, except for commands.
const LINE_LENGTH: usize = 320;
/// The exit status if all findings end by themselves.
const DELAYED: u8 = 10;
/// The exit status if a check has failed.
const INCOMPLETE: u8 = 11;

/// Show why a change has not reached the consumers
///
/// Prints the newest version, the producer, the version of each ring, and what holds a version back: a failing source,
/// a failed `publish`, a refusal, a pin, a rollout, a stale mirror, a minimum refresh interval or a stuck consumer.
/// Each finding suggests a command to run next. These commands never release a held version. Anything that could not be
/// checked is listed too.
///
/// A URL that ends in /* checks each dataset in that folder or bucket. The exit status then reflects the worst finding,
/// and --json prints an array.
///
/// It writes nothing. Give it the same `HOLLOWCAST_FLEET` and trust file as the consumers. The page docs/troubleshooting.md in the repository lists the
/// findings and the fields of --json.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast status ./data/airports
  hollowcast status s3://bucket/airports --max-success-age 25h --json
  hollowcast status s3://east/airports --mirror s3://west/airports
  hollowcast status 's3://east/*' --mirror 's3://west/*'

The exit status is 0 without findings. Otherwise it is the first that applies: 7 if data is damaged
or not trusted, 9 if a person has to act, 11 if a check failed, 10 for a delay that ends by itself.")]
pub(crate) struct Status {
    /// The dataset or a mirror of it, or DIR/* for all datasets in a folder or bucket
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// Also compare this mirror with the dataset; with DIR/*, the mirror of the same name there. Can be repeated
    #[arg(long, value_name = "URL")]
    mirror: Vec<DatasetUrl>,
    /// Report a newest version that is older than this
    #[arg(long, value_name = "TIME", value_parser = positive_time)]
    max_age: Option<Duration>,
    /// Report if no publication has succeeded for this time; a `publish` of unchanged files counts too
    #[arg(long, value_name = "TIME", value_parser = positive_time)]
    max_success_age: Option<Duration>,
}

impl Status {
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        if let Some(place) = self.dataset.before_wildcard() {
            return self.run_for_all(&place, common).await;
        }
        let dataset = with_retries(self.dataset.open(common)?);
        let found = Box::pin(self.examine(&dataset, self.dataset.to_string(), common)).await?;
        match common.json {
            true => print_json(&status_json(&found, &dataset.url()))?,
            false => print(status_text(&found).as_bytes())?,
        }
        Ok(Verdict::of(&found).exit_status())
    }

    /// Examines each dataset in `place`. One that cannot be read does not hide the others.
    async fn run_for_all(&self, place: &DatasetUrl, common: &Common) -> Result<u8> {
        if let Some(mirror) = self.mirror.iter().find(|mirror| mirror.before_wildcard().is_none()) {
            let advice = "name the folder or bucket that has the mirrors, followed by /*";
            return Err(exit::Usage(format!("--mirror {mirror} names one dataset; {advice}")).into());
        }
        let store = place.open_store(common)?;
        let examine = async |folder: Dataset| {
            let dataset = with_retries(folder);
            let found = match dataset.exists().await {
                Ok(false) => Err(lost_log(&dataset).await?.into()),
                Ok(true) => Box::pin(self.examine(&dataset, dataset.to_string(), common)).await,
                Err(error) => Err(hollowcast::Error::from(error).into()),
            };
            let unread = |error: anyhow::Error| {
                Diagnosis::without_store(None, dataset.to_string(), redacted(&error.to_string()))
            };
            let found = found.unwrap_or_else(unread);
            Some((dataset, found))
        };
        let folders = store.folders().await.map_err(hollowcast::Error::from)?;
        let all: Vec<_> = stream::iter(folders).map(examine).buffered(AT_ONCE).collect().await;
        let all: Vec<_> = all.into_iter().flatten().collect();
        let Some(worst) = all.iter().map(|(_, found)| Verdict::of(found)).min() else {
            return Err(
                exit::NotFound(format!("there are no datasets in {}; check the URL", store.url())).into()
            );
        };
        if common.json {
            print_json(
                &all.iter().map(|(dataset, found)| status_json(found, &dataset.url())).collect::<Vec<_>>(),
            )?;
        } else {
            print(overview_text(&all).as_bytes())?;
        }
        Ok(worst.exit_status())
    }

    /// Runs all checks of one dataset, which the proposed commands call `url`.
    async fn examine(&self, dataset: &Dataset, url: String, common: &Common) -> Result<Diagnosis> {
        let (mut fleet, url) = (Fleet::open(dataset)?, dataset_arguments(url, common));
        let mut found = Box::pin(Diagnosis::read(dataset, &mut fleet, url, deadline())).await?;
        // A trust file refuses an unknown name before the store is asked.
        let is_untrusted =
            found.entry.is_none() && found.findings.iter().any(|each| each.kind == "untrusted");
        if is_untrusted
            && !dataset.is_web()
            && matches!(timeout_at(deadline(), Box::pin(dataset.exists())).await, Ok(Ok(false)))
        {
            return Err(
                exit::NotFound(format!("there is no dataset at {}; check the URL", dataset.url())).into()
            );
        }
        for mirror in &self.mirror {
            let mirror = match mirror.before_wildcard() {
                Some(place) => place.open_store(common)?.dataset(dataset.name())?,
                None => mirror.open(common)?,
            };
            found.compare_mirror(dataset, &with_retries(mirror), deadline()).await;
        }
        if let Some(limit) = self.max_age {
            found.check_age(limit);
        }
        if let Some(limit) = self.max_success_age {
            found.check_success_age(limit);
        }
        let messages = found.findings.iter_mut().map(|finding| &mut finding.message);
        for text in messages.chain(found.unchecked.iter_mut().map(|unchecked| &mut unchecked.reason)) {
            *text = redacted(text);
        }
        Ok(found)
    }
}

/// The summary of a diagnosis, the worst first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Verdict {
    Damage,
    Problem,
    Incomplete,
    Delay,
    Ok,
}

impl Verdict {
    fn of(found: &Diagnosis) -> Self {
        match found.findings.first().map(|worst| worst.severity) {
            Some(Severity::Damage) => Self::Damage,
            Some(Severity::Problem) => Self::Problem,
            _ if found.unchecked.iter().any(|unchecked| unchecked.failed) => Self::Incomplete,
            Some(Severity::Delay) => Self::Delay,
            None => Self::Ok,
        }
    }

    fn name(self) -> &'static str {
        match self {
            Self::Damage => "damage",
            Self::Problem => "problem",
            Self::Incomplete => "incomplete",
            Self::Delay => "delay",
            Self::Ok => "ok",
        }
    }

    fn exit_status(self) -> u8 {
        match self {
            Self::Damage => exit::CORRUPT,
            Self::Problem => exit::HELD,
            Self::Incomplete => INCOMPLETE,
            Self::Delay => DELAYED,
            Self::Ok => exit::DONE,
        }
    }
}

fn with_retries(dataset: Dataset) -> Dataset {
    dataset.with_retries(RetryOptions { limit: RETRIES, ..RetryOptions::default() })
}

fn deadline() -> Instant {
    Instant::now() + PATIENCE
}

fn status_text(found: &Diagnosis) -> String {
    let newest = found.newest.as_ref().zip(found.published_at()).map(|(newest, at)| {
        let author = author_text(&newest.writer, &newest.message);
        format!("version {}, published {} ago {author}", newest.version, age_text(at))
    });
    let number = found.entry.as_ref().and_then(|entry| Some(format!("version {}", entry.latest?.version)));
    let facts = [
        ("newest", newest.or(number)),
        ("producer", found.producer.as_ref().map(|(_, text)| text.clone())),
        ("mirror", found.mirror.clone()),
        ("rings", found.entry.as_ref().filter(|entry| entry.latest.is_some()).map(rings_text)),
        ("consumers", found.consumers.as_ref().map(consumers_text).filter(|text| !text.is_empty())),
        ("retention", found.retention_period.map(|period| format!("remembers {}", period_text(period)))),
    ];
    let mut lines: Vec<_> = facts
        .into_iter()
        .filter_map(|(name, text)| Some(format!("{name:<10} {}", shortened(&text?))))
        .collect();
    lines.extend((!lines.is_empty()).then(String::new));
    for finding in found.findings.iter().take(FINDINGS) {
        let message =
            shortened(&finding.message).replace("`unpin URL ", &format!("`hollowcast unpin {} ", found.url));
        lines.push(format!("{}: {message}", finding.kind));
        lines.push(format!("  next: {}", finding.next));
    }
    match found.findings.len() {
        0 if Verdict::of(found) == Verdict::Incomplete => {
            lines.push("the status is unknown, because a check failed".to_owned());
        }
        0 => lines.push("no findings".to_owned()),
        1..=FINDINGS => {}
        count => lines.push(format!("and {} more, which --json lists", count - FINDINGS)),
    }
    for note in found.notes.iter().take(FINDINGS) {
        lines.push(format!("note: {}", shortened(&note.message)));
        lines.push(format!("  next: {}", note.next));
    }
    lines.extend(
        found
            .unchecked
            .iter()
            .map(|each| format!("not checked: {} ({})", each.what, shortened(&each.reason))),
    );
    lines.join("\n") + "\n"
}

/// Has a line for each dataset, and then the whole status of those that are not healthy or have a note.
fn overview_text(all: &[(Dataset, Diagnosis)]) -> String {
    let width = all.iter().map(|(dataset, _)| dataset.name().chars().count()).max().unwrap_or(0);
    let (mut lines, mut details) = (Vec::new(), Vec::new());
    for (dataset, found) in all {
        let (name, verdict) = (escaped(dataset.name()), Verdict::of(found));
        lines.push(format!("{name:<width$}  {}\n", verdict.name()));
        if verdict != Verdict::Ok || !found.notes.is_empty() {
            details.push(format!("\n{name}:\n{}", status_text(found)));
        }
    }
    let datasets = counted(all.len() as u64, "dataset", "datasets");
    let summary = match all.iter().filter(|(_, found)| Verdict::of(found) != Verdict::Ok).count() {
        0 => format!("\nno findings in {datasets}; --json lists what was not checked\n"),
        count => format!("\n{count} of {datasets} not ok\n"),
    };
    lines.concat() + &details.concat() + &summary
}

fn shortened(text: &str) -> String {
    text.char_indices()
        .nth(LINE_LENGTH)
        .map_or_else(|| text.to_owned(), |(end, _)| format!("{}…", &text[..end]))
}

fn rings_text(entry: &LogEntry) -> String {
    let rings = entry.targets.iter().map(|target| {
        let name = if target.ring == DEFAULT_RING { "default" } else { &target.ring };
        let hold = target.hold.as_ref().filter(|hold| !hold.reason.is_of_rollout());
        let hold = hold.map_or_default(|hold| format!(" ({})", reason_text(hold.reason)));
        format!("{name} at version {}{hold}", target.version())
    });
    rings.collect::<Vec<_>>().join(", ")
}

fn consumers_text(consumers: &Consumers) -> String {
    let versions =
        consumers.versions.iter().rev().map(|(version, count)| format!("{count} at version {version}"));
    let silent = (consumers.silent > 0).then(|| format!("{} silent", consumers.silent));
    versions.chain(silent).collect::<Vec<_>>().join(", ")
}

fn status_json(found: &Diagnosis, url: &str) -> Value {
    let newest = found.newest.as_ref().zip(found.published_at()).map(|(newest, at)| {
        json!({
            "version": newest.version.0,
            "time": time(at),
            "age_seconds": at.elapsed().unwrap_or_default().as_secs(),
            "writer": newest.writer,
            "message": newest.message,
        })
    });
    let consumers = found.consumers.as_ref().map(|consumers| {
        let versions: BTreeMap<_, _> =
            consumers.versions.iter().map(|(version, count)| (version.0, count)).collect();
        json!({"versions": versions, "silent": consumers.silent, "delayed": consumers.delayed.len()})
    });
    json!({
        "dataset": url,
        "status": Verdict::of(found).name(),
        "newest": newest,
        "producer": found.producer.as_ref().map(|(state, text)| json!({"state": state, "message": text})),
        "mirror": found.mirror.as_ref().map(|text| json!({"message": text})),
        "rings": found.entry.as_ref().map(rings_json),
        "consumers": consumers,
        "retention": found.retention_period.map(|period| json!({"max_age_seconds": period.as_secs()})),
        "findings": found.findings,
        "notes": found.notes,
        "unchecked": found.unchecked,
    })
}
