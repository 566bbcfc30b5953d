//! Finds the objects that may be deleted.

use std::collections::HashMap;

use bytes::Bytes;
use futures::{StreamExt, TryFutureExt, TryStreamExt, stream};

use super::remnants::Remnants;
use super::scope::Scope;
use crate::error::Result;
use crate::identifiers::{Attempt, Sequence, Version};
use crate::loader::Chain;
use crate::log::liveness::tail_if_owned;
use crate::log::{LogEntry, Refusal, idle};
use crate::store::objects::DatasetObjects;
use crate::store::{Dataset, ListedObject, ObjectKind, ObjectName, REQUESTS};

/// Returns the objects that may be deleted after the log entry `tail`, in ascending order of versions, with log entries last.
pub(super) async fn find(dataset: &Dataset, tail: &LogEntry, scope: Scope) -> Result<Vec<ListedObject>> {
    let chain = Chain::at(dataset, LogEntry { floor: scope.oldest(tail.floor), ..tail.clone() });
    let listed = scope.list(dataset, tail.floor).err_into();
    let refusals = Refusal::obsolete(dataset, tail.floor).err_into();
    let (staged, entries) = (abandoned(dataset), obsolete_entries(dataset, tail));
    let ((links, lost), mut objects, refusals, staged, entries) =
        futures::try_join!(chain.readable_links(), listed, refusals, staged, entries)?;
    if let Some(error) = lost {
        tracing::warn!(%error, "a manifest cannot be read; failed attempts at older versions are deleted later, with these versions");
    }
    let remnants = Remnants::at(tail.floor, &chain, &links).await?;
    let chain = links.into_iter().map(|link| (link.version, link.attempt)).collect();
    let orphans = orphaned_snapshots(&objects, tail);
    objects.retain(|ListedObject { name, .. }| {
        is_obsolete(name, tail, &chain) || remnants.contains(name) || orphans.contains(name)
    });
    objects.sort_unstable_by_key(|object| (attempt_of(&object.name), object.name));
    objects.dedup_by_key(|object| object.name);
    objects.extend(refusals);
    objects.extend(Box::pin(old_assessment(dataset, tail)).await?);
    objects.extend(staged);
    objects.extend(entries);
    Ok(objects)
}

/// Returns the version and the attempt that an object belongs to.
pub(crate) fn attempt_of(name: &ObjectName) -> Option<(Version, Attempt)> {
    match *name {
        ObjectName::Manifest { version, attempt }
        | ObjectName::Snapshot { version, attempt }
        | ObjectName::Delta { to: version, attempt, .. }
        | ObjectName::ReverseDelta { from: version, attempt, .. } => Some((version, attempt)),
        ObjectName::LogEntry(_)
        | ObjectName::AnnouncedHint
        | ObjectName::HeartbeatHint
        | ObjectName::ControllerHint
        | ObjectName::Refusal { .. }
        | ObjectName::Report(_)
        | ObjectName::FleetTime
        | ObjectName::Probe(_)
        | ObjectName::Staged { .. } => None,
    }
}

/// Tells whether an object is below the floor, or belongs to an attempt that can no longer be committed because `chain` has another one (keeps R7).
fn is_obsolete(name: &ObjectName, tail: &LogEntry, chain: &HashMap<Version, Attempt>) -> bool {
    let Some((version, attempt)) = attempt_of(name) else { return false };
    // A snapshot of another attempt may be about to be added to the log.
    let is_snapshot = matches!(name, ObjectName::Snapshot { .. });
    let is_failed = !is_snapshot && chain.get(&version).is_some_and(|known| *known != attempt);
    version < tail.floor || is_failed
}

/// Returns the snapshots of other attempts at the floor. A failed publication has built them from a deleted version.
///
/// The log accepts none of them while the store has the snapshot that it names (keeps R7).
fn orphaned_snapshots(listed: &[ListedObject], tail: &LogEntry) -> Vec<ObjectName> {
    let names = listed.iter().map(|object| object.name);
    let (named, others): (Vec<_>, Vec<_>) = names
        .filter(|name| matches!(name, ObjectName::Snapshot { version, .. } if *version == tail.floor))
        .partition(|name| tail.snapshots.iter().any(|snapshot| snapshot.name() == *name));
    if named.is_empty() { Vec::new() } else { others }
}

