//! Reports and their readers.

use hollowcast::environment::{Environment, PausableClock};
use hollowcast::fleet::Stuck;
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::{ObjectKind, ObjectName};
use hollowcast::tools::{VerifyOptions, verify};
use hollowcast::{Retention, RetentionPolicy, Version};

use super::*;
use crate::support::releases::release_newest;

#[tokio::test(start_paused = true)]
async fn reports_are_rare_unless_a_version_is_on_trial_semantics_34() {
    let world = World::new().await;
    let _unnamed = start(world.consumer().name("")).await;
    let consumer = start(world.consumer().ring("canary")).await;
    pass(400).await;
    assert_eq!(world.requests(&["PUT"]), 2);
    for _ in 0..5 {
        world.publish().await;
        consumer.refresh().await.unwrap();
        assert_eq!(world.reports().await[0].version.0, 2, "only the first of many versions is news");
    }
    world.roll_out("canary:40s,100%").await;
    consumer.refresh().await.unwrap();
    assert_eq!((world.reports().await[0].version.0, world.requests(&["PUT"])), (7, 2));
    pass(41).await;
    assert_eq!(world.requests(&["PUT"]), 4);
    consumer.leave().await;
    pass(400).await;
    assert_eq!(world.reports().await, []);
}

#[tokio::test(start_paused = true)]
async fn pins_and_unpins_are_reported_at_once_semantics_34() {
    let world = World::new().await;
    let consumer = start(world.consumer()).await;
    let follow = async || {
        pass(1).await;
        consumer.refresh().await.unwrap();
        world.reports().await[0].version.0
    };
    for _ in 0..2 {
        world.publish().await;
        assert_eq!(follow().await, 2);
    }
    world.operator().pin("", Version(1), "bad").await.unwrap();
    assert_eq!(follow().await, 1);
    release_newest(&mut world.operator()).await;
    world.publish().await;
    assert_eq!(follow().await, 4, "a later version hides the unpin");
    world.operator().pin("", Version(1), "bad").await.unwrap();
    world.publish().await;
    release_newest(&mut world.operator()).await;
    assert_eq!(follow().await, 5, "the consumer has not seen the pin");
    world.store.forget_requests();
    for _ in 0..3 {
        world.publish().await;
        assert_eq!((follow().await, world.requests(&["PUT"])), (5, 0));
    }
}

#[tokio::test(start_paused = true)]
async fn a_pin_at_the_version_of_the_last_report_is_confirmed_once() {
    let world = World::new().await;
    let consumer = start(world.consumer()).await;
    let reports_written = async || {
        world.store.forget_requests();
        consumer.refresh().await.unwrap();
        pass(1).await;
        world.requests(&["PUT"])
    };
    for expected in [1, 0] {
        world.publish().await;
        pass(1).await;
        assert_eq!(reports_written().await, expected);
    }
    world.operator().pin("", Version(2), "bad").await.unwrap();
    pass(1).await;
    assert_eq!([reports_written().await, reports_written().await], [1, 0]);
}

#[tokio::test(start_paused = true)]
async fn the_abort_of_a_finished_rollout_is_reported_at_once_semantics_34() {
    let world = World::new().await;
    let consumer = start(world.consumer()).await;
    world.roll_out("canary:1h,100%").await;
    world.operator().promote("fine").await.unwrap();
    consumer.refresh().await.unwrap();
    assert_eq!(world.reports().await[0].version.0, 2);
    world.operator().take_back("not fine").await.unwrap();
    consumer.refresh().await.unwrap();
    assert_eq!(world.reports().await[0].version.0, 1);
}

#[tokio::test(start_paused = true)]
async fn a_start_that_is_given_up_leaves_no_report_semantics_34() {
    let world = World::new().await;
    for snapshot in world.dataset.list(ObjectKind::Snapshots, None).await.unwrap() {
        world.dataset.delete(&snapshot.name).await.unwrap();
    }
    let starting = tokio::spawn(world.consumer().wait(Wait::Forever).start());
    pass(10).await;
    assert_eq!(world.reports().await.len(), 1);
    starting.abort();
    pass(1).await;
    assert_eq!(world.reports().await, []);
}

