//! Recoveries of a signed dataset, after any mix of versions, snapshots, pins, rollouts, rules, retention, renewals, backups and changes of keys.
//!
//! The owner repairs from any entry, and does what a refusal says. Then new hosts must load what that entry gave them, and `verify` must pass.

use std::collections::BTreeMap;
use std::fs;
use std::time::Duration;

use bytes::Bytes;
use futures::TryStreamExt;
use hollowcast::consumer::Wait;
use hollowcast::identifiers::{ContentHash, Sequence};
use hollowcast::internal::loader::VersionLoader;
use hollowcast::internal::prelude::*;
use hollowcast::internal::rules::{self, Rule};
use hollowcast::internal::signing::key_pair;
use hollowcast::internal::store::ObjectName;
use hollowcast::internal::store::faulty::{Faults, FaultyStore};
use hollowcast::operator::LogEntry;
use hollowcast::producer::{Compression, CycleOptions, Memory, SnapshotBuilder, TakeoverPolicy};
use hollowcast::rollout::Staging;
use hollowcast::signing::Signer;
use hollowcast::tools::{VerifyOptions, verify};
use hollowcast::{Consumer, Dataset, Operator, Producer, Result, Retention, RetentionPolicy, Version};
use object_store::path::Path;
use object_store::{ObjectStore, ObjectStoreExt};

use crate::intrusion::{RINGS, connect, log_of};
use crate::model::choices::Choices;
use crate::roles::release_newest;
use crate::support::cities::{add, cities, schema};

/// The number of recoveries in a run.
const ROUNDS: usize = 5;

/// The ways in which a recovery can go. The runs of a test must take them all.
pub(crate) const WAYS: [&str; 5] = ["as it was", "higher floor", "other entry", "loss", "adoption"];

/// Runs `seed`, and returns the ways that its recoveries took.
pub(crate) async fn play(seed: u64) -> Vec<&'static str> {
    let mut site = Site::new(seed).await;
    for _ in 0..ROUNDS {
        for _ in 0..4 + site.choices.below(16) {
            site.work().await;
        }
        site.suffer().await;
        Box::pin(site.recover()).await;
    }
    site.ways
}

struct Site {
    store: FaultyStore,
    choices: Choices,
    folder: tempfile::TempDir,
    /// The line of the trust file with the id.
    id: String,
    /// The number of the key in use. Lower ones are stolen or lost.
    key: u8,
    /// The highest entry that there has ever been.
    seen: Sequence,
    /// The name of city 1 in each version, by the hash of its manifest.
    names: BTreeMap<ContentHash, String>,
    backups: Vec<Vec<(Path, Bytes)>>,
    ways: Vec<&'static str>,
}

impl Site {
    async fn new(seed: u64) -> Self {
        let (store, folder) = (FaultyStore::new(seed, Faults::none()), tempfile::tempdir().unwrap());
        let (id, seen, names, backups, ways) = Default::default();
        let mut site =
            Self { store, choices: Choices::new(seed), folder, id, key: 0, seen, names, backups, ways };
        let keyless = site.keyless();
        for snapshot in [false, true, false] {
            site.publish(&keyless, CycleOptions { snapshot, ..CycleOptions::default() }).await.unwrap();
        }
        site.back_up().await;
        site.change_key();
        site.adopt().await;
        site
    }

    fn keyless(&mut self) -> Dataset {
        connect(&self.store, &mut self.choices)
    }

    /// The dataset for a new process that trusts the keys from `oldest_key` on.
    fn trusting(&mut self, oldest_key: u8) -> Dataset {
        let keys = (oldest_key..=self.key).map(|key| format!("k{key} = \"{}\"", key_pair([key; 32]).1));
        let table = format!("{}\npublish = {{ {} }}\n", self.id, keys.collect::<Vec<_>>().join(", "));
        let file = self.folder.path().join(format!("{oldest_key}-{}.toml", self.key));
        fs::write(&file, table).unwrap();
        self.keyless().with_trust(file).with_signing_key(self.key_file())
    }

    fn owner(&mut self) -> Dataset {
        self.trusting(self.key)
    }

    fn key_file(&self) -> std::path::PathBuf {
        self.folder.path().join(format!("{}.pem", self.key))
    }

