//! `fleet` lists the named consumers of a dataset.

use std::time::Duration;

use anyhow::Result;
use clap::Args;
use hollowcast::fleet::{self, Standing, Stuck, Survey};
use hollowcast::internal::loader::Chain;
use hollowcast::internal::prelude::*;
use hollowcast_runtime::status::predates_pin;
use serde_json::{Value, json};

use crate::arguments::{Common, DatasetUrl};
use crate::describe::mirrors::warn_if_stopped;
use crate::exit;
use crate::output::{counted, message, print_json, print_table};

/// List the named consumers, with stuck consumers first; shows the version, ring, report age and last error of each
///
/// A consumer is stuck if it has "trouble" with its target (it refused the version, crashed on it or reported a
/// problem), is "silent" for one and a half report intervals, is "failing" to refresh, or stays "behind" its target.
/// Consumers report every five minutes, and immediately after an error or when they load a version that is being rolled
/// out. If your consumers set `HOLLOWCAST_FLEET`, set it for this command too.
///
/// With --json, the output is an array of `{"name", "host", "ring", "place", "version", "target", "age_seconds",
/// "stuck", "last_error", "checks_signatures"}`. The last field is null if a consumer does not report it. The
/// table shows that field if the dataset is signed.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast fleet ./data/airports
  hollowcast fleet s3://bucket/path/airports --stuck --json")]
pub(crate) struct Fleet {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// List only the consumers that are stuck
    #[arg(long)]
    stuck: bool,
}

impl Fleet {
    /// Prints the consumers.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let dataset = self.dataset.open(common)?;
        let chain = Chain::open(&dataset).await?;
        warn_if_stopped(&dataset).await;
        let (survey, checks) = fleet::Fleet::open(&dataset)?.survey_with_checks(chain.entry()).await?;
        let is_signed = !chain.entry().signatures.is_empty();
        let listed = if self.stuck { &survey.consumers[..survey.stuck()] } else { &survey.consumers };
        if common.json {
            print_json(
                &listed.iter().zip(&checks).map(|(each, checks)| json(each, *checks)).collect::<Vec<_>>(),
            )?;
        } else {
            if !listed.is_empty() {
                table(listed, &checks, is_signed || checks.contains(&Some(true)))?;
            }
            message(summary(&survey));
            let unchecked = checks.iter().filter(|checks| **checks == Some(false)).count() as u64;
            if is_signed && unchecked > 0 {
                let consumers = counted(unchecked, "consumer does", "consumers do");
                message(format_args!(
                    "the dataset is signed, but {consumers} not check signatures: set HOLLOWCAST_TRUST there"
                ));
            }
            let waiting =
                survey.consumers.iter().filter(|each| predates_pin(each, chain.entry())).count() as u64;
            if waiting > 0 {
                let consumers = counted(waiting, "consumer has", "consumers have");
                message(format_args!(
                    "{consumers} not reported since the pin, and may still serve a later version"
                ));
            }
            if listed.iter().any(|each| each.stuck.is_none() && each.report.version != each.target) {
                message(
                    "VERSION comes from each consumer's last report, so a consumer may have reached its target since then",
                );
            }
        }
        let present = survey.consumers.iter().filter(|each| each.stuck != Some(Stuck::Silent));
        for warning in
            hollowcast::internal::fleet::missing_parts(present.map(|each| &each.report), chain.entry())
        {
            message(warning);
        }
        if survey.is_by_own_clock {
            message(
                "ages are based on this host's clock, because reading the store's clock needs permission to write fleet/time",
            );
        }
        Ok(exit::DONE)
    }
}

fn summary(survey: &Survey) -> String {
    if survey.consumers.is_empty() {
        return "no consumer has reported: it needs a name (`watch --name`, `ConsumerBuilder::name`) and permission to write to fleet/, and must be running".to_owned();
    }
    let versions = survey.versions().into_iter().rev().map(|(version, count)| match version.is_none() {
        true => format!("{count} without a version"),
        false => format!("{count} at version {version}"),
    });
    let consumers = counted(survey.consumers.len() as u64, "consumer", "consumers");
    format!("{consumers}, {} stuck; {}", survey.stuck(), versions.collect::<Vec<_>>().join(", "))
}

fn table(listed: &[Standing], checks: &[Option<bool>], shows_checks: bool) -> Result<()> {
    const SIGNATURES: usize = 7;
    let mut headings =
        vec!["NAME", "HOST", "RING", "PLACE", "VERSION", "TARGET", "AGE", "STUCK", "LAST ERROR"];
    let mut rows: Vec<_> = listed.iter().map(row).collect();
    if shows_checks {
        headings.insert(SIGNATURES, "SIGNATURES");
        for (row, checks) in rows.iter_mut().zip(checks) {
            let word = checks.map_or("unknown", |checks| if checks { "checked" } else { "unchecked" });
            row.insert(SIGNATURES, word.to_owned());
        }
    }
    print_table(&headings, &[3, 4, 5, 6], rows)
}

fn row(standing @ Standing { report, .. }: &Standing) -> Vec<String> {
    vec![
        report.name.clone(),
        report.host.clone(),
        report.ring.clone(),
        report.place.to_string(),
        if report.version.is_none() { "-".to_owned() } else { report.version.to_string() },
        standing.target.to_string(),
        humantime::format_duration(Duration::from_secs(standing.age.as_secs())).to_string(),
        standing.stuck.map_or("", Stuck::name).to_owned(),
        standing.last_error().unwrap_or_default(),
    ]
}

fn json(standing @ Standing { report, .. }: &Standing, checks_signatures: Option<bool>) -> Value {
    json!({
        "name": report.name,
        "host": report.host,
        "ring": report.ring,
        "place": f64::from(report.place.0) / 100.0,
        "version": report.version.0,
        "target": standing.target.0,
        "age_seconds": standing.age.as_secs(),
        "stuck": standing.stuck.map(Stuck::name),
        "last_error": standing.last_error(),
        "checks_signatures": checks_signatures,
    })
}
