//! Keeps a copy from filling the server's table of locks. While that is full, statements of the application fail.

use anyhow::{Context, Result};
use serde::Deserialize;

use crate::catalogue::Catalogue;
use crate::connection::Connection;
use crate::cursors::array;
use crate::problems::Problem;

/// The table is made for `max_locks_per_transaction` locks of each of these.
const HOLDERS: &str = "
    current_setting('max_connections')::int + current_setting('max_prepared_transactions')::int
        + current_setting('max_worker_processes')::int + current_setting('max_wal_senders')::int
        + coalesce(current_setting('autovacuum_worker_slots', true), current_setting('autovacuum_max_workers'))::int";
/// The table grows into spare shared memory. On releases 15 and 18, that ends at 164 to 175 percent of its size.
const USABLE_PERCENT: u64 = 150;

/// Returns a problem if the locks of a copy do not fit. It takes one for each table, partition and index.
pub(crate) async fn problem(connection: &Connection, catalogue: &Catalogue) -> Result<Option<Problem>> {
    #[derive(Deserialize)]
    struct Locks {
        needed: u64,
        holders: u64,
        each: u64,
    }

    let parts = array(catalogue.tables.iter().flat_map(|table| &table.parts).map(|part| part.oid));
    let sql = format!(
        "SELECT count(DISTINCT part) + count(indexrelid) AS needed, {HOLDERS} AS holders,
             current_setting('max_locks_per_transaction')::int AS each
         FROM unnest({parts}) part LEFT JOIN pg_index ON indrelid = part"
    );
    let Locks { needed, holders, each } =
        connection.rows(&sql).await?.pop().context("PostgreSQL does not show its settings")?;
    Ok((100 * needed > USABLE_PERCENT * holders * each).then(|| Problem {
        fact: format!(
            "a copy locks {needed} tables, partitions and indexes, which would leave no locks for the application: \
             raise the limit and restart, first the standbys and then the primary"
        ),
        sql: format!(
            "ALTER SYSTEM SET max_locks_per_transaction = {};",
            needed.div_ceil(holders.max(1)).next_power_of_two()
        ),
    }))
}
