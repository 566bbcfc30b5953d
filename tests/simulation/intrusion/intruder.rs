//! A writer that may do anything to the store, but lacks the key.

use futures::TryStreamExt;
use hollowcast::Producer;
use hollowcast::identifiers::{Nonce, Sequence};
use hollowcast::internal::prelude::*;
use hollowcast::internal::signing::key_pair;
use hollowcast::internal::store::ObjectName;
use hollowcast::internal::store::faulty::FaultyStore;
use hollowcast::operator::{LogEntry, Target};
use hollowcast::producer::{CycleOptions, Memory, TakeoverPolicy};
use hollowcast::signing::Signer;
use object_store::path::Path;
use object_store::{ObjectStore, ObjectStoreExt};

use super::connect;
use super::owner::log_of;
use crate::model::choices::Choices;
use crate::support::cities::{add, schema};

/// Does one thing to `store`. `twin` has another dataset with the same key.
pub(super) async fn strike(store: &FaultyStore, twin: &FaultyStore, choices: &mut Choices) {
    let (dataset, log, objects) = (connect(store, choices), log_of(store).await, paths(store).await);
    let Some((last, stored)) = log.last_key_value() else { return };
    let any = choices.pick(&objects);
    match (choices.below(10), LogEntry::decode(stored.clone(), *last).map(|stored| stored.entry)) {
        (0, _) => store.inner().delete(any).await.unwrap(),
        (1, _) => {
            for entry in log.keys().rev().take(1 + choices.below(4)) {
                dataset.delete(&ObjectName::LogEntry(*entry)).await.unwrap();
            }
        }
        (2, _) => {
            let mut bytes = read(store, any).await;
            let at = choices.below(bytes.len());
            bytes[at] ^= 1 << choices.below(8);
            store.inner().put(any, bytes.into()).await.unwrap();
        }
        (3, _) => _ = store.inner().put(any, read(store, choices.pick(&objects)).await.into()).await.unwrap(),
        (4, _) if choices.chance(30) => {
            for entry in log.keys() {
                dataset.delete(&ObjectName::LogEntry(*entry)).await.unwrap();
            }
            for path in paths(twin).await {
                store.inner().put(&path, read(twin, &path).await.into()).await.unwrap();
            }
        }
        (4..7, Ok(tail)) => {
            // It gives the newest version to everyone, and keeps the digests and the signature.
            let sequence = Sequence((last.0 + *choices.pick(&[0, 1, 1, 300, 1 << 53])).min(1 << 53));
            let entry = released(&tail, sequence, choices);
            let bytes = with_annex_of(stored, &entry.encode().unwrap().bytes);
            dataset.put(&ObjectName::LogEntry(sequence), bytes).await.unwrap();
        }
        (_, Ok(tail)) if last.0 < 1 << 30 => {
            let entry = released(&tail, Sequence(last.0 + choices.below(2) as u64), choices);
            dataset.put(&entry.name(), entry.encode().unwrap().bytes).await.unwrap();
            let builder = Producer::builder(&dataset, schema())
                .allow_shrink()
                .memory(Memory::Heap)
                .break_if_unreadable(true);
            let Ok(mut producer) = builder.takeover(TakeoverPolicy::TakeOver).start().await else { return };
            let options = CycleOptions { accept_break: true, ..CycleOptions::default() };
            let _ = producer.cycle_with(options, |writer| add(writer, &[(1, "forged")])).await;
            if choices.chance(30) {
                let key = tempfile::NamedTempFile::new().unwrap();
                std::fs::write(key.path(), key_pair([8; 32]).0).unwrap();
                let _ = Signer::new(&dataset.with_signing_key(key.path()), "owner").adopt().await;
            }
        }
        _ => (),
    }
}

/// Returns an unsigned entry after `tail`, or in its place, in which no ring is held.
fn released(tail: &LogEntry, sequence: Sequence, choices: &mut Choices) -> LogEntry {
    let nonces = std::iter::once(tail.nonce).chain(tail.recent.iter().copied()).cycle();
    LogEntry {
        sequence,
        nonce: Nonce(u128::from(choices.number()).to_le_bytes()),
        recent: nonces.take((sequence.0 - 1).min(256) as usize).collect(),
        previous: (sequence.0 > 1).then(|| tail.previous.unwrap_or_default()),
        signatures: Vec::new(),
        targets: vec![Target { ring: String::new(), manifest: tail.latest, hold: None }],
        ..tail.clone()
    }
}

/// Gives the `unsigned` entry the second segment of `signed`, if that has one.
fn with_annex_of(signed: &[u8], unsigned: &[u8]) -> Vec<u8> {
    let ([[1, 0, 0, 0], _, words, ..], _) = signed.as_chunks::<4>() else { return unsigned.to_vec() };
    let annex = &signed[signed.len() - 8 * u32::from_le_bytes(*words) as usize..];
    [&[1, 0, 0, 0], &unsigned[4..8], words, &[0; 4], &unsigned[8..], annex].concat()
}

async fn paths(store: &FaultyStore) -> Vec<Path> {
    store.inner().list(None).map_ok(|object| object.location).try_collect().await.unwrap()
}

async fn read(store: &FaultyStore, path: &Path) -> Vec<u8> {
    store.inner().get(path).await.unwrap().bytes().await.unwrap().to_vec()
}
