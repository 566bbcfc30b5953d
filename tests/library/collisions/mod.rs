//! Keys whose hashes collide: lookups stay correct, and at worst a version has no delta.

mod distributed;
mod fixture;
mod history;
mod keys;

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hollowcast::consumer::Memory;
use hollowcast::environment::{Random, SeededRandom};
use hollowcast::identifiers::KeySeed;
use hollowcast::internal::format::ManifestReference;
use hollowcast::internal::loader::VersionLoader;
use hollowcast::internal::wire::KeyPlan;
use hollowcast::operator::LogEntry;
use hollowcast::producer::{ChangeWriter, CycleOutcome};
use hollowcast::{ErrorKind, Result};

use crate::support::{newest_entry, published};
use fixture::{Fixture, check, is_break};
use keys::{add_all, colliding, delete, key_bytes, upsert};

#[test]
fn test_keys_collide_under_one_seed_only() {
    let (seed, other) = (KeySeed(0x0123_4567_89ab_cdef), KeySeed(42));
    let hash =
        |seed, member| KeyPlan::hash(seed, &key_bytes(&colliding(KeySeed(0x0123_4567_89ab_cdef), 7, member)));
    assert_eq!(hash(seed, 1), hash(seed, 2));
    assert_ne!(hash(other, 1), hash(other, 2));
    assert_ne!(
        hash(seed, 1),
        KeyPlan::hash(seed, &key_bytes(&colliding(seed, 8, 1))),
        "keys of different groups"
    );
}

/// The key of a new record has the same hash as that of an existing one. The version gets a snapshot without a delta, and nobody has to accept that.
#[tokio::test]
async fn a_collision_with_an_existing_key_leads_to_a_new_seed_semantics_6() {
    for by_full_cycle in [false, true] {
        let mut fixture = Fixture::new().await;
        let [first, second, absent] = [1, 2, 3].map(|member| fixture.colliding_key(member));
        fixture.other_keys = vec![first.clone(), second.clone(), absent];
        fixture.begin(&[&first]).await;
        let seed = fixture.producer.state().seed();
        fixture.expected.insert(second.clone(), 2);
        let all = &fixture.expected;
        let outcome = match by_full_cycle {
            true => fixture.producer.cycle(|writer| add_all(writer, all)).await,
            false => fixture.producer.incremental(|writer| upsert(writer, &second, 2)).await,
        };
        let publication = published(outcome);
        assert!(is_break(&publication), "{publication:?}");
        assert_eq!((publication.types[0].2.added, publication.types[0].2.changed), (1, 0));
        assert_ne!(fixture.producer.state().seed(), seed);
        fixture.follow("snapshot").await;

        // The next version has a delta again, and both records change independently.
        fixture.expected.insert(first.clone(), 10);
        fixture.expected.remove(&second);
        let outcome = fixture.producer.incremental(|writer| {
            upsert(writer, &first, 10)?;
            delete(writer, &second)
        });
        let publication = published(outcome.await);
        assert!(publication.bytes.delta.is_some());
        fixture.follow("delta").await;
    }
}

/// Both records are new, in the first cycle and in a later one.
#[tokio::test]
async fn a_collision_between_new_keys_leads_to_a_new_seed_semantics_6() {
    let mut fixture = Fixture::new().await;
    let [first, second, absent] = [1, 2, 3].map(|member| fixture.colliding_key(member));
    let seed = fixture.producer.state().seed();
    fixture.other_keys = vec![absent];
    assert!(is_break(&fixture.begin(&[&first, &second]).await));
    assert_ne!(fixture.producer.state().seed(), seed);

    let [third, fourth] = [1, 2].map(|member| colliding(fixture.producer.state().seed(), 9, member));
    fixture.expected.extend([(third.clone(), 3), (fourth.clone(), 4)]);
    let outcome = fixture.producer.incremental(|writer| {
        upsert(writer, &third, 0)?;
        upsert(writer, &fourth, 4)?;
        upsert(writer, &third, 3)
    });
    assert!(is_break(&published(outcome.await)));
    fixture.follow("snapshot").await;
}