    fn change_key(&mut self) {
        self.key += 1;
        fs::write(self.key_file(), key_pair([self.key; 32]).0).unwrap();
    }

    async fn adopt(&mut self) {
        let dataset = self.keyless().with_signing_key(self.key_file());
        let name = cities(&self.start(&dataset, "").await.read())[&1].clone();
        let adoption = Signer::new(&dataset, "owner").adopt().await.unwrap();
        self.id =
            adoption.table.lines().filter(|line| !line.starts_with("publish")).collect::<Vec<_>>().join("\n");
        self.names.insert(adoption.entry.latest.unwrap().hash, name);
    }

    async fn publish(&mut self, dataset: &Dataset, options: CycleOptions) -> Result<()> {
        let name = self.choices.number().to_string();
        let builder = Producer::builder(dataset, schema())
            .allow_shrink()
            .skip_stored_rules("the rules only have to survive")
            .memory(Memory::Heap)
            .takeover(TakeoverPolicy::TakeOver);
        let mut producer = builder.break_if_unreadable(options.accept_break).start().await?;
        producer.cycle_with(options, |writer| add(writer, &[(1, &name), (2, "Oslo")])).await?;
        self.names.insert(producer.entry().latest.unwrap().hash, name);
        producer.stop().await;
        Ok(())
    }

    async fn snapshot(dataset: &Dataset, version: Option<Version>) -> Result<()> {
        let loader = VersionLoader::open(dataset, &Memory::Heap)?;
        SnapshotBuilder::new(loader, "owner", Compression::default()).build(version).await.map(drop)
    }

    async fn retain(dataset: &Dataset, versions: u64) {
        let policy = RetentionPolicy { versions, max_age: Duration::ZERO };
        Retention::new(dataset, "owner", policy).run(&()).await.unwrap();
    }

    async fn back_up(&mut self) {
        let (mut objects, inner) = (Vec::new(), self.store.inner());
        for object in inner.list(None).try_collect::<Vec<_>>().await.unwrap() {
            let bytes = inner.get(&object.location).await.unwrap().bytes().await.unwrap();
            objects.push((object.location, bytes));
        }
        self.backups.push(objects);
    }

    /// Does one thing with the current key. Pins, rollouts and snapshots may be refused.
    async fn work(&mut self) {
        let (dataset, ring) = (self.owner(), *self.choices.pick(&RINGS));
        let (last, bytes) = log_of(&self.store).await.pop_last().unwrap();
        let latest = LogEntry::decode(bytes, last).unwrap().entry.latest_version();
        let recent = Version(latest.0.saturating_sub(self.choices.below(3) as u64));
        let mut operator = Operator::new(&dataset, "owner");
        match self.choices.below(16) {
            0 => _ = operator.pin(ring, recent, "a pin").await,
            1 | 2 => release_newest(&dataset, ring).await,
            3 => _ = operator.take_back("bad").await,
            4 | 5 => _ = Self::snapshot(&dataset, Some(recent)).await,
            6..9 => Self::retain(&dataset, 1 + self.choices.below(3) as u64).await,
            9 => _ = Signer::new(&dataset, "owner").renew().await.unwrap(),
            10 => {
                let rule = Rule { kind: "min-count".to_owned(), text: last.to_string() };
                rules::change(&dataset, "owner", "", &|_| Ok(vec![rule.clone()])).await.unwrap();
            }
            11 => self.back_up().await,
            other => {
                let plan = Staging::Plan("canary:1h,100%".parse().unwrap());
                let staging = if other == 12 { plan } else { Staging::ByPolicy };
                let options =
                    CycleOptions { snapshot: self.choices.chance(35), staging, ..CycleOptions::default() };
                if let Err(error) = self.publish(&dataset, options).await {
                    assert_eq!(other, 12, "{error}");
                }
            }
        }
    }

