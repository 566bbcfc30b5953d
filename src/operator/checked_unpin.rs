//! An unpin that gives consumers the newest version only after a look at its history (keeps semantics 21).

use super::{Operator, OperatorOutcome};
use crate::advice::{Advice, Message};
use crate::error::{Error, Result};
use crate::identifiers::{Nonce, Version};
use crate::loader::{Chain, RolloutHistory, TakenBack};
use crate::log::{LogEntry, LogError, Operation, RolloutError, Staging, Unpin};

/// The most times that an unpin checks the newest version, because the log has changed meanwhile.
const CHECKS: u32 = 64;

impl Operator {
    pub(super) async fn unpin_unless_taken_back(
        &mut self,
        chain: &Chain,
        unpin: Unpin,
    ) -> Result<OperatorOutcome> {
        let mut history = RolloutHistory::new(chain);
        let mut operation = CheckedUnpin { unpin, check: None };
        for _ in 0..CHECKS {
            let appended = self.log.append(&operation).await;
            let appended = appended.map_err(|error| self.with_served_version(error))?;
            let (is_new, tail) = (appended.entry.is_some(), appended.tail);
            if is_new || !operation.needs_check(&tail) {
                self.announcer.tell(self.log.tail()).await;
                return Ok(OperatorOutcome { is_new, entry: tail });
            }
            history.follow(&tail);
            self.check_newest(&mut history, &operation.unpin, &tail).await?;
            operation.check = Some(Check { tail, covers_later_versions: !history.has_take_backs });
        }
        Err(LogError::Contention { rounds: CHECKS }.into())
    }

    /// Fails if `unpin` would bring consumers what was taken back.
    async fn check_newest(&self, history: &mut RolloutHistory, unpin: &Unpin, tail: &LogEntry) -> Result<()> {
        let Some(found) = history.taken_back(tail.latest_version()).await? else {
            // Without the pin, the take-back would hold such a version too.
            if unpin.staging == Staging::ByPolicy
                && let Some(bad) = history.taken_back_before_newest().await?
            {
                return Err(refusal_of_waiting(bad, &unpin.ring, tail));
            }
            return Ok(());
        };
        let has_records = match (tail.target(&unpin.ring).manifest, tail.latest) {
            (Some(served), Some(newest)) => history.have_equal_records(served, newest).await?,
            _ => false,
        };
        match has_records {
            // A person has pinned these records by their number, and was warned.
            true if found.original != found.version => {}
            // A rollback has found that the newest version has the right records already.
            true if unpin.only.is_some() => (self.warn)(&found.to_string()),
            _ => return Err(refusal_of_unpin(found, &unpin.ring, tail)),
        }
        Ok(())
    }

    /// Adds the version that consumers have to the error that a take-back holds them.
    fn with_served_version(&mut self, error: LogError) -> Error {
        let rollout = self.log.tail().known().and_then(|tail| tail.entry.rollout.as_ref());
        let (LogError::Rollout(RolloutError::TakenBack(_)), Some(rollout)) = (&error, rollout) else {
            return error.into();
        };
        let served = Message::new(format!("consumers stay at version {}: ", rollout.before.version));
        let message = served + Message::of(&error);
        Error::from(error).with_message(message)
    }
}

pub(super) fn refusal_of_unpin(found: TakenBack, ring: &str, tail: &LogEntry) -> Error {
    found.refusal(advice_after_refusal(ring, tail))
}

fn refusal_of_waiting(bad: Version, ring: &str, tail: &LogEntry) -> Error {
    let facts = format!(
        "version {} was already waiting when version {bad} was aborted, so it may give consumers the same bad records; ",
        tail.latest_version()
    );
    Error::from(LogError::from(RolloutError::TakenBack(bad)))
        .with_message(Message::new(facts) + advice_after_refusal(ring, tail))
}

fn advice_after_refusal(ring: &str, tail: &LogEntry) -> Message {
    let (served, newest) = (tail.target(ring).version(), tail.latest_version());
    let advice = Message::new(format!(
        "they stay at version {served} until you publish correct records and unpin again; to give them version \
         {newest} anyway, "
    ));
    match ring {
        "" => advice + Advice::UnpinNow,
        ring => advice + Advice::PinRing { ring: ring.to_owned(), version: newest },
    }
}

/// Applies an [`Unpin`], unless it would release a version that was not checked. It then changes nothing, and the
/// caller checks the new tail.
struct CheckedUnpin {
    unpin: Unpin,
    check: Option<Check>,
}

/// The newest version of a tail may be released.
struct Check {
    tail: LogEntry,
    /// Whether versions that are published later may be released too, because no rollout was taken back.
    covers_later_versions: bool,
}

impl CheckedUnpin {
    /// Tells whether the operation has left `tail` alone only because it is not checked.
    fn needs_check(&self, tail: &LogEntry) -> bool {
        let next = self.unpin.apply(Some(tail), Nonce::default());
        next.is_ok_and(|next| next.is_some_and(|next| self.is_unchecked(tail, &next)))
    }

    fn is_unchecked(&self, tail: &LogEntry, next: &LogEntry) -> bool {
        let is_checked = self.check.as_ref().is_some_and(|check| {
            check.tail.interventions() == tail.interventions()
                && (check.covers_later_versions || check.tail.latest == tail.latest)
        });
        !is_checked && releases_newest(&self.unpin.ring, tail, next)
    }
}

impl Operation for CheckedUnpin {
    fn apply(&self, tail: Option<&LogEntry>, nonce: Nonce) -> Result<Option<LogEntry>, LogError> {
        let next = self.unpin.apply(tail, nonce)?;
        Ok(next.filter(|next| tail.is_none_or(|tail| !self.is_unchecked(tail, next))))
    }
}

/// Tells whether an unpin of `ring` moves consumers to the newest version, or begins its rollout. A ring that only
/// joins the others gets what was decided for them.
pub(super) fn releases_newest(ring: &str, before: &LogEntry, after: &LogEntry) -> bool {
    let has_newest = |entry: &LogEntry, ring: &str| entry.target(ring).manifest == entry.latest;
    let goes_alone = has_newest(after, ring) && !has_newest(after, "") && after.active_rollout().is_none();
    !has_newest(before, ring) && (ring.is_empty() || goes_alone)
}
