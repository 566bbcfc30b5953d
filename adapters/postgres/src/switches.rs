//! Remembers which column fills each field of `source.fill`, so that a later column with the old name never does.
//!
//! The tag of a field has the table's oid, the column's number and its name, as in `16385.3=net`. The number follows a
//! column through a migration that renames it and reuses its name at once. The name follows it to a table that was
//! created anew.

use std::collections::BTreeSet;

use hollowcast::Result;
use hollowcast::internal::format::Tags;
use hollowcast_runtime::feed::TypeFills;

use crate::catalogue::{Column, Table};
use crate::invalid;

/// Followed by the type and the field.
const FILLED_TAG: &str = "postgres.filled.";

/// Keeps each field with the column that has filled it in the version with the tags `parent`, and returns the next
/// tags.
pub(crate) fn continue_from(
    parent: &Tags,
    table: &Table,
    type_name: &str,
    fills: &mut TypeFills,
) -> Result<Tags> {
    let columns: Vec<_> = table.columns.iter().map(|column| column.name.as_str()).collect();
    let identity = |column: &Column| format!("{}.{}", table.oid, column.number);
    let renamed = fills.within("").filter(|(field, column)| field != column);
    let fields: BTreeSet<_> = renamed.map(|(field, _)| field.to_owned()).collect();
    let mut tags = Tags::new();
    for field in fields {
        let tag = format!("{FILLED_TAG}{type_name}.{field}");
        let candidates = fills.candidates("", &field, &columns);
        let candidates: Vec<_> =
            candidates.iter().filter_map(|name| table.columns.iter().find(|it| it.name == *name)).collect();
        let (known, name) = parent.get(&tag).and_then(|text| text.split_once('=')).unwrap_or(("", &field));
        let has_switched = name != field && fills.within("").any(|entry| entry == (field.as_str(), name));
        let same = candidates.iter().find(|column| identity(column) == known);
        let chosen = same
            .or_else(|| candidates.iter().find(|column| column.name == name))
            .or_else(|| candidates.iter().find(|column| !has_switched || column.name != field));
        match chosen {
            Some(column) => {
                tags.insert(tag, format!("{}={}", identity(column), column.name));
                fills.switched.push((field, column.name.clone()));
            }
            None if candidates.is_empty() => tags.extend(parent.get(&tag).map(|kept| (tag, kept.clone()))),
            None => {
                return Err(invalid(format!(
                    "{table} lacks the column {name}, which fills the field {field}, and has another column {field}; \
                     restore {name}, or remove its entry from source.fill to fill the field from the column {field}"
                )));
            }
        }
    }
    Ok(tags)
}

#[cfg(test)]
mod tests {
    use hollowcast::Schema;
    use serde_json::json;

    use super::*;

    /// The tag is a sample of the stored format. Add further samples, but do not change it.
    #[test]
    fn a_stored_switch_is_obeyed_in_a_table_that_was_created_anew() {
        let column = |name: &str, number: i16| {
            json!({"name": name, "stamp": number, "declared": [23, -1], "base": 23, "modifier": -1, "arrays": 0,
                "has_commas": true, "may_read": true})
        };
        let table = json!({"oid": 17000, "schema": "public", "name": "items", "is_partitioned": false,
            "is_partition": false, "has_row_security": false, "may_use_schema": true, "parts": [],
            "columns": [column("price", 3), column("net", 4)]});
        let tags = |value: &str| Tags::from([("postgres.filled.Items.price".to_owned(), value.to_owned())]);
        let mut fills = TypeFills::new(&["price=net".parse().unwrap()], "Items", &Schema::default());
        let next =
            continue_from(&tags("16385.3=net"), &serde_json::from_value(table).unwrap(), "Items", &mut fills);
        assert_eq!(next.unwrap(), tags("17000.4=net"));
        assert_eq!(fills.column_of("", "price", &["price", "net"]), Some("net"));
    }
}
