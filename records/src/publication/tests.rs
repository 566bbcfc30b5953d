//! Files that are published again give the same in one pass as in two.

use std::cell::RefCell;
use std::fmt::Write as _;
use std::fs;

use hollowcast::identifiers::Fingerprint;
use hollowcast::producer::{CycleOptions, Memory};
use hollowcast::{Producer, Schema, Store};
use proptest::prelude::*;
use proptest::sample::{Index, select};

use super::known::known_schema;
use super::{Input, InputOptions, Records, Typed};
use crate::ingest::Source;

async fn producer() -> Producer {
    let dataset = Store::memory().dataset("items").unwrap();
    Producer::builder(&dataset, Schema::default()).memory(Memory::Heap).allow_shrink().start().await.unwrap()
}

fn options(key: &str) -> InputOptions {
    let keys = vec![Typed { type_name: None, value: vec![key.to_owned()] }];
    InputOptions { type_name: Some("Item".to_owned()), keys, allow_missing: true, ..InputOptions::default() }
}

fn source(name: &str, content: &str) -> Source {
    Source::spooled(name, &mut content.as_bytes(), None).unwrap()
}

/// Returns the records of files, and the notes about them. Only with the newest version can one pass be enough.
fn prepare(
    producer: &Producer,
    (sources, options): (Vec<Source>, &InputOptions),
    has_newest: bool,
) -> (hollowcast::Result<Records>, Vec<String>) {
    let sources = sources.into_iter().map(|value| Typed { type_name: None, value }).collect();
    let (input, notes) = (Input { sources, deletes: Vec::new() }, RefCell::new(Vec::new()));
    let newest = Some(&**producer.state()).filter(|state| !state.version().is_none());
    let stored = newest.map(|newest| &**newest.schema());
    let (known, before) =
        (known_schema(stored, options).unwrap(), (stored, newest.filter(|_| has_newest), None));
    let records =
        input.prepare_known(options, known, before, &(), &|note| notes.borrow_mut().push(note.to_string()));
    (records, notes.into_inner())
}

async fn publish(producer: &mut Producer, records: &Records) -> Result<Fingerprint, String> {
    records.publish(producer, CycleOptions::default(), &()).await.map_err(|error| error.to_string())?;
    Ok(producer.state().fingerprint())
}

fn csv_records(producer: &Producer, content: &str) -> Records {
    prepare(producer, (vec![source("items.csv", content)], &options("id")), true).0.unwrap()
}

async fn producer_of(content: &str) -> Producer {
    let mut producer = producer().await;
    let records = csv_records(&producer, content);
    publish(&mut producer, &records).await.unwrap();
    producer
}

/// A table whose first `changed` rows have another name.
fn table(rows: u64, changed: u64) -> String {
    (0..rows).fold("id,name\n".to_owned(), |mut table, id| {
        let name = if id < changed { "long name ".repeat(110) } else { "name".to_owned() };
        writeln!(table, "{id},{name}").unwrap();
        table
    })
}

#[tokio::test]
async fn a_file_with_few_changes_is_read_once() {
    let json = |name: &str| format!("{{\"id\":0,\"name\":\"name\"}}\n{{\"id\":1,\"name\":\"{name}\"}}\n");
    // The changes of the first file are too large for memory.
    for (name, content, equal) in [
        ("items.csv", table(1200, 1100), table(1200, 1100)),
        ("items.jsonl", json("new"), "id,name\n0,name\n1,new\n".to_owned()),
    ] {
        let (mut producer, folder) = (producer_of(&table(1200, 0)).await, tempfile::tempdir().unwrap());
        let path = folder.path().join(name);
        fs::write(&path, &content).unwrap();
        let modified = fs::metadata(&path).unwrap().modified().unwrap();
        let records =
            prepare(&producer, (vec![Source::open(&path, None).unwrap()], &options("id")), true).0.unwrap();

        fs::write(&path, "?".repeat(content.len() + 1)).unwrap();
        assert!(publish(&mut producer, &records).await.unwrap_err().contains("changed while it was read"));

        fs::write(&path, "?".repeat(content.len())).unwrap();
        fs::File::options().write(true).open(&path).unwrap().set_modified(modified).unwrap();
        assert_eq!(
            publish(&mut producer, &records).await,
            Ok(producer_of(&equal).await.state().fingerprint())
        );
    }
}

