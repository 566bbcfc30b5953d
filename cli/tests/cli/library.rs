//! A program that uses the Rust library beside the command line.

use hollowcast::consumer::{ConsumerBuilder, Memory};
use hollowcast::{Consumer, Dataset, ErrorKind, Producer, Schema, Version};
use serde_json::json;

use crate::support::Sandbox;

fn published(record: &str, rest: &[&str]) -> (Sandbox, Dataset) {
    let sandbox = Sandbox::new();
    sandbox.publish("1.jsonl", record, &[&["--type=Item", "--key=id"], rest].concat()).succeeds();
    let dataset = Dataset::open(sandbox.dataset()).unwrap();
    (sandbox, dataset)
}

async fn start(builder: ConsumerBuilder) -> Consumer {
    Box::pin(builder.memory(Memory::Heap).start()).await.unwrap()
}

#[tokio::test]
async fn a_clone_outlives_its_consumer_and_has_its_status_and_metrics() {
    let (sandbox, dataset) = published(r#"{"id":1,"n":1}"#, &[]);
    let picky = Consumer::builder(&dataset)
        .metrics_name("shop")
        .accept(|old, _| old.map_or(Ok(()), |_| Err("too new".into())));
    let original = start(picky).await;
    let consumer = original.clone();
    drop(original);
    sandbox.publish("2.jsonl", r#"{"id":1,"n":2}"#, &[]).succeeds();
    consumer.refresh().await.unwrap_err();
    consumer.health().unwrap();
    let status = consumer.status();
    assert_eq!((status.version, status.target, status.hold), (Version(1), Version(2), None));
    assert!(status.error.unwrap().contains("too new"));
    assert!(consumer.metrics().contains("\nhollowcast_refresh_failing{dataset=\"shop\"} 1\n"));

    sandbox.run("pin", &["1"]).succeeds();
    consumer.refresh().await.unwrap();
    let status = json!(consumer.status());
    assert_eq!(
        json!(["newest", "target", "hold", "error"].map(|name| &status[name])),
        json!([2, 1, "pinned", null])
    );
    let both = Consumer::metrics_of([&consumer, &start(Consumer::builder(&dataset)).await]);
    assert_eq!(both.matches("\nhollowcast_dataset_version{").count(), 2);
    assert_eq!(both.matches("# TYPE hollowcast_dataset_version ").count(), 1);
}

#[tokio::test]
async fn a_record_is_serialized_as_it_was_published() {
    let record = concat!(
        r#"{"id":"a","in stock":true,"none":null,"share":0.1,"limit":"-Infinity","bytes":"AQI=","at":{"rows":[[1],[]]},"#,
        r#""names":{"de":["Lampe"],"en":null},"any":{"z":123456789012345678901234567890,"a":[1.10]}}"#
    );
    let columns = ["none=Int8", "share=Float32", "limit=Float64", "bytes=Data", "names=map", "any=json"];
    let (_sandbox, dataset) = published(record, &columns.map(|column| ["--column", column]).concat());
    let state = start(Consumer::builder(&dataset)).await.state();
    let item = state.records("Item").unwrap().get("a").unwrap().unwrap();
    assert_eq!(serde_json::to_string(&item).unwrap(), record);
    let (text, start) =
        (format!("{item:?}"), r#"Item { id: "a", in stock: true, none: null, share: 0.1, limit: -inf, "#);
    assert!(text.starts_with(start) && text.len() < 2 * record.len(), "{text}");
}

#[tokio::test]
async fn only_a_live_producer_blocks_the_next() {
    let (_sandbox, dataset) = published(r#"{"id":1}"#, &[]);
    let open = || Box::pin(Producer::builder(&dataset, Schema::default()).memory(Memory::Heap).start());
    drop(open().await.unwrap());
    let live = open().await.unwrap();
    assert_eq!(open().await.err().map(|error| error.kind()), Some(ErrorKind::Conflict));
    live.stop().await;
}
