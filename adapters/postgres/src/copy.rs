//! Reads all tables in the snapshot at which a new slot begins.

use std::pin::pin;
use std::time::Duration;

use anyhow::{Result, anyhow};
use futures::future::BoxFuture;
use futures::stream::{BoxStream, try_unfold};
use futures::{FutureExt, StreamExt};
use serde::Deserialize;
use tokio::time::timeout;

use crate::catalogue::Catalogue;
use crate::client::PgResult;
use crate::connection::Connection;
use crate::marked::Marked;
use crate::new_slot::NewSlot;
use crate::position::Position;
use crate::problems::refuse;
use crate::{cursors, lock_table};

/// The number of rows in the first page of a table, which shows how large they are.
const FIRST_PAGE_ROWS: usize = 16;
const MAX_PAGE_ROWS: usize = 8192;
const PAGE_BYTES: usize = 4 << 20;
/// The time after which a wait for other transactions is first logged. It doubles each time, up to `LONGEST_SILENCE`.
const PATIENCE: Duration = Duration::from_secs(2);
const LONGEST_SILENCE: Duration = Duration::from_secs(60);

/// Rows of one table.
pub struct Page {
    /// The index of the table in the catalogue.
    pub(crate) table: usize,
    pub(crate) rows: PgResult,
}

/// A transaction with a cursor for each table.
pub(crate) struct Snapshot {
    pub(crate) connection: Marked,
    /// The names of the tables.
    tables: Vec<String>,
}

/// A page that was asked for.
struct Request {
    table: usize,
    rows: usize,
    answer: BoxFuture<'static, Result<PgResult>>,
}

impl Snapshot {
    /// Creates the slot, and returns the position at which it begins.
    ///
    /// `replication` is a connection to the server whose WAL ends at `end`, and `catalogue` was read before through `control`.
    pub(crate) async fn take(
        replication: Marked,
        control: &Connection,
        slot: NewSlot<'_>,
        catalogue: &Catalogue,
        end: Position,
    ) -> Result<(Self, Position)> {
        refuse(lock_table::problem(control, catalogue).await?.as_slice())?;
        let process = replication.query("SELECT pg_backend_pid()".to_owned()).await?;
        let process = process.get_value(0, 0).unwrap_or_default().parse()?;
        let lsn = slot.create(&replication, process, control).await?;
        cursors::declare(&replication, control, catalogue).await?;
        let tables = catalogue.tables.iter().map(ToString::to_string).collect();
        Ok((Self { connection: replication, tables }, end.copied_at(lsn)))
    }

    /// Returns the pages of all tables. The server reads each while the one before is encoded.
    pub(crate) fn pages(self) -> BoxStream<'static, Result<Vec<Page>>> {
        let (first, pings) = (self.request(0, FIRST_PAGE_ROWS), self.connection.keep_alive());
        let pages = try_unfold((self, first, pings), |(snapshot, request, pings)| async move {
            let Some(Request { table, rows: wanted, answer }) = request else { return Ok(None) };
            let rows = answer.await.map_err(|error| {
                let name = &snapshot.tables[table];
                anyhow!("cannot copy {name}: {error}; if a row causes this, correct or delete it, or change the publication")
            })?;
            let next = match rows.ntuples() as usize == wanted {
                true => snapshot.request(table, next_page_rows(&rows)),
                false => snapshot.request(table + 1, FIRST_PAGE_ROWS),
            };
            Ok(Some((vec![Page { table, rows }], (snapshot, next, pings))))
        });
        pages.boxed()
    }

    fn request(&self, table: usize, rows: usize) -> Option<Request> {
        let answer = || self.connection.query(format!("FETCH {rows} FROM table{table}")).boxed();
        (table < self.tables.len()).then(|| Request { table, rows, answer: answer() })
    }
}

/// Waits for a query of the server's `process`, and logs the transactions that hold it up.
pub(crate) async fn with_blockers_logged(
    query: impl Future<Output = Result<PgResult>>,
    process: u32,
    control: &Connection,
) -> Result<PgResult> {
    #[derive(Deserialize)]
    struct Blocker {
        name: String,
    }

    let blockers = format!(
        "SELECT CASE pid WHEN 0 THEN 'a prepared transaction (see pg_prepared_xacts)'
             ELSE concat('process ', pid, ' of role ' || usename, ', open since ' || date_trunc('second', xact_start)) END AS name
         FROM unnest(pg_blocking_pids({process})) pid LEFT JOIN pg_stat_activity USING (pid)"
    );
    let (mut query, mut patience) = (pin!(query), PATIENCE);
    loop {
        if let Ok(result) = timeout(patience, &mut query).await {
            return result;
        }
        for Blocker { name } in control.rows(&blockers).await? {
            tracing::warn!("the copy waits for the end of a transaction: {name}");
        }
        patience = LONGEST_SILENCE.min(2 * patience);
    }
}

/// Returns how many rows like these fill a page. Pages grow step by step, because the first rows may be smaller than the others.
fn next_page_rows(page: &PgResult) -> usize {
    let cells = (0..page.ntuples()).flat_map(|row| (0..page.nfields()).map(move |column| (row, column)));
    let bytes: usize = cells.map(|(row, column)| page.get_bytes(row, column).map_or(0, <[u8]>::len)).sum();
    let rows = page.ntuples() as usize;
    (PAGE_BYTES * rows / bytes.max(1)).clamp(1, MAX_PAGE_ROWS.min(4 * rows))
}
