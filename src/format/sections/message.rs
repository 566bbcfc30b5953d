//! Builds and reads the Cap'n Proto message of a section: one segment in stream framing.
//!
//! The root of each section is a struct of pointers (`MovieRows`, `Keys`, `MovieChanges`). It is built word by word, because a section can have a
//! gigabyte and must not be copied.

use super::rows::{RowList, RowWidth};
use crate::error::{Classify, ErrorKind};
use crate::segment::{Words, short_lived_bytes};
use crate::wire::{ElementSize, ListReader, Pointer, StructReader, WireError, relocated_pointer};

/// Maximum number of words in the message of a section: pointers reach 2^29 words.
pub(crate) const SECTION_WORDS_MAX: usize = 1 << 29;
/// Maximum number of elements or words in a list pointer.
const LIST_COUNT_MAX: u64 = (1 << 29) - 1;

const LIST_BYTES: u64 = 2;
const LIST_EIGHT_BYTES: u64 = 5;
const LIST_COMPOSITE: u64 = 7;

/// An error while building or reading a section.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SectionError {
    /// The section has more words than pointers can reach.
    #[error(
        "a section would have {words} words, the limit is {SECTION_WORDS_MAX}; publish fewer or smaller records of the type"
    )]
    TooLarge {
        /// Required number of words.
        words: u64,
    },
    /// A record is wider than the rows of the stored schema.
    #[error(
        "a record has {data_words} data words and {pointer_words} pointer words, rows have {} and {}; \
         write it with the stored schema of the dataset",
        width.data_words, width.pointer_words
    )]
    RecordTooWide {
        /// Data words of the record.
        data_words: u64,
        /// Pointer words of the record.
        pointer_words: u64,
        /// Width of the rows.
        width: RowWidth,
    },
    /// The words are not a valid Cap'n Proto message.
    #[error("the section is not a valid Cap'n Proto message: {0}")]
    Wire(#[from] WireError),
    /// Cap'n Proto's own reader rejects the list of records.
    #[error("pointer {field} of the section does not point to a list of records: {error}")]
    List {
        /// Pointer field of the section's root.
        field: u16,
        /// Error of the reader.
        error: String,
    },
    /// The parts of a section do not match.
    #[error("the section is inconsistent: {what} is {found}, expected {expected}")]
    Inconsistent {
        /// The inconsistent part.
        what: &'static str,
        /// The expected value.
        expected: String,
        /// The stored value.
        found: String,
    },
}

impl Classify for SectionError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::TooLarge { .. } | Self::RecordTooWide { .. } => ErrorKind::Invalid,
            Self::Wire(_) | Self::List { .. } | Self::Inconsistent { .. } => ErrorKind::Corrupt,
        }
    }
}

/// Builds the message of a section.
pub(super) struct SectionBuilder {
    /// The stream frame, then the message.
    framed: Words,
    /// Index of the first pointer of the root.
    first_pointer: usize,
}

impl SectionBuilder {
    /// Starts a message whose root has the words `data` and `pointers` null pointers.
    pub(super) fn new(data: &[u64], pointers: u16, expected_words: usize) -> Self {
        Self::reusing(Words::default(), data, pointers, expected_words)
    }

    /// As [`SectionBuilder::new`], in the memory of `framed` if that is large enough.
    pub(super) fn reusing(mut framed: Words, data: &[u64], pointers: u16, expected_words: usize) -> Self {
        let words = expected_words + data.len() + 2 + usize::from(pointers);
        framed.reset(short_lived_bytes(8 * words) / 8);
        framed.extend([0, (data.len() as u64) << 32 | u64::from(pointers) << 48]);
        framed.extend_from_slice(data);
        framed.extend_zeros(usize::from(pointers));
        Self { first_pointer: 1 + data.len(), framed }
    }

    /// Returns the words of the message without the frame.
    #[inline]
    pub(super) fn words_mut(&mut self) -> &mut [u64] {
        &mut self.framed[1..]
    }

    /// Appends `words` and returns the index of the first one.
    #[inline]
    pub(super) fn append(&mut self, words: &[u64]) -> Result<usize, SectionError> {
        let at = self.reserve(words.len())?;
        self.framed.extend_from_slice(words);
        Ok(at)
    }

    /// Lets `write` append up to `most` words in place. It gets the message followed by that many zeros, and the index of the first of them.
    /// It returns the index of the first word that is still free, and must leave zeros from there on.
    pub(super) fn append_in_place(
        &mut self,
        most: usize,
        write: impl FnOnce(&mut [u64], usize) -> Result<usize, SectionError>,
    ) -> Result<(), SectionError> {
        let at = self.reserve(most)?;
        let end = write(&mut self.framed.with_zeros(most)[1..], at)?;
        self.framed.extend_zeros(end - at);
        Ok(())
    }

    /// Adds a list of `count` zeroed structs as pointer field `field`. Returns the index of its first row.
    pub(super) fn struct_list(
        &mut self,
        field: u16,
        count: u32,
        width: RowWidth,
    ) -> Result<usize, SectionError> {
        let words = u64::from(count) * width.words();
        if words > LIST_COUNT_MAX {
            return Err(SectionError::TooLarge { words });
        }
        let tag =
            u64::from(count) << 2 | u64::from(width.data_words) << 32 | u64::from(width.pointer_words) << 48;
        let at = self.append(&[tag])?;
        self.reserve(words as usize)?;
        self.framed.extend_zeros(words as usize);
        self.point_list(field, at, LIST_COMPOSITE, words)?;
        Ok(at + 1)
    }

