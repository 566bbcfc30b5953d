//! Measures sorted and interval lookups in a consumer that has followed many versions, beside one that has loaded the same records from a snapshot.
//!
//! The programs in Go and Java get the fresh and the followed dataset as arguments. Then they answer lines:
//!
//! | command | reply |
//! |---|---|
//! | `refresh` | the version of the followed dataset |
//! | `sorted DATASET TITLE…`, `interval DATASET NUMBER…` | the sum of the prices in dataset 0 or 1, and nanoseconds |

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use hollowcast::producer::DEFAULT_SNAPSHOT_EVERY;
use hollowcast::state::{IndexDefinition, IntervalDefinition, Row, RowBuffer};
use hollowcast::{Consumer, Dataset, State};
use hollowcast_measure::dataset::{CHANGED, consumer_builder};
use hollowcast_measure::generator::Stream;
use hollowcast_measure::lookups::sum_of_answers;
use hollowcast_measure::report::{Samples, digits};
use tokio::runtime::Runtime;

use crate::command_line::CommandLine;
use crate::cost;
use crate::form::Form;
use crate::programs::{Process, Tools, java_with_reader};
use crate::table::{header, line};

const SOURCES: &str = env!("CARGO_MANIFEST_DIR");
/// The most deltas that follow a snapshot by default.
const DELTAS: u64 = DEFAULT_SNAPSHOT_EVERY - 1;
/// The first rounds are not measured, so that Java can compile its code.
const WARM_UP_ROUNDS: u32 = 2;
/// The time after a refresh in which work in the background can end.
const PAUSE: Duration = Duration::from_millis(100);

pub(crate) fn measure(tools: &Tools, records: u32, rounds: u32) -> Result<String> {
    let [packed, plain] = Form::ALL.map(|form| rows(tools, records, rounds, form));
    Ok(header(&["fresh state", &format!("after {DELTAS} versions"), "ratio"]) + &packed? + &plain?)
}

fn rows(tools: &Tools, records: u32, rounds: u32, form: Form) -> Result<String> {
    let (folder, runtime, mut random) = (tempfile::tempdir()?, Runtime::new()?, Stream::new(7));
    let (folder, records, program) = (folder.path(), u64::from(records), tools.program()?);
    let mut draw = |count: u64| -> Vec<u64> { (0..count).map(|_| random.below(records)).collect() };
    let [fresh, followed] = ["fresh", "followed"].map(|name| CommandLine::new(program, &folder.join(name)));

    eprintln!("following {DELTAS} versions");
    let mut prices: Vec<u64> = (0..records).collect();
    followed.publish(&write(folder, (0..).zip(prices.clone()))?, "first", form.options())?;
    let mut changes = Vec::new();
    for _ in 0..DELTAS {
        let items = draw((CHANGED * records as f64 / DELTAS as f64).ceil() as u64);
        items.iter().for_each(|item| prices[*item as usize] += 1);
        changes.push(items.into_iter().map(|item| (item, prices[item as usize])).collect::<BTreeMap<_, _>>());
    }
    fresh.publish(&write(folder, (0..).zip(prices.clone()))?, "first", form.options())?;

    let consumers = [start(&runtime, &fresh.dataset, form)?, start(&runtime, &followed.dataset, form)?];
    let mut others = start_others(tools, folder, [&fresh.dataset, &followed.dataset])?;
    refresh(&mut others, 1)?;
    for (version, change) in (2..).zip(changes) {
        followed.run("publish", &["--upsert", &write(folder, change)?.to_string_lossy()])?;
        runtime.block_on(consumers[1].refresh())?;
        refresh(&mut others, version)?;
        sleep(PAUSE);
    }

    let mut table = String::new();
    for (language, name) in ["Rust", "Go", "Java"].into_iter().enumerate() {
        for (index, word) in [("sorted", title as fn(u64) -> String), ("interval", point)] {
            let mut samples = <[Samples; 2]>::default();
            let mut ask = |dataset: usize, items: &[u64]| {
                let words: Vec<_> = items.iter().copied().map(word).collect();
                let [sum, nanoseconds] = match language {
                    0 => answer(&consumers[dataset].state(), index, &words),
                    _ => others[language - 1]
                        .call(format!("{index} {dataset} {}\n", words.join(" ")).as_bytes())?,
                };
                let expected: u64 = items.iter().map(|item| prices[*item as usize]).sum();
                ensure!(sum == expected, "{name}, {index}: expected the sum {expected}, found {sum}");
                Ok(nanoseconds as f64 / items.len() as f64)
            };
            for round in 0..WARM_UP_ROUNDS + rounds {
                let (warm_up, items) = (draw(records / 10), draw(records / 10));
                for (dataset, samples) in samples.iter_mut().enumerate() {
                    ask(dataset, &warm_up)?;
                    if round >= WARM_UP_ROUNDS {
                        samples.push(ask(dataset, &items)?);
                    }
                }
            }
            let [fresh, followed] = samples.map(|samples| samples.median());
            table += &line(
                &format!("{name}, {index} index{}, ns", form.suffix()),
                [fresh, followed, followed / fresh].map(digits).into(),
            );
        }
    }
    Ok(table)
}

