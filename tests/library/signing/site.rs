//! A signed dataset of cities in memory, with its keys, its trust file and the state directories of some hosts.

use std::fmt::Debug;
use std::fs;
use std::path::PathBuf;

use ed25519_dalek::{Signer as _, SigningKey};
use futures::TryStreamExt;
use hollowcast::consumer::{ConsumerBuilder, LogEntry, Memory, Wait};
use hollowcast::identifiers::Sequence;
use hollowcast::internal::prelude::*;
use hollowcast::internal::signing::key_pair;
use hollowcast::internal::store::ObjectName;
use hollowcast::producer::{Deltas, ProducerBuilder, TakeoverPolicy};
use hollowcast::signing::Signer;
use hollowcast::tools::{VerificationReport, VerifyOptions, verify};
use hollowcast::{Consumer, Dataset, ErrorKind, Operator, Producer, Result, Store};
use object_store::ObjectStoreExt;
use object_store::path::Path;

use crate::rules::fixture::hourly_polls;
use crate::support::cities::{add, cities, schema};
use crate::support::{newest_entry, published};

/// Keys are named by the byte that fills their seed.
pub(super) const OWNER: u8 = 1;
pub(super) const SECOND: u8 = 2;
pub(super) const STRANGER: u8 = 9;

pub(super) struct Site {
    pub(super) store: Store,
    pub(super) folder: tempfile::TempDir,
}

impl Site {
    pub(super) fn empty() -> Self {
        Self { store: Store::memory(), folder: tempfile::tempdir().unwrap() }
    }

    /// Has the signed versions "one" and "two", without patches. Their commits are entries 3 and 5.
    pub(super) async fn new() -> Self {
        Self::with(|builder| builder).await
    }

    /// As [`Site::new`], with further settings for the first version.
    pub(super) async fn with(configure: impl FnOnce(ProducerBuilder) -> ProducerBuilder) -> Self {
        let site = Self::empty();
        site.adopt().await;
        let first = configure(producer(&site.signing(OWNER)).deltas(Deltas::Rows));
        Box::pin(publish(first, "one")).await.unwrap();
        site.publish("two").await.unwrap();
        site
    }

    /// Turns signing on, and writes the trust file.
    pub(super) async fn adopt(&self) {
        let owned = self.keyless().with_signing_key(self.key(OWNER));
        fs::write(self.trust_file(), Signer::new(&owned, "ops").adopt().await.unwrap().table).unwrap();
    }

    pub(super) fn key(&self, seed: u8) -> PathBuf {
        let path = self.folder.path().join(format!("key-{seed}.pem"));
        fs::write(&path, key_pair([seed; 32]).0).unwrap();
        path
    }

    pub(super) fn trust_file(&self) -> PathBuf {
        self.folder.path().join("trust.toml")
    }

    /// Replaces all that the trust file says besides the id.
    pub(super) fn trust(&self, seeds: &[u8], min_entry: u64) {
        let old = fs::read_to_string(self.trust_file()).unwrap();
        let id = old.lines().find(|line| line.starts_with("id")).unwrap();
        let keys: Vec<_> =
            seeds.iter().map(|seed| format!("key-{seed} = {:?}", key_pair([*seed; 32]).1)).collect();
        let text = format!("[places]\n{id}\nmin_entry = {min_entry}\npublish = {{ {} }}\n", keys.join(", "));
        fs::write(self.trust_file(), text).unwrap();
    }

    pub(super) fn keyless(&self) -> Dataset {
        self.store.dataset("places").unwrap()
    }

    pub(super) fn checked(&self) -> Dataset {
        self.keyless().with_trust(self.trust_file())
    }

    pub(super) fn signing(&self, seed: u8) -> Dataset {
        self.checked().with_signing_key(self.key(seed))
    }

    pub(super) fn signer(&self, seed: u8) -> Signer {
        Signer::new(&self.signing(seed), "ops")
    }

    pub(super) fn operator(&self) -> Operator {
        Operator::new(&self.signing(OWNER), "ops")
    }

    /// Publishes a version as a writer without a state directory.
    pub(super) async fn publish(&self, name: &str) -> Result<()> {
        Box::pin(publish(producer(&self.signing(OWNER)), name)).await
    }

    pub(super) fn host(&self, name: &str) -> Memory {
        Memory::Mapped(Some(self.folder.path().join(name)))
    }

