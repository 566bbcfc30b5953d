//! The products of the shop as a CSV file, and its publication.

use std::collections::BTreeMap;

use fastrand::Rng;
use hollowcast::producer::{CycleOptions, Memory, ProducerBuilder, TakeoverPolicy};
use hollowcast::rollout::Staging;
use hollowcast::{Result, Version};
use hollowcast_records::ingest::Source;
use hollowcast_records::publication::{Checks, Input, InputOptions, Publisher, Typed};

/// The products have the ids from 1 to this one.
pub(crate) const PRODUCTS: u32 = 120;

/// The cells of a product by the names of their columns.
pub(crate) type Row = BTreeMap<&'static str, String>;

pub(crate) struct Catalogue {
    pub(crate) columns: Vec<&'static str>,
    pub(crate) rows: Vec<Row>,
    /// Publishes with `--allow-empty --allow-shrink --allow-missing --widen`.
    pub(crate) is_forced: bool,
    random: Rng,
}

impl Catalogue {
    pub(crate) fn new(mut random: Rng) -> Self {
        let mut rows: Vec<Row> = (1..=PRODUCTS).map(|id| product(id, &mut random)).collect();
        random.shuffle(&mut rows);
        Self { columns: rows[0].keys().copied().collect(), rows, is_forced: false, random }
    }

    /// Replaces the cells of a column in a random share of the rows.
    pub(crate) fn set(&mut self, percent: usize, column: &'static str, cell: impl Fn(&Row) -> String) {
        self.random.shuffle(&mut self.rows);
        let count = self.rows.len() * percent / 100;
        for row in &mut self.rows[..count] {
            row.insert(column, cell(row));
        }
    }

    /// Makes a harmless change.
    pub(crate) fn change_prices(&mut self) {
        let price = self.random.u32(1000..5000);
        self.set(5, "price", |_| price.to_string());
    }

    /// Takes the steps of `hollowcast publish URL products.csv --type Product --key id`.
    pub(crate) async fn publish(&self, producer: ProducerBuilder, staging: Staging) -> Result<Version> {
        let options = InputOptions {
            type_name: Some("Product".to_owned()),
            keys: vec![Typed { type_name: None, value: vec!["id".to_owned()] }],
            allow_missing_fields: Vec::from_iter(self.is_forced.then(|| "*".to_owned())),
            widen: self.is_forced,
            ..InputOptions::default()
        };
        let file = Source::spooled("products.csv", &mut self.csv().as_bytes(), None)?;
        let input = Input { sources: vec![Typed { type_name: None, value: file }], deletes: Vec::new() };
        let publisher = Publisher::new(options)
            .checks(Checks { allow_shrink: self.is_forced, ..Checks::default() })
            .takeover(TakeoverPolicy::TakeOver);
        let draft = Box::pin(publisher.draft(producer.memory(Memory::Heap), |_| Ok(input))).await?;
        let options = CycleOptions { staging, allow_empty: self.is_forced, ..CycleOptions::default() };
        Ok(Box::pin(draft.publish(options)).await?.outcome.version())
    }

    fn csv(&self) -> String {
        let rows = self.rows.iter().map(|row| self.columns.iter().map(|column| &*row[column]).collect());
        std::iter::once(self.columns.clone()).chain(rows).map(|cells| cells.join(",") + "\n").collect()
    }
}

fn product(id: u32, random: &mut Rng) -> Row {
    Row::from([
        ("id", id.to_string()),
        ("name", format!("Café no. {id}")),
        ("price", random.u32(1000..5000).to_string()),
        ("currency", "EUR".to_owned()),
        ("pack", random.u32(1..=12).to_string()),
        ("shelf", random.u32(0..8).to_string()),
        ("size", format!("{}x{}", random.u32(5..50), random.u32(5..50))),
        ("stock", random.u32(0..50).to_string()),
        ("successor", if id.is_multiple_of(10) { id - 1 } else { 0 }.to_string()),
        ("tariff", "HS-0901".to_owned()),
        ("lifetime", "86400".to_owned()),
    ])
}
