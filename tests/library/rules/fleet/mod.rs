//! Consumers as members of a fleet, on a paused clock that the store shares.

mod accept;
mod behind;
mod deaths;
mod limit;
mod reports;
mod rings;

use std::sync::Arc;
use std::time::Duration;

use hollowcast::consumer::{ConsumerBuilder, Memory, Objection, Wait};
use hollowcast::fleet::{Fleet, Report, TroubleKind};
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::faulty::{Faults, FaultyStore, dataset, environment};
use hollowcast::producer::TakeoverPolicy;
use hollowcast::{Consumer, Dataset, Operator, Producer, State};

use super::fixture::{grow, hourly_polls};
use crate::support::cities::schema;

/// A dataset whose version `n` has `n` cities, and a host.
struct World {
    /// The client of the consumers.
    store: Arc<FaultyStore>,
    /// The dataset as everyone else sees it.
    dataset: Dataset,
    folder: tempfile::TempDir,
}

impl World {
    async fn new() -> Self {
        let store = Arc::new(FaultyStore::new(1, Faults::none()));
        let dataset = dataset(&Arc::new(store.another_client(2, Faults::none())), "places", environment(1));
        let world = Self { store, dataset, folder: tempfile::tempdir().unwrap() };
        world.publish().await;
        world
    }

    async fn publish(&self) {
        let builder = Producer::builder(&self.dataset, schema()).memory(Memory::Heap);
        grow(&mut builder.takeover(TakeoverPolicy::TakeOver).start().await.unwrap(), 1).await;
    }

    async fn roll_out(&self, plan: &str) {
        self.operator().set_policy(Some(plan.parse().unwrap())).await.unwrap();
        self.publish().await;
    }

    fn operator(&self) -> Operator {
        Operator::new(&self.dataset, "ops")
    }

    /// A named consumer on the heap that refreshes only when the test asks it to.
    fn consumer(&self) -> ConsumerBuilder {
        self.consumer_through(&self.store)
    }

    fn consumer_through(&self, client: &Arc<FaultyStore>) -> ConsumerBuilder {
        let builder = Consumer::builder(&dataset(client, "places", self.dataset.environment().clone()));
        builder.name("proxy").host("edge").memory(Memory::Heap).wait(Wait::Never).poll(hourly_polls())
    }

    /// The same with the state directory of the host.
    fn resident(&self) -> ConsumerBuilder {
        self.consumer().memory(Memory::Mapped(Some(self.folder.path().to_owned())))
    }

    /// The reports, when all tasks have had their turn.
    async fn reports(&self) -> Vec<Report> {
        tokio::time::sleep(Duration::from_millis(1)).await;
        let members = Fleet::open(&self.dataset).unwrap().members().await.unwrap();
        members.into_iter().map(|member| member.report).collect()
    }

    async fn troubles(&self) -> Vec<(TroubleKind, u64)> {
        let troubles = self.reports().await.into_iter().filter_map(|report| report.trouble);
        troubles.map(|trouble| (trouble.kind, trouble.version.0)).collect()
    }

    /// Counts the requests of consumers since the last call that contain one of `parts`.
    fn requests(&self, parts: &[&str]) -> usize {
        let requests = self.store.requests();
        self.store.forget_requests();
        requests.iter().filter(|request| parts.iter().any(|part| request.contains(part))).count()
    }

    fn fetches(&self) -> usize {
        self.requests(&["manifests/", "snapshots/", "deltas/", "reverse/"])
    }
}

fn version(consumer: &Consumer) -> u64 {
    consumer.read().version().0
}

async fn start(builder: ConsumerBuilder) -> Consumer {
    builder.start().await.unwrap()
}

async fn pass(seconds: u64) {
    tokio::time::sleep(Duration::from_secs(seconds)).await;
}

fn all_but_two(_old: Option<&State>, new: &State) -> Result<(), Objection> {
    if new.len() == 2 { Err("two cities".into()) } else { Ok(()) }
}
