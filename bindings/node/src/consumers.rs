//! The consumers of one thread of JavaScript, and its requests to them.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, UNIX_EPOCH};

use hollowcast::consumer::Packing;
use hollowcast::internal::consumer::{Family, Meter};
use hollowcast::internal::prelude::*;
use hollowcast::{Consumer, State, Version};
use napi::{Env, Unknown};
use serde::Deserialize;
use serde_json::json;
use tokio::task::{AbortHandle, JoinSet};

use crate::Addon;
use crate::exports::Arguments;
use crate::failure::{Failure, Result};
use crate::mailbox::{Answer, Event, Outcome, Sender};
use crate::options::{Options, milliseconds};
use crate::threads::{drop_in_background, runtime};
use crate::values::{argument, as_a, create, handle_of};

/// How long the exit of the process waits for the store, while consumers leave the fleet.
const EXIT_PATIENCE: Duration = Duration::from_secs(1);

static IS_DYING: AtomicBool = AtomicBool::new(false);

/// JavaScript chooses the handles of consumers and requests.
#[derive(Default)]
pub(crate) struct Consumers {
    open: HashMap<usize, (Arc<Consumer>, Arc<Meter>)>,
    requests: HashMap<usize, AbortHandle>,
    /// By consumer, which tests one version at a time.
    answers: HashMap<usize, Answer>,
    has_exited: bool,
}

impl Consumers {
    fn get(&self, handle: usize) -> Result<&Arc<Consumer>> {
        self.open.get(&handle).map(|(consumer, _)| consumer).ok_or_else(closed)
    }

    pub(crate) fn families(&self, handle: usize) -> Vec<Family> {
        self.open.get(&handle).map_or_default(|(consumer, meter)| meter.families(consumer))
    }
}

fn closed() -> Failure {
    Failure::new("CLOSED", "the consumer is closed")
}

fn timed_out(milliseconds: f64) -> Failure {
    let consequence = "the consumer keeps its version while the refresh continues in the background";
    Failure::new("TIMEOUT", format!("the refresh has not finished within {milliseconds} ms; {consequence}"))
}

/// The end of a worker thread is no death, unless the main thread has crashed.
impl Drop for Consumers {
    fn drop(&mut self) {
        self.requests.values().for_each(AbortHandle::abort);
        let all = self.open.drain().map(|(_, (consumer, _))| consumer).collect();
        if IS_DYING.load(Ordering::SeqCst) {
            std::mem::forget(all);
        } else if !self.has_exited {
            leave(all);
        }
    }
}

/// Leaves the fleet, and blocks until that is done or the patience has ended.
fn leave(consumers: Vec<Arc<Consumer>>) {
    if !consumers.is_empty()
        && let Ok(runtime) = runtime()
    {
        runtime.block_on(async {
            let leaving = consumers.into_iter().map(|consumer| async move { consumer.leave().await });
            let _ = tokio::time::timeout(EXIT_PATIENCE, leaving.collect::<JoinSet<_>>().join_all()).await;
        });
    }
}

#[derive(Deserialize)]
#[serde(tag = "do", rename_all = "camelCase")]
enum Request {
    Open(Box<Options>),
    Refresh { timeout: f64 },
    Pin { version: u64 },
    Unpin,
    WaitForPosition { position: String, timeout: f64 },
    Close,
}

impl Request {
    async fn run(self, consumer: Option<Arc<Consumer>>, sender: Sender) -> Result<Outcome> {
        match (self, consumer) {
            (Self::Open(options), _) => return options.open(sender).await,
            (_, None) => return Err(closed()),
            (Self::Refresh { timeout }, Some(consumer)) => {
                let refreshed = tokio::time::timeout(
                    milliseconds(timeout),
                    Box::pin(consumer.refresh_without_cancelling()),
                )
                .await;
                refreshed.map_err(|_| timed_out(timeout))??;
            }
            (Self::Pin { version }, Some(consumer)) => drop(Box::pin(consumer.pin(Version(version))).await?),
            (Self::Unpin, Some(consumer)) => drop(Box::pin(consumer.unpin()).await?),
            (Self::WaitForPosition { position, timeout }, Some(consumer)) => {
                Box::pin(consumer.wait_for_position_within(&position, milliseconds(timeout))).await?;
            }
            (Self::Close, Some(consumer)) => {
                consumer.close().await;
                return Ok(Outcome::Closed);
            }
        }
        Ok(Outcome::Other)
    }
}