    /// Makes a repair necessary.
    async fn suffer(&mut self) {
        let last = *log_of(&self.store).await.last_key_value().unwrap().0;
        self.seen = self.seen.max(last);
        let trouble = self.choices.below(4);
        if trouble == 0 {
            let forged = ObjectName::LogEntry(Sequence(last.0 + 1));
            self.keyless().put(&forged, Bytes::from_static(b"forged")).await.unwrap();
        } else if trouble == 1 {
            let inner = self.store.inner();
            for object in inner.list(None).try_collect::<Vec<_>>().await.unwrap() {
                inner.delete(&object.location).await.unwrap();
            }
            for (path, bytes) in self.choices.pick(&self.backups) {
                inner.put(path, bytes.clone().into()).await.unwrap();
            }
        }
        // The key is stolen or lost.
        if trouble > 1 || self.choices.chance(30) {
            self.change_key();
        }
    }

    async fn recover(&mut self) {
        let log = log_of(&self.store).await;
        let decoded = log.iter().filter_map(|(number, bytes)| LogEntry::decode(bytes.clone(), *number).ok());
        let mut entries: Vec<_> = decoded.map(|stored| stored.entry).collect();
        if entries.iter().any(|entry| !entry.signatures.is_empty()) {
            entries.retain(|entry| !entry.signatures.is_empty());
        }
        let (chosen, above) = (self.choices.pick(&entries).clone(), Some(self.seen));
        let mut signer = Signer::new(&self.trusting(1), "owner");
        let (repair, way) =
            match signer.repair(chosen.sequence, above).await.map_err(|error| error.to_string()) {
                Ok(repair) if repair.floor > chosen.floor => (repair, "higher floor"),
                Ok(repair) => (repair, "as it was"),
                Err(advice) if advice.contains("--adopt") => {
                    self.adopt().await;
                    (signer.repair(advised_entry(&advice), above).await.unwrap(), "adoption")
                }
                Err(advice) if advised_entry(&advice) != chosen.sequence && self.choices.chance(50) => {
                    (signer.repair(advised_entry(&advice), above).await.unwrap(), "other entry")
                }
                Err(advice) => {
                    assert!(advice.contains("--accept-loss"), "{advice}");
                    (signer.accept_loss(true).repair(chosen.sequence, above).await.unwrap(), "loss")
                }
            };
        self.ways.push(way);
        match way {
            "loss" => self.replace_lost_versions().await,
            "as it was" | "higher floor" => assert_eq!(repair.targets, chosen.targets),
            _ => {}
        }
        self.check(way).await;
        // Retention deletes the entry of the repair at last, but keeps a forged one.
        if self.choices.chance(40) {
            self.replace_lost_versions().await;
            self.check("retention after the repair").await;
        }
    }

    /// The steps that `sign --accept-loss` prints.
    async fn replace_lost_versions(&mut self) {
        let dataset = self.owner();
        let options = CycleOptions { accept_break: true, staging: Staging::Now, ..CycleOptions::default() };
        self.publish(&dataset, options).await.unwrap();
        for ring in RINGS {
            release_newest(&dataset, ring).await;
        }
        Self::snapshot(&dataset, None).await.unwrap();
        Self::retain(&dataset, 1).await;
    }

    async fn start(&self, dataset: &Dataset, ring: &str) -> Consumer {
        let builder = Consumer::builder(dataset).memory(Memory::Heap).ring(ring).wait(Wait::Never);
        builder
            .start()
            .await
            .unwrap_or_else(|error| panic!("no new host starts after {:?}: {error}", self.ways))
    }

    async fn check(&mut self, after: &str) {
        let (last, bytes) = log_of(&self.store).await.pop_last().unwrap();
        let tail = LogEntry::decode(bytes, last).unwrap().entry;
        for ring in RINGS {
            let dataset = self.owner();
            let served = cities(&self.start(&dataset, ring).await.read());
            assert_eq!(served[&1], self.names[&tail.target(ring).manifest.unwrap().hash], "after {after}");
        }
        for dataset in [self.owner(), self.keyless()] {
            verify(&dataset, VerifyOptions::default())
                .await
                .unwrap_or_else(|error| panic!("after {after}: {error}"));
            rules::read(&dataset).await.unwrap_or_else(|error| panic!("after {after}: {error}"));
        }
    }
}

/// Returns the entry of the first repair in `advice`.
fn advised_entry(advice: &str) -> Sequence {
    let (_, rest) = advice.split_once("--from ").unwrap_or_else(|| panic!("no repair is advised: {advice}"));
    Sequence(rest.split([' ', '`']).next().unwrap().parse().unwrap())
}
