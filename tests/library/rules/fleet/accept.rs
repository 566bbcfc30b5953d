//! Tests of versions by the program.

use std::sync::Mutex;

use hollowcast::Schema;
use hollowcast::producer::CycleOptions;

use super::*;
use crate::generated::keys_capnp::{by_byte, by_long};

#[tokio::test(start_paused = true)]
async fn a_refused_version_is_neither_shown_nor_tried_again_semantics_32() {
    let world = World::new().await;
    let seen = Arc::new(Mutex::new(Vec::new()));
    let notes = Arc::clone(&seen);
    let consumer = start(world.consumer().accept(move |old, new| {
        notes.lock().unwrap().push((old.map(State::len), new.len()));
        assert!(new.len() != 3, "three cities");
        all_but_two(old, new)
    }))
    .await;
    for (refused, reason) in [(2, "version 2: two cities"), (3, "version 3: the test panicked: three cities")]
    {
        world.publish().await;
        for is_first in [true, false] {
            let error = consumer.refresh().await.unwrap_err().to_string();
            assert!(error.contains(reason), "{error}");
            assert_eq!((version(&consumer), world.fetches() > 0), (1, is_first));
        }
        assert_eq!(world.troubles().await, [(TroubleKind::Refused, refused)]);
    }
    world.publish().await;
    assert_eq!(consumer.refresh().await.unwrap().to.0, 4);
    assert_eq!(world.troubles().await, []);
    assert_eq!(*seen.lock().unwrap(), [(None, 1), (Some(1), 2), (Some(1), 3), (Some(1), 4)]);
}

#[tokio::test(start_paused = true)]
async fn a_start_that_refuses_the_version_on_trial_serves_the_one_before_semantics_32() {
    let world = World::new().await;
    world.roll_out("canary:10m,100%").await;
    assert_eq!(version(&start(world.resident().ring("canary").name("another program")).await), 2);
    for builder in [world.consumer(), world.resident()] {
        let consumer = start(builder.ring("canary").accept(all_but_two)).await;
        assert_eq!((version(&consumer), consumer.target().0), (1, 2));
        consumer.leave().await;
    }
    assert_eq!(world.troubles().await, [(TroubleKind::Refused, 2); 2]);
}

#[tokio::test(start_paused = true)]
async fn a_start_that_fails_reports_its_refusal_semantics_32_34() {
    let world = World::new().await;
    world.publish().await;
    assert!(world.consumer().accept(all_but_two).start().await.is_err());
    assert_eq!(world.troubles().await, [(TroubleKind::Refused, 2)]);
}

#[tokio::test(start_paused = true)]
async fn a_handle_that_does_not_fit_is_a_complaint_at_the_next_start_semantics_34() {
    let world = World::new().await;
    assert!(start(world.resident()).await.table::<by_byte::Owned, u8>().is_err());
    let _restarted = start(world.resident()).await;
    assert_eq!(world.troubles().await, [(TroubleKind::Complained, 1)]);
}

#[tokio::test(start_paused = true)]
async fn a_restart_stays_at_the_last_version_with_a_required_type_semantics_25() {
    let world = World::new().await;
    for schema in [Schema::of::<by_byte::Owned>(), Schema::of::<by_long::Owned>()] {
        let builder = Producer::builder(&world.dataset, schema.unwrap()).memory(Memory::Heap);
        let mut producer = builder.takeover(TakeoverPolicy::TakeOver).start().await.unwrap();
        let drop_types = vec![producer.state().tables()[0].name().to_owned()];
        let options = CycleOptions { drop_types, allow_empty: true, ..CycleOptions::default() };
        producer.cycle_with(options, |_| Ok(())).await.unwrap();
        let consumer = start(world.resident().require::<by_byte::Owned>()).await;
        assert_eq!(version(&consumer), 2);
        consumer.leave().await;
    }
    assert_eq!(world.troubles().await, [(TroubleKind::Refused, 3)]);
}
