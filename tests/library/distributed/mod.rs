//! Distributed builds, with loops in place of an engine.

pub(crate) mod engine;
mod failures;
mod histories;
mod sections;
mod versions;

use hollowcast::internal::format::sections::sharding::ShardSizes;
use hollowcast::producer::distributed::Driver;
use hollowcast::{Error, ErrorKind, Result};

use crate::rules::fixture::Fixture;
use crate::support::cities::{city, schema};
use engine::Input;

/// Runs a test on a paused clock, and on a thread whose sections have about `section_bytes`.
pub(crate) fn on_one_thread(section_bytes: u64, test: impl AsyncFnOnce() + Send) {
    hollowcast::internal::workers::on_one_thread(|| {
        ShardSizes::intend_on_this_thread(section_bytes);
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
        runtime.unwrap().block_on(test());
    });
}

async fn driver(fixture: &Fixture) -> Driver {
    Driver::start(fixture.producer_builder(schema())).await.unwrap()
}

/// The cities with these numbers and the same name, for four tasks.
fn named(ids: std::ops::Range<u32>, name: &str) -> [Input; 1] {
    [Input::new("City", 4, ids.map(|id| city(id, name)))]
}

#[track_caller]
fn fails<T>(result: Result<T>, kind: ErrorKind, text: &str) -> Error {
    let Err(error) = result else { panic!("expected an error with {text:?}") };
    assert!(error.kind() == kind && error.to_string().contains(text), "{error:?}");
    error
}
