//! Copies and deletes the manifests and blobs of versions.

use std::collections::BTreeMap;

use futures::future::{BoxFuture, try_join_all};
use futures::{FutureExt, StreamExt, TryStreamExt, future, stream};

use super::source::Source;
use crate::error::Result;
use crate::format::{BlobReference, ManifestReference};
use crate::identifiers::Version;
use crate::keys::Keys;
use crate::loader::transfer::{TransferOptions, copy_blob, fetch_stored_manifest};
use crate::loader::{Chain, LoadError};
use crate::log::{LogEntry, SnapshotReference};
use crate::omitted::Omissions;
use crate::progress::{Progress, Stage, Unit};
use crate::retention::obsolete::{attempt_of, obsolete_entries};
use crate::retention::remnants::Remnants;
use crate::retention::scope::list_up_to;
use crate::store::objects::DatasetObjects;
use crate::store::{Dataset, ObjectKind, ObjectName, REQUESTS};

/// What the mirror has already.
#[derive(Clone, Copy)]
pub(super) enum Held<'a> {
    /// All that this entry needs. The tail of the source continues it.
    Entry(&'a LogEntry),
    /// What a LIST shows.
    Listed,
}

/// The result of [`copy`].
#[derive(Default)]
pub(super) struct Copied {
    pub(super) objects: u64,
    pub(super) bytes: u64,
    /// The listed objects that the tail does not lead to.
    pub(super) others: Vec<ObjectName>,
    /// The omitted columns in the newest of the copied manifests that lists any.
    pub(super) omissions: Option<(Version, Omissions)>,
}

enum Object {
    Manifest(ManifestReference),
    Blob(BlobReference),
}

/// Copies all that the tail of `source` leads to. Losses up to version `forgiven` are left out, unless a ring needs them.
pub(super) async fn copy(
    source: &Source,
    to: &Dataset,
    held: Held<'_>,
    forgiven: Version,
    progress: &dyn Progress,
) -> Result<Copied> {
    let entry = &source.tail.entry;
    let snapshots = entry.snapshots.iter().map(|snapshot| snapshot.version);
    let start = snapshots.filter(|version| *version <= entry.oldest_needed()).max().unwrap_or_default();
    let may_lack = |version: Version, is_delta: bool| {
        let is_unneeded = version < start || is_delta && version == start;
        is_unneeded && version <= forgiven || is_delta && version == entry.oldest_version()
    };
    let mut present = if matches!(held, Held::Listed) { list(to).await? } else { BTreeMap::new() };
    let mut missing = Vec::new();
    for (version, object) in wanted(source, held, &|version| may_lack(version, false)).await? {
        let (name, length) = match &object {
            Object::Manifest(manifest) => (Some(manifest.name()), None),
            Object::Blob(blob) => (ObjectName::parse(&blob.name), Some(blob.length)),
        };
        let stored = name.and_then(|name| present.remove(&name));
        if stored.is_none() || length.is_some() && stored != length {
            let is_delta = matches!(name, Some(ObjectName::Delta { .. } | ObjectName::ReverseDelta { .. }));
            missing.push((length.unwrap_or(0), may_lack(version, is_delta), object));
        }
    }
    if !missing.is_empty() {
        let total = Some(missing.iter().map(|(length, ..)| length).sum());
        progress.stage(Stage { name: "copying", unit: Unit::Bytes, total });
    }
    let (mut small, mut large) = (Vec::new(), Vec::new());
    for (length, may_lack, object) in missing {
        let copies = if length > TransferOptions::default().range_length { &mut large } else { &mut small };
        copies.push(copy_one(&source.dataset, to, object, may_lack, progress));
    }
    // A large blob has several requests of its own.
    let mut copies = stream::iter(small).buffer_unordered(REQUESTS).chain(stream::iter(large).buffered(1));
    let mut copied = Copied { others: present.into_keys().collect(), ..Copied::default() };
    while let Some((bytes, omissions)) = copies.try_next().await? {
        copied.omissions =
            copied.omissions.take().into_iter().chain(omissions).max_by_key(|(version, _)| *version);
        copied.objects += u64::from(bytes > 0);
        copied.bytes += bytes;
    }
    Ok(copied)
}

/// Copies a snapshot that the tail no longer names, unless the mirror has it. No ring needs it, so the source may lack it.
pub(super) async fn copy_dropped_snapshot(
    from: &Dataset,
    to: &Dataset,
    snapshot: &SnapshotReference,
    copied: &mut Copied,
) -> Result<()> {
    let is_unsigned = from.digests().is_some_and(|known| known.get(snapshot.hash).is_none());
    if !is_unsigned && !to.length(&snapshot.name()).await.is_ok_and(|length| length == snapshot.bytes) {
        let (bytes, _) = copy_one(from, to, Object::Blob(snapshot.blob()), true, &()).await?;
        copied.objects += u64::from(bytes > 0);
        copied.bytes += bytes;
    }
    Ok(())
}