fn title(item: u64) -> String {
    format!("t{:016x}", Stream::new(item).draw())
}

/// Returns a number inside the interval of `item`.
fn point(item: u64) -> String {
    (10 * item + item % 10).to_string()
}

/// Writes items with their prices as CSV.
fn write(folder: &Path, items: impl IntoIterator<Item = (u64, u64)>) -> Result<PathBuf> {
    let row =
        |(item, price): (u64, u64)| format!("{price},{},{},{}\n", 10 * item, 10 * item + 9, title(item));
    let file = folder.join("items.csv");
    fs::write(&file, format!("price,first,last,title\n{}", items.into_iter().map(row).collect::<String>()))?;
    Ok(file)
}

fn start(runtime: &Runtime, dataset: &Path, form: Form) -> Result<Consumer> {
    let builder = consumer_builder(&Dataset::open(dataset)?, &dataset.with_file_name("consumer"))
        .packed(form.is_packed())
        .index(IndexDefinition::sorted("sorted", "Record", ["title"]))
        .interval_index(IntervalDefinition::between("interval", "Record", "first", "last"));
    Ok(runtime.block_on(builder.start())?)
}

/// Starts the programs in Go and Java.
fn start_others(tools: &Tools, folder: &Path, datasets: [&Path; 2]) -> Result<[Process; 2]> {
    let (go, source) = (folder.join("go"), Path::new(SOURCES).join("java/Versions.java"));
    let build = ["-C", &format!("{SOURCES}/go/versions"), "build", "-buildvcs=false", "-o"];
    cost::run(Command::new("go").args(build).arg(&go)).context("this part needs Go")?;
    let mut java = java_with_reader(&folder.join("classes"), &source, &[], "Versions")?;
    Ok([
        tools.start_reader(Command::new(go).args(datasets), &folder.join("go-state"))?,
        tools.start_reader(java.args(datasets), &folder.join("java-state"))?,
    ])
}

fn refresh(others: &mut [Process], expected: u64) -> Result<()> {
    for other in others {
        let [version] = other.call(b"refresh\n")?;
        ensure!(version == expected, "expected version {expected}, found {version}");
    }
    Ok(())
}

/// Answers in Rust. The price follows the word that tells which optional fields are set.
fn answer(state: &State, index: &str, words: &[String]) -> [u64; 2] {
    let mut buffer = RowBuffer::new();
    let mut price = |row: Option<Row<'_>>| buffer.read(row.expect("the item exists")).data_word(1);
    let (sorted, intervals) = (&state.indexes()[0], &state.interval_indexes()[0]);
    let points: Vec<i64> = words.iter().flat_map(|word| word.parse()).collect();
    let positions: Vec<u32> = (0..words.len() as u32).collect();
    let begun = Instant::now();
    let sum = if index == "sorted" {
        sum_of_answers(&positions, true, |at| {
            price(sorted.get(&[words[at as usize].as_str().into()]).expect("it is a text"))
        })
    } else {
        sum_of_answers(&positions, true, |at| {
            price(intervals.get(points[at as usize]).expect("it is a number"))
        })
    };
    [sum, begun.elapsed().as_nanos() as u64]
}
