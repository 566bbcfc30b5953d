//! Mirrors that are killed or paused at each of their requests, and sources that go wrong.

mod snapshots;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::TryStreamExt;
use hollowcast::announce::{Bus, InProcessBus};
use hollowcast::identifiers::Sequence;
use hollowcast::internal::log::{LogEntry, TailObject};
use hollowcast::internal::mirror::{Mirror, MirrorReport, Promotion, is_refusal, promote};
use hollowcast::internal::prelude::*;
use hollowcast::internal::rules::{self, Rule};
use hollowcast::producer::{Compression, CycleOptions};
use hollowcast::{Dataset, ErrorKind, Result, Store, Version};
use object_store::path::Path;
use object_store::{Attribute, ObjectStore, ObjectStoreExt};
use tokio::time::{sleep, timeout};

use super::fixture::{DATASET, Fixture, grow};
use super::store::{Answer, ScriptedStore};
use crate::support::cities::{add, cities, schema};
use crate::support::{newest_entry, published};

type Objects = BTreeMap<Path, Bytes>;

const HOUR: Duration = Duration::from_secs(3600);

/// A mirror process, whose requests to the mirror go through `client`.
fn process(source: &Fixture, client: &ScriptedStore) -> Mirror {
    let to = Store::new("memory://mirror", Arc::new(client.clone())).dataset(DATASET).unwrap();
    Mirror::new(&source.dataset(), &to.with_environment(source.environment.clone())).unwrap()
}

async fn copy(source: &Fixture, mirror: &Fixture) -> Result<MirrorReport> {
    process(source, &mirror.store).copy().await
}

async fn promoted(mirror: &Fixture, above: Option<Sequence>) -> Result<Promotion> {
    promote(&mirror.dataset(), "ops", above, &(Arc::new(InProcessBus::new()) as Arc<dyn Bus>)).await
}

/// A fixture with random numbers of its own.
fn another(seed: u64) -> Fixture {
    let mut fixture = Fixture::new();
    fixture.environment.random = Arc::new(hollowcast::environment::SeededRandom::new(seed));
    fixture
}

/// Publishes a version with a snapshot, in which city 1 has this name.
async fn publish(fixture: &Fixture, name: &str) {
    let builder = fixture.producer_builder(schema()).skip_stored_rules("they only have to be mirrored");
    let mut producer = builder.start().await.unwrap();
    let options = CycleOptions { snapshot: true, ..CycleOptions::default() };
    published(producer.cycle_with(options, |writer| add(writer, &[(1, name)])).await);
    producer.stop().await;
}

async fn store_rule(dataset: &Dataset, text: &str) -> Result<()> {
    rules::change(dataset, "ops", "", &|_| Ok(vec![Rule::from(text)])).await.map(drop)
}

async fn served(fixture: &Fixture) -> String {
    cities(&fixture.consumer().await.read())[&1].clone()
}

async fn objects(fixture: &Fixture) -> Objects {
    let (store, mut all) = (fixture.store.inner(), Objects::new());
    for object in store.list(None).try_collect::<Vec<_>>().await.unwrap() {
        all.insert(
            object.location.clone(),
            store.get(&object.location).await.unwrap().bytes().await.unwrap(),
        );
    }
    all
}

/// The objects that source and mirror have in common.
async fn data(fixture: &Fixture) -> Objects {
    let mut all = objects(fixture).await;
    all.retain(|path, _| !path.as_ref().contains("/hints/") && !path.as_ref().contains("/mirror/"));
    all
}

async fn restore(fixture: &Fixture, backup: &Objects) {
    for path in objects(fixture).await.keys() {
        fixture.store.inner().delete(path).await.unwrap();
    }
    for (path, bytes) in backup {
        fixture.store.inner().put(path, bytes.clone().into()).await.unwrap();
    }
}

async fn tail_object(mirror: &Fixture) -> TailObject {
    TailObject::decode(&TailObject::find(&mirror.dataset()).await.unwrap().unwrap()).unwrap()
}

#[track_caller]
fn refused(result: Result<MirrorReport>, text: &str) {
    let error = result.unwrap_err();
    assert!(is_refusal(&error) && error.to_string().contains(text), "{error}");
}

/// Holds up request `number` of `client` and all later ones.
fn stop_at(client: &ScriptedStore, number: usize, answer: Answer) {
    let mut counted = 0..;
    client.script(move |request| {
        if !request.starts_with("SHOW") && counted.next() >= Some(number) { answer } else { Answer::Normal }
    });
}