/// A record is added whose key has the same hash as that of a record removed in the same cycle.
#[tokio::test]
async fn a_record_can_replace_one_with_the_same_hash() {
    let mut fixture = Fixture::new().await;
    let keys: Vec<_> = (0..6).map(|member| fixture.colliding_key(member)).collect();
    fixture.other_keys.clone_from(&keys);
    let first = fixture.begin(&[&keys[0]]).await;
    let mut versions = vec![(first.manifest, fixture.expected.clone())];
    for pair in keys.windows(2) {
        fixture.expected.remove(&pair[0]);
        fixture.expected.insert(pair[1].clone(), 5);
        let all = &fixture.expected;
        let is_full = fixture.producer.version().0.is_multiple_of(2);
        let outcome = match is_full {
            true => fixture.producer.cycle(|writer| add_all(writer, all)).await,
            false => {
                let change = |writer: &ChangeWriter| {
                    upsert(writer, &pair[1], 5)?;
                    delete(writer, &pair[0])
                };
                fixture.producer.incremental(change).await
            }
        };
        let publication = published(outcome);
        assert!(publication.bytes.delta.is_some() && publication.bytes.reverse.is_some());
        let counts = publication.types[0].2;
        assert_eq!((counts.added, counts.removed, counts.changed), (0, 0, 1), "counted as a change");
        fixture.follow("delta").await;
        versions.push((publication.manifest, fixture.expected.clone()));
    }
    go_back(&fixture, versions).await;
}

/// Goes back to the first version by reverse deltas.
async fn go_back(fixture: &Fixture, mut versions: Vec<(ManifestReference, BTreeMap<Vec<u8>, u64>)>) {
    let loader = VersionLoader::open(&fixture.dataset, &Memory::Heap).unwrap();
    let entry = newest_entry(&fixture.dataset).await;
    let (newest, _) = versions.pop().expect("there is a newest version");
    let mut at = loader.move_to(None, &entry, &newest).await.unwrap().loaded;
    let deltas_only = LogEntry { snapshots: Vec::new(), ..entry };
    while let Some((reference, expected)) = versions.pop() {
        let moved = loader.move_to(Some(&at), &deltas_only, &reference).await.unwrap();
        assert_eq!(moved.route.name(), "reverse delta");
        at = moved.loaded;
        check(&at.state, &expected, &fixture.other_keys);
    }
    assert_eq!(at.state.version().0, 1);
}

/// The key of a missing record has the same hash as that of an existing one.
#[tokio::test]
async fn deleting_a_missing_record_leaves_one_with_the_same_hash() {
    let mut fixture = Fixture::new().await;
    let [present, absent] = [1, 2].map(|member| fixture.colliding_key(member));
    fixture.other_keys = vec![absent.clone()];
    fixture.begin(&[&present]).await;
    let outcome = fixture.producer.incremental(|writer| delete(writer, &absent)).await.unwrap();
    assert!(matches!(outcome, CycleOutcome::Unchanged(version) if version.0 == 1), "{outcome:?}");
    let outcome = fixture.producer.incremental(|writer| {
        upsert(writer, &absent, 3)?;
        delete(writer, &absent)
    });
    assert!(matches!(outcome.await.unwrap(), CycleOutcome::Unchanged(version) if version.0 == 1));
    fixture.expected.insert(present.clone(), 9);
    published(fixture.producer.incremental(|writer| upsert(writer, &present, 9)).await);
    fixture.follow("delta").await;
    fixture.expected.remove(&present);
    fixture.other_keys.push(present.clone());
    published(fixture.producer.incremental(|writer| delete(writer, &present)).await);
    fixture.follow("delta").await;
}

