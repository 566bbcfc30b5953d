//! The writers of the source, and the record of what they have released.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::TryStreamExt;
use hollowcast::announce::{Bus, InProcessBus};
use hollowcast::identifiers::{ContentHash, Nonce, Sequence};
use hollowcast::internal::mirror;
use hollowcast::internal::prelude::*;
use hollowcast::internal::signing::key_pair;
use hollowcast::internal::store::faulty::FaultyStore;
use hollowcast::operator::{LogEntry, Target};
use hollowcast::producer::{CycleOptions, Memory, TakeoverPolicy};
use hollowcast::rollout::Staging;
use hollowcast::signing::Signer;
use hollowcast::{Dataset, Operator, Producer, Retention, RetentionPolicy, Version};
use object_store::path::Path;
use object_store::{ObjectStore, ObjectStoreExt};

use super::judge::{last, stored};
use crate::intrusion::{RINGS, connect, log_of};
use crate::model::choices::Choices;
use crate::roles::release_newest;
use crate::support::cities::{add, schema};

pub(super) struct Owner {
    pub(super) store: FaultyStore,
    /// Has the files of a signed dataset.
    keys: Option<tempfile::TempDir>,
    /// The name of city 1 in each version, by the hash of its manifest.
    names: BTreeMap<ContentHash, String>,
    /// The names that each ring has been given.
    pub(super) released: BTreeSet<(&'static str, String)>,
    backup: Vec<(Path, Bytes)>,
}

impl Owner {
    pub(super) async fn new(store: &FaultyStore, is_signed: bool, choices: &mut Choices) -> Self {
        let (keys, (names, released, backup)) =
            (is_signed.then(|| tempfile::tempdir().unwrap()), Default::default());
        let mut owner = Self { store: store.clone(), keys, names, released, backup };
        if let Some([trust, key]) = owner.files() {
            fs::write(&key, key_pair([7; 32]).0).unwrap();
            let dataset = connect(store, choices).with_signing_key(key);
            fs::write(trust, Signer::new(&dataset, "owner").adopt().await.unwrap().table).unwrap();
        }
        owner.publish(CycleOptions::default(), choices).await;
        owner.back_up().await;
        owner
    }

    fn files(&self) -> Option<[PathBuf; 2]> {
        self.keys.as_ref().map(|folder| ["trust.toml", "owner.pem"].map(|name| folder.path().join(name)))
    }

    pub(super) fn trust_file(&self) -> Option<PathBuf> {
        self.files().map(|[trust, _]| trust)
    }

    pub(super) fn connect(&self, store: &FaultyStore, choices: &mut Choices) -> Dataset {
        let with_keys =
            |dataset: Dataset, [trust, key]: [PathBuf; 2]| dataset.with_trust(trust).with_signing_key(key);
        self.files().into_iter().fold(connect(store, choices), with_keys)
    }

    fn tail(&self) -> LogEntry {
        let (number, bytes) = last(&self.store, "log").unwrap();
        LogEntry::decode(bytes, number).unwrap().entry
    }

    /// Does one thing in a new process. Pins and steps of rollouts may be refused.
    pub(super) async fn work(&mut self, choices: &mut Choices) {
        let (dataset, ring) = (self.connect(&self.store, choices), *choices.pick(&RINGS));
        let mut operator = Operator::new(&dataset, "owner");
        let recent = Version(self.tail().latest_version().0.saturating_sub(choices.below(3) as u64));
        match choices.below(16) {
            0 => _ = operator.pin(ring, recent, "a pin").await,
            1..4 => release_newest(&dataset, ring).await,
            4 => _ = operator.take_back("bad").await,
            5..8 => {
                let policy =
                    RetentionPolicy { versions: 1 + choices.below(2) as u64, max_age: Duration::ZERO };
                Retention::new(&dataset, "owner", policy).run(&()).await.unwrap();
            }
            8 => self.back_up().await,
            other => {
                let mut options = CycleOptions { snapshot: choices.chance(50), ..CycleOptions::default() };
                match other {
                    9 => options.staging = Staging::Plan("canary:1h,100%".parse().unwrap()),
                    10 => options.hold_back = Some("not yet".to_owned()),
                    _ => {}
                }
                self.publish(options, choices).await;
            }
        }
        self.note();
    }

