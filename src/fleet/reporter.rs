//! Writes the reports of a named consumer (keeps semantics 34).

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::sync::{Mutex, Notify};
use tokio_util::task::AbortOnDropHandle;

use super::{Details, Fleet, Membership, Report, is_ending};
use crate::error::{Classify, ErrorKind};
use crate::fleet::destination::FleetDestination;
use crate::store::dataset::DatasetInternals;
use crate::store::objects::DatasetObjects;
use crate::store::web::WebDataset;
use crate::store::{Dataset, ObjectKind};
use crate::tasks;

/// The shortest time between two regular reports. Some stores accept one write of an object a second.
const SHORTEST_INTERVAL: Duration = Duration::from_secs(1);
/// The longest time between two regular reports. A living consumer must never count as gone.
const LONGEST_INTERVAL: Duration = Duration::from_secs(3600);
/// The pause after a report that failed because the store was not available. Trouble must arrive soon after an outage.
const RETRY: Duration = Duration::from_secs(5);
/// How long the end of a consumer waits for the store. A program must be able to end without it.
const PATIENCE: Duration = Duration::from_secs(5);
/// The number of reports in the wait of a stage. They show that the consumer is still alive when the wait ends.
const REPORTS_ON_TRIAL: u32 = 4;
/// The longest time until a consumer that reports to a mirror notices its promotion.
const MIRROR_CHECK: Duration = Duration::from_secs(60);

/// Reports in the background. Dropping it ends the membership.
pub(crate) struct Reporter {
    writer: Arc<Writer>,
    task: AbortOnDropHandle<()>,
}

struct Writer {
    membership: Arc<Membership>,
    dataset: Dataset,
    fleet: Fleet,
    interval: Duration,
    checks_signatures: bool,
    /// Locked during a request, so that reports do not overtake each other.
    last: Mutex<Option<Sent>>,
    /// Set when the report is deleted. An aborted task runs on until it next waits, and must not write the report again.
    has_left: AtomicBool,
    /// Whether the last report could not be written.
    has_failed: AtomicBool,
    /// See [`Fleet::misplacement`].
    is_misplaced: AtomicBool,
    /// Whether the controller of the latest rollout reads reports in another place.
    is_unread: AtomicBool,
    /// Notified after each report that was written.
    written: Notify,
    /// The same, but only while a rollout has reached the consumer.
    written_on_trial: Notify,
}

/// A report that was sent. Its times are uptimes.
struct Sent {
    report: Report,
    details: Details,
    trial: Option<Duration>,
    next_at: Duration,
    /// A new version alone is no news before this time, so that data that changes often does not multiply the reports.
    quiet_until: Duration,
}

impl Reporter {
    pub(crate) fn start(
        membership: Arc<Membership>,
        dataset: &Dataset,
        fleet: Fleet,
        interval: Duration,
    ) -> Self {
        let interval = interval.clamp(SHORTEST_INTERVAL, LONGEST_INTERVAL);
        let checks_signatures = dataset.digests().is_some();
        let writer = Arc::new(Writer {
            membership,
            dataset: dataset.clone(),
            fleet,
            interval,
            checks_signatures,
            last: Mutex::default(),
            has_left: AtomicBool::new(false),
            has_failed: AtomicBool::new(false),
            is_misplaced: AtomicBool::new(false),
            is_unread: AtomicBool::new(false),
            written: Notify::new(),
            written_on_trial: Notify::new(),
        });
        let task = tasks::spawn("reporter", Arc::clone(&writer), |writer| {
            Box::pin(async {
                futures::join!(writer.membership.watch_probations(), writer.run());
            })
        });
        Self { writer, task }
    }

    pub(crate) fn membership(&self) -> &Arc<Membership> {
        &self.writer.membership
    }

    /// Tells whether the reports cannot reach a controller.
    pub(crate) fn is_failing(&self) -> bool {
        let Writer { has_failed, is_misplaced, is_unread, .. } = &*self.writer;
        [has_failed, is_misplaced, is_unread].iter().any(|flag| flag.load(Ordering::Relaxed))
    }

