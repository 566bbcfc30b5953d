//! Checks a mirror after each write and each deletion, and counts what a run has met.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use futures::{FutureExt, TryStreamExt};
use hollowcast::identifiers::Sequence;
use hollowcast::internal::format::Manifest;
use hollowcast::internal::log::{LogEntry, TailObject};
use hollowcast::internal::store::faulty::{Event, FaultyStore};
use object_store::path::Path;
use object_store::{ObjectStore, ObjectStoreExt};

use crate::world::DATASET;

/// How often each event has happened.
pub(crate) type Events = BTreeMap<&'static str, u64>;

/// Clones share the findings.
#[derive(Clone, Default)]
pub(crate) struct Judge {
    pub(super) is_signed: bool,
    events: Arc<Mutex<Events>>,
    /// A panic would only end the task of a process.
    fault: Arc<Mutex<Option<String>>>,
}

impl Judge {
    pub(crate) fn count(&self, event: &'static str) {
        *self.events.lock().unwrap().entry(event).or_default() += 1;
    }

    pub(crate) fn events(&self) -> Events {
        self.events.lock().unwrap().clone()
    }

    pub(super) fn expect_no_fault(&self) {
        if let Some(fault) = self.fault.lock().unwrap().take() {
            panic!("{fault}");
        }
    }

    /// Whether the promotion is complete.
    fn has_promotion(&self) -> bool {
        self.events.lock().unwrap().contains_key("promotion")
    }

    /// Judges an event of a mirror process in its `store`.
    pub(super) fn observe(&self, store: &FaultyStore, event: Event<'_>) {
        let (Event::Written(path, _) | Event::Deleted(path)) = event else { return };
        let (is_deleted, number) = (matches!(event, Event::Deleted(_)), number_of(path));
        if is_deleted && number.is_none() && !path.as_ref().contains("hints") {
            self.count("mirror: version deleted");
        }
        let is_promoted = last(store, "mirror")
            .is_some_and(|(_, marker)| marker.windows(8).any(|word| word == b"promoted"));
        if is_promoted {
            self.count("mirror: write after the promotion");
        }
        let Some((tail, bytes)) = last(store, "log") else { return };
        let verdict = match LogEntry::decode(bytes, tail) {
            Err(error) => Err(error.to_string()),
            Ok(tail) if self.is_signed && tail.entry.signatures.is_empty() => Err("is forged".to_owned()),
            Ok(_) if is_promoted && number >= Some(tail) && self.has_promotion() => {
                Err("was written after the promotion".to_owned())
            }
            Ok(tail) => check_whole(store, &tail.entry),
        };
        if !has_all_snapshots(store) {
            self.count("mirror: tail before a snapshot");
        }
        let named = stored(store, &path_of(TailObject::NAME)).as_ref().and_then(TailObject::decode);
        let is_early =
            path.as_ref().ends_with(TailObject::NAME) && named.is_some_and(|named| named.sequence > tail);
        if let Err(fault) = if is_early { Err("is behind the tail object".to_owned()) } else { verdict } {
            self.fault
                .lock()
                .unwrap()
                .get_or_insert(format!("entry {tail} of a mirror {fault}, after a change of {path}"));
        }
    }
}

/// Tells whether the store has each snapshot that its tail names.
pub(super) fn has_all_snapshots(store: &FaultyStore) -> bool {
    let tail = last(store, "log").and_then(|(number, bytes)| LogEntry::decode(bytes, number).ok());
    let mut snapshots = tail.into_iter().flat_map(|tail| tail.entry.snapshots);
    snapshots.all(|snapshot| stored(store, &path_of(&snapshot.name().to_string())).is_some())
}

/// Fails unless the store has the manifests and deltas of the kept versions of `tail`, and the snapshots of the versions
/// that no delta leads to. No run is so long that it needs others.
fn check_whole(store: &FaultyStore, tail: &LogEntry) -> Result<(), String> {
    let read = |name: &str| stored(store, &path_of(name)).ok_or_else(|| format!("lacks {name}"));
    for snapshot in tail.snapshots.iter().filter(|it| it.begins || it.version == tail.oldest_version()) {
        read(&snapshot.name().to_string())?;
    }
    let Some(latest) = tail.latest else { return Ok(()) };
    let manifest =
        Manifest::decode(&read(&latest.name().to_string())?, &latest).map_err(|error| error.to_string())?;
    for link in manifest.child_links(latest.hash, tail.floor) {
        read(&link.manifest_reference().name().to_string())?;
        for delta in link.delta_reference().into_iter().chain(link.reverse_delta_reference()) {
            if link.version > tail.floor {
                read(&delta.name)?;
            }
        }
    }
    Ok(())
}

fn path_of(name: &str) -> Path {
    Path::from(format!("{DATASET}/{name}"))
}

fn number_of(path: &Path) -> Option<Sequence> {
    path.as_ref().strip_prefix(&format!("{DATASET}/log/"))?.parse().ok().map(Sequence)
}

/// The object with the highest number in `folder`.
pub(super) fn last(store: &FaultyStore, folder: &str) -> Option<(Sequence, Bytes)> {
    let listed = store.inner().list(Some(&path_of(folder))).try_collect::<Vec<_>>().now_or_never()?.unwrap();
    let numbered = listed
        .into_iter()
        .filter_map(|object| Some((object.location.filename()?.parse().ok()?, object.location)));
    let (number, path): (u64, Path) = numbered.max()?;
    Some((Sequence(number), stored(store, &path)?))
}

/// Reads an object past all faults.
pub(super) fn stored(store: &FaultyStore, path: &Path) -> Option<Bytes> {
    async { store.inner().get(path).await?.bytes().await }.now_or_never().expect("memory does not wait").ok()
}
