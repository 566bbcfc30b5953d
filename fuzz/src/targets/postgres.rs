//! The text in which PostgreSQL sends a value, and what its client reads.

use anyhow::{Context, Error, Result};
use hollowcast::Store;
use hollowcast::internal::wire::{CopyPlans, StructReader};
use hollowcast::tools::json::JsonPrinter;
use hollowcast_postgres::{encode_row, parse_untrusted};
use hollowcast_runtime::feed::SourceContext;
use hollowcast_runtime::metrics::Metrics;
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use super::{Target, labelled};

/// A type of PostgreSQL: its oid, its modifier, and the number of array types around it.
type Column = (u32, i32, u32);

const INTEGER: Column = (23, -1, 0);
const TEXTS: Column = (25, -1, 1);

/// Reads a column from the first line, and a value of it from the rest. Further words of the line are `source.columns`.
pub(super) fn start() -> Result<Target> {
    let dataset = Store::memory().dataset("things")?;
    let mut context = SourceContext::new(dataset, Metrics::default(), CancellationToken::new());
    Ok(Box::new(move |input| {
        let (line, text) = labelled(input)?;
        let mut words = line.split(' ');
        let mut next = || words.next().context("no column");
        let column = (next()?.parse()?, next()?.parse()?, next()?.parse()?);
        context.columns.clear();
        if let Ok(text) = str::from_utf8(text) {
            survives_in_an_array(&context, text);
        }
        context.columns = words.map(str::parse).collect::<Result<_, _>>().map_err(Error::msg)?;
        record(&context, column, text).map(drop)
    }))
}

/// Reads what the first line names: `string`, `passfile` or `row`.
pub(super) fn client(input: &[u8]) -> Result<()> {
    let (kind, rest) = labelled(input)?;
    parse_untrusted(kind, rest).context("it is refused")
}

/// Quotes a text as PostgreSQL does in an array, and expects it back.
fn survives_in_an_array(context: &SourceContext, text: &str) {
    // PostgreSQL has no such character.
    let text = text.replace('\0', "");
    let array = format!("{{\"{0}\",\"{0}\"}}", text.replace('\\', "\\\\").replace('"', "\\\"")).into_bytes();
    let json = record(context, TEXTS, &array).expect("a quoted text is accepted");
    assert_eq!(
        serde_json::from_slice::<Value>(&json).expect("a record is JSON")["value"],
        json!([text, text])
    );
    assert!(
        record(context, TEXTS, &array[..array.len() - 1]).is_err(),
        "an array without its end is refused"
    );
}

/// Returns the JSON of the record for a row with this value.
fn record(context: &SourceContext, column: Column, text: &[u8]) -> Result<Vec<u8>> {
    let (schema, words) = encode_row(catalogue(column).to_string().as_bytes(), context, &[b"1", text])?;
    let (structure, mut canonical, mut json) = (schema.types()[0].structure, Vec::new(), Vec::new());
    CopyPlans::new(&schema).copy_words(structure, &words, &mut canonical)?;
    let printed = JsonPrinter::new(&schema).print(structure, StructReader::root(&canonical)?, &mut json);
    printed.expect("an accepted record can be printed");
    Ok(json)
}

/// Describes a table with the key `id` and the column `value`.
fn catalogue(value: Column) -> Value {
    let column = |name: &str, (base, modifier, arrays): Column| {
        json!({
            "name": name, "declared": [base, modifier], "base": base, "modifier": modifier, "arrays": arrays,
            "has_commas": true, "may_read": true,
        })
    };
    let table = json!({
        "oid": 1, "schema": "public", "name": "things", "is_partitioned": false, "is_partition": false,
        "has_row_security": false, "may_use_schema": true, "columns": [column("id", INTEGER), column("value", value)],
        "parts": [{ "name": "things", "is_logged": true, "identity": "d", "key": ["id"] }],
    });
    json!({ "has_all_operations": true, "is_via_root": true, "tables": [table] })
}
