//! A version that was taken back stays taken back. The judge replays the whole log, where the library searches it.

use hollowcast::Version;
use hollowcast::internal::log::{EntryKind, LogEntry, RolloutState};

use super::Judge;

impl Judge {
    /// Expects that the unpin with this label releases nothing that was taken back.
    pub(crate) fn expect_careful_unpin(&mut self, label: &str) {
        self.careful_unpins.insert(label.to_owned());
    }

    /// Checks the version that a name was resolved to, by a call that began at `position`.
    pub(crate) fn resolved(&mut self, process: &str, position: usize, version: Version) {
        self.trace.count(process, "operator: name resolved");
        let is_kept = self.tail().is_some_and(|tail| version >= tail.floor);
        let states = self.take_backs_of(version);
        let was_allowed = states[position.saturating_sub(self.first)..].contains(&false);
        assert!(was_allowed || !is_kept, "{process} was given version {version}, which was taken back");
    }

    /// Checks an entry that is about to follow the tail `before`.
    pub(super) fn check_take_backs(&self, before: &LogEntry, entry: &LogEntry) {
        let newest = entry.latest_version();
        let is_served = |entry: &LogEntry| entry.target("").version() == newest;
        // A ring may join what a person has given to the others.
        if !self.careful_unpins.contains(&entry.message)
            || is_served(before)
            || before.active_rollout().is_some()
        {
            return;
        }
        let moved = entry.targets.iter().filter(|target| target.version() == newest);
        let mut served: Vec<_> = moved.map(|target| before.target(&target.ring).version()).collect();
        served.retain(|version| *version != newest);
        if served.is_empty() {
            return;
        }
        let is_taken_back = self.take_backs_of(newest).last() == Some(&true);
        assert!(!is_taken_back, "{} releases version {newest}, which was taken back", entry.message);

        let Some(last) = before.rollout.as_ref().filter(|last| last.state == RolloutState::TakenBack) else {
            return;
        };
        let known = |version| self.current(version).unwrap();
        let (new, bad) = (known(newest), known(last.version.version));
        served.extend([last.before.version, before.target("").version()]);
        let is_repeated = (new.form == bad.form && new.content == bad.content && bad.number >= entry.floor.0)
            && served.iter().filter(|it| !it.is_none()).all(|it| known(*it).fingerprint != new.fingerprint);
        assert!(!is_repeated, "{} releases the records of version {} again", entry.message, bad.number);
    }

    /// Tells for each entry of the current log whether `version` counts as taken back after it.
    fn take_backs_of(&self, version: Version) -> Vec<bool> {
        let (mut is_taken_back, mut on_trial) = (false, None);
        let states = self.entries_from(self.first).map(|entry| {
            let own = entry.rollout.as_ref().filter(|rollout| rollout.version.version == version);
            let is_finished = own.is_some_and(|rollout| rollout.state == RolloutState::Done)
                || (entry.kind == EntryKind::Advance && on_trial == Some(version) && own.is_none());
            is_taken_back =
                (is_taken_back && !is_finished) || (entry.kind == EntryKind::Back && own.is_some());
            on_trial = entry.active_rollout().map(|rollout| rollout.version.version);
            is_taken_back
        });
        states.collect()
    }
}
