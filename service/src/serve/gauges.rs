//! The metrics of the followed datasets. Their meters give most of them, as they do in the libraries.

use std::time::UNIX_EPOCH;

use crate::metrics::Metrics;
use crate::read::Datasets;

pub(super) fn register(metrics: &Metrics, datasets: &Datasets) {
    let metered = datasets.clone();
    metrics.include_meters(move || {
        let followed = metered.names().into_iter().filter_map(|name| metered.get(&name));
        followed.flat_map(|dataset| dataset.samples()).collect()
    });
    // All datasets share the directory, so it is listed once, and also before any of them has a version.
    let directory = metrics.consumer_gauge("hollowcast_state_directory_bytes");
    let (retired, listing_failing, datasets) =
        (metrics.retired_datasets(), metrics.listing_failing(), datasets.clone());
    metrics.before_reading(move || {
        retired.reset();
        for (name, at) in datasets.retired() {
            retired
                .with_label_values(&[name])
                .set(at.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs_f64());
        }
        if let Some(is_failing) = datasets.is_listing_failing() {
            listing_failing.with_label_values::<&str>(&[]).set(is_failing.into());
        }
        if let Some(bytes) = datasets.state_directory_bytes() {
            directory.with_label_values::<&str>(&[]).set(bytes as f64);
        }
    });
}
