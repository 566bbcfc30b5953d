//! Opens files, compressed files and streams.

use std::fs::File;
use std::io::{self, BufReader, Cursor, Read, Seek, SeekFrom, Write};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::SystemTime;

use super::archive::Member;
use super::error::InputError;
use super::folders::Origin;
use super::format::{is_workbook, may_be_packed};
use super::table::{Sheet, TableSettings};
use super::{BytesRead, Delimiter, Duplicates, Encoding, Expected, Fault, Format, TextOptions};

/// Size of a read buffer.
const READ_BYTES: usize = 256 << 10;

/// Size of a chunk in bytes.
const CHUNK_BYTES: usize = 128 << 10;

/// Number of bytes that are read to detect a format.
pub(super) const DETECTION_BYTES: u64 = 64 << 10;

/// The compression of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Compression {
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
    /// Modification time and size when the source was opened.
    written: (Option<SystemTime>, u64),
    stops: Arc<AtomicBool>,
    pub(crate) origin: Origin,
}

impl Source {
    /// Opens a file, or standard input for `-`.
    ///
    /// The compression is detected from the first bytes. Without `format`, the first bytes and the extension of the name define the format. Streams are
    /// copied to a temporary file first, because they can be read only once.
    pub fn open(path: &Path, format: Option<Format>) -> Result<Self, InputError> {
        let (name, file) = open_file(path)?;
        Self::new(name, file, format)
    }

    /// Copies the content of `reader` to a temporary file. `name` appears in errors.
    pub fn spooled(name: &str, reader: &mut dyn Read, format: Option<Format>) -> Result<Self, InputError> {
        Self::new(name.to_owned(), spool(name, reader, |source| unreadable(name, source))?, format)
    }

    /// Reads an open file from its beginning. `name` appears in errors. Without `format`, the content and the name define the format.
    pub fn new(name: String, file: File, format: Option<Format>) -> Result<Self, InputError> {
        Self::unrecognised(name, file.into())?.recognise(format)
    }

    /// Reads one of the files in an archive.
    pub(super) fn of_member(
        name: String,
        archive: Arc<File>,
        member: Member,
        format: Option<Format>,
    ) -> Result<Self, InputError> {
        let source = Self { compression: Compression::Zip(member), ..Self::unrecognised(name, archive)? };
        if compression_of(source.read(&|_| {})?).is_ok_and(|inner| inner != Compression::None) {
            return source.unpacked(format);
        }
        source.recognise(format)
    }

    /// Reads a temporary copy of the decompressed content.
    fn unpacked(self, format: Option<Format>) -> Result<Self, InputError> {
        let file = spool(&self.name, &mut self.read(&|_| {})?, |error| self.read_error(0, error))?;
        Self::new(self.name, file, format)
    }

    fn unrecognised(name: String, file: Arc<File>) -> Result<Self, InputError> {
        let compression = (&*file)
            .rewind()
            .and_then(|()| compression_of(&*file))
            .map_err(|source| unreadable(&name, source))?;
        let written = written(&file).map_err(|source| unreadable(&name, source))?;
        let (chunk_bytes, stops) = (CHUNK_BYTES, Arc::default());
        Ok(Self {
            name,
            file,
            compression,
            format: Format::Csv,
            given_format: None,
            encoding: None,
            table: TableSettings::default(),
            sheet: None,
            #[cfg(feature = "columnar")]
            is_frame: false,
            has_only_types: false,
            allows_null_elements: true,
            chunk_bytes,
            written,
            stops,
            origin: Origin::default(),
        })
    }

