//! Temporary storage for more records than a process should keep in its memory.
//!
//! A [`Spool`] fills one chunk of memory at a time. A full chunk is written to a file without a name and mapped: its bytes then belong to the page
//! cache, and the operating system can write them to disk when memory is short.

use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};

use super::{CacheError, StateDirectory, is_shortage, with_room};
use crate::segment::MappedWords;

/// Number of bits of an offset that count words in a chunk.
const WORD_BITS: u32 = 32;

/// The position of a record in its [`Spool`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SpoolOffset(u64);

impl SpoolOffset {
    fn new(chunk: usize, word: usize) -> Self {
        Self(((chunk as u64) << WORD_BITS) | word as u64)
    }

    fn chunk(self) -> usize {
        (self.0 >> WORD_BITS) as usize
    }

    fn word(self) -> usize {
        (self.0 & ((1 << WORD_BITS) - 1)) as usize
    }
}

/// A growing list of records that moves to temporary files. The files are removed when it is dropped, or when the process ends.
#[derive(Debug)]
pub struct Spool {
    folder: PathBuf,
    /// Makes room if the disk is full.
    directory: Option<StateDirectory>,
    chunk_words: usize,
    /// Full chunks, in order.
    spilled: Vec<MappedWords>,
    /// The current chunk. Its index is the number of spilled chunks.
    filling: Vec<u64>,
}

impl Spool {
    /// Creates a spool that uses about `chunk_bytes` bytes of memory. Its files are in `folder`, or in the system's folder for temporary files.
    #[must_use]
    pub fn new(folder: Option<&Path>, chunk_bytes: u64) -> Self {
        Self {
            folder: folder.map_or_else(std::env::temp_dir, Path::to_owned),
            directory: None,
            chunk_words: chunk_bytes.div_ceil(8) as usize,
            spilled: Vec::new(),
            filling: Vec::new(),
        }
    }

    /// If the disk is full, evicts unused sections of `directory`, and then uses the system's folder for temporary files.
    pub(crate) fn evicting(self, directory: Option<&StateDirectory>) -> Self {
        Self { directory: directory.cloned(), ..self }
    }

    /// Appends a record and returns its position. A record that is larger than a chunk gets a file of its own.
    ///
    /// # Errors
    /// [`CacheError`] if a full chunk cannot be written. The spool then contains all records but this one.
    pub fn push(&mut self, words: &[u64]) -> Result<SpoolOffset, CacheError> {
        if self.filling.len() + words.len() > self.chunk_words && !self.filling.is_empty() {
            self.spilled.push(self.to_file(&self.filling)?);
            self.filling.clear();
        }
        let offset = SpoolOffset::new(self.spilled.len(), self.filling.len());
        if words.len() > self.chunk_words {
            self.spilled.push(self.to_file(words)?);
        } else {
            self.filling.extend_from_slice(words);
        }
        Ok(offset)
    }

    /// Returns the record of `length_words` words at `offset`.
    ///
    /// # Panics
    /// If `offset` belongs to another spool.
    #[must_use]
    pub fn get(&self, offset: SpoolOffset, length_words: usize) -> &[u64] {
        let chunk = self.spilled.get(offset.chunk()).map_or(&*self.filling, MappedWords::words);
        assert!(offset.chunk() <= self.spilled.len(), "{offset:?} belongs to another spool");
        &chunk[offset.word()..][..length_words]
    }

    /// Writes and maps a temporary file. It is written and not only extended, so that a full disk is an error here and not a fault of a later reader.
    fn to_file(&self, words: &[u64]) -> Result<MappedWords, CacheError> {
        let write = |mut file: File| {
            #[cfg(test)]
            super::tests::small_disk::admit(&self.folder, size_of_val(words))?;
            file.write_all(bytemuck::cast_slice(words))?;
            MappedWords::of_file(&file)
        };
        let mapped =
            with_room(self.directory.as_ref(), || tempfile::tempfile_in(&self.folder).and_then(write));
        let mapped = mapped.or_else(|error| match self.directory.is_some() && is_shortage(&error) {
            true => tempfile::tempfile().and_then(write).map_err(|_| error),
            false => Err(error),
        });
        mapped.map_err(|source| CacheError::io("write a temporary file in", &self.folder, source))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_spool_of_one_chunk_writes_no_file() {
        let mut spool = Spool::new(Some(Path::new("/nowhere/at/all")), 32);
        let first = spool.push(&[1, 2]).unwrap();
        let none = spool.push(&[]).unwrap();
        let second = spool.push(&[3, 4]).unwrap();
        assert_eq!(
            (spool.get(first, 2), spool.get(none, 0), spool.get(second, 2)),
            (&[1, 2][..], &[][..], &[3, 4][..])
        );
        let error = spool.push(&[5]).unwrap_err();
        assert!(error.to_string().contains("/nowhere/at/all"), "{error}");
        assert_eq!(spool.get(second, 2), [3, 4], "earlier records are kept");
    }

    #[test]
    fn full_chunks_are_moved_to_files() {
        let mut spool = Spool::new(None, 1024);
        for number in 0..1000 {
            spool.push(&[number; 10]).unwrap();
        }
        assert_eq!(spool.spilled.len(), 83, "1000 records of 80 bytes, 12 a chunk");
        assert!(spool.filling.capacity() <= 256);
    }

    #[test]
    fn a_record_that_is_larger_than_a_chunk_has_its_own_file() {
        let mut spool = Spool::new(None, 16);
        let small = spool.push(&[1]).unwrap();
        let large = spool.push(&[2; 100]).unwrap();
        let last = spool.push(&[3]).unwrap();
        assert_eq!(spool.get(large, 100), [2; 100]);
        assert_eq!((spool.get(small, 1), spool.get(last, 1)), (&[1][..], &[3][..]));
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(50))]
        #[test]
        fn every_record_is_read_back(lengths in prop::collection::vec(0_usize..40, 0..100), chunk_bytes in 0_u64..200) {
            let mut spool = Spool::new(None, chunk_bytes);
            let records: Vec<Vec<u64>> = (0..).zip(&lengths).map(|(number, length)| vec![number; *length]).collect();
            let offsets: Vec<_> = records.iter().map(|record| spool.push(record).unwrap()).collect();
            for (record, offset) in records.iter().zip(offsets) {
                prop_assert_eq!(spool.get(offset, record.len()), record);
            }
        }
    }
}
