//! Encodes an entry.

use bytes::Bytes;
use capnp::message::{Builder, HeapAllocator};
use capnp::serialize::write_message_to_words;

use super::check::check;
use super::{
    EntryKind, Hold, HoldReason, LogEntry, ManifestReference, Plan, Rollout, RolloutState, StoredEntry,
};
use crate::environment::milliseconds;
use crate::generated::log_capnp::{self as schema, entry, staged_entry};
use crate::identifiers::ContentHash;
use crate::log::error::LogError;

impl LogEntry {
    /// Encodes the entry. Equal entries have equal bytes.
    ///
    /// # Errors
    /// [`LogError::TooLarge`] or [`LogError::TooManySnapshots`], mostly because of too many rings.
    ///
    /// # Panics
    /// If the entry violates a rule of the format.
    pub fn encode(self) -> Result<StoredEntry, LogError> {
        let (found, limit) = (self.snapshots.len(), Self::SNAPSHOTS);
        if found > limit {
            return Err(LogError::TooManySnapshots { object: self.name(), found, limit });
        }
        if let Err(fault) = check(&self) {
            panic!("{} is not valid: {fault:?}", self.name());
        }
        let bytes = write(&self);
        let (found, limit) = (bytes.len() as u64, Self::LIMIT);
        if found > limit {
            return Err(LogError::TooLarge { object: self.name(), found, limit });
        }
        Ok(StoredEntry { entry: self, bytes: Bytes::from(bytes) })
    }
}

fn write(entry: &LogEntry) -> Vec<u8> {
    // The first segment has room for any valid entry, so that equal entries have equal bytes.
    let allocator = HeapAllocator::new().first_segment_words((LogEntry::LIMIT / 8) as u32);
    let mut message = Builder::new(allocator);
    let is_staged = entry.policy.is_some()
        || entry.rollout.is_some()
        || matches!(entry.kind, EntryKind::Policy | EntryKind::Begin);
    let mut root = if is_staged { write_staging(message.init_root(), entry) } else { message.init_root() };
    write_identity(root.reborrow(), entry);
    write_state(root, entry);
    write_message_to_words(&message)
}

/// Writes the additions of format 2. Returns the room for the rest of the entry.
fn write_staging<'a>(mut root: staged_entry::Builder<'a>, entry: &LogEntry) -> entry::Builder<'a> {
    root.set_format_version(LogEntry::STAGED_FORMAT_VERSION);
    if let Some(policy) = &entry.policy {
        write_plan(root.reborrow().init_policy(), policy);
    }
    if let Some(rollout) = &entry.rollout {
        write_rollout(root.reborrow().init_rollout(), rollout);
    }
    root.init_entry()
}

fn write_rollout(mut slot: schema::rollout::Builder<'_>, rollout: &Rollout) {
    slot.set_number(rollout.number.0);
    write_manifest(slot.reborrow().init_version(), &rollout.version);
    write_manifest(slot.reborrow().init_before(), &rollout.before);
    write_plan(slot.reborrow().init_plan(), &rollout.plan);
    slot.set_reached(rollout.reached as u32);
    slot.set_state(match rollout.state {
        RolloutState::Running => schema::RolloutState::Running,
        RolloutState::Halted => schema::RolloutState::Halted,
        RolloutState::TakenBack => schema::RolloutState::TakenBack,
        RolloutState::Done => schema::RolloutState::Done,
        RolloutState::Cancelled => schema::RolloutState::Cancelled,
    });
    slot.set_by(&rollout.by);
    slot.set_why(&rollout.why);
    slot.set_taken_back(rollout.taken_back);
    slot.set_holds_back(rollout.holds_back);
}

fn write_plan(mut slot: schema::plan::Builder<'_>, plan: &Plan) {
    slot.set_stages(plan.to_string());
    let mut checks = slot.init_checks(plan.checks().len() as u32);
    for (at, check) in (0..).zip(plan.checks()) {
        checks.set(at, check);
    }
}

