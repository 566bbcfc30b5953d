//! Hands each new version to the thread of Python that runs the tests `require` and `accept`, and `derive`.

use std::sync::mpsc::{self, Receiver, SyncSender};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hollowcast::consumer::{ConsumerBuilder, Objection};
use hollowcast::internal::prelude::*;
use hollowcast::internal::unfilled::StoredField;
use hollowcast::schema::{Schema, StructIndex};
use pyo3::prelude::*;

use crate::derived::Ticket;
use crate::dicts::Dicts;
use crate::fork::Reading;
use crate::state::State;

/// The old state, the new one, and the way back.
type Request = (Option<Arc<hollowcast::State>>, Arc<hollowcast::State>, Verdict);

/// The versions that one consumer wants tested.
#[pyclass(frozen, module = "hollowcast._native")]
pub(crate) struct Candidates {
    sender: Mutex<Option<SyncSender<Request>>>,
    receiver: Mutex<Receiver<Request>>,
    has_tests: bool,
    derives: bool,
}

#[pymethods]
impl Candidates {
    #[new]
    fn new(has_tests: bool, derives: bool) -> Self {
        let (sender, receiver) = mpsc::sync_channel(1);
        Self { sender: Mutex::new(Some(sender)), receiver: Mutex::new(receiver), has_tests, derives }
    }

    /// Waits for a version. Returns `None` when the consumer is gone.
    fn take(&self, py: Python<'_>) -> Option<(Option<State>, State, Verdict)> {
        let (old, new, verdict) = py.detach(|| locked(&self.receiver).recv().ok())?;
        let readable = |state: Arc<hollowcast::State>| {
            let reading = Reading::new(py, &state, Dicts::new(py, state.schema()));
            State::new(state, reading)
        };
        Some((old.map(readable), readable(new), verdict))
    }

    /// Ends the waiting if no consumer was connected.
    fn close_unused(&self) {
        locked(&self.sender).take();
    }
}

impl Candidates {
    /// Makes a consumer wait for a verdict on each version.
    pub(crate) fn connect(&self, builder: ConsumerBuilder) -> ConsumerBuilder {
        let (requests, mut builder) = (locked(&self.sender).take(), builder.tests_only_wait());
        if self.has_tests {
            let requests = requests.clone();
            builder = builder.accept(move |old, new| {
                ask(requests.as_ref(), old.cloned().map(Arc::new), Arc::new(new.clone()), None)
            });
        }
        if self.derives {
            builder = builder.derive(move |previous: Option<&Ticket>, change| {
                let (old, ticket) = (previous.map(|_| Arc::clone(&change.previous)), Ticket::default());
                ask(requests.as_ref(), old, Arc::clone(&change.state), Some(ticket.clone())).map(|()| ticket)
            });
        }
        builder
    }
}

/// Waits until Python has tested a version, or with a `ticket` until it has derived its value.
fn ask(
    requests: Option<&SyncSender<Request>>,
    old: Option<Arc<hollowcast::State>>,
    new: Arc<hollowcast::State>,
    ticket: Option<Ticket>,
) -> Result<(), Objection> {
    const ENDED: &str = "the thread that tests versions has ended";
    let (objections, verdicts) = mpsc::sync_channel(1);
    requests.ok_or(ENDED)?.send((old, new, Verdict { objections, ticket })).map_err(|_| ENDED)?;
    verdicts.recv().map_err(|_| ENDED)?.map_or(Ok(()), |objection| Err(objection.into()))
}

/// Takes the result of the tests, or of `derive`, to the consumer.
#[pyclass(frozen, module = "hollowcast._native")]
pub(crate) struct Verdict {
    objections: SyncSender<Option<String>>,
    ticket: Option<Ticket>,
}

#[pymethods]
impl Verdict {
    /// Tells whether the consumer waits for `derive` instead of the tests.
    fn needs_value(&self) -> bool {
        self.ticket.is_some()
    }

    /// Keeps the result of `derive` as long as the new state.
    fn keep(&self, value: Bound<'_, PyAny>) {
        if let Some(ticket) = &self.ticket {
            ticket.keep(value);
        }
    }

    /// Refuses the version, or accepts it for `None`.
    fn give(&self, objection: Option<String>) {
        // Fails if the consumer is gone.
        let _ = self.objections.try_send(objection);
    }
}

/// Tells whether one of the fields along a dotted name is `unfilled`.
pub(crate) fn is_unfilled(schema: &Schema, structure: StructIndex, path: &str, unfilled: &[String]) -> bool {
    StoredField::of_struct(schema, structure).iter().any(|field| match path.strip_prefix(&field.path) {
        Some("") => unfilled.contains(&field.name),
        rest => rest.and_then(|rest| rest.strip_prefix('.')).zip(field.inner_struct()).is_some_and(
            |(rest, inner)| unfilled.contains(&field.name) || is_unfilled(schema, inner, rest, unfilled),
        ),
    })
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