    /// Starts a consumer with the trust file, and waits for the refresh after its first poll.
    pub(super) async fn start(&self, host: &str) -> Result<Consumer> {
        let consumer = consumer(&self.checked()).memory(self.host(host)).start().await?;
        tokio::task::yield_now().await;
        // Refreshes take turns.
        let _ = consumer.refresh().await;
        Ok(consumer)
    }

    pub(super) async fn verify(&self) -> Result<VerificationReport> {
        verify(&self.checked(), VerifyOptions::default()).await
    }

    pub(super) async fn tail(&self) -> LogEntry {
        newest_entry(&self.keyless()).await
    }

    pub(super) async fn get(&self, name: ObjectName) -> Vec<u8> {
        self.keyless().get(&name, 1 << 20).await.unwrap().to_vec()
    }

    pub(super) async fn put(&self, name: ObjectName, bytes: Vec<u8>) {
        self.keyless().put(&name, bytes).await.unwrap();
    }

    pub(super) async fn delete_entries(&self, numbers: impl IntoIterator<Item = u64>) {
        for number in numbers {
            self.keyless().delete(&entry(number)).await.unwrap();
        }
    }

    /// Writes the tail again without its signature, after which writers without keys go on.
    pub(super) async fn strip(&self) {
        let stripped = LogEntry { signatures: Vec::new(), ..self.tail().await };
        self.put(stripped.name(), stripped.encode().unwrap().bytes.to_vec()).await;
    }

    /// Appends an unsigned entry, and then a version "forged" under the name of the real producer.
    pub(super) async fn forge(&self) {
        let tail = self.tail().await;
        let signed = self.get(tail.name()).await;
        self.strip().await;
        Box::pin(publish(producer(&self.keyless()).skip_stored_rules("forged"), "forged")).await.unwrap();
        self.put(tail.name(), signed).await;
    }

    /// Replaces all objects by those of `other`.
    pub(super) async fn replace_by(&self, other: &Self) {
        for path in other.paths().await {
            let bytes = other.store.client().get(&path).await.unwrap().bytes().await.unwrap();
            self.store.client().put(&path, bytes.into()).await.unwrap();
        }
        let kept = other.paths().await;
        for path in self.paths().await.iter().filter(|path| !kept.contains(path)) {
            self.store.client().delete(path).await.unwrap();
        }
    }

    pub(super) async fn paths(&self) -> Vec<Path> {
        self.store.client().list(None).map_ok(|object| object.location).try_collect().await.unwrap()
    }
}

pub(super) fn entry(number: u64) -> ObjectName {
    ObjectName::LogEntry(Sequence(number))
}

pub(super) fn producer(dataset: &Dataset) -> ProducerBuilder {
    let builder = Producer::builder(dataset, schema()).writer("importer").allow_shrink();
    builder.memory(Memory::Heap).takeover(TakeoverPolicy::TakeOver)
}

/// A consumer that refreshes only when the test asks it to.
pub(super) fn consumer(dataset: &Dataset) -> ConsumerBuilder {
    let builder = Consumer::builder(dataset).first_refresh(std::time::Duration::from_secs(60));
    builder.memory(Memory::Heap).wait(Wait::Never).poll(hourly_polls())
}

/// Claims the dataset, and publishes a version in which city 1 has this `name`.
pub(super) async fn publish(producer: ProducerBuilder, name: &str) -> Result<()> {
    let mut producer = producer.start().await?;
    let others = (2..200).map(|id| (id, "Elsewhere"));
    let cities: Vec<_> = others.chain([(1, name)]).collect();
    published(producer.cycle(|writer| add(writer, &cities)).await);
    producer.stop().await;
    Ok(())
}

/// The name of city 1.
pub(super) fn served(consumer: &Consumer) -> String {
    cities(&consumer.read())[&1].clone()
}

/// Signs a stored entry again as `docs/internals/format.md` says.
pub(super) fn sign_again(entry: &mut Vec<u8>, seed: u8) {
    let key = SigningKey::from_bytes(&[seed; 32]);
    entry.truncate(entry.len() - 96);
    entry.extend(key.verifying_key().to_bytes());
    entry.extend(key.sign(&[b"hollowcast log entry 1\0", &entry[..]].concat()).to_bytes());
}

#[track_caller]
pub(super) fn fails<T>(result: Result<T>, kind: ErrorKind, texts: &[impl AsRef<str> + Debug]) {
    let Err(error) = result else { panic!("expected an error with {texts:?}") };
    assert_eq!(error.kind(), kind, "{error}");
    assert!(texts.iter().all(|text| error.to_string().contains(text.as_ref())), "{texts:?} in {error}");
}
