//! The trial of `make test-all SUITES=small-disk`: a producer and a consumer with default settings, each on a real file
//! system of five times a version.

use std::path::PathBuf;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use std::{env, fs, thread};

use hollowcast::consumer::Memory;
use hollowcast::dynamic::{DynamicValue, RecordBuilder};
use hollowcast::identifiers::ContentHash;
use hollowcast::producer::Deltas;
use hollowcast::{Consumer, Dataset, Producer, Store};

use crate::support::{cities, published};

/// Names the folder of the trial in the process that has a mount namespace of its own.
const FOLDER: &str = "HOLLOWCAST_TRIAL_FOLDER";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "mounts file systems; run `make test-all SUITES=small-disk`"]
async fn five_times_a_version_suffice() {
    let Some(folder) = env::var_os(FOLDER).map(PathBuf::from) else { return run_in_namespace() };
    let number = |name, default| env::var(name).map_or(default, |text| text.parse().unwrap());
    let (versions, records) = (number("HOLLOWCAST_VERSIONS", 500), number("HOLLOWCAST_RECORDS", 1000));
    let disks = ["producer", "consumer"].map(|name| folder.join(name));
    disks.iter().for_each(|disk| fs::create_dir(disk).unwrap());
    let sample = Store::memory().dataset("cities").unwrap();
    let mut sample = Producer::builder(&sample, cities::schema()).memory(Memory::Heap).start().await.unwrap();
    replace_all(&mut sample, records).await;
    let bytes = sample.state().memory_bytes();
    for disk in &disks {
        let size = format!("size={}", 5 * bytes);
        succeeds(Command::new("mount").args(["-t", "tmpfs", "-o", &size, "tmpfs"]).arg(disk));
    }

    let [of_producer, of_consumer] = disks.map(|disk| Memory::Mapped(Some(disk.join("state"))));
    let dataset = Dataset::open(folder.join("cities")).unwrap();
    let deltas = env::var("HOLLOWCAST_DELTAS").map_or(Deltas::Rows, |text| text.parse().unwrap());
    let producer = Producer::builder(&dataset, cities::schema()).memory(of_producer).deltas(deltas);
    let mut producer = producer.start().await.unwrap();
    replace_all(&mut producer, records).await;
    let consumer = Arc::new(Consumer::builder(&dataset).memory(of_consumer).start().await.unwrap());
    let (is_over, begun) = (Arc::new(AtomicBool::new(false)), Instant::now());
    let readers = [(); 2].map(|()| {
        let (consumer, is_over) = (Arc::clone(&consumer), Arc::clone(&is_over));
        thread::spawn(move || look_up(&consumer, records, &is_over))
    });
    for version in 2..=versions {
        replace_all(&mut producer, records).await;
        let refresh = consumer.refresh().await.unwrap();
        assert!(refresh.to.0 == version && refresh.refused.is_empty(), "{refresh:?}");
    }
    is_over.store(true, Ordering::Relaxed);
    println!(
        "{versions} versions of {bytes} bytes on disks of {} bytes in {:.0?}",
        5 * bytes,
        begun.elapsed()
    );
    for reader in readers {
        let mut times = reader.join().unwrap();
        times.sort_unstable();
        let [median, most, all] = [500, 999, 1000].map(|share| times[(times.len() - 1) * share / 1000]);
        println!("{} right lookups: median {median:?}, 99.9 % within {most:?}, slowest {all:?}", times.len());
    }
}

/// Runs the trial again in a mount namespace that ends with it. The temporary files of the system lie on the producer's disk too.
fn run_in_namespace() {
    let folder = tempfile::tempdir().unwrap();
    let mut trial = Command::new("unshare");
    trial.arg("-rm").arg(env::current_exe().unwrap()).args(["small_disk::", "--ignored", "--nocapture"]);
    succeeds(trial.env(FOLDER, folder.path()).env("TMPDIR", folder.path().join("producer")));
}

fn succeeds(command: &mut Command) {
    assert!(command.status().unwrap().success(), "{command:?} failed");
}

/// The name of a city in a version. It compresses only to a half, so that blobs take space too.
fn name(id: u64, version: u64) -> String {
    (0..4).map(|part| ContentHash::of(format!("{id} {version} {part}").as_bytes()).to_string()).collect()
}

async fn replace_all(producer: &mut Producer, records: u64) {
    let version = producer.version().next().0;
    let outcome = producer.cycle(|writer| {
        let (schema, city) = (writer.parent().schema(), writer.type_index("City")?);
        let layout = schema.structure(schema.record_type(city).structure);
        let mut record = RecordBuilder::new();
        (0..records).try_for_each(|id| {
            let root = record.root(layout.data_words, layout.pointer_words)?;
            record.set_bits(root, &layout.fields[0], id);
            record.set_text(record.pointer(root, 0), &name(id, version))?;
            writer.add_words(city, record.words())
        })
    });
    published(outcome.await);
}

/// Checks records until the trial is over, and returns the time of each lookup.
fn look_up(consumer: &Consumer, records: u64, is_over: &AtomicBool) -> Vec<Duration> {
    let mut times = Vec::new();
    for id in (0..records).cycle().take_while(|_| !is_over.load(Ordering::Relaxed)) {
        // Leaves the processors to producer and consumer.
        thread::sleep(Duration::from_micros(200));
        let begun = Instant::now();
        let state = consumer.read();
        let table = state.records("City").unwrap();
        let found = table.get(u32::try_from(id).unwrap()).unwrap().unwrap().get("name").unwrap();
        times.push(begun.elapsed());
        assert!(matches!(found, Some(DynamicValue::Text(text)) if text == name(id, state.version().0)));
    }
    times
}
