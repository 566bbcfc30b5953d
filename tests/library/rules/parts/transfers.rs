//! What a part fetches, and how it is verified.

use std::time::Duration;

use hollowcast::identifiers::ContentHash;
use hollowcast::internal::format::ManifestReference;
use hollowcast::internal::loader::Chain;
use hollowcast::internal::prelude::*;
use hollowcast::producer::{Compression, CycleOptions, Deltas};
use hollowcast::schema::TypeFilter;
use hollowcast::{ErrorKind, Part, Version};

use super::super::fixture::Fixture;
use super::super::store::Answer;
use super::{check, name, producer, rename, run};
use crate::support::cities::{add, delete, schema, upsert};
use crate::support::{newest_entry, published};

fn filter(index: u32, count: u32) -> TypeFilter {
    TypeFilter::all().with_part(Part::new(index, count).unwrap(), ["City"])
}

/// The patches are tiny, and the reverse delta has half of all records.
#[test]
fn a_part_fetches_only_its_share_of_the_rows_that_patches_remove_semantics_37() {
    run(48 << 10, async || {
        let fixture = Fixture::new();
        let mut producer = producer(&fixture, Deltas::Fields, 8000).await;
        let consumer = fixture.quiet_consumer().part(3, 16, ["City"]).start().await.unwrap();
        tokio::time::sleep(Duration::from_secs(1)).await;
        let cycle = producer.incremental(|writer| {
            (0..100).try_for_each(|id| upsert(writer, &[(id, &name(id, 1))]))?;
            (4000..8000).try_for_each(|id| delete(writer, id))
        });
        let reverse = published(cycle.await).bytes.reverse.unwrap();
        fixture.store.fetched_bytes();
        assert_eq!(consumer.refresh().await.unwrap().route.unwrap().name(), "delta");
        let fetched = fixture.store.fetched_bytes();
        assert!(fetched < reverse / 8, "{fetched} of {reverse}");
        check(&consumer.read(), 4000, 100);
        fixture.verify().await.unwrap();
    });
}

#[tokio::test]
async fn a_misspelt_partial_type_is_refused_before_any_record_is_fetched() {
    let fixture = Fixture::new();
    producer(&fixture, Deltas::Rows, 400).await;
    fixture.store.fetched_bytes();
    let error = fixture.quiet_consumer().part(0, 4, ["city"]).start().await.err().unwrap();
    assert!(error.to_string().contains("no type city; it has City"), "{error}");
    assert_eq!(fixture.store.fetched_bytes(), 0);
}

#[test]
fn patches_of_other_parts_are_read_with_the_rows_of_the_reverse_delta() {
    run(1 << 20, async || {
        let fixture = Fixture::new();
        let mut producer = producer(&fixture, Deltas::Fields, 400).await;
        let consumer = fixture.quiet_consumer().part(1, 4, ["City"]).kept_states(0).start().await.unwrap();
        let reverse_requests = async || {
            fixture.store.requests();
            let refresh = consumer.refresh().await.unwrap();
            assert_eq!((refresh.route.unwrap().name(), refresh.refused.len()), ("delta", 0));
            fixture.store.requests().iter().filter(|request| request.contains("reverse/")).count()
        };
        tokio::time::sleep(Duration::from_secs(1)).await;
        rename(&mut producer, 20).await;
        assert_eq!(reverse_requests().await, 1);
        check(&consumer.read(), 400, 20);
        // New records need no old rows.
        let new = |writer: &_| (400..420).try_for_each(|id| upsert(writer, &[(id, &name(id, 0))]));
        published(producer.incremental(new).await);
        assert_eq!(reverse_requests().await, 0);
        check(&consumer.read(), 420, 20);

        rename(&mut producer, 40).await;
        fixture.store.answer("reverse/", Answer::NotFound);
        let error = consumer.refresh().await.unwrap_err().to_string();
        assert!(error.contains("reverse/") && error.contains("does not exist"), "{error}");
        check(&consumer.read(), 420, 20);
    });
}

#[tokio::test]
async fn a_part_is_compared_with_its_own_sums_semantics_37() {
    let fixture = Fixture::new();
    producer(&fixture, Deltas::Rows, 400).await;
    let (dataset, entry) = (fixture.dataset(), newest_entry(&fixture.dataset()).await);
    let honest = entry.latest.unwrap();
    let sums = fixture.loader().manifest(entry.dataset, &honest).await.unwrap().parts;
    let mut bytes = dataset.get(&honest.name(), 1 << 20).await.unwrap().to_vec();
    // The fingerprints of two parts change places, so they still add up.
    let [first, second] = [0, 1].map(|index| {
        let fingerprint = sums.of("City", Part::new(index, 16).unwrap()).unwrap().1.0.to_le_bytes();
        bytes.windows(16).position(|window| window == fingerprint).unwrap()
    });
    (0..16).for_each(|at| bytes.swap(first + at, second + at));
    let swapped = ManifestReference { hash: ContentHash::of(&bytes), ..honest };
    dataset.put(&honest.name(), bytes).await.unwrap();
    for (index, count, is_right) in [(0, 16, false), (1, 16, false), (2, 16, true), (0, 8, true)] {
        let moved = fixture.loader().with_types(filter(index, count)).move_to(None, &entry, &swapped).await;
        assert_eq!(
            moved.map(drop).map_err(|error| error.kind()).err(),
            (!is_right).then_some(ErrorKind::Corrupt)
        );
    }
}

