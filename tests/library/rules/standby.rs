//! Standby and takeover: there is one chain, whichever producers stop (semantics 10, rule R3).

use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::Instant;

use hollowcast::consumer::{CompactionThresholds, Memory};
use hollowcast::internal::prelude::*;
use hollowcast::internal::producer::StandbyListener;
use hollowcast::producer::Standby;
use hollowcast::tools::TypeStats;
use hollowcast::{ErrorKind, Producer, Version};

use super::fixture::Fixture;
use super::store::{Answer, ScriptedStore};
use crate::support::cities::{add, add_many, cities, city_map, schema, upsert};
use crate::support::published;

const FIRST: [(u32, &str); 2] = [(1, "Rome"), (2, "Oslo")];
/// Longest time from the last heartbeat of a producer to the first version of its successor.
const BOUND: Duration = Duration::from_secs(20);

/// A producer whose requests go through `client`, as those of a separate process do.
async fn producer_through(client: &ScriptedStore, fixture: &Fixture) -> Producer {
    let builder = Producer::builder(&fixture.dataset_through(client), schema());
    builder.memory(Memory::Heap).start().await.unwrap()
}

/// A producer that has published version 1, its client, and a standby that waits for it to end.
async fn producer_and_standby(
    fixture: &Fixture,
) -> (Producer, ScriptedStore, tokio::task::JoinHandle<Producer>) {
    let client = fixture.store.another_client();
    let mut producer = producer_through(&client, fixture).await;
    published(producer.cycle(|writer| add(writer, &FIRST)).await);
    let standby = take_over(standby(fixture));
    tokio::time::sleep(Duration::from_secs(60)).await;
    assert!(!standby.is_finished(), "the producer is live");
    (producer, client, standby)
}

fn standby(fixture: &Fixture) -> Standby {
    fixture.producer_builder(schema()).stand_by().unwrap()
}

fn take_over(standby: Standby) -> tokio::task::JoinHandle<Producer> {
    tokio::spawn(async { standby.take_over().await.unwrap() })
}

/// The producer is killed between two cycles or at a request of a cycle. The standby continues from the newest committed version.
#[tokio::test(start_paused = true)]
async fn a_standby_continues_after_a_killed_producer_semantics_10_r3() {
    let places = [
        ("PUT places/deltas", false),
        ("PUT places/manifests", false),
        ("CREATE places/log", false),
        // The log entry exists, but the producer could not find that out.
        ("LIST places/log", true),
        ("nothing", true),
    ];
    for (place, is_out) in places {
        let fixture = Fixture::new();
        let (mut producer, client, standby) = producer_and_standby(&fixture).await;
        match place {
            "LIST places/log" => client.hang_after_append(),
            _ => client.answer(place, Answer::Hang),
        }
        let killed = Instant::now();
        let cycle = producer.incremental(|writer| upsert(writer, &[(3, "Lima")]));
        let ended = tokio::time::timeout(Duration::from_millis(10), cycle).await;
        assert_eq!(ended.is_ok(), place == "nothing", "{place}");
        drop(producer);
        let mut next = standby.await.unwrap();
        published(next.incremental(|writer| upsert(writer, &[(4, "Bonn")])).await);
        assert!(killed.elapsed() <= BOUND, "{place}: {:?}", killed.elapsed());
        let mut expected = city_map(&[(1, "Rome"), (2, "Oslo"), (4, "Bonn")]);
        if is_out {
            expected.insert(3, "Lima".to_owned());
        }
        assert_eq!(cities(&fixture.consumer().await.read()), expected, "{place}");
        assert_eq!(fixture.verify().await.unwrap().versions, 2 + u64::from(is_out), "{place}");
    }
}

/// Its state is in memory. A takeover costs the claim and the versions since the standby last looked.
#[tokio::test(start_paused = true)]
async fn a_standby_follows_the_dataset_semantics_10() {
    let fixture = Fixture::new();
    let (mut producer, _door, standby) = producer_and_standby(&fixture).await;
    published(producer.incremental(|writer| upsert(writer, &[(3, "Lima")])).await);
    tokio::time::sleep(Duration::from_secs(60)).await;
    fixture.store.requests();
    drop(producer);
    let next = standby.await.unwrap();
    assert_eq!(cities(next.state()), city_map(&[(1, "Rome"), (2, "Oslo"), (3, "Lima")]));
    let fetched = fixture.store.requests().into_iter().filter(|request| request.starts_with("GET"));
    let blobs: Vec<String> =
        fetched.filter(|request| !request.contains("log/") && !request.contains("hints/")).collect();
    assert_eq!(blobs, Vec::<String>::new());
}

