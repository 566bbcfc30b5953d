//! Tests of the whole log, on a store with faults.

mod rollouts;
mod rules;
mod takeover;

use std::sync::{Arc, Mutex};

use object_store::path::Path;

use super::*;
use crate::identifiers::{Attempt, ContentHash, DatasetId, Nonce, Version};
use crate::store::Dataset;
use crate::store::faulty::{Faults, FaultyStore, environment};

/// A new dataset "movies", and its store. Writers skip the test of the store, so all requests are those of the log.
fn dataset(seed: u64, faults: Faults) -> (Arc<FaultyStore>, Dataset) {
    let store = Arc::new(FaultyStore::new(seed, faults));
    let dataset = crate::store::faulty::dataset(&store, "movies", environment(seed));
    (store, dataset.with_writers(crate::store::Writers::SingleWriter))
}

/// Claims the dataset from any owner.
struct TakeOver;

impl Operation for TakeOver {
    fn apply(&self, tail: Option<&LogEntry>, nonce: Nonce) -> Result<Option<LogEntry>, LogError> {
        Claim { new_dataset: DatasetId([7; 16]), fences: tail.map(|tail| tail.holder) }.apply(tail, nonce)
    }
}

/// A commit on `parent` by the producer that made `claim`.
fn commit_on(claim: &LogEntry, parent: Option<ManifestReference>, attempt: u64) -> Commit {
    let manifest = ManifestReference {
        version: parent.map_or(Version(1), |parent| parent.version.next()),
        attempt: Attempt(attempt),
        hash: ContentHash::of(&attempt.to_le_bytes()),
    };
    Commit {
        epoch: claim.epoch,
        holder: claim.holder,
        parent,
        manifest,
        snapshot: None,
        hold_back: None,
        staging: Staging::ByPolicy,
        rollback: None,
    }
}

async fn append(log: &mut Log, operation: &dyn Operation) -> LogEntry {
    log.append(operation).await.expect("appends").entry.expect("a new entry")
}

/// Appends an entry with the same state.
struct NoChange;

impl Operation for NoChange {
    fn apply(&self, tail: Option<&LogEntry>, _nonce: Nonce) -> Result<Option<LogEntry>, LogError> {
        let tail = tail.ok_or(LogError::NoDataset)?;
        Ok(Some(LogEntry { kind: EntryKind::Pin, ..tail.clone() }))
    }
}

/// Records the nonces with which an operation was applied.
struct Recorded<O> {
    operation: O,
    nonces: Mutex<Vec<Nonce>>,
}

impl<O> Recorded<O> {
    fn new(operation: O) -> Self {
        Self { operation, nonces: Mutex::default() }
    }

    fn nonces(&self) -> Vec<Nonce> {
        self.nonces.lock().expect("not poisoned").clone()
    }
}

impl<O: Operation> Operation for Recorded<O> {
    fn apply(&self, tail: Option<&LogEntry>, nonce: Nonce) -> Result<Option<LogEntry>, LogError> {
        self.nonces.lock().expect("not poisoned").push(nonce);
        self.operation.apply(tail, nonce)
    }
}