/// Returns the assessment of a rollout that began at a deleted version. The objections in it can quote records.
async fn old_assessment(dataset: &Dataset, tail: &LogEntry) -> Result<Option<ListedObject>> {
    if tail.rollout.as_ref().is_none_or(|rollout| rollout.before.version >= tail.floor) {
        return Ok(None);
    }
    let hints = dataset.list(ObjectKind::Hints, None).await?;
    Ok(hints.into_iter().find(|hint| hint.name == ObjectName::ControllerHint))
}

/// Returns the staged objects that no live driver waits for. No version refers to them, so a wrong guess costs only a build.
async fn abandoned(dataset: &Dataset) -> Result<Vec<ListedObject>> {
    let mut staged = dataset.list(ObjectKind::Staging, None).await?;
    // The log is read after the LIST, so it has the claims of all these drivers.
    if !staged.is_empty()
        && let Some(tail) = Box::pin(tail_if_owned(dataset)).await?
    {
        let awaited = (tail.latest_version().next(), tail.epoch);
        staged.retain(|object| {
            !matches!(object.name, ObjectName::Staged { version, epoch, .. } if (version, epoch) == awaited)
        });
    }
    staged.sort_unstable_by_key(|object| object.name);
    Ok(staged)
}

/// Returns the log entries before `tail` whose newest version is below the floor, and [idle claims](idle) if there are many.
pub(crate) async fn obsolete_entries(dataset: &Dataset, tail: &LogEntry) -> Result<Vec<ListedObject>> {
    // Each kept version has an entry after the obsolete ones. Few claims cannot be a third of all entries.
    let kept = tail.latest_version().0.saturating_sub(tail.floor.0);
    let mut listed = match tail.epoch.0 / 2 < kept {
        true => {
            dataset.list_until(&ObjectName::LogEntry(Sequence(tail.sequence.0.saturating_sub(kept)))).await?
        }
        false => dataset.list(ObjectKind::Log, None).await?,
    };
    listed.sort_unstable_by_key(|entry| entry.name);
    listed.retain(|object| object.name < tail.name());
    let mut unread = listed.len() as u64;
    let mut entries = stream::iter(listed).map(|object| read(dataset, object)).buffered(REQUESTS);
    let (mut obsolete, mut previous) = (Vec::new(), None::<(ListedObject, LogEntry)>);
    while let Some((object, bytes)) = entries.try_next().await? {
        unread -= 1;
        // Another retention may have deleted the entry already. An oversized entry is damaged, and is kept too.
        let (ObjectName::LogEntry(sequence), Some(bytes)) = (object.name, bytes) else { continue };
        match LogEntry::decode(bytes, sequence).map(|stored| stored.entry) {
            Ok(entry) if entry.latest_version() < tail.floor => obsolete.push(object),
            Ok(entry) if previous.is_none() && !has_many_claims(&entry, unread, tail) => break,
            Ok(entry) => {
                if let Some((object, before)) = &previous
                    && idle::is_idle(before, &entry)
                    && idle::is_old(before.sequence, tail.sequence)
                {
                    obsolete.push(*object);
                }
                previous = Some((object, entry));
            }
            Err(error) => tracing::warn!(%error, "a damaged log entry is kept"),
        }
    }
    Ok(obsolete)
}

/// Tells whether it pays to read the `stored` entries between `first` and `tail`, because at least a third of them are idle claims.
fn has_many_claims(first: &LogEntry, stored: u64, tail: &LogEntry) -> bool {
    let claims = tail.epoch.0.saturating_sub(first.epoch.0);
    let others = (tail.sequence.0 - first.sequence.0).saturating_sub(claims);
    // Each of the others can follow a claim that is not idle.
    stored.saturating_sub(idle::KEPT) / 3 > others
}

async fn read(dataset: &Dataset, object: ListedObject) -> Result<(ListedObject, Option<Bytes>)> {
    Ok((object, dataset.find_unless_too_large(&object.name, LogEntry::LIMIT).await?))
}
