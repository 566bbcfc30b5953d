//! Watches the announcements of a dataset.

use std::time::Duration;

use async_nats::{Message, Subscriber};
use async_trait::async_trait;
use bytes::Bytes;
use futures::future::{BoxFuture, OptionFuture};
use futures::{FutureExt, StreamExt};
use hollowcast::announce::{Announcement, AnnouncementWatcher};
use hollowcast::environment::{Environment, backoff};
use tokio::sync::{broadcast, watch};
use tokio::time::sleep;

use crate::bucket::{ANSWER, Bucket, Failure};
use crate::link::{SUBSCRIPTION_LIMIT, State};

/// The pauses between attempts to subscribe and to read the bucket.
const FIRST_PAUSE: Duration = Duration::from_millis(100);
const LONGEST_PAUSE: Duration = Duration::from_secs(5);

/// The time by which the client may report a refusal after the answer to a later request.
const REFUSAL_DELAY: Duration = Duration::from_millis(200);

/// Subscribes, and reads the last announcement whenever there is a new connection, because it may have missed it.
///
/// The read also shows that announcements can arrive: a leaf node accepts the subscription, but has no bucket.
pub(crate) struct Watcher {
    bucket: Bucket,
    subject: String,
    changes: watch::Receiver<State>,
    refusals: broadcast::Receiver<String>,
    /// The attempt in progress, which continues if the future of a call is dropped.
    attempt: OptionFuture<BoxFuture<'static, Attempt>>,
    failures: usize,
    messages: Option<Subscriber>,
    is_connected: bool,
    problem: Option<String>,
}

/// A new subscription, if one was needed, and the last announcement.
type Attempt = (Option<Subscriber>, Result<Bytes, Failure>);

impl Watcher {
    pub(crate) fn new(bucket: Bucket, subject: String) -> Self {
        let (mut changes, refusals) = (bucket.link.changes(), bucket.link.refusals());
        changes.mark_changed();
        let attempt = None.into();
        Self {
            bucket,
            subject,
            changes,
            refusals,
            attempt,
            failures: 0,
            messages: None,
            is_connected: false,
            problem: None,
        }
    }

    fn begin_attempt(&mut self) {
        let (bucket, subject) = (self.bucket.clone(), self.subject.clone());
        let subscribes = self.messages.is_none();
        let pause = backoff(FIRST_PAUSE, LONGEST_PAUSE).take(self.failures).last();
        let attempt = async move {
            if let Some(pause) = pause {
                sleep(Environment::system().jitter(pause)).await;
            }
            bucket.link.up().await;
            let messages = if subscribes { bucket.subscribe(subject.clone()).await } else { None };
            let last = bucket.last(&subject).await;
            if pause.is_some() && subscribes {
                sleep(REFUSAL_DELAY).await;
            }
            (messages, last)
        };
        self.attempt = Some(attempt.boxed()).into();
    }

    fn handle_change(&mut self) {
        (self.is_connected, self.failures) = (false, 0);
        // The link logs its own failures.
        if let State::Down(outage) = &*self.changes.borrow_and_update() {
            self.problem = Some(outage.error().to_string());
        }
        self.begin_attempt();
    }

    /// Handles a refusal on the shared connection. `None` stands for some that were missed.
    fn handle_refusal(&mut self, reason: Option<&str>) {
        let own = format!("Permissions Violation for Subscription to \"{}\"", self.subject);
        match reason {
            Some(reason) if reason.starts_with(&own) => {
                self.messages = None;
                self.fail(Failure::Refused(format!("{own}; allow this user to subscribe to it")));
            }
            Some(_) => (),
            None => {
                self.messages = None;
                self.begin_attempt();
            }
        }
    }

    fn fail(&mut self, failure: Failure) {
        if matches!(&failure, Failure::Refused(reason) if reason.starts_with(SUBSCRIPTION_LIMIT)) {
            self.messages = None;
        }
        let problem = match failure {
            Failure::NoAnswer => {
                format!("NATS at {} did not answer within {} s", self.bucket.link.address, ANSWER.as_secs())
            }
            failure => self.bucket.error(failure).to_string(),
        };
        if self.problem.as_ref() != Some(&problem) {
            tracing::warn!(
                "announcements may not arrive, so the store is polled as without a bus: {problem}"
            );
        }
        (self.is_connected, self.problem) = (false, Some(problem));
        self.failures = self.failures.saturating_add(1);
        self.begin_attempt();
    }

    fn succeed(&mut self) {
        if self.problem.take().is_some() {
            tracing::info!("announcements arrive from NATS on {}", self.subject);
        }
        (self.is_connected, self.failures, self.attempt) = (true, 0, None.into());
    }
}

#[async_trait]
impl AnnouncementWatcher for Watcher {
    async fn next(&mut self) -> Option<Announcement> {
        let before = (self.is_connected, self.problem.is_some());
        while before == (self.is_connected, self.problem.is_some()) {
            tokio::select! {
                biased;
                Ok(()) = self.changes.changed() => self.handle_change(),
                reason = self.refusals.recv() => self.handle_refusal(reason.as_deref().ok()),
                Some((messages, last)) = &mut self.attempt => {
                    self.messages = messages.or(self.messages.take());
                    match last {
                        Ok(last) => {
                            self.succeed();
                            return Announcement::decode(&last).ok();
                        }
                        Err(failure) => self.fail(failure),
                    }
                }
                Some(message) = newest(&mut self.messages) => {
                    // The producer may just have created the bucket.
                    if std::mem::take(&mut self.failures) > 0 {
                        self.begin_attempt();
                    }
                    return Announcement::decode(&message.payload).ok();
                }
            }
        }
        None
    }

    fn is_connected(&self) -> bool {
        self.is_connected
    }

    fn problem(&self) -> Option<String> {
        self.problem.clone()
    }
}

/// Waits for a message, and returns the newest one if there are several.
async fn newest(messages: &mut Option<Subscriber>) -> Option<Message> {
    let messages = messages.as_mut()?;
    let mut newest = messages.next().await?;
    while let Some(Some(next)) = messages.next().now_or_never() {
        newest = next;
    }
    Some(newest)
}
