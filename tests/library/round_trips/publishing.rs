//! Round trips of publishing: how many requests wait for each other.
//!
//! Each new writer spends one on the marker of a mirror, which it must read after the tail. The first cycle of a claim
//! spends another on the omitted columns, unless the writer has read them already, as the command line has.

use std::time::Duration;

use hollowcast::producer::CycleOutcome;
use hollowcast::{Dataset, Operator, Producer, Retention, RetentionPolicy, Schema, Version};

use super::{Distant, takes};
use crate::support::cities::{add_many, schema, upsert};
use crate::support::published;

impl Distant {
    /// The dataset has this many versions, which this host published.
    async fn published(versions: u32) -> Self {
        let distant = Self::new();
        let mut producer = distant.start(&distant.near).await;
        published(producer.cycle(|writer| add_many(writer, 100)).await);
        for version in 1..versions {
            published(producer.incremental(|writer| upsert(writer, &[(version, "New")])).await);
        }
        producer.stop().await;
        distant
    }

    async fn start(&self, dataset: &Dataset) -> Producer {
        Producer::builder(dataset, schema()).memory(self.memory()).start().await.unwrap()
    }

    /// Publishes as a command does that runs once and may extend the schema of the dataset.
    async fn publish_once(&self, city: &str) -> CycleOutcome {
        let builder = Producer::builder(&self.far, Schema::default()).memory(self.memory());
        let mut standby = builder.stand_by().unwrap();
        let schema = Schema::clone(standby.newest().await.unwrap().unwrap().schema());
        standby.set_schema(schema);
        let mut producer = standby.start().await.unwrap();
        let outcome = producer.incremental(|writer| upsert(writer, &[(1, city)])).await.unwrap();
        producer.stop().await;
        outcome
    }
}

#[tokio::test(start_paused = true)]
async fn a_command_publishes_in_few_round_trips() {
    let distant = Distant::published(2).await;
    published(Ok(takes(13, "publish a delta", distant.publish_once("Rome")).await));
    let unchanged = takes(10, "publish, unchanged", distant.publish_once("Rome")).await;
    assert!(matches!(unchanged, CycleOutcome::Unchanged(Version(3))), "{unchanged:?}");
}

#[tokio::test(start_paused = true)]
async fn a_running_producer_publishes_in_four_round_trips() {
    let distant = Distant::published(1).await;
    let mut producer = distant.start(&distant.far).await;
    for (city, round_trips) in [("Rome", 5), ("Oslo", 4), ("Bern", 4)] {
        let cycle = producer.incremental(|writer| upsert(writer, &[(1, city)]));
        published(takes(round_trips, "cycle", cycle).await);
    }
}

#[tokio::test(start_paused = true)]
async fn old_versions_are_restored_and_deleted_in_few_round_trips() {
    let distant = Distant::published(32).await;
    let rollback = async {
        let mut operator = Operator::new(&distant.far, "ops");
        operator.pin_unless_held("", Version(1), "wrong names").await.unwrap();
        let mut producer = distant.start(&distant.far).await;
        published(producer.rollback(Version(1)).await);
        producer.stop().await;
    };
    takes(26, "roll back over 32 versions", rollback).await;
    let policy = RetentionPolicy { versions: 1, max_age: Duration::ZERO };
    let mut retention = Retention::new(&distant.far, "keeper", policy);
    let retained = takes(24, "retain, and list refusals and reports", retention.run(&())).await.unwrap();
    assert!(retained.objects.len() > 120, "{}", retained.objects.len());
}
