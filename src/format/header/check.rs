//! The rules of a header, for writers and readers.

use std::collections::HashSet;
use std::ops::Range;

use super::super::error::{Flaw, ensure};
use super::super::message::{check_count, check_name, check_tags};
use super::super::preamble::BlobKind;
use super::table::{Codec, SectionEntry, SectionId, SectionKind};
use super::{BlobDescription, TypeTransition};
use crate::generated::blob_capnp::section;
use crate::identifiers::{Fingerprint, TypeId, Version};

/// Maximum number of types of a dataset. It bounds the cost of an untrusted header.
pub const MAX_TYPES: usize = 4096;
/// Maximum number of sections of a blob. It bounds the cost of an untrusted header.
pub const MAX_SECTIONS: usize = 1 << 17;
/// Maximum number of parts of a kind and type: with shards of 32 MiB, two tebibytes of one type.
pub const MAX_PARTS: u32 = 1 << 16;
/// Maximum length of a decoded section, in bytes: a shard of one gibibyte, and a quarter for unused slots and a last large record.
pub const MAX_SECTION_LENGTH: u64 = (1 << 30) + (1 << 28);
/// Uncompressed sections start on a multiple of this, in bytes, so that they can be mapped from a copy of the blob.
pub const SECTION_ALIGNMENT: u64 = 4096;

pub(super) fn description(blob: &BlobDescription) -> Result<(), Flaw> {
    check_versions(blob.kind, blob.from_version, blob.to_version)?;
    check_types(blob.kind, &blob.types)?;
    ensure(blob.kind != BlobKind::Snapshot || blob.schema.is_some(), || {
        Flaw::new("the schema of a snapshot", "present", "absent")
    })?;
    check_tags(&blob.tags)
}

fn check_versions(kind: BlobKind, from: Version, to: Version) -> Result<(), Flaw> {
    let follows =
        |newer: Version, older: Version| !older.is_none() && older.0.checked_add(1) == Some(newer.0);
    let (holds, expected) = match kind {
        BlobKind::Snapshot => (from.is_none() && !to.is_none(), "from 0 to a version"),
        BlobKind::Delta => (follows(to, from), "from a version to the next one"),
        BlobKind::ReverseDelta => (follows(from, to), "from a version to the previous one"),
    };
    ensure(holds, || Flaw::new("the change of the blob", expected, format!("from {from} to {to}")))
}

fn check_types(kind: BlobKind, types: &[TypeTransition]) -> Result<(), Flaw> {
    check_count("types", types.len(), MAX_TYPES)?;
    let mut seen = HashSet::new();
    for transition in types {
        let name = transition.name.as_str();
        check_name("the name of a type", name)?;
        ensure(seen.insert(TypeId::of(name)), || {
            Flaw::new("the list of types", "each type once", format!("{name} twice"))
        })?;
        let from = transition.from_fingerprint;
        ensure(kind != BlobKind::Snapshot || from == Fingerprint::default(), || {
            Flaw::new(format!("the initial fingerprint of {name} in a snapshot"), "zero", from)
        })?;
    }
    Ok(())
}

/// Checks that section `index` starts in `room`, the bytes after the previous section, and ends there too. Returns its end.
pub(super) fn extent(index: usize, section: section::Reader, room: Range<u64>) -> Result<u64, Flaw> {
    let (offset, length) = (section.get_offset(), section.get_stored_length());
    ensure(offset >= room.start, || {
        Flaw::new(format!("the offset of section {index}"), format!("{} or more", room.start), offset)
    })?;
    let is_aligned = section.get_codec() != Codec::Plain as u16 || offset.is_multiple_of(SECTION_ALIGNMENT);
    ensure(is_aligned, || {
        let expected = format!("a multiple of {SECTION_ALIGNMENT}, as it is uncompressed");
        Flaw::new(format!("the offset of section {index}"), expected, offset)
    })?;
    offset.checked_add(length).filter(|end| *end <= room.end).ok_or_else(|| {
        let expected = format!("at most {}, up to the end of the blob", room.end.saturating_sub(offset));
        Flaw::new(format!("the stored length of section {index}"), expected, length)
    })
}

