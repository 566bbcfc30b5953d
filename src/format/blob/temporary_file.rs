//! The temporary file of a blob.

use std::fs::File;
use std::io::{self, Write};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use xxhash_rust::xxh3::Xxh3Default;

use crate::cache::{BLOCK, Charge};
use crate::format::FormatError;
use crate::segment::map_range;

/// The most bytes that are read at once to hash them.
const READ_BYTES: u64 = 256 << 10;

/// A temporary file without a name, written by many threads at once.
#[derive(Debug)]
pub(super) struct TemporaryFile {
    file: File,
    folder: PathBuf,
    end: AtomicU64,
    /// Its share of the limit, if it is in a state directory.
    charge: Charge,
}

impl TemporaryFile {
    /// Creates a file in `folder`, or in the system's folder for temporary files.
    pub(super) fn new(folder: Option<&Path>) -> Result<Self, FormatError> {
        let folder = folder.map_or_else(std::env::temp_dir, Path::to_owned);
        match tempfile::tempfile_in(&folder) {
            Ok(file) => Ok(Self { file, charge: Charge::in_folder(&folder), folder, end: AtomicU64::new(0) }),
            Err(source) => Err(FormatError::Temporary { folder, source }),
        }
    }

    /// Reserves `length` bytes for a writer. Reserved bytes that are not written take no space on disk.
    pub(super) fn reserve(&self, length: u64) -> RangeWriter<'_> {
        let start = self.end.fetch_add(length, Ordering::Relaxed);
        let (file, charge, hasher) = (&self.file, &self.charge, Xxh3Default::new());
        RangeWriter { file, charge, start, position: start, end: start + length, hasher }
    }

    pub(super) fn read_at(&self, position: u64, bytes: &mut [u8]) -> io::Result<()> {
        self.file.read_exact_at(bytes, position)
    }

    /// Reads written bytes again, and returns what should be their [`RangeWriter::hash`].
    pub(super) fn hash_at(&self, position: u64, length: u64) -> io::Result<u64> {
        let (mut hasher, mut buffer) = (Xxh3Default::new(), vec![0; length.min(READ_BYTES) as usize]);
        for start in (0..length).step_by(READ_BYTES as usize) {
            let bytes = &mut buffer[..(length - start).min(READ_BYTES) as usize];
            self.read_at(position + start, bytes)?;
            hasher.update(bytes);
        }
        Ok(hasher.digest())
    }

    /// Returns written bytes without a copy. The file must not be written afterwards.
    pub(super) fn map(&self, position: u64, length: usize) -> io::Result<Bytes> {
        map_range(&self.file, position, length).map(Bytes::from_owner)
    }

    #[cfg(test)]
    pub(super) fn flip_bit(&self, position: u64) {
        let mut byte = [0];
        self.read_at(position, &mut byte).unwrap();
        self.file.write_all_at(&[byte[0] ^ 1], position).unwrap();
    }

    pub(super) fn error(&self, source: io::Error) -> FormatError {
        FormatError::Temporary { folder: self.folder.clone(), source }
    }
}

/// Writes a reserved range of a [`TemporaryFile`].
pub(super) struct RangeWriter<'a> {
    file: &'a File,
    charge: &'a Charge,
    pub(super) start: u64,
    position: u64,
    end: u64,
    hasher: Xxh3Default,
}

impl RangeWriter<'_> {
    /// Returns the number of written bytes.
    pub(super) fn written(&self) -> u64 {
        self.position - self.start
    }

    /// Returns the hash of the written bytes.
    pub(super) fn hash(&self) -> u64 {
        self.hasher.digest()
    }
}

impl Write for RangeWriter<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let length = (self.end - self.position).min(bytes.len() as u64) as usize;
        // A range may begin in a block that nobody has written.
        let from = if self.position == self.start { self.start - self.start % BLOCK } else { self.position };
        self.charge.add(from, self.position - from + length as u64)?;
        let written = self.file.write_at(&bytes[..length], self.position)?;
        self.hasher.update(&bytes[..written]);
        self.position += written as u64;
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
