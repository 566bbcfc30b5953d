//! Temporary storage for more records than a process should keep in its memory.
//!
//! A [`Spool`] appends words to a file without a name. They then belong to the page cache, and the operating system can write them to disk when
//! memory is short. The complete spool is mapped as a whole, so it takes one file and one mapping at any size, or two if a disk fills up.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::{PoisonError, RwLock};

use super::{CacheError, Charge, StateDirectory, is_shortage, with_room};
use crate::segment::MappedWords;

/// The number of the file in the folder of the spool.
const OWN: usize = 0;
/// The number of the file in the system's folder for temporary files.
const OVERFLOW: usize = 1;

/// The position of a word in a [`Spool`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct SpoolOffset {
    file: usize,
    word: usize,
}

impl SpoolOffset {
    pub(crate) fn plus(self, words: usize) -> Self {
        Self { word: self.word + words, ..self }
    }
}

/// Words that many threads append to a temporary file. The file is created at the first write, and is gone when the process ends.
#[derive(Debug)]
pub(crate) struct Spool {
    folder: PathBuf,
    directory: Option<StateDirectory>,
    may_overflow: bool,
    files: RwLock<[SpoolFile; 2]>,
}

#[derive(Debug, Default)]
struct SpoolFile {
    file: Option<File>,
    words: usize,
    /// No listing shows the file.
    charge: Charge,
}

impl Spool {
    /// Creates a spool in `folder`, or in the system's folder for temporary files.
    ///
    /// If the disk is full and there is a `directory`, the spool evicts its unused sections, and then goes on in the system's folder.
    pub(crate) fn new(folder: Option<&Path>, directory: Option<&StateDirectory>) -> Self {
        let folder = folder.map_or_else(std::env::temp_dir, Path::to_owned);
        Self {
            folder,
            directory: directory.cloned(),
            may_overflow: directory.is_some(),
            files: RwLock::default(),
        }
    }

    /// Creates a spool that never leaves `directory`.
    pub(crate) fn within(directory: &StateDirectory) -> Self {
        Self { may_overflow: false, ..Self::new(Some(&directory.temporary_folder()), Some(directory)) }
    }

    /// Appends `parts` without a gap, and returns the position of the first. After an error, the spool has all earlier words.
    pub(crate) fn append(&self, parts: &[&[u64]]) -> Result<SpoolOffset, CacheError> {
        let mut files = self.files.write().unwrap_or_else(PoisonError::into_inner);
        let has_overflowed = files[OVERFLOW].words > 0;
        let mut append = |file: usize, folder: &Path| {
            files[file].append(folder, parts).map(|word| SpoolOffset { file, word })
        };
        if has_overflowed && let Ok(offset) = append(OVERFLOW, &std::env::temp_dir()) {
            return Ok(offset);
        }
        let appended = with_room(self.directory.as_ref(), || append(OWN, &self.folder));
        let appended = appended.or_else(|error| match self.may_overflow && is_shortage(&error) {
            true => append(OVERFLOW, &std::env::temp_dir()).map_err(|_| error),
            false => Err(error),
        });
        appended.map_err(|source| CacheError::io("write a temporary file in", &self.folder, source))
    }

    /// Fills `words` with the words at `offset`.
    pub(crate) fn read(&self, offset: SpoolOffset, words: &mut [u64]) -> Result<(), CacheError> {
        let files = self.files.read().unwrap_or_else(PoisonError::into_inner);
        let file = files[offset.file].file.as_ref().expect("the offset belongs to this spool");
        let read = file.read_exact_at(bytemuck::cast_slice_mut(words), 8 * offset.word as u64);
        read.map_err(|source| CacheError::io("read a temporary file in", &self.folder, source))
    }

    /// Ends writing.
    pub(crate) fn map(self) -> Result<MappedSpool, CacheError> {
        let [own, overflow] =
            self.files.into_inner().unwrap_or_else(PoisonError::into_inner).map(|written| {
                let file = written.file.filter(|_| written.words > 0);
                let mapped = file.map(|file| Ok((MappedWords::of_file(&file)?, written.charge))).transpose();
                mapped.map_err(|source| CacheError::io("map a temporary file in", &self.folder, source))
            });
        Ok(MappedSpool([own?, overflow?]))
    }
}

impl SpoolFile {
    /// Returns the index of the first new word.
    fn append(&mut self, folder: &Path, parts: &[&[u64]]) -> io::Result<usize> {
        let file = match &mut self.file {
            Some(file) => file,
            none => {
                self.charge = Charge::in_folder(folder);
                none.insert(tempfile::tempfile_in(folder)?)
            }
        };
        self.charge.add(8 * self.words as u64, parts.iter().map(|part| size_of_val(*part) as u64).sum())?;
        let mut end = self.words;
        for part in parts {
            #[cfg(test)]
            super::tests::small_disk::admit(folder, size_of_val(*part))?;
            if let Err(error) = file.write_all_at(bytemuck::cast_slice(part), 8 * end as u64) {
                // A mapping needs whole words.
                file.set_len(8 * self.words as u64)?;
                return Err(error);
            }
            end += part.len();
        }
        Ok(std::mem::replace(&mut self.words, end))
    }
}

/// A complete [`Spool`].
#[derive(Debug, Default)]
pub(crate) struct MappedSpool([Option<(MappedWords, Charge)>; 2]);

impl MappedSpool {
    /// Returns `length` words at `offset`.
    pub(crate) fn get(&self, offset: SpoolOffset, length: usize) -> &[u64] {
        &self.file(offset).words()[offset.word..][..length]
    }

    /// Begins to read `length` words at `offset`, if they are only on disk.
    pub(crate) fn read_ahead(&self, offset: SpoolOffset, length: usize) {
        self.file(offset).read_ahead(offset.word, length);
    }

    fn file(&self, offset: SpoolOffset) -> &MappedWords {
        &self.0[offset.file].as_ref().expect("the offset belongs to this spool").0
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_spool_needs_its_folder_only_to_write() {
        let spool = Spool::new(Some(Path::new("/nowhere/at/all")), None);
        let error = spool.append(&[&[5]]).unwrap_err();
        assert!(error.to_string().contains("/nowhere/at/all"), "{error}");
        spool.map().unwrap();
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(50))]
        #[test]
        fn all_words_are_read_back(lengths in prop::collection::vec(0_usize..400, 0..50)) {
            let spool = Spool::new(None, None);
            let records: Vec<Vec<u64>> = (0..).zip(&lengths).map(|(number, length)| vec![number; *length]).collect();
            let offsets: Vec<_> = records.iter().map(|record| spool.append(&[&[u64::MAX], record]).unwrap()).collect();
            for (record, offset) in records.iter().zip(&offsets) {
                let mut read = vec![u64::MAX; record.len()];
                spool.read(offset.plus(1), &mut read).unwrap();
                prop_assert_eq!(&read, record);
            }
            let mapped = spool.map().unwrap();
            for (record, offset) in records.iter().zip(offsets) {
                prop_assert_eq!(mapped.get(offset.plus(1), record.len()), record);
            }
        }
    }
}