    /// Tells whether the store may have a report of this process.
    pub(super) fn has_reported(&self) -> bool {
        self.writer.last.try_lock().map_or(true, |last| last.is_some())
    }

    /// Waits until the store has the current trouble, but no longer than `patience`.
    pub(crate) async fn deliver_trouble(&self, patience: Duration) {
        if self.membership().has_trouble() {
            self.within(patience, self.writer.send_if_due()).await;
        }
    }

    /// Ends the membership and deletes the report. Trouble is delivered instead, because a rollout must learn of it.
    pub(crate) async fn leave(&self) {
        let Writer { membership, fleet, last, has_left, .. } = &*self.writer;
        membership.close();
        let leave = async {
            let mut sent = last.lock().await;
            self.task.abort();
            if membership.has_trouble() {
                sent.take_if(|_| self.writer.has_failed.load(Ordering::Relaxed));
                drop(sent);
                self.writer.send_if_due().await;
                return;
            }
            has_left.store(true, Ordering::Relaxed);
            if let Err(error) = fleet.home.delete(&membership.object()).await {
                tracing::debug!(%error, "the report of this consumer cannot be deleted");
            }
        };
        self.within(PATIENCE, leave).await;
        self.task.abort();
    }

    async fn within(&self, patience: Duration, work: impl Future) {
        tokio::select! {
            biased;
            _ = work => (),
            () = self.writer.fleet.home.environment().clock.sleep(patience) => (),
        }
    }
}

impl Drop for Reporter {
    fn drop(&mut self) {
        self.membership().close();
    }
}

impl Writer {
    async fn run(&self) {
        futures::join!(self.keep_reporting(), self.watch_place(), self.watch_controller());
    }

    /// Warns if the reports are misplaced. A promotion can end that, and a former source can become a mirror.
    async fn watch_place(&self) {
        let home = &self.fleet.home;
        self.written.notified().await;
        while !self.has_left.load(Ordering::Relaxed) {
            let found = self.fleet.misplacement().await.map_err(|error| error.kind());
            if let Ok(mistake) = found
                && !self.is_misplaced.swap(mistake.is_some(), Ordering::Relaxed)
                && let Some(mistake) = mistake
            {
                tracing::warn!(
                    "this consumer reports to {home}, so rollouts do not see it or its objections: {mistake}, see docs/fleet.md"
                );
            }
            let pause = match found {
                Ok(None) => self.interval.max(MIRROR_CHECK),
                Ok(Some(_)) | Err(ErrorKind::Unavailable) => self.interval.min(MIRROR_CHECK),
                // A store that is only for reports need not let consumers list.
                Err(_) => LONGEST_INTERVAL,
            };
            home.environment().clock.sleep(pause).await;
        }
    }

    /// Warns if the controller of a rollout reads reports elsewhere. It costs no request between rollouts.
    async fn watch_controller(&self) {
        let home = &self.fleet.home;
        loop {
            self.written_on_trial.notified().await;
            let Some(url) = self.fleet.url_of_controller(&self.dataset).await else { continue };
            if url == home.url() {
                self.is_unread.store(false, Ordering::Relaxed);
                home.environment().clock.sleep(self.interval).await;
            } else if !self.is_unread.swap(true, Ordering::Relaxed) {
                tracing::warn!(
                    "this consumer reports to {home}, so rollouts do not see it or its objections: their controller reads reports in {url:?}; give both the same HOLLOWCAST_FLEET, see docs/fleet.md"
                );
            }
        }
    }

    async fn keep_reporting(&self) {
        let mut changes = self.membership.changes();
        loop {
            let pause = self.send_if_due().await;
            tokio::select! {
                biased;
                _ = changes.changed() => (),
                () = self.fleet.home.environment().clock.sleep(pause) => (),
            }
        }
    }

