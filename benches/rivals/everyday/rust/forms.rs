//! Compares packed rows with plain ones: a start, a search for a word, and a loop over all records.
//!
//! A figure is the median CPU time of the whole process, or the size of the state directory.

use std::fs;
use std::hint::black_box;
use std::path::Path;
use std::time::Duration;

use hollowcast::consumer::Packing;
use hollowcast::internal::cache::Memory;
use hollowcast::internal::prelude::*;
use hollowcast::schema::TypeIndex;
use hollowcast::{Consumer, Dataset, Record, State};
use hollowcast_records::filter::Query;
use tempfile::TempDir;
use tokio::runtime::Runtime;

use crate::timing::{nanoseconds, rounds};
use crate::words::Words;
use crate::{Owned, Result};

pub(crate) const HEADER: &str = "\
    | dataset | work | default | plain snapshot | ratio | packed snapshot, unpacked | ratio |\n\
    |---|---|--:|--:|--:|--:|--:|";

/// The form of the snapshot, and whether the consumer refuses packed rows. The first has the default settings.
const FORMS: [(&str, bool); 3] = [("packed", false), ("plain", false), ("packed", true)];
/// The number of matches that a page of a search shows.
const PAGE: usize = 50;
const TURN_NANOSECONDS: f64 = 50e6;

/// Three fields, without an index.
#[derive(Record)]
#[hollowcast(name = "Item")]
struct Unindexed {
    name: String,
    group: String,
    number: i64,
}

/// Prints the rows of one dataset.
pub(crate) fn measure<Whole: Owned>(folder: &Path, name: &str) -> Result<()> {
    let runtime = Runtime::new()?;
    let print = |work: &str, [own, plain, unpacked]: [f64; 3]| {
        let (to_plain, to_unpacked) = (own / plain, own / unpacked);
        println!(
            "| {name} | {work} | {own:.1} | {plain:.1} | {to_plain:.2} | {unpacked:.1} | {to_unpacked:.2} |"
        );
    };
    let starts = [("3 fields", start::<Unindexed> as Start), ("whole records and an index", start::<Whole>)];
    for (declared, start) in starts {
        let mut kibibytes = [0.0; 3];
        let milliseconds = medians(|form| {
            let begun = process_nanoseconds();
            let (_consumer, directory) = start(&runtime, folder, FORMS[form])?;
            let spent = process_nanoseconds() - begun;
            kibibytes[form] = bytes_below(directory.path())? as f64 / 1024.0;
            Ok(spent / 1e6)
        })?;
        print(&format!("start with {declared}, ms"), milliseconds);
        print(&format!("disk with {declared}, KiB"), kibibytes);
    }

    let consumers =
        FORMS.iter().map(|form| start::<Whole>(&runtime, folder, *form)).collect::<Result<Vec<_>>>()?;
    let scans: [(&str, fn(&State) -> Result<u64>); 4] = [
        ("search for a rare word", |state| search(state, "zurich")),
        ("search for a frequent word", |state| search(state, "an")),
        ("all records, 3 fields", iterate::<Unindexed>),
        ("all records, whole", iterate::<Whole>),
    ];
    for (work, scan) in scans {
        let expected = scan(&consumers[0].0.read())?;
        let times = medians(|form| {
            let (state, begun, mut records) = (consumers[form].0.state(), process_nanoseconds(), 0);
            while process_nanoseconds() - begun < TURN_NANOSECONDS {
                assert_eq!(scan(&state)?, expected, "{work}: the forms have other answers");
                records += state.len();
            }
            Ok((process_nanoseconds() - begun) / records as f64)
        })?;
        print(&format!("{work}, ns a record"), times);
    }
    Ok(())
}

type Start = fn(&Runtime, &Path, (&str, bool)) -> Result<(Consumer, TempDir)>;

/// Starts a consumer of `T` in a new state directory, and waits for its work in the background.
fn start<T: Record>(
    runtime: &Runtime,
    folder: &Path,
    (form, unpacks): (&str, bool),
) -> Result<(Consumer, TempDir)> {
    let (dataset, directory) = (Dataset::open(folder.join(form))?, tempfile::tempdir_in(folder)?);
    let builder =
        Consumer::builder(&dataset).memory(Memory::Mapped(Some(directory.path().into()))).record::<T>();
    let consumer = runtime.block_on(if unpacks { builder.packed(false) } else { builder }.start())?;
    while consumer.packing() == Some(Packing::Running) || consumer.is_unpacking() {
        std::thread::sleep(Duration::from_millis(5));
    }
    Ok((consumer, directory))
}

/// Finds the first page of a search as `hollowcast serve` does, and returns the number of matches.
fn search(state: &State, word: &str) -> Result<u64> {
    let (schema, words) = (state.schema(), Words::new(word)?);
    let structure = schema.types()[0].structure;
    let query = Query::new(state, TypeIndex(0), &[])?
        .and_record(move |_, record| words.occur_in(schema, structure, record));
    Ok(query.limit(PAGE).find()?.matches)
}

fn iterate<T: for<'s> hollowcast::state::FromRow<'s>>(state: &State) -> Result<u64> {
    state.all::<T>()?.map(|item| Ok(black_box(item).map(|_| 1)?)).sum()
}

/// Lets the forms take turns, and returns the median of each.
fn medians(mut turn: impl FnMut(usize) -> Result<f64>) -> Result<[f64; 3]> {
    let mut figures = [const { Vec::new() }; 3];
    for _ in 0..rounds() {
        for (form, figures) in figures.iter_mut().enumerate() {
            figures.push(turn(form)?);
        }
    }
    Ok(figures.map(|mut figures| {
        figures.sort_by(f64::total_cmp);
        figures[figures.len() / 2]
    }))
}

fn bytes_below(path: &Path) -> std::io::Result<u64> {
    match path.is_dir() {
        true => fs::read_dir(path)?.map(|entry| bytes_below(&entry?.path())).sum(),
        false => Ok(path.symlink_metadata()?.len()),
    }
}

fn process_nanoseconds() -> f64 {
    nanoseconds(libc::CLOCK_PROCESS_CPUTIME_ID)
}
