//! The names of the columns, and the rows below them.

use hollowcast::advice::{Advice, Message};

use super::column::Column;
use crate::ingest::bytes::{Dialect, Fault, InputError, shown};
use crate::ingest::rows::{
    Cell, Chunk, ChunkReader, Expected, Form, Name, Rows, Source, decode, folded, if_plain_quotes, names_of,
};

/// Number of rows that show whether rows end with more delimiters than the header.
const SAMPLE_ROWS: usize = 20;

/// The names of the columns: those that the options give, or else the first row that is not blank.
#[derive(Debug, PartialEq, Eq)]
pub(in crate::ingest) struct Header {
    /// The columns, without unused ones. Empty for an empty file.
    pub(super) columns: Vec<Column>,
    /// Line of the header; 0 if the file has none.
    pub(in crate::ingest) line: u64,
    pub(super) has_given_names: bool,
    pub(super) dialect: Dialect,
    /// The header as the file has it.
    pub(super) written: String,
    /// For each cell of the header, whether it has a column. The others are omitted, or have no name and must have no values.
    is_used: Vec<bool>,
    /// The positions of the cells that the options leave out. They may have values.
    omitted: Vec<usize>,
    /// The names that the file gives to the cells which have a column.
    own_names: Vec<String>,
    /// For each of the last columns, the earlier one whose cell fills a second field.
    copies: Vec<usize>,
    /// Number of cells up to the last name.
    named_width: usize,
    /// Number of cells that the first rows have in common; 0 if they differ.
    usual_width: usize,
    /// Whether a row with an empty cell for each column is a record.
    keeps_blank_rows: bool,
    /// The columns whose cells may need another spelling.
    respelled: Vec<usize>,
}

/// The rows that are no records, or may be none.
#[derive(Clone, Copy, Debug, Default)]
pub(in crate::ingest) struct OddRows {
    /// Number of rows of empty cells.
    pub(super) blank: u64,
    /// The first line that repeats the header, as in files that were joined, and whether it was skipped.
    pub(super) header: Option<(u64, bool)>,
}

impl Header {
    /// Reads the header of a source. Names that resemble `expected` ones become these.
    pub(in crate::ingest) fn read(source: &Source, expected: &Expected) -> Result<Self, InputError> {
        let dialect = Dialect::of(source)?;
        let (mut reader, mut chunk) = (ChunkReader::new(source, &|_| {})?, Chunk::default());
        let (mut header, mut widths) = (Self::given(source, expected, dialect)?, Vec::new());
        while widths.len() < SAMPLE_ROWS {
            match reader.next(&mut chunk) {
                Ok(true) => {}
                Err(error) if header.is_none() => return Err(error),
                // The pass reports errors below the header, in the order of their lines.
                _ => break,
            }
            let mut rows = Rows::new(&chunk.bytes, chunk.first_line, dialect);
            while widths.len() < SAMPLE_ROWS {
                let line = match rows.next(source, |_| None) {
                    Ok(Some(line)) => line,
                    Ok(None) => break,
                    Err(error) if header.is_none() => return Err(error),
                    Err(_) => {
                        widths.resize(SAMPLE_ROWS, 0);
                        break;
                    }
                };
                match &mut header {
                    // A quoted cell alone is the name of the only column.
                    _ if rows.cells.iter().all(Cell::is_blank) && !is_one_quoted(&rows.cells) => {}
                    None => {
                        if dialect.has_escapes {
                            rows.cells
                                .iter_mut()
                                .try_for_each(decode)
                                .map_err(|fault| source.error(line, fault))?;
                        }
                        let names = Self::of_row(source, expected, dialect, line, &rows.cells)?;
                        header = Some(Self { written: rows.written().to_owned(), ..names });
                    }
                    Some(header) => {
                        if header.has_given_names && header.line == 0 && widths.is_empty() {
                            header.meet_first_row(line, &rows);
                        }
                        widths.extend((line > header.line).then_some(rows.cells.len()));
                    }
                }
            }
        }
        let header = header.map_or_else(|| Self::of_row(source, expected, dialect, 0, &[]), Ok)?;
        let usual_width = widths.into_iter().reduce(|all, width| if all == width { all } else { 0 });
        Ok(Self { usual_width: usual_width.unwrap_or(0), ..header })
    }

