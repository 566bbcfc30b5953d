//! `stats` prints the sizes of a dataset.

use anyhow::Result;
use clap::Args;
use hollowcast::internal::loader::VersionName;
use hollowcast::tools::TypeStats;
use serde_json::{Value, json};

use crate::arguments::{Common, DatasetUrl};
use crate::exit;
use crate::output::{bytes, counted, print, print_json, print_table};
use crate::session::Session;

/// Print the number of records, their size, and the size of each field
///
/// The first line of each type has the size that hosts use: that of packed rows if the dataset has packed snapshots.
/// Otherwise a second line estimates what packing would save. The sizes of fields are those of plain rows.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast stats ./data/airports")]
pub(crate) struct Stats {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// The version: a number, `latest`, `previous` or a time [default: the newest]
    #[arg(long)]
    version: Option<VersionName>,
}

impl Stats {
    /// Prints the sizes.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let session = Session::open(&self.dataset.open(common)?, common)?.keeping_packed_rows();
        let loaded = session.load_named(self.version).await?;
        let state = &loaded.state;
        let is_packed = loaded.manifest.as_ref().is_some_and(|manifest| manifest.has_packed_snapshots());
        let stats = TypeStats::of_state(state).map_err(hollowcast::Error::from)?;
        let stats = stats.iter().zip(state.tables().iter().map(|table| TypeStats::packed_bytes(table)));
        if common.json {
            let types: Vec<Value> = stats.map(|(part, packed)| json_of(part, packed)).collect();
            print_json(
                &json!({"version": state.version().0, "packed_snapshots": is_packed, "types": types}),
            )?;
        } else {
            for (part, packed) in stats {
                print_type(part, packed, is_packed)?;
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

/// Returns two lines: the size that hosts use, and that of the other form of rows.
fn sizes(part: &TypeStats, packed: u64, is_packed: bool) -> String {
    let (plain_a_record, plain_rows) = (part.bytes_per_record(), bytes(part.rows_bytes));
    let ((packed_a_record, saved), packed_rows) = (if_packed(part, packed), bytes(packed));
    let (used, other) = if is_packed {
        (
            format!("{packed_a_record:.1} bytes a record; packed rows {packed_rows}"),
            format!(
                "as plain rows: {plain_a_record:.1} bytes a record; rows {plain_rows}, with these fields"
            ),
        )
    } else {
        let saving = match saved {
            0 => "nothing".to_owned(),
            _ => format!("about {}: {packed_a_record:.1} bytes a record; rows {packed_rows}", bytes(saved)),
        };
        (
            format!("{plain_a_record:.1} bytes a record; rows {plain_rows}"),
            format!("packed rows would save {saving}"),
        )
    };
    format!(
        "{}: {}, {used} in {}, keys {}, overlay {} in {}\n{other}\n",
        part.name,
        counted(part.records, "record", "records"),
        counted(part.shards, "shard", "shards"),
        bytes(part.keys_bytes),
        bytes(part.overlay_bytes),
        counted(part.overlay_sections, "section", "sections"),
    )
}

fn print_type(part: &TypeStats, packed: u64, is_packed: bool) -> Result<()> {
    print(sizes(part, packed, is_packed).as_bytes())?;
    let total: u64 = part.fields.iter().map(|field| field.bytes).sum();
    let rows = part.fields.iter().map(|field| {
        let share = 100.0 * field.bytes as f64 / total.max(1) as f64;
        let distinct = field.distinct.map_or_else(String::new, |count| count.to_string());
        vec![field.name.clone(), bytes(field.bytes), format!("{share:.1} %"), distinct]
    });
    print_table(&["FIELD", "BYTES", "SHARE", "DISTINCT"], &[1, 2, 3], rows.collect())
}
