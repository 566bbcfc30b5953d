//! A full disk evicts unused sections, then kept states (semantics 24).

use std::ops::Range;

use object_store::memory::InMemory;

use super::*;
use crate::cache::served::tests::served_state;
use crate::consumer::{CompactionThresholds, RefreshRoute, Wait};
use crate::identifiers::DatasetId;
use crate::producer::ProducerBuilder;
use crate::schema::TypeFilter;
use crate::state::testing::{message, schema};
use crate::{Consumer, Dataset, ErrorKind, Producer, Version};

const RECORDS: u64 = 4000;

/// Leaves `bytes` free on the disk of the host.
fn leave_free(host: &Host, bytes: u64) {
    small_disk::limit(host.folder.path(), small_disk::used(host.folder.path()) + bytes);
}

#[test]
fn only_the_default_budget_follows_the_file_system() {
    for (budget_bytes, stays) in [(StateDirectoryOptions::default().budget_bytes, false), (90_000, true)] {
        let host = Host::new();
        small_disk::limit(host.folder.path(), 100_000);
        let directory = open(host.directory.path(), budget(budget_bytes), host.clock.clone());
        let name = host.add(&section(40_000, 1));
        drop(directory.create(10_000).unwrap());
        assert!(host.has(name), "half the disk fits");
        drop(directory.create(10_008).unwrap());
        assert_eq!(host.has(name), stays, "a budget of {budget_bytes}");
    }
}

#[test]
fn sections_that_a_restart_needs_go_last_and_mapped_ones_never() {
    let host = Host::new();
    let [unused, needed] = [1, 2].map(|fill| host.add(&section(10_000, fill)));
    let _mapped = add(&host.directory, &section(10_000, 3)).unwrap();
    let mut state = served_state(DatasetId([1; 16]));
    state.types[0].base = vec![ServedShard { rows: needed, keys: needed }];
    host.directory.write_served_state(&state, &TypeFilter::all()).unwrap();
    leave_free(&host, 1000);
    let _second = add(&host.directory, &section(10_000, 4)).unwrap();
    assert_eq!((host.has(unused), host.has(needed)), (false, true));
    let _third = add(&host.directory, &section(10_000, 5)).unwrap();
    assert!(!host.has(needed));
    let error = add(&host.directory, &section(10_000, 6)).unwrap_err();
    assert!(matches!(error, CacheError::NoSpace { .. }), "{error}");
    assert_eq!((host.files("segments").len(), host.files("tmp").len()), (6, 0));
}

#[test]
fn seals_records_and_spools_make_room() {
    let writes: [fn(&Host); 3] = [
        |host| drop(add(&host.directory, &section(64, 2)).unwrap()),
        |host| {
            host.directory.write_served_state(&served_state(DatasetId([1; 16])), &TypeFilter::all()).unwrap();
        },
        |host| {
            let spool = Spool::new(Some(&host.directory.temporary_folder()), Some(&host.directory));
            spool.append(&[&[7; 100]]).unwrap();
        },
    ];
    for write in writes {
        let host = Host::new();
        let unused = host.add(&section(10_000, 1));
        leave_free(&host, 64);
        write(&host);
        assert!(!host.has(unused));
    }
}

#[test]
fn a_spool_goes_on_in_the_folder_of_the_system() {
    let host = Host::new();
    let spool = Spool::new(Some(&host.directory.temporary_folder()), Some(&host.directory));
    let before = spool.append(&[&[1; 100]]).unwrap();
    leave_free(&host, 64);
    let offsets = [before, spool.append(&[&[2], &[2; 99]]).unwrap(), spool.append(&[&[3; 100]]).unwrap()];
    let spool = spool.map().unwrap();
    assert_eq!(offsets.map(|offset| spool.get(offset, 100)), [[1; 100], [2; 100], [3; 100]]);
}

#[test]
fn a_quota_is_a_shortage_and_a_limit_of_the_file_size_is_none() {
    use rustix::io::Errno;
    let is_short = |errno: Errno| is_shortage(&crate::Error::from(CacheError::of_section(errno.into())));
    assert_eq!(
        [Errno::NOSPC, Errno::DQUOT, Errno::FBIG, Errno::IO].map(is_short),
        [true, true, false, false]
    );
}

/// A producer on the heap, and a consumer on a small disk.
struct Site {
    host: Host,
    producer: Producer,
    consumer: Consumer,
    /// The size of one version.
    bytes: u64,
}

impl Site {
    /// The disk holds `versions` versions and a half.
    async fn new(versions: u64) -> Self {
        Self::with(versions, |builder| builder).await
    }

    async fn with(versions: u64, configure: fn(ProducerBuilder) -> ProducerBuilder) -> Self {
        let dataset =
            crate::store::faulty::dataset(&Arc::new(InMemory::new()), "items", Environment::system());
        let mut producer =
            configure(Producer::builder(&dataset, schema())).memory(Memory::Heap).start().await.unwrap();
        change(&mut producer, 0..RECORDS).await;
        let (host, bytes) = (Host::new(), producer.state().memory_bytes());
        small_disk::limit(host.folder.path(), versions * bytes + bytes / 2);
        let consumer = consumer(&dataset, &host).await;
        Self { host, producer, consumer, bytes }
    }

    async fn follow(&mut self, ids: Range<u64>) {
        change(&mut self.producer, ids).await;
        let refresh = self.consumer.refresh().await.unwrap();
        assert!(refresh.refused.is_empty(), "{refresh:?}");
        assert_eq!(self.consumer.read().fingerprint(), self.producer.state().fingerprint());
    }
}

async fn consumer(dataset: &Dataset, host: &Host) -> Consumer {
    let memory = Memory::Mapped(Some(host.directory.path().to_owned()));
    Consumer::builder(dataset).memory(memory).wait(Wait::Never).start().await.unwrap()
}

