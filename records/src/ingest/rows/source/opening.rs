//! Opens files and streams, and recognises their compression, encoding and format.

use std::fs::File;
use std::io::{self, Read, Seek, Write};
use std::path::Path;
use std::sync::{Arc, OnceLock};

use super::{
    CHUNK_BYTES, Compression, DETECTION_BYTES, READ_BYTES, Source, spool_error, unreadable, written,
};
use crate::ingest::bytes::{Encoding, Format, InputError, Member, is_workbook, may_be_packed};
use crate::ingest::rows::TableSettings;
use crate::ingest::rows::folders::{Origin, is_of_databricks};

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
    pub(in crate::ingest) fn of_member(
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
        let mut copy = Self::new(self.name, file, format)?;
        copy.origin.is_unchecked_part |= self.origin.is_unchecked_part;
        Ok(copy)
    }

    pub(super) fn unrecognised(name: String, file: Arc<File>) -> Result<Self, InputError> {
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
            cached: std::sync::OnceLock::new(),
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
                    self.origin.is_unchecked_part = is_of_databricks(Path::new(&inner.replace('\\', "/")));
                    (self.compression, name) = (Compression::Zip(member), inner);
                    beginning = first_bytes(self.read(&|_| {})?);
                }
                Err(reason) => why_packed = Some(reason),
            }
        }
        self.encoding = Encoding::of_mark(&beginning);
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
}

/// Opens a file, or a temporary copy of a stream, and returns it with its name for messages.
pub(in crate::ingest) fn open_file(path: &Path) -> Result<(String, File), InputError> {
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
