//! The streams of bytes in a patches section.
//!
//! Each field has streams of its own, because its values compress best beside each other. Writer and reader number the fields in the order in which
//! they first meet them, so no table of fields is stored.

use super::super::message::{SectionError, inconsistent};

/// Maximum number of fields with streams of their own. Further ones use those of their parent.
const MAX_FIELDS: usize = 2048;
/// Data words and pointers from this position in their struct on use the streams of their parent.
const MAX_POSITION: usize = 512;
/// The streams of the names come first.
const NAME_STREAMS: usize = 3;

/// The number of a stream.
#[derive(Clone, Copy, Debug)]
pub(super) struct Stream(usize);

impl Stream {
    pub(super) const ACTIONS: Self = Self(0);
    pub(super) const KEY_NUMBERS: Self = Self(1);
    pub(super) const KEY_BYTES: Self = Self(2);
}

/// The number of a path from the record to a data word or a pointer. All elements of a list have the same path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Field(u16);

impl Field {
    pub(super) const RECORD: Self = Self(0);

    /// The stream of masks, kinds and lengths.
    #[inline(always)]
    pub(super) fn control(self) -> Stream {
        Stream(NAME_STREAMS + 2 * usize::from(self.0))
    }

    /// The stream of new bytes, and of the edits of a list.
    #[inline(always)]
    pub(super) fn values(self) -> Stream {
        Stream(self.control().0 + 1)
    }
}

/// The fields that were met.
#[derive(Debug)]
pub(super) struct Fields {
    /// For each field, those of its data words and pointers by turns. [`Field::RECORD`] stands for one that was not met.
    children: Vec<Vec<Field>>,
}

impl Default for Fields {
    fn default() -> Self {
        Self { children: vec![Vec::new()] }
    }
}

impl Fields {
    #[inline(always)]
    pub(super) fn data_word(&mut self, parent: Field, position: usize) -> Field {
        self.child(parent, 2 * position)
    }

    #[inline(always)]
    pub(super) fn pointer(&mut self, parent: Field, position: usize) -> Field {
        self.child(parent, 2 * position + 1)
    }

    #[inline(always)]
    fn child(&mut self, parent: Field, slot: usize) -> Field {
        match self.children[usize::from(parent.0)].get(slot) {
            Some(&child) if child != Field::RECORD => child,
            _ => self.add_child(parent, slot),
        }
    }

    #[cold]
    fn add_child(&mut self, parent: Field, slot: usize) -> Field {
        let count = self.children.len();
        if count == MAX_FIELDS || slot >= 2 * MAX_POSITION {
            return parent;
        }
        let children = &mut self.children[usize::from(parent.0)];
        children.resize(children.len().max(slot + 1), Field::RECORD);
        children[slot] = Field(count as u16);
        self.children.push(Vec::new());
        Field(count as u16)
    }
}

/// The streams of a section that is written.
#[derive(Debug, Default)]
pub(super) struct Outputs {
    pub(super) fields: Fields,
    streams: Vec<Vec<u8>>,
}

impl Outputs {
    pub(super) fn stream(&mut self, stream: Stream) -> &mut Vec<u8> {
        if stream.0 >= self.streams.len() {
            self.streams.resize(stream.0 + 1, Vec::new());
        }
        &mut self.streams[stream.0]
    }

    /// Appends a number in LEB128.
    pub(super) fn number(&mut self, stream: Stream, mut number: u64) {
        let bytes = self.stream(stream);
        while number >= 0x80 {
            bytes.push(number as u8 | 0x80);
            number >>= 7;
        }
        bytes.push(number as u8);
    }

    pub(super) fn into_streams(self) -> Vec<Vec<u8>> {
        self.streams
    }
}

/// The unread bytes of each stream.
#[derive(Debug)]
pub(super) struct Inputs<'s> {
    pub(super) fields: Fields,
    streams: Vec<&'s [u8]>,
}

impl<'s> Inputs<'s> {
    /// Cuts `bytes` into streams of these lengths.
    pub(super) fn new(lengths: &[u64], mut bytes: &'s [u8]) -> Result<Self, SectionError> {
        let limit = NAME_STREAMS + 2 * MAX_FIELDS;
        if lengths.len() > limit {
            return Err(inconsistent("number of streams", format!("at most {limit}"), lengths.len()));
        }
        let total = bytes.len();
        let streams = lengths.iter().map(|length| bytes.split_off(..usize::try_from(*length).ok()?));
        let streams = streams.collect::<Option<Vec<_>>>();
        match streams {
            Some(streams) if bytes.is_empty() => Ok(Self { fields: Fields::default(), streams }),
            _ => Err(inconsistent("length of all streams", total, "another one")),
        }
    }

    /// Takes all that is left of a stream.
    pub(super) fn rest(&mut self, stream: Stream) -> &'s [u8] {
        self.streams.get_mut(stream.0).map_or_default(std::mem::take)
    }

    #[inline(always)]
    pub(super) fn bytes(&mut self, stream: Stream, count: usize) -> Result<&'s [u8], SectionError> {
        let bytes = self.streams.get_mut(stream.0).and_then(|bytes| bytes.split_off(..count));
        bytes.or((count == 0).then_some(&[][..])).ok_or_else(|| cut_off(stream))
    }

    #[inline(always)]
    pub(super) fn byte(&mut self, stream: Stream) -> Result<u8, SectionError> {
        let byte = self.streams.get_mut(stream.0).and_then(|bytes| bytes.split_off_first());
        byte.copied().ok_or_else(|| cut_off(stream))
    }

    /// Reads a number in LEB128.
    #[inline(always)]
    pub(super) fn number(&mut self, stream: Stream) -> Result<u64, SectionError> {
        match self.byte(stream)? {
            first @ ..0x80 => Ok(first.into()),
            first => self.long_number(stream, first),
        }
    }

    fn long_number(&mut self, stream: Stream, first: u8) -> Result<u64, SectionError> {
        let mut number = u64::from(first & 0x7F);
        for shift in (7..u64::BITS).step_by(7) {
            let byte = self.byte(stream)?;
            number |= u64::from(byte & 0x7F) << shift;
            if byte < 0x80 {
                return Ok(number);
            }
        }
        Err(inconsistent("length of a number in a patch", "at most 10 bytes", "more"))
    }

    /// Reads a number that must not exceed `limit`.
    #[inline(always)]
    pub(super) fn at_most(&mut self, stream: Stream, limit: usize) -> Result<usize, SectionError> {
        match self.number(stream)? {
            number if number <= limit as u64 => Ok(number as usize),
            number => Err(too_long(limit, number)),
        }
    }

    pub(super) fn expect_end(&self) -> Result<(), SectionError> {
        match self.streams.iter().map(|stream| stream.len()).sum() {
            0_usize => Ok(()),
            left => Err(inconsistent("number of bytes after the last patch", 0, left)),
        }
    }
}

#[cold]
fn cut_off(stream: Stream) -> SectionError {
    inconsistent("stream of the patches", "longer", format!("cut off (number {})", stream.0))
}

#[cold]
fn too_long(limit: usize, found: u64) -> SectionError {
    inconsistent("length in a patch", format!("at most {limit}"), found)
}