    /// Sets the format and the encoding by the first bytes.
    fn recognise(mut self, given: Option<Format>) -> Result<Self, InputError> {
        let first_bytes = |reader: Box<dyn Read + Send>| {
            let mut beginning = Vec::new();
            // The first pass meets the same error, and knows its line.
            let _ = reader.take(DETECTION_BYTES).read_to_end(&mut beginning);
            beginning
        };
        let mut beginning = first_bytes(self.read(&|_| {})?);
        let (mut name, mut why_packed) = (self.name.clone(), None);
        if self.compression == Compression::None && may_be_packed(&name, &beginning) {
            match Member::only(&self.file) {
                Ok((member, inner)) => {
                    (self.compression, name) = (Compression::Zip(member), inner);
                    beginning = first_bytes(self.read(&|_| {})?);
                }
                Err(reason) => why_packed = Some(reason),
            }
        }
        self.encoding = Encoding::recognise(&beginning);
        if self.encoding.is_some() {
            beginning = first_bytes(self.read_text(&|_| {})?);
        }
        let is_workbook = is_workbook(&name, &beginning) && matches!(given, None | Some(Format::Csv));
        let format = if is_workbook { Ok(Format::Csv) } else { Format::recognise(&name, &beginning, given) };
        let format = format.map_err(|(found, advice)| {
            let error = InputError::Foreign { file: self.name.clone(), found, advice };
            why_packed
                .filter(|_| found.contains("zip"))
                .map(Into::into)
                .into_iter()
                .fold(error, InputError::advising)
        })?;
        // Parquet and workbooks are not read from front to back.
        if (format == Format::Parquet || is_workbook) && self.compression != Compression::None {
            return self.unpacked(Some(format));
        }
        Ok(Self { format, given_format: given, sheet: is_workbook.then(OnceLock::new), ..self })
    }

    /// Refuses null in the lists of Parquet and Arrow when they are encoded, as inference does for other files.
    pub(crate) fn refuse_null_elements(&mut self) {
        self.allows_null_elements = false;
    }

    /// Sets the delimiter of CSV. `None` keeps the recognised one.
    #[must_use]
    pub fn delimited_by(mut self, delimiter: Option<Delimiter>) -> Self {
        self.table.delimiter = delimiter.or(self.table.delimiter);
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
        (self.table.options, self.table.footer_start) = (options.clone(), OnceLock::new());
        self.table.seen_omissions = options.omit.iter().map(|_| AtomicBool::new(false)).collect();
        if options.inline_comments {
            self.table.options.comment.get_or_insert_with(|| "#".to_owned());
        }
        self.sheet = self.sheet.map(|_| OnceLock::new());
        self
    }

    /// Tells the first pass over a table which columns it should have.
    pub(crate) fn expect(&mut self, expected: Arc<Expected>) {
        self.table.expected = expected;
    }

    /// Tells a workbook its type and all types of the version, by which the options may name its sheet.
    pub(crate) fn belong_to(&mut self, own: &str, all: &Arc<[String]>) {
        (self.table.types.own, self.table.types.all) = (own.to_owned(), Arc::clone(all));
        self.sheet = self.sheet.take().map(|_| OnceLock::new());
    }

    /// Makes the rows of CSV keys.
    pub(super) fn of_keys(mut self) -> Self {
        self.table.is_keys = true;
        self
    }

    pub(super) fn table(&self) -> &TableSettings {
        &self.table
    }

    pub(crate) fn duplicates(&self) -> Option<Duplicates> {
        self.table.options.duplicates
    }

    pub(crate) fn has_only_types(&self) -> bool {
        self.has_only_types
    }

    pub(super) fn is_workbook(&self) -> bool {
        self.sheet.is_some()
    }

    /// Returns the encoding that the file shows, or else the given one.
    pub(super) fn encoding(&self) -> Option<Encoding> {
        self.encoding.or(self.table.options.encoding)
    }

