//! Opens files, compressed files and streams.

use std::fs::File;
use std::io::{self, BufReader, Read, Seek, SeekFrom, Write};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::SystemTime;

use super::error::InputError;
use super::{BytesRead, Delimiter, Fault, Format};

/// Size of a read buffer.
const READ_BYTES: usize = 256 << 10;

/// Size of a chunk in bytes.
const CHUNK_BYTES: usize = 1 << 20;

/// Number of bytes that are read to detect a format.
const DETECTION_BYTES: u64 = 64 << 10;

/// The compression of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Compression {
    None,
    Gzip,
    Zstd,
}

/// A file or stream that can be read several times.
#[derive(Debug)]
pub struct Source {
    name: String,
    file: File,
    compression: Compression,
    format: Format,
    /// The delimiter of CSV, or two that fit equally well.
    delimiter: Result<Delimiter, [Delimiter; 2]>,
    /// The cells of CSV that count as empty.
    nulls: Vec<String>,
    /// Whether only the types of the values are needed.
    #[cfg_attr(not(feature = "parquet"), allow(dead_code))]
    only_types: bool,
    chunk_bytes: usize,
    /// Modification time and size when the source was opened.
    written: (Option<SystemTime>, u64),
    stops: Arc<AtomicBool>,
}

impl Source {
    /// Opens a file, or standard input for `-`.
    ///
    /// The compression is detected from the first bytes. Without `format`, the first bytes and the extension of the name define the format. Streams are
    /// copied to a temporary file first, because they can be read only once.
    pub fn open(path: &Path, format: Option<Format>) -> Result<Self, InputError> {
        if path == Path::new("-") {
            return Self::spooled("standard input", &mut io::stdin().lock(), format);
        }
        let name = path.display().to_string();
        let mut file = File::open(path).map_err(|source| unreadable(&name, source))?;
        let metadata = file.metadata().map_err(|source| unreadable(&name, source))?;
        if metadata.is_dir() {
            return Err(unreadable(&name, io::Error::from(io::ErrorKind::IsADirectory)));
        }
        if !metadata.is_file() {
            return Self::spooled(&name, &mut file, format);
        }
        Self::new(name, file, format)
    }

    /// Copies the content of `reader` to a temporary file. `name` appears in errors.
    pub fn spooled(name: &str, reader: &mut dyn Read, format: Option<Format>) -> Result<Self, InputError> {
        Self::new(name.to_owned(), spool(name, reader, |source| unreadable(name, source))?, format)
    }

    /// Reads an open file from its beginning. `name` appears in errors. Without `format`, the content and the name define the format.
    pub fn new(name: String, file: File, format: Option<Format>) -> Result<Self, InputError> {
        let compression = compression_of(&file).map_err(|source| unreadable(&name, source))?;
        let written = written(&file).map_err(|source| unreadable(&name, source))?;
        let (delimiter, chunk_bytes, stops) = (Ok(Delimiter::TAB), CHUNK_BYTES, Arc::default());
        Self {
            name,
            file,
            compression,
            format: Format::Csv,
            delimiter,
            nulls: Vec::new(),
            only_types: false,
            chunk_bytes,
            written,
            stops,
        }
        .recognise(format)
    }

    /// Sets the format and the delimiter by the first bytes.
    fn recognise(mut self, given: Option<Format>) -> Result<Self, InputError> {
        let mut beginning = Vec::new();
        // The first pass meets the same error, and knows its line.
        let _ = self.read(&|_| {})?.take(DETECTION_BYTES).read_to_end(&mut beginning);
        let beginning = beginning.strip_prefix(BYTE_ORDER_MARK).unwrap_or(&beginning);
        let format = Format::recognise(&self.name, beginning, given)
            .map_err(|(found, advice)| InputError::Foreign { file: self.name.clone(), found, advice })?;
        if format == Format::Csv {
            self.delimiter = Delimiter::recognise(beginning);
        }
        // Parquet is not read from front to back.
        if format == Format::Parquet && self.compression != Compression::None {
            let file = spool(&self.name, &mut self.read(&|_| {})?, |error| self.read_error(0, error))?;
            return Self::new(self.name, file, Some(format));
        }
        Ok(Self { format, ..self })
    }

    /// Returns this source for a pass that needs only the types of the values.
    pub(super) fn for_types(&self) -> Result<Self, InputError> {
        let file = self.file.try_clone().map_err(|source| unreadable(&self.name, source))?;
        let (name, nulls, stops) = (self.name.clone(), self.nulls.clone(), Arc::clone(&self.stops));
        Ok(Self { name, file, nulls, only_types: true, stops, ..*self })
    }

