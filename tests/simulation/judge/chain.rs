//! Checks that the log is a single chain: each entry follows from the one before by the rules of `docs/internals/commit-protocol.md`.

use hollowcast::internal::log::{EntryKind, HoldReason, LogEntry, RolloutState, StoredEntry, Target};
use tokio::time::Instant;

use super::Judge;

/// An entry, and the true time of its creation.
#[derive(Clone)]
pub(super) struct Link {
    stored: StoredEntry,
    at: Instant,
}

impl Judge {
    /// The tail of the current dataset.
    pub(crate) fn tail(&self) -> Option<&LogEntry> {
        self.entries_from(self.first).next_back()
    }

    /// The position of the newest entry.
    pub(crate) fn position(&self) -> usize {
        self.chain.len().saturating_sub(1)
    }

    pub(super) fn entries_from(&self, position: usize) -> impl DoubleEndedIterator<Item = &LogEntry> {
        self.chain[position..].iter().map(|link| &link.stored.entry)
    }

    /// Checks a new object of the log. It counts only if it is the new tail.
    pub(super) fn created(&mut self, stored: StoredEntry) {
        let entry = &stored.entry;
        if self.tail().is_some_and(|tail| entry.sequence <= tail.sequence) {
            return self.trace.count(&entry.writer, "log: create below the tail");
        }
        self.trace.count(&entry.writer, format_args!("log: {:?}", entry.kind));
        self.trace.note(&entry.writer, describe(&stored));
        if let Some(Link { stored: before, .. }) = &self.chain[self.first..].last().cloned() {
            assert!(stored.follows(before), "R1: entry {} does not follow the tail", entry.sequence);
            self.check_owner(&before.entry, entry);
            self.check_wait(&before.entry, entry);
            self.check_rollback(entry);
            self.check_withdrawal(&before.entry, entry);
            check_floor(&before.entry, entry);
            check_pins(&before.entry, entry, self.is_rollback(entry));
            check_rings(&before.entry, entry);
        }
        match entry.kind {
            EntryKind::Commit => self.committed(entry),
            EntryKind::Claim if entry.latest.is_some() => self.trace.count(&entry.writer, "log: takeover"),
            // Only labels are unique. A controller can repeat its own message after a restore.
            _ if entry.message.contains('#') => self.took_effect(&entry.message),
            _ => (),
        }
        self.chain.push(Link { stored, at: Instant::now() });
        self.check_reachable();
    }

    fn check_owner(&self, before: &LogEntry, entry: &LogEntry) {
        let owner = match entry.kind {
            EntryKind::Claim => (before.epoch.0 + 1, entry.nonce),
            _ => (before.epoch.0, before.holder),
        };
        assert!((entry.epoch.0, entry.holder) == owner, "R3: entry {} has a wrong owner", entry.sequence);
        if entry.kind == EntryKind::Commit {
            let claim = self.entries_from(self.first).rfind(|claim| claim.kind == EntryKind::Claim).unwrap();
            assert!(
                entry.writer == claim.writer,
                "R3: {} commits after the claim of {}",
                entry.writer,
                claim.writer
            );
        } else {
            assert!(entry.latest == before.latest, "R1: entry {} changes the newest version", entry.sequence);
        }
    }

    /// Checks that a controller advances only a running rollout whose ring has had the version for its whole wait.
    fn check_wait(&self, before: &LogEntry, entry: &LogEntry) {
        if entry.kind != EntryKind::Advance || !entry.writer.starts_with("controller") {
            return;
        }
        let stage =
            |entry: &LogEntry| entry.active_rollout().map(|rollout| (rollout.number, rollout.reached));
        let reached = self.chain[self.first..].iter().find(|link| stage(&link.stored.entry) == stage(before));
        let (rollout, waited) = (before.rollout.as_ref().unwrap(), reached.unwrap().at.elapsed());
        let is_due = rollout.state == RolloutState::Running && waited >= rollout.stage().wait;
        assert!(is_due, "R11: {} advances after {waited:?}, while {rollout}", entry.writer);
    }
}

fn check_floor(before: &LogEntry, entry: &LogEntry) {
    assert!(entry.floor >= before.floor, "R6: the floor falls");
    let targets = entry.targets.iter().filter_map(|target| target.manifest);
    for needed in targets.chain(entry.active_rollout().map(|rollout| rollout.before)) {
        assert!(
            entry.floor <= needed.version,
            "R6: version {} is needed, but below the floor",
            needed.version
        );
    }
}

fn check_pins(before: &LogEntry, entry: &LogEntry, is_rollback: bool) {
    // A rollback takes over the pin of everyone.
    let others = before.targets.iter().skip(usize::from(is_rollback));
    let changed = others.filter(|target| is_pinned(target) && !entry.targets.contains(target));
    let allowed = usize::from(!is_rollback && matches!(entry.kind, EntryKind::Pin | EntryKind::Unpin));
    assert!(
        changed.count() <= allowed,
        "R8: entry {} ({:?}) moves a pinned ring",
        entry.sequence,
        entry.kind
    );
}

/// Checks that a rollout gives its version to the rings that it has reached and to no others, and takes it back from all.
fn check_rings(before: &LogEntry, entry: &LogEntry) {
    let Some(rollout) = &entry.rollout else { return };
    for target in entry.targets.iter().filter(|target| !is_pinned(target)) {
        let mut stages = rollout.plan.stages()[..=rollout.reached].iter();
        let is_reached = stages.any(|stage| stage.ring == target.ring || stage.ring.is_empty());
        let is_back = target.manifest == Some(rollout.before);
        let is_right = match entry.kind {
            EntryKind::Back => is_back,
            _ if !rollout.is_active() => true,
            _ if is_reached => target.manifest == Some(rollout.version),
            _ => is_back || target.manifest == before.target(&target.ring).manifest,
        };
        assert!(is_right, "R8: ring {:?} has version {}, while {rollout}", target.ring, target.version());
    }
}

fn is_pinned(target: &Target) -> bool {
    target.hold.as_ref().is_some_and(|hold| hold.reason == HoldReason::Pinned)
}

/// Describes an entry for the trace. Its hash covers the bytes of all entries and versions before it.
fn describe(stored: &StoredEntry) -> String {
    let LogEntry { sequence, floor, targets, rollout, .. } = &stored.entry;
    let targets: Vec<_> = targets.iter().map(|target| (&target.ring, target.version().0)).collect();
    let rollout = rollout.as_ref().map_or_else(|| "no rollout".to_owned(), ToString::to_string);
    let (newest, hash) = (stored.entry.latest_version(), stored.hash());
    format!("entry {sequence}: newest {newest}, floor {floor}, targets {targets:?}, {rollout}, hash {hash}")
}
