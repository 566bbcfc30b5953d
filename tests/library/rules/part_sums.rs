//! Once the owner has opted in, each manifest has the fingerprints of the parts.

use object_store::ObjectStoreExt;

use hollowcast::environment::{Random, SeededRandom};
use hollowcast::identifiers::ContentHash;
use hollowcast::producer::{CycleOptions, CycleOutcome, Deltas, ProducerBuilder};
use hollowcast::schema::DeclaredType;
use hollowcast::{ErrorKind, Part, Producer, Version};

use super::fixture::Fixture;
use crate::support::cities::{add, add_many, delete, later_schema, schema, text_record, upsert, wide_schema};
use crate::support::declarations::{self, fields};
use crate::support::part_sums::check_part_sums;
use crate::support::{newest_entry, published};

async fn start(fixture: &Fixture, parts: Option<u32>) -> Producer {
    parts.into_iter().fold(fixture.producer_builder(schema()), ProducerBuilder::parts).start().await.unwrap()
}

async fn check(fixture: &Fixture, producer: &Producer, parts: u32) {
    check_part_sums(&fixture.dataset(), producer.state(), parts).await;
}

#[tokio::test]
async fn the_sums_follow_random_cycles_of_all_kinds() {
    for (seed, parts, deltas) in [(1, 64, Deltas::Rows), (2, 2, Deltas::Fields)] {
        let (fixture, random) = (Fixture::new(), SeededRandom::new(seed));
        let below = |end: u64| (random.next_u64() % end) as u32;
        let builder = fixture.producer_builder(schema()).parts(parts).deltas(deltas).snapshot_every(5);
        let mut producer = builder.start().await.unwrap();
        for turn in 0..12 {
            let name = || format!("Name {}", below(2));
            let outcome = match turn {
                0 | 3 | 10 => {
                    let cycle = producer.cycle(|writer| {
                        (0..300).filter(|_| below(9) > 0).try_for_each(|id| add(writer, &[(id, &name())]))?;
                        // A type without a key, some of whose records are stated twice.
                        let mottos = writer.type_index("Motto")?;
                        (0..40).try_for_each(|_| {
                            writer.add_words(mottos, &text_record(Some(&below(50).to_string())))
                        })
                    });
                    cycle.await
                }
                7 => producer.rollback(Version(2)).await,
                // Later statements about a key replace earlier ones.
                _ => {
                    let cycle = producer.incremental(|writer| {
                        (0..200).try_for_each(|_| match below(3) {
                            0 => delete(writer, below(400)),
                            _ => upsert(writer, &[(below(400), &name())]),
                        })
                    });
                    cycle.await
                }
            };
            published(outcome);
            check(&fixture, &producer, parts).await;
        }
        fixture.verify().await.unwrap();
    }
}

#[tokio::test]
async fn the_manifest_keeps_the_number_of_parts_and_a_new_one_justifies_a_version() {
    let fixture = Fixture::new();
    let mut producer = start(&fixture, None).await;
    published(producer.cycle(|writer| add_many(writer, 300)).await);
    check(&fixture, &producer, 1).await;
    for parts in [8, 32, 4, 1] {
        let mut producer = start(&fixture, Some(parts)).await;
        assert_eq!(published(producer.incremental(|_| Ok(())).await).bytes.snapshot, None);
        check(&fixture, &producer, parts).await;
        assert!(matches!(producer.incremental(|_| Ok(())).await, Ok(CycleOutcome::Unchanged(_))));
        let mut producer = start(&fixture, None).await;
        published(producer.incremental(|writer| delete(writer, parts)).await);
        check(&fixture, &producer, parts).await;
        published(producer.rollback(Version(1)).await);
        check(&fixture, &producer, parts).await;
    }
    fixture.verify().await.unwrap();
    for wrong in [0, 3, 128] {
        let error = fixture.producer_builder(schema()).parts(wrong).start().await.err().unwrap();
        assert!(error.to_string().contains(&format!("32 or 64, found {wrong}")), "{error}");
    }
}

