//! Derived structs are published and read back.

mod allocations;
mod attributes;
mod compile_errors;
mod evolution;
mod flattened;
mod json_fields;
mod lookups;
mod losses;
mod omitted;
mod owned;
mod plain_reads;
mod scans;
mod searches;
mod serialized;
#[expect(dead_code, reason = "only its test runs")]
#[path = "../examples/service.rs"]
mod service;
mod shapes;
mod subsets;
mod unfilled;
#[path = "../../../src/waiting.rs"]
mod waiting;

use std::fmt::Display;
use std::sync::Mutex;

use hollowcast::consumer::{ConsumerBuilder, Memory, Packing, Wait};
use hollowcast::internal::prelude::*;
use hollowcast::producer::{CycleOptions, CycleOutcome, ProducerBuilder};
use hollowcast::tools::json::JsonPrinter;
use hollowcast::{Consumer, Dataset, Producer, Record, Result, Schema, Store};
use hollowcast_records::Publish;
use hollowcast_records::ingest::Source;
use hollowcast_records::publication::{Checks, Input, InputOptions, Publisher, Typed};
use serde::{Deserialize, Serialize};
use tempfile::TempDir;

#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, Record)]
struct Item<T> {
    #[hollowcast(key)]
    id: u32,
    value: T,
}

fn items<T>(values: impl IntoIterator<Item = T>) -> Vec<Item<T>> {
    (1..).zip(values).map(|(id, value)| Item { id, value }).collect()
}

/// A dataset in memory, with the type `Item`.
struct Fixture(Dataset);

impl Fixture {
    fn new() -> Self {
        Self(Store::memory().dataset("items").unwrap())
    }

    async fn of_csv(text: &str, columns: &[&str]) -> Self {
        Self::of_file(".csv", text, columns).await
    }

    async fn of_file(suffix: &str, text: &str, columns: &[&str]) -> Self {
        let fixture = Self::new();
        fixture.publish_file(suffix, text, columns).await;
        fixture
    }

    async fn publish_file(&self, suffix: &str, text: &str, columns: &[&str]) {
        let file = tempfile::NamedTempFile::with_suffix(suffix).unwrap();
        std::fs::write(&file, text).unwrap();
        let publisher = Publisher::new(InputOptions {
            type_name: Some("Item".into()),
            keys: vec!["id".parse().unwrap()],
            columns: columns.iter().map(|column| column.parse().unwrap()).collect(),
            ..InputOptions::default()
        })
        .checks(Checks { allow_shrink: true, ..Checks::default() });
        let sources = vec![Typed { type_name: None, value: Source::open(file.path(), None).unwrap() }];
        let draft = publisher.draft(self.producer(), |_| Ok(Input { sources, deletes: Vec::new() }));
        Box::pin(Box::pin(draft).await.unwrap().publish(CycleOptions::default())).await.unwrap();
    }

    fn publish(&self) -> Publish {
        Publish::to(&self.0).producer(|producer| producer.memory(Memory::Heap))
    }

    fn producer(&self) -> ProducerBuilder {
        Producer::builder(&self.0, Schema::default()).memory(Memory::Heap)
    }

    fn consumer(&self) -> ConsumerBuilder {
        Consumer::builder(&self.0).memory(Memory::Heap).wait(Wait::Never)
    }

    /// Publishes through serde, with an inferred type.
    async fn infer(&self, records: &[impl Serialize]) -> Result<CycleOutcome> {
        let mut producer = self.producer().start().await?;
        let outcome = Box::pin(async {
            producer.infer_type("Item", &["id"], records)?;
            producer.cycle(|writer| records.iter().try_for_each(|it| writer.add_serialized("Item", it))).await
        })
        .await;
        Box::pin(producer.stop()).await;
        outcome
    }

    /// Reads the record 1 through the guard.
    async fn first<T: for<'s> hollowcast::state::FromRow<'s>>(&self) -> Result<T> {
        Ok(self.consumer().record::<T>().start().await?.read().get(1)?.unwrap())
    }

    /// Returns the record 1 as `export` prints it.
    async fn json(&self) -> String {
        let (state, mut json) = (self.consumer().start().await.unwrap().state(), Vec::new());
        let record = state.records("Item").unwrap().get(1).unwrap().unwrap();
        JsonPrinter::new(state.schema())
            .print(state.schema().types()[0].structure, record.reader(), &mut json)
            .unwrap();
        String::from_utf8(json).unwrap()
    }
}

/// Starts a consumer whose rows are all packed, and returns it with its state directory.
async fn start_packed(builder: ConsumerBuilder) -> (Consumer, TempDir) {
    let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let builder = builder.memory(Memory::Mapped(Some(folder.path().into()))).packed(true);
    let consumer = Box::pin(builder.start()).await.unwrap();
    waiting::until(|| consumer.packing() == Some(Packing::Finished)).await;
    assert!(consumer.read().tables()[0].rows().all(|row| row.is_packed()));
    (consumer, folder)
}

/// Takes the warnings about one dataset since the last call, and keeps those of other tests.
fn warnings_of(dataset: &str) -> Vec<String> {
    static WARNINGS: Mutex<Vec<String>> = Mutex::new(Vec::new());
    hollowcast::internal::warnings::collect(|| {
        WARNINGS.lock().unwrap().extend(hollowcast::internal::warnings::take());
    });
    WARNINGS.lock().unwrap().extract_if(.., |it| it.starts_with(&format!("{dataset}:"))).collect()
}

#[track_caller]
fn assert_refused<T>(result: Result<T, impl Display>, parts: &[&str]) {
    let message = result.err().expect("it is refused").to_string();
    assert!(parts.iter().all(|part| message.contains(part)) && !message.contains(" --"), "{message}");
}

#[track_caller]
fn assert_unchanged(outcome: Result<CycleOutcome>) {
    assert!(matches!(outcome.unwrap(), CycleOutcome::Unchanged(_)));
}

#[track_caller]
fn assert_delta(outcome: Result<CycleOutcome>) {
    assert!(matches!(outcome.unwrap(), CycleOutcome::Published(version) if version.bytes.delta.is_some()));
}

#[test]
fn the_pages_show_the_tested_code() {
    let (page, service) = (include_str!("../../../docs/rust.md"), include_str!("../examples/service.rs"));
    assert!(page.contains(service) && service.lines().count() <= 60);
    let words = |text: &str| text.split_whitespace().collect::<String>();
    let tested = words(&[service, include_str!("lookups.rs"), include_str!("evolution.rs")].concat());
    let reference = include_str!("../../../docs/reference/rust.md");
    let reference = reference.split_once("## With generated code").unwrap().0;
    for page in [page, reference, include_str!("../../../README.md")] {
        for block in page.split("```rust\n").skip(1) {
            for part in block.split_once("```").unwrap().0.split("\n\n") {
                assert!(tested.contains(&words(part)), "{part}");
            }
        }
    }
}
