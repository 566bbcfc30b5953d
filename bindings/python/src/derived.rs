//! Keeps the values of `derive`. A state has only a ticket, so no thread of the library frees an object of Python.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use pyo3::prelude::*;

use crate::fork::readable_states;

/// Locked only under the global interpreter lock, and therefore never during a fork. No code of Python runs meanwhile.
static VALUES: Mutex<Vec<Kept>> = Mutex::new(Vec::new());

/// Stands for one value, on all states of one switch.
#[derive(Clone, Default)]
pub(crate) struct Ticket(Arc<()>);

struct Kept {
    ticket: Weak<()>,
    /// The child of a fork leaks the states of its parent, and so their tickets.
    process: u32,
    value: Py<PyAny>,
}

impl Ticket {
    pub(crate) fn keep(&self, value: Bound<'_, PyAny>) {
        let (ticket, process) = (Arc::downgrade(&self.0), std::process::id());
        values().push(Kept { ticket, process, value: value.unbind() });
    }
}

impl Kept {
    fn is_of(&self, state: &hollowcast::State) -> bool {
        state.derived::<Ticket>().is_some_and(|ticket| Arc::as_ptr(&ticket.0) == self.ticket.as_ptr())
    }
}

pub(crate) fn value_of(py: Python<'_>, state: &hollowcast::State) -> Option<Py<PyAny>> {
    values().iter().find(|kept| kept.is_of(state)).map(|kept| kept.value.clone_ref(py))
}

/// Gives up the values whose states are gone. The caller frees them, which can run any code.
#[pyfunction]
pub(crate) fn take_unused_values() -> Vec<Py<PyAny>> {
    let process = std::process::id();
    let is_unused = |kept: &mut Kept| {
        kept.ticket.strong_count() == 0
            || (kept.process != process && !readable_states().iter().any(|state| kept.is_of(state)))
    };
    values().extract_if(.., is_unused).map(|kept| kept.value).collect()
}

fn values() -> MutexGuard<'static, Vec<Kept>> {
    VALUES.lock().unwrap_or_else(PoisonError::into_inner)
}