    /// Sets the delimiter of CSV. `None` keeps the recognised one.
    #[must_use]
    pub fn delimited_by(self, delimiter: Option<Delimiter>) -> Self {
        Self { delimiter: delimiter.map_or(self.delimiter, Ok), ..self }
    }

    /// Sets the cells of CSV that count as empty, such as `NA`.
    #[must_use]
    pub fn with_nulls(self, nulls: &[String]) -> Self {
        Self { nulls: nulls.to_vec(), ..self }
    }

    /// Returns the cells of a row of CSV. Those that stand for null are empty.
    pub(super) fn cells<'r>(&self, row: &'r csv::ByteRecord) -> impl Iterator<Item = &'r [u8]> + Clone {
        row.iter().map(|cell| if self.nulls.iter().any(|null| null.as_bytes() == cell) { &[] } else { cell })
    }

    /// Returns the delimiter of CSV. Fails if it is ambiguous.
    pub(super) fn delimiter(&self) -> Result<Delimiter, InputError> {
        self.delimiter.map_err(|candidates| InputError::Ambiguous { file: self.name.clone(), candidates })
    }

    /// Returns the name for messages.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the format.
    #[must_use]
    pub fn format(&self) -> Format {
        self.format
    }

    /// Returns the size of the file in bytes, without decompression.
    pub fn size(&self) -> Result<u64, InputError> {
        self.file.metadata().map(|metadata| metadata.len()).map_err(|source| unreadable(&self.name, source))
    }

    /// Makes reading fail as soon as `stops` is set.
    #[must_use]
    pub fn stopped_by(self, stops: Arc<AtomicBool>) -> Self {
        Self { stops, ..self }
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
    pub(super) fn in_chunks_of(self, chunk_bytes: usize) -> Self {
        Self { chunk_bytes, ..self }
    }

    /// Reads the decompressed content from the beginning; Parquet as JSON lines. There can be only one reader at a time, because readers share the position in the file.
    pub(super) fn read<'a>(
        &self,
        bytes_read: &'a BytesRead<'a>,
    ) -> Result<Box<dyn Read + Send + 'a>, InputError> {
        let unreadable = |source| unreadable(&self.name, source);
        let mut file = self.file.try_clone().map_err(unreadable)?;
        file.seek(SeekFrom::Start(0)).map_err(unreadable)?;
        let meter = Meter { bytes_read, stops: Arc::clone(&self.stops) };
        #[cfg(feature = "parquet")]
        if self.format == Format::Parquet {
            let lines = super::parquet::ParquetLines::open(file, meter, self.only_types);
            return Ok(Box::new(lines.map_err(unreadable)?));
        }
        let counted = BufReader::with_capacity(READ_BYTES, Counted { file, meter });
        let file: Box<dyn Read + Send> = match self.compression {
            Compression::None => return Ok(Box::new(counted)),
            Compression::Gzip => Box::new(flate2::bufread::MultiGzDecoder::new(counted)),
            Compression::Zstd => {
                Box::new(zstd::stream::read::Decoder::with_buffer(counted).map_err(unreadable)?)
            }
        };
        // A single buffer of compressed bytes can take minutes to parse, so the plain bytes are stopped too.
        Ok(Box::new(Counted { file, meter: Meter { bytes_read: &|_| {}, stops: Arc::clone(&self.stops) } }))
    }

    /// Returns the error of a read that failed after `line` lines.
    pub(super) fn read_error(&self, line: u64, source: io::Error) -> InputError {
        let compression = match self.compression {
            Compression::None => return unreadable(&self.name, source),
            Compression::Gzip => "gzip",
            Compression::Zstd => "zstd",
        };
        InputError::Damaged { file: self.name.clone(), line, compression, source }
    }

    /// Returns the error of a fault in a line.
    pub(super) fn error(&self, line: u64, fault: Fault) -> InputError {
        fault.at(&self.name, line)
    }
}

/// The byte order mark of UTF-8, which some editors write.
pub(crate) const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";

fn compression_of(mut file: &File) -> io::Result<Compression> {
    let mut beginning = Vec::new();
    file.seek(SeekFrom::Start(0))?;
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
    let spooled = |source| InputError::Spool {
        file: name.to_owned(),
        directory: std::env::temp_dir().display().to_string(),
        source,
    };
    let mut file = tempfile::tempfile().map_err(spooled)?;
    let mut buffer = Vec::with_capacity(READ_BYTES);
    while stream.take(READ_BYTES as u64).read_to_end(&mut buffer).map_err(&read_error)? > 0 {
        file.write_all(&buffer).map_err(spooled)?;
        buffer.clear();
    }
    Ok(file)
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

struct Counted<'a, R> {
    file: R,
    meter: Meter<'a>,
}

impl<R: Read> Read for Counted<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.file.read(buffer)?;
        self.meter.advance(count as u64)?;
        Ok(count)
    }
}
