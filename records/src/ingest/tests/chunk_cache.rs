//! Compressed files give the same from the cache as plain ones.

use std::io::Write;
use std::os::unix::fs::FileExt;
use std::sync::atomic::{AtomicU64, Ordering};

use super::*;
use crate::ingest::ChunkCache;

const FORMATS: [Format; 3] = [Format::Csv, Format::JsonLines, Format::Json];

/// Returns 300 records, of which the last has the value `last`.
fn text(format: Format, last: &str) -> String {
    let rows = (0..300).map(|id| match (format, if id == 299 { last } else { "1" }) {
        (Format::Csv, value) => format!("{id},\"two\nlines of text\",{value}"),
        (_, value) => format!(r#"{{"id":{id},"text":"é","v":{value}}}"#),
    });
    let rows: Vec<_> = rows.collect();
    match format {
        Format::Csv => format!("id,text,v\n{}", rows.join("\r\n")),
        Format::Json => format!("[{}]", rows.join(",\n\n ")),
        _ => rows.join("\n"),
    }
}

fn gzip(text: &str) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::default());
    encoder.write_all(text.as_bytes()).unwrap();
    encoder.finish().unwrap()
}

fn schema_of(source: &Source) -> Schema {
    inferred(&observe(std::slice::from_ref(source), &|_| {}).unwrap(), &["id"], None).schema
}

#[test]
fn records_and_errors_are_the_same_with_a_cache_and_with_a_full_one() {
    for (limit, fits) in [(1 << 20, true), (5000, false)] {
        let cache = ChunkCache::with_limit(limit).unwrap();
        for (format, last) in FORMATS.into_iter().flat_map(|format| [(format, "2"), (format, "2.5")]) {
            let (integers, text) = (schema_of(&source_of(format, text(format, "1"))), text(format, last));
            let (plain, compressed) =
                (source_of(format, &text), source_of(format, gzip(&text)).in_chunks_of(200));
            cache.attach(&compressed);
            assert_eq!(schema_of(&compressed), schema_of(&plain));
            assert_eq!(compressed.cached.get().unwrap().entries.get().is_some(), fits);
            let [expected, found] = [plain, compressed]
                .map(|source| encoded(source, &integers).map_err(|error| error.to_string()));
            assert_eq!(expected.is_ok(), last == "2");
            assert_eq!(found, expected);
        }
    }
}

#[test]
fn a_cached_file_is_decompressed_once_and_must_not_change() {
    let (file, bytes) = (tempfile::NamedTempFile::new().unwrap(), gzip(&text(Format::JsonLines, "1")));
    std::fs::write(&file, &bytes).unwrap();
    let modified = file.as_file().metadata().unwrap().modified().unwrap();
    let sources = [Source::open(file.path(), None).unwrap().in_chunks_of(200)];
    ChunkCache::with_limit(1 << 20).unwrap().attach(&sources[0]);
    let schema = schema_of(&sources[0]);
    let (progress, records) = (AtomicU64::new(0), AtomicU64::new(0));
    let second_pass = || {
        let advance = |bytes| _ = progress.fetch_add(bytes, Ordering::Relaxed);
        encode(&sources, &schema, schema.find_type("T").unwrap(), Order::Any, &advance, |_| {
            records.fetch_add(1, Ordering::Relaxed);
            Ok(())
        })
    };
    file.as_file().write_all_at(&vec![0; bytes.len()], 0).unwrap();
    file.as_file().set_modified(modified).unwrap();
    second_pass().unwrap();
    assert_eq!([&progress, &records].map(|count| count.load(Ordering::Relaxed)), [bytes.len() as u64, 300]);

    file.as_file().set_len(1).unwrap();
    assert!(matches!(second_pass(), Err(InputError::Changed { .. })));
}
