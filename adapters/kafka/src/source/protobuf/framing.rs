//! The prefix that Confluent's serializers write: the id of a schema, and the position of the message type in it.

use prost_reflect::prost::encoding::decode_varint;

use super::super::registry::SchemaId;

/// The message indexes in Confluent's framing, without their count. They are valid varints, and none is negative.
#[derive(Clone, Copy)]
pub(super) struct Indexes<'b>(&'b [u8]);

impl Indexes<'_> {
    pub(super) fn values(mut self) -> impl Iterator<Item = u64> {
        std::iter::from_fn(move || index(&mut self.0))
    }
}

/// Returns the indexes if there is a prefix, and the bare message.
///
/// The prefix begins with the byte 0 or 1. No bare message does, because no field has the number 0.
pub(super) fn split_prefix(bytes: &[u8]) -> Result<(Option<Indexes<'_>>, &[u8]), &'static str> {
    const BROKEN: &str =
        "expected message indexes after the schema id of Confluent's framing, found no valid indexes";
    let Some((_, mut rest)) = SchemaId::split(bytes) else { return Ok((None, bytes)) };
    let count = index(&mut rest).ok_or(BROKEN)?;
    let start = rest;
    for _ in 0..count {
        index(&mut rest).ok_or(BROKEN)?;
    }
    // The count 0 is short for the single index 0.
    let indexes: &[u8] = if count == 0 { &[0] } else { &start[..start.len() - rest.len()] };
    Ok((Some(Indexes(indexes)), rest))
}

/// Reads a message index or their count. Both are zigzag-encoded, so an odd number is negative.
fn index(bytes: &mut &[u8]) -> Option<u64> {
    decode_varint(bytes).ok().filter(|bits| bits % 2 == 0).map(|bits| bits / 2)
}