#[tokio::test]
async fn a_consumer_needs_the_sums_of_its_part_semantics_37() {
    let fixture = Fixture::new();
    let mut owner = fixture.producer_with(&[(1, "Rome")]).await;
    let start = async |count| fixture.quiet_consumer().part(0, count, ["City"]).start().await;
    fixture.store.fetched_bytes();
    let error = start(4).await.err().unwrap();
    assert_eq!((error.kind(), fixture.store.fetched_bytes()), (ErrorKind::Invalid, 0));
    assert_eq!(
        error.to_string(),
        "partition 0/4 of version 1 cannot be verified, because the version allows no partitions; the owner of the dataset must publish a version \
         with `parts` set to 4 or more, and end any pin of this one (see docs/parts.md)"
    );
    assert_eq!(start(1).await.unwrap().read().len(), 1);
    let unverified = fixture.loader().with_types(filter(0, 4)).without_part_sums();
    unverified.load(&Chain::open(&fixture.dataset()).await.unwrap(), None, None).await.unwrap();

    let mut publish = async |parts, name| {
        owner = fixture.producer_builder(schema()).parts(parts).start().await.unwrap();
        published(owner.incremental(|writer| upsert(writer, &[(1, name)])).await);
    };
    publish(4, "Oslo").await;
    let consumer = start(4).await.unwrap();
    publish(2, "Lima").await;
    let error = consumer.refresh().await.unwrap_err().to_string();
    assert!(error.contains("allows at most 2 partitions"), "{error}");
    assert_eq!(consumer.read().version(), Version(2));
    publish(8, "Bonn").await;
    assert_eq!(consumer.refresh().await.unwrap().to, Version(4));
}

mod busy {
    use super::*;

    #[test]
    fn a_part_fetches_little_more_than_its_share_semantics_37() {
        for deltas in [Deltas::Rows, Deltas::Fields] {
            run(48 << 10, async || {
                let fixture = Fixture::new();
                let mut producer = producer(&fixture, deltas, 8000).await;
                let mut fetched = Vec::new();
                let mut consumers = Vec::new();
                for builder in [fixture.quiet_consumer(), fixture.quiet_consumer().part(3, 16, ["City"])] {
                    fixture.store.fetched_bytes();
                    consumers.push(builder.kept_states(0).start().await.unwrap());
                    fetched.push(fixture.store.fetched_bytes());
                }
                tokio::time::sleep(Duration::from_secs(1)).await;
                rename(&mut producer, 3000).await;
                for (version, renamed) in [(2, 3000), (1, 0)] {
                    for consumer in &consumers {
                        fixture.store.fetched_bytes();
                        consumer.pin(Version(version)).await.unwrap();
                        fetched.push(fixture.store.fetched_bytes());
                    }
                    check(&consumers[1].read(), 8000, renamed);
                }
                for pair in fetched.chunks(2) {
                    // A sixteenth, some chance, and the first request, which is for the header.
                    assert!(pair[1] < pair[0] * 8 / 100 + (8 << 10), "{deltas}: {fetched:?}");
                }
            });
        }
    }

    /// The deltas have 12 MiB, and each is too small to be shared out. The snapshot has 20 MiB.
    #[tokio::test]
    async fn a_part_prefers_its_share_of_a_snapshot_to_whole_deltas_semantics_16() {
        let fixture = Fixture::new();
        let text = |id: u32, turn: u32| format!("{id} {turn}{}", "x".repeat(1 << 20));
        let builder = fixture
            .producer_builder(schema())
            .parts(4)
            .compression(Compression::Plain)
            .packed_snapshots(false);
        let mut producer = builder.start().await.unwrap();
        published(
            producer.cycle(|writer| (0..20).try_for_each(|id| add(writer, &[(id, &text(id, 0))]))).await,
        );
        for turn in 1..=2 {
            let options = CycleOptions { snapshot: turn == 2, ..CycleOptions::default() };
            let cycle = producer.incremental_with(options, |writer| {
                (0..6).try_for_each(|id| upsert(writer, &[(id, &text(id, turn))]))
            });
            published(cycle.await);
        }
        let chain = Chain::open(&fixture.dataset()).await.unwrap();
        for (filter, route) in [(TypeFilter::all(), "delta"), (filter(0, 4), "snapshot")] {
            let loader = fixture.loader().with_types(filter);
            let first = loader.load(&chain, Some(Version(1)), None).await.unwrap();
            let moved = loader.move_to(Some(&first), chain.entry(), &chain.entry().latest.unwrap()).await;
            assert_eq!(moved.unwrap().route.name(), route);
        }
    }
}
