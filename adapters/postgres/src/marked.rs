//! The sessions of the active producer, which must not outlive its turn: that of a copy locks the tables and holds back vacuum.
//!
//! Each takes a shared advisory lock whose key is the hash of the slot's name. That blocks nobody, and shows them to a successor.

use std::ops::Deref;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use hollowcast::internal::tasks;
use serde::Deserialize;
use tokio::task::JoinSet;
use tokio::time::sleep;
use xxhash_rust::xxh3::xxh3_64;

use crate::connection::Connection;
use crate::database::{Database, Purpose};
use crate::slot::Slot;

/// The time between two queries that keep the server from ending a session.
const PING_EVERY: Duration = Duration::from_secs(5);
/// A producer that runs sends several queries within this time.
const SIGN_OF_LIFE: Duration = Duration::from_secs(5);

/// A session of the active producer.
pub(crate) struct Marked(Arc<Connection>);

/// Shows the server that the producer is not frozen, until it is dropped.
pub(crate) struct Pings {
    _task: JoinSet<()>,
}

#[derive(Deserialize, PartialEq)]
struct Activity {
    pid: u32,
    /// None if our role may not see it.
    query_start: Option<String>,
}

impl Marked {
    /// Opens a session with the mark of `slot`. A standby passes an empty name, which is that of no slot.
    pub(crate) async fn open(database: &Database, purpose: Purpose, slot: &str) -> Result<Self> {
        let connection = Connection::open(database, purpose).await?;
        // No other timeout ends a session whose client stops reading in the middle of a result.
        let sql = format!("SET tcp_user_timeout = '30s'; SELECT pg_try_advisory_lock_shared({})", key(slot));
        connection.query(sql).await?;
        Ok(Self(Arc::new(connection)))
    }

    pub(crate) fn keep_alive(&self) -> Pings {
        let (connection, mut task) = (Arc::downgrade(&self.0), JoinSet::new());
        task.spawn(tasks::supervise("postgres pings", connection, |connection| {
            Box::pin(async move {
                loop {
                    sleep(PING_EVERY).await;
                    let ping = connection.upgrade().map(|connection| connection.query("SELECT 1".to_owned()));
                    if let Some(ping) = ping {
                        // The next real query reports the error.
                        let _ = ping.await;
                    }
                }
            })
        }));
        Pings { _task: task }
    }
}

impl Deref for Marked {
    type Target = Connection;

    fn deref(&self) -> &Connection {
        &self.0
    }
}

/// Ends the stream of the slot, and all marked sessions but this one.
pub(crate) async fn end_others(connection: &Connection, slot: &str) -> Result<()> {
    connection
        .query(format!("SELECT pg_terminate_backend(pid, 10000) FROM ({}) marked", others(slot)))
        .await?;
    Slot::free(connection, slot).await
}

/// Ends the sessions that a frozen or dead producer has left. Fails if their producer runs.
pub(crate) async fn end_abandoned(connection: &Connection, slot: &str) -> Result<()> {
    let sql = format!("SELECT pid, query_start FROM pg_stat_activity WHERE pid IN ({})", others(slot));
    let (first, began): (Vec<Activity>, _) = (connection.rows(&sql).await?, Instant::now());
    let is_silent = |session: &Activity| session.query_start.is_some() && first.contains(session);
    while began.elapsed() < SIGN_OF_LIFE {
        let sessions: Vec<Activity> = connection.rows(&sql).await?;
        if sessions.is_empty() {
            return Ok(());
        }
        ensure!(
            sessions.iter().all(is_silent),
            "the slot {slot} is in use; end its producer and the standbys first"
        );
        sleep(Duration::from_millis(200)).await;
    }
    end_others(connection, slot).await
}

fn key(slot: &str) -> u64 {
    xxh3_64(slot.as_bytes()) >> 1
}

fn others(slot: &str) -> String {
    let (high, low) = (key(slot) >> 32, key(slot) & 0xffff_ffff);
    format!(
        "SELECT pid FROM pg_locks
         WHERE locktype = 'advisory' AND classid = '{high}' AND objid = '{low}' AND objsubid = 1 AND pid <> pg_backend_pid()"
    )
}