fn write_identity(mut root: entry::Builder<'_>, entry: &LogEntry) {
    root.set_format_version(LogEntry::FORMAT_VERSION);
    root.set_dataset(&entry.dataset.0);
    root.set_sequence(entry.sequence.0);
    root.set_nonce(&entry.nonce.0);
    root.set_at_ms(milliseconds(entry.at));
    root.set_writer(&entry.writer);
    if !entry.message.is_empty() {
        root.set_message(&entry.message);
    }
    root.set_recent(&entry.recent.iter().flat_map(|nonce| nonce.0).collect::<Vec<_>>());
    if let Some(previous) = entry.previous {
        write_hash(root.reborrow().init_previous(), previous);
    }
    if !entry.signatures.is_empty() {
        let mut signatures = root.init_signatures(entry.signatures.len() as u32);
        for (at, signature) in (0..).zip(&entry.signatures) {
            let mut slot = signatures.reborrow().get(at);
            slot.set_key(&signature.key);
            slot.set_bytes(&signature.bytes);
        }
    }
}

fn write_state(mut root: entry::Builder<'_>, entry: &LogEntry) {
    root.set_kind(match entry.kind {
        EntryKind::Claim => schema::Kind::Claim,
        EntryKind::Commit => schema::Kind::Commit,
        EntryKind::Snapshot => schema::Kind::Snapshot,
        EntryKind::Pin => schema::Kind::Pin,
        EntryKind::Unpin => schema::Kind::Unpin,
        EntryKind::Floor => schema::Kind::Floor,
        EntryKind::Policy => schema::Kind::Policy,
        EntryKind::Begin => schema::Kind::Begin,
        EntryKind::Advance => schema::Kind::Advance,
        EntryKind::Halt => schema::Kind::Halt,
        EntryKind::Back => schema::Kind::Back,
    });
    root.set_epoch(entry.epoch.0);
    root.set_holder(&entry.holder.0);
    root.set_floor(entry.floor.0);
    if let Some(latest) = &entry.latest {
        write_manifest(root.reborrow().init_latest(), latest);
    }
    write_targets(root.reborrow(), entry);
    write_snapshots(root, entry);
}

fn write_targets(root: entry::Builder<'_>, entry: &LogEntry) {
    let mut targets = root.init_targets(entry.targets.len() as u32);
    for (at, target) in (0..).zip(&entry.targets) {
        let mut slot = targets.reborrow().get(at);
        slot.set_ring(&target.ring);
        if let Some(manifest) = &target.manifest {
            write_manifest(slot.reborrow().init_manifest(), manifest);
        }
        if let Some(hold) = &target.hold {
            write_hold(slot, hold);
        }
    }
}

fn write_hold(mut slot: schema::target::Builder<'_>, hold: &Hold) {
    slot.set_hold(match hold.reason {
        HoldReason::Pinned => schema::Hold::Pinned,
        HoldReason::HeldBack => schema::Hold::HeldBack,
        HoldReason::RollingOut => schema::Hold::RollingOut,
        HoldReason::Halted => schema::Hold::Halted,
        HoldReason::TakenBack => schema::Hold::TakenBack,
    });
    slot.set_by(&hold.by);
    slot.set_why(hold.why.replacen(Hold::AFTER_ROLLBACK, Hold::STORED_AFTER_ROLLBACK, 1));
}

fn write_snapshots(root: entry::Builder<'_>, entry: &LogEntry) {
    let mut snapshots = root.init_snapshots(entry.snapshots.len() as u32);
    for (at, snapshot) in (0..).zip(&entry.snapshots) {
        let mut slot = snapshots.reborrow().get(at);
        slot.set_version(snapshot.version.0);
        slot.set_name(snapshot.name().to_string());
        write_hash(slot.reborrow().init_hash(), snapshot.hash);
        slot.set_bytes(snapshot.bytes);
        slot.set_begins(snapshot.begins);
    }
}

fn write_manifest(mut slot: schema::manifest::Builder<'_>, manifest: &ManifestReference) {
    slot.set_version(manifest.version.0);
    slot.set_name(manifest.name().to_string());
    write_hash(slot.init_hash(), manifest.hash);
}

fn write_hash(mut slot: schema::hash::Builder<'_>, hash: ContentHash) {
    slot.set_algorithm(schema::Algorithm::Xxh3x128);
    slot.set_bytes(&hash.0);
}
