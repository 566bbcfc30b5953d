//! Decides when a feed copies its source although it could follow the changes.

use std::time::{Duration, SystemTime};

use hollowcast::environment::Backoff;
use hollowcast::internal::format::Tags;
use tokio::time::{Instant, sleep_until};

use super::refusal;

/// The tag with the time of the last copy, which a restart therefore does not postpone.
const COPIED_TAG: &str = "hollowcast.copied_at";
/// The longest time for which a copy that failed postpones the next routine one.
const ROUTINE_RETRY: Duration = Duration::from_secs(3600);
/// After a refused copy, the source rests this many times as long as the copy took.
const REST_PER_WORK: u32 = 5;
const LONGEST_REST: Duration = Duration::from_secs(600);

/// The reason for a copy.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Occasion {
    /// There are no changes that lead to the content of the source.
    Needed,
    /// The last copy is old.
    Routine,
    /// The same, and the newest version has the very position of the copy.
    Comparison,
    /// A change is invalid. The source may have overwritten it since.
    Repair,
}

/// The times of the next copies.
pub(super) struct Copies {
    every: Option<Duration>,
    routine_after: Instant,
    retry_after: Instant,
    /// The end of the pause after a copy that has failed.
    rests_until: Instant,
    pauses: Backoff,
}

impl Copies {
    pub(super) fn new(every: Option<Duration>) -> Self {
        let now = Instant::now();
        Self { every, routine_after: now, retry_after: now, rests_until: now, pauses: refusal::pauses() }
    }

    /// Returns the reason to interrupt the changes after the version with `tags`, if there is one.
    pub(super) fn due(&self, tags: &Tags, has_invalid_change: bool) -> Option<Occasion> {
        let now = Instant::now();
        if has_invalid_change && now >= self.retry_after {
            return Some(Occasion::Repair);
        }
        let every = self.every.filter(|_| now >= self.routine_after)?;
        age(tags).is_none_or(|age| age >= every).then_some(Occasion::Routine)
    }

    /// Notes in the tags of a copy that it begins now.
    pub(super) fn stamp(&self, tags: &mut Tags) {
        let now = || humantime::format_rfc3339_seconds(SystemTime::now()).to_string();
        tags.extend(self.every.map(|_| (COPIED_TAG.to_owned(), now())));
    }

    /// Hands the time of the last copy on to the next version.
    pub(super) fn carry_stamp(parent: &Tags, tags: &mut Tags) {
        tags.extend(parent.get(COPIED_TAG).map(|time| (COPIED_TAG.to_owned(), time.clone())));
    }

    /// A copy has ended. Routine copies that fail, or take longer than their period, must leave time for the changes.
    pub(super) fn ended(&mut self, is_published: bool) {
        self.routine_after = Instant::now() + self.every.unwrap_or_default().min(ROUTINE_RETRY);
        if is_published {
            self.pauses = refusal::pauses();
        }
    }

    /// A copy has failed. Each attempt may read the whole source, so the pauses grow longer than those after other errors.
    pub(super) fn failed(&mut self) {
        self.rests_until = Instant::now() + self.pauses.next().unwrap_or_default();
    }

    pub(super) async fn rested(&self) {
        sleep_until(self.rests_until).await;
    }

    /// A copy was refused after this time. Returns when the next one may begin.
    pub(super) fn refused(&mut self, took: Duration) -> Instant {
        let pause = self.pauses.next().unwrap_or_default().max(took * REST_PER_WORK).min(LONGEST_REST);
        self.postpone_repair(Instant::now() + pause)
    }

    /// Lets no repair begin before `time`. Returns when one may begin.
    pub(super) fn postpone_repair(&mut self, time: Instant) -> Instant {
        self.retry_after = self.retry_after.max(time);
        self.retry_after
    }
}

/// Returns the distance to the time of the last copy, which a wrong clock may have put into the future.
fn age(tags: &Tags) -> Option<Duration> {
    let copied = humantime::parse_rfc3339(tags.get(COPIED_TAG)?).ok()?;
    Some(copied.elapsed().unwrap_or_else(|ahead| ahead.duration()))
}