    /// Returns the header that the options give, if they do.
    fn given(source: &Source, expected: &Expected, dialect: Dialect) -> Result<Option<Self>, InputError> {
        let names = &source.table().options.names;
        if names.is_empty() {
            return Ok(None);
        }
        let cells: Vec<_> = names.iter().map(|name| Cell { text: name.into(), form: Form::Plain }).collect();
        let written = names.join(&char::from(dialect.delimiter.byte()).to_string());
        Ok(Some(Self {
            written,
            has_given_names: true,
            ..Self::of_row(source, expected, dialect, 0, &cells)?
        }))
    }

    /// Takes the first row for the header if it spells the given names.
    fn meet_first_row(&mut self, line: u64, rows: &Rows<'_>) {
        let kept = rows.cells.iter().enumerate().filter(|(at, _)| !self.omitted.contains(at));
        let cells = kept.map(|(_, cell)| folded(&cell.text));
        let names: Vec<_> = self.own_names.iter().map(|name| folded(name)).collect();
        if names.len() + self.omitted.len() > 1 && cells.eq(names.iter().cloned()) {
            (self.line, self.written) = (line, rows.written().to_owned());
        }
    }

    fn of_row(
        source: &Source,
        expected: &Expected,
        dialect: Dialect,
        line: u64,
        cells: &[Cell<'_>],
    ) -> Result<Self, InputError> {
        let is_named = |cell: &Cell<'_>| !cell.is_blank() || expected.has(&cell.text);
        let is_empty = |cell: &&Cell<'_>| cell.text.is_empty();
        // pandas writes its index as the one column without a name.
        let (unnamed, empty) =
            (cells.iter().filter(|cell| cell.is_blank()).count(), cells.iter().filter(is_empty).count());
        let first_empty = cells.iter().position(|cell| cell.text.is_empty());
        let is_used = |(at, cell): (usize, &Cell<'_>)| match cell.text.is_empty() {
            true => first_empty == Some(at) && (empty == 1 || at == 0 || is_named(cell)),
            false => unnamed == 1 || is_named(cell) || cell.form == Form::Quoted,
        };
        let mut is_used: Vec<bool> = cells.iter().enumerate().map(is_used).collect();
        let used: Vec<_> = cells.iter().zip(&is_used).filter_map(|(cell, is)| is.then_some(cell)).collect();
        let names = names_of(&used, expected).map_err(|fault| source.error(line, fault))?;
        let (mut kept, mut omitted) = (Vec::new(), Vec::new());
        for (at, Name { text, is_numbered }) in (0..cells.len()).filter(|at| is_used[*at]).zip(names) {
            // The name may have taken the letter case of a field.
            let written: &str = if is_numbered { &text } else { &cells[at].text };
            let fills = |name: &str| source.fills().iter().any(|fill| fill.column == name);
            // A column that the header repeats has the same private values under a numbered name.
            let repeats_omitted = is_numbered && source.omits(&cells[at].text);
            if source.omits(&text) || source.omits(written) || repeats_omitted {
                omitted.push(at);
            } else {
                let name = if fills(written) && !fills(&text) { written } else { &text };
                kept.push((at, name.to_owned(), is_numbered));
            }
        }
        let fields = source.fields_for("", &kept.iter().map(|(_, name, _)| &name[..]).collect::<Vec<_>>());
        let column = |field| Column::new(field, expected, source.table(), dialect);
        let (mut columns, mut own_names, mut copied) = (Vec::new(), Vec::new(), Vec::new());
        for ((at, name, is_numbered), fields) in kept.into_iter().zip(fields) {
            let mut fields = fields.into_iter();
            let Some(first) = fields.next() else {
                omitted.push(at);
                continue;
            };
            copied.extend(fields.map(|field| (columns.len(), column(field))));
            columns.push(column(first).numbered(is_numbered));
            own_names.push(name);
        }
        let (copies, copied): (Vec<_>, Vec<_>) = copied.into_iter().unzip();
        columns.extend(copied);
        omitted.iter().for_each(|at| is_used[*at] = false);
        Ok(Self {
            respelled: (0..columns.len()).filter(|at| columns[*at].may_respell()).collect(),
            named_width: cells.iter().rposition(is_named).map_or(0, |last| last + 1),
            usual_width: 0,
            has_given_names: false,
            omitted,
            own_names,
            copies,
            written: String::new(),
            // In a table of one column, spaces or two quotes are a value.
            keeps_blank_rows: cells.len() == 1 || expected.has_empty_record,
            columns,
            line,
            dialect,
            is_used,
        })
    }

    /// Returns the number of cells in a complete row.
    pub(super) fn width(&self) -> usize {
        self.is_used.len()
    }

    /// Returns the names of the columns.
    pub(in crate::ingest) fn names(&self) -> impl Iterator<Item = &String> {
        self.columns.iter().map(|column| &column.name)
    }

    /// Runs `each` on the rows of a chunk below the header, with their lines and a cell for each column. Skips rows of empty cells, and repetitions of the header.
    pub(in crate::ingest) fn for_each_row(
        &self,
        source: &Source,
        chunk: &Chunk,
        mut each: impl FnMut(u64, &[Cell<'_>]) -> Result<(), Fault>,
    ) -> Result<OddRows, InputError> {
        self.inspect_each_row(source, chunk, |line, rows| each(line, &rows.cells))
    }

    /// Runs [`Header::for_each_row`], and also shows each row as the file has it.
    pub(super) fn inspect_each_row<'c>(
        &self,
        source: &Source,
        chunk: &'c Chunk,
        mut each: impl FnMut(u64, &Rows<'c>) -> Result<(), Fault>,
    ) -> Result<OddRows, InputError> {
        let (mut rows, mut odd) =
            (Rows::new(&chunk.bytes, chunk.first_line, self.dialect), OddRows::default());
        while let Some(line) = rows.next(source, |position| self.name_at(position))? {
            // Two rows never begin on the same line.
            if line <= self.line {
                continue;
            }
            let is_kept = self.keeps_blank_rows && rows.cells.len() == self.is_used.len();
            let is_empty =
                |cell: &Cell<'_>| cell.text.is_empty() || cell.form != Form::Quoted && cell.is_blank();
            if !is_kept && rows.cells.iter().all(is_empty) {
                odd.blank += u64::from(rows.cells.len() > 1);
                continue;
            }
            let (written, after_mark) = (rows.written(), rows.written().strip_prefix('\u{feff}'));
            let unmarked = after_mark.unwrap_or(written);
            if unmarked == self.written || self.width() > 1 && unmarked.eq_ignore_ascii_case(&self.written) {
                // A list of words may well contain its heading.
                let is_skipped = self.is_used.len() > 1 || after_mark.is_some();
                odd.header.get_or_insert((line, is_skipped));
                if is_skipped {
                    continue;
                }
            } else if unmarked.len() == self.written.len() {
                self.refuse_reordered_header(source, line, unmarked)?;
            }
            if rows.last_line() > line {
                self.refuse_swallowed_rows(source, line, written)?;
            }
            if rows.cells.len() != self.own_names.len() || self.own_names.len() != self.is_used.len() {
                self.fit(source, line, written, &mut rows.cells)?;
            }
            for at in &self.copies {
                rows.cells.push(rows.cells[*at].clone());
            }
            if self.dialect.has_escapes {
                let mut cells = rows.cells.iter_mut().zip(&self.columns);
                let decoded =
                    cells.try_for_each(|(cell, column)| decode(cell).map_err(|it| it.within(&column.name)));
                decoded.map_err(|fault| source.error(line, fault))?;
            }
            let respelled =
                self.respelled.iter().try_for_each(|at| self.columns[*at].respell(&mut rows.cells[*at]));
            respelled.and_then(|()| each(line, &rows)).map_err(|fault| source.error(line, fault))?;
        }
        Ok(odd)
    }

    /// Returns the cell of a column among all cells of a row, in its plain spelling.
    pub(super) fn cell_of(&self, name: &str, cells: &[Cell<'_>]) -> Option<String> {
        let column = self.columns.iter().find(|column| column.name == name)?;
        let mut cell = cells.get((0..self.width()).find(|at| self.name_at(*at) == Some(name))?)?.clone();
        column.respell(&mut cell).ok().map(|()| cell.value().to_owned())
    }

    pub(super) fn name_at(&self, position: usize) -> Option<&str> {
        let before = self.is_used.iter().take(position).filter(|is_used| **is_used).count();
        self.is_used.get(position)?.then(|| self.columns[before].name.as_str())
    }

    /// Leaves a cell for each column. Refuses a row of another length, and a value in a column without a name.
    fn fit(
        &self,
        source: &Source,
        line: u64,
        row: &str,
        cells: &mut Vec<Cell<'_>>,
    ) -> Result<(), InputError> {
        let (expected, found) = (self.is_used.len(), cells.len());
        let is_used =
            |position: usize| self.is_used.get(position) == Some(&true) || self.omitted.contains(&position);
        let stray = cells.iter().enumerate().find(|(position, cell)| !is_used(*position) && !cell.is_blank());
        let has_padding = found == self.usual_width && found > expected && stray.is_none();
        let least = if source.table().options.short_rows { 1 } else { self.named_width };
        if !(self.dialect.is_sheet || has_padding || (least..=expected).contains(&found)) {
            // The row has the values of omitted columns.
            let found_text = if source.omitted().any(|(_, is_seen)| is_seen) {
                found.to_string()
            } else {
                format!("{found} in {}", shown(row))
            };
            let fault = Fault::value(format!("{expected} cells, one for each column"), found_text);
            let error = source.error(line, fault);
            return Err(match cells.iter().any(|cell| cell.form == Form::Quoted) {
                _ if found > expected && found == self.usual_width => error.advising(self.if_title(source)),
                true if found < expected
                    && self.may_lack_quotes()
                    && self.is_complete_without_quotes(row) =>
                {
                    error.advising(if_plain_quotes())
                }
                _ if found < expected => {
                    error.advising(Message::new("if rows leave out their last cells, ") + Advice::ShortRows)
                }
                _ => error,
            });
        }
        if let Some((position, cell)) = stray {
            let expected = format!("no value in column {}, because it has no name", position + 1);
            let error = source.error(line, Fault::value(expected, shown(&cell.text)));
            return Err(error.advising(self.if_title(source)));
        }
        let mut is_used = self.is_used.iter();
        cells.retain(|_| is_used.next() == Some(&true));
        cells.resize(self.own_names.len(), Cell::default());
        Ok(())
    }

    /// Returns the advice for a header with fewer names than the rows have cells.
    fn if_title(&self, source: &Source) -> Message {
        let names = Message::from(Advice::Names) + ", one name for each cell";
        match self.has_given_names || self.names().any(|name| source.expected().has(name)) {
            true => names,
            false => names + format!("; if line {} is a title, ", self.line) + Advice::SkipLines(self.line),
        }
    }

    fn is_complete_without_quotes(&self, row: &str) -> bool {
        let mut lines = row.lines().filter(|line| !line.is_empty());
        lines.all(|line| line.split(char::from(self.dialect.delimiter.byte())).count() == self.width())
    }

    /// Whether files with this delimiter are often written without regard to quotes.
    pub(super) fn may_lack_quotes(&self) -> bool {
        !matches!(self.dialect.delimiter.byte(), b',' | b';' | b' ')
    }

    /// Refuses the header of a joined file that has the columns in another order: its values would enter the wrong fields.
    fn refuse_reordered_header(&self, source: &Source, line: u64, row: &str) -> Result<(), InputError> {
        let delimiter = char::from(self.dialect.delimiter.byte());
        let sorted = |text: &str| {
            let mut cells: Vec<_> = text.split(delimiter).map(str::to_owned).collect();
            cells.sort_unstable();
            cells
        };
        let first = row.split(delimiter).next().unwrap_or_default();
        if !self.written.contains(first) || sorted(row) != sorted(&self.written) {
            return Ok(());
        }
        let found = format!("the header in another order, {}", shown(row));
        let advice =
            "if files were joined, publish them as separate files; if it is a record, quote a cell of it";
        Err(source.error(line, Fault::value("a record", found)).advising(advice.into()))
    }

    /// Refuses a quoted cell whose lines are complete rows: two stray quotes would make them one row.
    #[cold]
    fn refuse_swallowed_rows(&self, source: &Source, line: u64, row: &str) -> Result<(), InputError> {
        if !self.may_lack_quotes() || self.width() < 2 || !self.is_complete_without_quotes(row) {
            return Ok(());
        }
        let found = format!("a quote that makes one row of {} complete ones", row.lines().count());
        let error = source.error(line, Fault::value("a closing quote in this row", found));
        Err(error.advising(if_plain_quotes() + "; if not, save the file with commas"))
    }
}

fn is_one_quoted(cells: &[Cell<'_>]) -> bool {
    matches!(cells, [Cell { form: Form::Quoted, .. }])
}
