//! Copies and deletes the manifests and blobs of versions.

use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt, TryStreamExt, future, stream};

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
use crate::store::{Dataset, ObjectName, REQUESTS};

/// An object to copy.
pub(super) struct Missing {
    pub(super) object: Object,
    /// Whether it is left out if the source has lost it.
    pub(super) may_lack: bool,
}

impl Missing {
    /// A snapshot that the tail no longer names. No ring needs it, so the source may lack it.
    pub(super) fn dropped(snapshot: SnapshotReference) -> Self {
        Self { object: Object::Snapshot(snapshot), may_lack: true }
    }

    pub(super) fn snapshot(&self) -> Option<SnapshotReference> {
        if let Object::Snapshot(snapshot) = self.object { Some(snapshot) } else { None }
    }
}

pub(super) enum Object {
    Manifest(ManifestReference),
    Delta(BlobReference),
    Snapshot(SnapshotReference),
}

impl Object {
    pub(super) fn name(&self) -> Option<ObjectName> {
        match self {
            Self::Manifest(manifest) => Some(manifest.name()),
            Self::Delta(delta) => ObjectName::parse(&delta.name),
            Self::Snapshot(snapshot) => Some(snapshot.name()),
        }
    }

    pub(super) fn length(&self) -> Option<u64> {
        match self {
            Self::Manifest(_) => None,
            Self::Delta(delta) => Some(delta.length),
            Self::Snapshot(snapshot) => Some(snapshot.bytes),
        }
    }
}

/// The result of [`copy`].
#[derive(Default)]
pub(super) struct Copied {
    pub(super) objects: u64,
    pub(super) bytes: u64,
    /// The omitted columns in the newest of the copied manifests that lists any.
    pub(super) omissions: Option<(Version, Omissions)>,
}

impl Copied {
    pub(super) fn add(&mut self, more: Self) {
        self.objects += more.objects;
        self.bytes += more.bytes;
        let omissions = self.omissions.take().into_iter().chain(more.omissions);
        self.omissions = omissions.max_by_key(|(version, _)| *version);
    }
}

/// Copies objects, and verifies them on the way.
pub(super) async fn copy(
    from: &Dataset,
    to: &Dataset,
    missing: Vec<Missing>,
    progress: &dyn Progress,
) -> Result<Copied> {
    if !missing.is_empty() {
        let total = Some(missing.iter().filter_map(|missing| missing.object.length()).sum());
        progress.stage(Stage { name: "copying", unit: Unit::Bytes, total });
    }
    let (mut small, mut large) = (Vec::new(), Vec::new());
    for missing in missing {
        let is_large = missing.object.length() > Some(TransferOptions::default().range_length);
        let copies = if is_large { &mut large } else { &mut small };
        copies.push(copy_one(from, to, missing, progress));
    }
    // A large blob has several requests of its own.
    let mut copies = stream::iter(small).buffer_unordered(REQUESTS).chain(stream::iter(large).buffered(1));
    let mut copied = Copied::default();
    while let Some(one) = copies.try_next().await? {
        copied.add(one);
    }
    Ok(copied)
}

fn copy_one<'a>(
    from: &'a Dataset,
    to: &'a Dataset,
    Missing { object, may_lack }: Missing,
    progress: &'a dyn Progress,
) -> BoxFuture<'a, Result<Copied>> {
    async move {
        let one = |bytes, omissions| Copied { objects: 1, bytes, omissions };
        let blob = |blob: BlobReference| async move {
            let copied = copy_blob(from, to, &blob, progress).await;
            (blob.name, copied.map(|()| one(blob.length, None)))
        };
        let (name, copied) = match object {
            Object::Delta(delta) => blob(delta).await,
            Object::Snapshot(snapshot) => {
                // The background may have copied it meanwhile, or a pin may have brought an old one back into the tail.
                if to.length(&snapshot.name()).await.is_ok_and(|length| length == snapshot.bytes) {
                    return Ok(Copied::default());
                }
                blob(snapshot.blob()).await
            }
            Object::Manifest(manifest) => {
                let copy = async {
                    let (stored, bytes) = fetch_stored_manifest(from, &manifest).await?;
                    to.put_mirrored(&to.path(&manifest.name()), bytes.clone()).await?;
                    let omissions = Omissions::read(&stored.tags);
                    Ok(one(
                        bytes.len() as u64,
                        (!omissions.is_blank()).then_some((stored.version, omissions)),
                    ))
                };
                (manifest.name().to_string(), copy.await)
            }
        };
        match copied.map_err(|error| LoadError::for_object(&name, error)) {
            Err(error) if may_lack && error.is_loss() => {
                tracing::warn!(%error, "an object that no ring needs is not copied");
                Ok(Copied::default())
            }
            copied => copied,
        }
    }
    .boxed()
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
