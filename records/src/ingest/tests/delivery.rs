//! Records that reach their sink through the queue of a comparison.

use std::sync::Mutex;

use hollowcast::internal::state::RowComparison;
use hollowcast::internal::wire::StructReader;
use hollowcast::producer::{Memory, Writer};
use hollowcast::{Error, ErrorKind, Producer, Store};

use super::{csv, first_type, inferred, observed};
use crate::ingest::values::encode::deliver;
use crate::ingest::{Delivery, EncodeOptions};

/// Delivers the ids 0 to 99, of which 40 has a long name and `misfit` is no number. Returns those that the sink accepted, and the error.
async fn delivered(refused: u64, misfit: u64) -> (Vec<u64>, String) {
    let schema = inferred(&observed(csv("id,name\n1,a\n")).unwrap(), &["id"], None).schema;
    let dataset = Store::memory().dataset("items").unwrap();
    let mut producer =
        Producer::builder(&dataset, schema.clone()).memory(Memory::Heap).start().await.unwrap();
    let (index, options) = (first_type(&schema), EncodeOptions::default());
    let fill = |writer: &Writer| {
        let (file, add) = (csv("id,name\n7,old\n"), |record: &[u64]| writer.add_words(index, record));
        Ok(deliver(&[file], &schema, index, Delivery::AtOnce, options, &|_| {}, &add)?)
    };
    producer.cycle(fill).await.unwrap();
    let row = |id| {
        let name = "n".repeat(if id == 40 { 10_000 } else { 1 });
        format!("{id}{},{name}\n", if id == misfit { "x" } else { "" })
    };
    let file = csv(format!("id,name\n{}", (0..100).map(row).collect::<String>()));
    let accepted = Mutex::new(Vec::new());
    let sink = |record: &[u64]| {
        let id = StructReader::root(record)?.u64(0);
        if id == refused {
            return Err(Error::new(ErrorKind::Invalid, "refused"));
        }
        accepted.lock().unwrap().push(id);
        Ok(())
    };
    let comparison = RowComparison::new(producer.state(), index).unwrap();
    let delivery = Delivery::Compared(&comparison, &|_| unreachable!("no record is unchanged"));
    let result = deliver(&[file], &schema, index, delivery, options, &|_| {}, &sink);
    (accepted.into_inner().unwrap(), result.err().map_or_default(|error| error.to_string()))
}

#[tokio::test]
async fn the_queue_keeps_all_records_and_the_line_of_the_first_error() {
    assert_eq!(delivered(100, 100).await, ((0..100).collect(), String::new()));
    for (refused, misfit) in [(0, 100), (31, 100), (35, 100), (40, 100), (99, 100), (5, 6), (6, 5), (31, 50)]
    {
        let (first, (accepted, error)) = (refused.min(misfit), delivered(refused, misfit).await);
        assert_eq!(accepted, (0..first).collect::<Vec<_>>());
        assert!(error.starts_with(&format!("file:{}:", first + 2)), "{error}");
        assert_eq!(error.contains("refused"), refused < misfit, "{error}");
    }
}
