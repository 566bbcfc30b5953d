//! Asks all threads of JavaScript for their old states when the disk is full. A state is only freed by a garbage collection.

use std::pin::Pin;
use std::sync::{Arc, LazyLock, Mutex, PoisonError, Weak};
use std::time::Duration;

use hollowcast::consumer::RefreshListener;
use napi::{Env, Unknown};
use tokio::sync::mpsc;

use crate::Addon;
use crate::exports::Arguments;
use crate::failure::Result;
use crate::mailbox::{Event, Mailbox, Sender};
use crate::threads::dropped;
use crate::values::create;

/// The longest wait for a thread that is busy.
const PATIENCE: Duration = Duration::from_secs(10);
/// The other consumers look for states to free once a second.
const NEIGHBOURS: Duration = Duration::from_millis(1200);

static THREADS: Mutex<Vec<Weak<Mailbox>>> = Mutex::new(Vec::new());

/// A consumer waits until all clones of this are dropped.
pub(crate) type Wait = mpsc::Sender<()>;

pub(crate) fn add_thread(mailbox: &Arc<Mailbox>) {
    let mut threads = THREADS.lock().unwrap_or_else(PoisonError::into_inner);
    threads.retain(|thread| thread.strong_count() > 0);
    threads.push(Arc::downgrade(mailbox));
}

/// Makes the oldest thread of JavaScript fetch its events, which include the warnings of the library.
pub(crate) fn wake_first_thread() {
    let first = THREADS.lock().unwrap_or_else(PoisonError::into_inner).iter().find_map(Weak::upgrade);
    if let Some(mailbox) = first {
        mailbox.ring();
    }
}

/// The listener that all consumers of the process share, so its references count them.
pub(crate) struct Collector;

static COLLECTOR: LazyLock<Arc<Collector>> = LazyLock::new(|| Arc::new(Collector));

pub(crate) fn collector() -> Arc<Collector> {
    Arc::clone(&COLLECTOR)
}

impl RefreshListener for Collector {
    fn failed(&self, _: &hollowcast::Error) {}

    fn release(&self) -> Option<Pin<Box<dyn Future<Output = ()> + Send>>> {
        Some(Box::pin(async {
            let (wait, mut end) = mpsc::channel(1);
            let threads = THREADS.lock().unwrap_or_else(PoisonError::into_inner).clone();
            for mailbox in threads.iter().filter_map(Weak::upgrade) {
                Sender::new(&mailbox, 0).post(Event::Shortage(wait.clone()));
            }
            drop(wait);
            let _ = tokio::time::timeout(PATIENCE, end.recv()).await;
            dropped().await;
            if Arc::strong_count(&COLLECTOR) > 2 {
                tokio::time::sleep(NEIGHBOURS).await;
            }
        }))
    }
}

pub(crate) fn collected<'c>(addon: &Addon, env: &'c Env, _: Arguments<'c>) -> Result<Unknown<'c>> {
    addon.shortages.borrow_mut().pop_front();
    create(env, ())
}
