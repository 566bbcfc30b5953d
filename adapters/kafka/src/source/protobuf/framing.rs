//! The prefix that Confluent's serializers write: the id of a schema, and the position of the message type in it.

use prost_reflect::prost::encoding::decode_varint;

use super::super::registry::SchemaId;

/// More messages than `protoc` allows within each other.
const MAX_INDEXES: u64 = 100;

pub(super) struct Framing<'b> {
    /// The whole prefix.
    pub(super) bytes: &'b [u8],
    pub(super) id: SchemaId,
    /// The message indexes without their count. They are valid varints, and none is negative.
    indexes: &'b [u8],
}

impl<'b> Framing<'b> {
    /// Returns the prefix if there is one, and the bare message.
    ///
    /// The prefix begins with the byte 0 or 1. No bare message does, because no field has the number 0.
    pub(super) fn split(bytes: &'b [u8]) -> Result<(Option<Self>, &'b [u8]), &'static str> {
        const BROKEN: &str =
            "expected message indexes after the schema id of Confluent's framing, found no valid indexes";
        let Some((id, mut rest)) = SchemaId::split(bytes) else { return Ok((None, bytes)) };
        let count = index(&mut rest).filter(|count| *count <= MAX_INDEXES).ok_or(BROKEN)?;
        let start = rest;
        for _ in 0..count {
            index(&mut rest).ok_or(BROKEN)?;
        }
        // The count 0 is short for the single index 0.
        let indexes: &[u8] = if count == 0 { &[0] } else { &start[..start.len() - rest.len()] };
        Ok((Some(Self { bytes: &bytes[..bytes.len() - rest.len()], id, indexes }), rest))
    }

    /// Returns the index of the message type in its file, and then in each message around it.
    pub(super) fn indexes(&self) -> Vec<u64> {
        let mut rest = self.indexes;
        std::iter::from_fn(|| index(&mut rest)).collect()
    }
}

/// Reads a message index or their count. Both are zigzag-encoded, so an odd number is negative.
fn index(bytes: &mut &[u8]) -> Option<u64> {
    decode_varint(bytes).ok().filter(|bits| bits % 2 == 0).map(|bits| bits / 2)
}