    async fn publish(&mut self, options: CycleOptions, choices: &mut Choices) -> String {
        let (dataset, name) = (self.connect(&self.store, choices), choices.number().to_string());
        let builder = Producer::builder(&dataset, schema())
            .allow_shrink()
            .memory(Memory::Heap)
            .takeover(TakeoverPolicy::TakeOver);
        let mut producer = builder.start().await.unwrap();
        if producer.cycle_with(options, |writer| add(writer, &[(1, &name), (2, "Oslo")])).await.is_ok() {
            self.names.insert(producer.entry().latest.unwrap().hash, name.clone());
        }
        producer.stop().await;
        self.note();
        name
    }

    /// Publishes a version for everyone, and returns its name.
    pub(super) async fn release_to_all(&mut self, choices: &mut Choices) -> String {
        for ring in ["", "canary"] {
            let dataset = self.connect(&self.store, choices);
            release_newest(&dataset, ring).await;
            self.note();
        }
        self.publish(CycleOptions { staging: Staging::Now, ..CycleOptions::default() }, choices).await
    }

    /// Notes the targets of the tail. No step of the owner changes them twice.
    fn note(&mut self) {
        let tail = self.tail();
        for ring in RINGS {
            self.released.insert((ring, self.names[&tail.target(ring).manifest.unwrap().hash].clone()));
        }
    }

    /// Appends an unsigned entry that gives the newest version to everyone. Returns the number of the entry before it.
    pub(super) async fn suffer_forgery(&self, choices: &mut Choices) -> Sequence {
        let tail = self.tail();
        let forged = LogEntry {
            sequence: Sequence(tail.sequence.0 + 1),
            nonce: Nonce(u128::from(choices.number()).to_le_bytes()),
            recent: std::iter::once(tail.nonce).chain(tail.recent.iter().copied()).take(256).collect(),
            signatures: Vec::new(),
            targets: vec![Target { ring: String::new(), manifest: tail.latest, hold: None }],
            rollout: None,
            ..tail.clone()
        };
        connect(&self.store, choices).put(&forged.name(), forged.encode().unwrap().bytes).await.unwrap();
        tail.sequence
    }

    /// Repairs from an entry shortly before `good`, or from that one if the other is incomplete.
    pub(super) async fn repair(&mut self, good: Sequence, choices: &mut Choices) {
        let earlier = log_of(&self.store).await.into_keys().rev().nth(1 + choices.below(4)).unwrap_or(good);
        let mut signer = Signer::new(&self.connect(&self.store, choices), "owner");
        if signer.repair(earlier, None).await.is_err() {
            signer.repair(good, None).await.unwrap();
        }
        self.note();
    }

    async fn paths(&self) -> Vec<Path> {
        self.store.inner().list(None).map_ok(|object| object.location).try_collect().await.unwrap()
    }

    async fn back_up(&mut self) {
        let objects =
            self.paths().await.into_iter().map(|path| (path.clone(), stored(&self.store, &path).unwrap()));
        self.backup = objects.collect();
    }

    pub(super) async fn restore(&self) {
        for path in self.paths().await {
            self.store.inner().delete(&path).await.unwrap();
        }
        for (path, bytes) in &self.backup {
            self.store.inner().put(path, bytes.clone().into()).await.unwrap();
        }
    }

    /// Promotes the mirror in `store`. The first tries are killed.
    pub(super) async fn promote(&self, store: &FaultyStore, choices: &mut Choices) {
        let bus: Arc<dyn Bus> = Arc::new(InProcessBus::new());
        for patience in [choices.below(600), choices.below(600), 600_000] {
            let dataset = self.connect(store, choices);
            let promotion = mirror::promote(&dataset, "owner", None, &bus);
            if let Ok(promoted) =
                tokio::time::timeout(Duration::from_millis(patience as u64), promotion).await
            {
                promoted.unwrap();
            }
        }
    }
}
