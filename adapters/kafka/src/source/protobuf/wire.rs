//! Protobuf's wire format: splits a message into its entries, without knowing their types.
//!
//! No error quotes a value, because a refusal is written to the store.

use hollowcast_records::ingest::Fault;

use super::super::registry::SchemaId;

/// The most messages or groups within each other.
pub(super) const MAX_DEPTH: usize = 32;
pub(super) const MAX_NUMBER: u64 = (1 << 29) - 1;
const MAX_VARINT_BYTES: usize = 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum WireType {
    Varint,
    Fixed64,
    Bytes,
    Group,
    Fixed32,
}

/// One occurrence of a field in a message.
#[derive(Clone, Copy)]
pub(super) struct Entry<'b> {
    pub(super) number: u32,
    pub(super) wire_type: WireType,
    /// The value, without its tag and its length.
    pub(super) bytes: &'b [u8],
}

/// The unread part of a message.
pub(super) struct Wire<'b>(pub(super) &'b [u8]);

/// The message indexes in Confluent's framing, without their count. They are valid varints, and none is negative.
#[derive(Clone, Copy)]
pub(super) struct Indexes<'b>(&'b [u8]);

impl Indexes<'_> {
    pub(super) fn values(self) -> impl Iterator<Item = u64> {
        let mut wire = Wire(self.0);
        std::iter::from_fn(move || if wire.0.is_empty() { None } else { wire.index() })
    }
}

impl WireType {
    pub(super) fn describe(self) -> &'static str {
        match self {
            Self::Varint => "a varint",
            Self::Fixed64 => "a fixed 64-bit value",
            Self::Bytes => "a length-delimited value",
            Self::Group => "a group",
            Self::Fixed32 => "a fixed 32-bit value",
        }
    }
}

impl Entry<'_> {
    /// Returns the bits of a varint or of a fixed value.
    pub(super) fn bits(&self) -> u64 {
        let bytes = self.bytes.iter().rev();
        match self.wire_type {
            WireType::Varint => bytes.fold(0, |bits, byte| bits << 7 | u64::from(byte & 0x7f)),
            _ => bytes.fold(0, |bits, byte| bits << 8 | u64::from(*byte)),
        }
    }
}

impl<'b> Wire<'b> {
    /// Returns the next entry, or `None` at the end of the message.
    pub(super) fn entry(&mut self) -> Result<Option<Entry<'b>>, Fault> {
        if self.0.is_empty() {
            return Ok(None);
        }
        let (number, wire_type) = self.tag()?;
        let wire_type = wire_type.ok_or_else(|| Fault::value("a field", "the end of a group"))?;
        self.value(number, wire_type).map(Some)
    }

    /// Reads a value that has no tag before it, as in a packed list.
    pub(super) fn value(&mut self, number: u32, wire_type: WireType) -> Result<Entry<'b>, Fault> {
        let bytes = match wire_type {
            WireType::Varint => {
                let last = self.0.iter().take(MAX_VARINT_BYTES).position(|byte| *byte < 0x80);
                if last.is_none() && self.0.len() >= MAX_VARINT_BYTES {
                    return Err(Fault::value("a varint of at most 10 bytes", "a longer varint"));
                }
                self.take(last.unwrap_or(self.0.len()) + 1)?
            }
            WireType::Fixed64 => self.take(8)?,
            WireType::Fixed32 => self.take(4)?,
            WireType::Bytes => {
                let length = self.varint()?;
                self.take(usize::try_from(length).unwrap_or(usize::MAX))?
            }
            WireType::Group => self.group(number)?,
        };
        Ok(Entry { number, wire_type, bytes })
    }

    fn varint(&mut self) -> Result<u64, Fault> {
        self.value(0, WireType::Varint).map(|entry| entry.bits())
    }

    /// Reads a message index or their count. Both are zigzag-encoded, so an odd number is negative.
    fn index(&mut self) -> Option<u64> {
        self.varint().ok().filter(|bits| bits % 2 == 0).map(|bits| bits / 2)
    }

    fn take(&mut self, length: usize) -> Result<&'b [u8], Fault> {
        self.0.split_off(..length).ok_or_else(|| Fault::value("more bytes", "the end of a truncated message"))
    }

    /// Returns the number of a field and its wire type, which is `None` for the end of a group.
    fn tag(&mut self) -> Result<(u32, Option<WireType>), Fault> {
        let tag = self.varint()?;
        if !(1..=MAX_NUMBER).contains(&(tag >> 3)) {
            return Err(Fault::value("a field number", "a number that no field can have"));
        }
        let wire_type = match tag & 7 {
            0 => Some(WireType::Varint),
            1 => Some(WireType::Fixed64),
            2 => Some(WireType::Bytes),
            3 => Some(WireType::Group),
            4 => None,
            5 => Some(WireType::Fixed32),
            _ => return Err(Fault::value("a wire type", "a code that Protobuf does not use")),
        };
        Ok(((tag >> 3) as u32, wire_type))
    }

    /// Returns the content of a group, whose start has been read.
    fn group(&mut self, number: u32) -> Result<&'b [u8], Fault> {
        let (start, mut open) = (self.0, vec![number]);
        loop {
            let length = start.len() - self.0.len();
            match self.tag()? {
                (_, Some(WireType::Group)) if open.len() == MAX_DEPTH => return Err(too_deep()),
                (number, Some(WireType::Group)) => open.push(number),
                (number, Some(wire_type)) => _ = self.value(number, wire_type)?,
                (number, None) => {
                    if open.pop() != Some(number) {
                        return Err(Fault::value("the end of the open group", "the end of another group"));
                    }
                    if open.is_empty() {
                        return Ok(&start[..length]);
                    }
                }
            }
        }
    }
}

pub(super) fn too_deep() -> Fault {
    Fault::value(format!("at most {MAX_DEPTH} levels of messages"), "more")
}

/// Splits off the prefix that Confluent's serializers write: the id of a schema, and message indexes. Returns the
/// indexes if there is a prefix, and the bare message.
///
/// The prefix begins with the byte 0 or 1. No bare message does, because no field has the number 0.
pub(super) fn split_prefix(bytes: &[u8]) -> Result<(Option<Indexes<'_>>, &[u8]), Fault> {
    let Some((_, rest)) = SchemaId::split(bytes) else { return Ok((None, bytes)) };
    let broken =
        || Fault::value("message indexes after the schema id of Confluent's framing", "no valid indexes");
    let mut wire = Wire(rest);
    let count = wire.index().ok_or_else(broken)?;
    let start = wire.0;
    for _ in 0..count {
        wire.index().ok_or_else(broken)?;
    }
    // The count 0 is short for the single index 0.
    let indexes: &[u8] = if count == 0 { &[0] } else { &start[..start.len() - wire.0.len()] };
    Ok((Some(Indexes(indexes)), wire.0))
}