/// Lists the objects of the tail, without those of a held entry. With a trust file, they begin with the first signed version.
async fn wanted(
    source: &Source,
    held: Held<'_>,
    may_lack: &(dyn Fn(Version) -> bool + Sync),
) -> Result<Vec<(Version, Object)>> {
    let (mut entry, mut wanted) = (source.tail.entry.clone(), Vec::new());
    if let Held::Entry(own) = held {
        entry.floor = entry.floor.max(own.latest_version().next());
        entry.snapshots.retain(|snapshot| !own.snapshots.contains(snapshot));
    }
    if let Some(first) = Chain::at(&source.dataset, entry.clone()).first_mirrored().await? {
        entry.floor = first;
        entry.snapshots.retain(|snapshot| snapshot.version >= first);
    }
    for snapshot in &entry.snapshots {
        if source.dataset.digests().is_none_or(|known| known.get(snapshot.hash).is_some()) {
            wanted.push((snapshot.version, Object::Blob(snapshot.blob())));
        }
    }
    if entry.latest_version() < entry.floor {
        return Ok(wanted);
    }
    let chain = Chain::at(&source.dataset, entry);
    let (links, loss) = chain.readable_links().await?;
    if let Some(loss) = loss.filter(|_| !links.last().is_some_and(|last| may_lack(last.version))) {
        return Err(loss);
    }
    let remnants = Remnants::at(source.tail.entry.floor, &chain, &links).await?;
    let is_kept =
        |blob: &BlobReference| !ObjectName::parse(&blob.name).is_some_and(|name| remnants.contains(&name));
    for link in links {
        wanted.push((link.version, Object::Manifest(link.manifest_reference())));
        let deltas = link.delta_reference().into_iter().chain(link.reverse_delta_reference());
        wanted.extend(deltas.filter(is_kept).map(|blob| (link.version, Object::Blob(blob))));
    }
    Ok(wanted)
}

/// Returns the number of copied bytes, and the omitted columns of a manifest that lists any.
fn copy_one<'a>(
    from: &'a Dataset,
    to: &'a Dataset,
    object: Object,
    may_lack: bool,
    progress: &'a dyn Progress,
) -> BoxFuture<'a, Result<(u64, Option<(Version, Omissions)>)>> {
    async move {
        let (name, copied) = match object {
            Object::Blob(blob) => {
                let copied = copy_blob(from, to, &blob, progress).await;
                (blob.name, copied.map(|()| (blob.length, None)))
            }
            Object::Manifest(manifest) => {
                let copy = async {
                    let (stored, bytes) = fetch_stored_manifest(from, &manifest).await?;
                    to.put_mirrored(&to.path(&manifest.name()), bytes.clone()).await?;
                    let omissions = Omissions::read(&stored.tags);
                    Ok((bytes.len() as u64, (!omissions.is_blank()).then_some((stored.version, omissions))))
                };
                (manifest.name().to_string(), copy.await)
            }
        };
        match copied.map_err(|error| LoadError::for_object(&name, error)) {
            Err(error) if may_lack && error.is_loss() => {
                tracing::warn!(%error, "an object that no ring needs is not copied");
                Ok((0, None))
            }
            copied => copied,
        }
    }
    .boxed()
}

/// Returns the lengths of all manifests and blobs.
async fn list(dataset: &Dataset) -> Result<BTreeMap<ObjectName, u64>> {
    let listed = try_join_all(ObjectKind::OF_VERSIONS.map(|kind| dataset.list(kind, None))).await?;
    Ok(listed.into_iter().flatten().map(|object| (object.name, object.bytes)).collect())
}

/// Deletes the versions below the floor of `tail` and their [`Remnants`], and then their entries. Returns the number of objects.
///
/// Unlike retention, it leaves other attempts at kept versions alone: after a promotion, they may be those of the new producer.
pub(super) async fn delete_old(to: &Dataset, tail: &LogEntry) -> Result<u64> {
    // The manifests were verified when they were copied.
    let chain = Chain::at(&to.clone().with_keys(Keys::default()), tail.clone());
    let links = if tail.floor.is_none() { Vec::new() } else { chain.readable_links().await?.0 };
    let remnants = Remnants::at(tail.floor, &chain, &links).await?;
    let is_old = |name: &ObjectName| {
        remnants.contains(name) || attempt_of(name).is_some_and(|(version, _)| version < tail.floor)
    };
    let listed = list_up_to(to, tail.floor).await?.into_iter().map(|object| object.name);
    let mut old: Vec<_> = listed.filter(is_old).collect();
    old.sort_unstable();
    let versions = delete(to, old).await?;
    let entries = obsolete_entries(to, tail).await?;
    Ok(versions + delete(to, entries.iter().map(|object| object.name).collect()).await?)
}

/// Deletes objects, and returns their number.
pub(super) async fn delete(to: &Dataset, names: Vec<ObjectName>) -> Result<u64> {
    let count = names.len() as u64;
    let deletions = stream::iter(names).map(|name| async move { to.delete(&name).await });
    deletions.buffer_unordered(REQUESTS).try_for_each(future::ok).await?;
    Ok(count)
}
