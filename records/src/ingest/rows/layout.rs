//! Recognises how a text file is written, by its first lines.

use std::io::{self, BufRead, BufReader, Read};

use super::{DETECTION_BYTES, Source, TableSettings, above_footer, find_header, name_the_encoding};
use crate::ingest::bytes::{Delimiter, Dialect, Fault, Format, InputError, sifted};

impl Dialect {
    /// Reads the beginning of a source. Fails if its delimiter or its header is ambiguous.
    pub(in crate::ingest) fn of(source: &Source) -> Result<Self, InputError> {
        let (settings, known) = (source.table(), &source.table().decided.dialect);
        if settings.is_keys || source.is_workbook() {
            return Ok(if source.is_workbook() { Self::SHEET } else { Self::KEYS });
        }
        if let Some((dialect, _)) = known.get() {
            return Ok(*dialect);
        }
        let found = Self::find(source)?;
        Ok(known.get_or_init(|| found).0)
    }

    /// Also returns the title that the dialect skips.
    fn find(source: &Source) -> Result<(Self, Option<String>), InputError> {
        let settings = source.table();
        let mut beginning = Beginning::of(source, settings.options.skip_lines)?;
        if first_line(&beginning.text).contains(&0) && settings.options.names.is_empty() {
            let error =
                source.error(beginning.first_line, Fault::value("the names of the columns", "byte 0x00"));
            return Err(error.advising(name_the_encoding()));
        }
        let given = settings.delimiter.or(beginning.declared);
        let delimiters = given.map_or_else(|| Delimiter::usual().to_vec(), |given| vec![given]);
        let dialects = delimiters.into_iter().map(|delimiter| beginning.dialect(delimiter, settings));
        let (mut found, mut title) = (None, None);
        if let Some(header) = find_header(source, &beginning.text, dialects) {
            title = header.title(source)?;
            found = header.delimiter;
            if title.is_some() {
                beginning = Beginning::of(source, header.line - 1)?;
            }
        }
        let delimiter = match given.or(found) {
            Some(delimiter) => delimiter,
            None if source.format() == Format::Tsv && may_have_tabs(&beginning.text, settings) => {
                Delimiter::TAB
            }
            None => Delimiter::recognise(&beginning.text, &settings.options)
                .map_err(|candidates| InputError::Ambiguous { file: source.name().to_owned(), candidates })?,
        };
        Ok((beginning.dialect(delimiter, settings), title))
    }
}

/// Whether a file that is called TSV may be that. It is not if its header has no tab, and is not the key alone.
fn may_have_tabs(text: &[u8], settings: &TableSettings) -> bool {
    let header = first_line(text.trim_ascii_start());
    let has_usual_delimiter = header.iter().any(|byte| b",;|".contains(byte));
    let key = &settings.expected.key;
    header.contains(&b'\t') || !has_usual_delimiter || key.iter().all(|name| name.as_bytes() == header)
}

fn first_line(text: &[u8]) -> &[u8] {
    &text[..memchr::memchr2(b'\r', b'\n', text).unwrap_or(text.len())]
}

/// The first bytes of a table.
struct Beginning {
    text: Vec<u8>,
    skipped_bytes: u64,
    first_line: u64,
    /// The delimiter in a line `sep=;`.
    declared: Option<Delimiter>,
}

impl Beginning {
    /// Reads the bytes after the lines to skip, and after a line that declares the delimiter. Comments become empty lines.
    fn of(source: &Source, lines: u64) -> Result<Self, InputError> {
        let (mut reader, mut first) = (above_footer(source, &|_| {})?, Vec::new());
        // The pass meets the same errors, and knows their lines. The first line must arrive in one piece.
        let _ = (&mut reader).take(DETECTION_BYTES).read_to_end(&mut first);
        let mut beginning = Self { text: Vec::new(), skipped_bytes: 0, first_line: 1, declared: None };
        let mut reader = BufReader::new(first.as_slice().chain(reader));
        let _ = beginning.skip(&mut reader, lines);
        let options = &source.table().options;
        let lines = Dialect { has_quotes: false, has_escapes: options.escapes, ..Dialect::KEYS };
        let _ =
            sifted(Box::new(reader), lines, options).take(DETECTION_BYTES).read_to_end(&mut beginning.text);
        Ok(beginning)
    }

    fn dialect(&self, delimiter: Delimiter, settings: &TableSettings) -> Dialect {
        let (options, has_escapes) = (&settings.options, settings.options.escapes);
        // Databases that write tabs and escapes do not quote.
        let has_quotes = !(options.no_quotes || (has_escapes && delimiter == Delimiter::TAB));
        Dialect {
            delimiter,
            has_quotes,
            has_escapes,
            has_quoted_escapes: options.quoted_escapes && !has_escapes,
            // Without quotes, a file could not keep its spaces.
            trims: has_quotes && !has_escapes && delimiter.byte() != b' ',
            is_sheet: false,
            skipped_bytes: self.skipped_bytes,
            first_line: self.first_line,
        }
    }

    fn skip(&mut self, reader: &mut impl BufRead, lines: u64) -> io::Result<()> {
        loop {
            let rest = reader.fill_buf()?;
            let declared = Delimiter::declared(first_line(rest)).filter(|_| self.declared.is_none());
            if rest.is_empty() || (self.first_line > lines && declared.is_none()) {
                return Ok(());
            }
            self.declared = self.declared.or(declared);
            self.skip_line(reader)?;
        }
    }

    fn skip_line(&mut self, reader: &mut impl BufRead) -> io::Result<()> {
        self.first_line += 1;
        let mut is_after_return = false;
        loop {
            let rest = reader.fill_buf()?;
            let (length, is_end) = match rest.first() {
                None => (0, true),
                Some(b'\n') => (1, true),
                Some(_) if is_after_return => (0, true),
                Some(b'\r') => {
                    is_after_return = true;
                    (1, false)
                }
                Some(_) => (first_line(rest).len(), false),
            };
            reader.consume(length);
            self.skipped_bytes += length as u64;
            if is_end {
                return Ok(());
            }
        }
    }
}
