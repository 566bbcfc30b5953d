//! Damaged, truncated, swapped and missing files never lead to a wrong record or a panic, and errors name the file (semantics 19).

mod silent;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;

use futures::stream::{StreamExt, TryStreamExt};
use object_store::path::Path;
use object_store::{ObjectStore, ObjectStoreExt};

use hollowcast::consumer::Memory;
use hollowcast::identifiers::ContentHash;
use hollowcast::internal::format::{BlobHeader, BlobReference, Codec, SectionEntry, head_length};
use hollowcast::internal::loader::Loaded;
use hollowcast::internal::prelude::*;
use hollowcast::operator::LogEntry;
use hollowcast::producer::{Compression, CycleOptions, Deltas};
use hollowcast::{Consumer, Error, ErrorKind};

use super::fixture::{DATASET, Events, Fixture};
use super::store::Answer;
use crate::support::cities::{add, add_many, cities, city_map, delete, schema, upsert};
use crate::support::flawed_snapshots::{Flaw, spoil_newest_snapshot};
use crate::support::packing::{folder_on_disk, packed};
use crate::support::{newest_entry, published};

type Cities = BTreeMap<u32, String>;

/// The content of the version that follows a damage.
const NEXT: [(u32, &str); 2] = [(1, "Köln"), (999, "Bonn")];

/// Damage to a file.
#[derive(Clone, Debug)]
enum Damage {
    Flipped(usize),
    Cut(usize),
    Grown,
    Removed,
    SwappedFor(String),
}

impl Damage {
    /// Returns the damaged content of the file `name`, which is one of `files`; `None` if it is gone.
    fn applied<N: Ord + From<String>>(&self, name: &N, files: &BTreeMap<N, Vec<u8>>) -> Option<Vec<u8>> {
        let mut bytes = files[name].clone();
        match self {
            Self::Flipped(at) => bytes[*at] ^= 1 << (at % 8),
            Self::Cut(length) => bytes.truncate(*length),
            Self::Grown => bytes.extend([0; 9]),
            Self::Removed => return None,
            Self::SwappedFor(other) => bytes.clone_from(&files[&other.clone().into()]),
        }
        Some(bytes)
    }
}

/// Number of bits that are flipped in each file, one at a time. `HOLLOWCAST_FLIPS` sets another number.
fn flips() -> usize {
    std::env::var("HOLLOWCAST_FLIPS").map_or(16, |flips| flips.parse().unwrap())
}

fn print_counts(place: &str, outcomes: &[String]) {
    println!("{} corruptions of {place}:", outcomes.len());
    for outcome in outcomes.iter().collect::<BTreeSet<_>>() {
        println!("{:>7} {outcome}", outcomes.iter().filter(|other| *other == outcome).count());
    }
}

/// All damages that are tried on a file of `bytes` bytes. `neighbours` are other files of its kind.
fn damages(bytes: usize, neighbours: &[String]) -> Vec<Damage> {
    let spread = |count: usize| (0..count).map(move |part| part * (bytes - 1) / (count - 1));
    let flips = spread(bytes.min(flips())).map(Damage::Flipped);
    let cuts = spread(bytes.min(6)).map(Damage::Cut);
    let swaps = neighbours.iter().cloned().map(Damage::SwappedFor);
    flips.chain(cuts).chain([Damage::Grown, Damage::Removed]).chain(swaps).collect()
}

/// A dataset of four versions, and everything known about them.
struct Site {
    fixture: Fixture,
    objects: BTreeMap<String, Vec<u8>>,
    versions: BTreeMap<u64, Cities>,
    /// States at the first and at the last version.
    first: Loaded,
    last: Loaded,
    /// The newest log entry without its snapshots.
    deltas_only: LogEntry,
}

impl Site {
    async fn new(compression: Compression) -> Self {
        Self::with(compression, Deltas::Rows, 3).await
    }

    async fn with(compression: Compression, deltas: Deltas, snapshot_every: u64) -> Self {
        Self::of_form(compression, deltas, snapshot_every, false).await
    }