#[tokio::test]
async fn the_sums_survive_new_fields_types_that_are_stated_anew_and_breaks() {
    let fixture = Fixture::new();
    published(start(&fixture, Some(16)).await.cycle(|writer| add_many(writer, 300)).await);
    let mut later = fixture.producer_builder(later_schema()).start().await.unwrap();
    published(later.incremental(|writer| upsert(writer, &[(3, "Bonn")])).await);
    check(&fixture, &later, 16).await;
    let anew = CycleOptions { drop_types: vec!["City".to_owned()], ..CycleOptions::default() };
    published(later.cycle_with(anew, |writer| add_many(writer, 200)).await);
    check(&fixture, &later, 16).await;
    let mut broken = fixture.producer_builder(wide_schema(2)).start().await.unwrap();
    let options = CycleOptions { accept_break: true, ..CycleOptions::default() };
    let outcome = broken.cycle_with(options, |writer| {
        (0..100).try_for_each(|id| writer.add_words(writer.type_index("City")?, &[1 << 32, id + 1]))
    });
    assert_eq!(published(outcome.await).bytes.delta, None);
    check(&fixture, &broken, 16).await;
    fixture.verify().await.unwrap();
}

#[tokio::test]
async fn parts_that_a_manifest_cannot_hold_are_refused_before_an_upload() {
    let names: Vec<String> = (0..400).map(|number| format!("Type{number}")).collect();
    let types =
        names.iter().map(|name| (name.as_str(), &["name"][..], fields(&[("name", DeclaredType::Text)])));
    let (fixture, schema) = (Fixture::new(), declarations::schema(types.collect()));
    let publish = async |parts| {
        let mut producer = fixture.producer_builder(schema.clone()).parts(parts).start().await.unwrap();
        producer
            .cycle(|writer| writer.add_words(writer.type_index("Type7")?, &text_record(Some("one"))))
            .await
    };
    let error = publish(64).await.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Invalid);
    assert!(error.to_string().contains("64 partitions of each of 400 types; pass --parts 32"), "{error}");
    assert!(fixture.objects("snapshots").await.is_empty());
    published(publish(32).await);
}

/// Changes the sums of the two parts of `City` in the newest manifest, and lets the log name the result.
async fn forge(fixture: &Fixture, change: impl FnOnce(&mut [u8])) {
    let (store, mut entry) = (fixture.store.inner(), newest_entry(&fixture.dataset()).await);
    let manifest = fixture.loader().manifest(entry.dataset, &entry.latest.unwrap()).await.unwrap();
    let (_, first) = manifest.parts.of("City", Part::new(0, 2).unwrap()).unwrap();
    let name = fixture.objects("manifests").await.pop().unwrap().into();
    let mut bytes = store.get(&name).await.unwrap().bytes().await.unwrap().to_vec();
    let at = bytes.windows(16).position(|window| window == first.0.to_le_bytes()).unwrap() - 8;
    change(&mut bytes[at..at + 48]);
    entry.latest.as_mut().unwrap().hash = ContentHash::of(&bytes);
    entry.targets[0].manifest = entry.latest;
    store.put(&name, bytes.into()).await.unwrap();
    let name = fixture.objects("log").await.pop().unwrap().into();
    store.put(&name, entry.encode().unwrap().bytes.to_vec().into()).await.unwrap();
}

/// A dataset with two parts, whose producer has ended.
async fn two_versions() -> Fixture {
    let fixture = Fixture::new();
    let mut producer = start(&fixture, Some(2)).await;
    published(producer.cycle(|writer| add_many(writer, 300)).await);
    published(producer.incremental(|writer| delete(writer, 7)).await);
    fixture
}

#[tokio::test]
async fn sums_that_miss_the_totals_of_their_type_are_damage() {
    // The lowest and the highest byte of a count, and a byte of a fingerprint.
    for at in [0, 7, 40] {
        let fixture = two_versions().await;
        forge(&fixture, |sums| sums[at] ^= 0x80).await;
        let error = fixture.verify().await.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Corrupt);
        assert!(error.to_string().contains("the sum of the parts of type City"), "{error}");
    }
}

#[tokio::test]
async fn verify_finds_wrong_sums_which_a_cycle_continues_without_a_scan() {
    let fixture = two_versions().await;
    forge(&fixture, |sums| sums.rotate_left(24)).await;
    published(start(&fixture, None).await.incremental(|writer| upsert(writer, &[(900, "Ulm")])).await);
    for parts in [1, 2] {
        published(start(&fixture, Some(parts)).await.incremental(|_| Ok(())).await);
    }
    let error = fixture.verify().await.unwrap_err().to_string();
    let wrong = error.lines().filter(|line| line.contains("partition 0/2 of type City has"));
    let blamed = |version: u64| wrong.clone().any(|line| line.contains(&format!("manifests/{version:020}")));
    assert_eq!([1, 2, 3, 4, 5].map(blamed), [false, true, true, false, false], "{error}");
}
