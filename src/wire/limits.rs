//! Limits of a record. Larger records are refused, never truncated.

/// Largest canonical message of a record, in bytes. A record must be a small part of a section.
pub const MAX_RECORD_BYTES: u64 = 64 << 20;

/// Longest text (without its zero byte) or data, in bytes.
pub const MAX_VALUE_BYTES: u32 = 16 << 20;

/// Largest number of pointers from the root to a value, including the root pointer. Cap'n Proto's own readers stop at 64.
pub const MAX_NESTING: u32 = 60;

/// Largest number of words that a copy reads from a message that is not canonical.
///
/// Four times [`MAX_RECORD_BYTES`]: the canonical form omits zeros and inactive union members. Words are counted for each pointer that leads to them,
/// which bounds messages whose pointers share targets.
pub(crate) const MAX_VISITED_WORDS: u64 = 4 * MAX_RECORD_BYTES / 8;

/// Largest canonical message of a record, in words.
pub(crate) const MAX_RECORD_WORDS: u64 = MAX_RECORD_BYTES / 8;
