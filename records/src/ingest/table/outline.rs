//! Collects the rows of a table that are worth classifying: its first and last rows, and a few that stand out.
//!
//! The first pass makes an outline of each chunk and merges them. Lines that the options skip, or that cannot be
//! parsed, are added afterwards, so that a file has the same outline whatever is skipped.

use std::borrow::Cow;
use std::ops::ControlFlow;

use super::Header;
use super::lines::{KEPT_BYTES, cells_of, scan};
use super::row_kind::is_sum;
use super::rows::{Cell, Rows};
use crate::ingest::chunks::{Chunk, ChunkReader};
use crate::ingest::{InputError, Source};

/// Number of lines that are kept from the first record on.
const FIRST_LINES: u64 = 100;

/// Number of rows that are kept at the end.
const LAST_ROWS: usize = 32;

/// Number of other rows that are kept for each [`Mark`].
const MARKED_ROWS: usize = 16;

/// The number of rows at which those that are not needed are dropped.
const MAX_ROWS: usize = 1024;

/// Why a row stands out, as far as a glance at it shows. Only the classifier decides what the row is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mark {
    Comment,
    Long,
    /// It is short, and has the cells that the row above lacks.
    Continuation,
    Sum,
    /// It has a single cell.
    Lone,
    Short,
    BelowGap,
    Words,
}

#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent observations")]
pub(super) struct Row<'a> {
    pub(super) line: u64,
    /// The row as the file has it, or its beginning.
    pub(super) text: Cow<'a, str>,
    /// Number of cells, without padding.
    pub(super) width: usize,
    pub(super) mark: Option<Mark>,
    /// Whether an empty line or a row of empty cells precedes it.
    pub(super) is_below_gap: bool,
    /// Whether the outline lacks the row above it.
    pub(super) follows_dropped: bool,
    pub(super) is_skipped_footer: bool,
    pub(super) is_skipped_comment: bool,
}

#[derive(Debug, Default)]
pub(super) struct Outline<'a> {
    pub(super) rows: Vec<Row<'a>>,
    /// The last line with content.
    pub(super) last_line: u64,
    /// Number of rows that begin like a comment.
    pub(super) comments: u64,
    /// The line of a refused row, which is always kept.
    refused: u64,
}

impl<'a> Outline<'a> {
    /// Reads a whole table whose row in line `refused` does not fit. No other reader of `source` may be open.
    pub(super) fn read(source: &Source, header: &Header, refused: u64) -> Result<Self, InputError> {
        let (mut all, mut chunk) = (Self { refused, ..Self::default() }, Chunk::default());
        let (mut reader, mut is_valid) = (ChunkReader::new(source, &|_| {})?, true);
        while is_valid && reader.next(&mut chunk).unwrap_or(false) {
            let mut rows = Rows::new(&chunk.bytes, chunk.first_line, header.dialect);
            let mut part = Outline { refused, ..Outline::default() };
            while let Some(line) =
                rows.next(source, |_| None).inspect_err(|_| is_valid = false).ok().flatten()
            {
                part.add(header, (line, rows.last_line()), rows.written().into(), &rows.cells);
            }
            all.merge(header, part.finish(header));
        }
        drop(reader);
        all.add_remaining_lines(source, header).map(|()| all)
    }

