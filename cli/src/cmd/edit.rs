//! `set` and `delete` change single records.

use anyhow::Result;
use clap::Args;
use hollowcast::State;
use hollowcast_records::publication::{Content, Edit, InputOptions, Records};

use super::publish::{VersionArgs, name_and_value};
use crate::arguments::{Common, DatasetUrl};
use crate::command_line::hidden_unless;
use crate::exit::NotFound;
use crate::session::table_of;

/// The options that `-h` shows.
const COMMON_OPTIONS: &[&str] = &["type", "message", "tag", "dry-run", "wait", "hold-back", "plan", "now"];

/// Change fields of a record, as a new version
///
/// All other fields keep their values. The record must exist; `publish --upsert` adds records. The command is refused
/// while a producer service is running for the dataset.
#[derive(Args, Debug)]
#[command(mut_args = hidden_unless(COMMON_OPTIONS), after_help = "Examples:
  hollowcast set ./data/airports EDDF 'name=Frankfurt am Main' elevation=364 --message surveyed
  hollowcast set ./data/airports EDDF iata=null
  hollowcast set ./data/movies 1 released.year=1972 'cast=[\"Natalya Bondarchuk\"]'")]
pub(crate) struct Set {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// The key; a key of several fields is a CSV row
    #[arg(allow_negative_numbers = true)]
    key: String,
    /// New values: plain text for text fields, JSON for all others, and `null` for no value; nested fields have dotted names
    #[arg(required = true, value_name = "FIELD=VALUE", value_parser = name_and_value)]
    values: Vec<(String, String)>,
    #[command(flatten)]
    edit: EditArgs,
}

/// Remove records by key, as a new version
///
/// If a key is missing, nothing is removed and the exit status is 4. `publish --delete` reads keys from a file and
/// ignores missing ones. The command is refused while a producer service is running for the dataset.
#[derive(Args, Debug)]
#[command(mut_args = hidden_unless(COMMON_OPTIONS), after_help = "Examples:
  hollowcast delete ./data/airports EDDT EDDI --message closed
  hollowcast delete ./data/shop Bonn,2026-03-04 --type Sale")]
pub(crate) struct Delete {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// Keys; a key of several fields is a CSV row
    #[arg(required = true, value_name = "KEY", allow_negative_numbers = true)]
    keys: Vec<String>,
    #[command(flatten)]
    edit: EditArgs,
}

#[derive(Args, Debug)]
struct EditArgs {
    /// The type, if the dataset has several
    #[arg(long = "type", value_name = "TYPE")]
    type_name: Option<String>,
    #[command(flatten)]
    version: VersionArgs,
}

impl Set {
    /// Publishes the changed record.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        Box::pin(self.edit.run(&self.dataset, common, |edit| edit.set(&self.key, &self.values))).await
    }
}

impl Delete {
    /// Publishes a version without the records.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        Box::pin(self.edit.run(&self.dataset, common, |edit| edit.delete(&self.keys))).await
    }
}

impl EditArgs {
    async fn run(
        &self,
        dataset: &DatasetUrl,
        common: &Common,
        change: impl FnOnce(&Edit<'_>) -> hollowcast::Result<Records>,
    ) -> Result<u8> {
        let options = InputOptions { content: Content::Merges, ..InputOptions::default() };
        let publisher = self.version.publisher(options);
        let draft = async {
            let dataset = dataset.open(common)?;
            let no_version = || NotFound(format!("there is no version of dataset {dataset}: check the path"));
            let records = |newest: Option<&State>| -> Result<Records> {
                let state = newest.ok_or_else(no_version)?;
                Ok(change(&Edit::new(state.schema(), table_of(state, self.type_name.as_deref())?)?)?)
            };
            publisher.draft_records(self.version.producer(&dataset, common)?, records).await
        };
        self.version.publish(draft, self.version.cycle_options()?, common).await
    }
}
