//! Keys whose hashes collide, and a record type with such keys.
//!
//! For 17 to 128 bytes, [xxh3-64](https://github.com/Cyan4973/xxHash/blob/dev/doc/xxhash_spec.md) splits each block of 16 bytes into two halves, XORs the
//! lower half with a known word plus the seed, and multiplies both. If the lower half becomes 0, so does the product, and keys that differ only in the
//! upper half have the same hash.

use std::collections::BTreeMap;

use hollowcast::dynamic::RecordBuilder;
use hollowcast::identifiers::KeySeed;
use hollowcast::producer::{ChangeWriter, Writer};
use hollowcast::schema::DeclaredType;
use hollowcast::{Result, Schema};

use crate::support::declarations::{self, fields};

/// Bytes 16 to 24 of the default secret of xxh3, which the last block of a short key is combined with.
const SECRET_WORD: u64 = u64::from_le_bytes([0xde, 0xd4, 0x6d, 0xe9, 0x83, 0x90, 0x97, 0xdb]);

/// A key of 20 bytes. All keys of a `group` have the same hash under `seed`.
///
/// The key bytes are 24 with the length in front. Their last block of 16 begins at byte 8, and the upper half of that at byte 16.
pub(crate) fn colliding(seed: KeySeed, group: u32, member: u64) -> Vec<u8> {
    let lower = SECRET_WORD.wrapping_add(seed.0);
    [&group.to_le_bytes()[..], &lower.to_le_bytes(), &member.to_le_bytes()].concat()
}

/// The key bytes of a lookup.
pub(crate) fn key_bytes(key: &[u8]) -> Vec<u8> {
    [&(key.len() as u32).to_le_bytes(), key].concat()
}

/// The record type `Item` with a data key and a number.
pub(crate) fn schema() -> Schema {
    let fields = fields(&[("key", DeclaredType::Data), ("value", DeclaredType::UInt64)]);
    declarations::schema(vec![("Item", &["key"], fields)])
}

/// A record of `Item`.
pub(crate) fn item(key: &[u8], value: u64) -> Vec<u64> {
    let mut record = RecordBuilder::new();
    let root = record.root(1, 1).unwrap();
    record.set_bits_at(root, 0, 64, value);
    record.set_data(record.pointer(root, 0), key).unwrap();
    record.words().to_vec()
}

/// Adds all items in a full cycle.
pub(crate) fn add_all(writer: &Writer, items: &BTreeMap<Vec<u8>, u64>) -> Result<()> {
    let index = writer.type_index("Item")?;
    items.iter().try_for_each(|(key, value)| writer.add_words(index, &item(key, *value)))
}

/// Adds or replaces an item in an incremental cycle.
pub(crate) fn upsert(writer: &ChangeWriter, key: &[u8], value: u64) -> Result<()> {
    writer.upsert_words(writer.type_index("Item")?, &item(key, value))
}

/// Removes an item in an incremental cycle.
pub(crate) fn delete(writer: &ChangeWriter, key: &[u8]) -> Result<()> {
    writer.delete_bytes(writer.type_index("Item")?, &key_bytes(key))
}
