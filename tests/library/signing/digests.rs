//! Digests lead from the signed entry to every section.
//!
//! No test can make two objects with one hash. These tests sign a wrong digest instead, so that an object has the right hash and the wrong digest.

use std::fs;
use std::path::Path;
use std::sync::Arc;

use hollowcast::ErrorKind::Corrupt;
use hollowcast::identifiers::ContentHash;
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::ObjectName;
use hollowcast::producer::CycleOptions;
use hollowcast::tools::{VerifyOptions, verify};
use hollowcast::{Dataset, Version, signing};

use super::site::{OWNER, Site, consumer, fails, producer, served, sign_again};
use crate::rules::fixture::Events;
use crate::support::cities::{add, cities, city_map};

/// Returns the places of `part` in `bytes`.
fn places(bytes: &[u8], part: &[u8]) -> Vec<usize> {
    (0..bytes.len()).filter(|at| bytes[*at..].starts_with(part)).collect()
}

/// The preamble and the header of a blob.
fn head(blob: &[u8]) -> &[u8] {
    &blob[..64 + u64::from_le_bytes(blob[24..32].try_into().unwrap()) as usize]
}

/// Changes the digest of `object` in the tail.
async fn sign_wrong_digest(site: &Site, object: &[u8]) {
    let name = site.tail().await.name();
    let mut entry = site.get(name).await;
    let [at] = places(&entry, blake3::hash(object).as_bytes())[..] else {
        panic!("the digest is there once")
    };
    entry[at + 31] ^= 1;
    sign_again(&mut entry, OWNER);
    site.put(name, entry).await;
    site.keyless().delete(&ObjectName::AnnouncedHint).await.unwrap();
}

/// Expects that only the digest of `object` is wrong, and that a new host has no other way.
async fn only_keys_find_the_fault(site: &Site, object: ObjectName) {
    verify(&site.keyless(), VerifyOptions::default()).await.unwrap();
    let texts = ["digest".to_owned(), object.to_string()];
    fails(site.verify().await, Corrupt, &texts);
    fails(site.start("new").await, Corrupt, &texts);
}

#[tokio::test]
async fn a_manifest_with_the_right_hash_and_the_wrong_digest_is_refused() {
    let site = Site::new().await;
    let running = site.start("a").await.unwrap();
    site.publish("three").await.unwrap();
    let manifest = site.tail().await.latest.unwrap().name();
    sign_wrong_digest(&site, &site.get(manifest).await).await;
    only_keys_find_the_fault(&site, manifest).await;
    fails(running.refresh().await, Corrupt, &["digest"]);
    assert_eq!(served(&running), "two");
    fails(site.publish("laundered").await, Corrupt, &["digest"]);
}

#[tokio::test]
async fn a_header_with_the_right_hash_and_the_wrong_digest_is_refused() {
    let site = Site::new().await;
    let snapshot = site.tail().await.snapshots[0].name();
    sign_wrong_digest(&site, head(&site.get(snapshot).await)).await;
    only_keys_find_the_fault(&site, snapshot).await;
}

#[tokio::test]
async fn a_section_with_the_right_hash_and_the_wrong_digest_is_refused_and_not_stored() {
    let site = Site::new().await;
    let tail = site.tail().await;
    let snapshot = tail.snapshots[0].name();
    let (mut blob, mut entry) = (site.get(snapshot).await, site.get(tail.name()).await);
    let old = head(&blob).to_vec();
    // The header ends with the digest of a section, whose first half is its name.
    let name = ContentHash::from_slice(&old[old.len() - 32..][..16]).unwrap().to_string();
    blob[old.len() - 1] ^= 1;
    let header_hash = ContentHash::of(&head(&blob)[64..]);
    blob[32..48].copy_from_slice(&header_hash.0);
    let (old_hash, new_hash) = (ContentHash::of(&old).0, ContentHash::of(head(&blob)).0);
    let [reference, pair] = places(&entry, &old_hash)[..] else { panic!("the hash is there twice") };
    entry[reference..][..16].copy_from_slice(&new_hash);
    entry[pair..][..16].copy_from_slice(&new_hash);
    entry[pair + 16..][..32].copy_from_slice(blake3::hash(head(&blob)).as_bytes());
    // The entry names one manifest and one snapshot.
    let pairs = entry.len() - 104 - 2 * 48;
    entry[pairs..][..2 * 48].as_chunks_mut::<48>().0.sort_unstable();
    sign_again(&mut entry, OWNER);
    site.put(snapshot, blob).await;
    site.put(tail.name(), entry).await;
    site.keyless().delete(&ObjectName::AnnouncedHint).await.unwrap();

    only_keys_find_the_fault(&site, snapshot).await;
    let stored = sections(&site.folder.path().join("new/signed"));
    assert!(stored.iter().all(|(file, _)| !file.starts_with(&name)));
}