#[tokio::test]
async fn a_collision_under_four_seeds_fails_the_cycle() {
    let mut fixture = Fixture::new().await;
    let first = fixture.colliding_key(1);
    fixture.begin(&[&first]).await;
    let before = Arc::clone(fixture.producer.state());
    let random = Arc::clone(&fixture.random);
    let second = fixture.colliding_key(2);
    let last = Cell::new(0);
    let outcome = fixture.producer.incremental(|writer| {
        upsert(writer, &second, 2)?;
        last.set(random.next(4)[3]);
        collide_under(writer, &random.next(4))
    });
    let error = outcome.await.expect_err("keys collide under every seed");
    assert_eq!(error.kind(), ErrorKind::Invalid);
    let hex = |key: Vec<u8>| key.iter().map(|byte| format!("{byte:02x}")).collect::<String>();
    for named in ["type Item".to_owned(), "one hash".to_owned()]
        .into_iter()
        .chain([1, 2].map(|member| hex(colliding(KeySeed(last.get()), 7, member))))
    {
        assert!(error.to_string().contains(&named), "{named} is missing in: {error}");
    }
    assert!(Arc::ptr_eq(&before, fixture.producer.state()));
    fixture.check();

    let fourth = Cell::new(0);
    let outcome = fixture.producer.incremental(|writer| {
        fourth.set(random.next(4)[3]);
        upsert(writer, &second, 2)?;
        collide_under(writer, &random.next(3))
    });
    assert!(is_break(&published(outcome.await)));
    assert_eq!(fixture.producer.state().seed(), KeySeed(fourth.get()), "the fourth seed");
}

/// Adds two records with the same key hash for each of `seeds`.
fn collide_under(writer: &ChangeWriter, seeds: &[u64]) -> Result<()> {
    for seed in seeds {
        upsert(writer, &colliding(KeySeed(*seed), 7, 1), 1)?;
        upsert(writer, &colliding(KeySeed(*seed), 7, 2), 2)?;
    }
    Ok(())
}

mod slow {
    use super::*;

    /// A version has no delta exactly if two of its keys have the same hash under the seed of the version before.
    #[tokio::test]
    async fn random_versions_have_a_delta_unless_keys_collide() {
        let choices = SeededRandom::new(6);
        let below = |bound: u64| choices.next_u64() % bound;
        let (mut breaks, mut replacements) = (0, 0);
        for _ in 0..20 {
            let mut fixture = Fixture::new().await;
            fixture.begin(&[]).await;
            for _ in 0..15 {
                let seed = fixture.producer.state().seed();
                let mut next = fixture.expected.clone();
                for _ in 0..=below(4) {
                    let key = colliding(seed, below(3) as u32, below(4));
                    match below(3) {
                        0 => next.insert(key.clone(), below(3)),
                        // Mostly one key of a group at a time, so that replacements outnumber breaks.
                        1 => {
                            next.retain(|other, _| other.len() != key.len() || other[..12] != key[..12]);
                            next.insert(key.clone(), below(3))
                        }
                        _ => next.remove(&key),
                    };
                    fixture.other_keys.push(key);
                }
                let before = std::mem::replace(&mut fixture.expected, next);
                if before == fixture.expected {
                    continue;
                }
                let publication = fixture.publish_after(&before, below(2) == 0).await;
                let hash = |key: &Vec<u8>| KeyPlan::hash(seed, &key_bytes(key));
                let hashes: BTreeSet<_> = fixture.expected.keys().map(hash).collect();
                let collides = hashes.len() < fixture.expected.len();
                assert_eq!(is_break(&publication), collides);
                let gone = before.keys().filter(|key| !fixture.expected.contains_key(*key));
                replacements +=
                    u64::from(!collides) * gone.filter(|key| hashes.contains(&hash(key))).count() as u64;
                breaks += u64::from(collides);
                fixture.follow(if collides { "snapshot" } else { "delta" }).await;
            }
        }
        assert!(breaks > 20 && replacements > 20, "{breaks} breaks, {replacements} replacements");
    }
}