    /// Adds a `List(UInt64)` as pointer field `field`.
    pub(super) fn u64_list(
        &mut self,
        field: u16,
        values: impl ExactSizeIterator<Item = u64>,
    ) -> Result<(), SectionError> {
        let (at, count) = (self.reserve(values.len())?, values.len() as u64);
        self.framed.extend(values);
        self.point_list(field, at, LIST_EIGHT_BYTES, count)
    }

    /// Adds `Data` as pointer field `field`.
    pub(super) fn data(&mut self, field: u16, bytes: &[u8]) -> Result<(), SectionError> {
        let at = self.reserve(bytes.len().div_ceil(8))?;
        self.framed.extend_zeros(bytes.len().div_ceil(8));
        bytemuck::cast_slice_mut::<u64, u8>(&mut self.words_mut()[at..])[..bytes.len()]
            .copy_from_slice(bytes);
        self.point_list(field, at, LIST_BYTES, bytes.len() as u64)
    }

    /// Returns the section with its frame.
    pub(super) fn finish(mut self) -> Words {
        self.framed[0] = ((self.framed.len() - 1) as u64) << 32;
        self.framed
    }

    fn point_list(
        &mut self,
        field: u16,
        target: usize,
        element: u64,
        count: u64,
    ) -> Result<(), SectionError> {
        if count > LIST_COUNT_MAX {
            return Err(SectionError::TooLarge { words: count });
        }
        let at = self.first_pointer + usize::from(field);
        self.words_mut()[at] = relocated_pointer(1 | element << 32 | count << 35, at as u32, target as u32);
        Ok(())
    }

    /// Checks that `more` words fit and returns the index of the first one.
    #[inline]
    fn reserve(&mut self, more: usize) -> Result<usize, SectionError> {
        let words = self.framed.len() - 1;
        if words + more > SECTION_WORDS_MAX {
            return Err(SectionError::TooLarge { words: (words + more) as u64 });
        }
        Ok(words)
    }
}

/// Returns the frame and the root of a section that continues with a `List(UInt64)` of `words` words and with `Data` of `bytes` bytes.
pub(super) fn header_of_lists(words: u64, bytes: u64) -> Result<[u64; 4], SectionError> {
    let all = 3 + words + bytes.div_ceil(8);
    if all > SECTION_WORDS_MAX as u64 || bytes > LIST_COUNT_MAX {
        return Err(SectionError::TooLarge { words: all });
    }
    let first = relocated_pointer(1 | LIST_EIGHT_BYTES << 32 | words << 35, 1, 3);
    Ok([
        all << 32,
        2 << 48,
        first,
        relocated_pointer(1 | LIST_BYTES << 32 | bytes << 35, 2, 3 + words as u32),
    ])
}

/// Reads the message of a section.
pub(super) struct SectionReader<'a> {
    root: StructReader<'a>,
}

impl<'a> SectionReader<'a> {
    pub(super) fn new(words: &'a [u64]) -> Result<Self, SectionError> {
        Ok(Self { root: StructReader::root(words)? })
    }

    /// Returns the list of structs in pointer field `field`.
    pub(super) fn rows(&self, field: u16) -> Result<RowList, SectionError> {
        let list = self.list(field, "list of records")?;
        let ElementSize::Composite { data_words, pointer_words } = list.element() else {
            return Err(inconsistent("element size of the records", "structs", list.element().name()));
        };
        Ok(RowList::new(field, list.start(), list.len(), RowWidth { data_words, pointer_words }))
    }

    /// Returns the `Data` in pointer field `field`.
    pub(super) fn data(&self, field: u16) -> Result<FoundBytes<'a>, SectionError> {
        let list = self.list(field, "data")?;
        Ok(FoundBytes { at: list.start() as usize * 8, bytes: list.data()? })
    }

    /// Returns the `List(UInt64)` in pointer field `field`.
    pub(super) fn u64_list(&self, field: u16) -> Result<FoundWords<'a>, SectionError> {
        let list = self.list(field, "list of hashes")?;
        Ok(FoundWords { at: list.start() as usize, words: list.u64s()? })
    }

    /// Returns data word `at` of the root.
    pub(super) fn data_word(&self, at: u32) -> u64 {
        self.root.data_word(at)
    }

    fn list(&self, field: u16, what: &'static str) -> Result<ListReader<'a>, SectionError> {
        match self.root.pointer(u32::from(field))? {
            Pointer::List(list) => Ok(list),
            Pointer::Null => Err(inconsistent(what, "a list", "null")),
            Pointer::Struct(_) => Err(inconsistent(what, "a list", "a struct")),
        }
    }
}

pub(super) fn inconsistent(
    what: &'static str,
    expected: impl ToString,
    found: impl ToString,
) -> SectionError {
    SectionError::Inconsistent { what, expected: expected.to_string(), found: found.to_string() }
}

/// Bytes of a section, and the index of the first one in the message.
pub(super) struct FoundBytes<'a> {
    pub(super) at: usize,
    pub(super) bytes: &'a [u8],
}

/// Words of a section, and the index of the first one in the message.
pub(super) struct FoundWords<'a> {
    pub(super) at: usize,
    pub(super) words: &'a [u64],
}
