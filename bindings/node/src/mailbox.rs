//! Carries events from the threads of the addon to JavaScript.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError, SyncSender};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;

use hollowcast::consumer::{Compacted, Objection, Refresh, RefreshListener, StateChange};
use hollowcast::internal::consumer::Meter;
use hollowcast::{Consumer, Error, State};
use napi::threadsafe_function::{ThreadsafeFunction, ThreadsafeFunctionCallMode};
use napi::{Env, Status};

use crate::failure::{Failure, Result};
use crate::shortage::Wait;

/// How often a thread that waits for `accept` or `derive` looks for other work of its pool.
const LOOK_FOR_WORK: Duration = Duration::from_millis(5);

/// Calls a function of JavaScript soon, unless its thread has ended. It starts without keeping the event loop alive,
/// and its queue has room for one call.
pub(crate) type Doorbell = ThreadsafeFunction<(), (), (), Status, false, true, 1>;

#[allow(clippy::large_enum_variant, reason = "only a few events wait at a time")]
pub(crate) enum Event {
    /// A request has ended.
    Done { request: usize, result: Result<Outcome> },
    /// A consumer may have another state.
    Moved,
    /// A refresh has ended.
    Refreshed { failure: Option<Failure> },
    /// A consumer waits for JavaScript to test a version, or to derive its value.
    Question { is_derive: bool, next: Arc<State>, previous: Option<Arc<State>>, answer: Answer },
    /// A consumer of any thread needs the space of old states.
    Shortage(Wait),
}

/// The way back for the answer to a question.
pub(crate) struct Answer {
    pub(crate) question: Ticket,
    /// Takes an objection to the version, or `None`.
    pub(crate) objections: SyncSender<Option<String>>,
}

/// The number of a question. Numbers rise. A state has that of the question under which JavaScript keeps its value.
#[derive(Clone, Copy)]
pub(crate) struct Ticket(pub(crate) u64);

pub(crate) enum Outcome {
    Opened(Consumer, Arc<Meter>),
    Closed,
    Other,
}

/// Has at most one event for each request, and four for each consumer, besides shortages that a consumer still waits for.
pub(crate) struct Mailbox {
    /// Each with the handle of its consumer.
    events: Mutex<Vec<(usize, Event)>>,
    doorbell: Mutex<Doorbell>,
}

impl Mailbox {
    pub(crate) fn new(doorbell: Doorbell) -> Self {
        Self { events: Mutex::default(), doorbell: doorbell.into() }
    }

    /// Makes JavaScript fetch its events. If the queue is full, a call is on its way.
    pub(crate) fn ring(&self) {
        self.doorbell
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .call((), ThreadsafeFunctionCallMode::NonBlocking);
    }

    /// Sets whether the event loop waits for the bell.
    #[expect(
        deprecated,
        reason = "`napi` suggests clones, which do not change what the event loop waits for"
    )]
    pub(crate) fn keep_alive(&self, env: Env, is_kept: bool) -> napi::Result<()> {
        let mut doorbell = self.doorbell.lock().unwrap_or_else(PoisonError::into_inner);
        if is_kept { doorbell.refer(&env) } else { doorbell.unref(&env) }
    }

    pub(crate) fn take(&self) -> Vec<(usize, Event)> {
        std::mem::take(&mut self.events.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

/// Posts the events of one consumer, as long as its thread of JavaScript lives.
#[derive(Clone)]
pub(crate) struct Sender {
    mailbox: Weak<Mailbox>,
    consumer: usize,
}

impl Sender {
    pub(crate) fn new(mailbox: &Arc<Mailbox>, consumer: usize) -> Self {
        Self { mailbox: Arc::downgrade(mailbox), consumer }
    }

    pub(crate) fn post(&self, event: Event) {
        let Some(mailbox) = self.mailbox.upgrade() else { return };
        let is_outdated = |earlier: &Event| match (earlier, &event) {
            (Event::Moved, Event::Moved) => true,
            (Event::Refreshed { failure: old }, Event::Refreshed { failure }) => {
                old.is_some() == failure.is_some()
            }
            (Event::Shortage(wait), _) => wait.is_closed(),
            _ => false,
        };
        let mut events = mailbox.events.lock().unwrap_or_else(PoisonError::into_inner);
        events.retain(|(consumer, earlier)| *consumer != self.consumer || !is_outdated(earlier));
        events.push((self.consumer, event));
        drop(events);
        mailbox.ring();
    }

    /// Waits until JavaScript has tested a version.
    pub(crate) fn test(&self, previous: Option<&State>, next: &State) -> std::result::Result<(), Objection> {
        self.ask(false, previous.cloned().map(Arc::new), Arc::new(next.clone())).map(drop)
    }

    /// Waits until JavaScript has derived the value of a version.
    pub(crate) fn derive(
        &self,
        old: Option<&Ticket>,
        change: &StateChange,
    ) -> std::result::Result<Ticket, Objection> {
        self.ask(true, old.map(|_| Arc::clone(&change.previous)), Arc::clone(&change.state))
    }

    fn ask(
        &self,
        is_derive: bool,
        previous: Option<Arc<State>>,
        next: Arc<State>,
    ) -> std::result::Result<Ticket, Objection> {
        static QUESTIONS: AtomicU64 = AtomicU64::new(0);
        let question = Ticket(QUESTIONS.fetch_add(1, Ordering::Relaxed));
        let (objections, answers) = mpsc::sync_channel(1);
        self.post(Event::Question { is_derive, next, previous, answer: Answer { question, objections } });
        loop {
            match answers.recv_timeout(LOOK_FOR_WORK) {
                Ok(Some(objection)) => return Err(objection.into()),
                // The consumer is gone. A refusal would blame the version for that.
                Ok(None) | Err(RecvTimeoutError::Disconnected) => return Ok(question),
                // The test may wait for another consumer, which needs this thread.
                Err(RecvTimeoutError::Timeout) => while rayon::yield_now() == Some(rayon::Yield::Executed) {},
            }
        }
    }
}

impl RefreshListener for Sender {
    fn changed(&self, _: &StateChange) {
        self.post(Event::Moved);
    }

    fn compacted(&self, _: &Compacted) {
        self.post(Event::Moved);
    }

    fn refreshed(&self, _: &Refresh) {
        self.post(Event::Refreshed { failure: None });
    }

    fn failed(&self, error: &Error) {
        self.post(Event::Refreshed { failure: Some(error.into()) });
    }
}
