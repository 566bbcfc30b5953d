//! Helps to test code that reads a dataset.

use crate::consumer::{Consumer, Memory, Wait};
use crate::error::Result;
use crate::producer::{CycleOptions, Producer};
use crate::record::Keyed;
use crate::schema::Schema;
use crate::store::Store;

/// Returns a consumer that has these records and the indexes of their type. Its dataset is in memory.
///
/// # Errors
/// `Invalid` if the records cannot be published, for example because two have the same key.
pub async fn consumer<T: Keyed>(records: &[T]) -> Result<Consumer> {
    let dataset = Store::memory().dataset("test")?;
    let mut producer = Producer::builder(&dataset, Schema::default()).memory(Memory::Heap).start().await?;
    producer.declare::<T>()?;
    // Without a record, only a tag makes a version.
    let tags = [("test".to_owned(), "true".to_owned())].into();
    let options = CycleOptions { allow_empty: true, tags, publish_tags: true, ..CycleOptions::default() };
    let cycle =
        producer.cycle_with(options, |writer| records.iter().try_for_each(|it| writer.add_record(it)));
    Box::pin(cycle).await?;
    Box::pin(producer.stop()).await;
    let consumer = Consumer::builder(&dataset).memory(Memory::Heap).packed(false).wait(Wait::Never);
    Box::pin(consumer.record::<T>().start()).await
}
