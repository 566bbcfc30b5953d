//! Creates the slot that gives a copy its snapshot and its position.

use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use pg_walstream::parse_lsn;

use crate::connection::Connection;
use crate::copy::with_blockers_logged;
use crate::slot::Slot;

/// The first wait for other transactions ends after this time, so that the server gets rid of a frozen producer. One that runs tries again, twice
/// as long.
const FIRST_WAIT: Duration = Duration::from_secs(20);
/// The server refuses a `lock_timeout` of 25 days.
const LONGEST_WAIT: Duration = Duration::from_hours(7 * 24);

/// The slot of a copy. Each variant has the name of the dataset's slot.
#[derive(Clone, Copy)]
pub(crate) enum NewSlot<'s> {
    /// It replaces that slot, which also frees the WAL that it has retained.
    Replacing(&'s str),
    /// The same in a restored database, whose WAL ends before the newest version. The new slot would seem to lead to that version, so it is a
    /// temporary one of the control connection until [`Slot::reveal`].
    Hidden(&'s str),
    /// A temporary one beside that slot, whose stream goes on.
    Beside(&'s str),
}

impl NewSlot<'_> {
    /// Begins a transaction of the server's `process` in the snapshot at which the slot begins. Returns that LSN.
    pub(crate) async fn create(
        self,
        replication: &Connection,
        process: u32,
        control: &Connection,
    ) -> Result<u64> {
        let (Self::Replacing(slot) | Self::Hidden(slot) | Self::Beside(slot)) = self;
        let temporary = Slot::temporary(slot);
        Slot::free(control, &temporary).await?;
        let slot_and_kind = if let Self::Beside(_) = self {
            format!("{temporary} TEMPORARY")
        } else {
            Slot::free(control, slot).await?;
            Slot::remove(control, slot).await?;
            slot.to_owned()
        };
        let create = format!("CREATE_REPLICATION_SLOT {slot_and_kind} LOGICAL pgoutput (SNAPSHOT 'use')");
        let mut wait = FIRST_WAIT;
        let created = loop {
            replication.query("BEGIN READ ONLY ISOLATION LEVEL REPEATABLE READ".to_owned()).await?;
            replication.query(format!("SET LOCAL lock_timeout = {}", wait.as_millis())).await?;
            let began = Instant::now();
            match with_blockers_logged(replication.query(create.clone()), process, control).await {
                Err(_) if began.elapsed() >= wait => replication.query("ROLLBACK".to_owned()).await?,
                created => break created?,
            };
            wait = LONGEST_WAIT.min(2 * wait);
        };
        replication.query("SET LOCAL lock_timeout = 0".to_owned()).await?;
        if let Self::Hidden(_) = self {
            // Without a free slot, revealing fails too, and another copy follows the published one.
            let copy = format!("SELECT pg_copy_logical_replication_slot('{slot}', '{temporary}', true)");
            let _ = control.query(copy).await;
            Slot::remove(control, slot).await?;
        }
        Ok(parse_lsn(&created.get_value(0, 1).context("PostgreSQL sent no position of the new slot")?)?)
    }
}
