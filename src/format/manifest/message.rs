//! Encodes and decodes the Cap'n Proto message of a manifest.

use capnp::message::{Builder, Reader};
use capnp::private::layout::{PointerBuilder, StructSize};
use capnp::serialize::{self, OwnedSegments};
use capnp::struct_list;
use capnp::traits::FromPointerBuilder;

use super::super::error::{Flaw, FormatError};
use super::super::header::MAX_TYPES;
use super::super::message;
use super::super::sections::changes::ChangeCounts;
use super::{
    BlobReference, Deltas, LinkedBlob, MANIFEST_FORMAT_VERSION, MAX_LINKS, Manifest, ManifestLink,
    ManifestReference, PartSums, Patching, TypeSummary,
};
use crate::generated::hash_capnp::hash;
use crate::generated::manifest_capnp::{self, blob, changes, link, parent, type_summary};
use crate::identifiers::{Attempt, Epoch, KeySeed, Version};
use crate::store::ObjectName;

/// Expected size of the fields outside of `links`, in words.
const FIXED_WORDS: usize = 512;
/// Size of a link with its three hashes, in words.
const LINK_WORDS: usize = 19;

/// The root of a manifest without room for its last pointers, so that the bytes of a dataset that does not use them do not depend on the release.
struct ShortRoot<'m, const POINTERS: u16>(manifest_capnp::manifest::Builder<'m>);

impl<'m, const POINTERS: u16> FromPointerBuilder<'m> for ShortRoot<'m, POINTERS> {
    fn init_pointer(builder: PointerBuilder<'m>, _length: u32) -> Self {
        Self(builder.init_struct(StructSize { data: 7, pointers: POINTERS }).into())
    }

    fn get_from_pointer(
        builder: PointerBuilder<'m>,
        default: Option<&'m [capnp::Word]>,
    ) -> capnp::Result<Self> {
        FromPointerBuilder::get_from_pointer(builder, default).map(Self)
    }
}

pub(super) fn encode(manifest: &Manifest) -> Vec<u8> {
    let part_sums = manifest.parts.to_bytes(&manifest.types);
    let first_segment = FIXED_WORDS + LINK_WORDS * manifest.links.len() + part_sums.len() / 8;
    let allocator = capnp::message::HeapAllocator::new().first_segment_words(first_segment as u32);
    let mut message = Builder::new(allocator);
    let Patching { deltas, expanded_lengths } = &manifest.patching;
    let has_parts = manifest.parts.count() > 1;
    let mut stored: manifest_capnp::manifest::Builder = match (has_parts, expanded_lengths.is_empty()) {
        (false, true) => message.init_root::<ShortRoot<10>>().0,
        (false, false) => message.init_root::<ShortRoot<11>>().0,
        (true, _) => message.init_root(),
    };
    if !expanded_lengths.is_empty() {
        stored.set_expanded_lengths(expanded_lengths.as_slice()).expect("a list of numbers can be set");
    }
    if has_parts {
        stored.set_parts(manifest.parts.count() as u16);
        stored.set_part_sums(&part_sums);
    }
    stored.set_deltas(u16::from(*deltas == Deltas::Fields));
    stored.set_format_version(MANIFEST_FORMAT_VERSION);
    stored.set_dataset_id(&manifest.dataset_id.0);
    stored.set_version(manifest.version.0);
    if let Some(parent) = &manifest.parent {
        write_parent(parent, stored.reborrow().init_parent());
    }
    stored.set_epoch(manifest.epoch.0);
    stored.set_attempt(manifest.attempt.0);
    stored.set_created_at_ms(manifest.created_at_ms);
    message::write_hash(manifest.schema_hash, stored.reborrow().init_schema_hash());
    stored.set_key_seed(manifest.key_seed.0);
    write_types(&manifest.types, stored.reborrow().init_types(manifest.types.len() as u32));
    message::write_tags(&manifest.tags, stored.reborrow().init_tags(manifest.tags.len() as u32));
    if let Some(delta) = &manifest.delta {
        write_blob(delta, stored.reborrow().init_delta());
    }
    if let Some(reverse) = &manifest.reverse_delta {
        write_blob(reverse, stored.reborrow().init_reverse_delta());
    }
    write_links(&manifest.links, stored.reborrow().init_links(manifest.links.len() as u32));
    stored.set_writer(manifest.writer.as_str());
    stored.set_message(manifest.message.as_str());
    stored.set_restores(manifest.restores.map_or(0, |version| version.0));
    serialize::write_message_to_words(&message)
}

