//! Snapshots that take long to copy. A tail waits only for those that a new host cannot do without.

use super::*;
use crate::support::cities::breaking_schema;

const SNAPSHOT_UPLOAD: &str = "PUT places/snapshots";

/// A source with the versions "one" and "two", and a follower that has stored the tail but not the second snapshot.
struct Copying {
    source: Fixture,
    mirror: Fixture,
    client: ScriptedStore,
    follower: Mirror,
}

impl Copying {
    /// The uploads of snapshots get this `answer`.
    async fn begin(answer: Answer) -> Self {
        let (source, mirror) = (another(1), another(2));
        let client = mirror.store.another_client();
        let mut follower = process(&source, &client).following();
        publish(&source, "one").await;
        assert!(follower.copy().await.unwrap().is_complete);
        publish(&source, "two").await;
        client.answer(SNAPSHOT_UPLOAD, answer);
        client.requests();
        let mut copying = Self { source, mirror, client, follower };
        assert!(!copying.step().await.unwrap().is_complete);
        assert_eq!(served(&copying.mirror).await, "two");
        copying
    }

    /// Returns `None` if the round waits for a snapshot.
    async fn step(&mut self) -> Option<MirrorReport> {
        self.follower.wait().await;
        timeout(HOUR, self.follower.copy()).await.ok().map(Result::unwrap)
    }

    /// Lets the uploads pass, and expects an exact copy.
    async fn finish(&mut self) {
        self.client.unblock();
        for _ in 0..100 {
            if self.step().await.unwrap().is_complete {
                break;
            }
        }
        assert_eq!(data(&self.mirror).await, data(&self.source).await);
    }

    /// Counts how often the upload of `snapshot` has begun.
    fn uploads_of(&self, snapshot: &str) -> usize {
        self.client.writes().iter().filter(|write| write.ends_with(snapshot)).count()
    }
}

#[tokio::test(start_paused = true)]
async fn a_pin_passes_a_snapshot_and_so_reaches_a_mirror_of_the_mirror() {
    let mut copying = Box::pin(Copying::begin(Answer::Block)).await;
    let second = another(3);
    let mut second_follower = process(&copying.mirror, &second.store).following();
    second_follower.copy().await.unwrap();
    assert_eq!(served(&second).await, "two");

    copying.source.operator().pin("", Version(1), "a test").await.unwrap();
    let report = copying.step().await.unwrap();
    assert!(report.is_changed && !report.is_complete);
    assert_eq!(tail_object(&copying.mirror).await.sequence, report.entry.sequence);
    second_follower.copy().await.unwrap();
    for mirror in [&copying.mirror, &second] {
        assert_eq!((served(mirror).await, mirror.objects("snapshots").await.len()), ("one".to_owned(), 1));
    }

    copying.finish().await;
    assert!(!second_follower.copy().await.unwrap().is_complete);
    for _ in 0..3 {
        second_follower.wait().await;
        second_follower.copy().await.unwrap();
    }
    assert_eq!(data(&second).await, data(&copying.source).await);
}

#[tokio::test(start_paused = true)]
async fn a_steady_stream_of_versions_does_not_restart_the_copy_of_a_snapshot() {
    let mut copying = Box::pin(Copying::begin(Answer::Delay(Duration::from_secs(10)))).await;
    let snapshot = copying.source.objects("snapshots").await.remove(1);
    let mut producer = copying.source.producer().await;
    for _ in 0..20 {
        grow(&mut producer, 1).await;
        assert_eq!(copying.step().await.unwrap().entry.latest_version(), producer.version());
    }
    assert!(copying.mirror.objects("snapshots").await.contains(&snapshot));
    assert_eq!(copying.uploads_of(&snapshot), 1);
}

#[tokio::test(start_paused = true)]
async fn a_new_floor_waits_for_the_running_copy_of_its_snapshot() {
    let mut copying = Box::pin(Copying::begin(Answer::Block)).await;
    let (snapshot, before) =
        (copying.source.objects("snapshots").await.remove(1), data(&copying.mirror).await);
    copying.source.retention(1).run(&()).await.unwrap();
    assert!(copying.step().await.is_none());
    assert_eq!(data(&copying.mirror).await, before);
    copying.finish().await;
    assert_eq!(copying.uploads_of(&snapshot), 1);
}

#[tokio::test(start_paused = true)]
async fn a_snapshot_that_retention_deletes_during_its_copy_never_arrives_semantics_14() {
    let mut copying = Box::pin(Copying::begin(Answer::Block)).await;
    copying.step().await.unwrap();
    copying.client.recover();
    publish(&copying.source, "three").await;
    copying.source.retention(1).run(&()).await.unwrap();
    assert!(copying.step().await.unwrap().is_complete);
    copying.finish().await;
}

#[tokio::test(start_paused = true)]
async fn a_break_waits_for_its_snapshot() {
    let mut copying = Box::pin(Copying::begin(Answer::Block)).await;
    let mut producer = copying.source.producer_builder(breaking_schema()).start().await.unwrap();
    let options = CycleOptions { accept_break: true, ..CycleOptions::default() };
    published(producer.cycle_with(options, |writer| add(writer, &[(1, "three")])).await);
    producer.stop().await;
    assert!(copying.step().await.is_none());
    assert_eq!(served(&copying.mirror).await, "two");
    copying.finish().await;
}

#[tokio::test(start_paused = true)]
async fn a_damaged_snapshot_fails_a_single_run_and_delays_no_pin() {
    let (source, mirror) = (another(1), another(2));
    publish(&source, "one").await;
    publish(&source, "two").await;
    let (snapshot, whole) = (Path::from(source.objects("snapshots").await.remove(1)), objects(&source).await);
    let (store, intact) = (source.store.inner(), &whole[&snapshot]);
    store.put(&snapshot, intact.slice(..intact.len() - 8).into()).await.unwrap();
    refused(copy(&source, &mirror).await, "is damaged");

    let client = mirror.store.another_client();
    let follower = process(&source, &client).following();
    source.operator().pin("", Version(1), "a test").await.unwrap();
    let mut copying = Copying { source, mirror, client, follower };
    for _ in 0..20 {
        assert!(!copying.step().await.unwrap().is_complete);
    }
    assert_eq!(served(&copying.mirror).await, "one");
    copying.source.store.inner().put(&snapshot, intact.clone().into()).await.unwrap();
    copying.finish().await;
}

mod busy {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_tail_waits_once_the_deltas_after_the_stored_snapshot_no_longer_reach_it() {
        let mut copying = Box::pin(Copying::begin(Answer::Block)).await;
        let mut producer = copying.source.producer().await;
        // A manifest links 256 versions.
        for _ in 0..17 {
            grow(&mut producer, 15).await;
            copying.step().await.unwrap();
        }
        assert_eq!(copying.mirror.consumer().await.read().version(), Version(257));
        grow(&mut producer, 2).await;
        assert!(copying.step().await.is_none());
        copying.client.unblock();
        copying.step().await.unwrap();
        assert_eq!(copying.mirror.consumer().await.read().version(), Version(259));
    }
}
