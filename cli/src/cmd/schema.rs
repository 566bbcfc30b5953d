//! `schema` prints the schema of a dataset, or the readers of its fields.

use anyhow::Result;
use clap::Args;
use hollowcast::fleet::Fleet;
use hollowcast::internal::fleet::{Demand, some_names};
use hollowcast::internal::loader::VersionName;
use hollowcast::internal::prelude::*;
use hollowcast_records::internal::describe::fields::{FieldUse, VersionFields};
use serde_json::{Value, json};

use crate::arguments::{Common, DatasetUrl};
use crate::exit;
use crate::output::{message, print, print_json, print_table};
use crate::session::Session;

/// Print the dataset's schema as Cap'n Proto text
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast schema ./data/airports > airport.capnp
  hollowcast schema ./data/airports --compiled | capnpc-rust
  hollowcast schema ./data/airports --readers")]
pub(crate) struct SchemaVerb {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// The version: a number, `latest`, `previous` or a time [default: the newest]
    #[arg(long)]
    version: Option<VersionName>,
    /// Print the compiled schema, like `capnp compile -o-`
    #[arg(long)]
    compiled: bool,
    /// List the consumers that read each field; also shows whether the version populates it
    #[arg(long, conflicts_with = "compiled")]
    pub(super) readers: bool,
}

impl SchemaVerb {
    /// Prints the schema.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let session = Session::open(&self.dataset.open(common)?, common)?.without_records();
        let loaded = session.load_named(self.version).await?;
        let schema = loaded.state.schema();
        if self.readers {
            let mut fleet = Fleet::open(session.loader.dataset())?;
            let demand = fleet.demand(session.chain().await?.entry()).await?;
            let uses = VersionFields::of(&loaded).uses(&demand);
            match common.json {
                true => print_json(&readers_json(loaded.state.version().0, &uses, &demand))?,
                false => print_readers(&uses, &demand)?,
            }
        } else if self.compiled {
            print(&schema.stored_bytes())?;
        } else {
            print(schema.to_text().as_bytes())?;
        }
        Ok(exit::DONE)
    }
}

fn print_readers(uses: &[FieldUse], demand: &Demand) -> Result<()> {
    let rows = uses.iter().map(|field| {
        let is_filled = field.is_filled.map_or("unknown", |is_filled| if is_filled { "yes" } else { "no" });
        vec![field.type_name.clone(), field.name.clone(), is_filled.to_owned(), field.readers.join(", ")]
    });
    print_table(&["TYPE", "FIELD", "FILLED", "READ BY"], &[], rows.collect())?;
    let undeclared = Vec::from_iter(demand.undeclared());
    if !undeclared.is_empty() {
        print(format!("\nthese programs do not say what they read: {}\n", undeclared.join(", ")).as_bytes())?;
    }
    if !demand.replaced.is_empty() {
        let names: Vec<_> =
            demand.replaced.iter().map(|(reader, host)| format!("{} on {host}", reader.program)).collect();
        print(
            format!("\nthese silent consumers were replaced, and do not count: {}\n", some_names(&names))
                .as_bytes(),
        )?;
    }
    if demand.readers.is_empty() {
        message(
            "no consumer has reported: it needs a name, and permission to write to fleet/; see docs/fleet.md",
        );
    }
    Ok(())
}

fn readers_json(version: u64, uses: &[FieldUse], demand: &Demand) -> Value {
    let mut types: Vec<(&str, Vec<Value>)> = Vec::new();
    for FieldUse { type_name, name, is_filled, readers } in uses {
        let field = json!({"name": name, "filled": is_filled, "readers": readers});
        match types.iter_mut().rfind(|(known, _)| known == type_name) {
            Some((_, fields)) => fields.push(field),
            None => types.push((type_name, vec![field])),
        }
    }
    let types: Vec<_> = types.iter().map(|(name, fields)| json!({"name": name, "fields": fields})).collect();
    let replaced = demand.replaced.iter().map(|(reader, host)| {
        let fields = reader.named.as_ref().map(|named| named.fields.names());
        json!({"name": reader.program, "host": host, "fields": fields})
    });
    let replaced: Vec<_> = replaced.collect();
    json!({"version": version, "types": types, "undeclared": demand.undeclared(), "replaced": replaced})
}
