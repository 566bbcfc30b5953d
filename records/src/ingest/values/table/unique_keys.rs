//! Tests the key on the beginning of a table.

use std::collections::HashSet;

use super::header::Header;
use crate::ingest::bytes::Format;
use crate::ingest::rows::{Chunk, ChunkReader, Source};

/// Whether the first chunk of a table has rows, and these have unique values in the columns of the key.
pub(crate) fn fits_key(source: &Source) -> bool {
    let key = &source.expected().key;
    !source.is_json()
        && source.format() != Format::Parquet
        && !key.is_empty()
        && is_unique(source, key) == Some(true)
}

fn is_unique(source: &Source, key: &[String]) -> Option<bool> {
    let header = Header::read(source, source.expected()).ok()?;
    let columns: Vec<_> =
        key.iter().map(|name| header.names().position(|own| own == name)).collect::<Option<_>>()?;
    let (mut chunk, mut keys, mut is_unique) = (Chunk::default(), HashSet::<Vec<_>>::new(), true);
    ChunkReader::new(source, &|_| {}).ok()?.next(&mut chunk).ok()?;
    let read = header.for_each_row(source, &chunk, |_, cells| {
        is_unique &= keys.insert(columns.iter().map(|at| cells[*at].value().to_owned()).collect());
        Ok(())
    });
    Some(read.is_ok() && is_unique && !keys.is_empty())
}