/// A standby whose load has failed is not ready, so it must not wait for the next version to try again.
#[tokio::test(start_paused = true)]
async fn a_standby_retries_a_failed_load_with_backoff() {
    /// The time of each load, and whether it succeeded.
    #[derive(Default)]
    struct Loads(Mutex<Vec<(Instant, bool)>>);

    impl StandbyListener for Loads {
        fn waits(&self) {}

        fn followed(&self, failure: Option<&hollowcast::Error>) {
            self.0.lock().unwrap().push((Instant::now(), failure.is_none()));
        }
    }

    let (fixture, loads) = (Fixture::new(), Arc::new(Loads::default()));
    let mut producer = producer_through(&fixture.store.another_client(), &fixture).await;
    published(producer.cycle(|writer| add(writer, &FIRST)).await);
    let _standby = tokio::spawn(standby(&fixture).take_over_telling(loads.clone()));
    // The second round shows that a success resets the backoff.
    for id in [3, 4] {
        tokio::time::sleep(Duration::from_secs(75)).await;
        assert!(loads.0.lock().unwrap().last().unwrap().1, "the standby has not recovered");
        fixture.store.answer("GET places/manifests", Answer::NotFound);
        published(producer.incremental(|writer| upsert(writer, &[(id, "Lima")])).await);
        loads.0.lock().unwrap().clear();
        tokio::time::sleep(Duration::from_secs(600)).await;
        fixture.store.recover();

        let loads = loads.0.lock().unwrap();
        let pauses: Vec<f64> = loads.windows(2).map(|pair| (pair[1].0 - pair[0].0).as_secs_f64()).collect();
        // Jitter varies each pause by up to a fifth.
        for (pause, expected) in pauses.iter().zip([0.5, 1.0, 2.0, 4.0, 8.0, 16.0]) {
            assert!((0.79..=1.21).contains(&(pause / expected)), "{pauses:?}");
        }
        assert!((12..30).contains(&pauses.len()) && pauses.iter().all(|&pause| pause < 73.0), "{pauses:?}");
    }
}

/// The standby has claimed the dataset, so no other producer would take over.
#[tokio::test(start_paused = true)]
async fn a_standby_retries_when_the_store_fails_after_its_claim_semantics_10_20() {
    let fixture = Fixture::new();
    let (mut producer, _door, standby) = producer_and_standby(&fixture).await;
    fixture.store.answer("GET places/deltas", Answer::Fail);
    published(producer.incremental(|writer| upsert(writer, &[(3, "Lima")])).await);
    producer.stop().await;
    tokio::time::sleep(Duration::from_secs(120)).await;
    assert!(!standby.is_finished());
    fixture.store.recover();
    let next = standby.await.unwrap();
    assert_eq!(cities(next.state()), city_map(&[(1, "Rome"), (2, "Oslo"), (3, "Lima")]));
}

#[tokio::test(start_paused = true)]
async fn a_producer_that_stops_is_succeeded_at_once_semantics_10() {
    let fixture = Fixture::new();
    let (producer, _door, standby) = producer_and_standby(&fixture).await;
    let stopped = Instant::now();
    producer.stop().await;
    assert_eq!(standby.await.unwrap().version(), Version(1));
    assert!(stopped.elapsed() <= Duration::from_secs(2), "{:?}", stopped.elapsed());
}

/// The producer is suspended at a request of a cycle, and resumed after the takeover. Its version is not published.
#[tokio::test(start_paused = true)]
async fn a_producer_that_resumes_is_fenced_and_can_stand_by_semantics_10_r3() {
    for place in ["PUT places/deltas", "PUT places/manifests", "CREATE places/log"] {
        let fixture = Fixture::new();
        let (mut producer, client, standby) = producer_and_standby(&fixture).await;
        client.answer(place, Answer::Block);
        let cycle = tokio::spawn(async move {
            let failed = producer.incremental(|writer| upsert(writer, &[(3, "Lima")])).await.unwrap_err();
            (producer, failed)
        });
        tokio::time::sleep(Duration::from_millis(10)).await;
        client.answer("", Answer::Block);
        let mut next = standby.await.unwrap();
        published(next.incremental(|writer| upsert(writer, &[(4, "Bonn")])).await);
        client.unblock();
        let (producer, failed) = cycle.await.unwrap();
        assert_eq!(failed.kind(), ErrorKind::Fenced, "{place}: {failed}");

        let again = take_over(producer.stand_by().await);
        tokio::time::sleep(Duration::from_secs(60)).await;
        assert!(!again.is_finished(), "{place}: the successor is live");
        published(next.incremental(|writer| upsert(writer, &[(5, "Kiel")])).await);
        next.stop().await;
        let mut again = again.await.unwrap();
        published(again.incremental(|writer| upsert(writer, &[(6, "Metz")])).await);
        let expected = [(1, "Rome"), (2, "Oslo"), (4, "Bonn"), (5, "Kiel"), (6, "Metz")];
        assert_eq!(cities(&fixture.consumer().await.read()), city_map(&expected), "{place}");
        assert_eq!(fixture.verify().await.unwrap().versions, 4, "{place}");
    }
}

