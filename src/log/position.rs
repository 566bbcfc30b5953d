//! The position of a consumer in the log, which decides whether it follows an entry (rule R9).
//!
//! A consumer remembers the number of the last entry it followed, also across restarts. It follows only the tail, and only if the tail's number is
//! higher, so a stale LIST never takes it back. Going back to an older *version* is the work of a newer entry, a pin.
//!
//! A consumer that was pinned by its own program must follow the newest entry it saw, or a later one, as soon as the pin ends. Meanwhile the entry
//! before counts as the last one it followed.

use super::entry::LogEntry;
use crate::identifiers::Sequence;

/// The position of a consumer in the log. A new consumer is at entry 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct LogPosition {
    /// The highest entry that the consumer has read.
    seen: Sequence,
    /// Whether the consumer's own pin, and not that entry, decides its version.
    is_pinned: bool,
}

impl LogPosition {
    /// The position after following entry `sequence`.
    #[must_use]
    pub(crate) fn at(sequence: Sequence) -> Self {
        Self { seen: sequence, is_pinned: false }
    }

    /// The highest entry that the consumer has read.
    #[must_use]
    pub(crate) fn seen(self) -> Sequence {
        self.seen
    }

    /// Whether the consumer's own pin decides its version.
    #[must_use]
    pub(crate) fn is_pinned(self) -> bool {
        self.is_pinned
    }

    /// The last entry that the consumer followed.
    #[must_use]
    pub(crate) fn followed(self) -> Sequence {
        if self.is_pinned { Sequence(self.seen.0.saturating_sub(1)) } else { self.seen }
    }

    /// Tells whether the consumer may follow `tail`.
    #[must_use]
    pub(crate) fn may_follow(self, tail: &LogEntry) -> bool {
        tail.sequence > self.followed()
    }

    /// Records that the consumer followed `tail`. Has no effect if it has read a later entry.
    pub(crate) fn follow(&mut self, tail: &LogEntry) {
        if tail.sequence >= self.seen {
            *self = Self::at(tail.sequence);
        }
    }

    /// Records that the consumer read `tail` and stays at the version of its own pin.
    pub(crate) fn pin(&mut self, tail: &LogEntry) {
        *self = Self { seen: self.seen.max(tail.sequence), is_pinned: true };
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::log::entry::tests::entry;

    fn entry_at(number: u64) -> LogEntry {
        LogEntry { sequence: Sequence(number), ..entry() }
    }

    #[test]
    fn a_consumer_moves_only_forward_in_the_log_r9() {
        let may_follow = |followed| LogPosition::at(Sequence(followed)).may_follow(&entry_at(4));
        assert!(may_follow(0) && may_follow(3));
        assert!(!may_follow(4) && !may_follow(5) && !may_follow(u64::MAX));
    }

    /// After its own pin, a consumer follows the newest entry it saw, but no older one.
    #[test]
    fn a_consumer_continues_from_the_newest_entry_it_saw_after_its_own_pin_r9() {
        let mut position = LogPosition::at(Sequence(7));
        position.pin(&entry_at(7));
        for seen in [7, 9, 8] {
            position.pin(&entry_at(seen));
            let newest = position.seen().0;
            assert!(position.may_follow(&entry_at(newest)) && !position.may_follow(&entry_at(newest - 1)));
        }
        position.follow(&entry_at(8));
        assert!(position.may_follow(&entry_at(9)), "an entry older than the newest one read has no effect");
        position.follow(&entry_at(9));
        assert!(!position.may_follow(&entry_at(9)) && position.may_follow(&entry_at(10)));
    }
}
