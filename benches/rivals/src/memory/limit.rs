//! Follows movies with packed rows in a memory cgroup that is too small for plain ones, beside a consumer without a limit.
//!
//! Each consumer is this program with `--follow`. It prints its process id, and then answers lines:
//!
//! | command | reply |
//! |---|---|
//! | `start` | the resident bytes of the state directory, when packing has ended |
//! | `refresh` | nanoseconds |
//! | `ID…` | the sum of the last bytes of the titles, nanoseconds, and 1 if a compaction ran before or after |

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use hollowcast::internal::prelude::*;
use hollowcast_measure::dataset::Setup;
use hollowcast_measure::generator::{Movie, Stream};
use hollowcast_measure::own_memory::own_memory;
use hollowcast_measure::record::GeneratedRecord;
use hollowcast_measure::report::{Samples, digits};
use tokio::runtime::Runtime;

use super::reader::{Lookup, Reader, wait_while};
use super::{checked, publish};
use crate::program::Answer;
use crate::programs::Process;
use crate::table::line;

/// What Hollow needs for each of a million movies, by the part `memory`.
const HOLLOW_BYTES: u64 = 115;
const VERSIONS: u32 = 20;
const LOOKUPS: usize = 200_000;
/// Fewer lookups do not hold up the compaction.
const LOOKUPS_WHILE_COMPACTING: usize = 1000;

/// Returns the table for `records` movies. The cgroup is made in `parent`, or else in that of this process.
pub(crate) fn measure(records: u32, parent: Option<&Path>) -> Result<String> {
    let limit = u64::from(records) * HOLLOW_BYTES * 3 / 4 + 100_000_000;
    let (cgroup, folder, runtime) = (Cgroup::new(parent, limit)?, tempfile::tempdir()?, Runtime::new()?);
    eprintln!("publishing {records} movies");
    let mut setup = runtime.block_on(Setup::<Movie>::new(records, folder.path(), u64::MAX))?;
    runtime.block_on(setup.full())?;
    let spawn = |name: &str| -> Result<(Process, u64)> {
        let mut command = Command::new(std::env::current_exe()?);
        command.arg("--follow").arg(folder.path().join("store").join(Movie::DATASET));
        let mut process = Process::start(command.arg(folder.path().join(name)), "this program")?;
        process.call(b"").map(|[id]| (process, id))
    };
    let [(free, _), (limited, id)] = [spawn("free")?, spawn("limited")?];
    let mut consumers = [free, limited];
    // A page belongs to the cgroup that first touches it, so the consumer joins before it writes a file.
    fs::write(cgroup.0.join("cgroup.procs"), id.to_string())?;
    eprintln!("starting and packing");
    consumers[0].send(b"start\n")?;
    let [resident] = consumers[1].call(b"start\n").context("the limited consumer has ended")?;
    let mapped = cgroup.mapped_bytes()?;
    ensure!(mapped >= resident * 9 / 10, "of {resident} resident bytes, the cgroup has only {mapped}");
    consumers[0].call::<1>(b"")?;

    let ([mut between, mut during], mut private) = (<[[Option<Samples>; 2]; 2]>::default(), 0);
    let mut random = Stream::new(13);
    for version in 1..=VERSIONS {
        eprintln!("following, {version} of {VERSIONS}");
        publish(&runtime, &mut setup)?;
        consumers.iter_mut().try_for_each(|consumer| consumer.call::<1>(b"refresh\n").map(drop))?;
        let mut ask = |count: usize, samples: &mut [Option<Samples>; 2]| -> Result<bool> {
            let (ids, expected) = Lookup::Title.draw(&setup.live, count, &mut random);
            let command = ids.iter().map(|id| format!("{id} ")).collect::<String>() + "\n";
            let mut is_any_compacting = false;
            for (consumer, samples) in consumers.iter_mut().zip(samples) {
                let [sum, nanoseconds, compacts] = consumer.call(command.as_bytes())?;
                let answer = Answer { sum, time: Duration::from_nanos(nanoseconds), allocated_bytes: None };
                let time = checked(&answer, expected, count)?;
                if compacts == 1 || count == LOOKUPS {
                    samples.get_or_insert_default().push(time);
                }
                is_any_compacting |= compacts == 1;
            }
            private = private.max(own_memory(&id.to_string()).unwrap_or(0));
            Ok(is_any_compacting)
        };
        wait_while("a compaction", || ask(LOOKUPS_WHILE_COMPACTING, &mut during))?;
        ask(LOOKUPS, &mut between)?;
    }

    let [limit, mapped, private] = [limit, mapped, private].map(|bytes| bytes / 1_000_000);
    let mut table = format!(
        "The limit is {limit} MB. The cgroup has {mapped} MB of mapped files after packing, and up to {private} MB of \
         private memory.\n\n"
    );
    table += &line("text by key, isolated, ns", ["no limit", "limit", "ratio"].map(str::to_owned).into());
    table += &line("---", vec!["--:".to_owned(); 3]);
    for (label, samples, share) in [
        ("between refreshes, median", &between, 0.5),
        ("between refreshes, slowest version", &between, 1.0),
        ("during compactions, median", &during, 0.5),
        ("during compactions, slowest 1,000 lookups", &during, 1.0),
    ] {
        if let [Some(free), Some(limited)] = samples {
            let [free, limited] = [free.quantile(share), limited.quantile(share)];
            table += &line(label, [free, limited, limited / free].map(digits).into());
        }
    }
    Ok(table)
}

