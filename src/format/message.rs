//! Parts that headers and manifests share: Cap'n Proto messages from untrusted bytes, names, tags, hashes.

use std::collections::BTreeMap;

use capnp::message::{Reader, ReaderOptions};
use capnp::serialize::{self, OwnedSegments};
use capnp::{struct_list, text};

use super::error::{Flaw, ensure};
use crate::generated::{hash_capnp::hash, tag_capnp::tag};
use crate::identifiers::{ContentHash, DatasetId, Fingerprint};

/// Maximum number of tags of a version. Tags are fetched with every version.
pub const MAX_TAGS: usize = 256;
/// Maximum length of a text for people, in bytes: the name or value of a tag, a message, the name of a writer.
pub const MAX_TEXT_LENGTH: usize = 4096;
/// Maximum length of the name of a type or an object, in bytes. Object stores have this limit.
pub(crate) const MAX_NAME_LENGTH: usize = 1024;

/// Names and values that a producer attaches to a version.
pub type Tags = BTreeMap<String, String>;

/// `Hash.algorithm` of xxh3-128, the only supported algorithm.
const XXH3_128: u16 = 0;
/// Headers and manifests are flat: lists of structs that contain a hash.
const NESTING_LIMIT: i32 = 8;

/// Reads `bytes` as exactly one message in stream framing.
pub(super) fn open(mut bytes: &[u8]) -> Result<Reader<OwnedSegments>, Flaw> {
    // Pointers can share targets, so a small message can make a reader traverse many words.
    let limit = bytes.len() / 8 * 4;
    let options = ReaderOptions { traversal_limit_in_words: Some(limit), nesting_limit: NESTING_LIMIT };
    let message = serialize::read_message(&mut bytes, options)?;
    ensure(bytes.is_empty(), || {
        Flaw::new("the end of the message", "the end of the object", format!("{} more bytes", bytes.len()))
    })?;
    Ok(message)
}

pub(super) fn read_dataset_id(bytes: &[u8]) -> Result<DatasetId, Flaw> {
    DatasetId::from_slice(bytes).ok_or_else(|| Flaw::new("the length of the dataset id", 16, bytes.len()))
}

pub(super) fn read_hash(hash: hash::Reader) -> Result<ContentHash, Flaw> {
    let algorithm = hash.get_algorithm();
    ensure(algorithm == XXH3_128, || Flaw::new("a hash algorithm", "0 (xxh3-128)", algorithm))?;
    let bytes = hash.get_bytes()?;
    ContentHash::from_slice(bytes).ok_or_else(|| Flaw::new("the length of a hash", 16, bytes.len()))
}

pub(super) fn write_hash(value: ContentHash, mut hash: hash::Builder) {
    hash.set_algorithm(XXH3_128);
    hash.set_bytes(&value.0);
}

pub(super) fn check_count(what: &str, count: usize, limit: usize) -> Result<(), Flaw> {
    ensure(count <= limit, || Flaw::new(format!("the number of {what}"), format!("at most {limit}"), count))
}

/// Reads the name of a type or an object.
pub(super) fn read_name(what: &str, name: text::Reader) -> Result<String, Flaw> {
    let name = name.to_str()?;
    check_name(what, name)?;
    Ok(name.to_owned())
}

pub(super) fn check_name(what: &str, name: &str) -> Result<(), Flaw> {
    ensure((1..=MAX_NAME_LENGTH).contains(&name.len()), || {
        Flaw::new(format!("the length of {what}"), format!("1 to {MAX_NAME_LENGTH} bytes"), name.len())
    })
}

pub(super) fn read_tags(stored: struct_list::Reader<tag::Owned>) -> Result<Tags, Flaw> {
    check_count("tags", stored.len() as usize, MAX_TAGS)?;
    let mut tags = Tags::new();
    for tag in stored {
        let (name, value) = (tag.get_name()?.to_str()?, tag.get_value()?.to_str()?);
        check_tag(name, value)?;
        let ascends = tags.last_key_value().is_none_or(|(last, _)| last.as_str() < name);
        ensure(ascends, || Flaw::new("the order of the tags", "strictly ascending names", name))?;
        tags.insert(name.to_owned(), value.to_owned());
    }
    Ok(tags)
}

pub(super) fn write_tags(tags: &Tags, mut stored: struct_list::Builder<tag::Owned>) {
    for (at, (name, value)) in tags.iter().enumerate() {
        let mut tag = stored.reborrow().get(at as u32);
        tag.set_name(name.as_str());
        tag.set_value(value.as_str());
    }
}

pub(super) fn check_tags(tags: &Tags) -> Result<(), Flaw> {
    check_count("tags", tags.len(), MAX_TAGS)?;
    tags.iter().try_for_each(|(name, value)| check_tag(name, value))
}

fn check_tag(name: &str, value: &str) -> Result<(), Flaw> {
    check_text("the name of a tag", name)?;
    check_text("the value of a tag", value)
}

pub(super) fn check_text(what: &str, text: &str) -> Result<(), Flaw> {
    ensure(text.len() <= MAX_TEXT_LENGTH, || {
        Flaw::new(format!("the length of {what}"), format!("at most {MAX_TEXT_LENGTH} bytes"), text.len())
    })
}

/// Joins the halves of a stored fingerprint.
pub(super) fn join_fingerprint(low: u64, high: u64) -> Fingerprint {
    Fingerprint(u128::from(high) << 64 | u128::from(low))
}

/// Returns the lower and the upper half of a fingerprint.
pub(super) fn split_fingerprint(fingerprint: Fingerprint) -> (u64, u64) {
    (fingerprint.0 as u64, (fingerprint.0 >> 64) as u64)
}
