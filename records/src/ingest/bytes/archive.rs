//! Lists the files of a zip archive, and unpacks one while it is read.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom};

use flate2::CrcReader;
use flate2::bufread::DeflateDecoder;
use zip::{CompressionMethod, ZipArchive};

use super::shown;

/// The largest number of parts in an archive, of links between them, of sheets, and of number formats.
pub(in crate::ingest) const MAX_ENTRIES: usize = 1 << 18;

/// The directory of an archive. Errors are the reason why it cannot be read.
pub(in crate::ingest) struct Archive<'f> {
    zip: ZipArchive<BufReader<&'f File>>,
    paths: Vec<String>,
}

impl<'f> Archive<'f> {
    pub(in crate::ingest) fn open(file: &'f File) -> Result<Self, String> {
        if stated_parts(file).map_err(damaged)? > MAX_ENTRIES as u64 {
            return Err(format!("this one has more than {MAX_ENTRIES} files"));
        }
        let zip = ZipArchive::new(BufReader::new(file)).map_err(damaged)?;
        let paths = zip.file_names().map(|path| path.map(String::from).map_err(damaged));
        Ok(Self { paths: paths.collect::<Result<_, _>>()?, zip })
    }

    /// Returns the index and the path of each file.
    pub(in crate::ingest) fn files(&self) -> Vec<(usize, String)> {
        self.paths.iter().cloned().enumerate().filter(|(_, path)| is_data(path)).collect()
    }

    /// Whether the archive is a workbook or another document of an office program.
    pub(in crate::ingest) fn is_document(&self) -> bool {
        let parts = ["_rels/.rels", "xl/workbook.xml", "mimetype"];
        self.paths
            .iter()
            .any(|path| parts.contains(&path.replace('\\', "/").to_lowercase().trim_start_matches('/')))
    }

    pub(in crate::ingest) fn member(&mut self, index: usize) -> Result<Member, String> {
        let file = self.zip.by_index_raw(index).map_err(damaged)?;
        let is_deflated = match file.compression() {
            _ if file.encrypted() => return Err("this one needs a password".to_owned()),
            CompressionMethod::Stored => false,
            CompressionMethod::Deflated => true,
            _ => return Err("this one has another compression than Deflate".to_owned()),
        };
        let start = file.data_start().ok_or("this one is damaged")?;
        Ok(Member {
            start,
            bytes: file.compressed_size(),
            plain_bytes: file.size(),
            is_deflated,
            checksum: file.crc32(),
        })
    }
}

fn damaged(error: impl std::fmt::Display) -> String {
    format!("this one is damaged or incomplete ({error})")
}

/// The place of a file in its archive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::ingest) struct Member {
    pub(in crate::ingest) start: u64,
    pub(in crate::ingest) bytes: u64,
    /// No more is unpacked.
    plain_bytes: u64,
    is_deflated: bool,
    checksum: u32,
}

impl Member {
    /// Finds the only file of an archive, and returns it with its name. An error is the reason why there is none.
    pub(in crate::ingest) fn only(archive: &File) -> Result<(Self, String), String> {
        let mut archive = Archive::open(archive)?;
        let files = archive.files();
        let [(index, name)] = &files[..] else {
            let names: Vec<_> = files.iter().take(5).map(|(_, name)| shown(name)).collect();
            return Err(format!("this one has {} files ({})", files.len(), names.join(", ")));
        };
        // Without Zip64, the stated size of a file above 4 GiB has wrapped around.
        Ok((Self { plain_bytes: u64::MAX, ..archive.member(*index)? }, name.clone()))
    }

    pub(in crate::ingest) fn is_empty(self) -> bool {
        self.plain_bytes == 0
    }

    /// Returns the content of the `packed` bytes.
    pub(in crate::ingest) fn read<'a>(self, packed: impl BufRead + Send + 'a) -> Box<dyn Read + Send + 'a> {
        let content: Box<dyn Read + Send> =
            if self.is_deflated { Box::new(DeflateDecoder::new(packed)) } else { Box::new(packed) };
        Box::new(Checked { content: CrcReader::new(content.take(self.plain_bytes)), checksum: self.checksum })
    }
}

/// Whether an entry is neither a folder nor a file that macOS or Windows adds. PowerShell may write backslashes.
fn is_data(path: &str) -> bool {
    let name = path.rsplit(['/', '\\']).next().unwrap_or_default();
    let is_added = path.starts_with("__MACOSX/") || name.starts_with("._");
    !is_added && !matches!(name, "" | ".DS_Store" | "Thumbs.db" | "desktop.ini")
}

/// Fails at the end of a content that has another checksum.
struct Checked<R> {
    content: CrcReader<R>,
    checksum: u32,
}

impl<R: Read> Read for Checked<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        match self.content.read(buffer)? {
            0 if !buffer.is_empty() && self.content.crc().sum() != self.checksum => {
                Err(io::Error::new(io::ErrorKind::InvalidData, "the checksum does not match"))
            }
            count => Ok(count),
        }
    }
}

/// Returns the number of parts that the end of an archive states in the format ZIP64, or 0. The older format has at most 65,535.
pub(in crate::ingest) fn stated_parts(mut file: &File) -> io::Result<u64> {
    const END_BYTES: u64 = 128 << 10;
    let (mut end, start) = (Vec::new(), file.metadata()?.len().saturating_sub(END_BYTES));
    file.seek(SeekFrom::Start(start))?;
    file.take(END_BYTES).read_to_end(&mut end)?;
    // Compressed bytes may look like the signature, but hardly with the small size of such a record after it.
    let number = |at: usize| Some(u64::from_le_bytes(*end.get(at..)?.first_chunk()?));
    let records = memchr::memmem::find_iter(&end, b"PK\x06\x06");
    let records = records.filter(|at| number(at + 4).is_some_and(|size| size < END_BYTES));
    Ok(records.filter_map(|at| number(at + 24).max(number(at + 32))).max().unwrap_or(0))
}
