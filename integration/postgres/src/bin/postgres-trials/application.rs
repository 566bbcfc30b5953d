//! The tables of a shop, and an application that writes to them.

use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::thread::JoinHandle;
use std::time::Duration;

use anyhow::{Context, Result};
use hollowcast_postgres_trials::{Session, Site};

use crate::random::Random;

/// Notes are stored out of line. The offers are many, so that a producer can be caught in their copy.
pub(crate) const SHOP: &str = "
    CREATE TYPE grade AS ENUM ('plain', 'fine');
    CREATE TABLE items (id int PRIMARY KEY, amount int, grade grade, note text, sizes int[], label varchar(20));
    ALTER TABLE items ALTER note SET STORAGE EXTERNAL;
    INSERT INTO items SELECT id, id, 'plain', repeat(md5(id::text), 100), ARRAY[id], id FROM generate_series(0, 299, 3) id;
    CREATE TABLE sales (id int PRIMARY KEY, amount int, region text) PARTITION BY RANGE (id);
    CREATE TABLE sales0 PARTITION OF sales FOR VALUES FROM (0) TO (100);
    CREATE TABLE sales1 PARTITION OF sales FOR VALUES FROM (100) TO (200);
    CREATE TABLE sales2 PARTITION OF sales FOR VALUES FROM (200) TO (300);
    CREATE TABLE archive PARTITION OF sales FOR VALUES FROM (300) TO (400);
    INSERT INTO sales SELECT id, id, 'north' FROM generate_series(0, 399, 2) id;
    CREATE TABLE offers (id int PRIMARY KEY, amount int);
    INSERT INTO offers SELECT id, id FROM generate_series(0, 2999) id;
    CREATE PUBLICATION shop FOR TABLE items, sales, offers WHERE (id % 3 <> 0) WITH (publish_via_partition_root)";
pub(crate) const TABLES: [&str; 3] = ["items", "sales", "offers"];
const PAUSE: Duration = Duration::from_millis(50);

/// A session that does something again and again, on a thread of its own. It ends at the first error.
pub(crate) struct Worker {
    running: Sender<()>,
    thread: JoinHandle<Result<u64>>,
}

impl Worker {
    pub(crate) fn start(
        mut session: Session,
        mut work: impl FnMut(&mut Session) -> Result<()> + Send + 'static,
    ) -> Self {
        let (running, stopped) = channel();
        let thread = std::thread::spawn(move || {
            let mut rounds = 0;
            while stopped.recv_timeout(PAUSE) == Err(RecvTimeoutError::Timeout) {
                work(&mut session)?;
                rounds += 1;
            }
            Ok(rounds)
        });
        Self { running, thread }
    }

    /// Returns how often the work was done.
    pub(crate) fn stop(self) -> Result<u64> {
        drop(self.running);
        self.thread.join().expect("a worker does not panic")
    }
}

/// One writer for each table. Each transaction is a single statement, so the application has no deadlocks of its own.
#[derive(Default)]
pub(crate) struct Application {
    writers: Vec<Worker>,
    pub(crate) statements: u64,
}

impl Application {
    pub(crate) fn start(&mut self, site: &Site, random: &mut Random) -> Result<()> {
        for table in TABLES {
            let mut random = Random(random.below(1 << 31));
            let write = move |session: &mut Session| session.run(&statement(table, &mut random)).map(drop);
            self.writers.push(Worker::start(site.session()?, write));
        }
        Ok(())
    }

    /// Fails if a statement has failed.
    pub(crate) fn stop(&mut self) -> Result<()> {
        for writer in self.writers.drain(..) {
            self.statements += writer.stop().context("a statement of the application has failed")?;
        }
        Ok(())
    }
}

/// No statement touches the partition `archive`.
fn statement(table: &str, random: &mut Random) -> String {
    let (id, other) = (random.below(300), random.below(300));
    match random.below(5) {
        0 => format!("DELETE FROM {table} WHERE id = {id}"),
        1 => format!("INSERT INTO {table} (id, amount) VALUES ({id}, {other}) ON CONFLICT DO NOTHING"),
        // A row with a new key may change its partition, and may enter or leave the row filter.
        2 => format!(
            "UPDATE {table} SET id = {other} WHERE id = {id} AND NOT EXISTS (SELECT FROM {table} WHERE id = {other})"
        ),
        _ => format!("UPDATE {table} SET amount = amount + 1 WHERE id BETWEEN {id} AND least({id} + 3, 299)"),
    }
}
