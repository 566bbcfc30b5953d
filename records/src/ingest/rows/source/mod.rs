//! A file or stream, with the settings by which it is read.

mod opening;
mod reading;

use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock};
use std::time::SystemTime;

use hollowcast::advice::{Advice, Message};

use super::folders::Origin;
use super::{CachedChunks, Decided, Expected, Fill, Sheet, TableSettings};
use crate::ingest::bytes::{Delimiter, Duplicates, Encoding, Fault, Format, InputError, Member, TextOptions};
pub(in crate::ingest) use opening::open_file;
#[cfg(feature = "columnar")]
pub(in crate::ingest) use reading::Counted;
pub(in crate::ingest) use reading::Meter;

/// Size of a read buffer.
const READ_BYTES: usize = 256 << 10;

/// Size of a chunk in bytes.
const CHUNK_BYTES: usize = 128 << 10;

/// Number of bytes that are read to detect a format.
pub(in crate::ingest) const DETECTION_BYTES: u64 = 64 << 10;

/// The compression of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::ingest) enum Compression {
    None,
    Gzip,
    Zstd,
    Zip(Member),
}

/// A file or stream that can be read several times.
#[derive(Debug)]
pub struct Source {
    name: String,
    /// The members of an archive share it.
    file: Arc<File>,
    compression: Compression,
    format: Format,
    /// The format that the caller has stated.
    pub(crate) given_format: Option<Format>,
    /// The encoding that the first bytes show.
    encoding: Option<Encoding>,
    table: TableSettings,
    /// For a workbook, its sheet as CSV, once it was read.
    sheet: Option<OnceLock<Sheet>>,
    /// Whether the file is a stream of Arrow. Its format counts as Parquet.
    #[cfg(feature = "columnar")]
    is_frame: bool,
    /// Whether the file has the types of a frame whose rows are elsewhere.
    has_only_types: bool,
    /// Whether a list of texts or lists in Parquet and Arrow may contain null.
    #[cfg_attr(not(feature = "columnar"), allow(dead_code))]
    allows_null_elements: bool,
    chunk_bytes: usize,
    pub(in crate::ingest) cached: OnceLock<CachedChunks>,
    /// Modification time and size when the source was opened.
    written: (Option<SystemTime>, u64),
    stops: Arc<AtomicBool>,
    pub(crate) origin: Origin,
}

impl Source {
    /// Refuses null in the lists of Parquet and Arrow when they are encoded, as inference does for other files.
    pub(crate) fn refuse_null_elements(&mut self) {
        self.allows_null_elements = false;
    }

    /// Sets the delimiter of CSV. `None` keeps the recognised one.
    #[must_use]
    pub fn delimited_by(mut self, delimiter: Option<Delimiter>) -> Self {
        self.table.delimiter = delimiter.or(self.table.delimiter);
        self.reconsider();
        self
    }

    /// Sets the cells of a table that count as empty: `NA` in all columns, or `people=NA` in one.
    #[must_use]
    pub fn with_nulls(mut self, nulls: &[String]) -> Self {
        self.table.nulls = nulls.to_vec();
        self
    }

    /// Sets how a text file or a workbook is read. Options that do not concern the format have no effect.
    #[must_use]
    pub fn with_options(mut self, options: &TextOptions) -> Self {
        self.table.options = options.clone();
        self.table.seen_omissions = options.omit.iter().map(|_| AtomicBool::new(false)).collect();
        self.table.findings = Arc::default();
        if options.inline_comments {
            self.table.options.comment.get_or_insert_with(|| "#".to_owned());
        }
        self.reconsider();
        self
    }

    /// Forgets what the content has settled, after a change of the settings.
    fn reconsider(&mut self) {
        self.table.decided = Decided::default();
        self.sheet = self.sheet.take().map(|_| OnceLock::new());
    }

    /// Tells the first pass over a table which columns it should have.
    pub(crate) fn expect(&mut self, expected: Arc<Expected>) {
        self.table.expected = expected;
        self.reconsider();
    }

    /// Leaves out more columns of the file's type than the options say.
    pub(crate) fn omit_also(&mut self, columns: &[String]) {
        let TableSettings { options, types, seen_omissions, added_omissions, .. } = &mut self.table;
        options.omit.extend(columns.iter().map(|column| format!("{}={column}", types.own)));
        *seen_omissions = options.omit.iter().map(|_| AtomicBool::new(false)).collect();
        *added_omissions += columns.len();
        self.table.findings = Arc::default();
    }

    /// Lets changed records lack these top-level fields.
    pub(crate) fn allow_missing(&mut self, fields: &[String]) {
        self.table.optional_fields = fields.to_vec();
    }

    /// Makes records and objects need these fields, each given after the name of its struct or group.
    pub(crate) fn need_members(&mut self, fields: &BTreeSet<(String, String)>) {
        self.table.needed_members.clone_from(fields);
    }

    /// Lets records have null for these stored fields, because the version does not populate them.
    pub(crate) fn leave_unfilled(&mut self, fields: &BTreeSet<String>) {
        self.table.unfilled.clone_from(fields);
    }

    /// Tells the file its type and all types of the version, which the options may name.
    pub(crate) fn belong_to(&mut self, own: &str, all: &Arc<[String]>) {
        (self.table.types.own, self.table.types.all) = (own.to_owned(), Arc::clone(all));
        self.table.fills = Fill::all_of(&self.table.options.fill, own, all).into();
        self.reconsider();
    }

    /// Makes the rows of CSV keys.
    pub(in crate::ingest) fn of_keys(mut self) -> Self {
        self.table.is_keys = true;
        self
    }

