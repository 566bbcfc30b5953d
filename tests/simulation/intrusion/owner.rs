//! The writers with the key, and the record of what they have signed.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use hollowcast::identifiers::{ContentHash, Sequence};
use hollowcast::internal::prelude::*;
use hollowcast::internal::signing::key_pair;
use hollowcast::internal::store::faulty::{self, FaultyStore};
use hollowcast::internal::store::{ObjectKind, ObjectName};
use hollowcast::operator::LogEntry;
use hollowcast::producer::{CycleOptions, Memory, TakeoverPolicy};
use hollowcast::signing::Signer;
use hollowcast::{Dataset, Operator, Producer, Result, Retention, RetentionPolicy, Version};

use super::{Content, RINGS, connect};
use crate::model::choices::Choices;
use crate::roles::release_newest;
use crate::support::cities::{add, schema};
use crate::world::DATASET;

pub(super) struct Owner {
    store: FaultyStore,
    folder: tempfile::TempDir,
    /// What each ring has been given.
    pub(super) signed: BTreeSet<(&'static str, Content)>,
    /// The content of each version that the owner has published, by the hash of its manifest.
    contents: BTreeMap<ContentHash, Content>,
    /// The last entry with each number that the owner has written.
    entries: BTreeMap<Sequence, Bytes>,
}

impl Owner {
    /// Creates a signed dataset with a first version. All owners have the same key.
    pub(super) async fn new(store: &FaultyStore, choices: &mut Choices) -> Self {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("owner.pem"), key_pair([7; 32]).0).unwrap();
        let (signed, contents, entries) = Default::default();
        let mut owner = Self { store: store.clone(), folder, signed, contents, entries };
        let dataset = connect(store, choices).with_signing_key(owner.folder.path().join("owner.pem"));
        fs::write(owner.trust_file(), Signer::new(&dataset, "owner").adopt().await.unwrap().table).unwrap();
        owner.publish_fully(choices).await;
        owner
    }

    pub(super) fn trust_file(&self) -> PathBuf {
        self.folder.path().join("trust.toml")
    }

    fn connect(&self, choices: &mut Choices) -> Dataset {
        let dataset = connect(&self.store, choices).with_trust(self.trust_file());
        dataset.with_signing_key(self.folder.path().join("owner.pem"))
    }

    /// Does one thing in a new process. It fails if the intruder was there, unless only the end of the log is missing.
    pub(super) async fn work(&mut self, choices: &mut Choices) {
        let (dataset, before) = (self.connect(choices), log_of(&self.store).await);
        let (mut operator, ring) = (Operator::new(&dataset, "owner"), *choices.pick(&RINGS));
        let _ = match choices.below(10) {
            0 => operator
                .pin(ring, Version(1 + choices.below(self.contents.len()) as u64), "a pin")
                .await
                .map(drop),
            1 => operator.unpin(ring).await.map(drop),
            2 => Signer::new(&dataset, "owner").renew().await.map(drop),
            3 => {
                let policy = RetentionPolicy { versions: 3, max_age: Duration::ZERO };
                Retention::new(&dataset, "owner", policy).run(&()).await.map(drop)
            }
            other => {
                let hold_back = (other < 6).then(|| "not yet".to_owned());
                let options =
                    CycleOptions { hold_back, snapshot: choices.chance(20), ..CycleOptions::default() };
                self.publish(&dataset, options, choices).await.map(drop)
            }
        };
        self.note(&before).await;
    }

    /// Repairs the log, and publishes to everyone. Returns that content.
    pub(super) async fn recover(&mut self, choices: &mut Choices) -> Content {
        let (dataset, stored) = (self.connect(choices), log_of(&self.store).await);
        for absurd in stored.keys().filter(|entry| entry.0 > 1 << 30) {
            dataset.delete(&ObjectName::LogEntry(*absurd)).await.unwrap();
        }
        let (last, bytes) = self.entries.last_key_value().unwrap();
        let intact = self.entries.iter().rfind(|(entry, bytes)| stored.get(entry) == Some(bytes));
        if intact.is_none() {
            // From a backup.
            dataset.put(&ObjectName::LogEntry(*last), bytes.clone()).await.unwrap();
        }
        let (from, above) = (intact.map_or(*last, |(entry, _)| *entry), Some(*last));
        let before = log_of(&self.store).await;
        Signer::new(&dataset, "owner").accept_loss(true).repair(from, above).await.unwrap();
        for ring in ["canary", ""] {
            release_newest(&dataset, ring).await;
        }
        self.note(&before).await;
        self.publish_fully(choices).await
    }

    async fn publish_fully(&mut self, choices: &mut Choices) -> Content {
        let (dataset, before) = (self.connect(choices), log_of(&self.store).await);
        let options = CycleOptions { snapshot: true, accept_break: true, ..CycleOptions::default() };
        let content = self.publish(&dataset, options, choices).await.unwrap();
        self.note(&before).await;
        content
    }

    async fn publish(
        &mut self,
        dataset: &Dataset,
        options: CycleOptions,
        choices: &mut Choices,
    ) -> Result<Content> {
        let content = Content::from([(1, format!("signed {}", choices.number())), (2, "Oslo".to_owned())]);
        let cities: Vec<_> = content.iter().map(|(id, name)| (*id, name.as_str())).collect();
        let builder = Producer::builder(dataset, schema())
            .allow_shrink()
            .memory(Memory::Heap)
            .takeover(TakeoverPolicy::TakeOver);
        let mut producer = builder.break_if_unreadable(options.accept_break).start().await?;
        producer.cycle_with(options, |writer| add(writer, &cities)).await?;
        self.contents.insert(producer.entry().latest.unwrap().hash, content.clone());
        producer.stop().await;
        Ok(content)
    }

    /// Notes the entries that the log did not have `before`. They must name only versions of the owner.
    async fn note(&mut self, before: &BTreeMap<Sequence, Bytes>) {
        for (sequence, bytes) in
            log_of(&self.store).await.into_iter().filter(|(entry, _)| !before.contains_key(entry))
        {
            let entry = LogEntry::decode(bytes.clone(), sequence).unwrap().entry;
            for ring in RINGS {
                let Some(manifest) = entry.target(ring).manifest else { continue };
                let Some(content) = self.contents.get(&manifest.hash) else {
                    panic!("the owner has signed a forged version in entry {sequence}");
                };
                self.signed.insert((ring, content.clone()));
            }
            self.entries.insert(sequence, bytes);
        }
    }
}

/// Reads all entries, without faults and without a delay.
pub(crate) async fn log_of(store: &FaultyStore) -> BTreeMap<Sequence, Bytes> {
    let dataset = faulty::dataset(&Arc::new(store.clone()), DATASET, faulty::environment(0));
    let mut entries = BTreeMap::new();
    for object in dataset.list(ObjectKind::Log, None).await.unwrap() {
        if let ObjectName::LogEntry(sequence) = object.name {
            entries.insert(sequence, dataset.get(&object.name, u64::MAX).await.unwrap());
        }
    }
    entries
}
