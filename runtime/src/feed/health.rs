//! The lag and the readiness of a feed.

use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use hollowcast::producer::CycleOutcome;
use hollowcast::{Dataset, Producer};
use parking_lot::Mutex;

use super::metrics::FeedMetrics;
use crate::metrics::Metrics;
use crate::producing::condition::Condition;
use crate::producing::{ProducerMetrics, Readiness};

/// A feed and its source look for changes about once a second, so a shorter time without news is no lag.
const NEWS_EVERY: Duration = Duration::from_secs(3);

/// The state of a feed, for `/metrics` and `/readyz`.
pub struct Health {
    pub(super) producer: Arc<ProducerMetrics>,
    pub(super) readiness: Arc<Readiness>,
    feed: Option<FeedMetrics>,
    lag: Mutex<Lag>,
}

#[derive(Default)]
struct Lag {
    writes: u64,
    since: Option<Instant>,
    /// The reason why nothing can be published.
    failure: Option<String>,
    /// Whether that reason is a refusal.
    is_refused: bool,
    /// Since when the active feed has published all that it has received.
    works_since: Option<SystemTime>,
    /// The reason why the source does not answer.
    silence: Option<String>,
    /// When the feed last had published all that it had received; none while it stands by. A feed that hangs learns of no writes.
    worked_at: Option<Instant>,
    /// The source may have changes from this time on that have not been received.
    unread_since: Option<Instant>,
    is_copying: bool,
    /// The longest lag of a feed that is ready.
    limit: Option<Duration>,
}

impl Lag {
    fn time(&self) -> Duration {
        let news = self.worked_at.map(|at| self.unread_since.map_or(at, |unread| unread.min(at)).elapsed());
        let known = self.since.map(|since| since.elapsed());
        known.max(news.filter(|age| *age > NEWS_EVERY)).unwrap_or_default()
    }

    /// Returns a sentence if the lag is beyond its limit.
    fn excess(&self) -> Option<String> {
        let time = self.time();
        let cause = match self {
            _ if self.limit.is_none_or(|limit| time <= limit) => return None,
            Self { is_copying: true, .. } => "a copy runs, or waits as the log says",
            Self { failure: Some(_), .. } | Self { silence: Some(_), .. } => "the error above lasts",
            _ => "the source, the store or the producer is slow or hangs",
        };
        Some(format!(
            "changes are held up for {} s, longer than source.max_lag allows: {cause}",
            time.as_secs()
        ))
    }
}

impl Health {
    /// Registers the metrics of a producer. The source registers those of the [lag](Self::lag) under its own names.
    #[must_use]
    pub fn new(metrics: &Metrics, dataset: &Dataset) -> Self {
        Self {
            producer: Arc::new(ProducerMetrics::new(metrics, dataset)),
            readiness: Arc::new(Readiness::new(dataset)),
            feed: None,
            lag: Mutex::default(),
        }
    }

    /// Also registers the metrics of the lag and of the copies.
    pub(super) fn with_feed_metrics(metrics: &Metrics, dataset: &Dataset) -> Arc<Self> {
        let health = Self::new(metrics, dataset);
        let health = Arc::new(Self { feed: Some(FeedMetrics::new(metrics, dataset)), ..health });
        let shown = Arc::clone(&health);
        metrics.before_reading(move || {
            let is_held_up = shown.lag.lock().excess().is_some();
            shown.feed.iter().for_each(|feed| feed.show_lag(shown.lag(), is_held_up));
        });
        health
    }

    /// Returns the number of known writes that are not published yet, and the time since there were none and nothing failed.
    pub fn lag(&self) -> (u64, Duration) {
        let lag = self.lag.lock();
        (lag.writes, lag.time())
    }

    /// Returns the reasons why the feed is not ready. A standby is ready if it could take over.
    pub fn obstacles(&self) -> Vec<String> {
        let mut others = self.readiness.obstacles();
        let lag = self.lag.lock();
        others.retain(|reason| Some(reason) != lag.failure.as_ref());
        let errors = lag.failure.iter().chain(&lag.silence).cloned();
        errors.chain(others).chain(lag.excess()).collect()
    }