    pub(in crate::ingest) fn table(&self) -> &TableSettings {
        &self.table
    }

    /// Whether the path of the file gives a column its value, as in `country=DE`.
    pub(in crate::ingest) fn has_in_path(&self, column: &str) -> bool {
        self.origin.partition.iter().any(|it| it.name == column)
    }

    /// Advises one more word for null. The option replaces the remembered words, so the advice repeats them.
    pub(crate) fn one_more_null(&self, word: String) -> Message {
        let earlier = self.nulls().iter().filter(|it| !it.is_empty()).cloned().map(Advice::NullWord);
        earlier.fold(Message::from(Advice::NullWord(word)), |all, next| all + " and " + next)
    }

    pub(crate) fn nulls(&self) -> &[String] {
        &self.table.nulls
    }

    pub(crate) fn takes_all_rows(&self) -> bool {
        self.table.options.all_rows
    }

    pub(crate) fn duplicates(&self) -> Option<Duplicates> {
        self.table.options.duplicates
    }

    pub(crate) fn has_only_types(&self) -> bool {
        self.has_only_types
    }

    pub(in crate::ingest) fn is_workbook(&self) -> bool {
        self.sheet.is_some()
    }

    /// Returns the encoding that the file shows, or else the given one.
    pub(in crate::ingest) fn encoding(&self) -> Option<Encoding> {
        self.encoding.or(self.table.options.encoding)
    }

    /// Returns the name for messages.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the format. That of a workbook is [`Format::Csv`].
    #[must_use]
    pub fn format(&self) -> Format {
        if self.records_path().is_some() { Format::Json } else { self.format }
    }

    pub(crate) fn expected(&self) -> &Expected {
        &self.table.expected
    }

    pub(crate) fn is_json(&self) -> bool {
        matches!(self.format, Format::Json | Format::JsonLines)
    }

    /// Returns the path of the records, if the source is JSON and the options give one.
    pub(crate) fn records_path(&self) -> Option<&str> {
        self.table.options.records.as_deref().filter(|_| self.is_json())
    }

    pub(crate) fn has_json_nulls(&self) -> bool {
        !self.table.options.json_nulls.is_empty()
    }

    /// Returns the size of the file in bytes, without decompression.
    pub fn size(&self) -> Result<u64, InputError> {
        if let Compression::Zip(member) = self.compression {
            return Ok(if member.is_empty() { 0 } else { member.bytes });
        }
        self.file.metadata().map(|metadata| metadata.len()).map_err(|source| unreadable(&self.name, source))
    }

    /// Makes reading fail as soon as `stops` is set.
    #[must_use]
    pub fn stopped_by(self, stops: Arc<AtomicBool>) -> Self {
        Self { stops, ..self }
    }

    /// Fails if the file was written to since it was opened, because its records may be incomplete.
    pub(in crate::ingest) fn ensure_unchanged(&self) -> Result<(), InputError> {
        match written(&self.file).map_err(|source| unreadable(&self.name, source))? {
            same if same == self.written => Ok(()),
            _ => Err(InputError::Changed { file: self.name.clone() }),
        }
    }

    /// Whether decompressing the file again would take longer than a [`ChunkCache`](crate::ingest::ChunkCache). With zstd it would not.
    pub(crate) fn is_worth_caching(&self) -> bool {
        matches!(self.compression, Compression::Gzip | Compression::Zip(_))
            && self.records_path().is_none()
            && self.size().is_ok_and(|size| size > self.chunk_bytes as u64)
    }

    /// Returns the size of a chunk.
    pub(in crate::ingest) fn chunk_bytes(&self) -> usize {
        self.chunk_bytes
    }

    /// Changes the size of the chunks, so that a short source has many.
    #[cfg(test)]
    pub(crate) fn in_chunks_of(self, chunk_bytes: usize) -> Self {
        Self { chunk_bytes, ..self }
    }

    /// Returns the error of a fault in a line.
    pub(in crate::ingest) fn error(&self, line: u64, fault: Fault) -> InputError {
        fault.at(&self.name, line)
    }
}

#[cfg(feature = "columnar")]
impl Source {
    pub(in crate::ingest) fn is_frame(&self) -> bool {
        self.is_frame
    }

    pub(in crate::ingest) fn allows_null_elements(&self) -> bool {
        self.allows_null_elements
    }
}

/// What only the other crates of Hollowcast need.
#[doc(hidden)]
impl Source {
    /// Reads a data frame from a file in the streaming format of Arrow. This is for the Python package.
    #[cfg(feature = "columnar")]
    pub fn of_frame(name: String, file: File) -> Result<Self, InputError> {
        Ok(Self { format: Format::Parquet, is_frame: true, ..Self::unrecognised(name, file.into())? })
    }

    /// Lets the types of a frame stand for rows that other machines encode.
    pub fn stand_for_rows(&mut self) {
        self.has_only_types = true;
    }
}

/// The byte order mark of UTF-8, which some editors write.
pub(crate) const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";

pub(in crate::ingest) fn spool_error(name: &str, source: io::Error) -> InputError {
    InputError::Spool { file: name.to_owned(), directory: std::env::temp_dir().display().to_string(), source }
}

fn unreadable(name: &str, source: io::Error) -> InputError {
    InputError::Unreadable { file: name.to_owned(), source }
}

/// Returns the modification time, if the file system has one, and the size.
fn written(file: &File) -> io::Result<(Option<SystemTime>, u64)> {
    let metadata = file.metadata()?;
    Ok((metadata.modified().ok(), metadata.len()))
}