    async fn of_form(compression: Compression, deltas: Deltas, snapshot_every: u64, is_packed: bool) -> Self {
        let fixture = Fixture::new();
        let builder = fixture.producer_builder(schema()).snapshot_every(snapshot_every);
        let builder = builder.compression(compression).deltas(deltas).packed_snapshots(is_packed);
        let mut producer = builder.start().await.unwrap();
        let mut versions = BTreeMap::new();
        published(producer.cycle(|writer| add_many(writer, if snapshot_every > 3 { 600 } else { 60 })).await);
        versions.insert(1, cities(producer.state()));
        let first = load(&fixture).await;
        for turn in 2..=4 {
            let changed = producer.incremental(|writer| {
                upsert(writer, &[(turn, "Elsewhere"), (100 + turn, "New")])?;
                delete(writer, 10 + turn)
            });
            published(changed.await);
            versions.insert(u64::from(turn), cities(producer.state()));
        }
        producer.stop().await;
        let last = load(&fixture).await;
        let deltas_only = LogEntry { snapshots: Vec::new(), ..newest_entry(&fixture.dataset()).await };
        let objects = contents(&fixture).await;
        Self { fixture, objects, versions, first, last, deltas_only }
    }

    fn neighbours(&self, object: &str) -> Vec<String> {
        let folder = &object[..=object.rfind('/').unwrap()];
        let same = self.objects.keys().filter(|other| other.starts_with(folder) && *other != object);
        same.cloned().collect()
    }

    async fn inflict(&self, object: &str, damage: &Damage) {
        match damage.applied(&object.to_owned(), &self.objects) {
            Some(bytes) => self.put(object, bytes).await,
            None => self.fixture.store.inner().delete(&Path::from(object)).await.unwrap(),
        }
    }

    /// Returns the store to its four undamaged versions.
    async fn mend(&self) {
        self.fixture.remove().await;
        for (object, bytes) in &self.objects {
            self.put(object, bytes.clone()).await;
        }
    }

    fn tail(&self) -> &str {
        self.objects.keys().rfind(|object| object.contains("/log/")).unwrap()
    }

    /// Follows the runbook after a producer has failed. Its claim may have copied the damage.
    async fn cut_damaged_tail(&self, context: &str) {
        let error = self.fixture.verify().await.expect_err(context).to_string();
        assert!(error.contains(self.tail().strip_prefix("places/").unwrap()), "{context}: {error}");
        for entry in self.fixture.objects("log").await.iter().filter(|entry| entry.as_str() >= self.tail()) {
            self.fixture.store.inner().delete(&Path::from(entry.as_str())).await.unwrap();
        }
    }

    async fn put(&self, object: &str, bytes: Vec<u8>) {
        self.fixture.store.inner().put(&Path::from(object), bytes.into()).await.unwrap();
    }

    #[track_caller]
    fn assert_is_version(&self, version: u64, found: &Cities, context: &str) {
        assert_eq!(self.versions.get(&version), Some(found), "{context}: rows of no version {version}");
    }

    /// Starts a consumer. Returns its version, or why it failed.
    async fn begins(&self, context: &str) -> Result<u64, Error> {
        let consumer: Consumer = self.fixture.consumer_builder().start().await?;
        let state = consumer.read();
        self.assert_is_version(state.version().0, &cities(&state), context);
        Ok(state.version().0)
    }

    /// Publishes [`NEXT`] with a new producer, and reads it with a new consumer.
    async fn goes_on(&self, accept_break: bool, context: &str) -> Result<(), Error> {
        let mut producer =
            self.fixture.producer_builder(schema()).break_if_unreadable(accept_break).start().await?;
        let options = CycleOptions { accept_break, ..CycleOptions::default() };
        producer.cycle_with(options, |writer| add(writer, &NEXT)).await?;
        producer.stop().await;
        let consumer = self.fixture.consumer_builder().start().await?;
        assert_eq!(cities(&consumer.read()), city_map(&NEXT), "{context}");
        Ok(())
    }

    /// Moves a state between the first and the last version. Returns the route.
    async fn moves(&self, from: &Loaded, to: &Loaded, context: &str) -> Result<&'static str, Error> {
        let expected = cities(&from.state);
        let (loader, target) = (self.fixture.loader(), &to.reference);
        let moved = loader.move_to(Some(from), &self.deltas_only, target).await;
        assert_eq!(cities(&from.state), expected, "{context}: the loaded state changed");
        let moved = moved?;
        let state = &moved.loaded.state;
        self.assert_is_version(state.version().0, &cities(state), context);
        assert_eq!(state.version(), to.state.version(), "{context}");
        Ok(moved.route.name())
    }
}

/// Loads the newest version.
async fn load(fixture: &Fixture) -> Loaded {
    let entry = newest_entry(&fixture.dataset()).await;
    let target = entry.latest.unwrap();
    fixture.loader().move_to(None, &entry, &target).await.unwrap().loaded
}