/// Even if the other producer has not published yet.
#[tokio::test]
async fn a_fenced_producer_cannot_restore_semantics_10_r3() {
    let fixture = Fixture::new();
    let mut fenced = fixture.producer_with(&FIRST).await;
    let mut next = fixture.producer().await;
    let error = fenced.restore().await.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Fenced, "{error}");
    published(next.incremental(|writer| upsert(writer, &[(3, "Lima")])).await);
    let error = fenced.restore().await.unwrap_err();
    assert_eq!((error.kind(), fenced.version()), (ErrorKind::Fenced, Version(1)), "{error}");
    next.restore().await.unwrap();
    assert_eq!(next.version(), Version(2));
}

#[tokio::test(start_paused = true)]
async fn standbys_take_over_one_after_the_other_semantics_10() {
    let fixture = Fixture::new();
    let (producer, _door, first) = producer_and_standby(&fixture).await;
    let mut waiting = vec![first, take_over(standby(&fixture)), take_over(standby(&fixture))];
    drop(producer);
    for left in (0..3).rev() {
        let (producer, _, others) = futures::future::select_all(waiting).await;
        waiting = others;
        let mut producer = producer.unwrap();
        tokio::time::sleep(Duration::from_secs(60)).await;
        assert_eq!(waiting.iter().filter(|standby| !standby.is_finished()).count(), left);
        published(producer.incremental(|writer| upsert(writer, &[(10 + left as u32, "Next")])).await);
    }
    assert_eq!(fixture.verify().await.unwrap().versions, 4);
}

/// The standby neither gives up during the outage, nor fences the live producer after it.
#[tokio::test(start_paused = true)]
async fn a_standby_survives_an_outage_of_the_store_semantics_10_20() {
    let fixture = Fixture::new();
    let (mut producer, client, standby) = producer_and_standby(&fixture).await;
    for store in [&fixture.store, &client] {
        store.script(|_| Answer::Fail);
    }
    tokio::time::sleep(Duration::from_secs(300)).await;
    fixture.store.recover();
    client.recover();
    tokio::time::sleep(Duration::from_secs(60)).await;
    assert!(!standby.is_finished());
    published(producer.incremental(|writer| upsert(writer, &[(3, "Lima")])).await);
    drop(producer);
    assert_eq!(standby.await.unwrap().version(), Version(2));
}

#[tokio::test(start_paused = true)]
async fn a_standby_creates_a_missing_dataset_semantics_10() {
    let fixture = Fixture::new();
    let standby = standby(&fixture);
    assert_eq!(standby.version(), Version::NONE);
    let mut producer = standby.take_over().await.unwrap();
    assert_eq!(published(producer.cycle(|writer| add(writer, &FIRST)).await).version, Version(1));
}

mod busy {
    use super::*;

    /// A standby may wait for months.
    #[tokio::test(start_paused = true)]
    async fn a_standby_holds_a_bounded_number_of_sections_semantics_10_24() {
        let fixture = Fixture::new();
        let client = fixture.store.another_client();
        let mut producer = producer_through(&client, &fixture).await;
        published(producer.cycle(|writer| add_many(writer, 1000)).await);
        let standby =
            take_over(fixture.producer_builder(schema()).memory(fixture.mapped()).stand_by().unwrap());
        let most = u64::try_from(CompactionThresholds::default().sections).unwrap();
        for id in 0..most as u32 + 20 {
            published(producer.incremental(|writer| upsert(writer, &[(id, "New")])).await);
            tokio::time::sleep(Duration::from_secs(15)).await;
        }
        let expected = cities(producer.state());
        producer.stop().await;
        let next = standby.await.unwrap();
        assert_eq!(cities(next.state()), expected);
        let types = TypeStats::of_state(next.state()).unwrap();
        let sections = types.iter().map(|of_type| of_type.overlay_sections).max().unwrap();
        assert!(sections < most, "{sections} sections");
    }
}
