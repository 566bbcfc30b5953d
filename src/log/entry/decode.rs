//! Decodes an entry. The bytes are not trusted.

use bytes::Bytes;

use super::check::{check, check_numbers};
use super::{
    EntryKind, Hold, HoldReason, LogEntry, ManifestReference, Plan, Rollout, RolloutState, Signature,
    SnapshotReference, StoredEntry, Target,
};
use crate::environment::time_of;
use crate::generated::log_capnp::{self as schema, entry, staged_entry};
use crate::identifiers::{Attempt, ContentHash, DatasetId, Epoch, Nonce, Sequence, Version};
use crate::log::error::LogError;
use crate::log::signature::Annex;
use crate::small_message::{MessageFault, read_message};
use crate::store::ObjectName;

impl LogEntry {
    /// Decodes the entry with number `sequence`.
    ///
    /// # Errors
    /// [`LogError::Malformed`] or [`LogError::Unsupported`] if `bytes` are not a valid entry with this number.
    pub fn decode(bytes: Bytes, sequence: Sequence) -> Result<StoredEntry, LogError> {
        let object = ObjectName::LogEntry(sequence);
        let mut entry = read(&bytes, sequence).map_err(|fault| match fault {
            Fault::Malformed(MessageFault { field, expected, found }) => {
                LogError::Malformed { object, field, expected, found }
            }
            Fault::Unsupported { field, found } => LogError::Unsupported { object, field, found },
        })?;
        if let Some(annex) = Annex::of(&bytes) {
            entry.signatures = vec![annex.signature()];
        }
        Ok(StoredEntry { entry, bytes })
    }
}

enum Fault {
    Malformed(MessageFault),
    /// A value that a newer release may have written.
    Unsupported {
        field: &'static str,
        found: u64,
    },
}

impl From<MessageFault> for Fault {
    fn from(fault: MessageFault) -> Self {
        Self::Malformed(fault)
    }
}

impl From<capnp::Error> for Fault {
    fn from(error: capnp::Error) -> Self {
        Self::Malformed(MessageFault::new("structure", "a log entry", error.to_string()))
    }
}

fn read(bytes: &[u8], sequence: Sequence) -> Result<LogEntry, Fault> {
    let message = read_message(bytes, LogEntry::LIMIT as usize)?;
    let root = message.get_root::<entry::Reader<'_>>()?;
    let entry = match root.get_format_version() {
        LogEntry::FORMAT_VERSION => read_plain(root, sequence)?,
        LogEntry::STAGED_FORMAT_VERSION => read_staged(message.get_root()?, sequence)?,
        found => return Err(Fault::Unsupported { field: "format version", found: found.into() }),
    };
    check(&entry)?;
    check_numbers(&entry)?;
    Ok(entry)
}

fn read_staged(root: staged_entry::Reader<'_>, sequence: Sequence) -> Result<LogEntry, Fault> {
    Ok(LogEntry {
        policy: root.has_policy().then(|| read_plan(root.get_policy()?)).transpose()?,
        rollout: root.has_rollout().then(|| read_rollout(root.get_rollout()?)).transpose()?,
        ..read_plain(root.get_entry()?, sequence)?
    })
}

fn read_plain(root: entry::Reader<'_>, sequence: Sequence) -> Result<LogEntry, Fault> {
    if root.get_sequence() != sequence.0 {
        let found = root.get_sequence().to_string();
        return Err(MessageFault::new("sequence", format!("{sequence}, as in the name"), found).into());
    }
    let at = time_of(root.get_at_ms());
    Ok(LogEntry {
        dataset: DatasetId(sixteen("dataset", root.get_dataset()?)?),
        sequence,
        nonce: Nonce(sixteen("nonce", root.get_nonce()?)?),
        at: at.ok_or_else(|| MessageFault::new("time", "a valid time", root.get_at_ms().to_string()))?,
        writer: text("writer", root.get_writer()?)?,
        message: text("message", root.get_message()?)?,
        recent: read_recent(root.get_recent()?)?,
        previous: root.has_previous().then(|| read_hash(root.get_previous()?)).transpose()?,
        signatures: root.get_signatures()?.iter().map(read_signature).collect::<Result<_, _>>()?,
        kind: read_kind(root.get_kind())?,
        epoch: Epoch(root.get_epoch()),
        holder: Nonce(sixteen("holder", root.get_holder()?)?),
        latest: root.has_latest().then(|| read_manifest(root.get_latest()?)).transpose()?,
        targets: root.get_targets()?.iter().map(read_target).collect::<Result<_, _>>()?,
        snapshots: read_snapshots(root)?,
        floor: Version(root.get_floor()),
        policy: None,
        rollout: None,
    })
}

