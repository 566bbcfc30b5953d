//! Files that cannot be published.

use arrow_array::{IntervalYearMonthArray, StringArray, TimestampMicrosecondArray};
use parquet::basic::{Compression, ZstdLevel};

use super::*;

async fn refusal(file: &[u8]) -> String {
    Items::new().refusal(&[file], InputOptions::default()).await
}

#[tokio::test]
async fn a_column_of_huge_values_is_refused_by_its_metadata() {
    let texts = table(vec![("v", Arc::new(StringArray::from(vec!["a".repeat(17 << 20)])))]);
    let properties = WriterProperties::builder().set_compression(Compression::ZSTD(ZstdLevel::default()));
    let file = file_with(&texts, properties.set_dictionary_enabled(false).build());
    assert_has(&refusal(&file).await, &["column v has a value that exceeds 16 MiB"]);
}

#[tokio::test]
async fn types_and_values_without_a_field_are_refused_by_name() {
    assert_has(
        &refusal(&file(IntervalYearMonthArray::from(vec![1]))).await,
        &["column v has the type Interval"],
    );
    let endless = file(TimestampMicrosecondArray::from(vec![0, i64::MAX]));
    assert_has(&refusal(&endless).await, &["file:2: field v", "timestamp(us)", "infinity"]);
    let ids = Arc::new(Int64Array::from(vec![1]));
    let twice = file_with(&table(vec![("id", ids)]), WriterProperties::default());
    assert_has(&refusal(&twice).await, &["two columns are called id"]);
}

#[tokio::test]
async fn a_null_in_the_key_names_its_row() {
    let ids: ArrayRef = Arc::new((0..3000).map(|id| (id != 2500).then_some(id)).collect::<Int64Array>());
    let file = file_with(&RecordBatch::try_from_iter([("id", ids)]).unwrap(), WriterProperties::default());
    assert_has(&refusal(&file).await, &["file:2501: field id", "part of the key"]);
}
