//! Limits the number of connections, and tells their clients of the end of the server.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use axum::http::header::CONNECTION;
use axum::http::{HeaderValue, Version};
use axum::response::Response;
use tokio::task::{AbortHandle, Id, JoinSet};

/// The open connections. At the limit, the connection whose last request is oldest is closed, so that idle and slow clients cannot lock others out.
pub(super) struct Connections {
    limit: usize,
    tasks: JoinSet<()>,
    open: HashMap<Id, Arc<Connection>>,
    shared: Arc<Shared>,
}

#[derive(Debug, Default)]
struct Shared {
    /// The number of connections so far, which serves as a clock.
    clock: AtomicU64,
    /// Each answer closes its connection.
    is_draining: AtomicBool,
}

/// An open connection.
#[derive(Debug)]
pub struct Connection {
    shared: Arc<Shared>,
    /// The time of its last request, or else of its beginning.
    last: AtomicU64,
    task: OnceLock<AbortHandle>,
}

tokio::task_local! {
    static CURRENT: Arc<Connection>;
}

impl Connections {
    pub(super) fn new(limit: usize) -> Self {
        Self { limit, tasks: JoinSet::new(), open: HashMap::new(), shared: Arc::default() }
    }

    pub(super) fn count(&self) -> usize {
        self.open.len()
    }

    /// Makes each further answer the last one of its connection.
    pub(super) fn drain(&self) {
        self.shared.is_draining.store(true, Ordering::Relaxed);
    }

    pub(super) fn is_draining(&self) -> bool {
        self.shared.is_draining.load(Ordering::Relaxed)
    }

    /// Runs a new connection, which must be renewed with each request.
    pub(super) fn spawn<F: Future + Send + 'static>(&mut self, serve: impl FnOnce(Arc<Connection>) -> F) {
        if self.count() >= self.limit {
            self.close_most_idle();
        }
        let last = AtomicU64::new(self.shared.clock.fetch_add(1, Ordering::Relaxed));
        let connection =
            Arc::new(Connection { shared: Arc::clone(&self.shared), last, task: OnceLock::new() });
        let served = CURRENT.scope(Arc::clone(&connection), serve(Arc::clone(&connection)));
        let task = connection.task.get_or_init(|| self.tasks.spawn(async { drop(served.await) })).id();
        self.open.insert(task, connection);
    }

    /// Waits until a connection has ended. Returns `None` if there is none.
    pub(super) async fn ended(&mut self) -> Option<()> {
        let id = self.tasks.join_next_with_id().await?.map_or_else(|error| error.id(), |(id, ())| id);
        self.open.remove(&id);
        Some(())
    }

    fn close_most_idle(&mut self) {
        let most_idle = self.open.iter().min_by_key(|(_, open)| open.last.load(Ordering::Relaxed));
        if let Some(connection) = most_idle.map(|(id, _)| *id).and_then(|id| self.open.remove(&id)) {
            connection.close();
        }
    }
}

impl Connection {
    /// Returns the connection whose request the current task answers.
    #[must_use]
    pub fn current() -> Option<Arc<Self>> {
        CURRENT.try_with(Arc::clone).ok()
    }

    /// Closes the connection, and drops its request and what is left of its answer.
    pub fn close(&self) {
        self.task.wait().abort();
    }

    pub(super) fn renew(&self) {
        self.last.store(self.shared.clock.load(Ordering::Relaxed), Ordering::Relaxed);
    }

    /// Completes the answer to a request in `version` of HTTP.
    pub(super) fn complete(&self, mut answer: Response, version: Version) -> Response {
        if self.shared.is_draining.load(Ordering::Relaxed) {
            answer.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
            // Otherwise, hyper would add `keep-alive` for a client of HTTP/1.0.
            *answer.version_mut() = version;
        }
        answer
    }
}
