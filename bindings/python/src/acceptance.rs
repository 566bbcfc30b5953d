//! Hands each new version to the thread of Python that runs the tests `require` and `accept`.

use std::sync::mpsc::{self, Receiver, SyncSender};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hollowcast::consumer::ConsumerBuilder;
use hollowcast::internal::prelude::*;
use hollowcast::internal::unfilled::StoredField;
use hollowcast::schema::{Schema, StructIndex};
use pyo3::prelude::*;

use crate::dicts::Dicts;
use crate::fork::Reading;
use crate::state::State;

/// The old state, the new one, and the way back.
type Request = (Option<hollowcast::State>, hollowcast::State, Verdict);

/// The versions that one consumer wants tested.
#[pyclass(frozen, module = "hollowcast._native")]
pub(crate) struct Candidates {
    sender: Mutex<Option<SyncSender<Request>>>,
    receiver: Mutex<Receiver<Request>>,
}

#[pymethods]
impl Candidates {
    #[new]
    fn new() -> Self {
        let (sender, receiver) = mpsc::sync_channel(1);
        Self { sender: Mutex::new(Some(sender)), receiver: Mutex::new(receiver) }
    }

    /// Waits for a version. Returns `None` when the consumer is gone.
    fn take(&self, py: Python<'_>) -> Option<(Option<State>, State, Verdict)> {
        let (old, new, verdict) = py.detach(|| locked(&self.receiver).recv().ok())?;
        let readable = |state: hollowcast::State| {
            let state = Arc::new(state);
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
        const ENDED: &str = "the thread that tests versions has ended";
        let requests = locked(&self.sender).take();
        builder.tests_only_wait().accept(move |old, new| {
            let (verdict, verdicts) = mpsc::sync_channel(1);
            requests
                .as_ref()
                .ok_or(ENDED)?
                .send((old.cloned(), new.clone(), Verdict(verdict)))
                .map_err(|_| ENDED)?;
            verdicts.recv().map_err(|_| ENDED)?.map_or(Ok(()), |objection| Err(objection.into()))
        })
    }
}

/// Takes the result of the tests to the consumer.
#[pyclass(frozen, module = "hollowcast._native")]
pub(crate) struct Verdict(SyncSender<Option<String>>);

#[pymethods]
impl Verdict {
    /// Refuses the version, or accepts it for `None`.
    fn give(&self, objection: Option<String>) {
        // Fails if the consumer is gone.
        let _ = self.0.try_send(objection);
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
