//! Consumers during a rollout.

use hollowcast::fleet::Place;
use tokio::time::timeout;

use super::*;

fn host(places: std::ops::Range<u16>) -> String {
    let mut hosts = (0..1000).map(|number| format!("edge-{number}"));
    hosts.find(|host| places.contains(&Place::of("places", host).0)).unwrap()
}

#[tokio::test(start_paused = true)]
async fn a_consumer_fetches_nothing_until_its_ring_or_share_is_reached_semantics_31() {
    let world = World::new().await;
    let mut consumers = Vec::new();
    for (ring, places) in [("canary", 1000..10_000), ("unplanned", 0..1000), ("", 1000..10_000)] {
        consumers.push(start(world.consumer().ring(ring).host(host(places))).await);
    }
    world.roll_out("canary:10m,10%:10m,100%:10m").await;
    for reached in 0..3 {
        for (at, consumer) in consumers.iter().enumerate() {
            world.fetches();
            let moved = consumer.refresh().await.unwrap().to.0 == 2;
            assert_eq!((moved, world.fetches() > 0), (at <= reached, at == reached), "{at} at {reached}");
        }
        world.operator().promote("").await.unwrap();
    }
    assert!(world.consumer().ring("10%").start().await.is_err());
}

#[tokio::test(start_paused = true)]
async fn a_restart_serves_the_version_of_its_place_and_goes_back_without_a_fetch_semantics_31() {
    let world = World::new().await;
    let at = |places| start(world.resident().host(host(places)));
    at(0..1000).await;
    world.roll_out("10%:10m,100%").await;
    at(0..1000).await;
    world.store.set_frozen(true);
    assert_eq!((version(&at(0..1000).await), version(&at(1000..10_000).await)), (2, 1));
    world.store.set_frozen(false);
    let consumer = at(0..1000).await;
    world.operator().take_back("").await.unwrap();
    world.fetches();
    assert_eq!((consumer.refresh().await.unwrap().to.0, world.fetches()), (1, 0));
}

#[tokio::test(start_paused = true)]
async fn waiting_outlasts_a_running_rollout_but_no_other_semantics_16() {
    let world = World::new().await;
    world.roll_out("canary:10m,100%").await;
    let consumer = start(world.consumer()).await;
    let wait = || timeout(Duration::from_secs(5), consumer.wait_until(|state| state.len() > 1));
    assert!(wait().await.is_err());
    world.operator().halt("odd").await.unwrap();
    assert!(wait().await.unwrap().unwrap_err().to_string().contains("ops halted a rollout"));
    world.operator().take_back("bad").await.unwrap();
    assert!(
        wait().await.unwrap().unwrap_err().to_string().contains("ops aborted the rollout of a newer version")
    );
    world.publish().await;
    world.operator().start_rollout(None).await.unwrap();
    world.operator().promote("").await.unwrap();
    assert_eq!(wait().await.unwrap().unwrap().len(), 3);
}