/// Kills a process at each of its requests. The mirror must serve one of `names`, and a second process must complete the copy.
async fn kill_at_each_request(source: &Fixture, mirror: &Fixture, accepts: bool, names: [&str; 2]) {
    let before = objects(mirror).await;
    for number in 0.. {
        restore(mirror, &before).await;
        let client = mirror.store.another_client();
        stop_at(&client, number, Answer::Hang);
        if timeout(HOUR, process(source, &client).accept_replaced(accepts).copy()).await.is_ok() {
            assert!(number > 15, "{number} requests");
            break;
        }
        if !mirror.objects("log").await.is_empty() {
            let name = served(mirror).await;
            assert!(names.contains(&&*name), "{name} after request {number}");
            // During a replacement, entries of two logs can be neighbours.
            if !accepts && let Err(error) = mirror.verify().await {
                // Only the newest snapshot may follow the tail.
                let newest =
                    newest_entry(&source.dataset()).await.snapshots.pop().unwrap().name().to_string();
                let is_late = error.kind() == ErrorKind::NotFound && error.to_string().contains(&newest);
                assert!(is_late, "after request {number}: {error}");
            }
        }
        let (left, client) = (objects(mirror).await, mirror.store.another_client());
        process(source, &client).accept_replaced(accepts).copy().await.unwrap();
        let is_stored = |write: &&String| left.contains_key(&Path::from(write.split_once(' ').unwrap().1));
        let is_of_version = |write: &&String| {
            ["manifests", "snapshots", "deltas", "reverse"].iter().any(|it| write.contains(it))
        };
        assert_eq!(
            client.writes().iter().filter(is_of_version).find(is_stored),
            None,
            "after request {number}"
        );
        let copied = data(mirror).await;
        assert!(
            data(source).await.iter().all(|(path, bytes)| copied.get(path) == Some(bytes)),
            "after request {number}"
        );
        assert_eq!(mirror.objects("log").await, source.objects("log").await, "after request {number}");
        assert_eq!(mirror.objects("rules").await, source.objects("rules").await, "after request {number}");
        assert_eq!(tail_object(mirror).await.sequence, newest_entry(&source.dataset()).await.sequence);
        mirror.verify().await.unwrap_or_else(|error| panic!("after request {number} and a restart: {error}"));
    }
    assert_eq!(served(mirror).await, names[1]);
}

#[tokio::test(start_paused = true)]
async fn writers_refuse_a_mirror_until_its_promotion_is_complete() {
    let (source, mirror) = (another(1), another(2));
    let mut producer = source.producer_with(&[(1, "Rome")]).await;
    grow(&mut producer, 2).await;
    copy(&source, &mirror).await.unwrap();
    let all_refuse = async || {
        let before = objects(&mirror).await;
        for result in [
            mirror.producer_builder(schema()).start().await.map(drop),
            mirror.operator().pin("", Version(1), "a test").await.map(drop),
            mirror.retention(1).run(&()).await.map(drop),
            mirror.snapshot_builder().build(Some(Version(2))).await.map(drop),
            store_rule(&mirror.dataset(), "min-count 1").await,
        ] {
            assert!(result.unwrap_err().to_string().contains("is a mirror"));
        }
        assert_eq!(objects(&mirror).await, before);
    };
    all_refuse().await;
    assert_eq!(promoted(&mirror, Some(Sequence(1 << 40))).await.unwrap_err().kind(), ErrorKind::Invalid);
    copy(&source, &mirror).await.unwrap();

    mirror.store.answer("CREATE places/log", Answer::Hang);
    timeout(HOUR, promoted(&mirror, None)).await.unwrap_err();
    mirror.store.recover();
    all_refuse().await;
    assert_eq!(promoted(&mirror, Some(Sequence(3_000_000))).await.unwrap().entry.sequence.0, 3_000_001);
    assert!(promoted(&mirror, None).await.unwrap().last_copied.is_none());
    publish(&mirror, "Oslo").await;
    mirror.retention(1).run(&()).await.unwrap();
    mirror.verify().await.unwrap();

    assert!(promoted(&source, None).await.unwrap_err().to_string().contains("is no mirror"));
    let before = objects(&source).await;
    let swapped = process(&mirror, &source.store).accept_replaced(true).copy().await;
    assert!(swapped.unwrap_err().to_string().contains("is a dataset and no mirror"));
    assert_eq!(objects(&source).await, before);
}

