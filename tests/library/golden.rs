//! Blobs and manifests of format version 1, in files that never change.
//!
//! Each file has a corrupt twin with one flipped bit. An independent program, written after the tables of `docs/internals/format.md`, computed the hashes and
//! read the numbers. A later format version gets files of its own, and so do new fields: `manifest-1.bin` has the fields of the first releases, and
//! `manifest-1-writer.bin` also says who published the version and what changed.

use std::collections::BTreeMap;
use std::fs;
use std::io::Write;
use std::path::PathBuf;

use hollowcast::Version;
use hollowcast::identifiers::{Attempt, ContentHash, DatasetId, Epoch, Fingerprint, KeySeed, TypeId};
use hollowcast::internal::format::sections::changes::ChangeCounts;
use hollowcast::internal::format::{
    BlobDescription, BlobHeader, BlobKind, BlobReference, BlobWriter, BlobWriterOptions, FinishedBlob,
    FormatError, LinkedBlob, Manifest, ManifestLink, ManifestReference, SectionDecoder, SectionId,
    SectionKind, TypeSummary, TypeTransition,
};
use hollowcast::producer::Compression;

fn read(file: &str) -> Vec<u8> {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/golden").join(file);
    fs::read(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

fn hash(hex: &str) -> ContentHash {
    ContentHash(u128::from_str_radix(hex, 16).expect("32 hex digits").to_be_bytes())
}

fn tags() -> BTreeMap<String, String> {
    [("build".to_owned(), "17".to_owned()), ("source".to_owned(), "nächtlich".to_owned())].into()
}

fn transition(name: &str, from: u128, to: u128, records: u64) -> TypeTransition {
    let (from_fingerprint, to_fingerprint) = (Fingerprint(from), Fingerprint(to));
    TypeTransition { name: name.to_owned(), from_fingerprint, to_fingerprint, records }
}

/// `count` words; each word is three times the previous one plus 1.
fn words(first: u64, count: usize) -> Vec<u8> {
    let next = |word: &u64| Some(word.wrapping_mul(3).wrapping_add(1));
    std::iter::successors(Some(first), next).take(count).flat_map(u64::to_le_bytes).collect()
}

type Sections = Vec<(SectionId, Vec<u8>)>;

fn section(name: &str, kind: SectionKind, part: u32, parts: u32, plain: Vec<u8>) -> (SectionId, Vec<u8>) {
    (SectionId { type_id: TypeId::of(name), kind, part, parts }, plain)
}

fn snapshot() -> (BlobDescription, Sections) {
    let description = BlobDescription {
        kind: BlobKind::Snapshot,
        dataset_id: DatasetId(*b"golden dataset 1"),
        from_version: Version::NONE,
        to_version: Version(2),
        key_seed: KeySeed(0x0123_4567_89ab_cdef),
        types: vec![
            transition("Movie", 0, 0x0011_2233_4455_6677_8899_aabb_ccdd_eeff, 500),
            transition("Actor", 0, 7, 1),
        ],
        schema: Some(b"the schema of version 2".to_vec()),
        tags: tags(),
    };
    let sections = vec![
        section("Movie", SectionKind::Rows, 0, 2, words(1, 600)),
        section("Movie", SectionKind::Rows, 1, 2, words(2, 2)),
        section("Movie", SectionKind::Keys, 0, 2, words(3, 5)),
        section("Movie", SectionKind::Keys, 1, 2, words(4, 2)),
        section("Actor", SectionKind::Rows, 0, 1, words(5, 4)),
    ];
    (description, sections)
}

fn delta() -> (BlobDescription, Sections) {
    let description = BlobDescription {
        kind: BlobKind::Delta,
        dataset_id: DatasetId(*b"golden dataset 1"),
        from_version: Version(2),
        to_version: Version(3),
        key_seed: KeySeed(0x0123_4567_89ab_cdef),
        types: vec![transition(
            "Movie",
            0x0011_2233_4455_6677_8899_aabb_ccdd_eeff,
            0xffee_ddcc_bbaa_9988_7766_5544_3322_1100,
            501,
        )],
        schema: None,
        tags: BTreeMap::new(),
    };
    let sections = vec![
        section("Movie", SectionKind::Changes, 0, 2, words(6, 3)),
        section("Movie", SectionKind::Changes, 1, 2, vec![9; 4000]),
    ];
    (description, sections)
}

/// The manifest of `manifest-1.bin`.
fn first_manifest() -> Manifest {
    let linked = |length, hash| Some(LinkedBlob { length, hash: ContentHash([hash; 16]) });
    let link = |version, delta, reverse_delta| ManifestLink {
        version: Version(version),
        attempt: Attempt(0xa0 + version),
        manifest_hash: ContentHash([version as u8; 16]),
        delta,
        reverse_delta,
    };
    let blob = |name: &str, length, hash| {
        Some(BlobReference { name: name.to_owned(), length, hash: ContentHash([hash; 16]) })
    };
    let summary = |name: &str, records, fingerprint| TypeSummary {
        name: name.to_owned(),
        records,
        fingerprint: Fingerprint(fingerprint),
        changes: None,
    };
    Manifest {
        dataset_id: DatasetId(*b"golden dataset 1"),
        version: Version(4),
        parent: Some(ManifestReference {
            version: Version(3),
            attempt: Attempt(0xa3),
            hash: ContentHash([3; 16]),
        }),
        epoch: Epoch(11),
        attempt: Attempt(0xa4),
        created_at_ms: 1_767_225_600_000,
        schema_hash: ContentHash::of(b"the schema of version 2"),
        key_seed: KeySeed(0x0123_4567_89ab_cdef),
        types: vec![summary("Movie", 501, 1 << 64 | 2), summary("Actor", 1, 7)],
        tags: tags(),
        delta: blob("deltas/00000000000000000003-00000000000000000004-00000000000000a4", 1234, 0x44),
        reverse_delta: blob("reverse/00000000000000000004-00000000000000000003-00000000000000a4", 2345, 0x45),
        links: vec![
            link(3, linked(1233, 0x33), linked(2344, 0x34)),
            link(2, None, None),
            link(1, None, None),
        ],
        writer: String::new(),
        message: String::new(),
        restores: None,
        patching: hollowcast::internal::format::Patching::default(),
        parts: hollowcast::internal::format::PartSums::default(),
    }
}

/// The manifest of `manifest-1-writer.bin`.
fn manifest() -> Manifest {
    let mut manifest = first_manifest();
    manifest.types[0].changes = Some(ChangeCounts { added: 3, removed: 2, changed: 40 });
    manifest.types[1].changes = Some(ChangeCounts::default());
    let (writer, message) = ("importer@jobs-2".to_owned(), "zurück zu Version 2".to_owned());
    Manifest { writer, message, restores: Some(Version(2)), ..manifest }
}

fn write((description, sections): &(BlobDescription, Sections), compression: Compression) -> Vec<u8> {
    let options = BlobWriterOptions { compression, ..BlobWriterOptions::default() };
    let writer = BlobWriter::new(&options).expect("a writer");
    for (id, plain) in sections {
        writer.add_section(*id, plain).expect("adds");
    }
    all_of(&writer.finish(description).expect("finishes"))
}

fn all_of(blob: &FinishedBlob) -> Vec<u8> {
    let mut bytes = vec![0; blob.length() as usize];
    blob.read_at(0, &mut bytes).expect("reads");
    bytes
}

/// Reads a blob completely.
fn read_blob(bytes: &[u8], expected: ContentHash) -> Result<(BlobDescription, Sections), FormatError> {
    let reference = BlobReference { name: "golden".to_owned(), length: bytes.len() as u64, hash: expected };
    let header = BlobHeader::parse(bytes, &reference)?;
    let mut sections = Vec::new();
    for section in header.sections() {
        let stored = &bytes[section.offset as usize..section.end() as usize];
        let mut decoder = SectionDecoder::new(&"golden".into(), *section, Vec::new())?;
        decoder.push(stored)?;
        sections.push((section.id, decoder.finish()?));
    }
    Ok((header.description().clone(), sections))
}

fn read_manifest(bytes: &[u8], expected: ContentHash) -> Result<Manifest, FormatError> {
    let reference = ManifestReference { version: Version(4), attempt: Attempt(0xa4), hash: expected };
    Manifest::decode(bytes, &reference)
}

/// Checks that the twin of `file` differs in one bit, and that reading the twin fails with `message`.
fn assert_twin_is_refused<T: std::fmt::Debug>(
    file: &str,
    parse: impl FnOnce(&[u8]) -> Result<T, FormatError>,
    message: &str,
) {
    let (right, wrong) = (read(file), read(&format!("{file}.corrupt")));
    let bits: u32 = right.iter().zip(&wrong).map(|(right, wrong)| (right ^ wrong).count_ones()).sum();
    assert_eq!((right.len(), bits), (wrong.len(), 1), "{file} and its twin");
    let error = parse(&wrong).expect_err(message);
    assert!(error.to_string().contains(message), "{error}");
}

const SNAPSHOT_HASH: &str = "4c485f5d1efd5aa843aecbd5a21de066";
const DELTA_HASH: &str = "ec1b9b64235e98e7e72edaf0462a6e76";
const FIRST_MANIFEST_HASH: &str = "36ffdd1060f9ca8d4e76ef62a0c636f4";
const MANIFEST_HASH: &str = "9b226db97283ac538e146b950bd3d8bd";

#[test]
fn the_snapshot_is_read() {
    assert_eq!(read_blob(&read("snapshot-1.blob"), hash(SNAPSHOT_HASH)).unwrap(), snapshot());
}

#[test]
fn the_snapshot_is_written_as_before() {
    assert!(write(&snapshot(), Compression::Plain) == read("snapshot-1.blob"));
}

#[test]
fn the_delta_is_read() {
    assert_eq!(read_blob(&read("delta-1.blob"), hash(DELTA_HASH)).unwrap(), delta());
}

/// Another release of zstd may compress differently, so the test reads the new bytes instead of comparing them.
#[test]
fn a_new_delta_is_read_as_the_same_delta() {
    let bytes = write(&delta(), Compression::Zstd { level: 1 });
    let header_end = 64 + u64::from_le_bytes(bytes[24..32].try_into().unwrap());
    let written_hash = ContentHash::of(&bytes[..header_end as usize]);
    assert_eq!(read_blob(&bytes, written_hash).unwrap(), delta());
}

#[test]
fn the_manifest_of_a_first_release_is_read() {
    assert_eq!(read_manifest(&read("manifest-1.bin"), hash(FIRST_MANIFEST_HASH)).unwrap(), first_manifest());
}

#[test]
fn the_manifest_is_read_and_written_as_before() {
    assert_eq!(read_manifest(&read("manifest-1-writer.bin"), hash(MANIFEST_HASH)).unwrap(), manifest());
    assert!(manifest().encode().unwrap() == read("manifest-1-writer.bin"));
}

#[test]
fn corrupt_twins_are_refused() {
    assert_twin_is_refused(
        "snapshot-1.blob",
        |bytes| read_blob(bytes, hash(SNAPSHOT_HASH)),
        "the hash of the plain bytes",
    );
    assert_twin_is_refused(
        "delta-1.blob",
        |bytes| read_blob(bytes, hash(DELTA_HASH)),
        "the hash of the blob",
    );
    for (file, expected) in
        [("manifest-1.bin", FIRST_MANIFEST_HASH), ("manifest-1-writer.bin", MANIFEST_HASH)]
    {
        let read = |bytes: &[u8]| read_manifest(bytes, hash(expected));
        assert_twin_is_refused(file, read, "the hash of the manifest");
    }
}

/// A hash covers every bit except padding.
#[test]
fn a_flipped_bit_is_refused_unless_it_is_padding() {
    let mut bytes = read("delta-1.blob");
    for bit in 0..bytes.len() * 8 {
        bytes[bit / 8] ^= 1 << (bit % 8);
        if let Ok(same) = read_blob(&bytes, hash(DELTA_HASH)) {
            assert_eq!(same, delta(), "bit {bit}");
        }
        bytes[bit / 8] ^= 1 << (bit % 8);
    }
    let mut bytes = read("manifest-1-writer.bin");
    for bit in 0..bytes.len() * 8 {
        bytes[bit / 8] ^= 1 << (bit % 8);
        assert!(read_manifest(&bytes, hash(MANIFEST_HASH)).is_err(), "bit {bit}");
        bytes[bit / 8] ^= 1 << (bit % 8);
    }
}

#[test]
fn every_truncation_is_refused() {
    let (blob, manifest) = (read("delta-1.blob"), read("manifest-1-writer.bin"));
    assert!((0..blob.len()).all(|length| read_blob(&blob[..length], hash(DELTA_HASH)).is_err()));
    assert!(
        (0..manifest.len()).all(|length| read_manifest(&manifest[..length], hash(MANIFEST_HASH)).is_err())
    );
}

/// Writes golden files that do not exist: only for a new format version or new fields, under new names.
#[test]
#[ignore = "writes tests/golden"]
fn write_golden_files() {
    let folder = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/golden");
    let delta = write(&delta(), Compression::Zstd { level: 1 });
    let snapshot = write(&snapshot(), Compression::Plain);
    let manifest = manifest().encode().expect("encodes");
    let last = snapshot.len() - 1;
    let files = [
        ("snapshot-1.blob", snapshot, last),
        ("delta-1.blob", delta, 100),
        ("manifest-1-writer.bin", manifest, 100),
    ];
    for (file, bytes, damaged) in files.into_iter().filter(|(file, ..)| !folder.join(file).exists()) {
        let write = |file: &str, bytes: &[u8]| {
            let mut new = fs::File::create_new(folder.join(file)).expect("a new name");
            new.write_all(bytes).expect("writes");
        };
        write(file, &bytes);
        let mut twin = bytes;
        twin[damaged] ^= 0x10;
        write(&format!("{file}.corrupt"), &twin);
    }
}
