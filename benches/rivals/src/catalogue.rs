//! A generated catalogue of products as CSV, with 14 columns. Few words are frequent and many are rare, as in real texts.

use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::Path;

use anyhow::Result;
use hollowcast_measure::generator::Stream;

const HEADER: &str =
    "id,sku,name,brand,category,description,price,currency,stock,weight,rating,active,country,updated";
const WORDS: usize = 20_000;

/// Writes `rows` products. With `is_changed`, each hundredth has another price, stock and time.
pub(crate) fn write(path: &Path, rows: u32, is_changed: bool) -> Result<()> {
    let (words, mut out) = (vocabulary(), BufWriter::new(File::create(path)?));
    writeln!(out, "{HEADER}")?;
    for id in 0..u64::from(rows) {
        let (mut fixed, mut varying) =
            (Stream::new(id), Stream::new(id | (1 + u64::from(is_changed && id % 100 == 0)) << 32));
        let mut phrase = |count: usize, among: usize| {
            (0..count).map(|_| words[zipf(&mut fixed, among)].as_str()).collect::<Vec<_>>().join(" ")
        };
        let (name, brand, category) = (phrase(3, WORDS), phrase(1, 2000), phrase(1, 200));
        let description = match id % 4 {
            0 => format!("\"{}, {}\"", phrase(4, WORDS), phrase(5, WORDS)),
            _ => phrase(9, WORDS),
        };
        let (currency, country) =
            [("USD", "US"), ("EUR", "DE"), ("GBP", "GB"), ("EUR", "FR"), ("JPY", "JP")][zipf(&mut fixed, 5)];
        let (sku, weight, rating, active) =
            (fixed.draw() as u32, fixed.below(20_000), 10 + fixed.below(41), fixed.below(10) > 0);
        let [cents, stock, month, day, hour, minute, second] =
            [50_000, 1000, 12, 28, 24, 60, 60].map(|bound| varying.below(bound));
        write!(out, "{id},SKU-{sku:08X},{name},{brand},{category},{description},")?;
        write!(out, "{}.{:02},{currency},{stock},{weight},", cents / 100, cents % 100)?;
        write!(out, "{}.{},{active},{country},", rating / 10, rating % 10)?;
        writeln!(out, "2026-{:02}-{:02}T{hour:02}:{minute:02}:{second:02}Z", month + 1, day + 1)?;
    }
    Ok(out.into_inner()?.sync_data()?)
}

/// Invents words of two to four syllables.
fn vocabulary() -> Vec<String> {
    let mut random = Stream::new(5);
    let word = |_| {
        let letters = 2 * (2 + random.below(3) as usize);
        let alphabets = [&b"bcdfghklmnprstvz"[..], b"aeiou"].into_iter().cycle().take(letters);
        alphabets.map(|alphabet| char::from(alphabet[random.below(alphabet.len() as u64) as usize])).collect()
    };
    (0..WORDS).map(word).collect()
}

/// Draws a number below `bound`, with a probability of about its inverse (Zipf's law).
fn zipf(random: &mut Stream, bound: usize) -> usize {
    (bound as f64 + 1.0).powf(random.below(1 << 24) as f64 / f64::from(1 << 24)) as usize - 1
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn a_hundredth_of_the_rows_changes() -> Result<()> {
        let file = tempfile::NamedTempFile::new()?;
        let text = |is_changed| {
            write(file.path(), 1000, is_changed).and_then(|()| Ok(std::fs::read_to_string(&file)?))
        };
        let (before, after) = (text(false)?, text(true)?);
        assert_eq!(before.lines().zip(after.lines()).filter(|(before, after)| before != after).count(), 10);
        assert!(before.lines().all(|row| row.replace(", ", " ").split(',').count() == 14));
        Ok(())
    }
}
