//! Infers a schema from the messages of a stream.

use super::column::Column;
use super::{ColumnLabel, Inference, InferenceOptions, Observed, Place, Rejection, inference};
use crate::schema::Schema;

/// Runs [`infer_with_labels`](super::infer_with_labels) on input that has no files and lines, and returns the parts of an error.
pub fn infer_from_messages(
    observed: &Observed<'_>,
    existing: &Schema,
    options: &InferenceOptions,
    labels: &[(String, ColumnLabel)],
    name_place: fn(Place) -> String,
) -> Result<Inference, Rejection> {
    let records = Column { name_place: Some(name_place), ..Column::of_records(observed, options, labels) };
    inference(records, Some(existing))
}
