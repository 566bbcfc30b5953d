//! Refuses a workbook that would need too much memory, before calamine reads it.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};

use super::{damaged, refused, unreadable};
use crate::ingest::source::Meter;
use crate::ingest::{InputError, Source};

/// The largest size of all XML of a workbook, and of a sheet as CSV.
pub(super) const MAX_SHEET_BYTES: u64 = 1 << 30;

/// The largest size of the parts that stay in memory: the texts that the sheets share, the styles, and the lists of parts.
const MAX_SHARED_BYTES: u64 = 128 << 20;

/// The longest text between two tags.
const MAX_TEXT_BYTES: u64 = 16 << 20;

/// The ends of the names of the parts that stay in memory.
const SHARED: [&str; 4] = ["sharedstrings.xml", "styles.xml", "workbook.xml", ".rels"];

/// Unpacks the XML of a workbook, because the sizes that an archive states may be wrong.
pub(super) fn check(source: &Source, file: &File, meter: &Meter<'_>) -> Result<(), InputError> {
    let mut archive = zip::ZipArchive::new(BufReader::new(file)).map_err(|error| damaged(source, error))?;
    let (mut all, mut shared) = (0u64, 0u64);
    for index in 0..archive.len() {
        let part = archive.by_index(index).map_err(|error| damaged(source, error))?;
        let (name, size) = (part.name().to_lowercase(), part.size());
        let is_shared = SHARED.iter().any(|end| name.ends_with(end));
        if !is_shared && !name.contains("sheets") {
            continue;
        }
        all = all.saturating_add(size);
        shared = shared.saturating_add(if is_shared { size } else { 0 });
        if shared > MAX_SHARED_BYTES {
            return Err(exceeded(source, "its texts and styles", MAX_SHARED_BYTES));
        }
        if all > MAX_SHEET_BYTES {
            return Err(exceeded(source, "its sheets", MAX_SHEET_BYTES));
        }
        let found = scan(part.take(size + 1), meter).map_err(|error| unreadable(source, meter, error))?;
        if found.longest_text > MAX_TEXT_BYTES {
            return Err(exceeded(source, "the characters of a cell", MAX_TEXT_BYTES));
        }
        // calamine reserves memory for the stated number of texts, of which each has two tags or an empty one.
        if found.bytes > size || found.stated_texts > size / "<si/>".len() as u64 {
            return Err(damaged(source, "a part states a wrong size"));
        }
    }
    Ok(())
}

pub(super) fn exceeded(source: &Source, what: &str, limit: u64) -> InputError {
    refused(source, format!("{what} exceed the limit of {} MiB; save the sheet as CSV", limit >> 20))
}

#[derive(Default)]
struct Scan {
    bytes: u64,
    longest_text: u64,
    stated_texts: u64,
}

fn scan(part: impl Read, meter: &Meter<'_>) -> io::Result<Scan> {
    let (mut part, mut found, mut piece) = (BufReader::new(part), Scan::default(), Vec::new());
    while found.longest_text <= MAX_TEXT_BYTES {
        piece.clear();
        let length = (&mut part).take(MAX_TEXT_BYTES + 1).read_until(b'<', &mut piece)? as u64;
        if length == 0 {
            break;
        }
        meter.advance(0)?;
        found.bytes += length;
        found.longest_text = found.longest_text.max(length);
        found.stated_texts = found.stated_texts.max(stated_texts(&piece).unwrap_or(0));
    }
    Ok(found)
}

/// Returns the attribute `uniqueCount` of a tag `sst`.
fn stated_texts(tag: &[u8]) -> Option<u64> {
    let name = tag.split(u8::is_ascii_whitespace).next()?;
    let tag = str::from_utf8(name.ends_with(b"sst").then_some(tag)?).ok()?;
    let value = tag.split_once("uniqueCount")?.1.split(['"', '\'']).nth(1)?;
    value.parse().ok()
}