fn read_rollout(slot: schema::rollout::Reader<'_>) -> Result<Rollout, Fault> {
    Ok(Rollout {
        number: Sequence(slot.get_number()),
        version: read_manifest(slot.get_version()?)?,
        before: read_manifest(slot.get_before()?)?,
        plan: read_plan(slot.get_plan()?)?,
        reached: slot.get_reached() as usize,
        state: match known("rollout state", slot.get_state())? {
            schema::RolloutState::Running => RolloutState::Running,
            schema::RolloutState::Halted => RolloutState::Halted,
            schema::RolloutState::TakenBack => RolloutState::TakenBack,
            schema::RolloutState::Done => RolloutState::Done,
            schema::RolloutState::Cancelled => RolloutState::Cancelled,
        },
        by: text("by", slot.get_by()?)?,
        why: text("why", slot.get_why()?)?,
        taken_back: slot.get_taken_back(),
        holds_back: slot.get_holds_back(),
    })
}

fn read_plan(slot: schema::plan::Reader<'_>) -> Result<Plan, Fault> {
    let checks = slot.get_checks()?.iter().map(|name| text("check", name?)).collect::<Result<Vec<_>, _>>()?;
    let plan = text("plan", slot.get_stages()?)?.parse().and_then(|plan: Plan| plan.with_checks(checks));
    plan.map_err(|error| MessageFault::new("plan", "a valid plan", format!("that {error}")).into())
}

fn read_kind(kind: Result<schema::Kind, capnp::NotInSchema>) -> Result<EntryKind, Fault> {
    Ok(match known("kind", kind)? {
        schema::Kind::Claim => EntryKind::Claim,
        schema::Kind::Commit => EntryKind::Commit,
        schema::Kind::Snapshot => EntryKind::Snapshot,
        schema::Kind::Pin => EntryKind::Pin,
        schema::Kind::Unpin => EntryKind::Unpin,
        schema::Kind::Floor => EntryKind::Floor,
        schema::Kind::Policy => EntryKind::Policy,
        schema::Kind::Begin => EntryKind::Begin,
        schema::Kind::Advance => EntryKind::Advance,
        schema::Kind::Halt => EntryKind::Halt,
        schema::Kind::Back => EntryKind::Back,
    })
}

fn read_recent(bytes: &[u8]) -> Result<Vec<Nonce>, Fault> {
    let (nonces, rest) = bytes.as_chunks::<16>();
    if rest.is_empty() {
        return Ok(nonces.iter().copied().map(Nonce).collect());
    }
    Err(MessageFault::new("recent", "nonces of 16 bytes each", format!("{} bytes", bytes.len())).into())
}

fn read_signature(slot: schema::signature::Reader<'_>) -> Result<Signature, Fault> {
    Ok(Signature { key: slot.get_key()?.to_vec(), bytes: slot.get_bytes()?.to_vec() })
}

fn read_target(slot: schema::target::Reader<'_>) -> Result<Target, Fault> {
    Ok(Target {
        ring: text("ring", slot.get_ring()?)?,
        manifest: slot.has_manifest().then(|| read_manifest(slot.get_manifest()?)).transpose()?,
        hold: read_hold(slot)?,
    })
}

