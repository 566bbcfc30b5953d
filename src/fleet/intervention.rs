//! Notices when a consumer has followed a pin, an unpin or a take-back, which an operator waits to see.

use crate::identifiers::Version;
use crate::log::{EntryKind, HoldReason, LogEntry, Target};

/// The progress of a consumer after an operator or a controller has stepped in.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(super) struct Intervention {
    /// The consumer has not reached its target since, or its ring is still held.
    is_open: bool,
    /// It has reached that target, and the reporter does not know yet.
    is_followed: bool,
    /// The version of the pin that it has reached, while that pin lasts.
    pinned_at: Option<Version>,
    /// It has reached a new pin, and the reporter does not know yet.
    has_new_pin: bool,
    /// Its ring is pinned at another version than it serves.
    pub(super) lacks_pin: bool,
}

impl Intervention {
    /// Notes that the consumer serves `version` after it has read `entry`, in which it has `target`.
    pub(super) fn observe(&mut self, entry: &LogEntry, target: &Target, version: Version) {
        use HoldReason::{HeldBack, Pinned, TakenBack};
        let is_held =
            target.hold.as_ref().is_some_and(|hold| matches!(hold.reason, Pinned | HeldBack | TakenBack));
        // A hold can be so short that a consumer may see only the last entry.
        self.is_open |= is_held || entry.kind == EntryKind::Unpin;
        if self.is_open && version == target.version() {
            // The end of the hold counts too, even if later versions hide its entry.
            (self.is_open, self.is_followed) = (is_held, true);
        }
        let pinned_at = (target.is_pinned() && version == target.version()).then_some(version);
        self.has_new_pin |= pinned_at.is_some() && pinned_at != self.pinned_at;
        self.pinned_at = pinned_at;
        self.lacks_pin = target.is_pinned() && pinned_at.is_none();
    }

    /// Tells whether the consumer has followed an intervention since the last call, and whether that is a new pin.
    pub(super) fn take(&mut self) -> (bool, bool) {
        (std::mem::take(&mut self.is_followed), std::mem::take(&mut self.has_new_pin))
    }
}
