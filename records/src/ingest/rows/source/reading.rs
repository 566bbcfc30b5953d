//! Reads the content of a source as bytes or as text, and reports the progress.

use std::fs::File;
use std::io::{self, BufReader, Cursor, Read, Seek, SeekFrom};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use super::{BYTE_ORDER_MARK, Compression, READ_BYTES, Source, unreadable};
use crate::ingest::bytes::{BytesRead, Format, InputError};
use crate::ingest::rows::Sheet;

impl Source {
    /// Fails if reading was stopped.
    pub(in crate::ingest) fn ensure_running(&self) -> io::Result<()> {
        Meter { bytes_read: &|_| {}, stops: Arc::clone(&self.stops) }.advance(0)
    }

    /// Returns the file at its beginning. There can be only one reader at a time, because readers share the position in the file.
    pub(in crate::ingest) fn rewound<'a>(
        &self,
        bytes_read: &'a BytesRead<'a>,
    ) -> Result<Counted<'a, File>, InputError> {
        let file = self.file.try_clone().and_then(|mut file| file.rewind().map(|()| file));
        let meter = Meter { bytes_read, stops: Arc::clone(&self.stops) };
        Ok(Counted { file: file.map_err(|source| unreadable(&self.name, source))?, meter })
    }

    /// Reads the decompressed content from the beginning, with one reader at a time.
    pub(in crate::ingest) fn read<'a>(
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

    /// Returns the size of the decompressed content, but reads and counts at most `limit` bytes of it.
    pub(crate) fn plain_size(&self, limit: u64) -> Option<u64> {
        io::copy(&mut self.read(&|_| {}).ok()?.take(limit), &mut io::sink()).ok()
    }

    /// Reads the content as UTF-8 without a byte order mark, and a workbook as CSV. There can be only one reader at a time.
    pub(in crate::ingest) fn read_text<'a>(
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
    pub(in crate::ingest) fn sheet(&self) -> Result<Option<&Sheet>, InputError> {
        let Some(sheet) = &self.sheet else { return Ok(None) };
        if sheet.get().is_none() {
            let file = self.file.try_clone().map_err(|source| unreadable(&self.name, source))?;
            let meter = Meter { bytes_read: &|_| {}, stops: Arc::clone(&self.stops) };
            let _ = sheet.set(Sheet::of(self, file, &meter)?);
        }
        Ok(sheet.get())
    }

    /// Returns the error of a read that failed after `line` lines.
    pub(in crate::ingest) fn read_error(&self, line: u64, source: io::Error) -> InputError {
        let compression = match self.compression {
            Compression::None => return unreadable(&self.name, source),
            Compression::Gzip => "gzip",
            Compression::Zstd => "zstd",
            Compression::Zip(_) => "zip",
        };
        InputError::Damaged { file: self.name.clone(), line, compression, source }
    }
}

/// Reports the progress of a reader, and stops it.
pub(in crate::ingest) struct Meter<'a> {
    bytes_read: &'a BytesRead<'a>,
    stops: Arc<AtomicBool>,
}

impl Meter<'_> {
    pub(in crate::ingest) fn advance(&self, bytes: u64) -> io::Result<()> {
        if self.stops.load(Ordering::Relaxed) {
            return Err(io::Error::other("reading was stopped"));
        }
        (self.bytes_read)(bytes);
        Ok(())
    }
}

pub(in crate::ingest) struct Counted<'a, R> {
    pub(in crate::ingest) file: R,
    pub(in crate::ingest) meter: Meter<'a>,
}

impl<R: Read> Read for Counted<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.file.read(buffer)?;
        self.meter.advance(count as u64)?;
        Ok(count)
    }
}
