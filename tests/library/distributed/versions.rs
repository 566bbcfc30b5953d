//! The options and the kinds of versions that an ordinary producer has too.

use std::sync::Arc;

use hollowcast::consumer::RefreshRoute;
use hollowcast::internal::loader::Chain;
use hollowcast::internal::log::Staging;
use hollowcast::producer::distributed::{Driver, Task, TaskOptions};
use hollowcast::producer::{
    Candidate, Check, CountChange, CycleOptions, CycleOutcome, DanglingReferences, Limit, MinimumCount,
    RemovedKeys,
};
use hollowcast::schema::{DeclaredType, StructIndex};
use hollowcast::tools::Refusal;
use hollowcast::{ErrorKind, Version};

use super::engine::{Input, build, build_with, commit, plan, run_tasks, shuffle};
use super::{driver, fails, named};
use crate::rules::fixture::Fixture;
use crate::support::cities::{breaking_schema, cities, city, schema, text_record};
use crate::support::declarations::{self, fields};
use crate::support::published;

fn rivers(names: &[&str]) -> Input {
    Input::new("River", 2, names.iter().map(|name| text_record(Some(name))))
}

#[tokio::test(start_paused = true)]
async fn the_driver_reads_only_headers_and_staged_objects() {
    let fixture = Fixture::new();
    let names: Vec<_> = (0..20_000_u64)
        .map(|id| city(id as u32, &format!("{:x}", id.wrapping_mul(0x9E37_79B9_7F4A_7C15))))
        .collect();
    let mut inputs = [Input::new("City", 4, names)];
    let first = published(build(&mut driver(&fixture).await, &fixture.dataset(), &inputs).await);
    let (executor, snapshot) = (fixture.store.another_client(), first.bytes.snapshot.unwrap());

    fixture.store.fetched_bytes();
    inputs[0].records.pop();
    let mut driver = driver(&fixture).await;
    let plan =
        plan(&mut driver, CycleOptions { snapshot: true, ..CycleOptions::default() }, &inputs).await.unwrap();
    let receipts = run_tasks(&fixture.dataset_through(&executor), &plan, &inputs).await;
    published(commit(&mut driver, &receipts).await);
    assert!(fixture.store.fetched_bytes() < snapshot / 10);
    assert!(executor.fetched_bytes() < snapshot * 3 / 2, "each task fetches its range alone");
}

#[tokio::test(start_paused = true)]
async fn a_task_with_its_own_threads_and_folder_leaves_no_file() {
    let (fixture, inputs) = (Fixture::new(), named(0..100, "one"));
    let (mut driver, dataset) = (driver(&fixture).await, fixture.dataset());
    let (plan, mut receipts) =
        (plan(&mut driver, CycleOptions::default(), &inputs).await.unwrap(), Vec::new());
    let files = || std::fs::read_dir(fixture.folder.path()).unwrap().count();
    for (number, records) in (0..).zip(shuffle(&plan, &inputs)) {
        let mut options = TaskOptions::default();
        (options.threads, options.temporary_folder) = (Some(1), Some(fixture.folder.path().to_owned()));
        let mut task = Task::start(&dataset, &plan, number, options).await.unwrap();
        records.iter().for_each(|record| task.add(record).unwrap());
        assert_eq!(files(), 1);
        receipts.push(task.finish(Vec::new()).await.unwrap());
    }
    assert_eq!((published(commit(&mut driver, &receipts).await).types[0].1, files()), (100, 0));
}

