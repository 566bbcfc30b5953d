//! Values whose meaning would be lost are refused.

use arrow_array::{Date32Array, TimestampSecondArray};
use parquet::file::metadata::KeyValue;
use parquet::file::writer::SerializedFileWriter;
use parquet::schema::parser::parse_message_type;

use super::*;

/// Publishes a column with one of Spark's entries in the metadata. Returns the error, if there is one.
async fn refusal(column: ArrayRef, (key, value): (&str, &str)) -> Option<String> {
    let entry = KeyValue::new(format!("org.apache.spark.{key}"), value.to_owned());
    let properties = WriterProperties::builder().set_key_value_metadata(Some(vec![entry])).build();
    let file = file_with(&table(vec![("v", column)]), properties);
    Items::new().publish(&[&file], InputOptions::default()).await.err().map(|error| error.to_string())
}

/// The Gregorian calendar began 141,427 days before 1970, and 1900 began 2,208,988,800 seconds before it.
#[tokio::test]
async fn old_dates_in_the_legacy_calendar_of_spark_are_refused() {
    let day = |day: i32| -> ArrayRef { Arc::new(Date32Array::from(vec![day])) };
    let moment = |second: i64| -> ArrayRef {
        let micros = TimestampSecondArray::from(vec![second]).unary(|second| second * 1_000_000);
        Arc::new(arrow_array::TimestampMicrosecondArray::with_timezone_utc(micros))
    };
    for entry in [("legacyDateTime", ""), ("version", "2.4.8")] {
        for old in [day(-141_428), moment(-2_208_988_801)] {
            let error = refusal(old.clone(), entry).await.unwrap();
            assert!(error.contains("field v") && error.ends_with("CORRECTED"), "{error}");
            assert_eq!(refusal(old, ("version", "3.5.1")).await, None);
        }
        for recent in [day(-141_427), moment(-2_208_988_800)] {
            assert_eq!(refusal(recent, entry).await, None);
        }
    }
}

#[tokio::test]
async fn bytes_with_a_declared_meaning_are_refused() {
    let schema = parse_message_type("message m { required int64 id; required binary v (BSON); }").unwrap();
    let writer = SerializedFileWriter::new(Vec::new(), Arc::new(schema), Arc::default()).unwrap();
    let file = writer.into_inner().unwrap();
    let error = Items::new().publish(&[&file], InputOptions::default()).await.unwrap_err().to_string();
    assert!(error.contains("--omit v"), "{error}");
}
