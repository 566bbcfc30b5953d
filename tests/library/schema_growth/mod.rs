//! Schemas that gain fields and types while a dataset is in use.

mod fifty_versions;

use std::sync::Arc;

use hollowcast::consumer::Memory;
use hollowcast::dynamic::RecordBuilder;
use hollowcast::internal::loader::VersionLoader;
use hollowcast::operator::LogEntry;
use hollowcast::producer::TakeoverPolicy;
use hollowcast::schema::DeclaredType;
use hollowcast::{Dataset, Producer, Schema, Store};

use crate::support::declarations::{self, fields};
use crate::support::{newest_entry, published};

/// Starts a producer that takes over from any other.
async fn producer(dataset: &Dataset, schema: Schema) -> Producer {
    let builder = Producer::builder(dataset, schema).memory(Memory::Heap);
    builder.takeover(TakeoverPolicy::TakeOver).start().await.unwrap()
}

/// Record types with these names. Their only field is the key.
fn schema(types: &[&str]) -> Schema {
    let id = || fields(&[("id", DeclaredType::UInt32)]);
    declarations::schema(types.iter().map(|name| (*name, &["id"][..], id())).collect())
}

/// A record of a type that has only a key.
fn key_only(id: u32) -> Vec<u64> {
    let mut record = RecordBuilder::new();
    let root = record.root(1, 0).unwrap();
    record.set_bits_at(root, 0, 32, id.into());
    record.words().to_vec()
}

/// The schema before does not have the type, so the reverse delta must not name it.
#[tokio::test(flavor = "multi_thread")]
async fn a_new_type_comes_by_delta_and_goes_by_reverse_delta_semantics_25() {
    let dataset = Store::memory().dataset("growing").unwrap();
    let mut before = producer(&dataset, schema(&["City"])).await;
    let first = before.cycle(|writer| writer.add_words(writer.type_index("City")?, &key_only(1)));
    let first = published(first.await);
    let city = Arc::clone(before.state());
    drop(before);
    let mut after = producer(&dataset, schema(&["City", "River"])).await;
    let second = after.incremental(|writer| writer.upsert_words(writer.type_index("River")?, &key_only(7)));
    let second = published(second.await);

    let loader = VersionLoader::open(&dataset, &Memory::Heap).unwrap();
    let entry = newest_entry(&dataset).await;
    let start = loader.move_to(None, &entry, &first.manifest).await.unwrap();
    let deltas_only = LogEntry { snapshots: Vec::new(), ..entry };
    let there = loader.move_to(Some(&start.loaded), &deltas_only, &second.manifest).await.unwrap();
    assert_eq!(there.route.name(), "delta");
    let rivers = there.loaded.state.table("River").expect("the new type");
    assert!(rivers.get_bytes(&7u32.to_le_bytes()).is_some());
    let back = loader.move_to(Some(&there.loaded), &deltas_only, &first.manifest).await.unwrap();
    assert_eq!(back.route.name(), "reverse delta");
    assert!(back.loaded.state.table("River").is_none());
    assert_eq!(back.loaded.state.fingerprint(), city.fingerprint());
}
