//! Tells whether all rows that lack cells are records. Only then is the option for short rows right.

use hollowcast::advice::{Advice, Message};

use super::Header;
use super::block::Block;
use super::footer::LineKind;
use super::lines::count_from;
use super::rows::{Cell, Rows};
use super::spelling::CellKind;
use crate::ingest::chunks::{Chunk, ChunkReader};
use crate::ingest::{InputError, Source};

/// The rows of a whole table that do not fit its header. Each line is the first of its kind.
#[derive(Default)]
pub(crate) struct ShortRows {
    /// A row with too many values.
    long: Option<u64>,
    /// A row among the records that may be none, such as the heading of a section.
    stray: Option<u64>,
    /// The beginning of such rows at the end.
    footer: Option<u64>,
    /// The first short row, if it is below the first empty line and begins with a label without digits, as
    /// the header of another table does.
    detached: Option<u64>,
    /// A row that the next one completes, as if a line break had split a cell.
    split: Option<u64>,
    /// Whether only the last rows are short, as in a file that is cut off or has a trailer.
    are_last: bool,
    /// The last row, if no other is short. It may be a trailer such as `TRAILER,3`.
    trailer: Option<u64>,
}

impl ShortRows {
    /// Whether the short rows of a table can only be records.
    pub(crate) fn are_records(source: &Source) -> bool {
        let found = Header::read(source, source.expected()).and_then(|header| Self::of(source, &header));
        matches!(found, Ok(Self { long: None, stray: None, footer: None, split: None, are_last: false, .. }))
    }

    pub(super) fn of(source: &Source, header: &Header) -> Result<Self, InputError> {
        let (mut reader, mut chunk) = (ChunkReader::new(source, &|_| {})?, Chunk::default());
        let (mut found, mut short_above, mut is_mixed) = (Self::default(), None, false);
        let (mut complete_rows, mut short_rows, mut block) = (0_u64, 0_u64, Block::default());
        while reader.next(&mut chunk)? {
            let mut rows = Rows::new(&chunk.bytes, chunk.first_line, header.dialect);
            while let Some(line) = rows.next(source, |_| None)? {
                if line <= header.line || rows.cells.iter().all(Cell::is_blank) {
                    continue;
                }
                let (width, is_short) = (rows.cells.len(), rows.cells.len() < header.named_width);
                if !rows.cells.iter().skip(header.width()).all(Cell::is_blank) {
                    found.long.get_or_insert(line);
                } else if is_short && LineKind::of(header, rows.written()) != LineKind::Record {
                    found.footer.get_or_insert(line);
                } else {
                    found.stray = found.stray.or(found.footer.take());
                }
                block.add(line, rows.last_line());
                let has_label = !rows.cells[0].text.contains(char::is_numeric);
                if is_short && short_rows == 0 && block.next == Some(line) && has_label {
                    found.detached = Some(line);
                }
                match short_above {
                    Some(_) if !is_short => is_mixed = true,
                    Some((above, cells)) if cells + width == header.width() + 1 => {
                        found.split.get_or_insert(above);
                    }
                    _ => {}
                }
                short_above = is_short.then_some((line, width));
                short_rows += u64::from(is_short);
                complete_rows += u64::from(!is_short);
            }
        }
        // Below numbers, the label of a trailer stands out, so the row counts as a footer already.
        let has_numbers = header.first_cells.first().is_some_and(|cell| CellKind::of(cell).is_number());
        let may_be_trailer = short_rows == 1 && complete_rows > 0 && !has_numbers;
        let trailer = short_above.map(|(line, _)| line).filter(|_| may_be_trailer);
        // With complete rows below it, the records may go on.
        let detached = found.detached.filter(|_| !is_mixed);
        Ok(Self { are_last: short_above.is_some() && !is_mixed, trailer, detached, ..found })
    }

    /// Names each reading. It quotes no row, because a row may have omitted values.
    pub(super) fn advice(&self, source: &Source) -> Result<Message, InputError> {
        if let Some(line) = self.long {
            return Ok(format!("correct this row, and line {line}, which has too many cells").into());
        }
        let mut advice = if_short();
        if let Some(line) = self.detached.or(self.footer).or(self.trailer) {
            let footer = Advice::SkipFooter(count_from(source, line)?);
            advice = advice + format!("; if a footer begins in line {line}, ") + footer;
        }
        if let Some(line) = self.stray {
            advice = advice + format!("; if line {line} is no record, remove it");
        }
        if let Some(line) = self.split {
            advice =
                advice + format!("; if a cell of line {line} goes on in the next line, put it in quotes");
        }
        Ok(advice)
    }
}

pub(super) fn if_short() -> Message {
    Message::new("if rows leave out their last cells, ") + Advice::ShortRows
}