#[tokio::test(start_paused = true)]
async fn a_mirror_that_has_lost_its_last_entries_still_refuses_a_restored_source() {
    for lost in [1, 4] {
        let (source, mirror) = (another(1), another(2));
        publish(&source, "one").await;
        let backup = objects(&source).await;
        publish(&source, "two").await;
        let mut follower = process(&source, &mirror.store);
        follower.copy().await.unwrap();
        let (whole, log) = (objects(&source).await, mirror.objects("log").await);
        let last = log.last().unwrap().as_str();
        mirror.store.inner().put(&last.into(), Bytes::new().into()).await.unwrap();
        let error = copy(&source, &mirror).await.unwrap_err().to_string();
        assert!(error.contains("the mirror memory://mirror/places is damaged: log/"), "{error}");

        for entry in log.iter().rev().take(lost) {
            mirror.store.inner().delete(&entry.as_str().into()).await.unwrap();
        }
        restore(&source, &backup).await;
        refused(follower.copy().await, "ends at entry 2, before entry 4");
        assert_eq!(served(&mirror).await, "two");
        restore(&source, &whole).await;
        follower.copy().await.unwrap();
        assert_eq!(data(&mirror).await, data(&source).await);
    }
}

#[tokio::test(start_paused = true)]
async fn retention_that_overtakes_a_copy_is_no_damage() {
    let (source, mirror) = (another(1), another(2));
    publish(&source, "one").await;
    mirror.store.answer("LIST places/deltas", Answer::Block);
    let mut slow = process(&source, &mirror.store);
    let mut round = slow.copy();
    timeout(HOUR, &mut round).await.unwrap_err();
    publish(&source, "two").await;
    source.retention(1).run(&()).await.unwrap();
    mirror.store.unblock();
    assert_eq!(round.await.unwrap().entry.floor, Version(2));
}

#[tokio::test(start_paused = true)]
async fn a_follower_makes_few_requests_sets_headers_and_confirms_a_quiet_source() {
    let (source, mirror, second) = (another(1), another(2), another(3));
    let mut producer = source.producer_with(&[(1, "Rome")]).await;
    grow(&mut producer, 1).await;
    let mut follower = process(&source, &mirror.store);
    let mut step = async || {
        follower.wait().await;
        follower.copy().await.unwrap()
    };
    step().await;
    grow(&mut producer, 1).await;
    step().await;
    let snapshots = grow(&mut producer, 1).await.len();
    let _ = [&source, &mirror].map(|fixture| fixture.store.requests());
    assert_eq!(step().await.entry.latest_version(), Version(4));
    let counts = [&source, &mirror].map(|fixture| fixture.store.requests().len() - snapshots);
    assert!(counts[0] <= 8 && counts[1] <= 10, "{counts:?}");
    for path in objects(&mirror).await.keys() {
        let attributes = mirror.store.inner().get(path).await.unwrap().attributes;
        let is_short = ["/log/", "/hints/", "/mirror/"].iter().any(|folder| path.as_ref().contains(folder));
        let expected = if is_short { "max-age=1" } else { "max-age=31536000, immutable" };
        assert_eq!(attributes.get(&Attribute::CacheControl).map(AsRef::as_ref), Some(expected), "{path}");
    }
    let before = tail_object(&mirror).await;
    assert!(!step().await.is_changed);
    let after = tail_object(&mirror).await;
    assert!(after.confirmed_at > before.confirmed_at && after.entry == before.entry);

    // The mirror of a stopped mirror confirms nothing.
    sleep(HOUR).await;
    copy(&mirror, &second).await.unwrap();
    assert_eq!(tail_object(&second).await.confirmed_at, after.confirmed_at);
}

#[tokio::test(start_paused = true)]
async fn a_large_blob_is_copied_in_parts_and_appears_only_if_it_is_intact() {
    let (source, mirror) = (another(1), another(2));
    let names: Vec<String> = (0..20).map(|id| format!("{id:04}").repeat(250_000)).collect();
    let records: Vec<(u32, &str)> = (0..).zip(names.iter().map(String::as_str)).collect();
    let mut producer = source
        .producer_builder(schema())
        .compression(Compression::Plain)
        .packed_snapshots(false)
        .start()
        .await
        .unwrap();
    published(producer.cycle(|writer| add(writer, &records)).await);
    producer.stop().await;
    let snapshot = source.objects("snapshots").await.remove(0);
    source.damage(&snapshot).await;
    refused(copy(&source, &mirror).await, "snapshots/");
    assert_eq!((mirror.objects("snapshots").await.len(), mirror.store.transfers().aborted_uploads), (0, 1));

    source.damage(&snapshot).await;
    mirror.store.answer_some("PART", 1..2, Answer::Fail);
    copy(&source, &mirror).await.unwrap();
    assert_eq!(mirror.store.transfers().uploads, 3);
    assert!(data(&mirror).await == data(&source).await);
    assert!(source.store.transfers().ranges.iter().all(|range| range.end - range.start <= 8 << 20));
}

