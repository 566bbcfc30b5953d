//! Records as JSON, with versions that each change 1 % of them, for the parts that run a program `hollowcast`.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{BufWriter, Write};
use std::path::{Path, PathBuf};
use std::str::FromStr;

use anyhow::{Context, Result};
use hollowcast_measure::dataset::CHANGED;
use hollowcast_measure::generator::{Live, Movie, Rating, Stream};
use rayon::prelude::*;
use serde_json::Value;

/// These columns get the types of the movies' schema.
const MOVIE_COLUMNS: &[&str] = &[
    "id=UInt32",
    "year=UInt16",
    "ratings[].userId=UInt32",
    "ratings[].score=Float32",
    "ratings[].timestamp=UInt64",
];

/// A file of real records. Its folder names it.
#[derive(Clone)]
pub(crate) struct RealData {
    pub(crate) file: PathBuf,
    pub(crate) key: String,
    /// A text field, which gets a hash index or changes in each version.
    pub(crate) field: Option<String>,
}

impl RealData {
    pub(crate) fn name(&self) -> String {
        self.file.parent().and_then(Path::file_name).unwrap_or_default().display().to_string()
    }
}

impl FromStr for RealData {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (file, key, field) = match text.split('=').collect::<Vec<_>>()[..] {
            [file, key] => (file, key, None),
            [file, key, field] => (file, key, Some(field.to_owned())),
            _ => return Err("expected FILE=KEY or FILE=KEY=FIELD, such as data/airports/1.csv=icao=name"),
        };
        if key.contains(',') {
            return Err("the key must be a single field");
        }
        Ok(Self { file: file.into(), key: key.to_owned(), field })
    }
}

/// A record and its key. A removed record has no JSON.
pub(crate) struct Entry {
    pub(crate) key: String,
    pub(crate) json: Option<String>,
}

pub(crate) struct Source {
    pub(crate) name: String,
    pub(crate) key: String,
    /// The text field that the changes affect.
    pub(crate) field: String,
    /// The values of `--column`.
    pub(crate) columns: &'static [&'static str],
    pub(crate) first: Vec<Entry>,
    /// The changes of each later version. Each ends with a record that is not removed.
    pub(crate) changes: Vec<Vec<Entry>>,
}

impl Source {
    pub(crate) fn movies(records: u32, changes: usize) -> Self {
        let entry =
            |(id, version)| Entry { key: format!("{id}"), json: Some(json(&Movie::new(id, version))) };
        let mut live = Live::new(records);
        let change = |_| {
            let change = live.change(CHANGED);
            let removed = change.removed.iter().map(|id| Entry { key: id.to_string(), json: None });
            removed.chain(change.upserts.iter().copied().map(entry)).collect()
        };
        Self {
            name: "movies".to_owned(),
            key: "id".to_owned(),
            field: "title".to_owned(),
            columns: MOVIE_COLUMNS,
            first: (0..records).into_par_iter().map(|id| entry((id, 0))).collect(),
            changes: (0..changes).map(change).collect(),
        }
    }

    /// Reads up to `limit` records from a JSON array. A change appends its number to the field of random records.
    pub(crate) fn real(data: &RealData, limit: u32, changes: usize) -> Result<Self> {
        let file = data.file.display();
        let field =
            data.field.as_ref().with_context(|| format!("{file} needs a text field: FILE=KEY=FIELD"))?;
        let bytes = fs::read(&data.file).with_context(|| format!("cannot read {file}"))?;
        let mut records: Vec<Value> =
            serde_json::from_slice(&bytes).with_context(|| format!("{file} is not a JSON array"))?;
        records.truncate(limit as usize);
        let entry =
            |record: &Value| Entry { key: text_of(&record[&data.key]), json: Some(record.to_string()) };
        let (mut random, count) = (Stream::new(19), (CHANGED * records.len() as f64).ceil() as usize);
        let change = |number| {
            let mut positions = BTreeSet::new();
            while positions.len() < count {
                positions.insert(random.below(records.len() as u64) as usize);
            }
            let changed = |at: usize| {
                let mut record = records[at].clone();
                record[field] = format!("{} {number}", text_of(&record[field])).into();
                entry(&record)
            };
            positions.into_iter().map(changed).collect()
        };
        Ok(Self {
            name: data.name(),
            key: data.key.clone(),
            field: field.clone(),
            columns: &[],
            changes: (1..=changes).map(change).collect(),
            first: records.iter().map(entry).collect(),
        })
    }

    /// Returns the value of the changing field in the last of `entries`.
    pub(crate) fn last_value(&self, entries: &[Entry]) -> Result<String> {
        let json = entries.last().and_then(|entry| entry.json.as_ref()).context("no record is left")?;
        Ok(text_of(&serde_json::from_str::<Value>(json)?[&self.field]))
    }
}

/// Writes the records of `entries` as JSON lines.
pub(crate) fn write_lines<'e>(file: &Path, entries: impl IntoIterator<Item = &'e Entry>) -> Result<()> {
    let mut out = BufWriter::new(File::create(file)?);
    for json in entries.into_iter().flat_map(|entry| &entry.json) {
        writeln!(out, "{json}")?;
    }
    // Otherwise the system would write the file during a measurement.
    Ok(out.into_inner()?.sync_data()?)
}

/// Returns a string without its quotes, and any other value as JSON.
pub(crate) fn text_of(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// The texts of a movie need no escapes.
fn json(Movie { id, title, year, genres, ratings }: &Movie) -> String {
    let ratings = ratings.map(|Rating { user_id, score, timestamp }| {
        format!(r#"{{"userId":{user_id},"score":{score:.1},"timestamp":{timestamp}}}"#)
    });
    let (genres, ratings) = (genres.join(r#"",""#), ratings.join(","));
    format!(r#"{{"id":{id},"title":"{title}","year":{year},"genres":["{genres}"],"ratings":[{ratings}]}}"#)
}