pub(crate) fn request<'c>(
    addon: &Addon,
    env: &'c Env,
    [consumer, request, json, _]: Arguments<'c>,
) -> Result<Unknown<'c>> {
    let (handle, request) = (handle_of(consumer)?, handle_of(request)?);
    let asked: Request = serde_json::from_str(&argument::<String>(json)?).map_err(Failure::wrong_type)?;
    let (mut consumers, sender) = (addon.consumers.borrow_mut(), Sender::new(&addon.mailbox, handle));
    let runtime = runtime()?;
    let task = runtime.spawn(asked.run(consumers.get(handle).ok().cloned(), sender.clone()));
    consumers.requests.insert(request, task.abort_handle());
    runtime.spawn(async move {
        let result = task.await.unwrap_or_else(|error| Err(Failure::internal(error)));
        sender.post(Event::Done { request, result });
    });
    create(env, ())
}

pub(crate) fn cancel<'c>(addon: &Addon, env: &'c Env, [request, ..]: Arguments<'c>) -> Result<Unknown<'c>> {
    if let Some(task) = addon.consumers.borrow_mut().requests.remove(&handle_of(request)?) {
        task.abort();
    }
    create(env, ())
}

pub(crate) fn events<'c>(addon: &Addon, env: &'c Env, _: Arguments<'c>) -> Result<Unknown<'c>> {
    let (mut consumers, mut states) = (addon.consumers.borrow_mut(), addon.states.borrow_mut());
    let warning = |message| json!({"consumer": 0, "kind": "warning", "message": message});
    let mut events: Vec<_> = hollowcast::internal::warnings::take().into_iter().map(warning).collect();
    for (consumer, event) in addon.mailbox.take() {
        events.push(match event {
            Event::Moved => json!({"consumer": consumer, "kind": "moved"}),
            Event::Refreshed { failure } => {
                json!({"consumer": consumer, "kind": "refreshed", "failure": failure})
            }
            Event::Question { is_derive, next, previous, answer } => {
                let (kind, question) = (if is_derive { "derive" } else { "test" }, answer.question.0);
                consumers.answers.insert(consumer, answer);
                let (next, previous) = (states.add(next), previous.map(|state| states.add(state)));
                json!({"consumer": consumer, "kind": kind, "question": question, "next": next, "previous": previous})
            }
            Event::Shortage(wait) => {
                addon.shortages.borrow_mut().push_back(wait);
                json!({"consumer": consumer, "kind": "shortage"})
            }
            Event::Done { request, result } => {
                if consumers.requests.remove(&request).is_none() {
                    drop_in_background(result);
                    continue;
                }
                let failure = result.map(|outcome| match outcome {
                    Outcome::Opened(opened, meter) => {
                        drop(consumers.open.insert(consumer, (opened.into(), meter)));
                    }
                    Outcome::Closed => drop_in_background(consumers.open.remove(&consumer)),
                    Outcome::Other => (),
                });
                json!({"consumer": consumer, "kind": "done", "request": request, "failure": failure.err()})
            }
        });
    }
    create(env, json!(events).to_string())
}

pub(crate) fn answer<'c>(
    addon: &Addon,
    env: &'c Env,
    [consumer, question, objection, _]: Arguments<'c>,
) -> Result<Unknown<'c>> {
    // The answer to a request that was cancelled must not pass for that to a later question.
    let is_meant =
        |answer: &Answer| as_a(question).is_none_or(|number: f64| number as u64 == answer.question.0);
    if let Entry::Occupied(waiting) = addon.consumers.borrow_mut().answers.entry(handle_of(consumer)?)
        && is_meant(waiting.get())
    {
        let _ = waiting.remove().objections.try_send(as_a(objection));
    }
    create(env, ())
}

