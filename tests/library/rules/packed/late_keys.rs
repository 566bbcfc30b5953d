//! Snapshots whose rows lie in the wrong slots, which front ends notice only after their start (semantics 22).

use std::sync::Arc;

use hollowcast::ErrorKind;
use hollowcast::consumer::{Memory, Wait};
use hollowcast::internal::prelude::*;
use hollowcast::state::{IndexDefinition, RowBuffer};

use super::Site;
use super::restarts::is_packed_and_sealed;
use super::snapshots::flawed;
use crate::rules::fixture::Events;
use crate::rules::store::Answer;
use crate::support::cities::cities;
use crate::support::flawed_snapshots::{Flaw, spoil_newest_snapshot};
use crate::support::packing::{folder_on_disk, packed};

const WRONG_SLOT: &str = "has a record that belongs to another slot";

/// Returns a site whose only snapshot has two swapped cities, and their numbers. The host has not checked it yet.
async fn swapped() -> (Site, Vec<u32>) {
    let site = Site::packed(400).await;
    spoil_newest_snapshot(&site.fixture.dataset(), Flaw::Swap).await.unwrap();
    // No task of the consumer runs before this one waits again.
    let state = site.front_end().wait(Wait::Never).start().await.unwrap().state();
    let (mut buffer, mut hidden) = (RowBuffer::new(), Vec::new());
    for (id, name) in &site.cities {
        match buffer.get(state.records("City").unwrap(), *id).unwrap() {
            Some(city) => assert_eq!(city.reader().text(0).unwrap(), Some(name.as_str())),
            None => hidden.push(*id),
        }
    }
    assert_eq!(hidden.len(), 2);
    (site, hidden)
}

#[tokio::test(start_paused = true)]
async fn swapped_rows_answer_no_other_key_and_are_never_sealed_semantics_22() {
    let (site, _) = swapped().await;
    site.run_short_job().await;
    let consumer = packed(site.front_end().start().await.unwrap()).await;
    assert!(!consumer.read().is_intact());
    drop(consumer);
    for builder in [site.front_end(), site.builder()] {
        let error = builder.start().await.err().unwrap();
        assert!(error.kind() == ErrorKind::Corrupt && error.to_string().contains(WRONG_SLOT), "{error}");
    }
    site.fixture.store.answer("", Answer::Fail);
    assert!(site.front_end().wait(Wait::Never).start().await.is_err());
    assert!(!site.sections().iter().any(|path| is_packed_and_sealed(path)));
}

#[tokio::test(start_paused = true)]
async fn a_rust_consumer_finds_the_swapped_rows_that_a_short_job_has_left_semantics_22() {
    let (site, _) = swapped().await;
    let error = site.builder().start().await.err().unwrap().to_string();
    assert!(error.contains(WRONG_SLOT), "{error}");
    assert!(!site.sections().iter().any(|path| is_packed_and_sealed(path)));
}

#[tokio::test(start_paused = true)]
async fn a_delta_is_not_blamed_for_the_swapped_rows_below_it_semantics_22() {
    let (mut site, hidden) = swapped().await;
    site.change(1, hidden.into_iter(), false).await;
    let folder = folder_on_disk();
    let new_host = site.front_end().memory(Memory::Mapped(Some(folder.path().to_owned())));
    let error = new_host.start().await.err().unwrap().to_string();
    assert!(error.contains("snapshots/") && error.contains(WRONG_SLOT), "{error}");

    // This host has recorded the version before.
    let events = Arc::new(Events::default());
    let _restarted = site.front_end().listener(Arc::clone(&events) as _).start().await;
    let failures = events.failures();
    assert!(failures[0].contains(WRONG_SLOT), "{failures:?}");
    assert!(!failures.iter().any(|failure| failure.contains("deltas/")), "{failures:?}");
}

#[tokio::test(start_paused = true)]
async fn a_unique_index_is_not_blamed_for_a_row_that_a_snapshot_repeats_semantics_22() {
    let site = flawed(Flaw::Slots).await;
    let builder = site.front_end().index(IndexDefinition::unique("name", "City", ["name"]));
    assert_eq!(cities(&builder.start().await.unwrap().read()), site.cities);
}
