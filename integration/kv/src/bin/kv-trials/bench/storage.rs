//! The storage of one node. Written bytes and CPU times come from `/proc`, so this needs Linux.

use std::path::Path;
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use futures::TryStreamExt;
use hollowcast_kv_client::{DEFAULT_NAMESPACE, Operation, Selection};
use hollowcast_kv_node::PointReads;
use hollowcast_kv_trials::{Cluster, Layout, numbered_key, program, random_text};
use hollowcast_measure::report::{Report, Samples, digits};

use super::traffic::{VALUE_BYTES, milliseconds, print_latencies, random_key, saturate};
use super::{Arguments, print_goal};

const KEYS_PER_BATCH: usize = 100;
/// The default of `cache_bytes`.
const CACHE_BYTES: u64 = 256 << 20;
/// `/proc` counts CPU time in hundredths of a second.
const TICK_MICROS: f64 = 10_000.0;

pub(super) async fn measure(arguments: &Arguments) -> Result<()> {
    let keys = arguments.scaled(500_000).max(KEYS_PER_BATCH as u32);
    println!(
        "\nThe storage of one node: {keys} keys, values of {VALUE_BYTES} bytes, synced batches of {KEYS_PER_BATCH}"
    );
    // Records are sorted by slot, so only keys with the same tag arrive in order.
    let ascending = (0..keys).map(|key| format!("{{tag}}{}", numbered_key(key)));
    write(&arguments.cluster(1, 1).await?, "sequential writes", ascending.collect()).await?;

    let mut cluster = arguments.cluster(1, 1).await?;
    write(&cluster, "random writes", (0..keys).map(numbered_key).collect()).await?;
    let mut shuffled: Vec<_> = (0..keys).map(numbered_key).collect();
    fastrand::shuffle(&mut shuffled);
    write(&cluster, "random overwrites", [shuffled.clone(), shuffled].concat()).await?;
    scan(arguments, &cluster, keys).await?;
    cluster.node(1).process.terminate().await?;
    let (folder, rounds) = (cluster.node(1).data(), arguments.rounds);
    tokio::task::spawn_blocking(move || point_reads(&folder, keys, rounds)).await??;
    match &arguments.baseline {
        Some(baseline) => compare_cpu_time(arguments, baseline).await,
        None => Ok(()),
    }
}

/// One batch follows the other, so the slowest one is the longest pause.
async fn write(cluster: &Cluster, name: &str, keys: Vec<String>) -> Result<()> {
    let (before, began, mut times) = (counters(cluster).await?, Instant::now(), Vec::new());
    for batch in keys.chunks(KEYS_PER_BATCH) {
        let set = |key| Operation::set(DEFAULT_NAMESPACE, key, random_text(VALUE_BYTES));
        let operations: Vec<_> = batch.iter().map(set).collect();
        let sent = Instant::now();
        cluster.client.write(operations).await?;
        times.push(sent.elapsed());
    }
    let rate = keys.len() as f64 / began.elapsed().as_secs_f64();
    let after = counters(cluster).await?;
    let [written, flushes, compactions] = [0, 1, 2].map(|index| after[index] - before[index]);
    let payload: usize = keys.iter().map(|key| key.len() + VALUE_BYTES).sum();
    println!("  {name:<46} {} keys/s, write amplification {:.1}", digits(rate), written / payload as f64);
    print_latencies(
        &format!("  a batch, in {flushes} flushes, {compactions} compaction runs"),
        &milliseconds(times),
    );
    Ok(())
}

/// Returns the bytes that the node has sent to the disk, and the flushes and compactions of its records.
async fn counters(cluster: &Cluster) -> Result<[f64; 3]> {
    let (node, io) = (&cluster.nodes[&1], process_file(cluster, "io")?);
    let written = io.lines().find_map(|line| line.strip_prefix("write_bytes: "));
    Ok([
        written.context("the system does not count written bytes")?.parse()?,
        node.metric(r#"flushes_total{database="records"}"#).await?,
        node.metric(r#"compactions_total{database="records"}"#).await?,
    ])
}

async fn scan(arguments: &Arguments, cluster: &Cluster, keys: u32) -> Result<()> {
    let mut rates = Samples::default();
    for _ in 0..arguments.rounds {
        let (began, mut count) = (Instant::now(), 0);
        let mut pages = cluster.client.scan(Selection::default()).await?.pages;
        while let Some(page) = pages.try_next().await? {
            count += page.len();
        }
        ensure!(count == keys as usize, "the scan has {count} of {keys} keys");
        rates.push(f64::from(keys) / began.elapsed().as_secs_f64());
    }
    Report::default().add("keys in a scan", "/s", &rates, None);
    Ok(())
}

/// Reads in this process, because a call of gRPC takes far longer than either kind of read.
fn point_reads(folder: &Path, keys: u32, rounds: u32) -> Result<()> {
    let reads = PointReads::open(folder, CACHE_BYTES)?;
    let wanted: Vec<_> = (0..keys).map(|_| random_key(keys)).collect();
    let read_all = || {
        let began = Instant::now();
        for key in &wanted {
            ensure!(reads.get(key.as_bytes())?.is_some(), "{key} is missing");
        }
        Ok(began.elapsed().as_nanos() as f64 / f64::from(keys))
    };
    let with_warm_caches = || {
        let mut samples = Samples::default();
        read_all()?;
        for _ in 0..rounds {
            samples.push(read_all()?);
        }
        anyhow::Ok(samples)
    };
    let engine = with_warm_caches()?;
    reads.load_hash_table()?;
    let table = with_warm_caches()?;
    Report::default().add("a point read from the hash table", "ns", &table, Some(("the engine", &engine)));
    print_goal("at most half the time of the engine", table.median() <= engine.median() / 2.0);
    Ok(())
}

async fn compare_cpu_time(arguments: &Arguments, baseline: &Path) -> Result<()> {
    let keys = arguments.scaled(10_000);
    let start = |program| Layout::new(1, 1).data_in(&arguments.folder).run_by(program).start();
    let clusters = [start(program()?).await?, start(baseline.to_owned()).await?];
    let mut times: [Samples; 2] = Default::default();
    for turn in (0..arguments.rounds as usize).flat_map(|round| [round % 2, 1 - round % 2]) {
        let (cluster, writes) = (&clusters[turn], std::cell::Cell::new(0.0));
        let before = cpu_micros(cluster)?;
        let set = async || {
            cluster.client.set(DEFAULT_NAMESPACE, random_key(keys), random_text(VALUE_BYTES)).await?;
            writes.set(writes.get() + 1.0);
            Ok(())
        };
        saturate(16, arguments.round(), set).await?;
        times[turn].push((cpu_micros(cluster)? - before) / writes.get());
    }
    let [ours, earlier] = times;
    Report::default().add("CPU time of a write, 16 at a time", "µs", &ours, Some(("the baseline", &earlier)));
    print_goal("at most 1.1 × the CPU time of the baseline", ours.median() <= 1.1 * earlier.median());
    Ok(())
}

/// Returns the user and system time of the node.
fn cpu_micros(cluster: &Cluster) -> Result<f64> {
    let fields = process_file(cluster, "stat")?;
    fields.split(' ').skip(13).take(2).map(|ticks| Ok(ticks.parse::<f64>()? * TICK_MICROS)).sum()
}

fn process_file(cluster: &Cluster, name: &str) -> Result<String> {
    let id = cluster.nodes[&1].process.id().context("the node has ended")?;
    let path = format!("/proc/{}/{name}", id.as_raw_nonzero());
    std::fs::read_to_string(&path).with_context(|| format!("cannot read {path}; this part needs Linux"))
}