    /// Adds the next row, which has these first and last lines. This runs for each record, so it copies nothing.
    #[inline]
    pub(super) fn add(
        &mut self,
        header: &Header,
        (line, last_line): (u64, u64),
        text: Cow<'a, str>,
        cells: &[Cell<'_>],
    ) {
        let Some(label) = cells.iter().find(|cell| !cell.is_blank()).filter(|_| line > header.line) else {
            return;
        };
        let above = std::mem::replace(&mut self.last_line, last_line);
        let (is_below_gap, mut width) = (above > 0 && line > above + 1, cells.len());
        if header.is_repeated_in(&text) {
            return;
        }
        if width != header.width() && (header.dialect.is_sheet || width >= header.named_width) {
            width = cells
                .iter()
                .rposition(|cell| !cell.is_blank())
                .map_or(0, |last| last + 1)
                .max(header.width());
        }
        let has_word =
            |at: usize| cells.get(at).is_some_and(|cell| cell.text.starts_with(char::is_alphabetic));
        let has_sum = |at: &usize| cells.get(*at).is_some_and(|cell| is_sum(&cell.text));
        let mark = match label.text.as_bytes() {
            [..=b'/' | b';', ..] if header.comment_in(&text).is_some() => Some(Mark::Comment),
            _ if width > header.width() => Some(Mark::Long),
            _ if width < header.width() && self.is_completed_by(header, width) => Some(Mark::Continuation),
            _ if is_sum(&label.text) || header.later_key_positions.iter().any(has_sum) => Some(Mark::Sum),
            _ if width < header.width() => Some(if width == 1 { Mark::Lone } else { Mark::Short }),
            _ if is_below_gap => Some(Mark::BelowGap),
            _ if header.number_position.is_some_and(has_word) => Some(Mark::Words),
            _ => header
                .columns
                .first()
                .filter(|it| it.name.eq_ignore_ascii_case(&label.text))
                .map(|_| Mark::Words),
        };
        self.comments += u64::from(mark == Some(Mark::Comment));
        self.rows.push(Row { line, text, width, mark, is_below_gap, ..Row::default() });
        if self.rows.len() >= MAX_ROWS {
            self.thin(header);
        }
    }

    fn is_completed_by(&self, header: &Header, width: usize) -> bool {
        self.rows
            .last()
            .is_some_and(|row| row.width < header.width() && row.width + width == header.width() + 1)
    }

    /// Drops the rows that are not needed.
    fn thin(&mut self, header: &Header) {
        let first_lines = header.first_record.as_ref().map_or(0, |(line, _)| *line) + FIRST_LINES;
        let (mut marked, mut has_dropped) = ([0; Mark::Words as usize + 1], false);
        let (count, refused, mut position) = (self.rows.len(), self.refused, 0);
        self.rows.retain_mut(|row| {
            position += 1;
            let is_at_edge = position == 1 || row.line < first_lines || position + LAST_ROWS > count;
            let stands_out = !is_at_edge
                && row.mark.is_some_and(|mark| {
                    marked[mark as usize] += 1;
                    marked[mark as usize] <= MARKED_ROWS
                });
            let is_kept = is_at_edge || stands_out || row.line == refused;
            row.follows_dropped |= std::mem::replace(&mut has_dropped, !is_kept);
            is_kept
        });
    }

    /// Copies the rows that are needed out of their chunk.
    pub(super) fn finish(mut self, header: &Header) -> Outline<'static> {
        self.thin(header);
        let copy = |row: Row<'_>| {
            let text = String::from_utf8_lossy(&row.text.as_bytes()[..row.text.len().min(KEPT_BYTES)]);
            Row { text: text.into_owned().into(), ..row }
        };
        Outline { rows: self.rows.into_iter().map(copy).collect(), ..self }
    }

    /// Appends the outline of the next chunk.
    pub(super) fn merge(&mut self, header: &Header, mut later: Self) {
        if let Some(first) = later.rows.first_mut() {
            first.is_below_gap |= self.last_line > 0 && first.line > self.last_line + 1;
            first.mark = first.mark.or(first.is_below_gap.then_some(Mark::BelowGap));
            if matches!(first.mark, Some(Mark::Lone | Mark::Short))
                && self.is_completed_by(header, first.width)
            {
                first.mark = Some(Mark::Continuation);
            }
        }
        (self.last_line, self.comments) =
            (self.last_line.max(later.last_line), self.comments + later.comments);
        self.rows.append(&mut later.rows);
        self.thin(header);
    }

    /// Adds the skipped comments that may be records, and all lines below the last parsed row.
    pub(super) fn add_remaining_lines(&mut self, source: &Source, header: &Header) -> Result<(), InputError> {
        let prefix = source.table().options.comment.as_deref().filter(|prefix| !prefix.is_empty());
        // Without a header, a comment above the records often names the columns.
        let first_record = header.first_record.as_ref().filter(|_| header.line == 0);
        let above = first_record.map_or(header.line.max(header.dialect.first_line - 1), |(line, _)| line - 1);
        let (parsed, footer_start) = (self.last_line, source.table().footer_start.get());
        let (mut comments, mut previous) = (Outline::default(), 0);
        scan(source, |line| {
            let text =
                line.text.strip_prefix(b"\"").filter(|_| header.dialect.is_sheet).unwrap_or(&line.text);
            let comment = prefix.and_then(|prefix| text.trim_ascii_start().strip_prefix(prefix.as_bytes()));
            // To the parser, a comment is an empty line.
            if std::mem::replace(&mut previous, line.number) + 1 == line.number
                && let Ok(at) = self.rows.binary_search_by_key(&line.number, |row| row.line)
            {
                self.rows[at].is_below_gap = false;
            }
            let is_footer = footer_start.is_some_and(|start| line.start >= *start);
            let outline = match comment {
                _ if line.number <= above => None,
                Some([first, ..]) if first.is_ascii_alphanumeric() => Some(&mut comments),
                Some(_) => None,
                None => (line.number > parsed).then_some(&mut *self),
            };
            if let Some(outline) = outline {
                let text = String::from_utf8_lossy(&line.text);
                let mut cells: Vec<_> = cells_of(header.dialect, &text).into_iter().map(Cell::from).collect();
                if line.text.len() == KEPT_BYTES {
                    cells.resize(header.width(), Cell::default());
                }
                outline.add(header, (line.number, line.number), text.to_string().into(), &cells);
                if let Some(row) = outline.rows.last_mut().filter(|row| row.line == line.number) {
                    (row.is_skipped_footer, row.is_skipped_comment) = (is_footer, comment.is_some());
                }
            }
            self.last_line = self.last_line.max(line.number);
            ControlFlow::Continue(())
        })?;
        self.thin(header);
        let complete = comments.rows.into_iter().filter(|row| row.width == header.width() && row.width > 1);
        self.rows.extend(complete.map(|row| Row { is_below_gap: false, follows_dropped: false, ..row }));
        self.rows.sort_by_key(|row| row.line);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ingest::Format;
    use crate::ingest::tests::source_of;

    #[test]
    fn an_outline_is_bounded_and_does_not_depend_on_the_chunks() {
        let row = |id| match id {
            700 => "Subtotal,\"a\n\nb\"\n".to_owned(),
            1400 => "\nafter,1\n".to_owned(),
            _ => format!("T-{id},{id}\n"),
        };
        let content = format!("id,n\n{}", (0..2000).map(row).collect::<String>());
        for chunk_bytes in [1, 100, 1 << 20] {
            let source = source_of(Format::Csv, &content).in_chunks_of(chunk_bytes);
            let outline =
                Outline::read(&source, &Header::read(&source, source.expected()).unwrap(), 0).unwrap();
            let lines = |test: fn(&Row<'_>) -> bool| {
                outline.rows.iter().filter(|row| test(row)).map(|row| row.line).collect::<Vec<_>>()
            };
            assert_eq!(lines(|_| true), (2..102).chain([702, 1405]).chain(1973..2005).collect::<Vec<_>>());
            assert_eq!(lines(|row| row.is_below_gap), [1405]);
            assert_eq!(lines(|row| row.follows_dropped), [702, 1405, 1973]);
        }
    }
}