    /// Returns the given encoding, if the file is converted from it.
    pub(super) fn assumed_encoding(&self) -> Option<Encoding> {
        let is_assumed = self.encoding.is_none() && self.format != Format::Parquet && !self.is_workbook();
        self.table.options.encoding.filter(|given| is_assumed && given.name() != "UTF-8")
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

    /// Fails if reading was stopped.
    pub(super) fn ensure_running(&self) -> io::Result<()> {
        Meter { bytes_read: &|_| {}, stops: Arc::clone(&self.stops) }.advance(0)
    }

    /// Fails if the file was written to since it was opened, because its records may be incomplete.
    pub(super) fn ensure_unchanged(&self) -> Result<(), InputError> {
        match written(&self.file).map_err(|source| unreadable(&self.name, source))? {
            same if same == self.written => Ok(()),
            _ => Err(InputError::Changed { file: self.name.clone() }),
        }
    }

    /// Returns the size of a chunk.
    pub(super) fn chunk_bytes(&self) -> usize {
        self.chunk_bytes
    }

    /// Changes the size of the chunks, so that a short source has many.
    #[cfg(test)]
    pub(crate) fn in_chunks_of(self, chunk_bytes: usize) -> Self {
        Self { chunk_bytes, ..self }
    }

    /// Returns the file at its beginning. There can be only one reader at a time, because readers share the position in the file.
    pub(super) fn rewound<'a>(&self, bytes_read: &'a BytesRead<'a>) -> Result<Counted<'a, File>, InputError> {
        let file = self.file.try_clone().and_then(|mut file| file.rewind().map(|()| file));
        let meter = Meter { bytes_read, stops: Arc::clone(&self.stops) };
        Ok(Counted { file: file.map_err(|source| unreadable(&self.name, source))?, meter })
    }

    /// Reads the decompressed content from the beginning, with one reader at a time.
    pub(super) fn read<'a>(
        &self,
        bytes_read: &'a BytesRead<'a>,
    ) -> Result<Box<dyn Read + Send + 'a>, InputError> {
        let unreadable = |source| unreadable(&self.name, source);
        let (mut file, mut length) = (self.rewound(bytes_read)?, u64::MAX);
        if let Compression::Zip(member) = self.compression {
            file.file.seek(SeekFrom::Start(member.start)).map_err(unreadable)?;
            length = member.bytes;
        }
        let counted = BufReader::with_capacity(READ_BYTES, file.take(length));
        let file: Box<dyn Read + Send> = match self.compression {
            Compression::None => return Ok(Box::new(counted)),
            Compression::Gzip => Box::new(flate2::bufread::MultiGzDecoder::new(counted)),
            Compression::Zip(member) => member.read(counted),
            Compression::Zstd => {
                Box::new(zstd::stream::read::Decoder::with_buffer(counted).map_err(unreadable)?)
            }
        };
        // A single buffer of compressed bytes can take minutes to parse, so the plain bytes are stopped too.
        Ok(Box::new(Counted { file, meter: Meter { bytes_read: &|_| {}, stops: Arc::clone(&self.stops) } }))
    }

    /// Reads the content as UTF-8 without a byte order mark, and a workbook as CSV. There can be only one reader at a time.
    pub(super) fn read_text<'a>(
        &self,
        bytes_read: &'a BytesRead<'a>,
    ) -> Result<Box<dyn Read + Send + 'a>, InputError> {
        if let Some(sheet) = self.sheet()? {
            let file = sheet.text.try_clone().and_then(|mut file| file.rewind().map(|()| file));
            let file = file.map_err(|source| unreadable(&self.name, source))?;
            bytes_read(self.size()?);
            let meter = Meter { bytes_read: &|_| {}, stops: Arc::clone(&self.stops) };
            return Ok(Box::new(Counted { file, meter }));
        }
        let (mut reader, mut beginning) = (self.read(bytes_read)?, Vec::new());
        if let Some(encoding) = self.encoding().filter(|_| self.format != Format::Parquet) {
            reader = encoding.decode(reader);
        }
        let read = (&mut reader).take(BYTE_ORDER_MARK.len() as u64).read_to_end(&mut beginning);
        read.map_err(|error| self.read_error(0, error))?;
        if beginning == BYTE_ORDER_MARK {
            beginning.clear();
        }
        Ok(Box::new(Cursor::new(beginning).chain(reader)))
    }

    /// Returns the sheet of a workbook, which the first call converts.
    pub(super) fn sheet(&self) -> Result<Option<&Sheet>, InputError> {
        let Some(sheet) = &self.sheet else { return Ok(None) };
        if sheet.get().is_none() {
            let file = self.file.try_clone().map_err(|source| unreadable(&self.name, source))?;
            let meter = Meter { bytes_read: &|_| {}, stops: Arc::clone(&self.stops) };
            let _ = sheet.set(Sheet::of(self, file, &meter)?);
        }
        Ok(sheet.get())
    }

    /// Returns the error of a read that failed after `line` lines.
    pub(super) fn read_error(&self, line: u64, source: io::Error) -> InputError {
        let compression = match self.compression {
            Compression::None => return unreadable(&self.name, source),
            Compression::Gzip => "gzip",
            Compression::Zstd => "zstd",
            Compression::Zip(_) => "zip",
        };
        InputError::Damaged { file: self.name.clone(), line, compression, source }
    }

    /// Returns the error of a fault in a line.
    pub(super) fn error(&self, line: u64, fault: Fault) -> InputError {
        fault.at(&self.name, line)
    }
}