pub(super) fn sections(sections: &[SectionEntry], blob: &BlobDescription) -> Result<(), Flaw> {
    check_count("sections", sections.len(), MAX_SECTIONS)?;
    let types: HashSet<TypeId> = blob.types.iter().map(|transition| TypeId::of(&transition.name)).collect();
    for section in sections {
        check_section(section, blob.kind, &types)?;
    }
    check_parts(sections)
}

fn check_section(section: &SectionEntry, kind: BlobKind, types: &HashSet<TypeId>) -> Result<(), Flaw> {
    let SectionEntry { id, codec, stored_length, plain_length, .. } = *section;
    let flaw =
        |what: &str, expected: String, found: u64| Flaw::new(format!("{what} of {id}"), expected, found);
    ensure(types.contains(&id.type_id), || {
        Flaw::new(format!("the type of {id}"), "one of the blob's types", "unknown")
    })?;
    let fits = match id.kind {
        SectionKind::Rows | SectionKind::Keys => kind == BlobKind::Snapshot,
        SectionKind::Changes => kind != BlobKind::Snapshot,
        SectionKind::Patches => kind == BlobKind::Delta,
    };
    ensure(fits, || {
        let expected = "rows or keys in a snapshot, changes in a delta, or patches in a forward delta";
        Flaw::new(format!("the kind of {id}"), expected, id.kind)
    })?;
    ensure(id.parts.is_power_of_two() && id.parts <= MAX_PARTS, || {
        flaw("the number of parts", format!("a power of two, at most {MAX_PARTS}"), id.parts.into())
    })?;
    ensure(id.part < id.parts, || flaw("the part", format!("below {}", id.parts), id.part.into()))?;
    ensure(plain_length <= MAX_SECTION_LENGTH, || {
        flaw("the plain length", format!("at most {MAX_SECTION_LENGTH}"), plain_length)
    })?;
    let unpacked_length = section.unpacked_length.unwrap_or(0);
    ensure(unpacked_length <= MAX_SECTION_LENGTH, || {
        flaw("the unpacked length", format!("at most {MAX_SECTION_LENGTH}"), unpacked_length)
    })?;
    // Readers plan the requests for a section before they have seen any of its bytes.
    ensure(stored_length <= 2 * MAX_SECTION_LENGTH, || {
        flaw("the stored length", format!("at most {}", 2 * MAX_SECTION_LENGTH), stored_length)
    })?;
    ensure(codec != Codec::Plain || stored_length == plain_length, || {
        flaw("the stored length", format!("{plain_length}, its plain length"), stored_length)
    })
}

/// Checks that all parts of each kind and type are present, once.
fn check_parts(sections: &[SectionEntry]) -> Result<(), Flaw> {
    let mut ids: Vec<SectionId> = sections.iter().map(|section| section.id).collect();
    ids.sort_unstable();
    for pair in ids.windows(2).filter(|pair| pair[0].type_id == pair[1].type_id) {
        ensure([pair[0].kind, pair[1].kind] != [SectionKind::Changes, SectionKind::Patches], || {
            Flaw::new(format!("the kind of {}", pair[1]), "changes or patches for a type", "both")
        })?;
    }
    for group in ids.chunk_by(|a, b| (a.type_id, a.kind) == (b.type_id, b.kind)) {
        let SectionId { kind, parts, .. } = group[0];
        let flaw = |expected: String, found: String| {
            Flaw::new(format!("the section table of {kind} parts"), expected, found)
        };
        for (expected, id) in (0..).zip(group) {
            ensure(id.part == expected && id.parts == parts, || {
                flaw(format!("part {expected} of {parts}"), id.to_string())
            })?;
        }
        ensure(parts as usize == group.len(), || flaw(format!("{parts} parts"), group.len().to_string()))?;
    }
    Ok(())
}
