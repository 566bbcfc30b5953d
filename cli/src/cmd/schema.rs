//! `schema` prints the schema of a dataset.

use anyhow::Result;
use clap::Args;
use hollowcast::loader::VersionName;

use crate::arguments::{Common, DatasetUrl};
use crate::exit;
use crate::output::print;
use crate::session::Session;

/// Print the dataset's schema as Cap'n Proto text
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast schema ./data/airports > airport.capnp
  hollowcast schema ./data/airports --compiled | capnpc-rust")]
pub struct SchemaVerb {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// The version: a number, `latest` or a time [default: the newest]
    #[arg(long)]
    version: Option<VersionName>,
    /// Print the compiled schema, like `capnp compile -o-`
    #[arg(long)]
    compiled: bool,
}

impl SchemaVerb {
    /// Prints the schema.
    pub async fn run(&self, common: &Common) -> Result<u8> {
        let session = Session::open(&self.dataset.open(common)?, common)?.without_records();
        let loaded = session.load_named(self.version).await?;
        let schema = loaded.state.schema();
        if self.compiled {
            print(&schema.stored_bytes())?;
        } else {
            print(schema.to_text().as_bytes())?;
        }
        Ok(exit::DONE)
    }
}
