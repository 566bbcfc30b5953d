//! Unpacks the only file of a zip archive while it is read.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};

use flate2::CrcReader;
use flate2::bufread::DeflateDecoder;
use zip::{CompressionMethod, ZipArchive};

use super::error::shown;

/// The place of a file in its archive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Member {
    start: u64,
    bytes: u64,
    is_deflated: bool,
    checksum: u32,
}

impl Member {
    /// Finds the only file of an archive, and returns it with its name. An error is the reason why there is none.
    pub(super) fn only(archive: &File) -> Result<(Self, String), String> {
        let damaged = |error| format!("this one is damaged or incomplete ({error})");
        let mut archive = ZipArchive::new(BufReader::new(archive)).map_err(damaged)?;
        let files: Vec<_> = archive.file_names().enumerate().filter(|(_, path)| is_data(path)).collect();
        let [(index, _)] = files[..] else {
            let names: Vec<_> = files.iter().take(5).map(|(_, name)| shown(name)).collect();
            return Err(format!("this one has {} files ({})", files.len(), names.join(", ")));
        };
        let file = archive.by_index_raw(index).map_err(damaged)?;
        let is_deflated = match file.compression() {
            _ if file.encrypted() => return Err("this one needs a password".to_owned()),
            CompressionMethod::Stored => false,
            CompressionMethod::Deflated => true,
            _ => return Err("this one has another compression than Deflate".to_owned()),
        };
        let start = file.data_start().ok_or("this one is damaged")?;
        let member = Self { start, bytes: file.compressed_size(), is_deflated, checksum: file.crc32() };
        Ok((member, file.name().to_owned()))
    }

    /// Returns the content. `archive` is at its beginning.
    pub(super) fn read<'a>(
        self,
        mut archive: impl BufRead + Send + 'a,
    ) -> io::Result<Box<dyn Read + Send + 'a>> {
        io::copy(&mut (&mut archive).take(self.start), &mut io::sink())?;
        let packed = archive.take(self.bytes);
        let content: Box<dyn Read + Send> =
            if self.is_deflated { Box::new(DeflateDecoder::new(packed)) } else { Box::new(packed) };
        Ok(Box::new(Checked { content: CrcReader::new(content), checksum: self.checksum }))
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
