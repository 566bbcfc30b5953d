//! A feed with the safeguards of the producer service.

use hollowcast::internal::omitted::Omissions;
use hollowcast::internal::prelude::*;
use hollowcast::internal::unfilled::FieldsByType;
use hollowcast::tools::Refusal;

use super::*;
use crate::journal::INVALID_PRICE;

fn prices(ids: std::ops::Range<u64>, price: Option<u64>) -> Vec<Write> {
    ids.map(|id| (id, price)).collect()
}

fn require_positive(safeguards: &mut Safeguards) {
    safeguards.rules.require = vec!["price>0".parse().unwrap()];
}

#[tokio::test(flavor = "multi_thread")]
async fn a_store_that_denies_access_is_no_refusal() {
    let world = World::new(&[(1, Some(10))]);
    let feed = world.start_guarded(|_| ());
    world.published().await;
    world.store.set(Faults { create_is_forbidden: true, ..Faults::none() });
    world.write(&[(2, Some(20))]);
    feed.obstacle().await;
    feed.measures("cycle_failing{dataset=\"prices\",reason=\"failed\"} 1");
    feed.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_type_is_emptied_only_if_a_limit_allows_it() {
    for count in [6, 100] {
        let world = World::new(&prices(0..count, Some(5)));
        let feed = world.start_guarded(|_| ());
        world.published().await;
        world.write(&prices(0..count, None));
        assert!(feed.obstacle().await.contains(&format!("all {count} records would be removed")));
        feed.stop().await;
        let feed = world.start_guarded(|guards| guards.checks.max_shrink = vec!["100%".parse().unwrap()]);
        assert_eq!(content(&*world.published().await), (2, Some(2 * count as usize), vec![]));
        feed.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_small_type_may_lose_most_records_and_a_tiny_one_all() {
    let world = World::new(&prices(0..99, Some(5)));
    let feed = world.start_guarded(|_| ());
    world.published().await;
    for (removed, left) in [(5..99, 5), (0..5, 0)] {
        world.write(&prices(removed, None));
        assert_eq!(content(&*world.published().await).2.len(), left);
    }
    feed.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_copy_drops_and_retypes_only_what_is_allowed() {
    let (number, text) = (DeclaredType::UInt64, DeclaredType::Text);
    let cases: [(_, _, fn(&mut Safeguards)); 3] = [
        (None, "the source lacks Note: restore", |guards| guards.context.allow_missing = true),
        (Some(("other", number.clone())), "lacks Note.size", |guards| {
            guards.context.allow_missing_fields = vec!["size".to_owned()];
        }),
        (Some(("size", text)), "Note.size changes from UInt64 to Text", |guards| guards.context.widen = true),
    ];
    for (note, reason, allow) in cases {
        let world = World::new(&[(1, Some(10))]);
        world.journal.content().note = Some(("size", number.clone()));
        let feed = world.start_guarded(|_| ());
        world.published().await;
        world.journal.content().note = note.clone();
        world.journal.content().forgotten = 2;
        world.write(&[(2, Some(20))]);
        let obstacle = feed.obstacle().await;
        assert!(obstacle.contains(reason), "{obstacle}");
        feed.stop().await;
        assert_eq!(world.journal.newest().await.unwrap().version().0, 1);

        let feed = world.start_guarded(allow);
        let newest = world.published().await;
        assert_eq!(content(&newest), (2, Some(2), vec![[1, 10], [2, 20]]));
        assert_eq!(**newest.schema(), journal::schema_with(note));
        feed.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_field_that_the_source_has_lost_is_accepted_once() {
    let world = World::new(&[(1, Some(10))]);
    world.journal.content().note = Some(("size", DeclaredType::UInt64));
    let feed = world.start_guarded(|_| ());
    world.published().await;
    feed.stop().await;
    // Each start has to copy.
    let lose_and_write = |id: u64| {
        world.journal.content().note = Some(("", DeclaredType::Void));
        world.journal.content().forgotten = id as usize;
        world.write(&[(id, Some(20))]);
    };
    lose_and_write(2);
    let feed = world.start_guarded(|guards| guards.context.allow_missing = true);
    world.published().await;
    feed.stop().await;
    assert_eq!(world.journal.unfilled().await, r#"{"Note":["Note.size"],"Price":[]}"#);

    lose_and_write(3);
    let feed = world.start_guarded(|_| ());
    assert_eq!(content(&*world.published().await).0, 3);
    assert_eq!(world.copies(), 3);
    feed.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_version_from_elsewhere_is_replaced_only_by_its_number() {
    for (source, reason) in [(None, "is not from a journal"), (Some("a diary"), "is from a diary")] {
        let world = World::new(&[(1, Some(10))]);
        let schema = journal::schema_with(Some(("size", DeclaredType::UInt64)));
        let producer = Producer::builder(&dataset(world.store.clone()), schema).memory(Memory::Heap);
        let (mut producer, record) = (producer.start().await.unwrap(), journal::record(7, 70));
        // The journal itself would continue this position.
        let mut options = CycleOptions::default();
        options.tags.insert("journal.position".to_owned(), "0".to_owned());
        source.into_iter().for_each(|source| mark_fed(&mut options.tags, source));
        let populate = |writer: &Writer| writer.add_words(writer.type_index("Price")?, record.words());
        producer.cycle_with(options, populate).await.unwrap();
        producer.stop().await;

        let feed = world.start_guarded(|guards| guards.context.replace_version = 2);
        let obstacle = feed.obstacle().await;
        assert!(obstacle.contains(reason) && obstacle.contains("source.replace_version = 1"), "{obstacle}");
        feed.stop().await;
        let feed = world.start_guarded(|guards| guards.context.replace_version = 1);
        let newest = world.published().await;
        assert_eq!((content(&newest), newest.tables().len()), ((2, Some(1), vec![[1, 10]]), 1));
        feed.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_source_with_an_omitted_column_is_refused() {
    let world = World::new(&[(1, Some(10))]);
    let producer = Producer::builder(&dataset(world.store.clone()), journal::schema()).memory(Memory::Heap);
    let mut producer = producer.start().await.unwrap();
    let columns = FieldsByType::of_type("Price", ["price".to_owned()]);
    producer.set_omissions(Some(Omissions { columns, ..Omissions::default() }));
    let mut options = CycleOptions::default();
    options.tags.insert("journal.position".to_owned(), "0".to_owned());
    mark_fed(&mut options.tags, "a journal");
    let record = journal::record(7, 0);
    let populate = |writer: &Writer| writer.add_words(writer.type_index("Price")?, record.words());
    producer.cycle_with(options, populate).await.unwrap();
    producer.stop().await;

    // Changes with and without safeguards, and a copy.
    let starts: [fn(&World) -> Running; 3] = [
        World::start,
        |world| world.start_guarded(|_| ()),
        |world| world.start_guarded(|guards| guards.context.replace_version = 1),
    ];
    for start in starts {
        let feed = start(&world);
        let obstacle = feed.obstacle().await;
        assert!(obstacle.contains("omits the column price of Price"), "{obstacle}");
        assert!(obstacle.contains("--include price"), "{obstacle}");
        feed.stop().await;
    }
    assert_eq!(world.journal.newest().await.unwrap().version().0, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_omitted_column_fills_no_other_field() {
    let world = World::new(&[(1, Some(10))]);
    let producer = Producer::builder(&dataset(world.store.clone()), journal::schema()).memory(Memory::Heap);
    let (mut producer, record) = (producer.start().await.unwrap(), journal::record(7, 70));
    let columns = FieldsByType::of_type("Price", ["unit_cost".to_owned()]);
    producer.set_omissions(Some(Omissions { columns, ..Omissions::default() }));
    let populate = |writer: &Writer| writer.add_words(writer.type_index("Price")?, record.words());
    producer.cycle(populate).await.unwrap();
    producer.stop().await;

    for column in ["unit_cost", "UnitCost"] {
        let feed = world.start_guarded(|guards| {
            guards.context.replace_version = 1;
            guards.context.fill = vec![format!("price={column}").parse().unwrap()];
        });
        let obstacle = feed.obstacle().await;
        assert!(
            obstacle.contains(&format!("unit_cost of Price, but the records have {column};")),
            "{obstacle}"
        );
        feed.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn nothing_is_published_before_the_policy_is_set() {
    let world = World::new(&[(1, Some(10))]);
    let fail = || async { Err(Error::new(ErrorKind::Unavailable, "no policy")) }.boxed();
    let feed = world.start_guarded(|guards| guards.set_policy = Box::new(fail));
    assert_eq!((feed.obstacle().await.as_str(), world.copies()), ("no policy", 0));
    feed.stop().await;
}

mod busy {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn refused_changes_wait_for_later_ones() {
        let world = World::new(&[(1, Some(10))]);
        let feed = world.start_guarded(require_positive);
        world.published().await;
        world.write(&[(2, Some(20)), (1, Some(0))]);
        assert!(feed.obstacle().await.contains("price>0"));
        // Two further rounds of the idle loop.
        let rounds = world.journal.content().acknowledged.len() + 2;
        until(|| world.journal.content().acknowledged.len() > rounds).await;
        assert_eq!((world.acknowledged(), feed.health.lag().0), (Some(1), 2));
        feed.measures("cycles_total{dataset=\"prices\",outcome=\"refused\"} 1");
        feed.measures("feed_lag_writes{dataset=\"prices\"} 2");
        assert_eq!(Refusal::newest(&dataset(world.store.clone()), 9).await.unwrap().len(), 1);

        world.write(&[(1, Some(11))]);
        assert_eq!(content(&*world.published().await), (2, Some(4), vec![[1, 11], [2, 20]]));
        assert_eq!((world.copies(), feed.health.obstacles()), (1, vec![]));
        feed.stop().await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn refused_changes_that_fill_the_memory_give_way_to_copies() {
        let world = World::new(&[(1, Some(10))]);
        let feed = world.start_guarded(require_positive);
        world.published().await;
        world.journal.content().extra_bytes = 64 << 20;
        world.write(&[(1, Some(0))]);
        until(|| world.copies() > 1).await;
        assert_eq!(world.acknowledged(), Some(1));
        world.write(&[(1, Some(11))]);
        assert_eq!(content(&*world.published().await), (2, Some(3), vec![[1, 11]]));
        feed.stop().await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_copy_gets_past_an_invalid_change_that_was_overwritten() {
        let world = World::new(&[(1, Some(10))]);
        let feed = world.start_guarded(|_| ());
        world.published().await;
        world.write(&[(1, Some(INVALID_PRICE)), (1, Some(11))]);
        assert_eq!(content(&*world.published().await), (2, Some(3), vec![[1, 11]]));
        let refusals = Refusal::newest(&dataset(world.store.clone()), 9).await.unwrap();
        assert_eq!(refusals[0].reasons, ["no such price"]);
        feed.stop().await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn the_routine_copy_repairs_and_counts_what_was_missed() {
        let world = World::new(&[(1, Some(10)), (2, Some(20))]);
        world.journal.content().copy_every = Some(Duration::from_secs(3600));
        let feed = world.start_guarded(|_| ());
        world.published().await;
        world.write(&[(3, Some(30))]);
        world.published().await;
        feed.stop().await;

        // A restart causes no copy.
        world.journal.content().writes[0].1 = Some(11);
        let feed = world.start_guarded(|_| ());
        for price in [31, 32] {
            world.write(&[(3, Some(price))]);
            assert_eq!(content(&*world.published().await).2, [[1, 10], [2, 20], [3, price]]);
        }
        feed.stop().await;
        assert_eq!(world.copies(), 1);

        world.journal.content().copy_every = Some(Duration::from_millis(1));
        let feed = world.start_guarded(|_| ());
        until(|| world.copies() > 2).await;
        feed.measures("feed_copy_differences_total{dataset=\"prices\"} 1");
        feed.stop().await;
        assert_eq!(content(&world.journal.newest().await.unwrap()).2, [[1, 11], [2, 20], [3, 32]]);
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_feed_that_hangs_is_not_ready_although_it_knows_of_no_writes() {
        let world = World::new(&[(1, Some(10))]);
        let feed = world.start_guarded(|guards| guards.context.max_lag = Some(Duration::from_secs(1)));
        world.published().await;
        world.journal.content().hangs = true;
        assert!(feed.obstacle().await.contains("longer than source.max_lag allows"));
        feed.measures("feed_held_up{dataset=\"prices\"} 1");
        world.journal.content().hangs = false;
        until(|| feed.health.obstacles().is_empty()).await;
        feed.measures("feed_held_up{dataset=\"prices\"} 0");
        feed.stop().await;
    }
}