async fn contents(fixture: &Fixture) -> BTreeMap<String, Vec<u8>> {
    let prefix = Path::from(DATASET);
    let listed = fixture.store.inner().list(Some(&prefix)).map_ok(|object| object.location);
    let contents = listed.and_then(|path| async move {
        let bytes = fixture.store.inner().get(&path).await?.bytes().await?.to_vec();
        Ok((path.to_string(), bytes))
    });
    contents.boxed().try_collect().await.unwrap()
}

/// Checks that an error has the right kind and names the object.
/// Only `verify` knows the hash of the newest log entry. If that entry is damaged, other errors may name the objects that it leads to.
fn judge<T>(result: Result<T, Error>, object: &str, is_tail: bool, context: &str) -> Option<T> {
    let error = match result {
        Ok(value) => return Some(value),
        Err(error) => error,
    };
    let expected = [ErrorKind::Corrupt, ErrorKind::NotFound];
    let is_expected = expected.contains(&error.kind()) || (is_tail && error.kind() == ErrorKind::Invalid);
    assert!(is_expected, "{context}: {error:?}");
    let name = object.strip_prefix("places/").unwrap();
    assert!(is_tail || error.to_string().contains(name), "{context}: {error}");
    None
}

/// Whether no hash covers the byte at `at` of a blob: it lies between sections, or in a compressed section, which may decompress to the same
/// bytes with some bits flipped.
fn is_unhashed(object: &str, bytes: &[u8], at: usize) -> bool {
    let Ok(head) = head_length(bytes, object) else { return false };
    let hash = ContentHash::of(&bytes[..head as usize]);
    let reference = BlobReference { name: object.to_owned(), length: bytes.len() as u64, hash };
    let header = BlobHeader::parse(bytes, &reference).unwrap();
    let holds = |section: &&SectionEntry| (section.offset..section.end()).contains(&(at as u64));
    let section = header.sections().iter().find(holds);
    at as u64 >= head && section.is_none_or(|section| section.codec != Codec::Plain)
}

/// Reads, verifies and continues a damaged dataset, and describes the result.
async fn outcome(site: &Site, object: &str, damage: &Damage) -> String {
    let (context, is_tail) = (&format!("{object} {damage:?}"), object == site.tail());
    let begun = judge(site.begins(context).await, object, is_tail, context);
    let there = judge(site.moves(&site.first, &site.last, context).await, object, is_tail, context);
    let back = judge(site.moves(&site.last, &site.first, context).await, object, is_tail, context);
    let is_read = begun.is_some() && there.is_some() && back.is_some();
    let is_unhashed =
        matches!(damage, Damage::Flipped(at) if is_unhashed(object, &site.objects[object], *at));
    let verified = site.fixture.verify().await;
    let verdict = match &verified {
        Err(error) if error.to_string().contains(object.strip_prefix("places/").unwrap()) => {
            "named by verify"
        }
        Ok(_) if is_read && (is_unhashed || object.contains("/hints/")) => "of hints and unused bits",
        _ => panic!("verify does not name {context}: {verified:?} {begun:?} {there:?} {back:?}"),
    };
    judge(verified, object, is_tail, context);
    let next = match judge(site.goes_on(false, context).await, object, is_tail, context) {
        Some(()) => "goes on",
        None if is_tail => {
            site.cut_damaged_tail(context).await;
            site.goes_on(false, context).await.expect(context);
            "goes on once the end of the log is deleted"
        }
        None => {
            site.goes_on(true, context).await.expect(context);
            "goes on with an accepted break"
        }
    };
    format!("{verdict}; the next run {next}")
}

#[tokio::test(start_paused = true)]
async fn verify_names_each_damaged_object_and_no_other() {
    let site = Site::new(Compression::default()).await;
    let object =
        |folder: &str, index| site.objects.keys().filter(|name| name.contains(folder)).nth(index).unwrap();
    let damaged = [
        (object("/log/", 0), Damage::Flipped(20)),
        (object("/log/", 2), Damage::Removed),
        (object("/manifests/", 1), Damage::Cut(10)),
        (object("/snapshots/", 0), Damage::Flipped(20)),
        (object("/deltas/", 1), Damage::Removed),
        (object("/deltas/", 2), Damage::Grown),
        (object("/reverse/", 2), Damage::Flipped(20)),
    ];
    for (object, damage) in &damaged {
        site.inflict(object, damage).await;
    }
    let error = site.fixture.verify().await.unwrap_err();
    let message = error.to_string();
    assert_eq!(error.kind(), ErrorKind::Corrupt);
    assert!(message.starts_with("7 objects are damaged or missing:\n"), "{message}");
    for (object, _) in damaged {
        assert!(message.contains(object.strip_prefix("places/").unwrap()), "{object}: {message}");
    }
}