    /// Tells whether the source gets published. A long copy is no failure.
    pub(super) fn condition(&self) -> Condition {
        let lag = self.lag.lock();
        let failure = lag.failure.clone().filter(|_| !lag.is_refused).or_else(|| lag.silence.clone());
        let excess = || lag.excess().filter(|_| !lag.is_copying && lag.failure.is_none());
        match failure.or_else(excess) {
            Some(error) => Condition::Fails(error),
            None => lag.works_since.map_or(Condition::Unknown, Condition::Works),
        }
    }

    pub(super) fn allows(&self, lag: Option<Duration>) {
        self.lag.lock().limit = lag;
    }

    pub(super) fn stands_by(&self) {
        self.producer.stands_by();
        let mut lag = self.lag.lock();
        (lag.worked_at, lag.works_since, lag.is_copying) = (None, None, false);
    }

    pub(super) fn begins_turn(&self, producer: &Producer) {
        self.producer.begins_turn(producer);
        let mut lag = self.lag.lock();
        (lag.worked_at, lag.unread_since) = (Some(Instant::now()), None);
    }

    /// Records the time from which on the source may have changes that the feed has not received; none if there are no such changes.
    pub fn has_unread(&self, since: Option<Instant>) {
        self.lag.lock().unread_since = since;
    }

    /// Writes are waiting to be published.
    pub(super) fn lags(&self, writes: u64) {
        let mut lag = self.lag.lock();
        lag.writes = writes;
        lag.since.get_or_insert_with(Instant::now);
    }

    /// A copy begins.
    pub(super) fn copies(&self) {
        self.lags(0);
        self.lag.lock().is_copying = true;
        self.feed.iter().for_each(|feed| feed.copies.inc());
    }

    /// A routine copy has been compared with the version that the changes led to. Returns the differences, such as `2 of Item`.
    pub(super) fn compared(&self, outcome: &CycleOutcome) -> Vec<String> {
        let CycleOutcome::Published(publication) = outcome else { return Vec::new() };
        let types = publication.types.iter();
        let counts = types.map(|(name, _, count)| (name, count.added + count.removed + count.changed));
        let total = counts.clone().map(|(_, count)| count).sum();
        self.feed.iter().for_each(|feed| feed.differences.inc_by(total));
        counts.filter(|(_, count)| *count > 0).map(|(name, count)| format!("{count} of {name}")).collect()
    }

    /// The feed has published all that it has received. The source has `behind` further writes.
    pub(super) fn works(&self, behind: u64) {
        let mut lag = self.lag.lock();
        (lag.writes, lag.failure, lag.is_copying) = (behind, None, false);
        lag.worked_at = lag.worked_at.map(|_| Instant::now());
        if lag.worked_at.is_some() {
            lag.works_since.get_or_insert_with(SystemTime::now);
        }
        if behind == 0 && lag.silence.is_none() {
            lag.since = None;
        }
    }

    pub(super) fn fails(&self, reason: &impl ToString) {
        self.producer.failed();
        self.stalls(reason.to_string(), false);
    }

    pub(super) fn refuses(&self, reason: &str) {
        self.producer.refused();
        self.stalls(format!("refused: {reason}"), true);
    }

    fn stalls(&self, reason: String, is_refused: bool) {
        let mut lag = self.lag.lock();
        (lag.failure, lag.is_copying) = (Some(reason), false);
        (lag.is_refused, lag.works_since) = (is_refused, None);
        lag.since.get_or_insert_with(Instant::now);
    }

    /// Records the error of a request that tests the source, or its success.
    pub fn probed(&self, silence: Option<String>) {
        let mut lag = self.lag.lock();
        if silence.is_some() {
            lag.since.get_or_insert_with(Instant::now);
        } else if lag.silence.is_some() && lag.writes == 0 && lag.failure.is_none() {
            lag.since = None;
        }
        lag.silence = silence;
    }
}
