//! An application that changes two tables at random.

use std::fmt::Write as _;

use anyhow::Result;
use hollowcast_postgres_trials::Session;
use serde_json::{Map, Value};

/// Keys are below this number, so that deleted ones are used again.
const KEYS: u32 = 120;

/// Debezium sends all values of `product`, but not the unchanged large ones of `article`.
const TABLES: &str = "
CREATE TABLE product (id int PRIMARY KEY, name text, price numeric(9,2), stock int DEFAULT 5, at timestamp, body text);
CREATE TABLE article (id int PRIMARY KEY, name text, price numeric(9,2), stock int DEFAULT 5, at timestamp, body text);
ALTER TABLE product REPLICA IDENTITY FULL, ALTER body SET STORAGE EXTERNAL;
ALTER TABLE article ALTER body SET STORAGE EXTERNAL";

pub(crate) struct Shop {
    pub(crate) session: Session,
    pub(crate) random: fastrand::Rng,
    /// The columns that migrations have added to both tables.
    added: Vec<String>,
}

impl Shop {
    pub(crate) fn create(mut session: Session, seed: u64) -> Result<Self> {
        session.run(TABLES)?;
        Ok(Self { session, random: fastrand::Rng::with_seed(seed), added: Vec::new() })
    }

    /// Runs a statement on both tables, which it calls `TABLE_NAME`.
    pub(crate) fn on_both(&mut self, sql: &str) -> Result<()> {
        ["product", "article"]
            .iter()
            .try_for_each(|table| self.session.run(&sql.replace("TABLE_NAME", table)).map(drop))
    }

    pub(crate) fn add_column(&mut self) -> Result<()> {
        let name = format!("extra{}", self.added.len());
        self.on_both(&format!("ALTER TABLE TABLE_NAME ADD {name} text"))?;
        self.added.push(name);
        Ok(())
    }

    /// Commits transactions of up to four statements.
    pub(crate) fn work(&mut self, transactions: usize) -> Result<()> {
        (0..transactions).try_for_each(|_| {
            let statements: Vec<_> = (0..self.random.usize(1..5)).map(|_| self.statement()).collect();
            self.on_both(&statements.join(";"))
        })
    }

    fn statement(&mut self) -> String {
        let random = &mut self.random;
        let (id, other) = (random.u32(1..KEYS), random.u32(1..KEYS));
        let (price, stock) = (
            format!("{}.{:02}", random.i32(-99..9999), random.u32(..100)),
            ["NULL", "DEFAULT", "7"][random.usize(..3)],
        );
        let body = format!("repeat('{} ', {})", random.u32(1000..), [1, 700][random.usize(..2)]);
        match random.u32(..10) {
            0..3 => format!(
                "INSERT INTO TABLE_NAME (id, name, price, stock, at, body) VALUES ({id}, 'näme \"{other}\"', {price}, {stock}, \
                 timestamp '2026-01-01' + interval '{} microseconds', {body}) ON CONFLICT DO NOTHING",
                random.u64(..1 << 45)
            ),
            3..6 => {
                let mut sql = format!("UPDATE TABLE_NAME SET price = {price}, stock = {stock}");
                self.added
                    .iter()
                    .for_each(|name| write!(sql, ", {name} = 'x{other}'").expect("a string grows"));
                format!("{sql} WHERE id = {id}")
            }
            6 => format!("UPDATE TABLE_NAME SET body = {body} WHERE id = {id}"),
            7 => format!("DELETE FROM TABLE_NAME WHERE id = {id}"),
            _ => format!(
                "UPDATE TABLE_NAME SET id = {other} WHERE id = {id} AND NOT EXISTS (SELECT FROM TABLE_NAME WHERE id = {other})"
            ),
        }
    }

    /// Returns the rows as PostgreSQL prints them, by key and without their nulls.
    pub(crate) fn rows(&mut self, table: &str) -> Result<Vec<Value>> {
        let rows = self
            .session
            .column(&format!("SELECT json_strip_nulls(to_json(it)) FROM {table} it ORDER BY id"))?;
        rows.iter().map(|row| Ok(comparable(serde_json::from_str(row)?))).collect()
    }
}

/// Removes the differences in spelling: the zeros at the end of a time, and the quotes around a long decimal.
pub(crate) fn comparable(mut row: Map<String, Value>) -> Value {
    if let Some(Value::String(at)) = row.get_mut("at").filter(|at| at.to_string().contains('.')) {
        at.truncate(at.trim_end_matches('0').len());
    }
    if let Some(price) = row.get_mut("price") {
        *price =
            price.to_string().trim_matches('"').parse::<f64>().map_or_else(|_| price.clone(), Value::from);
    }
    row.into()
}