/// The next version then has the number of the lost one.
#[tokio::test(start_paused = true)]
async fn consumers_go_on_after_the_newest_log_entry_is_deleted() {
    let site = Site::new(Compression::default()).await;
    let running = site.fixture.quiet_consumer().memory(site.fixture.mapped()).start().await.unwrap();
    site.inflict(site.tail(), &Damage::Removed).await;
    site.goes_on(false, "").await.unwrap();
    assert_eq!(running.refresh().await.unwrap().to.0, 4);
    assert_eq!(cities(&running.read()), city_map(&NEXT));
}

/// The files of a state directory and their bytes.
fn files(folder: &std::path::Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut files = BTreeMap::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            files.extend(self::files(&path));
        } else {
            let bytes = fs::read(&path).unwrap();
            files.insert(path, bytes);
        }
    }
    files
}

fn replace(path: &std::path::Path, bytes: &[u8]) {
    let _ = fs::remove_file(path);
    fs::write(path, bytes).unwrap();
}

/// A power failure may lose the seals, and a later release may verify more. Sections that are still there are verified again.
#[tokio::test(start_paused = true)]
async fn sections_without_seals_are_verified_and_not_fetched_semantics_24() {
    let site = Site::new(Compression::default()).await;
    let folder = site.fixture.folder.path();
    let events = Arc::new(Events::default());
    let builder =
        || site.fixture.quiet_consumer().memory(site.fixture.mapped()).listener(Arc::clone(&events) as _);
    drop(builder().start().await.unwrap());
    for path in files(folder).keys().filter(|path| path.extension().is_some_and(|kind| kind == "seal")) {
        fs::remove_file(path).unwrap();
    }
    for is_recorded in [false, true] {
        let consumer = builder().start().await.unwrap();
        site.assert_is_version(4, &cities(&consumer.read()), "");
        let refresh = events.refreshes().pop().unwrap();
        assert_eq!((refresh.route.is_none(), refresh.fetched_bytes), (is_recorded, 0));
    }
}

/// No hash shows such damage, so the checks of slots and fingerprints must.
#[tokio::test(start_paused = true)]
async fn a_packed_shard_with_wrong_rows_does_not_stay_in_use_semantics_19_22() {
    for flaw in [Flaw::Value, Flaw::Slots, Flaw::Swap, Flaw::Bits] {
        let mut site = Site::of_form(Compression::default(), Deltas::Rows, 3, true).await;
        site.fixture.folder = folder_on_disk();
        let flawed = spoil_newest_snapshot(&site.fixture.dataset(), flaw).await.unwrap();
        let error = site.fixture.verify().await.unwrap_err().to_string();
        assert!(error.contains(&flawed.name().to_string()), "{flaw:?}: {error}");
        let builder = site.fixture.quiet_consumer().memory(site.fixture.mapped()).unpacks_lookups();
        let consumer = packed(builder.start().await.unwrap()).await;
        consumer.refresh().await.unwrap();
        site.assert_is_version(4, &cities(&consumer.read()), &format!("{flaw:?}"));
    }
}

