//! `load` fills a namespace from files.

use std::path::{Path, PathBuf};
use std::time::Instant;

use anyhow::{Context, Result};
use clap::Args;
use hollowcast_kv_client::internal::quoted;
use hollowcast_kv_client::{Client, DEFAULT_NAMESPACE, Namespace};
use hollowcast_kv_datasets::{self as datasets, Differences, Existing, Plan};
use hollowcast_records::ingest::{Delimiter, Format, Source, TextOptions};
use hollowcast_records::publication::ColumnType;
use hollowcast_runtime::output::{counted, message};
use hollowcast_runtime::progress::bars;
use serde_json::json;

use crate::arguments::Common;
use crate::exit::{self, Usage};

/// Add the records of files to a namespace
///
/// All records are checked before the first write. Keys that exist keep their values, so an interrupted load can be repeated while others write; a key that was
/// deleted meanwhile comes back. If an existing key has another value than in the files, the rest is loaded, and the exit status is 5.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast-kv load products.csv -n products
  hollowcast-kv load part-*.parquet -n products --plan plan.json
  hollowcast export ./data/shop --type FlagsEntry | hollowcast-kv load - -n flags --replace")]
pub(crate) struct Load {
    #[command(flatten)]
    files: Files,
    /// Overwrite keys that exist; each record must then have all columns
    #[arg(long, help_heading = None)]
    replace: bool,
    /// First lay out the slots of an empty cluster by this plan of `analyze`
    #[arg(long, value_name = "FILE", help_heading = None)]
    plan: Option<PathBuf>,
}

/// Files with the records of a namespace.
#[derive(Args, Debug)]
pub(super) struct Files {
    /// CSV, TSV, JSON lines, JSON arrays or Parquet, optionally compressed; `-` reads standard input
    #[arg(required = true, value_name = "FILE")]
    pub(super) files: Vec<PathBuf>,
    /// The namespace; for text and bytes (as base64), the files have the columns `key` and `value`
    #[arg(short, long, default_value = DEFAULT_NAMESPACE)]
    pub(super) namespace: String,
    /// Format of the files [default: detected from their names and content]
    #[arg(long, value_enum)]
    format: Option<Format>,
    /// Character between the cells of CSV, or `tab` [default: a comma, semicolon, tab or | is detected]
    #[arg(long, value_name = "CHARACTER")]
    delimiter: Option<Delimiter>,
    /// Type of a column, such as zip=Text or 'day=date(%m/%d/%Y)'; can be repeated
    #[arg(long, value_name = "COLUMN=KIND")]
    pub(super) column: Vec<ColumnType>,
    /// Cell value that means null, such as NA, or people=NA for one column; can be repeated
    #[arg(long, value_name = "[COLUMN=]CELL")]
    pub(super) null: Vec<String>,
    #[command(flatten, next_help_heading = "Tables")]
    text: TextOptions,
}

impl Load {
    pub(super) async fn run(self, common: &Common) -> Result<u8> {
        let (began, plan) = (Instant::now(), self.plan.as_deref().map(read_plan).transpose()?);
        let client = common.connect().await?;
        let existing = if self.replace { Existing::Replace } else { Existing::Keep };
        let load = self.files.check(&client, existing).await.context("nothing was written")?;
        if let Some(plan) = plan {
            plan.apply(&client).await?;
        }
        let (records, written) = (load.analysis.keys(), load.write(&client, bars()).await?);
        let (kept, seconds) = (records.saturating_sub(written), began.elapsed().as_secs_f64());
        let mut text = format!(
            "wrote {} to {} in {seconds:.1} s",
            counted(written, "key", "keys"),
            self.files.namespace
        );
        let mut differences = Differences::default();
        if kept > 0 && !self.replace {
            text += &format!("; kept {}", counted(kept, "existing key", "existing keys"));
            let compared = load.differences(&client).await;
            differences =
                compared.context("all new keys are written, but the existing ones were not compared")?;
        }
        let Differences { count: different, example } = differences;
        let json = json!({ "records": records, "written": written, "kept": kept, "different": different, "seconds": seconds });
        let status = common.report(text, json)?;
        let Some(example) = example else { return Ok(status) };
        message(format_args!(
            "error: {} another value than in the files, such as {}; pass --replace to overwrite existing keys",
            counted(different, "key keeps", "keys keep"),
            quoted(&example)
        ));
        Ok(exit::CONFLICT)
    }
}

impl Files {
    /// Reads and checks all records.
    pub(super) async fn check(&self, client: &Client, existing: Existing) -> Result<datasets::Load> {
        self.check_against(client.current_topology().await?.namespace(&self.namespace)?, existing)
    }

    /// Reads all records, and checks that they fit `namespace`.
    pub(super) fn check_against(&self, namespace: &Namespace, existing: Existing) -> Result<datasets::Load> {
        let load = datasets::Load::check(namespace, self.open()?, &self.column, existing, &*bars())?;
        load.duplicates.iter().for_each(message);
        Ok(load)
    }

    pub(super) fn open(&self) -> Result<Vec<Source>> {
        let sources = self.files.iter().map(|path| {
            Ok(Source::open(path, self.format)?
                .delimited_by(self.delimiter)
                .with_nulls(&self.null)
                .with_options(&self.text))
        });
        sources.collect()
    }
}

fn read_plan(path: &Path) -> Result<Plan, Usage> {
    let plan = std::fs::read(path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?));
    plan.map_err(|error| {
        Usage(format!("{}: {error}; pass a plan from `hollowcast-kv analyze --output`", path.display()))
    })
}