/// Describes the current state, unless it is the `known` one.
pub(crate) fn current<'c>(
    addon: &Addon,
    env: &'c Env,
    [consumer, known, ..]: Arguments<'c>,
) -> Result<Unknown<'c>> {
    let state = addon.consumers.borrow().get(handle_of(consumer)?)?.state();
    let mut states = addon.states.borrow_mut();
    let known = as_a(known).map(|handle: f64| states.state(handle as usize)).transpose()?;
    if known.is_some_and(|known| Arc::ptr_eq(known, &state)) {
        return create(env, ());
    }
    let is_change = !known.is_some_and(|known| is_same_version(known, &state));
    create(env, json!({"state": states.add(state), "isChange": is_change}).to_string())
}

/// A compaction makes another state of the same version. After a restore, another version can have the same number.
fn is_same_version(one: &State, other: &State) -> bool {
    let identity = |state: &State| (state.dataset(), state.version(), state.fingerprint());
    identity(one) == identity(other) && one.tags() == other.tags() && one.schema() == other.schema()
}

pub(crate) fn status<'c>(addon: &Addon, env: &'c Env, [consumer, ..]: Arguments<'c>) -> Result<Unknown<'c>> {
    let consumers = addon.consumers.borrow();
    let consumer = consumers.get(handle_of(consumer)?)?;
    let hold = consumer.hold().map(|hold| hold.reason.name());
    let status = json!({
        "confirmedAt": consumer.confirmed_at().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis() as u64,
        "newest": consumer.newest().0,
        "target": consumer.target().0,
        "hold": consumer.pinned().map(|_| "pinned").or(hold),
        "unfilledFields": consumer.status().unfilled_fields,
        "packing": consumer.packing().map(|packing| if packing == Packing::Running { "packing" } else { "packed" }),
    });
    create(env, status.to_string())
}

pub(crate) fn report_problem<'c>(
    addon: &Addon,
    env: &'c Env,
    [consumer, state, message, _]: Arguments<'c>,
) -> Result<Unknown<'c>> {
    let (consumers, states) = (addon.consumers.borrow(), addon.states.borrow());
    let consumer = consumers.get(handle_of(consumer)?)?;
    // The consumer may be ahead of JavaScript, and would then blame a version that the program has not seen.
    if is_same_version(&consumer.read(), states.state(handle_of(state)?)?) {
        consumer.report_problem(argument::<String>(message)?);
    }
    create(env, ())
}

pub(crate) fn keep_alive<'c>(
    addon: &Addon,
    env: &'c Env,
    [is_kept, ..]: Arguments<'c>,
) -> Result<Unknown<'c>> {
    addon.mailbox.keep_alive(*env, argument(is_kept)?)?;
    create(env, ())
}

pub(crate) fn expect_end<'c>(
    _: &Addon,
    env: &'c Env,
    [is_expected, ..]: Arguments<'c>,
) -> Result<Unknown<'c>> {
    if argument(is_expected)? {
        hollowcast::internal::fleet::expect_end();
    } else {
        hollowcast::internal::fleet::expect_no_end();
    }
    create(env, ())
}

/// Ends all consumers as the process exits. `process.exit` runs no cleanup hook, and a failure may run them.
pub(crate) fn exit<'c>(addon: &Addon, env: &'c Env, [is_death, ..]: Arguments<'c>) -> Result<Unknown<'c>> {
    let mut consumers = addon.consumers.borrow_mut();
    if argument(is_death)? {
        IS_DYING.store(true, Ordering::SeqCst);
    } else {
        // This also covers the consumers that are still starting.
        hollowcast::internal::fleet::expect_end();
        hollowcast::internal::fleet::leave_starting_blocking(EXIT_PATIENCE);
        leave(consumers.open.values().map(|(consumer, _)| Arc::clone(consumer)).collect());
    }
    consumers.has_exited = true;
    create(env, ())
}
