//! The shortcuts that open a dataset, and options of the builders.

use std::ffi::OsString;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;
use std::sync::{Arc, Mutex};

use hollowcast::consumer::{Memory, StateDirectoryOptions};
use hollowcast::internal::loader::Chain;
use hollowcast::internal::store::faulty::{self, Faults, FaultyStore};
use hollowcast::progress::{Progress, Stage, Unit};
use hollowcast::store::Writers;
use hollowcast::tools::History;
use hollowcast::{Consumer, Dataset, ErrorKind, Operator, Producer, Version};
use object_store::ObjectStoreExt;

use super::fixture::{Fixture, grow};
use crate::support::cities::{add, add_many, cities, city_map, schema};
use crate::support::published;

/// Runs the current test again in a child process, with its own default state directory and a limit of open
/// files. Returns the URL for a new dataset in the child, and `None` in the parent.
fn in_child_process(open_files: u32) -> Option<OsString> {
    if let Some(url) = std::env::var_os("DATASET_OF_CHILD") {
        return Some(url);
    }
    let folder = tempfile::tempdir().unwrap();
    let output = Command::new("sh")
        .args(["-c", &format!(r#"ulimit -n {open_files} && exec "$0" --exact "$1""#)])
        .arg(std::env::current_exe().unwrap())
        .arg(std::thread::current().name().unwrap())
        .env("DATASET_OF_CHILD", folder.path().join("places"))
        .env("HOLLOWCAST_STATE_DIR", folder.path().join("state"))
        .output()
        .unwrap();
    assert!(String::from_utf8_lossy(&output.stdout).contains("ok. 1 passed"), "{output:?}");
    None
}

#[tokio::test]
async fn producer_operator_consumer_and_history_need_only_a_url() {
    let Some(url) = in_child_process(256) else { return };
    let mut producer = Producer::open(&url, schema()).await.unwrap();
    for name in ["Rome", "Roma"] {
        published(producer.cycle(|writer| add(writer, &[(1, name)])).await);
    }
    Operator::open(&url, "on-call").unwrap().pin("", Version(1), "").await.unwrap();
    assert_eq!(cities(&Consumer::open(&url).await.unwrap().read()), city_map(&[(1, "Rome")]));
    let dataset = Dataset::open(&url).unwrap();
    assert_eq!(Chain::open(&dataset).await.unwrap().entry().writer, "on-call");
    assert_eq!(cities(History::open(&dataset).await.unwrap().newest()), city_map(&[(1, "Roma")]));
}

#[tokio::test(start_paused = true)]
async fn only_a_single_writer_may_use_a_store_without_conditional_writes() {
    let store = Arc::new(FaultyStore::new(1, Faults { creates_overwrite: true, ..Faults::none() }));
    let dataset = faulty::dataset(&store, "single-writer", faulty::environment(1));
    let builder = || Producer::builder(&dataset, schema()).memory(Memory::Heap);
    assert_eq!(builder().start().await.err().unwrap().kind(), ErrorKind::Invalid);
    let mut producer = builder().writers(Writers::SingleWriter).start().await.unwrap();
    published(producer.cycle(|writer| add(writer, &[(1, "Rome")])).await);
}

#[tokio::test]
async fn a_producer_applies_the_mode_and_the_limit_of_its_state_directory() {
    let fixture = Fixture::new();
    let options = StateDirectoryOptions { directory_mode: 0o711, ..StateDirectoryOptions::default() };
    let builder = fixture.producer_builder(schema()).memory(fixture.mapped());
    let mut producer = builder.state_directory(options).state_limit(500_000).start().await.unwrap();
    let segments = fixture.folder.path().join("segments").metadata().unwrap();
    assert_eq!(segments.permissions().mode() & 0o777, 0o711);
    let error = producer.cycle(|writer| add_many(writer, 30_000)).await.unwrap_err();
    assert!(error.to_string().contains("limit of 500000 bytes"), "{error}");
}

#[tokio::test]
async fn a_consumer_reports_the_progress_of_its_download() {
    /// The unit, the total and the finished amount of each stage.
    #[derive(Default)]
    struct Stages(Mutex<Vec<(Unit, Option<u64>, u64)>>);

    impl Progress for Stages {
        fn stage(&self, stage: Stage<'_>) {
            self.0.lock().unwrap().push((stage.unit, stage.total, 0));
        }

        fn advance(&self, amount: u64) {
            self.0.lock().unwrap().last_mut().unwrap().2 += amount;
        }
    }

    let (fixture, stages) = (Fixture::new(), Arc::new(Stages::default()));
    let publication = published(fixture.producer().await.cycle(|writer| add_many(writer, 5000)).await);
    fixture.quiet_consumer().progress(stages.clone()).start().await.unwrap();
    let bytes = publication.bytes.snapshot.unwrap();
    let [(unit, total, finished)] = stages.0.lock().unwrap()[..] else { panic!("expected one stage") };
    assert_eq!((unit, total), (Unit::Bytes, Some(bytes)));
    assert_eq!(finished, bytes);
}

#[tokio::test]
async fn a_chain_lists_the_manifests_that_are_not_lost() {
    let fixture = Fixture::new();
    grow(&mut fixture.producer_with(&[(1, "Rome")]).await, 2).await;
    let second = fixture.objects("manifests").await.remove(1);
    fixture.store.inner().delete(&second.into()).await.unwrap();
    let manifests = Chain::open(&fixture.dataset()).await.unwrap().readable_manifests().await.unwrap();
    let mut versions: Vec<_> = manifests.iter().map(|(_, manifest)| manifest.version.0).collect();
    versions.sort_unstable();
    assert_eq!(versions, [1, 3]);
}

mod busy {
    use super::*;

    #[tokio::test]
    async fn a_producer_publishes_more_deltas_than_it_may_have_open_files() {
        let Some(url) = in_child_process(64) else { return };
        let builder = Producer::builder(&Dataset::open(&url).unwrap(), schema()).snapshot_every(256);
        let mut producer = builder.start().await.unwrap();
        published(producer.cycle(|writer| add_many(writer, 50_000)).await);
        assert_eq!(grow(&mut producer, 70).await, [0_u64; 0], "a snapshot would close the files too");
        assert_eq!(producer.version(), Version(71));
    }
}
