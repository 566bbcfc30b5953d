//! Shows the beginning of a table.

use super::header::Header;
use crate::ingest::bytes::InputError;
use crate::ingest::rows::{Chunk, ChunkReader, Source};

/// Runs `each` on the cells of these columns in the first chunk of a table, with the index of the column in `names`.
pub(crate) fn first_rows(
    source: &Source,
    names: &[&str],
    mut each: impl FnMut(usize, &str),
) -> Result<(), InputError> {
    let header = Header::read(source, &source.table().expected)?;
    let position = |(at, name): (usize, &&str)| Some((at, header.names().position(|own| own == name)?));
    let columns: Vec<_> = names.iter().enumerate().filter_map(position).collect();
    let mut chunk = Chunk::default();
    ChunkReader::new(source, &|_| {})?.next(&mut chunk)?;
    header.for_each_row(source, &chunk, |_, cells| {
        columns.iter().for_each(|(at, position)| each(*at, cells[*position].value()));
        Ok(())
    })?;
    Ok(())
}
