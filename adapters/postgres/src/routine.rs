//! Takes the snapshot of a routine copy in the background, because it waits for open transactions and for locks.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, ensure};
use hollowcast_runtime::feed::{CopyAgain, Preparation};
use serde::Deserialize;
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::catalogue::Catalogue;
use crate::copy::Snapshot;
use crate::database::{Database, Purpose};
use crate::marked::Marked;
use crate::new_slot::NewSlot;
use crate::position::Position;
use crate::slot::Slot;

/// The changes pause for this time when an attempt begins, because a snapshot is of no use once a version has passed it. After each such attempt
/// the pause doubles.
const FIRST_PAUSE: Duration = Duration::from_millis(500);
const MAX_DOUBLINGS: u32 = 4;
/// One WAL sender is for the copy, and one for the next stream while the last one ends.
const ROOM: &str = "
    SELECT (SELECT count(*) FROM pg_replication_slots) < current_setting('max_replication_slots')::int
        AND (SELECT count(*) FROM pg_stat_replication) + 2 <= current_setting('max_wal_senders')::int AS is_enough";

/// The preparation of a routine copy.
#[derive(Default)]
pub(crate) struct Routine {
    attempt: JoinSet<Result<(Snapshot, u64)>>,
    /// The number of snapshots that came too late.
    missed: u32,
    /// The snapshot with its LSN. Unless it is kept alive, the server ends it, so a feed that fails locks no table for long.
    pub(crate) ready: Option<(Snapshot, u64)>,
}

impl Routine {
    /// Begins an attempt, or looks after the one that runs. `committed` is the position of the newest version.
    pub(crate) async fn prepare(
        &mut self,
        (database, slot): (&Database, &str),
        catalogue: &Arc<Catalogue>,
        committed: Position,
    ) -> Result<Preparation> {
        let mut pause = Duration::ZERO;
        if self.attempt.is_empty() {
            self.attempt.spawn(take(database.clone(), slot.to_owned(), Arc::clone(catalogue), committed));
            pause = FIRST_PAUSE * (1 << self.missed.min(MAX_DOUBLINGS));
        }
        let Ok(Some(taken)) = timeout(pause, self.attempt.join_next()).await else {
            return Ok(Preparation::Waiting);
        };
        let (snapshot, lsn) = taken??;
        // The temporary slot would only retain WAL. This query also fails if the snapshot has waited too long.
        if lsn < committed.lsn || Slot::remove(&snapshot.connection, &Slot::temporary(slot)).await.is_err() {
            self.missed += 1;
            return Ok(Preparation::Waiting);
        }
        (self.ready, self.missed) = (Some((snapshot, lsn)), 0);
        Ok(Preparation::Positioned)
    }
}

async fn take(
    database: Database,
    slot: String,
    catalogue: Arc<Catalogue>,
    after: Position,
) -> Result<(Snapshot, u64)> {
    #[derive(Deserialize)]
    struct Room {
        is_enough: bool,
    }

    let control = Marked::open(&database, Purpose::Queries, &slot).await?;
    let _pings = control.keep_alive();
    Slot::free(&control, &Slot::temporary(&slot)).await?;
    let reason = "the routine copy stops the stream and cannot tell what that has missed, because the server has no room for both; \
                  raise max_replication_slots and max_wal_senders";
    ensure!(control.rows(ROOM).await?.iter().all(|room: &Room| room.is_enough), CopyAgain(reason.to_owned()));
    let replication = Marked::open(&database, Purpose::Replication, &slot).await?;
    let end = Position::of_server(&replication.query("IDENTIFY_SYSTEM".to_owned()).await?)?;
    ensure!(after.leads_to(end), "{database} is another server than a moment ago");
    let (snapshot, position) =
        Snapshot::take(replication, &control, NewSlot::Beside(&slot), &catalogue, end).await?;
    Ok((snapshot, position.lsn))
}
