//! Measures the price of a product on a day: in an index of intervals, beside a sorted index, the primary key and `SQLite`.
//!
//! The arguments are the number of products, each of which has ten prices, and the number of lookups in a round.

use std::ops::Bound::Included;
use std::path::Path;
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use hollowcast::consumer::Memory;
use hollowcast::internal::prelude::*;
use hollowcast::schema::{Logical, MemberDeclaration, SchemaDeclaration, StructIndex, Type};
use hollowcast::state::{IndexDefinition, IntervalDefinition, Row};
use hollowcast::{Consumer, Dataset, Producer, Schema, Store};
use hollowcast_measure::dataset::consumer_builder;
use hollowcast_measure::generator::Stream;
use hollowcast_measure::report::{Samples, digits};
use rusqlite::{Connection, StatementStatus};
use serde_json::json;

const MONTHS: u64 = 10;
const ROUNDS: usize = 9;

/// A price that holds for a month, and a day on which it holds.
struct Price {
    sku: String,
    since: String,
    until: String,
    day: String,
    day_number: i64,
    cents: i64,
}

type Lookup<'a> = &'a mut dyn FnMut(&Price) -> Result<i64>;

fn price(number: u64) -> Price {
    let (product, month) = (number / MONTHS, 1 + number % MONTHS);
    let date = |month: u64, day: u64| format!("2026-{month:02}-{day:02}");
    let first = 1 + product % 14;
    let day = date(month, first + number % 13);
    Price {
        sku: format!("P{product:06}"),
        since: date(month, first),
        until: date(month + 1, first),
        day_number: as_number(&day),
        day,
        cents: number.cast_signed(),
    }
}

/// `SQLite` gets dates as integers, which are smaller than texts and compare faster.
fn as_number(date: &str) -> i64 {
    date.replace('-', "").parse().expect("a date has only digits and hyphens")
}

async fn publish_and_follow(dataset: &Dataset, prices: u64, folder: &Path) -> Result<Consumer> {
    let fields = [("sku", Type::Text), ("since", Type::Text), ("until", Type::Text), ("cents", Type::Int64)];
    let members: Vec<_> =
        (0..).zip(fields).map(|(at, (name, of))| MemberDeclaration::field(name, at, of)).collect();
    let mut declaration = SchemaDeclaration::default();
    declaration.add_type("Price", &["sku", "since"], members);
    let mut schema = Schema::from_declaration(&declaration)?;
    for field in ["since", "until"] {
        schema.set_logical(StructIndex(0), field, Logical::Date)?;
    }
    let mut producer = Producer::builder(dataset, schema).memory(Memory::Heap).start().await?;
    let cycle = producer.cycle(|writer| {
        (0..prices).map(price).try_for_each(|Price { sku, since, until, cents, .. }| {
            writer
                .add_serialized("Price", &json!({"sku": sku, "since": since, "until": until, "cents": cents}))
        })
    });
    cycle.await?;
    let periods =
        IntervalDefinition::between("periods", "Price", "since", "until").per(["sku"]).excluding_end();
    let sorted = IndexDefinition::sorted("sorted", "Price", ["sku", "since"]);
    Ok(consumer_builder(dataset, folder).interval_index(periods).index(sorted).start().await?)
}

/// The table is clustered by product and first day, so a lookup descends one mapped B-tree. It takes no lock, because one transaction stays open.
///
/// With the statistics of `ANALYZE`, `SQLite` would compile the statement again for each new value of its parameters.
fn sqlite(prices: u64, file: &Path) -> Result<Connection> {
    let database = Connection::open(file)?;
    database.execute_batch(
        "CREATE TABLE prices (sku TEXT, since INTEGER, until INTEGER, cents INTEGER, PRIMARY KEY (sku, since)) WITHOUT ROWID; BEGIN",
    )?;
    let mut insert = database.prepare("INSERT INTO prices VALUES (?1, ?2, ?3, ?4)")?;
    for Price { sku, since, until, cents, .. } in (0..prices).map(price) {
        insert.execute((sku, as_number(&since), as_number(&until), cents))?;
    }
    drop(insert);
    database.execute_batch("COMMIT; VACUUM")?;
    database.pragma_update(None, "mmap_size", 1_i64 << 30)?;
    database.execute_batch("BEGIN")?;
    Ok(database)
}

fn cents(row: Option<Row<'_>>) -> Result<i64> {
    Ok(row.context("a price is missing")?.reader().data_word(0).cast_signed())
}

fn main() -> Result<()> {
    let argument = |at, default: u64| std::env::args().nth(at).map_or(Ok(default), |text| text.parse());
    let (products, lookups) = (argument(1, 100_000)?, argument(2, 200_000)?);
    let (prices, folder, runtime) =
        (MONTHS * products, tempfile::tempdir()?, tokio::runtime::Runtime::new()?);
    let dataset = Store::memory().dataset("prices")?;
    let state = runtime.block_on(publish_and_follow(&dataset, prices, &folder.path().join("state")))?.state();
    let (periods, sorted) = (&state.interval_indexes()[0], &state.indexes()[0]);
    let records = state.records("Price")?;
    let database = sqlite(prices, &folder.path().join("prices.db"))?;
    let mut select = database.prepare(
        "SELECT cents FROM prices WHERE sku = ?1 AND since <= ?2 AND (until > ?2 OR until IS NULL) ORDER BY since DESC LIMIT 1",
    )?;
    let mut ways: [(&str, Lookup<'_>); 5] = [
        ("index of intervals", &mut |asked| {
            cents(periods.get_for(&[asked.sku.as_str().into()], asked.day.as_str())?)
        }),
        ("sorted index, a known key", &mut |asked| {
            cents(sorted.get(&[asked.sku.as_str().into(), asked.since.as_str().into()])?)
        }),
        ("sorted index, the last key up to the day", &mut |asked| {
            let key = [asked.sku.as_str().into(), asked.day.as_str().into()];
            cents(sorted.range(Included(&key[..1]), Included(&key[..]))?.next_back())
        }),
        ("a known primary key", &mut |asked| cents(records.row((asked.sku.as_str(), asked.since.as_str()))?)),
        ("SQLite", &mut |asked| Ok(select.query_row((&asked.sku, asked.day_number), |row| row.get(0))?)),
    ];
    let (mut random, mut times) = (Stream::new(7), <[Samples; 5]>::default());
    for _ in 0..ROUNDS {
        let questions: Vec<_> = (0..lookups).map(|_| price(random.below(prices))).collect();
        for ((name, lookup), times) in ways.iter_mut().zip(&mut times) {
            let begun = Instant::now();
            for asked in &questions {
                ensure!(
                    lookup(asked)? == asked.cents,
                    "{name}: a wrong price of {} on {}",
                    asked.sku,
                    asked.day
                );
            }
            times.push(1e9 * begun.elapsed().as_secs_f64() / lookups as f64);
        }
    }
    let names = ways.map(|(name, _)| name);
    let waste = [StatementStatus::RePrepare, StatementStatus::FullscanStep, StatementStatus::Sort];
    let counts = waste.map(|waste| select.get_status(waste));
    ensure!(counts == [0; 3], "SQLite wastes time on recompilations, scans or sorts: {counts:?}");
    let machine = hollowcast_measure::machine::description();
    println!("{prices} prices of {products} products, medians of {ROUNDS} rounds. {machine}.\n");
    println!("| lookup | ns | intervals / this |\n|---|--:|--:|");
    for (name, own) in names.iter().zip(&times) {
        println!("| {name} | {} | {} |", digits(own.median()), digits(times[0].median() / own.median()));
    }
    Ok(())
}
