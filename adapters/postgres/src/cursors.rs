//! Opens the cursors of a copy, which lock the tables.
//!
//! A migration may lock the same tables in another order. If the copy waited for one while it held another, PostgreSQL could abort the migration
//! to end the deadlock. So the copy takes all its locks at once, or none.

use std::time::Duration;

use anyhow::{Result, anyhow, ensure};
use serde::Deserialize;

use crate::catalogue::{Catalogue, Table};
use crate::connection::Connection;

/// The attempts end soon, because `CREATE INDEX CONCURRENTLY` waits for the snapshot, and the holder of a lock may wait for that in turn.
const ATTEMPTS: u32 = 20;
const PAUSE: Duration = Duration::from_millis(25);

/// Limits the waits for which there is no `NOWAIT`, such as those for indexes.
const BEGIN: &str = "SET LOCAL lock_timeout = '1ms'; SAVEPOINT unlocked";
/// Large values are in tables of their own, which are locked only when they are read. Vacuum may hold these for a moment.
const END: &str = "
    RELEASE unlocked;
    SELECT set_config('lock_timeout', greatest(setting::int / 10, 1)::text, true) FROM pg_settings WHERE name = 'deadlock_timeout'";

/// Declares the cursors `table0`, `table1` and so on in the transaction of `snapshot`. Fails unless the tables are still those of `catalogue`.
pub(crate) async fn declare(
    snapshot: &Connection,
    control: &Connection,
    catalogue: &Catalogue,
) -> Result<()> {
    snapshot.query(BEGIN.to_owned()).await?;
    let mut declared = Ok(());
    for _ in 0..ATTEMPTS {
        declared = attempt(snapshot, &catalogue.tables).await;
        if declared.is_ok() {
            break;
        }
        snapshot.query("ROLLBACK TO unlocked".to_owned()).await?;
        tokio::time::sleep(PAUSE).await;
    }
    // The cursors read the rows of the snapshot by the newest catalogue. So a table that was rewritten in between would read as empty.
    let is_current = catalogue.is_current(control).await?;
    if is_current {
        declared.map_err(|error| {
            anyhow!("the copy cannot lock or open the tables, so it gives way and begins again: {error}")
        })?;
        snapshot.query(END.to_owned()).await?;
    }
    ensure!(
        is_current && catalogue.is_current(snapshot).await?,
        "the tables were altered while the copy began"
    );
    Ok(())
}

async fn attempt(snapshot: &Connection, tables: &[Table]) -> Result<()> {
    #[derive(Deserialize)]
    struct Lockable {
        oid: u32,
    }
    #[derive(Deserialize)]
    struct Filter {
        oid: u32,
        condition: Option<String>,
    }

    // Rights to single columns are not enough for `LOCK`. The cursor then takes the lock.
    let oids = array(tables.iter().map(|table| table.oid));
    let sql = format!("SELECT oid::int8 FROM unnest({oids}) oid WHERE has_table_privilege(oid, 'SELECT')");
    let lockable: Vec<Lockable> = snapshot.rows(&sql).await?;
    let lockable = tables.iter().filter(|table| lockable.iter().any(|found| found.oid == table.oid));
    let names: Vec<_> = lockable.map(Table::own_rows).collect();
    if !names.is_empty() {
        snapshot.query(format!("LOCK {} IN ACCESS SHARE MODE NOWAIT", names.join(", "))).await?;
    }
    let entries = array(tables.iter().filter_map(|table| Some(table.filter.as_ref()?.entry)));
    let sql = format!(
        "SELECT prrelid::int8 AS oid, pg_get_expr(prqual, prrelid) AS condition FROM pg_publication_rel WHERE oid = ANY ({entries})"
    );
    let filters: Vec<Filter> = snapshot.rows(&sql).await?;
    let cursors = tables.iter().enumerate().map(|(at, table)| {
        let filter = filters.iter().find(|filter| filter.oid == table.oid);
        let condition = filter.and_then(|filter| filter.condition.as_deref()).unwrap_or("true");
        format!("DECLARE table{at} NO SCROLL CURSOR FOR {} WHERE {condition};", table.select())
    });
    snapshot.query(cursors.collect()).await.map(drop)
}

pub(crate) fn array(oids: impl Iterator<Item = u32>) -> String {
    format!("'{{{}}}'::oid[]", oids.map(|oid| oid.to_string()).collect::<Vec<_>>().join(","))
}