#[tokio::test]
async fn many_changes_are_left_to_the_second_pass() {
    let producer = producer_of(&table(8, 0)).await;
    for (rows, is_kept) in [(1010, true), (1011, false)] {
        assert_eq!(csv_records(&producer, &table(rows, 0)).types[0].restatement.get().is_some(), is_kept);
    }
}

#[tokio::test]
async fn a_comparison_counts_only_for_the_rows_that_it_was_made_with() {
    let mut producer = producer_of(&table(50, 0)).await;
    let expected = Ok(producer_of(&table(40, 1)).await.state().fingerprint());
    let (records, other) = (csv_records(&producer, &table(40, 1)), csv_records(&producer, &table(50, 9)));
    // Another dataset has equal rows in other places.
    assert_eq!(publish(&mut producer_of(&table(50, 0)).await, &records).await, expected);
    publish(&mut producer, &other).await.unwrap();
    assert_eq!(publish(&mut producer, &records).await, expected);
}

const COLUMNS: [&str; 6] = ["id", "code", "name", "price", "count", "ok"];

/// Cells for the columns after the keys, by turns: five that fit, in any spelling, and two that may not.
const CELLS: [[&str; 7]; 4] = [
    ["", "\"a, \"\"b\"\"\"", "\"two\nlines\"", "café", "1.50", "NA", "a\"b"],
    ["", "-0", " +.5", "0.30000000000000004", "1e3", "0.1234567890123456789", "n/a"],
    ["", "-7", "5.0", "\"12\"", "9007199254740993", "1.5", "007"],
    ["", "TRUE", "no", "1", "false", "NA", "maybe"],
];
const VALUES: [[&str; 7]; 4] = [
    ["null", "\"\"", "\"a\\n\"", "\"café\"", "\"1.50\"", "5", "\"\\ud800\""],
    ["null", "-0", "0.5", "7", "\"NaN\"", "0.1234567890123456789", "\"x\""],
    [
        "null",
        "[]",
        "[{\"n\":0}]",
        "[{\"t\":\"x\",\"n\":2},{}]",
        "[{\"n\":1,\"t\":\"\"}]",
        "[{\"new\":1}]",
        "[null]",
    ],
    ["null", "true", "false", "true", "false", "1", "}"],
];

/// A change of a file, at some row.
#[derive(Clone, Debug)]
enum Change {
    Cell(usize, usize),
    Remove,
    Add(u8),
    /// Gives the key of the row to one more row, which has another name or not.
    Repeat(Index, bool),
    BlankLine,
    NewColumn,
}

fn change() -> impl Strategy<Value = (Index, Change)> {
    let change = prop_oneof![
        20 => (0..4_usize, 0..5_usize).prop_map(|(column, cell)| Change::Cell(column, cell)),
        2 => (0..4_usize, 5..7_usize).prop_map(|(column, cell)| Change::Cell(column, cell)),
        3 => Just(Change::Remove),
        4 => (30..36_u8).prop_map(Change::Add),
        2 => any::<(Index, bool)>().prop_map(|(to, differs)| Change::Repeat(to, differs)),
        1 => Just(Change::BlankLine),
        1 => Just(Change::NewColumn),
    ];
    (any::<Index>(), change)
}

