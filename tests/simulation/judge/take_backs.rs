//! A version that was taken back or withdrawn stays away. The judge replays the whole log, where the library searches
//! it.

use hollowcast::Version;
use hollowcast::internal::log::{EntryKind, LogEntry, RolloutState, Target};

use super::Judge;

impl Judge {
    /// Expects that the unpin with this label, which names no version, releases nothing that was withdrawn.
    pub(crate) fn expect_bare_unpin(&mut self, label: &str) {
        self.bare_unpins.insert(label.to_owned());
    }

    /// Checks the version that a name was resolved to, by a call that began at `position`.
    pub(crate) fn resolved(&mut self, process: &str, position: usize, version: Version) {
        self.trace.count(process, "operator: name resolved");
        let is_kept = self.tail().is_some_and(|tail| version >= tail.floor);
        let states = self.take_backs_of(version);
        let was_allowed = states[position.saturating_sub(self.first)..].contains(&false);
        assert!(was_allowed || !is_kept, "{process} was given version {version}, which was taken back");
    }

    /// Checks that no version after a rollback reaches a ring until a person steps in. It looks at no hold.
    pub(super) fn check_rollback(&mut self, entry: &LogEntry) {
        let is_rollback = match entry.kind {
            EntryKind::Commit => self.manifest_of(entry.latest.unwrap()).restores.is_some(),
            // A producer pins only in a rollback that publishes nothing.
            EntryKind::Pin => self
                .entries_from(0)
                .any(|claim| claim.kind == EntryKind::Claim && claim.writer == entry.writer),
            _ => false,
        };
        if is_rollback {
            return self.rollbacks.push(entry.nonce);
        }
        let is_by_person =
            |it: &LogEntry| matches!(it.kind, EntryKind::Pin | EntryKind::Unpin | EntryKind::Begin);
        let last = self.entries_from(self.first).rfind(|it| self.is_rollback(it) || is_by_person(it));
        let rollback = last.filter(|last| self.is_rollback(last) && !is_by_person(entry));
        let Some(restored) = rollback.map(LogEntry::latest_version) else { return };
        self.trace.count(&entry.writer, format_args!("log: {:?} after a rollback", entry.kind));
        for version in entry.targets.iter().map(Target::version) {
            assert!(
                version <= restored,
                "entry {} releases version {version} after a rollback",
                entry.sequence
            );
        }
    }

    pub(super) fn is_rollback(&self, entry: &LogEntry) -> bool {
        self.rollbacks.contains(&entry.nonce)
    }

    /// Checks that only a person gives a later version to consumers that a person has sent back.
    pub(super) fn check_withdrawal(&mut self, before: &LogEntry, entry: &LogEntry) {
        if !self.is_withdrawn() {
            return;
        }
        self.trace.count(&entry.writer, format_args!("log: {:?} during a withdrawal", entry.kind));
        let is_named = match entry.kind {
            EntryKind::Pin | EntryKind::Begin => true,
            EntryKind::Unpin => !self.bare_unpins.contains(&entry.message),
            _ => self.is_rollback(entry),
        };
        let content = |version| self.current(version).map(|known| known.fingerprint);
        for target in entry.targets.iter().filter(|_| !is_named) {
            let (old, new) = (before.target(&target.ring), target.version());
            // A ring may have been released on its own, or may join what a person has given to the others.
            let stays_away = old.hold.is_none()
                || new <= old.version().max(before.target("").version())
                || content(new) == content(old.version());
            assert!(stays_away, "entry {} releases version {new} after a withdrawal", entry.sequence);
        }
    }

    /// Tells whether a person's pin or abort has kept everyone from a version that was the newest then, or a
    /// rollback has moved them, and no unpin has followed.
    fn is_withdrawn(&self) -> bool {
        let mut earlier = None;
        self.entries_from(self.first).fold(false, |was_withdrawn, entry| {
            let everyone = entry.target("");
            let is_changed = earlier.replace(everyone) != Some(everyone);
            match entry.kind {
                _ if self.is_rollback(entry) => was_withdrawn || everyone.manifest == entry.latest,
                EntryKind::Pin if is_changed => was_withdrawn || everyone.manifest != entry.latest,
                EntryKind::Back if !entry.writer.starts_with("controller") => true,
                _ => was_withdrawn && !is_changed,
            }
        })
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
