//! Starts a new host at every distance from a snapshot, beside a copy of a `SQLite` file.
//!
//! The producer has its default settings, and publishes changes of 1 % until it takes the next snapshot.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use hollowcast::Dataset;
use hollowcast::internal::prelude::*;
use hollowcast::state::{IndexDefinition, IndexValue};
use hollowcast_measure::dataset::{CHANGED, consumer_builder};
use hollowcast_measure::generator::Movie;
use hollowcast_measure::report::{Samples, digits};
use rusqlite::types::Value as Cell;
use rusqlite::{Connection, OpenFlags, params_from_iter};
use serde_json::{Map, Value};

use super::download::Download;
use super::{Own, Site, time};
use crate::command_line::{CommandLine, TYPE};
use crate::cost::{own_cpu_time, wait_until_idle};
use crate::form::Form;
use crate::pages;
use crate::source::{Source, write_lines};
use crate::table::{header, line};

const INDEX: &str = "index";
/// The names of the stores, in the order of [`Own::stores`].
const STORES: [&str; 2] = ["from S3", "from a folder"];

pub(super) struct Cycles<'s> {
    pub(super) site: &'s Site,
    /// The number of starts right after the snapshot.
    pub(super) rounds: u32,
    /// The number of starts at each other distance. Plain rows get one, because their cycle is longer.
    pub(super) repeats: u32,
    /// The rows of each form.
    pub(super) rows: [String; 2],
}

/// A dataset with a hash index on a text field, and a `SQLite` file with the records of its first version.
struct Subject<'d> {
    name: &'d str,
    type_name: &'d str,
    field: &'d str,
    records: usize,
    /// The file, plain and compressed. It has the name of the dataset, and so has its table.
    sqlite: &'d [Download; 2],
    /// A value of the field in the first version.
    first_value: String,
}

impl Cycles<'_> {
    /// Continues the datasets of `own`, which have only their first version.
    pub(super) fn follow_movies(&mut self, own: [Own; 2], sqlite: &[Download; 2]) -> Result<()> {
        let (site, first_value) = (self.site, Movie::new(0, 0).title);
        let records = site.records as usize;
        let subject =
            Subject { name: "movies", type_name: "Movie", field: "title", records, sqlite, first_value };
        for Own { form, mut setup, stores, .. } in own {
            self.follow(&subject, form, &stores.map(|(dataset, _)| dataset), || {
                let change = setup.live.change(CHANGED);
                let snapshot = site.runtime.block_on(setup.incremental(&change))?.bytes.snapshot;
                let (id, version) = *change.upserts.last().context("no movie has changed")?;
                Ok(snapshot.is_none().then(|| Movie::new(id, version).title))
            })?;
            site.runtime.block_on(setup.producer.stop());
        }
        Ok(())
    }

    pub(super) fn follow_real(&mut self, program: &Path, source: &Source) -> Result<()> {
        let (bucket, folder, name) = (&self.site.bucket, tempfile::tempdir()?, source.name.as_str());
        let (lines, database) = (folder.path().join("first.jsonl"), [folder.path().join(name)]);
        write_lines(&lines, &source.first)?;
        write_database(&database[0], source)?;
        let store = |is_compressed| {
            Download::store(
                &bucket.folder,
                format!("{name}-sqlite-{is_compressed}"),
                &database,
                is_compressed,
            )
        };
        let subject = Subject {
            name,
            type_name: TYPE,
            field: &source.field,
            records: source.first.len(),
            sqlite: &[store(false)?, store(true)?],
            first_value: source.last_value(&source.first)?,
        };
        for form in Form::ALL {
            let dataset = format!("{name}-{}", form.word());
            let mut producer = CommandLine::new(program, &folder.path().join(&dataset));
            (producer.dataset, producer.store_options) = bucket.location(&dataset);
            producer.publish_source(&lines, source, form)?;
            let mut changes = source.changes.iter();
            self.follow(&subject, form, &bucket.stores(&dataset)?, || {
                let change = changes.next().context("the producer takes no snapshot")?;
                let snapshot = producer.publish_changes(change)?.snapshot;
                snapshot.is_none().then(|| source.last_value(change)).transpose()
            })?;
        }
        Ok(())
    }

    pub(super) fn table(&self) -> String {
        let names =
            ["SQLite, ms", "after a snapshot, ms", "average, ms", "worst, ms", "versions per snapshot"];
        header(&names) + &self.rows.concat()
    }

    /// Measures each version. `publish` makes the next one, and returns a new value of the indexed field. It returns
    /// `None` if that version has a snapshot, which ends the cycle.
    fn follow(
        &mut self,
        subject: &Subject<'_>,
        form: Form,
        stores: &[Dataset; 2],
        mut publish: impl FnMut() -> Result<Option<String>>,
    ) -> Result<()> {
        let (mut medians, mut sqlite) = (<[Vec<f64>; 2]>::default(), <[Samples; 3]>::default());
        let (mut next, mut version) = (Some(subject.first_value.clone()), 0);
        while let Some(value) = next {
            version += 1;
            let starts = match form {
                _ if version == 1 => self.rounds,
                Form::Packed => self.repeats,
                Form::Plain => 1,
            };
            let mut samples = <[Samples; 2]>::default();
            for start in 0..starts {
                for (dataset, samples) in stores.iter().zip(&mut samples) {
                    self.start(subject, form, dataset, version, &value, samples)?;
                }
                // SQLite does the same work at every distance, so it needs fewer turns.
                if version == 1 || start == 0 && version % 3 == 0 {
                    self.start_sqlite(subject, &mut sqlite)?;
                }
            }
            let [remote, local] = samples.each_ref().map(Samples::median);
            eprintln!("{}{}, version {version}: {remote:.0} ms, {local:.0} ms", subject.name, form.suffix());
            medians[0].push(remote);
            medians[1].push(local);
            next = publish()?;
        }
        let [download, zstd, copy] = sqlite.each_ref().map(Samples::median);
        for (store, rival) in [(1, copy), (0, download.min(zstd))] {
            let label = format!("{}, {}{}", subject.name, STORES[store], form.suffix());
            self.rows[form as usize] += &row(&label, rival, &medians[store]);
        }
        Ok(())
    }

    /// Starts a consumer as `serve` does. The time includes a first search for `value`.
    fn start(
        &self,
        subject: &Subject<'_>,
        form: Form,
        dataset: &Dataset,
        version: u64,
        value: &str,
        samples: &mut Samples,
    ) -> Result<()> {
        let (host, index) =
            (tempfile::tempdir()?, IndexDefinition::hash(INDEX, subject.type_name, [subject.field]));
        let builder = consumer_builder(dataset, &host.path().join("state"));
        let builder = builder.packed(form.is_packed()).unpacks_lookups().index(index);
        pages::warm(subject.records);
        let consumer = time(samples, || {
            let consumer = self.site.runtime.block_on(builder.start())?;
            let state = consumer.state();
            let found = state.index(INDEX).context("there is no index")?.get(&[IndexValue::Text(value)])?;
            ensure!(
                found.is_some() && state.version().0 == version,
                "version {version} with {value:?} is missing"
            );
            Ok(consumer)
        })?;
        // This cancels its background work.
        drop(consumer);
        wait_until_idle(own_cpu_time, || Ok(false))
    }

    /// Fetches the file as both downloads and as a copy. Each time includes the same first search.
    fn start_sqlite(&self, subject: &Subject<'_>, ways: &mut [Samples; 3]) -> Result<()> {
        let Subject { name, field, sqlite, first_value, .. } = subject;
        for (way, samples) in ways.iter_mut().enumerate() {
            let host = tempfile::tempdir()?;
            pages::warm(subject.records);
            time(samples, || {
                self.site.fetch(sqlite, way, host.path())?;
                let reader =
                    Connection::open_with_flags(host.path().join(name), OpenFlags::SQLITE_OPEN_READ_ONLY)?;
                let query = format!(r#"SELECT 1 FROM "{name}" WHERE "{field}" = ?"#);
                anyhow::Ok(reader.query_row(&query, [first_value], |_| Ok(()))?)
            })?;
        }
        Ok(())
    }
}

