//! What a publication does to the application, and what the dataset leaves out. None of it keeps the producer from working.

use crate::catalogue::{Catalogue, Part, Table};
use crate::exclusions::names;
use crate::problems::Problem;

/// Returns the reasons why PostgreSQL refuses the application's `UPDATE` and `DELETE` of these tables.
pub(crate) fn failing_writes(tables: &[Table]) -> Vec<Problem> {
    let of_table = |table: &Table| {
        let leaves = table.parts.iter().skip(table.is_partitioned.into());
        leaves.filter_map(|part| failing_write(table, part)).collect::<Vec<_>>()
    };
    tables.iter().flat_map(of_table).collect()
}

fn failing_write(table: &Table, part: &Part) -> Option<Problem> {
    let mut filtered = table.filter.iter().flat_map(|filter| &filter.columns);
    let outside = filtered.find(|column| !part.key.contains(column));
    let unpublished = part.key.iter().find(|name| table.columns.iter().all(|column| column.name != **name));
    let identity = |kind: &str| format!("ALTER TABLE {} REPLICA IDENTITY {kind};", part.name);
    let (reason, sql) = match (part.identity, outside, unpublished) {
        ('f', ..) if !part.forbids_full_identity => return None,
        ('f', ..) => {
            let cause =
                if table.has_column_list { "has a column list" } else { "leaves out generated columns" };
            let is_key_enough = !part.key.is_empty() && outside.or(unpublished).is_none();
            let reason = format!("its replica identity is FULL, and the publication {cause}");
            (reason, is_key_enough.then(|| identity("DEFAULT")))
        }
        _ if part.identity == 'n' || part.key.is_empty() => {
            ("it has no replica identity".to_owned(), (!part.forbids_full_identity).then(|| identity("FULL")))
        }
        (_, _, Some(column)) => {
            (format!("the publication lacks the column {column} of its replica identity"), None)
        }
        (_, Some(column), _) => (
            format!("the row filter uses the column {column}, which its replica identity lacks"),
            (!part.forbids_full_identity).then(|| identity("FULL")),
        ),
        _ => return None,
    };
    let advice = if sql.is_some() { "" } else { "; change the publication or the replica identity" };
    let fact = format!("the application's UPDATE and DELETE of {} fail, because {reason}{advice}", part.name);
    Some(Problem { fact, sql: sql.unwrap_or_default() })
}

/// Returns a line for each thing that the dataset leaves out.
pub(crate) fn omissions(catalogue: &Catalogue) -> Vec<String> {
    let generated = catalogue.tables.iter().filter(|table| !table.generated.is_empty()).map(|table| {
        let columns = table.generated.join(", ");
        format!(
            "generated columns of {table} are left out, because PostgreSQL does not stream them: {columns}"
        )
    });
    let excluded =
        catalogue.excluded.iter().map(|table| format!("{table} is left out by postgres.exclude_tables"));
    let is_used =
        |entry: &str| catalogue.excluded.iter().any(|table| names(entry, &table.schema, &table.name));
    let unused = catalogue.exclusions.0.iter().filter(|entry| !is_used(entry));
    let unused = unused
        .map(|entry| format!("postgres.exclude_tables has {entry}, which is no table of the publication"));
    generated.chain(excluded).chain(unused).collect()
}

/// Logs the omissions and the failing writes.
pub(crate) fn log(catalogue: &Catalogue) {
    for omission in omissions(catalogue) {
        tracing::info!("{omission}");
    }
    for problem in failing_writes(&catalogue.tables) {
        tracing::warn!("{problem}");
    }
}
