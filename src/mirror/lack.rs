//! Finds the objects that a mirror lacks, and decides which of them its new tail must wait for.

use std::collections::BTreeMap;

use futures::future::try_join_all;

use super::source::Source;
use super::versions::{Missing, Object};
use crate::error::{Error, Result};
use crate::format::BlobReference;
use crate::identifiers::Version;
use crate::loader::Chain;
use crate::log::{LogEntry, SnapshotReference};
use crate::retention::remnants::Remnants;
use crate::store::objects::DatasetObjects;
use crate::store::{Dataset, ObjectKind, ObjectName};

/// What the mirror has already.
#[derive(Clone, Copy)]
pub(super) enum Held<'a> {
    /// All that this entry needs. The tail of the source continues it.
    Entry(&'a LogEntry),
    /// What a LIST shows.
    Listed,
}

/// What the mirror lacks of a tail. The result of [`compare`].
#[derive(Default)]
pub(super) struct Lack {
    /// The objects that must be stored before the tail.
    pub(super) needed: Vec<Missing>,
    /// The snapshots that can follow the tail, oldest first.
    pub(super) later: Vec<Missing>,
    /// Further such snapshots, which the source has yet to copy itself.
    pub(super) awaited: Vec<SnapshotReference>,
    /// The listed objects that the tail does not lead to.
    pub(super) others: Vec<ObjectName>,
}

/// Finds out what the mirror lacks of the tail of `source`. The source may have lost objects that no ring needs, up to
/// version `known`, or of any version if the mirror `accepts_loss`.
pub(super) async fn compare(
    source: &Source,
    to: &Dataset,
    held: Held<'_>,
    known: Version,
    accepts_loss: bool,
) -> Result<Lack> {
    let entry = &source.tail.entry;
    let mut present = if matches!(held, Held::Listed) { list(to).await? } else { BTreeMap::new() };
    let Wanted { mut objects, breaks, loss } = wanted(source, held).await?;
    objects.retain(|(_, object)| {
        let stored = object.name().and_then(|name| present.remove(&name));
        stored.is_none() || object.length().is_some() && stored != object.length()
    });
    let is_missing = |snapshot: &SnapshotReference| {
        objects.iter().any(|(_, object)| matches!(object, Object::Snapshot(missing) if missing == snapshot))
    };
    let mut absent = Vec::new();
    if source.is_mirror() && entry.snapshots.iter().any(is_missing) {
        let stored = source.dataset.list(ObjectKind::Snapshots, None).await?;
        absent = entry.snapshots.clone();
        absent.retain(|snapshot| stored.iter().all(|object| object.name != snapshot.name()));
    }
    // Deltas that may be lost are no substitute for a snapshot.
    let may_wait =
        |snapshot: &SnapshotReference| is_missing(snapshot) && (!accepts_loss || absent.contains(snapshot));
    let redundant = redundant(entry, &breaks, &absent, may_wait);

    let bases = entry.snapshots.iter().filter(|snapshot| !redundant.contains(snapshot));
    let start =
        bases.map(|base| base.version).rfind(|base| *base <= entry.oldest_needed()).unwrap_or_default();
    let may_lack = |version: Version, is_delta: bool| {
        let is_unneeded = version < start || is_delta && version == start;
        is_unneeded && (accepts_loss || version <= known) || is_delta && version == entry.oldest_version()
    };
    if let Some((_, loss)) = loss.filter(|(version, _)| !may_lack(*version, false)) {
        return Err(loss);
    }
    let mut lack = Lack { others: present.into_keys().collect(), ..Lack::default() };
    for (version, object) in objects {
        let missing = Missing { may_lack: may_lack(version, matches!(object, Object::Delta(_))), object };
        match missing.snapshot().filter(|snapshot| redundant.contains(snapshot)) {
            Some(snapshot) if absent.contains(&snapshot) => lack.awaited.push(snapshot),
            Some(_) => lack.later.push(missing),
            None => lack.needed.push(missing),
        }
    }
    Ok(lack)
}

/// Chooses snapshots that `may_wait`, so that the others and the deltas still lead to every version of `entry`.
///
/// None of the others may be `absent` from the source, if that can be avoided. No delta leads to the `breaks`.
fn redundant(
    entry: &LogEntry,
    breaks: &[Version],
    absent: &[SnapshotReference],
    may_wait: impl Fn(&SnapshotReference) -> bool,
) -> Vec<SnapshotReference> {
    let (mut base, mut redundant) = (Version::NONE, Vec::new());
    for (at, snapshot) in entry.snapshots.iter().enumerate() {
        let next = entry.snapshots[at + 1..].iter().find(|next| !absent.contains(next));
        let end = next.map_or(entry.latest_version(), |next| next.version);
        let is_reached = end.0 - base.0 <= LogEntry::SNAPSHOT_REACH
            && !breaks.iter().any(|version| (base.next()..=snapshot.version).contains(version));
        if is_reached && entry.may_precede(snapshot) && may_wait(snapshot) {
            redundant.push(*snapshot);
        } else {
            base = snapshot.version;
        }
    }
    redundant
}

/// The result of [`wanted`].
#[derive(Default)]
struct Wanted {
    objects: Vec<(Version, Object)>,
    /// The versions among them that no delta leads to.
    breaks: Vec<Version>,
    /// The version whose manifest is lost, so that older ones cannot be found, and the error.
    loss: Option<(Version, Error)>,
}

/// Lists the objects of the tail, without those of a held entry. With a trust file, they begin with the first signed version.
async fn wanted(source: &Source, held: Held<'_>) -> Result<Wanted> {
    let (mut entry, mut wanted) = (source.tail.entry.clone(), Wanted::default());
    if let Held::Entry(own) = held {
        entry.floor = entry.floor.max(own.latest_version().next());
        entry.snapshots.retain(|snapshot| !own.snapshots.contains(snapshot));
    }
    if let Some(first) = Chain::at(&source.dataset, entry.clone()).first_mirrored().await? {
        entry.floor = first;
        entry.snapshots.retain(|snapshot| snapshot.version >= first);
    }
    for snapshot in entry.snapshots.iter().filter(|snapshot| source.vouches_for(snapshot)) {
        wanted.objects.push((snapshot.version, Object::Snapshot(*snapshot)));
    }
    if entry.latest_version() < entry.floor {
        return Ok(wanted);
    }
    let chain = Chain::at(&source.dataset, entry);
    let (links, loss) = chain.readable_links().await?;
    let last = links.last().map_or(chain.entry().latest_version(), |last| last.version);
    wanted.loss = loss.map(|loss| (last, loss));
    let remnants = Remnants::at(source.tail.entry.floor, &chain, &links).await?;
    let is_kept =
        |blob: &BlobReference| !ObjectName::parse(&blob.name).is_some_and(|name| remnants.contains(&name));
    for link in links {
        wanted.breaks.extend(link.is_break().then_some(link.version));
        wanted.objects.push((link.version, Object::Manifest(link.manifest_reference())));
        let deltas = link.delta_reference().into_iter().chain(link.reverse_delta_reference());
        wanted.objects.extend(deltas.filter(is_kept).map(|blob| (link.version, Object::Delta(blob))));
    }
    Ok(wanted)
}

/// Returns the lengths of all manifests and blobs.
async fn list(dataset: &Dataset) -> Result<BTreeMap<ObjectName, u64>> {
    let listed = try_join_all(ObjectKind::OF_VERSIONS.map(|kind| dataset.list(kind, None))).await?;
    Ok(listed.into_iter().flatten().map(|object| (object.name, object.bytes)).collect())
}