/// Publishes a version in which the items `ids` have new values.
async fn change(producer: &mut Producer, mut ids: Range<u64>) {
    let value = producer.version().next().0;
    let changed = producer.incremental(|writer| {
        let index = writer.type_index("Item")?;
        ids.try_for_each(|id| writer.upsert_words(index, &message(id, value)))
    });
    changed.await.unwrap();
}

#[tokio::test]
async fn a_version_that_does_not_fit_names_its_size_and_no_blob_semantics_24() {
    // A packed snapshot would need room for both forms.
    let mut site = Site::with(1, |builder| builder.packed_snapshots(false)).await;
    change(&mut site.producer, 0..RECORDS).await;
    let confirmed_at = site.consumer.confirmed_at();
    let error = site.consumer.refresh().await.unwrap_err();
    let Some(CacheError::TooSmall { version, needed_bytes, .. }) = error.downcast_ref() else {
        panic!("{error}")
    };
    assert_eq!((version.0, error.kind()), (2, ErrorKind::Unavailable));
    assert!(
        needed_bytes.abs_diff(site.bytes) < site.bytes / 100,
        "{error}; a version has {} bytes",
        site.bytes
    );
    assert!(error.to_string().contains(&format!("{needed_bytes} bytes")), "{error}");
    assert_eq!((site.consumer.read().version().0, site.consumer.target().0), (1, 2));
    assert_eq!(site.consumer.confirmed_at(), confirmed_at);
    leave_free(&site.host, 2 * site.bytes);
    site.follow(0..0).await;
}

#[tokio::test]
async fn a_consumer_goes_on_after_any_folder_is_deleted_semantics_24() {
    let mut site = Site::new(100).await;
    for folder in ["segments", "current", "derived", "origins", "tmp", ""] {
        fs::remove_dir_all(site.host.directory.path().join(folder)).unwrap();
        site.follow(0..10).await;
        assert_eq!([site.host.files("current").len(), site.host.files("origins").len()], [1, 1], "{folder}");
    }
}

#[test]
fn a_file_in_the_place_of_a_folder_is_replaced_even_if_it_is_executable() {
    let host = Host::new();
    let folder = host.directory.temporary_folder();
    fs::remove_dir(&folder).unwrap();
    fs::write(&folder, "").unwrap();
    fs::set_permissions(&folder, std::os::unix::fs::PermissionsExt::from_mode(0o755)).unwrap();
    host.directory.ensure_exists().unwrap();
    assert!(folder.is_dir());
}

/// Starts a producer on the disk of `host`.
async fn producer_on(host: &Host, dataset: &Dataset, background_snapshots: bool) -> Producer {
    let memory = Memory::Mapped(Some(host.directory.path().to_owned()));
    let builder = Producer::builder(dataset, schema()).memory(memory);
    builder.background_snapshots(background_snapshots).start().await.unwrap()
}

mod busy {
    use super::*;

    #[tokio::test]
    async fn kept_states_make_room_for_the_next_version_semantics_24() {
        let mut site = Site::new(2).await;
        for _ in 2..=8 {
            site.follow(0..RECORDS).await;
        }
        assert_eq!(site.consumer.pin(Version(7)).await.unwrap().route, Some(RefreshRoute::Kept));
    }

    #[tokio::test]
    async fn changes_are_merged_before_they_fill_the_disk_semantics_24() {
        let mut site = Site::new(4).await;
        for _ in 0..40 {
            site.follow(0..RECORDS / 10).await;
            assert!(site.consumer.read().step_bytes(&CompactionThresholds::default()) < site.bytes);
        }
    }

    #[tokio::test]
    async fn kept_states_beyond_the_budget_go_except_for_the_last_semantics_24() {
        let mut site = Site::new(6).await;
        for _ in 2..=4 {
            site.follow(0..RECORDS).await;
        }
        let used = || {
            site.host.directory.evict_unused();
            site.host.directory.used_bytes().unwrap()
        };
        crate::waiting::until(|| used() < 3 * site.bytes).await;
        assert_eq!(site.consumer.pin(Version(3)).await.unwrap().route, Some(RefreshRoute::Kept));
    }

    #[tokio::test]
    async fn a_producer_replaces_all_records_on_a_small_disk_semantics_24() {
        let bytes = Site::new(2).await.bytes;
        for background_snapshots in [false, true] {
            let (host, dataset) = (Host::new(), crate::Store::memory().dataset("items").unwrap());
            leave_free(&host, 4 * bytes);
            let mut producer = producer_on(&host, &dataset, background_snapshots).await;
            for _ in 0..8 {
                change(&mut producer, 0..RECORDS).await;
                assert!(producer.state().memory_bytes() < bytes + bytes / 10);
            }
        }
    }

    #[tokio::test]
    async fn a_producer_without_space_names_a_size_that_suffices_semantics_24() {
        let (host, dataset) = (Host::new(), crate::Store::memory().dataset("items").unwrap());
        let mut producer = producer_on(&host, &dataset, false).await;
        change(&mut producer, 0..RECORDS).await;
        leave_free(&host, 1000);
        let changed = producer.incremental(|writer| {
            let index = writer.type_index("Item")?;
            (0..RECORDS).try_for_each(|id| writer.upsert_words(index, &message(id, 2)))
        });
        let error = changed.await.unwrap_err();
        let Some(crate::producer::ProducerError::Cache(CacheError::TooSmall { needed_bytes, .. })) =
            error.downcast_ref()
        else {
            panic!("{error}")
        };
        leave_free(&host, *needed_bytes);
        change(&mut producer, 0..RECORDS).await;
        assert_eq!(producer.version().0, 2);
    }
}