#[tokio::test]
async fn an_altered_delta_is_passed_by_a_snapshot() {
    let site = Site::new().await;
    let running = site.start("a").await.unwrap();
    site.publish("three").await.unwrap();
    let attempt = site.tail().await.latest.unwrap().attempt;
    let delta = ObjectName::Delta { from: Version(2), to: Version(3), attempt };
    let mut bytes = site.get(delta).await;
    bytes[100] ^= 1;
    site.put(delta, bytes).await;
    fails(running.refresh().await, Corrupt, &[delta.to_string()]);
    assert_eq!(served(&running), "two");

    let builder = producer(&site.signing(OWNER)).break_if_unreadable(true);
    let options = CycleOptions { accept_break: true, ..CycleOptions::default() };
    let mut producer = builder.start().await.unwrap();
    producer.cycle_with(options, |writer| add(writer, &[(1, "four")])).await.unwrap();
    running.refresh().await.unwrap();
    assert_eq!(served(&running), "four");
}

/// The names and the bytes of the sections in a state directory.
fn sections(directory: &Path) -> Vec<(String, Vec<u8>)> {
    let files = fs::read_dir(directory.join("segments")).unwrap().map(|file| file.unwrap().path());
    let sections = files.filter(|path| path.extension().is_some_and(|extension| extension == "seg"));
    sections
        .map(|path| (path.file_name().unwrap().to_str().unwrap().to_owned(), fs::read(&path).unwrap()))
        .collect()
}

#[tokio::test]
async fn a_process_with_keys_maps_no_section_of_one_without() {
    let site = Site::new().await;
    let keyless = consumer(&site.keyless()).memory(site.host("a")).start().await.unwrap();
    let events = Arc::new(Events::default());
    let checked = consumer(&site.checked()).memory(site.host("a")).listener(Arc::clone(&events) as _);
    let checked = checked.start().await.unwrap();
    assert_eq!([served(&keyless), served(&checked)], ["two", "two"]);
    assert!(events.refreshes()[0].fetched_bytes > 0);

    let directory = site.folder.path().join("a");
    let (shared, own) = (sections(&directory), sections(&directory.join("signed")));
    assert!(!own.is_empty() && own.len() == shared.len());
    for (name, bytes) in own {
        assert_eq!(name, format!("{}-{}.seg", &blake3::hash(&bytes).to_hex()[..32], bytes.len()));
    }
    site.verify().await.unwrap();
}

/// The sample was signed with a key of `openssl`, which also confirmed its signatures. It has an unsigned version, an adoption and a repair.
#[tokio::test]
async fn the_stored_sample_is_accepted() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden/signed-1");
    let dataset = Dataset::open(folder.join("places")).unwrap().with_trust(folder.join("trust.toml"));
    let report = verify(&dataset, VerifyOptions::default()).await.unwrap();
    assert_eq!((report.versions, report.deltas, report.snapshots), (2, 2, 1));
    let signed = signing::newest(&dataset).await.unwrap().unwrap();
    assert_eq!((signed.entry.0, signed.key_name.as_deref()), (9, Some("importer")));
    let reader = consumer(&dataset).start().await.unwrap();
    assert_eq!(cities(&reader.read()), city_map(&[(1, "Rome"), (2, "Oslo")]));
    reader.pin(Version(2)).await.unwrap();
    assert_eq!(cities(&reader.read()), city_map(&[(1, "Rome")]));
}
