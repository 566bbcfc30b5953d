//! The rules of a manifest, for writers and readers.

use std::collections::HashSet;
use std::fmt::Display;

use super::super::error::{Flaw, ensure};
use super::super::header::MAX_TYPES;
use super::super::message::{check_count, check_name, check_tags, check_text};
use super::super::preamble::PREAMBLE_LENGTH;
use super::{BlobReference, MAX_LINKS, MAX_MANIFEST_LENGTH, Manifest, ManifestLink, TypeSummary};
use crate::identifiers::{ContentHash, MAX_NUMBER, Version};

pub(super) fn length(found: usize) -> Result<(), Flaw> {
    ensure(found <= MAX_MANIFEST_LENGTH, || {
        Flaw::new("the length of the manifest", format!("at most {MAX_MANIFEST_LENGTH} bytes"), found)
    })
}

pub(super) fn hash(bytes: &[u8], expected: ContentHash) -> Result<(), Flaw> {
    let found = ContentHash::of(bytes);
    ensure(found == expected, || Flaw::new("the hash of the manifest", expected, found))
}

pub(super) fn identity(manifest: &Manifest, expected: Version) -> Result<(), Flaw> {
    let found = manifest.version;
    ensure(found == expected, || Flaw::new("the version of the manifest", expected, found))
}

pub(super) fn manifest(manifest: &Manifest) -> Result<(), Flaw> {
    ensure(!manifest.version.is_none(), || Flaw::new("the version of the manifest", "1 or more", 0))?;
    check_parent(manifest)?;
    check_types(&manifest.types)?;
    manifest.parts.check(&manifest.types)?;
    check_tags(&manifest.tags)?;
    check_text("the name of the writer", &manifest.writer)?;
    check_text("the message", &manifest.message)?;
    check_restored(manifest)?;
    for (what, blob) in [("delta", &manifest.delta), ("reverse delta", &manifest.reverse_delta)] {
        if let Some(blob) = blob {
            ensure(manifest.parent.is_some(), || {
                Flaw::new(format!("the {what} of the first version"), "absent", &blob.name)
            })?;
            check_blob(what, blob)?;
        }
    }
    let expanded = &manifest.patching.expanded_lengths;
    check_count("expanded lengths", expanded.len(), MAX_LINKS + 1)?;
    for length in expanded.iter().filter(|length| **length > 0) {
        check_blob_length("expanded delta", *length)?;
    }
    check_links(manifest)
}

fn check_parent(manifest: &Manifest) -> Result<(), Flaw> {
    let expected = Some(Version(manifest.version.0 - 1)).filter(|version| !version.is_none());
    let found = manifest.parent.as_ref().map(|parent| parent.version);
    ensure(found == expected, || Flaw::new("the version of the parent", text_of(expected), text_of(found)))
}

fn check_restored(manifest: &Manifest) -> Result<(), Flaw> {
    let version = manifest.version;
    ensure(manifest.restores.is_none_or(|restored| restored < version), || {
        Flaw::new("the restored version", format!("less than {version}"), text_of(manifest.restores))
    })
}

fn text_of(version: Option<Version>) -> String {
    version.map_or("none".to_owned(), |version| version.to_string())
}

fn check_types(types: &[TypeSummary]) -> Result<(), Flaw> {
    check_count("types", types.len(), MAX_TYPES)?;
    let mut seen = HashSet::new();
    for summary in types {
        let name = summary.name.as_str();
        check_name("the name of a type", name)?;
        ensure(seen.insert(name), || {
            Flaw::new("the list of types", "each type once", format!("{name} twice"))
        })?;
    }
    Ok(())
}

fn check_blob(what: &str, blob: &BlobReference) -> Result<(), Flaw> {
    check_name(&format!("the name of the {what}"), &blob.name)?;
    check_blob_length(what, blob.length)
}

fn check_blob_length(what: impl Display, length: u64) -> Result<(), Flaw> {
    ensure(length > PREAMBLE_LENGTH as u64 && length <= MAX_NUMBER, || {
        let expected = format!("more than {PREAMBLE_LENGTH} and at most {MAX_NUMBER} bytes");
        Flaw::new(format!("the length of the {what}"), expected, length)
    })
}

/// Checks that links start with the parent and have no gap.
fn check_links(manifest: &Manifest) -> Result<(), Flaw> {
    let links = &manifest.links;
    check_count("links", links.len(), MAX_LINKS)?;
    for (at, link) in links.iter().enumerate() {
        check_link(at, link, manifest.version)?;
    }
    let (Some(parent), Some(first)) = (&manifest.parent, links.first()) else { return Ok(()) };
    ensure(first.manifest_hash == parent.hash, || {
        Flaw::new(
            "the manifest hash of the first link",
            format!("{}, the hash of the parent", parent.hash),
            first.manifest_hash,
        )
    })
}

fn check_link(at: usize, link: &ManifestLink, version: Version) -> Result<(), Flaw> {
    let expected = version.0.checked_sub(at as u64 + 1).map(Version).filter(|version| !version.is_none());
    ensure(Some(link.version) == expected, || {
        Flaw::new(format!("the version of link {at}"), text_of(expected), link.version)
    })?;
    for (what, blob) in [("delta", link.delta), ("reverse delta", link.reverse_delta)] {
        if let Some(blob) = blob {
            check_blob_length(format_args!("{what} of link {at}"), blob.length)?;
        }
    }
    Ok(())
}
