//! The searches in the log for `previous` and for versions that were taken back (semantics 21).

use hollowcast::internal::loader::{Chain, VersionName};
use hollowcast::internal::prelude::*;
use hollowcast::producer::CycleOptions;
use hollowcast::rollout::Staging;
use hollowcast::{ErrorKind, Producer, Version};

use super::fixture::{Fixture, grow};
use super::store::Answer;
use crate::support::cities::{add, schema, upsert};

/// Publishes a version in a rollout, and takes it back.
async fn abort(fixture: &Fixture, producer: &mut Producer) {
    let staging = Staging::Plan("canary:1h,100%".parse().unwrap());
    let options = CycleOptions { staging, ..CycleOptions::default() };
    producer.incremental_with(options, |writer| upsert(writer, &[(1, "Bad")])).await.unwrap();
    fixture.operator().take_back("").await.unwrap();
}

/// Returns the number of requests of an incident, after so many finished rollouts.
async fn requests_after(rollouts: u32) -> usize {
    let fixture = Fixture::new();
    // The cost of a pin depends on the snapshots next to its version, so they are the same at any age.
    let mut producer = fixture.producer_builder(schema()).snapshot_every(1).start().await.unwrap();
    producer.cycle(|writer| add(writer, &[(1, "Rome")])).await.unwrap();
    let mut operator = fixture.operator();
    operator.set_policy(Some("canary:1h,100%".parse().unwrap())).await.unwrap();
    for _ in 0..rollouts {
        grow(&mut producer, 1).await;
        operator.promote("").await.unwrap();
    }
    abort(&fixture, &mut producer).await;
    fixture.store.requests();
    let previous = operator.resolve(VersionName::Previous).await.unwrap();
    assert_eq!(previous.0, u64::from(rollouts) + 1);
    operator.pin("", previous, "").await.unwrap();
    assert_eq!(operator.unpin("").await.unwrap_err().kind(), ErrorKind::Conflict);
    fixture.store.requests().len()
}

#[tokio::test(start_paused = true)]
async fn an_incident_costs_the_same_in_an_old_dataset() {
    assert_eq!(requests_after(20).await, requests_after(80).await);
}

#[tokio::test(start_paused = true)]
async fn a_take_back_is_found_behind_deleted_claims_and_a_removed_policy_semantics_21() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&[(1, "Rome")]).await;
    abort(&fixture, &mut producer).await;
    let mut operator = fixture.operator();
    operator.unpin_at("", Version(2), Staging::Now).await.unwrap();
    assert_eq!(operator.set_policy(None).await.unwrap().entry.rollout, None);
    for _ in 0..60 {
        producer = fixture.producer().await;
    }
    grow(&mut producer, 1).await;
    fixture.retention(10).run(&()).await.unwrap();
    assert!(fixture.objects("log").await.len() < 40, "idle claims are deleted");
    assert_eq!(operator.resolve(VersionName::Previous).await.unwrap(), Version(1));
    grow(&mut producer, 70).await;
    let chain = Chain::open(&fixture.dataset()).await.unwrap();
    assert_eq!(chain.taken_back_among(Version(1)..=Version(73)).await.unwrap(), [Version(2)].into());
    assert_eq!(chain.taken_back(Version(2)).await.unwrap().map(|found| found.instead), Some(Version(1)));
    assert_eq!(chain.taken_back(Version(3)).await.unwrap(), None);
}

#[tokio::test(start_paused = true)]
async fn an_unpin_checks_a_version_that_is_published_meanwhile() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&[(1, "Rome")]).await;
    abort(&fixture, &mut producer).await;
    fixture.operator().pin("", Version(1), "").await.unwrap();
    producer.incremental(|writer| upsert(writer, &[(1, "Rome")])).await.unwrap();
    let client = fixture.store.another_client();
    client.answer("manifests/", Answer::Block);
    let mut operator = hollowcast::Operator::new(&fixture.dataset_through(&client), "ops");
    let (unpinned, ()) = tokio::join!(operator.unpin(""), async {
        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
        producer.incremental(|writer| upsert(writer, &[(1, "Bad")])).await.unwrap();
        client.unblock();
    });
    let error = unpinned.unwrap_err().to_string();
    assert!(error.contains("nobody has declared version 4 good"), "{error}");
}

#[tokio::test(start_paused = true)]
async fn a_stream_is_released_by_any_version_since_the_pin_semantics_21() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&[(1, "Rome")]).await;
    grow(&mut producer, 2).await;
    let mut operator = fixture.operator();
    operator.pin("", Version(1), "").await.unwrap();
    for ring in ["a", "b", "c"] {
        grow(&mut producer, 5).await;
        operator.pin(ring, Version(1), "").await.unwrap();
    }
    for (version, kind) in [(2, ErrorKind::Conflict), (19, ErrorKind::NotFound)] {
        let refused = operator.unpin_at("", Version(version), Staging::ByPolicy).await.unwrap_err();
        assert_eq!(refused.kind(), kind, "{refused}");
    }
    let released = operator.unpin_at("", Version(3), Staging::ByPolicy).await.unwrap();
    assert_eq!(released.entry.target("").version(), Version(18));
}

#[tokio::test(start_paused = true)]
async fn a_time_names_what_consumers_had_then_semantics_21() {
    let fixture = Fixture::new();
    let now = async || {
        tokio::time::sleep(std::time::Duration::from_secs(5)).await;
        let now = fixture.dataset().environment().clock.now().duration_since(std::time::UNIX_EPOCH);
        tokio::time::sleep(std::time::Duration::from_secs(5)).await;
        VersionName::At(now.unwrap().as_millis() as i64)
    };
    let mut producer = fixture.producer_with(&[(1, "Rome")]).await;
    let mut operator = fixture.operator();
    grow(&mut producer, 1).await;
    let mut expected = vec![(now().await, 2)];
    operator.pin("", Version(1), "").await.unwrap();
    expected.push((now().await, 1));
    grow(&mut producer, 2).await;
    expected.push((now().await, 1));
    operator.unpin_at("", Version(4), Staging::ByPolicy).await.unwrap();
    expected.push((now().await, 4));
    for (time, version) in expected {
        assert_eq!(operator.resolve(time).await.unwrap(), Version(version));
    }
}

#[tokio::test(start_paused = true)]
async fn previous_is_refused_once_retention_has_deleted_the_release() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&[(1, "Rome")]).await;
    grow(&mut producer, 2).await;
    let mut operator = fixture.operator();
    operator.pin("", Version(3), "").await.unwrap();
    assert_eq!(operator.resolve(VersionName::Previous).await.unwrap(), Version(2));
    grow(&mut producer, 70).await;
    operator.pin("", Version(73), "").await.unwrap();
    fixture.retention(1).run(&()).await.unwrap();
    let error = operator.resolve(VersionName::Previous).await.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::NotFound);
    assert!(error.to_string().contains("the log does not show the latest release"), "{error}");
}