#[cfg(feature = "columnar")]
impl Source {
    /// Reads a data frame from a file in the streaming format of Arrow. This is for the Python package.
    #[doc(hidden)]
    pub fn of_frame(name: String, file: File) -> Result<Self, InputError> {
        Ok(Self { format: Format::Parquet, is_frame: true, ..Self::unrecognised(name, file.into())? })
    }

    /// Lets the types of a frame stand for rows that other machines [encode](super::BatchEncoder).
    #[doc(hidden)]
    pub fn stand_for_rows(&mut self) {
        self.has_only_types = true;
    }

    pub(super) fn is_frame(&self) -> bool {
        self.is_frame
    }

    pub(super) fn allows_null_elements(&self) -> bool {
        self.allows_null_elements
    }
}

/// The byte order mark of UTF-8, which some editors write.
pub(crate) const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";

/// Opens a file, or a temporary copy of a stream, and returns it with its name for messages.
pub(super) fn open_file(path: &Path) -> Result<(String, File), InputError> {
    let copy = |name: &str, stream: &mut dyn Read| {
        Ok((name.to_owned(), spool(name, stream, |source| unreadable(name, source))?))
    };
    if path == Path::new("-") {
        return copy("standard input", &mut io::stdin().lock());
    }
    let name = path.display().to_string();
    let mut file = File::open(path).map_err(|source| unreadable(&name, source))?;
    let metadata = file.metadata().map_err(|source| unreadable(&name, source))?;
    if metadata.is_dir() {
        return Err(unreadable(&name, io::Error::from(io::ErrorKind::IsADirectory)));
    }
    if metadata.is_file() { Ok((name, file)) } else { copy(&name, &mut file) }
}

fn compression_of(file: impl Read) -> io::Result<Compression> {
    let mut beginning = Vec::new();
    file.take(4).read_to_end(&mut beginning)?;
    Ok(match beginning.as_slice() {
        [0x1f, 0x8b, ..] => Compression::Gzip,
        [0x28, 0xb5, 0x2f, 0xfd] => Compression::Zstd,
        _ => Compression::None,
    })
}

/// Copies a stream to an unnamed temporary file.
fn spool(
    name: &str,
    stream: &mut dyn Read,
    read_error: impl Fn(io::Error) -> InputError,
) -> Result<File, InputError> {
    let spooled = |source| spool_error(name, source);
    let mut file = tempfile::tempfile().map_err(spooled)?;
    let mut buffer = Vec::with_capacity(READ_BYTES);
    while stream.take(READ_BYTES as u64).read_to_end(&mut buffer).map_err(&read_error)? > 0 {
        file.write_all(&buffer).map_err(spooled)?;
        buffer.clear();
    }
    Ok(file)
}

pub(super) fn spool_error(name: &str, source: io::Error) -> InputError {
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

/// Reports the progress of a reader, and stops it.
pub(super) struct Meter<'a> {
    bytes_read: &'a BytesRead<'a>,
    stops: Arc<AtomicBool>,
}

impl Meter<'_> {
    pub(super) fn advance(&self, bytes: u64) -> io::Result<()> {
        if self.stops.load(Ordering::Relaxed) {
            return Err(io::Error::other("reading was stopped"));
        }
        (self.bytes_read)(bytes);
        Ok(())
    }
}

pub(super) struct Counted<'a, R> {
    pub(super) file: R,
    pub(super) meter: Meter<'a>,
}

impl<R: Read> Read for Counted<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.file.read(buffer)?;
        self.meter.advance(count as u64)?;
        Ok(count)
    }
}