fn read_hold(slot: schema::target::Reader<'_>) -> Result<Option<Hold>, Fault> {
    let reason = match known("hold", slot.get_hold())? {
        schema::Hold::None => return Ok(None),
        schema::Hold::Pinned => HoldReason::Pinned,
        schema::Hold::HeldBack => HoldReason::HeldBack,
        schema::Hold::RollingOut => HoldReason::RollingOut,
        schema::Hold::Halted => HoldReason::Halted,
        schema::Hold::TakenBack => HoldReason::TakenBack,
    };
    let why = text("why", slot.get_why()?)?.replacen(Hold::STORED_AFTER_ROLLBACK, Hold::AFTER_ROLLBACK, 1);
    Ok(Some(Hold { reason, by: text("by", slot.get_by()?)?, why }))
}

fn read_manifest(slot: schema::manifest::Reader<'_>) -> Result<ManifestReference, Fault> {
    let version = Version(slot.get_version());
    let name = |attempt| ObjectName::Manifest { version, attempt };
    Ok(ManifestReference {
        version,
        attempt: read_attempt(slot.get_name()?, name)?,
        hash: read_hash(slot.get_hash()?)?,
    })
}

fn read_snapshots(root: entry::Reader<'_>) -> Result<Vec<SnapshotReference>, Fault> {
    let snapshots = root.get_snapshots()?;
    if snapshots.len() as usize > LogEntry::SNAPSHOTS {
        let expected = format!("at most {}", LogEntry::SNAPSHOTS);
        return Err(MessageFault::new("snapshots", expected, snapshots.len().to_string()).into());
    }
    snapshots.iter().map(read_snapshot).collect()
}

fn read_snapshot(slot: schema::snapshot::Reader<'_>) -> Result<SnapshotReference, Fault> {
    let version = Version(slot.get_version());
    let name = |attempt| ObjectName::Snapshot { version, attempt };
    Ok(SnapshotReference {
        version,
        attempt: read_attempt(slot.get_name()?, name)?,
        hash: read_hash(slot.get_hash()?)?,
        bytes: slot.get_bytes(),
        begins: slot.get_begins(),
    })
}

/// Reads the attempt from the name of an object. `name` returns the expected name for an attempt.
fn read_attempt(
    found: capnp::text::Reader<'_>,
    name: impl Fn(Attempt) -> ObjectName,
) -> Result<Attempt, Fault> {
    let found = text("name", found)?;
    let attempt = match ObjectName::parse(&found) {
        Some(ObjectName::Manifest { attempt, .. } | ObjectName::Snapshot { attempt, .. }) => Some(attempt),
        _ => None,
    };
    match attempt.filter(|attempt| name(*attempt).to_string() == found) {
        Some(attempt) => Ok(attempt),
        None => Err(MessageFault::new("name", format!("a name such as {}", name(Attempt(0))), found).into()),
    }
}

fn read_hash(slot: schema::hash::Reader<'_>) -> Result<ContentHash, Fault> {
    match known("hash algorithm", slot.get_algorithm())? {
        schema::Algorithm::Xxh3x128 => Ok(ContentHash(sixteen("hash", slot.get_bytes()?)?)),
    }
}

fn known<T>(field: &'static str, value: Result<T, capnp::NotInSchema>) -> Result<T, Fault> {
    value.map_err(|unknown| Fault::Unsupported { field, found: unknown.0.into() })
}

fn sixteen(field: &'static str, bytes: &[u8]) -> Result<[u8; 16], Fault> {
    let found = || MessageFault::new(field, "16 bytes", format!("{} bytes", bytes.len()));
    bytes.try_into().map_err(|_| found().into())
}

fn text(field: &'static str, text: capnp::text::Reader<'_>) -> Result<String, Fault> {
    match text.to_str() {
        Ok(text) => Ok(text.to_owned()),
        Err(error) => Err(MessageFault::new(field, "UTF-8 text", error.to_string()).into()),
    }
}
