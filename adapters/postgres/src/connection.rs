//! Queries from async code. Each connection has a thread, which receives the next page of a copy while one is encoded.

use std::sync::mpsc::{SyncSender, sync_channel};

use anyhow::{Context, Result};
use hollowcast::internal::tasks;
use serde::de::DeserializeOwned;
use tokio::sync::oneshot;

use crate::client::PgResult;
use crate::database::{Database, Purpose};

/// One query runs, and a copy asks for its next page meanwhile.
const MAX_QUERIES: usize = 2;
const CLOSED: &str = "the connection to PostgreSQL is closed";

/// A session. After it is dropped, it ends as soon as its queries have.
pub(crate) struct Connection {
    queries: SyncSender<(String, oneshot::Sender<Result<PgResult>>)>,
}

impl Connection {
    pub(crate) async fn open(database: &Database, purpose: Purpose) -> Result<Self> {
        let (queries, received) = sync_channel(MAX_QUERIES);
        let (connection, database) = (Self { queries }, database.clone());
        let (opened, is_open) = oneshot::channel();
        let run = move || {
            let runtime = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
                Ok(runtime) => runtime,
                Err(error) => return drop(opened.send(Err(error.into()))),
            };
            let mut session = match runtime.block_on(database.connect(purpose)) {
                Ok(session) => session,
                Err(error) => return drop(opened.send(Err(error))),
            };
            let _ = opened.send(Ok(()));
            for (sql, answer) in received {
                let _ =
                    answer.send(runtime.block_on(session.exec(&sql)).map_err(|error| database.error(&error)));
            }
        };
        // After a panic, the owner finds the connection closed.
        std::thread::Builder::new()
            .name("postgres".to_owned())
            .spawn(move || tasks::catch_blocking("postgres", run))?;
        is_open.await.context(CLOSED)?.map(|()| connection)
    }

    /// Sends a query at once, before the result is awaited.
    pub(crate) fn query(&self, sql: String) -> impl Future<Output = Result<PgResult>> + Send + use<> {
        let (answer, answered) = oneshot::channel();
        let _ = self.queries.try_send((sql, answer));
        async { answered.await.context(CLOSED)? }
    }

    /// Returns the rows of a query, whose columns have the names of the fields of `T`.
    pub(crate) async fn rows<T: DeserializeOwned>(&self, sql: &str) -> Result<Vec<T>> {
        let result = self.query(format!("SELECT to_json(found) FROM ({sql}) found")).await?;
        let row = |at| serde_json::from_slice(result.get_bytes(at, 0).unwrap_or_default());
        (0..result.ntuples()).map(row).collect::<Result<_, _>>().context("PostgreSQL sent an unexpected row")
    }
}