#[tokio::test(start_paused = true)]
async fn the_same_records_are_no_version_unless_tags_count_semantics_2() {
    let (fixture, inputs) = (Fixture::new(), named(0..50, "same"));
    let (mut driver, dataset) = (driver(&fixture).await, fixture.dataset());
    published(build(&mut driver, &dataset, &inputs).await);
    let options = CycleOptions {
        tags: [("day".into(), "2".into())].into(),
        message: "again".into(),
        ..CycleOptions::default()
    };
    let outcome = build_with(&mut driver, &dataset, options.clone(), &inputs).await.unwrap();
    assert!(matches!(outcome, CycleOutcome::Unchanged(Version(1))), "{outcome:?}");
    assert!(fixture.objects("staging").await.is_empty());

    published(
        build_with(&mut driver, &dataset, CycleOptions { publish_tags: true, ..options }, &inputs).await,
    );
    let (_, newest) = Chain::open(&dataset).await.unwrap().manifests().await.unwrap().remove(0);
    assert_eq!((newest.version, &*newest.message, &*newest.tags["day"]), (Version(2), "again", "2"));
    fixture.verify().await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_version_can_be_held_back_or_rolled_out() {
    let fixture = Fixture::new();
    let (mut driver, dataset) = (driver(&fixture).await, fixture.dataset());
    let targets =
        |driver: &Driver| ["canary", ""].map(|ring| driver.entry().target(ring).manifest.unwrap().version.0);
    published(build(&mut driver, &dataset, &named(0..9, "one")).await);
    let held = CycleOptions { hold_back: Some("look first".into()), ..CycleOptions::default() };
    published(build_with(&mut driver, &dataset, held, &named(0..9, "two")).await);
    assert_eq!(targets(&driver), [1, 1]);
    fixture.operator().unpin("").await.unwrap();
    let staging = Staging::Plan("canary:10m,100%".parse().unwrap());
    published(
        build_with(
            &mut driver,
            &dataset,
            CycleOptions { staging, ..CycleOptions::default() },
            &named(0..9, "three"),
        )
        .await,
    );
    assert_eq!(targets(&driver), [3, 2]);
}

#[tokio::test(start_paused = true)]
async fn a_snapshot_that_a_large_delta_makes_due_comes_with_the_next_version() {
    let fixture = Fixture::new();
    let (mut driver, dataset) = (driver(&fixture).await, fixture.dataset());
    let [many] = named(0..2000, "one");
    published(build(&mut driver, &dataset, &[many, rivers(&["Po", "Rhine"])]).await);
    let mut has_snapshot = Vec::new();
    for count in [6000, 6001, 6002] {
        has_snapshot.push(
            published(build(&mut driver, &dataset, &named(0..count, "two")).await).bytes.snapshot.is_some(),
        );
    }
    assert_eq!(has_snapshot, [false, true, false]);
    fixture.retention(1).run(&()).await.unwrap();
    assert_eq!(fixture.verify().await.unwrap().versions, 2);
    assert_eq!(
        fixture.consumer().await.read().table("River").unwrap().len(),
        2,
        "a type without input is kept"
    );
}

#[tokio::test(start_paused = true)]
async fn a_type_is_emptied_only_if_that_is_allowed() {
    let fixture = Fixture::new();
    let (mut driver, dataset) = (driver(&fixture).await, fixture.dataset());
    published(build(&mut driver, &dataset, &named(0..30, "one")).await);
    fails(
        build(&mut driver, &dataset, &named(0..0, "")).await,
        ErrorKind::Invalid,
        "type City had 30 records",
    );
    let allowed = CycleOptions { allow_empty: true, ..CycleOptions::default() };
    assert_eq!(published(build_with(&mut driver, &dataset, allowed, &named(0..0, "")).await).types[0].1, 0);
    fixture.verify().await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn types_can_be_dropped_and_added_and_stated_anew() {
    let fixture = Fixture::new();
    let (dataset, [first]) = (fixture.dataset(), named(0..40, "one"));
    published(build(&mut driver(&fixture).await, &dataset, &[first, rivers(&["Po", "Rhine", "Elbe"])]).await);
    let lakes = declarations::schema(vec![("Lake", &["name"], fields(&[("name", DeclaredType::Text)]))]);
    let mut second = Driver::start(fixture.producer_builder(lakes).keep_type("City")).await.unwrap();
    let dropping = |name: &str| CycleOptions { drop_types: vec![name.to_owned()], ..CycleOptions::default() };
    let input = Input::new("Lake", 2, [text_record(Some("Como"))]);
    assert_eq!(
        published(build_with(&mut second, &dataset, dropping("River"), &[input]).await).dropped_types,
        ["River"]
    );

    let consumer = fixture.quiet_consumer().start().await.unwrap();
    fixture.operator().pin("", Version(1), "").await.unwrap();
    assert_eq!(consumer.refresh().await.unwrap().route, Some(RefreshRoute::ReverseDelta));
    assert_eq!(consumer.read().table("River").unwrap().len(), 3);

    let mut third =
        Driver::start(fixture.producer_builder(breaking_schema()).keep_type("Lake")).await.unwrap();
    fails(build(&mut third, &dataset, &named(0..5, "two")).await, ErrorKind::Invalid, "incompatible schema");
    let anew = published(build_with(&mut third, &dataset, dropping("City"), &named(0..5, "two")).await);
    let records = |name| anew.types.iter().find(|(own, ..)| own == name).unwrap().1;
    assert_eq!((anew.bytes.delta, records("City"), records("Lake")), (None, 5, 1));
    assert_eq!(fixture.verify().await.unwrap().versions, 3);
}

#[tokio::test(start_paused = true)]
async fn all_spellings_of_a_key_meet_in_one_task() {
    let (fixture, moments) = (Fixture::new(), fields(&[("at", DeclaredType::Text)]));
    let mut schema = declarations::schema(vec![("Moment", &["at"], moments)]);
    schema.set_logical(StructIndex(0), "at", "timestamp(s,utc)".parse().unwrap()).unwrap();
    let mut driver = Driver::start(fixture.producer_builder(schema)).await.unwrap();
    let spellings =
        ["2026-03-04 05:06:07+00:00", "2026-03-04T07:06:07+02:00"].map(|text| text_record(Some(text)));
    let twice = build(&mut driver, &fixture.dataset(), &[Input::new("Moment", 16, spellings.clone())]).await;
    fails(twice, ErrorKind::Invalid, "two records with the key 2026-03-04T05:06:07Z");

    let inputs = [Input::new("Moment", 16, spellings.into_iter().take(1))];
    let router = plan(&mut driver, CycleOptions::default(), &inputs).await.unwrap().router("Moment").unwrap();
    fails(router.route(&text_record(Some("noon")), &mut Vec::new()), ErrorKind::Invalid, "type Moment");
    fails(router.route(&text_record(None), &mut Vec::new()), ErrorKind::Invalid, "is null");
    published(build(&mut driver, &fixture.dataset(), &inputs).await);
    let consumer = fixture.consumer().await;
    assert!(consumer.read().records("Moment").unwrap().get("2026-03-04T06:06:07+01:00").unwrap().is_some());
}

#[tokio::test(start_paused = true)]
async fn counts_and_removed_keys_are_judged_over_all_ranges_semantics_7() {
    let fixture = Fixture::new();
    let checked = |schema| {
        let builder = fixture.producer_builder(schema).validator(MinimumCount::new(150).of_type("City"));
        Driver::start(builder.validator(CountChange::shrinkage(Limit::Percent(10.0))).validator(RemovedKeys))
    };
    let (mut driver, dataset) = (checked(schema()).await.unwrap(), fixture.dataset());
    fails(
        build(&mut driver, &dataset, &named(0..149, "a")).await,
        ErrorKind::Invalid,
        "at least 150, found 149",
    );
    published(build(&mut driver, &dataset, &named(0..200, "a")).await);
    fails(build(&mut driver, &dataset, &named(0..179, "a")).await, ErrorKind::Invalid, "found 179 (21 fewer");
    fails(
        build(&mut driver, &dataset, &named(101..301, "a")).await,
        ErrorKind::Invalid,
        "101 of 200 records",
    );
    assert_eq!(Refusal::newest(&dataset, 9).await.unwrap().len(), 3);
    let anew = CycleOptions { drop_types: vec!["City".into()], ..CycleOptions::default() };
    fails(
        build_with(&mut driver, &dataset, anew, &named(101..301, "a")).await,
        ErrorKind::Invalid,
        "101 of 200 records",
    );
    published(build(&mut driver, &dataset, &named(100..280, "a")).await);
    assert_eq!(cities(&fixture.consumer().await.read()).len(), 180);
}

#[tokio::test(start_paused = true)]
async fn the_gate_judges_all_ranges_together_semantics_7() {
    let fixture = Fixture::new();
    let (mut driver, dataset) =
        (Driver::start(fixture.guarded_builder(schema())).await.unwrap(), fixture.dataset());
    published(build(&mut driver, &dataset, &named(0..200, "a")).await);
    fails(build(&mut driver, &dataset, &named(21..221, "a")).await, ErrorKind::Invalid, "21 of 200 records");
    let with_names = |count: u32| {
        let nameless = |id: u32| vec![1 << 32, u64::from(id)];
        [Input::new(
            "City",
            4,
            (20..200).map(|id| if id < 20 + count { city(id, "a") } else { nameless(id) }),
        )]
    };
    // Some ranges have no name left, which alone is no loss.
    for count in [1, 19] {
        published(build(&mut driver, &dataset, &with_names(count)).await);
    }
    fails(build(&mut driver, &dataset, &with_names(0)).await, ErrorKind::Invalid, "all their values: name;");
    for count in [18, 0] {
        published(build(&mut driver, &dataset, &with_names(count)).await);
    }
}

#[tokio::test(start_paused = true)]
async fn checks_that_need_the_whole_state_are_refused_before_the_claim() {
    let fixture = Fixture::new();
    let builder = || fixture.producer_builder(schema());
    let own = || Check::new("plausible", |_: &Candidate<'_>| Vec::new());
    fails(Driver::start(builder().validator(own())).await, ErrorKind::Invalid, "`plausible`");
    let dangling = builder().validator(DanglingReferences::default());
    fails(Driver::start(dangling).await, ErrorKind::Invalid, "`dangling references`");
    assert!(fixture.objects("log").await.is_empty());

    let plan = plan(&mut driver(&fixture).await, CycleOptions::default(), &named(0..1, "a")).await.unwrap();
    let task = Task::start(&fixture.dataset(), &plan, 0, TaskOptions::default()).await.unwrap();
    fails(task.finish(vec![Arc::new(own())]).await, ErrorKind::Invalid, "`plausible`");
}

#[tokio::test(start_paused = true)]
async fn a_refused_correction_names_the_way_out() {
    let fixture = Fixture::new();
    let mut driver = Driver::start(fixture.producer_builder(schema()).validator(RemovedKeys)).await.unwrap();
    let dataset = fixture.dataset();
    published(build(&mut driver, &dataset, &named(0..10, "a")).await);
    published(build(&mut driver, &dataset, &named(0..100, "a")).await);
    fixture.operator().pin("", Version(1), "").await.unwrap();
    fails(build(&mut driver, &dataset, &named(0..10, "a")).await, ErrorKind::Invalid, "rollback URL 1");
}
