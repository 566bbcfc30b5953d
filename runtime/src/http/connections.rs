//! Limits the number of connections, and tells their clients of the end of the server.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use axum::http::header::CONNECTION;
use axum::http::{HeaderValue, Version};
use axum::response::Response;
use tokio::task::{AbortHandle, Id, JoinSet};

/// The open connections. At the limit, the connection whose last request is oldest is closed, so that idle and slow clients cannot lock others out.
pub(super) struct Connections {
    limit: usize,
    tasks: JoinSet<()>,
    open: HashMap<Id, (Arc<Activity>, AbortHandle)>,
    shared: Arc<Shared>,
}

#[derive(Default)]
struct Shared {
    /// The number of connections so far, which serves as a clock.
    clock: AtomicU64,
    /// Each answer closes its connection.
    is_draining: AtomicBool,
}

/// The time of the last request of a connection, or else of its beginning.
pub(super) struct Activity {
    shared: Arc<Shared>,
    last: AtomicU64,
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

    /// Runs a new connection, which must renew its activity with each request.
    pub(super) fn spawn<F: Future + Send + 'static>(&mut self, connection: impl FnOnce(Arc<Activity>) -> F) {
        if self.count() >= self.limit {
            self.close_most_idle();
        }
        let last = AtomicU64::new(self.shared.clock.fetch_add(1, Ordering::Relaxed));
        let activity = Arc::new(Activity { shared: Arc::clone(&self.shared), last });
        let connection = connection(Arc::clone(&activity));
        let task = self.tasks.spawn(async { drop(connection.await) });
        self.open.insert(task.id(), (activity, task));
    }

    /// Waits until a connection has ended. Returns `None` if there is none.
    pub(super) async fn ended(&mut self) -> Option<()> {
        let id = self.tasks.join_next_with_id().await?.map_or_else(|error| error.id(), |(id, ())| id);
        self.open.remove(&id);
        Some(())
    }

    fn close_most_idle(&mut self) {
        let most_idle = self.open.values().min_by_key(|(activity, _)| activity.last.load(Ordering::Relaxed));
        let id = most_idle.map(|(_, task)| task.id());
        if let Some((_, task)) = id.and_then(|id| self.open.remove(&id)) {
            task.abort();
        }
    }
}

impl Activity {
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
