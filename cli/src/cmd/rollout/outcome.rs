//! Finds the end of a version's rollout in the entries that a controller sees. It may miss entries of other controllers.

use hollowcast::Version;
use hollowcast::identifiers::Sequence;
use hollowcast::internal::log::LogEntry;
use hollowcast::rollout::RolloutState;

use crate::describe::holds::DEFAULT_RING;
use crate::describe::rollouts::holding_rollout;
use crate::exit;

/// Awaits the version that is the newest in the first entry. If it has to wait, a later version may be rolled out in its place.
#[derive(Default)]
pub(super) struct Outcome {
    version: Option<Version>,
    rollout: Option<Sequence>,
}

impl Outcome {
    /// Returns the exit status, or `None` while the version is on its way.
    pub(super) fn after(&mut self, entry: &LogEntry) -> Option<u8> {
        let version = *self.version.get_or_insert(entry.latest_version());
        let rollout = holding_rollout(entry);
        let passed = rollout.map_or(entry.target(DEFAULT_RING).version(), |rollout| rollout.before.version);
        if passed >= version {
            return Some(exit::DONE);
        }
        let Some(rollout) = rollout else { return Some(exit::HELD) };
        let is_replaced = rollout.version.version >= version
            && *self.rollout.get_or_insert(rollout.number) != rollout.number;
        match rollout.state {
            RolloutState::TakenBack => Some(exit::TAKEN_BACK),
            _ if is_replaced && rollout.taken_back > 0 => Some(exit::TAKEN_BACK),
            RolloutState::Running => None,
            _ => Some(exit::HELD),
        }
    }
}
