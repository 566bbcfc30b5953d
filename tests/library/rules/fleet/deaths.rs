//! Crash loops.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use super::*;
use crate::support::releases::release_newest;

/// Starts a consumer whose program panics after `seconds`. Returns the version that it served.
async fn die(builder: ConsumerBuilder, seconds: u64) -> u64 {
    let consumer = start(builder).await;
    let served = version(&consumer);
    pass(seconds).await;
    let _ = catch_unwind(AssertUnwindSafe(move || {
        let _dropped_by_the_panic = consumer;
        resume_unwind(Box::new(()))
    }));
    served
}

/// The host has served version 1, and version 2 is out.
async fn world() -> World {
    let world = World::new().await;
    start(world.resident()).await;
    world.publish().await;
    world
}

#[tokio::test(start_paused = true)]
async fn after_two_deaths_the_version_before_is_served_without_the_network_semantics_33() {
    let world = world().await;
    for expected in [2, 2] {
        assert_eq!(die(world.resident(), 59).await, expected);
    }
    world.store.set_frozen(true);
    assert_eq!(version(&start(world.resident()).await), 1);
    world.store.set_frozen(false);
    let consumer = start(world.resident()).await;
    pass(600).await;
    assert_eq!((version(&consumer), world.troubles().await), (1, vec![(TroubleKind::Died, 2)]));
    world.publish().await;
    assert_eq!(consumer.refresh().await.unwrap().to.0, 3);
}

#[tokio::test(start_paused = true)]
async fn stops_living_siblings_and_late_deaths_are_not_blamed_on_a_version_semantics_33() {
    let world = world().await;
    let mut siblings = Vec::new();
    for _ in 0..3 {
        siblings.push(start(world.resident()).await);
    }
    for sibling in &siblings {
        assert_eq!((version(sibling), version(&start(world.resident()).await)), (2, 2));
    }
    for seconds in [1, 61, 1, 1, 1] {
        assert_eq!(die(world.resident(), seconds).await, 2);
    }
    assert_eq!((world.reports().await.len(), world.troubles().await), (4, vec![]));
}

#[tokio::test(start_paused = true)]
async fn a_new_host_that_dies_of_the_version_on_trial_fetches_the_one_before_semantics_33() {
    let world = World::new().await;
    world.roll_out("canary:10m,100%").await;
    for expected in [2, 2, 1] {
        assert_eq!(die(world.resident().ring("canary"), 1).await, expected);
    }
    assert_eq!(world.troubles().await, [(TroubleKind::Died, 2)]);
}

#[tokio::test(start_paused = true)]
async fn the_only_version_is_tried_until_it_lives_for_a_minute_semantics_33() {
    let world = World::new().await;
    for (seconds, troubles) in [(1, 0), (1, 0), (1, 1), (61, 0)] {
        assert_eq!((die(world.resident(), seconds).await, world.troubles().await.len()), (1, troubles));
    }
}

#[tokio::test(start_paused = true)]
async fn three_late_deaths_within_the_wait_are_reported_and_clean_stops_are_not_semantics_33() {
    let world = World::new().await;
    world.roll_out("canary:10m,100%").await;
    let canary = || world.resident().ring("canary");
    // The third process lives for a whole wait, which ends the series.
    for seconds in [90, 90, 601, 90, 90] {
        assert_eq!(die(canary(), seconds).await, 2);
        drop(start(canary()).await);
        assert_eq!(world.troubles().await, []);
    }
    die(canary(), 90).await;
    let _next = start(canary()).await;
    assert_eq!(world.troubles().await, [(TroubleKind::Died, 2)]);
}

/// Returns a host with the journals that the process would leave if it were killed now.
fn killed_now(folder: &std::path::Path) -> tempfile::TempDir {
    let copy = tempfile::tempdir().unwrap();
    let status = std::process::Command::new("cp").arg("-R").arg(folder.join(".")).arg(copy.path()).status();
    assert!(status.unwrap().success());
    copy
}

#[tokio::test(start_paused = true)]
async fn a_death_in_a_test_blames_the_new_version_and_no_other_consumer_of_the_process_semantics_33() {
    let mut world = World::new().await;
    start(world.resident()).await;
    world.publish().await;
    for _ in 0..2 {
        let bystander = start(world.resident().name("other")).await;
        let (folder, left) = (world.folder.path().to_owned(), Arc::new(std::sync::Mutex::new(None)));
        let copy = Arc::clone(&left);
        let dying = world.resident().accept(move |_, new| {
            if new.version().0 == 2 {
                *copy.lock().unwrap() = Some(killed_now(&folder));
                return Err("killed".into());
            }
            Ok(())
        });
        // It does not find the state that the bystander has recorded.
        let dying = start(dying.ring("late").pinned(hollowcast::Version(1))).await;
        assert!(dying.unpin().await.is_err());
        drop((dying, bystander));
        world.folder = left.lock().unwrap().take().unwrap();
    }
    let blamed = start(world.resident().ring("late").pinned(hollowcast::Version(1))).await;
    let error = blamed.unpin().await.unwrap_err();
    assert!(error.to_string().contains("avoids version 2"), "{error}");
    assert_eq!(version(&start(world.resident().name("other")).await), 2);
    assert_eq!(world.troubles().await, [(TroubleKind::Died, 2)]);
}

/// The host has served version 2, which is bad, and could fall back to version 1.
async fn world_with_bad_version() -> World {
    let world = world().await;
    assert_eq!(version(&start(world.resident()).await), 2);
    world
}

async fn roll_back_to_first(world: &World) {
    let builder = Producer::builder(&world.dataset, schema()).memory(Memory::Heap);
    let mut producer = builder.takeover(TakeoverPolicy::TakeOver).start().await.unwrap();
    producer.rollback(hollowcast::Version(1)).await.unwrap();
    producer.stop().await;
}

/// Lets the program die twice of `expected`, and checks that it still gets that version.
async fn stays_after_two_deaths(world: &World, expected: u64) {
    for _ in 0..3 {
        assert_eq!(die(world.resident(), 1).await, expected);
    }
}

#[tokio::test(start_paused = true)]
async fn deaths_never_lead_back_from_a_rollback_semantics_33() {
    let world = world_with_bad_version().await;
    roll_back_to_first(&world).await;
    stays_after_two_deaths(&world, 3).await;
    world.store.set_frozen(true);
    let impatient = world.resident().wait(Wait::AtMost(Duration::from_secs(5)));
    assert_eq!(version(&start(impatient).await), 3, "it is the only version that is safe");
}

#[tokio::test(start_paused = true)]
async fn a_pin_ends_the_fallback_semantics_33() {
    let world = world().await;
    for expected in [2, 2, 1] {
        assert_eq!(die(world.resident(), 1).await, expected);
    }
    world.operator().pin("", hollowcast::Version(2), "version 1 is wrong").await.unwrap();
    stays_after_two_deaths(&world, 2).await;
}

#[tokio::test(start_paused = true)]
async fn deaths_never_lead_to_a_version_that_was_withdrawn_while_the_host_was_down_semantics_33() {
    let world = world_with_bad_version().await;
    let mut operator = world.operator();
    operator.pin("", hollowcast::Version(1), "wrong price").await.unwrap();
    world.publish().await;
    release_newest(&mut operator).await;
    stays_after_two_deaths(&world, 3).await;

    let world = world_with_bad_version().await;
    roll_back_to_first(&world).await;
    world.publish().await;
    release_newest(&mut world.operator()).await;
    stays_after_two_deaths(&world, 4).await;
}
