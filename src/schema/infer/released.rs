//! Functions that releases have offered, and that [`infer_with_labels`] replaces.

use super::column::Column;
use super::{Inference, InferenceError, InferenceOptions, Observed, infer_with_labels, inference};
use crate::schema::Schema;

/// Runs [`infer`](super::infer) with options.
pub fn infer_with(
    observed: &Observed<'_>,
    existing: Option<&Schema>,
    options: &InferenceOptions,
) -> Result<Inference, InferenceError> {
    inference(Column::of_records(observed, options, &[]), existing).map_err(|rejection| rejection.error)
}

/// Runs [`infer_with_labels`] without labels.
pub fn infer_with_advice(
    observed: &Observed<'_>,
    existing: Option<&Schema>,
    options: &InferenceOptions,
) -> crate::Result<Inference> {
    infer_with_labels(observed, existing, options, &[])
}
