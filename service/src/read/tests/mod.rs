//! Publishes the airports of four releases, and compares answers with the published files.

mod airports;
mod costs;
mod fleet;
mod following;
mod older;
mod past;
mod reading;

use std::time::{Duration, Instant};

use serde_json::Value;

use super::*;
use crate::waiting::{PATIENCE, until};
use airports::{Airports, airports};

/// Starts a service for the published airports and waits until it has the newest version.
async fn service(airports: &Airports) -> (tempfile::TempDir, Datasets, std::sync::Arc<Followed>) {
    let state_directory = tempfile::tempdir().unwrap();
    let options = Options {
        sources: vec![Source::Dataset(airports.dataset())],
        state_directory: Some(state_directory.path().to_owned()),
        ..Options::default()
    };
    let datasets = Datasets::start(options).unwrap();
    let followed = datasets.get("airports").unwrap();
    until(|| followed.current().is_ok()).await;
    (state_directory, datasets, followed)
}

fn soon() -> Instant {
    Instant::now() + PATIENCE
}

fn json(record: &serde_json::value::RawValue) -> Value {
    serde_json::from_str(record.get()).unwrap()
}