fn write_parent(parent: &ManifestReference, mut stored: parent::Builder) {
    stored.set_version(parent.version.0);
    stored.set_manifest_name(parent.name().to_string());
    message::write_hash(parent.hash, stored.init_manifest_hash());
}

fn write_blob(blob: &BlobReference, mut stored: blob::Builder) {
    stored.set_name(blob.name.as_str());
    stored.set_length(blob.length);
    message::write_hash(blob.hash, stored.init_hash());
}

fn write_types(types: &[TypeSummary], mut stored: struct_list::Builder<type_summary::Owned>) {
    for (at, summary) in types.iter().enumerate() {
        let mut entry = stored.reborrow().get(at as u32);
        let (low, high) = message::split_fingerprint(summary.fingerprint);
        entry.set_name(summary.name.as_str());
        entry.set_records(summary.records);
        entry.set_fingerprint_low(low);
        entry.set_fingerprint_high(high);
        if let Some(counts) = summary.changes {
            write_changes(counts, entry.init_changes());
        }
    }
}

fn write_changes(counts: ChangeCounts, mut stored: changes::Builder) {
    stored.set_added(counts.added);
    stored.set_removed(counts.removed);
    stored.set_changed(counts.changed);
}

fn write_links(links: &[ManifestLink], mut stored: struct_list::Builder<link::Owned>) {
    for (at, link) in links.iter().enumerate() {
        let mut entry = stored.reborrow().get(at as u32);
        entry.set_version(link.version.0);
        entry.set_attempt(link.attempt.0);
        message::write_hash(link.manifest_hash, entry.reborrow().init_manifest_hash());
        if let Some(delta) = link.delta {
            entry.set_delta_length(delta.length);
            message::write_hash(delta.hash, entry.reborrow().init_delta_hash());
        }
        if let Some(reverse) = link.reverse_delta {
            entry.set_reverse_delta_length(reverse.length);
            message::write_hash(reverse.hash, entry.init_reverse_delta_hash());
        }
    }
}

/// Checks the format version before any other field is read.
pub(super) fn check_format_version(message: &Reader<OwnedSegments>, object: &str) -> Result<(), FormatError> {
    let root: manifest_capnp::manifest::Reader =
        message.get_root().map_err(|error| Flaw::from(error).at(object, 0))?;
    let found = root.get_format_version();
    if found == MANIFEST_FORMAT_VERSION {
        return Ok(());
    }
    Err(FormatError::UnknownFormatVersion {
        object: object.to_owned(),
        found,
        supported: MANIFEST_FORMAT_VERSION,
    })
}

/// Decodes a manifest. Checks only the length of its lists.
pub(super) fn decode(message: &Reader<OwnedSegments>) -> Result<Manifest, Flaw> {
    let stored: manifest_capnp::manifest::Reader = message.get_root()?;
    let types = read_types(stored.get_types()?)?;
    let parts = PartSums::from_bytes(stored.get_parts().into(), stored.get_part_sums()?, &types)?;
    Ok(Manifest {
        dataset_id: message::read_dataset_id(stored.get_dataset_id()?)?,
        version: Version(stored.get_version()),
        parent: if stored.has_parent() { Some(read_parent(stored.get_parent()?)?) } else { None },
        epoch: Epoch(stored.get_epoch()),
        attempt: Attempt(stored.get_attempt()),
        created_at_ms: stored.get_created_at_ms(),
        schema_hash: message::read_hash(stored.get_schema_hash()?)?,
        key_seed: KeySeed(stored.get_key_seed()),
        types,
        tags: message::read_tags(stored.get_tags()?)?,
        delta: if stored.has_delta() { Some(read_blob(stored.get_delta()?)?) } else { None },
        reverse_delta: if stored.has_reverse_delta() {
            Some(read_blob(stored.get_reverse_delta()?)?)
        } else {
            None
        },
        links: read_links(stored.get_links()?)?,
        writer: stored.get_writer()?.to_str()?.to_owned(),
        message: stored.get_message()?.to_str()?.to_owned(),
        restores: Some(Version(stored.get_restores())).filter(|version| !version.is_none()),
        patching: read_patching(stored)?,
        parts,
    })
}