#[tokio::test(start_paused = true)]
async fn a_complaint_outlasts_an_outage_a_restart_and_a_sibling_semantics_34() {
    let world = World::new().await;
    let (consumer, _sibling) = (start(world.resident()).await, start(world.resident()).await);
    world.store.set(Faults { request_fails: 100, ..Faults::none() });
    consumer.report_problem(format!("prices\n{}", "ä".repeat(20_000)));
    consumer.report_problem("again");
    drop(consumer);
    let _restarted = start(world.resident()).await;
    pass(50).await;
    world.store.set(Faults::none());
    for seconds in [10, 1000] {
        pass(seconds).await;
        let troubles =
            world.reports().await.into_iter().filter_map(|report| Some(report.trouble?.to_string()));
        assert_eq!(
            troubles.collect::<Vec<_>>(),
            [format!("complained about version 1: prices {}…", "ä".repeat(505))]
        );
    }
}

#[tokio::test(start_paused = true)]
async fn a_survey_names_the_stuck_ones_first_by_the_clock_of_the_store() {
    let world = World::new().await;
    let cut_off = Arc::new(world.store.another_client(3, Faults::none()));
    let _frozen = start(world.consumer_through(&cut_off).host("frozen")).await;
    let _deaf = start(world.consumer().host("deaf")).await;
    let picky = start(world.consumer().host("picky").accept(all_but_two)).await;
    let replaced = start(world.consumer().host("busy")).await;
    pass(1).await;
    drop(replaced);
    cut_off.set_frozen(true);
    world.publish().await;
    let _successor = start(world.consumer().host("busy")).await;
    picky.refresh().await.unwrap_err();
    pass(730).await;
    let next_year = world.dataset.environment().clock.now() + Duration::from_hours(365 * 24);
    let wrong = Environment { clock: Arc::new(PausableClock::starting_at(next_year)), ..environment(4) };
    let mut fleet = Fleet::open(&world.dataset.clone().with_environment(wrong)).unwrap();
    let consumers = fleet.survey(&picky.entry().unwrap()).await.unwrap().consumers;
    assert_eq!(
        consumers.iter().map(|consumer| (&*consumer.report.host, consumer.stuck)).collect::<Vec<_>>(),
        [
            ("picky", Some(Stuck::Trouble)),
            ("frozen", Some(Stuck::Silent)),
            ("deaf", Some(Stuck::Behind)),
            ("busy", None)
        ]
    );
    assert_eq!(consumers[1].age.as_secs(), 731);
}

#[tokio::test(start_paused = true)]
async fn only_changed_reports_are_fetched_and_damaged_ones_left_out() {
    let world = World::new().await;
    let consumer = start(world.consumer()).await;
    for length in [0, 9, 20_000] {
        world.dataset.put(&ObjectName::Report(length), vec![7_u8; length as usize]).await.unwrap();
    }
    let mut fleet = Fleet::open(&dataset(&world.store, "places", environment(3))).unwrap();
    for fetched in [4, 1, 0] {
        pass(1).await;
        assert_eq!(
            (fleet.members().await.unwrap().len(), world.requests(&["GET places/fleet"])),
            (1, fetched)
        );
        consumer.report_problem("slow");
    }
    verify(&world.dataset, VerifyOptions::default()).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn retention_deletes_the_reports_of_consumers_that_are_gone_semantics_14() {
    let world = World::new().await;
    let (_living, gone) = (start(world.consumer()).await, start(world.consumer()).await);
    pass(1).await;
    drop(gone);
    for (hours, left) in [(23, 2), (2, 1)] {
        pass(hours * 3600).await;
        Retention::new(&world.dataset, "keeper", RetentionPolicy::default()).run(&()).await.unwrap();
        assert_eq!(world.reports().await.len(), left);
    }
}
