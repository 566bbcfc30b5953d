//! After a person sends consumers back, a person names the version that goes forward (keeps R8, semantics 21).

use super::{Operation, Unpin, check_kept};
use crate::identifiers::{Nonce, Version};
use crate::log::entry::rollout::EntryHolds;
use crate::log::entry::{Hold, HoldReason, LogEntry};
use crate::log::error::{LogError, RolloutError};
use crate::log::ring::EVERYONE;

/// An [`Unpin`] that is refused if it could release withdrawn data which nobody has declared good.
#[derive(Clone, Debug)]
pub struct Release {
    /// The unpin.
    pub unpin: Unpin,
    /// The version that a person has declared good.
    pub good: Option<Version>,
    /// Without it, the hold counts as new and the records as different.
    pub history: Option<HoldHistory>,
}

/// What a tail does not show about its holds.
#[derive(Clone, Debug)]
pub struct HoldHistory {
    /// The tail.
    pub tail: LogEntry,
    /// The version that was the newest when everyone got the present hold, or a later one.
    pub began_by: Version,
    /// Whether the newest version has the records that the ring serves.
    pub has_same_records: bool,
    /// A version that may bring withdrawn data back, whenever the hold began.
    pub suspect: Option<Suspect>,
}

/// A version that an unpin releases only if it names this version or a later one. It may not exist yet.
#[derive(Clone, Debug)]
pub struct Suspect {
    /// The version.
    pub version: Version,
    /// Why it is suspect, for people.
    pub reason: String,
}

impl HoldHistory {
    /// Whether `tail` has the same holds, which only claims and commits have followed.
    fn applies_to(&self, tail: &LogEntry) -> bool {
        self.tail.interventions() == tail.interventions()
            && self.tail.target(EVERYONE) == tail.target(EVERYONE)
    }
}

impl Operation for Release {
    fn apply(&self, tail: Option<&LogEntry>, nonce: Nonce) -> Result<Option<LogEntry>, LogError> {
        let next = self.unpin.apply(tail, nonce)?;
        if let Some((tail, next)) = tail.zip(next.as_ref()) {
            self.good.map_or(Ok(()), |good| check_kept(good, tail))?;
            if releases_newest(&self.unpin.ring, tail, next) {
                self.check(tail)?;
            }
            // Even if no version waits yet, the source may still have what the rollback has withdrawn.
            let (served, newest) = (tail.target(EVERYONE).version(), tail.latest_version());
            if self.unpin.ring == EVERYONE && tail.is_held_by_rollback() && self.good < Some(served) {
                let reason = "a rollback holds all later versions".to_owned();
                return Err(
                    RolloutError::Unconfirmed { ring: EVERYONE.to_owned(), served, newest, reason }.into()
                );
            }
        }
        Ok(next)
    }
}

impl Release {
    fn check(&self, tail: &LogEntry) -> Result<(), RolloutError> {
        let (ring, newest) = (&self.unpin.ring, tail.latest_version());
        let history = self.history.as_ref().filter(|history| history.applies_to(tail));
        let oldest = history.filter(|_| !is_review(tail)).map_or(newest, |history| history.began_by);
        // Nobody has checked the later versions by naming the restored one.
        let oldest = if tail.is_held_by_rollback() {
            oldest.max(tail.target(EVERYONE).version().next())
        } else {
            oldest
        };
        let is_unnamed = |suspect: &&Suspect| suspect.version <= newest && self.good < Some(suspect.version);
        let suspect = history.and_then(|history| history.suspect.as_ref()).filter(is_unnamed);
        let reason = match (self.good, suspect) {
            (Some(good), _) if good < oldest => {
                format!("the hold also concerns versions after version {good}")
            }
            (Some(_), Some(suspect)) => suspect.reason.clone(),
            (Some(_), None) => return Ok(()),
            _ if history.is_some_and(|it| it.has_same_records && it.tail.latest == tail.latest) => {
                return Ok(());
            }
            (None, None) if ring == EVERYONE && withdraws_nothing(tail, oldest) => return Ok(()),
            _ => format!("nobody has declared version {newest} good"),
        };
        let (ring, served) = (ring.clone(), tail.target(ring).version());
        Err(RolloutError::Unconfirmed { ring, served, newest, reason })
    }
}

/// Tells whether a version waits because its producer has held it back.
fn is_review(tail: &LogEntry) -> bool {
    let is_review = |hold: &Hold| hold.reason == HoldReason::HeldBack && hold.is_chosen();
    tail.target(EVERYONE).hold.as_ref().is_some_and(is_review)
        || tail.active_rollout().is_some_and(|rollout| rollout.holds_back)
}

/// Tells whether everyone is held by a freeze of the newest version, by the review of a single version, or by a
/// rollout that follows no abort.
fn withdraws_nothing(tail: &LogEntry, began_by: Version) -> bool {
    let everyone = tail.target(EVERYONE);
    match tail.active_rollout() {
        Some(rollout) => !rollout.holds_back && rollout.taken_back == 0,
        None if everyone.is_pinned() => everyone.version() == began_by,
        None => is_review(tail) && everyone.version().next() == tail.latest_version(),
    }
}

/// Tells whether an unpin of `ring` moves consumers to the newest version, or begins its rollout. A ring that only
/// joins the others gets what was decided for them.
fn releases_newest(ring: &str, before: &LogEntry, after: &LogEntry) -> bool {
    let has_newest = |entry: &LogEntry, ring: &str| entry.target(ring).manifest == entry.latest;
    let goes_alone =
        has_newest(after, ring) && !has_newest(after, EVERYONE) && after.active_rollout().is_none();
    !has_newest(before, ring) && (ring == EVERYONE || goes_alone)
}