    /// Sends a report if it is time or there is news. Returns the time until the next one.
    async fn send_if_due(&self) -> Duration {
        let mut last = self.last.lock().await;
        let (is_awaited, has_new_pin) = self.membership.take_intervention();
        let (report, details, trial) = self.membership.report(self.interval, self.checks_signatures);
        // A start that is tried again while the process ends must not leave a new report.
        let has_error = report.last_error.is_some() && !is_ending();
        let is_starting = report.version.is_none() && report.trouble.is_none() && !has_error;
        // A mistyped URL must not create a folder.
        if is_starting || report.dataset.is_none() || self.has_left.load(Ordering::Relaxed) {
            return self.interval;
        }
        let fails_pin = report.last_error.is_some() && self.membership.lacks_pin();
        // The last report may name the pinned version although the consumer has served a later one since.
        let has_news = |last: &Sent| {
            has_new_pin
                || fails_pin && last.report.last_error.is_none()
                || last.is_outdated_by(&report, &details, trial)
                || is_awaited && last.report.version != report.version
        };
        if let Some(last) = last.as_ref().filter(|last| !has_news(last)) {
            return last.next_at.saturating_sub(report.uptime);
        }
        if self.is_dataset_missing().await {
            return self.interval;
        }
        *last = Some(self.send(report, details, trial, last.as_ref()).await);
        Duration::ZERO
    }

    /// Tells whether a report would recreate a dataset that was moved or deleted.
    ///
    /// A look at a folder is free. Other stores are asked only after a refresh has missed an object.
    async fn is_dataset_missing(&self) -> bool {
        let url = self.dataset.url();
        if url != self.fleet.home.url() || self.dataset.is_web() {
            return false;
        }
        (url.starts_with("file:") || self.membership.has_missed_object())
            && self.dataset.fold_list(ObjectKind::Log, None, || true, |_, _| false).await.unwrap_or(false)
    }

    async fn send(
        &self,
        report: Report,
        details: Details,
        trial: Option<Duration>,
        last: Option<&Sent>,
    ) -> Sent {
        let mut pause = match trial {
            Some(wait) => (wait / REPORTS_ON_TRIAL).clamp(SHORTEST_INTERVAL, self.interval),
            None => self.fleet.home.environment().jitter(self.interval),
        };
        let sent = self.fleet.home.put(&self.membership.object(), report.encode(&details)).await;
        let is_news = !self.has_failed.swap(sent.is_err(), Ordering::Relaxed);
        if let Err(error) = &sent {
            if error.kind() == ErrorKind::Unavailable {
                pause = pause.min(RETRY);
            }
            if is_news && self.fleet.home.is_web() {
                tracing::warn!(
                    "this consumer cannot report to a web server, so `hollowcast fleet` and rollouts do not see it; name a store for reports in HOLLOWCAST_FLEET, see docs/large-fleets.md"
                );
            } else if is_news && error.kind() == ErrorKind::Unavailable {
                tracing::warn!(%error, "this consumer cannot report until the store is available again, so `hollowcast fleet` and rollouts do not see it; it keeps trying");
            } else if is_news {
                tracing::warn!(%error, "this consumer cannot report, so `hollowcast fleet` and rollouts do not see it; it needs to write below fleet/, see docs/fleet.md");
            }
        } else {
            self.written.notify_one();
            if trial.is_some() {
                self.written_on_trial.notify_one();
            }
        }
        let quiet_until = last.map_or(Duration::ZERO, |last| {
            if last.report.version == report.version {
                last.quiet_until
            } else {
                report.uptime + self.interval
            }
        });
        // Counted from the answer, the last report of a wait is at least that wait younger than the first.
        let next_at = self.membership.uptime() + pause;
        Sent { report, details, trial, next_at, quiet_until }
    }
}

impl Sent {
    fn is_outdated_by(&self, report: &Report, details: &Details, trial: Option<Duration>) -> bool {
        let is_version_news =
            trial.is_some() || self.report.version.is_none() || report.uptime >= self.quiet_until;
        let has_recovered = self.report.last_error.is_some() && report.last_error.is_none();
        // New fields wait for the next report, so that a program that discovers them one by one writes no more.
        let (named, unconfirmed) = (self.details.named.clone(), self.details.unconfirmed);
        let has_new_details = Details { named, unconfirmed, ..details.clone() } != self.details;
        report.uptime >= self.next_at
            || (trial, report.dataset, &report.trouble)
                != (self.trial, self.report.dataset, &self.report.trouble)
            || report.version != self.report.version && is_version_news
            || report.version == self.report.version && has_new_details
            || has_recovered
    }
}
