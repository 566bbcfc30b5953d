//! Tries the rights on a store.

use std::fs;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::Result;
use hollowcast::Dataset;
use hollowcast::identifiers::Attempt;
use hollowcast::internal::loader::Chain;
use hollowcast::internal::log::LogEntry;
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::{ObjectKind, ObjectName, probe_create_if_absent};
use hollowcast::store::StoreError;
use object_store::{MultipartUpload, ObjectStoreExt};

use super::right;
use super::trials::{Outcome, Trials};

/// The number of requests whose median is the round trip.
const READS: usize = 5;
pub(super) const CONTENT: &str = "written by hollowcast check";

/// Tries the rights of consumers.
pub(super) async fn check_reading(trials: &mut Trials) -> Result<()> {
    let dataset = trials.dataset.clone();
    if dataset.is_web() {
        let begun = Instant::now();
        Chain::open(&dataset).await?;
        trials.request = Some(begun.elapsed());
        trials.add(&right::READ, Outcome::Granted, None);
        return Ok(());
    }
    let newest = trials.attempt(&right::LIST, newest_entry(&dataset)).await?.flatten();
    // Before the first publication, the answer that there is no such object shows the right.
    let object = newest.unwrap_or(ObjectName::AnnouncedHint);
    trials.request = trials.attempt(&right::READ, read(&dataset, &object)).await?;
    Ok(())
}

async fn newest_entry(dataset: &Dataset) -> Result<Option<ObjectName>, StoreError> {
    dataset.fold_list(ObjectKind::Log, None, || None, |newest, found| newest.max(Some(found.name))).await
}

/// Reads an object, then parts of it. Returns the usual time of a request.
async fn read(dataset: &Dataset, object: &ObjectName) -> Result<Duration, StoreError> {
    dataset.find(object, LogEntry::LIMIT).await?;
    let mut times = [Duration::ZERO; READS];
    for time in &mut times {
        let begun = Instant::now();
        match dataset.get_range(object, 0..1).await {
            Err(error) if !error.is_not_found() => return Err(error),
            _ => *time = begun.elapsed(),
        }
    }
    times.sort_unstable();
    Ok(times[READS / 2])
}

/// Tries the rights of producers, after those of consumers. Leaves no object behind.
pub(super) async fn check_writing(trials: &mut Trials) -> Result<()> {
    let folders = NewFolders::of(&trials.dataset, ObjectKind::Probe);
    let tried = try_writing(trials).await;
    folders.remove();
    tried
}

async fn try_writing(trials: &mut Trials) -> Result<()> {
    let dataset = trials.dataset.clone();
    let can_read = !trials.is_any_missing();
    // On some servers, deleting an object also ends the uploads of that name.
    let [probe, absent] =
        [(); 2].map(|()| ObjectName::Probe(Attempt(dataset.environment().random.next_u64())));
    let upload = trials.attempt(&right::WRITE, start_upload(&dataset, &probe)).await?;
    let can_delete = trials.attempt(&right::DELETE, dataset.delete(&absent)).await?.is_some();
    match upload {
        Some(upload) => try_abort(trials, &probe, upload, can_delete).await?,
        None => trials.skip(&right::ABORT, "no upload could be started"),
    }
    if !can_delete {
        let reason = "the object could not be deleted afterwards";
        trials.skip(&right::REPLACE, reason);
        trials.skip(&right::CREATE, reason);
        return Ok(());
    }
    let replaced = trials.attempt(&right::REPLACE, replace(&dataset, &probe)).await;
    dataset.delete(&probe).await?;
    replaced?;
    if can_read {
        trials.attempt(&right::CREATE, probe_create_if_absent(&dataset)).await?;
    } else {
        trials.skip(&right::CREATE, "the result could not be read");
    }
    Ok(())
}

async fn try_abort(
    trials: &mut Trials,
    probe: &ObjectName,
    mut upload: Box<dyn MultipartUpload>,
    can_delete: bool,
) -> Result<()> {
    let dataset = trials.dataset.clone();
    let failed = |source| failed(&dataset, probe, source);
    let aborted = trials.attempt(&right::ABORT, async { upload.abort().await.map_err(failed) }).await?;
    if aborted.is_none() && can_delete {
        // A complete object can be deleted.
        upload.complete().await.map_err(failed)?;
    }
    Ok(())
}

/// Starts an upload in parts and sends a part. The object does not exist until the upload is completed.
async fn start_upload(dataset: &Dataset, name: &ObjectName) -> Result<Box<dyn MultipartUpload>, StoreError> {
    let failed = |source| failed(dataset, name, source);
    let mut upload = dataset.store().client().put_multipart(&dataset.path(name)).await.map_err(failed)?;
    if let Err(error) = upload.put_part(CONTENT.into()).await {
        // The first error says more than one of the abort.
        _ = upload.abort().await;
        return Err(failed(error));
    }
    Ok(upload)
}

/// Stores an object in parts, then replaces it.
async fn replace(dataset: &Dataset, name: &ObjectName) -> Result<(), StoreError> {
    let mut upload = start_upload(dataset, name).await?;
    upload.complete().await.map_err(|source| failed(dataset, name, source))?;
    dataset.put(name, CONTENT).await
}

fn failed(dataset: &Dataset, name: &ObjectName, source: object_store::Error) -> StoreError {
    StoreError::new(dataset.place(name), 1, source)
}

/// The folders of a local dataset that did not exist before the trials.
pub(super) struct NewFolders(Vec<PathBuf>);

impl NewFolders {
    pub(super) fn of(dataset: &Dataset, kind: ObjectKind) -> Self {
        if !dataset.url().starts_with("file:") {
            return Self(Vec::new());
        }
        let innermost = PathBuf::from(dataset.to_string()).join(kind.folder());
        Self(innermost.ancestors().take_while(|folder| !folder.exists()).map(PathBuf::from).collect())
    }

    /// Removes the folders, innermost first, up to one that another process uses by now.
    pub(super) fn remove(self) {
        _ = self.0.iter().try_for_each(fs::remove_dir);
    }
}