fn read_patching(stored: manifest_capnp::manifest::Reader) -> Result<Patching, Flaw> {
    let lengths = stored.get_expanded_lengths()?;
    message::check_count("expanded lengths", lengths.len() as usize, MAX_LINKS + 1)?;
    let deltas = if stored.get_deltas() == 1 { Deltas::Fields } else { Deltas::Rows };
    Ok(Patching { deltas, expanded_lengths: lengths.iter().collect() })
}

fn read_parent(stored: parent::Reader) -> Result<ManifestReference, Flaw> {
    let (version, name) = (Version(stored.get_version()), stored.get_manifest_name()?.to_str()?);
    let attempt = match ObjectName::parse(name) {
        Some(ObjectName::Manifest { version: named, attempt }) if named == version => attempt,
        _ => {
            let expected = format!("a manifest of version {version}");
            return Err(Flaw::new("the name of the parent's manifest", expected, name));
        }
    };
    Ok(ManifestReference { version, attempt, hash: message::read_hash(stored.get_manifest_hash()?)? })
}

fn read_blob(stored: blob::Reader) -> Result<BlobReference, Flaw> {
    Ok(BlobReference {
        name: message::read_name("the name of a blob", stored.get_name()?)?,
        length: stored.get_length(),
        hash: message::read_hash(stored.get_hash()?)?,
    })
}

fn read_types(stored: struct_list::Reader<type_summary::Owned>) -> Result<Vec<TypeSummary>, Flaw> {
    message::check_count("types", stored.len() as usize, MAX_TYPES)?;
    stored.iter().map(read_type).collect()
}

fn read_type(stored: type_summary::Reader) -> Result<TypeSummary, Flaw> {
    Ok(TypeSummary {
        name: message::read_name("the name of a type", stored.get_name()?)?,
        records: stored.get_records(),
        fingerprint: message::join_fingerprint(stored.get_fingerprint_low(), stored.get_fingerprint_high()),
        changes: if stored.has_changes() { Some(read_changes(stored.get_changes()?)) } else { None },
    })
}

fn read_changes(stored: changes::Reader) -> ChangeCounts {
    ChangeCounts { added: stored.get_added(), removed: stored.get_removed(), changed: stored.get_changed() }
}

fn read_links(stored: struct_list::Reader<link::Owned>) -> Result<Vec<ManifestLink>, Flaw> {
    message::check_count("links", stored.len() as usize, MAX_LINKS)?;
    stored.iter().map(read_link).collect()
}

fn read_link(stored: link::Reader) -> Result<ManifestLink, Flaw> {
    let delta = if stored.has_delta_hash() { Some(stored.get_delta_hash()?) } else { None };
    let reverse = if stored.has_reverse_delta_hash() { Some(stored.get_reverse_delta_hash()?) } else { None };
    Ok(ManifestLink {
        version: Version(stored.get_version()),
        attempt: Attempt(stored.get_attempt()),
        manifest_hash: message::read_hash(stored.get_manifest_hash()?)?,
        delta: read_linked(stored.get_delta_length(), delta)?,
        reverse_delta: read_linked(stored.get_reverse_delta_length(), reverse)?,
    })
}

fn read_linked(length: u64, hash: Option<hash::Reader>) -> Result<Option<LinkedBlob>, Flaw> {
    hash.map(|hash| Ok(LinkedBlob { length, hash: message::read_hash(hash)? })).transpose()
}
