//! The options of a publication, and the paths of partitions.

use std::fs;
use std::path::{Component, Path};

use anyhow::{Result, bail, ensure};
use hollowcast::internal::producer::Remembered;
use hollowcast_records::ingest::Source;
use hollowcast_records::internal::FileSearch;
use hollowcast_records::publication::{Input, InputOptions, Publisher, Rules, Typed};

use super::files::convert;
use crate::sample::TYPE;

const TABLE: &str = "id,sku,price,at,empty\n1,A,4.50,2026-03-04T05:06:07Z,\n2,NA,7,,\n";
const OBJECTS: &str = r#"{"id":3,"sku":"C","tags":["a"],"size":{"w":1.5},"stock":{"ulm":[{"count":5}]}}"#;

/// Reads an option from each line, such as `require price>0`, and fits all of them to a table and a file of JSON.
pub(super) fn options(input: &[u8]) -> Result<()> {
    let (mut options, mut rules) = (plain_options(), Rules::default());
    for (name, value) in str::from_utf8(input)?.lines().filter_map(|line| line.split_once(' ')).take(8) {
        match name {
            "require" => rules.require.push(value.parse()?),
            "max-removed" => rules.max_removed.push(value.parse()?),
            "max-field-change" => rules.max_field_change.push(value.parse()?),
            "unique" => rules.unique.push(value.parse()?),
            "no-overlap" => rules.no_overlap.push(value.parse()?),
            "column" => options.columns.push(value.parse().map_err(anyhow::Error::msg)?),
            "null" => options.nulls.push(value.to_owned()),
            _ => bail!("no such option"),
        }
    }
    let nulls = options.nulls.clone();
    prepare(Publisher::new(options).rules(rules), || {
        let open = |(name, text): (&str, &str)| {
            let value = Source::spooled(name, &mut text.as_bytes(), None)?.with_nulls(&nulls);
            Ok(Typed { type_name: None, value })
        };
        [("a.csv", TABLE), ("b.jsonl", OBJECTS)].into_iter().map(open).collect()
    })
}

/// Takes the first line for a pattern, and each other one for a folder with a file. All are within a temporary folder.
pub(super) fn partitions(input: &[u8]) -> Result<()> {
    let (root, lines) = (tempfile::tempdir()?, str::from_utf8(input)?.lines().take(5));
    let mut paths = Vec::new();
    for line in lines {
        let is_inside = Path::new(line).components().all(|part| matches!(part, Component::Normal(_)));
        ensure!(is_inside && line.matches('/').count() < 8, "the path leaves the folder, or is too deep");
        paths.push(root.path().join(line));
    }
    let [pattern, folders @ ..] = &paths[..] else { bail!("no pattern") };
    for (id, folder) in folders.iter().enumerate() {
        fs::create_dir_all(folder)?;
        fs::write(folder.join("a.csv"), format!("id\n{id}\n"))?;
    }
    let read = |paths: &[std::path::PathBuf]| {
        let paths = paths.iter().map(|path| Typed { type_name: None, value: path.clone() });
        let listing = FileSearch::new(paths, None, "dataset".as_ref(), &[])?.list()?;
        let options = InputOptions {
            columns: vec!["id=Int64".parse().map_err(anyhow::Error::msg)?],
            nulls: vec!["NA".to_owned()],
            ..plain_options()
        };
        prepare(Publisher::new(options), || Ok(listing.open(None)?))
    };
    // A shell passes the folders themselves.
    let _ = read(folders);
    read(std::slice::from_ref(pattern))
}

fn plain_options() -> InputOptions {
    let keys = vec![Typed { type_name: None, value: vec!["id".to_owned()] }];
    InputOptions { type_name: Some(TYPE.to_owned()), keys, allow_missing: true, ..InputOptions::default() }
}

/// Finds the schema of the files, and converts them to records.
fn prepare(publisher: Publisher, open: impl Fn() -> Result<Vec<Typed<Source>>> + Send) -> Result<()> {
    hollowcast::internal::workers::on_one_thread(move || {
        let input = Input { sources: open()?, deletes: Vec::new() };
        let records = publisher.prepare_next(input, None, &Remembered::default())?;
        let sources: Vec<_> = open()?.into_iter().map(|source| source.value).collect();
        convert(&sources, records.schema())
    })
}
