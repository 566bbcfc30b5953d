//! The size that a delta would have in other encodings.

use std::collections::HashMap;

use anyhow::Result;
use hollowcast_measure::generator::Movie;
use hollowcast_measure::report::digits;

use crate::packed;
use crate::workload::Workload;

/// Encodes the next change of `workload` in several ways, and returns a table of the compressed sizes.
pub(crate) fn table(workload: &mut Workload) -> Result<String> {
    let changes = workload.change();
    let before: HashMap<_, _> = changes.before.iter().map(|movie| (movie.id, movie)).collect();
    let size = |encode: &dyn Fn(&Movie) -> Vec<u8>, level| {
        let removed = changes.removed.iter().flat_map(|id| id.to_be_bytes());
        let bytes: Vec<u8> = changes.upserts.iter().flat_map(encode).chain(removed).collect();
        zstd::bulk::compress(&bytes, level).map(|bytes| bytes.len())
    };
    let patch = |new: &Movie| {
        before.get(&new.id).map_or_else(|| packed::with_key(new), |old| changed_values(old, new))
    };
    let rows = [
        ("the key hashes of the records in today's delta", 8 * changes.upserts.len()),
        ("whole records without hashes, pointers and padding, zstd level 1", size(&packed::with_key, 1)?),
        ("the same, zstd level 19", size(&packed::with_key, 19)?),
        ("only keys and changed values, zstd level 1", size(&patch, 1)?),
    ];
    let rows = rows.map(|(name, bytes)| format!("| {name} | {} |\n", digits(bytes as f64 / 1e6)));
    Ok(format!("| a delta of 1 % | MB |\n|---|--:|\n{}", rows.concat()))
}

/// Packs the key, the title, and each changed rating with its position. Updates of generated movies change nothing else.
fn changed_values(old: &Movie, new: &Movie) -> Vec<u8> {
    let mut bytes = new.id.to_be_bytes().to_vec();
    packed::push_text(&mut bytes, &new.title);
    for (at, rating) in new.ratings.iter().enumerate().filter(|(at, rating)| old.ratings[*at] != **rating) {
        bytes.push(at as u8);
        packed::push_rating(&mut bytes, rating);
    }
    bytes
}