/// Returns two files that share 30 changed rows.
fn files(changes: &[(Index, Change)], is_json: bool) -> [String; 2] {
    let row = |id: u8| {
        let (code, name) = (format!("\"c{id}\""), format!("\"{}\"", "n".repeat(usize::from(id) + 1)));
        let count = if is_json { format!("[{{\"n\":{id},\"t\":\"t\"}}]") } else { id.to_string() };
        vec![id.to_string(), code, name, format!("{id}.25"), count, "true".to_owned()]
    };
    let (mut rows, mut columns): (Vec<_>, _) = ((0..30).map(row).collect(), COLUMNS.to_vec());
    let mut blank_lines = Vec::new();
    for (at, change) in changes {
        let at = at.index(rows.len());
        match change {
            Change::Cell(column, cell) => {
                (if is_json { VALUES } else { CELLS })[*column][*cell].clone_into(&mut rows[at][2 + column]);
            }
            Change::Remove => drop(rows.remove(at)),
            Change::Add(id) => rows.insert(at, row(*id)),
            Change::Repeat(to, differs) => {
                let mut twin = rows[at].clone();
                twin[2] = if *differs { "\"twin\"".to_owned() } else { twin[2].clone() };
                rows.insert(to.index(rows.len()), twin);
            }
            Change::BlankLine => blank_lines.push(at),
            Change::NewColumn => columns = [&COLUMNS[..], &["new"]].concat(),
        }
    }
    let mut files = [(); 2].map(|()| if is_json { String::new() } else { columns.join(",") + "\r\n" });
    for (at, row) in rows.iter().enumerate() {
        let cells = row.iter().map(String::as_str).chain([if at == 25 {
            "1"
        } else if is_json {
            "null"
        } else {
            ""
        }]);
        let cells = columns.iter().zip(cells);
        let line: Vec<_> = cells
            .map(|(name, cell)| if is_json { format!("\"{name}\":{cell}") } else { cell.to_owned() })
            .collect();
        let line = if is_json { format!("{{{}}}", line.join(",")) } else { line.join(",") };
        files[usize::from(at >= 20)] += &(line + if blank_lines.contains(&at) { "\n\n" } else { "\n" });
    }
    files
}

/// Publishes the same versions in both ways, and in a new dataset, where nothing is compared.
async fn publish_both_ways(
    versions: &[[String; 2]],
    names: [&str; 2],
    options: &InputOptions,
    chunk_bytes: usize,
) {
    let mut producers = [producer().await, producer().await];
    for (number, files) in versions.iter().enumerate() {
        let mut results = Vec::new();
        for (producer, has_newest) in producers.iter_mut().zip([true, false]) {
            let sources =
                names.iter().zip(files).map(|(name, file)| source(name, file).in_chunks_of(chunk_bytes));
            let (records, notes) = prepare(producer, (sources.collect(), options), has_newest);
            let published = match &records {
                Ok(records) => publish(producer, records).await,
                Err(error) => Err(format!("unprepared: {error}")),
            };
            if let (Ok(records), true) = (&records, has_newest) {
                // A new dataset has no values to lose.
                if !published.as_ref().is_err_and(|error| error.contains("lost fields")) {
                    assert_eq!(publish(&mut self::producer().await, records).await, published);
                }
                assert!(number != 1 || records.types[0].restatement.get().is_some());
            }
            results.push((published, notes));
        }
        assert_eq!(results[0], results[1], "{files:?}");
    }
}

mod busy {
    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(16))]

        #[test]
        fn one_pass_gives_the_records_notes_and_errors_of_two(
            changes in prop::collection::vec(prop::collection::vec(change(), 0..6), 3),
            (is_json, widen, has_nulls) in any::<(bool, bool, bool)>(),
            key in select(&COLUMNS[..2]),
            chunk_bytes in select(&[100, 1 << 20][..]),
        ) {
            let versions: Vec<_> = [vec![], vec![]].iter().chain(&changes).map(|changes| files(changes, is_json)).collect();
            let names = if is_json { ["a.jsonl", "b.jsonl"] } else { ["a.csv", "b.csv"] };
            let nulls = Vec::from_iter(has_nulls.then(|| "NA".to_owned()));
            let options = InputOptions { nulls, widen, ..options(key) };
            // With more threads, either line of a duplicate key may be reported.
            rayon::ThreadPoolBuilder::new().num_threads(1).build().unwrap().install(|| {
                let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
                runtime.block_on(publish_both_ways(&versions, names, &options, chunk_bytes));
            });
        }
    }
}