#[tokio::test]
async fn the_sample_of_a_mirror_is_read_as_the_format_says() {
    let folder = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden/mirror-1/prices");
    let read = |name: &str| Bytes::from(std::fs::read(folder.join(name)).unwrap());
    let (stored, marker) = (read("mirror/tail"), read("mirror/00000000000000000001"));
    let object = TailObject::decode(&stored).unwrap();
    let number = |at: usize| u64::from_le_bytes(stored[at..at + 8].try_into().unwrap());
    assert_eq!((&stored[..8], number(24), number(40)), (&b"\x89HCTAIL1"[..], object.generation, 4));
    assert_eq!(object.confirmed_at, std::time::UNIX_EPOCH + Duration::from_millis(number(32)));
    assert_eq!((&object.entry[..], &object.entry), (&stored[48..], &read("log/00000000000000000004")));
    assert_eq!(LogEntry::decode(object.entry.clone(), object.sequence).unwrap().entry.latest_version().0, 2);
    assert_eq!(object.encode(), stored);
    assert_eq!(
        marker,
        format!("hollowcast mirror 1\nrole mirror\ngeneration {}\nlimit 2000000\n", number(24))
    );
    for at in 0..stored.len() {
        let mut damaged = stored.to_vec();
        damaged[at] ^= 1;
        assert_eq!(
            (TailObject::decode(&damaged.into()), TailObject::decode(&stored.slice(..at))),
            (None, None)
        );
    }

    let (mirror, sample) = (another(1), Dataset::open(&folder).unwrap());
    for object in sample.store().client().list(Some(sample.root())).try_collect::<Vec<_>>().await.unwrap() {
        let name = object.location.as_ref().rsplit_once("/prices/").unwrap().1;
        mirror.store.inner().put(&Path::from(format!("{DATASET}/{name}")), read(name).into()).await.unwrap();
    }
    let path = Path::from("places/mirror/00000000000000000001");
    for (bytes, kind) in
        [(marker.slice(..marker.len() - 1), ErrorKind::Corrupt), (marker, ErrorKind::Invalid)]
    {
        mirror.store.inner().put(&path, bytes.into()).await.unwrap();
        assert_eq!(mirror.operator().pin("", Version(1), "a test").await.unwrap_err().kind(), kind);
    }
    promoted(&mirror, None).await.unwrap();
    assert_eq!(mirror.verify().await.unwrap().versions, 2);
}

mod busy {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_killed_mirror_is_whole_and_its_successor_copies_no_version_again() {
        let (source, mirror) = (another(1), another(2));
        publish(&source, "one").await;
        publish(&source, "two").await;
        store_rule(&source.dataset(), "min-count 1").await.unwrap();
        kill_at_each_request(&source, &mirror, false, ["two", "two"]).await;
        publish(&source, "three").await;
        publish(&source, "four").await;
        source.retention(1).run(&()).await.unwrap();
        kill_at_each_request(&source, &mirror, false, ["two", "four"]).await;
        assert_eq!(data(&mirror).await, data(&source).await);
    }

