//! Calls the listeners of producers and consumers (keeps semantics 13).

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::tasks;

/// Listeners of one kind. If one panics, the panic is logged and counted, and the others are still called.
pub(crate) struct Listeners<L: ?Sized> {
    listeners: Vec<Arc<L>>,
    panics: AtomicU64,
}

impl<L: ?Sized> Listeners<L> {
    pub(crate) fn new(listeners: Vec<Arc<L>>) -> Self {
        Self { listeners, panics: AtomicU64::new(0) }
    }

    /// Calls each listener, in the order in which they were added.
    pub(crate) fn tell(&self, tell: impl Fn(&L)) {
        for listener in &self.listeners {
            if tasks::catch_blocking("listener", || tell(listener)).is_err() {
                self.panics.fetch_add(1, Ordering::Relaxed);
            }
        }
    }

    /// Tells whether `holds` for a listener.
    pub(crate) fn any(&self, holds: impl Fn(&L) -> bool) -> bool {
        self.listeners.iter().any(|listener| holds(listener))
    }

    /// Returns the first result that a listener has.
    pub(crate) fn find_map<T>(&self, ask: impl Fn(&L) -> Option<T>) -> Option<T> {
        self.listeners.iter().find_map(|listener| ask(listener))
    }

    /// Returns the number of panics.
    pub(crate) fn panics(&self) -> u64 {
        self.panics.load(Ordering::Relaxed)
    }
}
