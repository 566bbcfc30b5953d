//! `stats` prints the sizes of a dataset.

use anyhow::Result;
use clap::Args;
use hollowcast::loader::VersionName;
use hollowcast::tools::TypeStats;
use serde_json::{Value, json};

use crate::arguments::{Common, DatasetUrl};
use crate::exit;
use crate::output::{bytes, counted, print, print_json, print_table};
use crate::session::Session;

/// Print the number of records, their size, and the share of each field
///
/// It also estimates what packed rows would save, from a sample.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast stats ./data/airports")]
pub struct Stats {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// The version: a number, `latest`, `previous` or a time [default: the newest]
    #[arg(long)]
    version: Option<VersionName>,
}

impl Stats {
    /// Prints the sizes.
    pub async fn run(&self, common: &Common) -> Result<u8> {
        let session = Session::open(&self.dataset.open(common)?, common)?.keeping_packed_rows();
        let loaded = session.load_named(self.version).await?;
        let state = &loaded.state;
        let stats = TypeStats::of_state(state).map_err(hollowcast::Error::from)?;
        let stats = stats.iter().zip(state.tables().iter().map(|table| TypeStats::packed_bytes(table)));
        if common.json {
            let types: Vec<Value> = stats.map(|(part, packed)| json_of(part, packed)).collect();
            print_json(&json!({"version": state.version().0, "types": types}))?;
        } else {
            for (part, packed) in stats {
                print_type(part, packed)?;
            }
        }
        Ok(exit::DONE)
    }
}

/// Returns the bytes a record if the rows take `packed` bytes, and the bytes that this saves.
fn if_packed(part: &TypeStats, packed: u64) -> (f64, u64) {
    let all = packed + part.keys_bytes + part.overlay_bytes;
    (all as f64 / part.records.max(1) as f64, part.rows_bytes.saturating_sub(packed))
}

fn json_of(part: &TypeStats, packed: u64) -> Value {
    let fields: Vec<Value> = part
        .fields
        .iter()
        .map(|field| json!({"field": field.name, "bytes": field.bytes, "distinct": field.distinct}))
        .collect();
    let (packed_a_record, saved) = if_packed(part, packed);
    json!({
        "type": part.name,
        "records": part.records,
        "bytes": {"rows": part.rows_bytes, "keys": part.keys_bytes, "overlay": part.overlay_bytes},
        "bytes_a_record": part.bytes_per_record(),
        "packed": {"rows": packed, "bytes_a_record": packed_a_record, "saved": saved},
        "shards": part.shards,
        "overlay_sections": part.overlay_sections,
        "fields": fields,
    })
}

fn print_type(part: &TypeStats, packed: u64) -> Result<()> {
    let line = format!(
        "{}: {}, {:.1} bytes a record; rows {} in {}, keys {}, overlay {} in {}\n",
        part.name,
        counted(part.records, "record", "records"),
        part.bytes_per_record(),
        bytes(part.rows_bytes),
        counted(part.shards, "shard", "shards"),
        bytes(part.keys_bytes),
        bytes(part.overlay_bytes),
        counted(part.overlay_sections, "section", "sections"),
    );
    let saving = match if_packed(part, packed) {
        (_, 0) => "packed rows would save nothing\n".to_owned(),
        (each, saved) => format!(
            "packed rows would save about {}: {each:.1} bytes a record; rows {}\n",
            bytes(saved),
            bytes(packed)
        ),
    };
    print((line + &saving).as_bytes())?;
    let total: u64 = part.fields.iter().map(|field| field.bytes).sum();
    let rows = part.fields.iter().map(|field| {
        let share = 100.0 * field.bytes as f64 / total.max(1) as f64;
        let distinct = field.distinct.map_or_else(String::new, |count| count.to_string());
        vec![field.name.clone(), bytes(field.bytes), format!("{share:.1} %"), distinct]
    });
    print_table(&["FIELD", "BYTES", "SHARE", "DISTINCT"], &[1, 2, 3], rows.collect())
}
