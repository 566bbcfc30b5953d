//! The refreshes that a program in Python or Node.js asks for.
//!
//! They run one at a time, in the future of the caller. If the caller stops waiting, a task finishes the refresh. A
//! caller that gives up while it still waits for its turn leaves nothing behind, so timeouts cannot pile up work.

use std::future::poll_fn;
use std::sync::{Arc, Mutex, PoisonError};

use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::runtime::Handle;
use tokio_util::task::AbortOnDropHandle;

use super::{Refresh, Shared};
use crate::error::Result;
use crate::tasks;

/// Belongs to the clones of a `Consumer`, so that the last clone ends an abandoned refresh.
#[derive(Default)]
pub(super) struct RequestedRefreshes {
    turn: Arc<tokio::sync::Mutex<()>>,
    abandoned: Mutex<Option<AbortOnDropHandle<()>>>,
}

impl RequestedRefreshes {
    pub(super) async fn run(&self, shared: &Arc<Shared>) -> Result<Refresh> {
        let (turn, shared) = (Arc::clone(&self.turn).lock_owned().await, Arc::clone(shared));
        let refresh = async move {
            let _turn = turn;
            shared.refresh(None, false).await
        };
        let mut running =
            Running { owner: self, runtime: Handle::try_current().ok(), rest: Some(refresh.boxed()) };
        poll_fn(|context| {
            // After a panic or a result, nothing is left to hand over.
            let mut rest = running.rest.take().expect("a finished future is not polled again");
            let poll = rest.poll_unpin(context);
            running.rest = poll.is_pending().then_some(rest);
            poll
        })
        .await
    }
}

/// Hands the rest of a refresh to a task when it is dropped.
struct Running<'a> {
    owner: &'a RequestedRefreshes,
    /// The future may be dropped outside of its runtime.
    runtime: Option<Handle>,
    rest: Option<BoxFuture<'static, Result<Refresh>>>,
}

impl Drop for Running<'_> {
    fn drop(&mut self) {
        let Some((rest, runtime)) = self.rest.take().zip(self.runtime.as_ref()) else { return };
        // Locked first, so that this task cannot replace that of the next refresh.
        let mut abandoned = self.owner.abandoned.lock().unwrap_or_else(PoisonError::into_inner);
        // The listeners learn the result.
        let task = runtime.spawn(tasks::catch("refresh", rest).map(drop));
        *abandoned = Some(AbortOnDropHandle::new(task));
    }
}
