//! The connection, and its state as the client reports it.

use std::collections::BTreeSet;
use std::future::{pending, ready};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;

use async_nats::{Client, Event, Server, Statistics};
use futures::FutureExt;
use hollowcast::environment::{Environment, backoff};
use tokio::sync::{broadcast, watch};

use crate::NatsError;
use crate::outage::{Outage, place};
use crate::settings::Settings;

/// Time between pings. A connection that is broken without a sign is noticed after three of them.
const PING: Duration = Duration::from_secs(5);

/// The pauses between attempts to connect.
const FIRST_PAUSE: Duration = Duration::from_millis(4);
const LONGEST_PAUSE: Duration = Duration::from_secs(2);

/// The number of refusals that are kept for a busy watcher.
const REFUSALS: usize = 256;

/// The only refusal that does not name its subject.
pub(crate) const SUBSCRIPTION_LIMIT: &str = "maximum subscriptions exceeded";

/// The state of the connection. Dropping it ends the attempts to connect.
pub(crate) struct Link {
    /// The servers, for messages.
    pub(crate) address: String,
    tls_first: bool,
    state: watch::Sender<State>,
    refusals: broadcast::Sender<String>,
    statistics: OnceLock<Arc<Statistics>>,
    attempts: Mutex<Attempts>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum State {
    /// The client connects, and has no reason to expect a failure.
    Connecting,
    /// The client is connected.
    Up,
    /// All servers failed. The client tries again and again.
    Down(Outage),
}

/// The attempts since the last connection.
#[derive(Default)]
struct Attempts {
    earlier_connections: u64,
    rounds: usize,
    logged: BTreeSet<String>,
}

impl Link {
    /// Connects in the background, for as long as it takes.
    pub(crate) fn connect(settings: &Settings) -> Result<(Arc<Self>, Client), NatsError> {
        let link = Arc::new(Self {
            address: settings.servers.iter().map(place).collect::<Vec<_>>().join(","),
            tls_first: settings.tls_first,
            state: watch::channel(State::Connecting).0,
            refusals: broadcast::channel(REFUSALS).0,
            statistics: OnceLock::new(),
            attempts: Mutex::default(),
        });
        let (events, rounds, environment) =
            (Arc::downgrade(&link), Arc::downgrade(&link), Environment::system());
        let connecting = settings
            .options()?
            .retry_on_initial_connect()
            .max_reconnects(None)
            .ping_interval(PING)
            .reconnect_delay_callback(move |attempt| {
                let pauses = backoff(FIRST_PAUSE, LONGEST_PAUSE).take(attempt.saturating_sub(1));
                environment.jitter(pauses.last().unwrap_or_default())
            })
            .event_callback(move |event| {
                if let Some(link) = events.upgrade() {
                    link.handle(&event);
                }
                ready(())
            })
            // Only sees the errors of the last attempts: the client then chooses a server itself.
            .reconnect_to_server_callback(move |servers, _| {
                let is_used = rounds.upgrade().inspect(|link| link.begin_round(&servers)).is_some();
                async move {
                    // Until it is connected, the client does not notice that nobody uses it any more.
                    if !is_used {
                        pending::<()>().await;
                    }
                    None
                }
            })
            .connect(settings.servers.clone());
        let client =
            connecting.now_or_never().expect("a client that connects in the background is there at once");
        let client = client.map_err(|error| NatsError::Unreachable { cause: error.to_string() })?;
        link.statistics.get_or_init(|| client.statistics());
        Ok((link, client))
    }

    fn handle(&self, event: &Event) {
        match event {
            Event::Connected => {
                self.state.send_replace(State::Up);
                tracing::info!("connected to NATS at {}", self.address);
            }
            Event::Disconnected => _ = self.replace(&State::Up, State::Connecting),
            Event::ServerError(error) => {
                let error = error.to_string().trim_start_matches("nats: ").to_owned();
                // The request or the watcher that it concerns reports a refusal.
                if error.starts_with("Permissions Violation") || error.starts_with(SUBSCRIPTION_LIMIT) {
                    _ = self.refusals.send(error);
                } else {
                    tracing::warn!("NATS at {} reports an error: {error}", self.address);
                }
            }
            _ => (),
        }
    }

    /// Notes that the client begins to try `servers`. Unless it has connected since the last call, that round failed.
    fn begin_round(&self, servers: &[Server]) {
        let connections = self.statistics.get().map_or(0, |counts| counts.connects.load(Ordering::Relaxed));
        let mut attempts = self.attempts.lock().unwrap_or_else(PoisonError::into_inner);
        if attempts.earlier_connections != connections {
            *attempts = Attempts { earlier_connections: connections, ..Attempts::default() };
        }
        if let Some(outage) = Outage::after(attempts.rounds, servers, self.tls_first) {
            let known = attempts.logged.len();
            attempts.logged.extend(outage.kinds());
            if attempts.logged.len() > known {
                tracing::warn!("NATS cannot be reached, trying again until it can: {}", outage.cause());
            }
            self.state.send_replace(State::Down(outage));
        }
        attempts.rounds += 1;
    }

    /// Replaces the connection, once for all requests that it left without an answer.
    pub(crate) fn reconnect(&self, client: &Client) {
        self.state.send_if_modified(|state| {
            let is_requested = *state == State::Up && client.force_reconnect().now_or_never().is_some();
            if is_requested {
                *state = State::Connecting;
            }
            is_requested
        });
    }

    /// Fails if the link still connects. It then counts as down, so that further announcements do not wait for it.
    pub(crate) fn stop_waiting(&self, waited: Duration) -> Result<(), NatsError> {
        let outage = Outage::silence(&self.address, waited, self.tls_first);
        if self.replace(&State::Connecting, State::Down(outage.clone())) {
            Err(outage.error())
        } else {
            Ok(())
        }
    }

    fn replace(&self, expected: &State, new: State) -> bool {
        self.state.send_if_modified(|state| {
            let is_expected = state == expected;
            if is_expected {
                *state = new;
            }
            is_expected
        })
    }

    /// Waits until the link is up.
    pub(crate) async fn up(&self) {
        let _ = self.state.subscribe().wait_for(|state| *state == State::Up).await;
    }

    /// Waits for an outage that `counts`.
    pub(crate) async fn down(&self, counts: fn(&Outage) -> bool) -> NatsError {
        let mut changes = self.changes();
        loop {
            if let State::Down(outage) = &*changes.borrow_and_update()
                && counts(outage)
            {
                return outage.error();
            }
            changes.changed().await.expect("the link has the sender");
        }
    }

    /// Watches the state from now on.
    pub(crate) fn changes(&self) -> watch::Receiver<State> {
        self.state.subscribe()
    }

    /// Receives refused requests from now on.
    pub(crate) fn refusals(&self) -> broadcast::Receiver<String> {
        self.refusals.subscribe()
    }
}
