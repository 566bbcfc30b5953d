//! The replication slots of datasets.

use anyhow::Result;
use futures::TryFutureExt;
use hollowcast::Dataset;
use hollowcast::internal::log::Tail;
use hollowcast_runtime::feed::CopyAgain;
use pg_walstream::parse_lsn;
use serde::Deserialize;

use crate::connection::Connection;
use crate::database::literal;

/// Begins the name of each slot. The id of the dataset follows.
const PREFIX: &str = "hollowcast_";

/// A slot that exists.
#[derive(Deserialize)]
pub(crate) struct Slot {
    pub(crate) name: String,
    pub(crate) is_active: bool,
    pub(crate) retained_bytes: u64,
    /// The stream begins here at the earliest. None if the slot is lost, is being created, or belongs to another database.
    confirmed: Option<String>,
}

impl Slot {
    /// Returns the name of a dataset's slot; `None` until a producer has created the dataset.
    pub(crate) async fn name_of(dataset: &Dataset) -> hollowcast::Result<Option<String>> {
        let mut tail = Tail::new(dataset.clone());
        Ok(tail.find().await?.map(|newest| format!("{PREFIX}{}", newest.entry.dataset)))
    }

    /// Returns the slots of all datasets in the cluster.
    pub(crate) async fn all(connection: &Connection) -> Result<Vec<Self>> {
        let sql = format!(
            "SELECT slot_name AS name, active AS is_active,
                 CASE WHEN pg_is_in_recovery() THEN 0 ELSE greatest(pg_current_wal_lsn() - restart_lsn, 0) END AS retained_bytes,
                 CASE WHEN wal_status <> 'lost' AND database = current_database() THEN confirmed_flush_lsn END AS confirmed
             FROM pg_replication_slots WHERE starts_with(slot_name, '{PREFIX}') ORDER BY slot_name"
        );
        connection.rows(&sql).await
    }

    pub(crate) async fn find(connection: &Connection, name: &str) -> Result<Option<Self>> {
        Ok(Self::all(connection).await?.into_iter().find(|slot| slot.name == name))
    }

    /// Returns the name of the temporary slot that a copy may have beside the slot `name`.
    pub(crate) fn temporary(name: &str) -> String {
        format!("{name}_copy")
    }

    /// Turns the temporary slot of this connection into the slot `name`.
    pub(crate) fn reveal(connection: &Connection, name: &str) -> impl Future<Output = Result<()>> + use<> {
        let temporary = Self::temporary(name);
        let sql = format!(
            "SELECT pg_copy_logical_replication_slot('{temporary}', '{name}', false); SELECT pg_drop_replication_slot('{temporary}')"
        );
        connection.query(sql).map_ok(drop)
    }

    /// Returns where the stream of the slot begins, or why it lacks changes after `lsn`. The server would silently begin later.
    pub(crate) async fn start(
        connection: &Connection,
        name: &str,
        lsn: u64,
    ) -> Result<Result<u64, CopyAgain>> {
        let Some(slot) = Self::find(connection, name).await? else {
            return Ok(Err(CopyAgain(format!("the slot {name} is missing"))));
        };
        Ok(match slot.confirmed.as_deref().map(parse_lsn).transpose()? {
            None => Err(CopyAgain(format!("the slot {name} has lost its WAL"))),
            Some(confirmed) if confirmed <= lsn => Ok(confirmed),
            Some(_) => Err(CopyAgain(format!(
                "the slot {name} is ahead of the newest version, as after a refused copy; the tables are copied again"
            ))),
        })
    }

    /// Ends the session that holds the slot, such as that of a producer that hangs.
    pub(crate) async fn free(connection: &Connection, name: &str) -> Result<()> {
        let sql = format!("SELECT pg_terminate_backend(active_pid, 10000) {} AND active", named(name));
        connection.query(sql).await.map(drop)
    }

    /// Drops the slot if it exists. Fails if it is in use.
    pub(crate) async fn remove(connection: &Connection, name: &str) -> Result<()> {
        connection
            .query(format!("SELECT pg_drop_replication_slot(slot_name) {}", named(name)))
            .await
            .map(drop)
    }
}

fn named(name: &str) -> String {
    format!("FROM pg_replication_slots WHERE slot_name = {}", literal(name))
}

/// Formats an amount of WAL.
pub(crate) fn mebibytes(bytes: u64) -> String {
    format!("{} MiB", bytes.div_ceil(1 << 20))
}
