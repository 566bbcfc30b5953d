//! `get` prints records by key.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use clap::Args;
use hollowcast::advice::escaped;
use hollowcast::consumer::Wait;
use hollowcast::internal::consumer::ConsumerSettings;
use hollowcast::internal::loader::VersionName;
use hollowcast::internal::prelude::*;
use hollowcast::tools::json::JsonPrinter;
use hollowcast::{Consumer, State};

use crate::arguments::{Common, DatasetUrl};
use crate::describe::mirrors::warn_if_stopped;
use crate::exit;
use crate::output::{message, print_json};
use crate::session::{Session, memory, table_of};
use hollowcast_records::ingest::KeyParser;
use hollowcast_records::record_json;

/// Print records by key, as JSON lines
///
/// A missing key is reported on standard error, and the exit status is 4.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast get ./data/airports EDDF KJFK
  hollowcast get ./data/cities '3039154,\"Ehl, Tarter\"' --type City --version 3
  hollowcast get ./data/shop 42 --type Product --at-least 0/16B3748")]
pub(crate) struct Get {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// Keys; a key of several fields is a CSV row
    #[arg(required = true, value_name = "KEY", allow_negative_numbers = true)]
    keys: Vec<String>,
    /// The type, if the dataset has several
    #[arg(long = "type", value_name = "TYPE")]
    type_name: Option<String>,
    /// The version: a number, `latest`, `previous` or a time [default: the one that consumers get]
    #[arg(long)]
    version: Option<VersionName>,
    /// Wait until this write is visible to consumers: an LSN of PostgreSQL, or a token of the key-value store
    #[arg(long, value_name = "POSITION", conflicts_with = "version")]
    at_least: Option<String>,
    /// Timeout for --at-least; afterwards the exit status is 6
    #[arg(long, value_name = "DURATION", default_value = "1m", value_parser = humantime::parse_duration, requires = "at_least")]
    timeout: Duration,
}

impl Get {
    /// Prints the records.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let state = &self.load(common).await?;
        let table = table_of(state, self.type_name.as_deref())?;
        let schema = state.schema();
        let index = schema.find_type(table.name()).expect("a table is of a type of its schema");
        let parser = KeyParser::new(schema, index).map_err(hollowcast::Error::from)?;
        let printer = JsonPrinter::new(schema);
        let mut code = exit::DONE;
        for key in &self.keys {
            let Some(row) = table.get_bytes(&parser.parse(key).map_err(hollowcast::Error::from)?) else {
                message(format_args!("not found: {}", escaped(key)));
                code = exit::NOT_FOUND;
                continue;
            };
            print_json(&record_json(schema, &printer, table.name(), row)?)?;
        }
        Ok(code)
    }

    async fn load(&self, common: &Common) -> Result<Arc<State>> {
        let dataset = self.dataset.open(common)?;
        let Some(position) = &self.at_least else {
            let session =
                Session::open(&dataset, common)?.keeping_packed_rows().of_type(self.type_name.as_deref());
            return Ok(session.load_served(self.version).await?.state);
        };
        // The form of rows is a setting for long-running consumers, which `get` ignores.
        let variables = [("HOLLOWCAST_PACKED".to_owned(), String::new())].into();
        let builder = Consumer::builder(&dataset)
            .settings(ConsumerSettings { variables, ..ConsumerSettings::default() });
        let builder = builder.memory(memory(common)).unpacks_checked_lookups().wait(Wait::Never);
        let builder = self.type_name.iter().fold(builder, |builder, name| builder.types([name]));
        let consumer = Box::pin(builder.start()).await?;
        warn_if_stopped(&dataset).await;
        Ok(consumer.wait_for_position_within(position, self.timeout).await?)
    }
}
