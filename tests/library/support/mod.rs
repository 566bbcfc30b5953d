//! Helpers that several groups of tests share.

pub(crate) mod cities;
pub(crate) mod declarations;
pub(crate) mod documents;
pub(crate) mod flawed_snapshots;
pub(crate) mod moves;
pub(crate) mod packing;
pub(crate) mod part_sums;
pub(crate) mod releases;
#[path = "../../../src/waiting.rs"]
pub(crate) mod waiting;

use hollowcast::internal::log::Tail;
use hollowcast::operator::LogEntry;
use hollowcast::producer::{CycleOutcome, Publication};
use hollowcast::{Dataset, Result};

/// The version that a cycle published. Fails if nothing changed.
#[track_caller]
pub(crate) fn published(outcome: Result<CycleOutcome>) -> Publication {
    match outcome.unwrap() {
        CycleOutcome::Published(publication) => *publication,
        CycleOutcome::Unchanged(version) => panic!("nothing was published after version {version}"),
    }
}

/// The newest entry of the dataset's log.
pub(crate) async fn newest_entry(dataset: &Dataset) -> LogEntry {
    let mut tail = Tail::new(dataset.clone());
    tail.find().await.unwrap().expect("the dataset has a log").entry.clone()
}