/// Summarises the milliseconds of the `starts` at each distance from the snapshot.
fn row(label: &str, sqlite: f64, starts: &[f64]) -> String {
    let average = starts.iter().sum::<f64>() / starts.len() as f64;
    let worst = starts.iter().copied().fold(0.0, f64::max);
    let cells = [starts[0], average, worst].map(|start| {
        let cell = format!("{} ({} ×)", digits(start), digits(start / sqlite));
        if start > sqlite { format!("**{cell}**") } else { cell }
    });
    line(label, [digits(sqlite)].into_iter().chain(cells).chain([starts.len().to_string()]).collect())
}

/// Writes a table with a column for each member of the first record. Lists and objects are stored as JSON.
fn write_database(file: &Path, source: &Source) -> Result<()> {
    let records = source.first.iter().flat_map(|entry| &entry.json).map(|json| serde_json::from_str(json));
    let records = records.collect::<Result<Vec<Map<String, Value>>, _>>()?;
    let (first, Source { name, key, field, .. }) = (records.first().context("there are no records")?, source);
    let column = |(column, value): (&String, &Value)| match column == key {
        true if value.is_i64() => format!(r#""{column}" INTEGER PRIMARY KEY"#),
        true => format!(r#""{column}" TEXT PRIMARY KEY"#),
        false => format!(r#""{column}""#),
    };
    let (writer, columns) =
        (Connection::open(file)?, first.iter().map(column).collect::<Vec<_>>().join(", "));
    writer
        .execute_batch(&format!(r#"PRAGMA journal_mode = OFF; BEGIN; CREATE TABLE "{name}" ({columns})"#))?;
    let places = vec!["?"; first.len()].join(", ");
    let mut insert = writer.prepare(&format!(r#"INSERT INTO "{name}" VALUES ({places})"#))?;
    for record in &records {
        insert.execute(params_from_iter(first.keys().map(|column| cell(record.get(column)))))?;
    }
    Ok(writer.execute_batch(&format!(r#"CREATE INDEX by_field ON "{name}" ("{field}"); COMMIT; VACUUM"#))?)
}

fn cell(value: Option<&Value>) -> Cell {
    match value {
        None | Some(Value::Null) => Cell::Null,
        Some(Value::String(text)) => Cell::Text(text.clone()),
        Some(Value::Number(number)) => number.as_i64().map_or_else(|| number.as_f64().into(), Cell::Integer),
        Some(other) => Cell::Text(other.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_has_the_first_the_average_and_the_worst_start() {
        let row =
            row("movies", 100.0, &[80.0, 400.0, 120.0]).split_whitespace().collect::<Vec<_>>().join(" ");
        assert_eq!(row, "| movies | 100 | 80.0 (0.80 ×) | **200 (2.00 ×)** | **400 (4.00 ×)** | 3 |");
    }
}