    #[tokio::test(start_paused = true)]
    async fn a_log_is_replaced_in_one_step_by_a_shorter_an_equal_and_a_longer_one() {
        for versions in 1..=3 {
            let (source, other, mirror) = (another(1), another(2), another(3));
            publish(&source, "old").await;
            publish(&source, "last of the old").await;
            for rule in ["min-count 1", "min-count 0"] {
                store_rule(&source.dataset(), rule).await.unwrap();
            }
            let generation = copy(&source, &mirror).await.unwrap().generation;
            for version in 0..versions {
                publish(&other, &version.to_string()).await;
            }
            store_rule(&other.dataset(), "unique name").await.unwrap();
            other.operator().pin("canary", Version(1), "a test").await.unwrap();
            refused(copy(&other, &mirror).await, "is dataset");
            kill_at_each_request(&other, &mirror, true, ["last of the old", &(versions - 1).to_string()])
                .await;
            assert_eq!(data(&mirror).await, data(&other).await);
            assert!(tail_object(&mirror).await.generation > generation);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_process_that_wakes_after_the_promotion_changes_no_tail_and_deletes_nothing_needed() {
        let (source, mirror) = (another(1), another(2));
        publish(&source, "one").await;
        copy(&source, &mirror).await.unwrap();
        for name in ["two", "three", "four"] {
            publish(&source, name).await;
        }
        source.retention(1).run(&()).await.unwrap();
        let (before, mut bases) = (objects(&mirror).await, Vec::new());
        for number in 0.. {
            restore(&mirror, &before).await;
            let client = mirror.store.another_client();
            stop_at(&client, number, Answer::Block);
            let mut paused = process(&source, &client);
            let mut round = paused.copy();
            if timeout(HOUR, &mut round).await.is_ok() {
                break;
            }
            let promotion = promoted(&mirror, None).await.unwrap();
            assert_eq!(promotion.entry.sequence.0, 2_000_001);
            bases.push(promotion.entry.latest_version().0);
            publish(&mirror, "promoted").await;
            let tail = newest_entry(&mirror.dataset()).await;
            client.unblock();
            let _ = round.await;
            assert_eq!(paused.copy().await.unwrap_err().kind(), ErrorKind::Fenced, "after request {number}");
            assert_eq!(newest_entry(&mirror.dataset()).await, tail, "after request {number}");
            mirror.verify().await.unwrap_or_else(|error| panic!("after request {number}: {error}"));
            assert_eq!(served(&mirror).await, "promoted");
        }
        bases.dedup();
        assert_eq!(bases, [1, 4]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_source_that_is_empty_behind_forked_or_damaged_leaves_the_data_alone() {
        let (source, mirror) = (another(1), another(2));
        publish(&source, "one").await;
        let backup = objects(&source).await;
        publish(&source, "two").await;
        let mut follower = process(&source, &mirror.store).accept_replaced(true);
        follower.copy().await.unwrap();
        let (whole, kept, tail) = (objects(&source).await, data(&mirror).await, tail_object(&mirror).await);
        sleep(HOUR).await;

        restore(&source, &Objects::new()).await;
        refused(follower.copy().await, "has no log");
        refused(process(&source, &mirror.store).accept_replaced(true).copy().await, "has no log");
        restore(&source, &backup).await;
        refused(follower.copy().await, "ends at entry 2, before entry 4");
        for name in ["equally far", "further"] {
            publish(&source, name).await;
            refused(follower.copy().await, "does not continue entry 4");
        }
        // In the end, neither the nonces nor the versions tell of the fork.
        for _ in 0..130 {
            source.operator().pin("canary", Version(3), "a test").await.unwrap();
            source.operator().unpin("canary").await.unwrap();
        }
        refused(copy(&source, &mirror).await, "does not continue entry 4");
        source.retention(1).run(&()).await.unwrap();
        refused(copy(&source, &mirror).await, "does not continue entry 4");

        restore(&source, &whole).await;
        publish(&source, "three").await;
        let whole = objects(&source).await;
        for folder in ["manifests", "deltas", "reverse", "log"] {
            let path = Path::from(source.objects(folder).await.pop().unwrap());
            let cut = whole[&path].slice(..whole[&path].len() - 8);
            source.store.inner().put(&path, cut.into()).await.unwrap();
            refused(follower.copy().await, "is damaged");
            assert!(!objects(&mirror).await.contains_key(&path));
            restore(&source, &whole).await;
            for path in data(&mirror).await.keys().filter(|path| !kept.contains_key(path)) {
                mirror.store.inner().delete(path).await.unwrap();
            }
        }
        assert_eq!((data(&mirror).await, tail_object(&mirror).await), (kept, tail.clone()));
        assert_eq!(follower.copy().await.unwrap().generation, tail.generation);
        assert_eq!(served(&mirror).await, "three");
    }

    #[tokio::test(start_paused = true)]
    async fn a_mirror_that_was_away_for_long_continues_and_old_damage_can_be_accepted() {
        let (source, mirror) = (another(1), another(2));
        publish(&source, "one").await;
        let generation = copy(&source, &mirror).await.unwrap().generation;
        for _ in 0..130 {
            source.operator().pin("canary", Version(1), "a test").await.unwrap();
            source.operator().unpin("canary").await.unwrap();
        }
        publish(&source, "two").await;
        publish(&source, "three").await;
        source.store.inner().delete(&Path::from(source.objects("deltas").await.remove(0))).await.unwrap();
        refused(copy(&source, &mirror).await, "is damaged");
        let report = process(&source, &mirror.store).accept_replaced(true).copy().await.unwrap();
        assert_eq!((report.generation, served(&mirror).await), (generation, "three".to_owned()));
        assert_eq!(copy(&source, &mirror).await.unwrap().objects, 0);
        assert_eq!(data(&mirror).await, data(&source).await);
    }
}
