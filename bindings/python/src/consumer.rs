//! A consumer that follows its dataset on the threads of one process.

use std::collections::BTreeMap;
use std::os::fd::{IntoRawFd, RawFd};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, SystemTime};

use hollowcast::consumer::{HoldReason, Memory, Packing, Refresh, RefreshListener, Status};
use hollowcast::internal::cache::CacheError;
use hollowcast::internal::consumer::{ConsumerSettings, Meter};
use hollowcast::internal::prelude::*;
use hollowcast::internal::unfilled::Need;
use hollowcast::{Error, Version};
use pyo3::prelude::*;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::UnixStream;
use tokio::sync::watch;

use crate::acceptance::Candidates;
use crate::dicts::Dicts;
use crate::embedded::note_consumer;
use crate::error::{Failure, Result};
use crate::fork::{Reading, note_directory};
use crate::indexes::Definition;
use crate::location::Location;
use crate::selection::Selection;
use crate::state::State;
use crate::threads::{Threads, join, wait};

type StatusFields = (u64, u64, u64, SystemTime, f64, Option<&'static str>, Option<String>, Vec<String>);

/// The child of a fork starts its consumer within a lookup, which must not wait for a download.
const FIRST_REFRESH_OF_CHILD: Duration = Duration::from_secs(1);

/// The options of `hollowcast.open`.
#[derive(FromPyObject)]
#[pyo3(from_item_all)]
struct Options {
    version: Option<u64>,
    types: Vec<String>,
    part: Option<(u32, u32)>,
    partial_types: Vec<String>,
    indexes: Vec<Definition>,
    /// The types of `track_references`, each with the references that it leaves out.
    tracked: Vec<(String, Vec<String>)>,
    required_fields: BTreeMap<String, BTreeMap<String, String>>,
    required_members: Vec<(String, crate::classes::MemberPaths)>,
    /// The fields without whose values `require` refuses a version, each after its type.
    needed_fields: Vec<(String, String)>,
    /// The fields that it only needs to be in the schema.
    present_fields: Vec<(String, String)>,
    name: String,
    ring: Option<String>,
    wait: Option<f64>,
    /// Whether the consumer starts again after a fork.
    is_inherited: bool,
    poll: f64,
    pace: f64,
    metrics_name: Option<String>,
    packed: Option<bool>,
}

impl Options {
    fn settings(self, location: &Location) -> Result<ConsumerSettings> {
        Ok(ConsumerSettings {
            name: Some(self.name),
            ring: self.ring,
            // The package has read the variable already, because it must know the directory after a fork.
            memory: location.state_directory().map(|path| Memory::Mapped(Some(path))),
            packed: self.packed,
            types: (!self.types.is_empty()).then_some(self.types),
            part: self.part.map(|(index, count)| (index, count, self.partial_types)),
            indexes: self.indexes.iter().map(Definition::parse).collect::<Result<_>>()?,
            tracked: self.tracked,
            pinned: self.version.map(Version),
            wait: Some(seconds(self.wait.unwrap_or(0.0))),
            poll: Some(seconds(self.poll)),
            pace: Some(seconds(self.pace)),
            ..ConsumerSettings::default()
        })
    }
}

/// Converts a time of Python. Infinity becomes a time that a clock can still add.
fn seconds(seconds: f64) -> Duration {
    Duration::try_from_secs_f64(seconds.min(u32::MAX.into())).unwrap_or_default()
}

#[derive(Default)]
struct LastRefresh {
    /// Each refresh wakes the receivers.
    error: watch::Sender<Option<String>>,
    lacks_room: AtomicBool,
    /// A failure of the start is raised instead of logged.
    has_started: AtomicBool,
}

impl RefreshListener for LastRefresh {
    fn refreshed(&self, _: &Refresh) {
        self.lacks_room.store(false, Ordering::Relaxed);
        self.error.send_replace(None);
    }

    fn failed(&self, error: &Error) {
        let lacks_room = matches!(error.downcast_ref(), Some(CacheError::TooSmall { .. }));
        self.lacks_room.store(lacks_room, Ordering::Relaxed);
        let text = Some(error.to_string());
        if self.error.send_replace(text.clone()) != text && self.has_started.load(Ordering::Relaxed) {
            hollowcast::internal::warnings::warn(&format!("the refresh failed: {error}"));
        }
    }
}

#[pyclass(frozen, weakref, module = "hollowcast._native")]
pub(crate) struct Consumer {
    #[pyo3(get)]
    url: String,
    consumer: Arc<hollowcast::Consumer>,
    last_refresh: Arc<LastRefresh>,
    meter: Arc<Meter>,
    is_closed: watch::Sender<bool>,
    /// Of the state that was read last.
    reading: Mutex<Option<Arc<Reading>>>,
    threads: &'static Threads,
}

#[pymethods]
impl Consumer {
    #[new]
    fn new(
        py: Python<'_>,
        location: Location,
        mut options: Options,
        candidates: Option<&Candidates>,
    ) -> Result<Self> {
        note_directory(py, location.state_directory());
        let (dataset, last_refresh) = (py.detach(|| location.dataset())?, Arc::<LastRefresh>::default());
        let meter = Meter::new(options.metrics_name.as_deref());
        let required = std::mem::take(&mut options.required_fields).into_iter();
        let members = std::mem::take(&mut options.required_members).into_iter();
        let mut builder = hollowcast::Consumer::builder(&dataset);
        for (fields, need) in
            [(&options.needed_fields, Need::Values), (&options.present_fields, Need::Presence)]
        {
            builder =
                fields.iter().fold(builder, |builder, (name, path)| builder.needs(name, path.clone(), need));
        }
        let builder = match options.wait {
            _ if options.is_inherited => builder.first_refresh(FIRST_REFRESH_OF_CHILD),
            Some(_) => builder,
            None => builder.waits_for_download(),
        };
        let builder = builder.settings(options.settings(&location)?).unpacks_lookups();
        let builder = required.fold(builder, |builder, (name, fields)| {
            builder.needs_type(&name, &fields).name_fields(&name, fields.into_keys().collect())
        });
        let builder = members.fold(builder, |builder, (name, paths)| builder.name_members(&name, paths));
        let builder = builder.listener(meter.clone()).listener(last_refresh.clone());
        let builder = candidates.into_iter().fold(builder, |builder, candidates| candidates.connect(builder));
        let bus = wait(py, async { location.bus() })??;
        let started = async { bus.iter().fold(builder, |builder, bus| builder.bus(bus)).start().await };
        let consumer = Arc::new(wait(py, Box::pin(started))??);
        last_refresh.has_started.store(true, Ordering::Relaxed);
        // The start has fallen back on the version that this host served last.
        if let Some(error) = &*last_refresh.error.borrow() {
            hollowcast::internal::warnings::warn(&format!("the refresh failed: {error}"));
        }
        let (is_closed, reading, threads) = (watch::Sender::new(false), Mutex::default(), Threads::get(py)?);
        note_consumer(py, &consumer, threads);
        Ok(Self { url: dataset.url(), consumer, last_refresh, meter, is_closed, reading, threads })
    }

    fn state(&self, py: Python<'_>) -> State {
        let state = self.consumer.state();
        let mut last = self.reading.lock().unwrap_or_else(PoisonError::into_inner);
        let reading = match &*last {
            Some(reading) if reading.is_of(&state) => reading,
            _ => {
                let dicts =
                    last.as_ref().map(|last| &last.dicts).filter(|dicts| dicts.is_for(state.schema()));
                let dicts = dicts.map_or_else(|| Dicts::new(py, state.schema()), Arc::clone);
                &*last.insert(Reading::new(py, &state, dicts))
            }
        };
        State::new(state, Arc::clone(reading))
    }

    /// Returns `None` in the child of a fork, where this consumer no longer follows.
    fn state_unless_inherited(&self, py: Python<'_>) -> Option<State> {
        (!self.threads.are_of_parent()).then(|| self.state(py))
    }

    /// Looks up a key without making an object for the state. Returns `NotImplemented` in the child of a fork.
    fn get_unless_inherited<'py>(
        &self,
        name: &str,
        key: &Bound<'py, PyAny>,
        selection: Option<&Selection>,
    ) -> Result<Option<Bound<'py, PyAny>>> {
        let py = key.py();
        match self.state_unless_inherited(py) {
            Some(state) => state.get(name, key, selection),
            None => Ok(Some(py.NotImplemented().into_bound(py))),
        }
    }

    /// Lets go of the cached strings of an earlier state, as the next read would.
    fn release_old_strings(&self, py: Python<'_>) {
        if self.reading.try_lock().is_ok_and(|last| last.is_some()) {
            drop(self.state_unless_inherited(py));
        }
    }

    /// Returns the version, or `None` after `limit` seconds.
    fn refresh(&self, py: Python<'_>, limit: f64) -> Result<Option<u64>> {
        // In a task, which goes on while this thread waits for the interpreter lock.
        let consumer = Arc::clone(&self.consumer);
        let refresh = async move {
            tokio::time::timeout(seconds(limit), consumer.refresh_without_cancelling()).await.ok()
        };
        let refreshed = wait(py, self.threads.runtime.spawn(refresh))?.expect("a refresh does not panic");
        Ok(refreshed.transpose()?.map(|refresh| refresh.to.0))
    }

    /// Waits for at most `limit` seconds until the state contains a write.
    fn wait_for_position(&self, py: Python<'_>, position: &str, limit: f64) -> Result<State> {
        let mut is_closed = self.is_closed.subscribe();
        wait(py, async {
            tokio::select! {
                arrived = self.consumer.wait_for_position_within(position, seconds(limit)) => Ok(arrived.map(drop)?),
                _ = is_closed.wait_for(|is_closed| *is_closed) => Err(Failure::invalid("the consumer is closed")),
            }
        })??;
        Ok(self.state(py))
    }

    /// Returns the current state if it has another version than `previous`.
    fn state_after(&self, py: Python<'_>, previous: &State) -> Option<State> {
        // After a restore from a backup, another version can have the same number.
        let identity =
            |state: &hollowcast::State| (state.version(), state.content_hash(), state.tags().clone());
        Some(self.state(py)).filter(|current| identity(&current.state) != identity(&previous.state))
    }

    /// Hands over a socket that becomes readable at the next refresh or `close`, so that any event loop can
    /// wait for them. Returns `None` if the consumer is closed.
    fn alarm(&self) -> PyResult<Option<RawFd>> {
        let (mut refreshes, mut is_closed) =
            (self.last_refresh.error.subscribe(), self.is_closed.subscribe());
        if *is_closed.borrow() {
            return Ok(None);
        }
        let _entered = self.threads.runtime.enter();
        let (mut sender, receiver) = UnixStream::pair()?;
        tokio::spawn(async move {
            tokio::select! {
                _ = refreshes.changed() => (),
                _ = is_closed.changed() => (),
                // Python has closed its end.
                _ = sender.read_u8() => (),
            }
            // Closing it is not enough while the child of a fork has a copy.
            let _ = sender.shutdown().await;
        });
        Ok(Some(receiver.into_std()?.into_raw_fd()))
    }

    fn confirmed_at(&self) -> SystemTime {
        self.consumer.confirmed_at()
    }

    /// Returns the fields of `Status`.
    fn status(&self) -> StatusFields {
        let Status { version, newest, target, confirmed_at, age, hold, error, unfilled_fields, .. } =
            self.consumer.status();
        let (age, hold) = (age.as_secs_f64(), hold.map(HoldReason::name));
        (version.0, newest.0, target.0, confirmed_at, age, hold, error, unfilled_fields)
    }

    fn packing(&self) -> Option<&'static str> {
        self.consumer.packing().map(|packing| if packing == Packing::Running { "packing" } else { "packed" })
    }

    fn last_error(&self) -> Option<String> {
        self.last_refresh.error.borrow().clone()
    }

    /// Whether the last refresh has failed because the state directory is full.
    fn lacks_room(&self) -> bool {
        self.last_refresh.lacks_room.load(Ordering::Relaxed)
    }

    fn report_problem(&self, py: Python<'_>, message: String) {
        py.detach(|| self.consumer.report_problem(message));
    }

    fn leave(&self, py: Python<'_>) -> PyResult<()> {
        let consumer = Arc::clone(&self.consumer);
        join(py, self.threads.spawn(async move { consumer.leave().await }))
    }

    /// Leaves the fleet, and ends the waits of other threads, which keep the consumer alive.
    fn close(&self, py: Python<'_>) -> PyResult<()> {
        self.is_closed.send_replace(true);
        let consumer = Arc::clone(&self.consumer);
        join(py, self.threads.spawn(async move { consumer.close().await }))
    }

    /// Keeps the consumer from being dropped, so that the end of its process counts as a death.
    fn abandon(&self) {
        std::mem::forget((Arc::clone(&self.consumer), self.is_closed.clone()));
        self.reading.lock().unwrap_or_else(PoisonError::into_inner).take();
    }
}

/// Notes that the end of this process is no death, and makes the consumers that are still starting leave the fleet.
#[pyfunction]
pub(crate) fn expect_end(py: Python<'_>) {
    py.detach(announce_end);
}

/// Does the work of [`expect_end`] without Python.
pub(crate) fn announce_end() {
    hollowcast::internal::fleet::expect_end();
    hollowcast::internal::fleet::leave_starting_blocking(Duration::from_secs(5));
}

/// Returns the metrics of some consumers in the text format of Prometheus.
#[pyfunction]
pub(crate) fn metrics(py: Python<'_>, consumers: Vec<Py<Consumer>>) -> String {
    let consumers = consumers.iter().map(Py::get);
    py.detach(|| Meter::text(consumers.flat_map(|each| each.meter.families(&each.consumer))))
}

impl Drop for Consumer {
    fn drop(&mut self) {
        // Dropping it would write to the journal of the parent, and take locks that its threads may have held during the fork.
        if self.threads.are_of_parent() {
            self.abandon();
        }
    }
}