/// Damages the files whose bytes are `chosen`.
async fn damage_state_directory(site: Site, chosen: fn(&[u8]) -> bool, is_packed: bool) {
    let folder = site.fixture.folder.path();
    let memory = Memory::Mapped(Some(folder.to_owned()));
    let builder =
        || site.fixture.consumer_builder().memory(memory.clone()).packed(is_packed).unpacks_lookups();
    // The scan adds the plain form of packed rows.
    let state = packed(builder().start().await.unwrap()).await.state();
    assert!(state.table("City").unwrap().rows().all(|row| row.reader().text(0).is_ok()));
    drop(state);
    let whole = files(folder);
    assert!(whole.len() >= 6, "sections, seals, the current state and its origin: {:?}", whole.keys());
    let mut outcomes = Vec::new();
    for (path, bytes) in whole.iter().filter(|(_, bytes)| chosen(bytes)) {
        let same = whole.keys().filter(|other| *other != path && other.extension() == path.extension());
        let swaps: Vec<String> = same.map(|other| other.display().to_string()).collect();
        for damage in damages(bytes.len().max(2), &swaps) {
            for (path, bytes) in &whole {
                if !path.exists() || fs::read(path).unwrap() != *bytes {
                    replace(path, bytes);
                }
            }
            match damage.applied(path, &whole) {
                Some(changed) => replace(path, &changed),
                None => fs::remove_file(path).unwrap(),
            }
            let context = format!("{} {damage:?}", path.display());
            site.fixture.store.answer("", Answer::Fail);
            let offline = builder().start().await;
            outcomes.push(format!(
                "the next start goes on {} the store",
                if offline.is_ok() { "even without" } else { "with" }
            ));
            if let Ok(consumer) = offline {
                let state = packed(consumer).await.state();
                site.assert_is_version(state.version().0, &cities(&state), &context);
            }
            site.fixture.store.recover();
            let consumer = builder().start().await.unwrap_or_else(|error| panic!("{context}: {error}"));
            let consumer = packed(consumer).await;
            assert_eq!(consumer.read().version().0, 4, "{context}");
            site.assert_is_version(4, &cities(&consumer.read()), &context);
        }
    }
    assert!(!outcomes.is_empty());
    print_counts("the state directory", &outcomes);
}

mod busy {
    use super::*;

    /// A consumer starts on the damaged directory with the store and without it.
    #[tokio::test(start_paused = true)]
    async fn a_damaged_state_directory_never_leads_to_a_wrong_record_semantics_19_24() {
        damage_state_directory(Site::new(Compression::default()).await, |_| true, false).await;
    }

    #[tokio::test(start_paused = true)]
    async fn damaged_expansions_never_lead_to_a_wrong_record_semantics_19_24() {
        let site = Site::with(Compression::default(), Deltas::Fields, 32).await;
        assert_eq!(site.fixture.objects("snapshots").await.len(), 1, "consumers have to expand patches");
        let is_expansion = |bytes: &[u8]| bytes.windows(9).any(|text| text == b"Elsewhere");
        damage_state_directory(site, is_expansion, false).await;
    }

    /// Packed sections begin with a root of four words and their format. Each note of this host leads to one, or to an expansion.
    #[tokio::test(start_paused = true)]
    async fn damaged_packed_rows_never_lead_to_a_wrong_record_semantics_19_24() {
        let mut site = Site::with(Compression::default(), Deltas::Fields, 32).await;
        site.fixture.folder = folder_on_disk();
        let is_derived = |bytes: &[u8]| {
            bytes.get(8..20) == Some(&[0, 0, 0, 0, 4, 0, 0, 0, 1, 0, 0, 0])
                || bytes.is_ascii() && bytes.get(32) == Some(&b' ')
        };
        damage_state_directory(site, is_derived, true).await;
    }

    #[tokio::test(start_paused = true)]
    async fn damaged_files_of_a_packed_snapshot_never_lead_to_a_wrong_record_semantics_19_24() {
        let mut site = Site::of_form(Compression::default(), Deltas::Rows, 3, true).await;
        site.fixture.folder = folder_on_disk();
        // Packed and plain rows, and the note that leads from one to the other.
        let is_of_rows = |bytes: &[u8]| bytes.len() > 600 || bytes.is_ascii() && bytes.get(32) == Some(&b' ');
        damage_state_directory(site, is_of_rows, true).await;
    }
}

mod slow {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_damaged_object_never_leads_to_a_wrong_record_semantics_19() {
        let mut outcomes = Vec::new();
        let zstd = Compression::default();
        // The last member names the objects that differ from those of the forms before.
        for (compression, deltas, is_packed, folder) in [
            (Compression::Plain, Deltas::Rows, false, ""),
            (zstd, Deltas::Rows, false, ""),
            (zstd, Deltas::Fields, false, "/deltas/"),
            (Compression::Plain, Deltas::Rows, true, "/snapshots/"),
            (zstd, Deltas::Rows, true, "/snapshots/"),
        ] {
            let site = Site::of_form(compression, deltas, 3, is_packed).await;
            for (object, bytes) in site.objects.iter().filter(|(object, _)| object.contains(folder)) {
                for damage in damages(bytes.len(), &site.neighbours(object)) {
                    site.inflict(object, &damage).await;
                    outcomes.push(outcome(&site, object, &damage).await);
                    site.mend().await;
                }
            }
            site.fixture.verify().await.unwrap();
        }
        print_counts("the store", &outcomes);
    }
}