/// Runs one of the consumers.
pub(crate) fn follow(dataset: &Path, directory: &Path) -> Result<()> {
    println!("{}", std::process::id());
    let mut commands = std::io::stdin().lines();
    commands.next().context("expected the command start")??;
    let reader = Reader::start(dataset, directory.to_owned(), true)?;
    println!("{}", reader.resident_bytes()?);
    for command in commands {
        match command?.as_str() {
            "refresh" => println!("{}", reader.refresh()?.as_nanos()),
            ids => {
                let ids = ids.split_whitespace().map(str::parse).collect::<Result<Vec<_>, _>>()?;
                let was_compacting = reader.consumer.is_compacting();
                let Answer { sum, time, .. } = reader.answer(Lookup::Title, &ids)?;
                let compacts = u8::from(was_compacting || reader.consumer.is_compacting());
                println!("{sum} {} {compacts}", time.as_nanos());
            }
        }
    }
    Ok(())
}

/// A memory cgroup of version 1 or 2, without swap. It must outlive its processes.
struct Cgroup(PathBuf);

impl Cgroup {
    fn new(parent: Option<&Path>, limit: u64) -> Result<Self> {
        const ADVICE: &str = "give --cgroup a folder in which you may create memory cgroups";
        let own = || {
            let cgroups = fs::read_to_string("/proc/self/cgroup").ok()?;
            let (_, path) = cgroups.lines().find_map(|line| line.split_once(":memory:"))?;
            Some(PathBuf::from(format!("/sys/fs/cgroup/memory{path}")))
        };
        let parent = parent.map(Path::to_owned).or_else(own).context(ADVICE)?;
        let path = parent.join(format!("hollowcast-rivals-{}", std::process::id()));
        fs::create_dir(&path).with_context(|| format!("cannot create {}; {ADVICE}", path.display()))?;
        let cgroup = Self(path);
        let files = [["memory.limit_in_bytes", "memory.swappiness"], ["memory.max", "memory.swap.max"]];
        let [most, swap] =
            files.into_iter().find(|[most, _]| cgroup.0.join(most).exists()).context(ADVICE)?;
        fs::write(cgroup.0.join(most), limit.to_string())?;
        // A system without swap may lack this file.
        let _ = fs::write(cgroup.0.join(swap), "0");
        Ok(cgroup)
    }

    /// Returns the bytes of mapped files that are charged to the cgroup. The files of the store are not mapped.
    fn mapped_bytes(&self) -> Result<u64> {
        let counters = fs::read_to_string(self.0.join("memory.stat"))?;
        let mut counters = counters.lines().filter_map(|line| line.split_once(' '));
        let mapped = counters.find(|(name, _)| ["mapped_file", "file_mapped"].contains(name));
        Ok(mapped.context("memory.stat lacks the mapped files")?.1.parse()?)
    }
}

impl Drop for Cgroup {
    fn drop(&mut self) {
        let _ = fs::remove_dir(&self.0);
    }
}
