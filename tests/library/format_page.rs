//! Compares `docs/internals/format.md` with the code.

use hollowcast::Version;
use hollowcast::announce::Announcement;
use hollowcast::identifiers::{Attempt, ContentHash, Epoch, Fingerprint, KeySeed, Sequence, TypeId};
use hollowcast::internal::format::sections::patches::{MAX_EXPANDED_BYTES, MAX_PATCHES};
use hollowcast::internal::format::{
    BLOB_FORMAT_VERSION, BlobKind, MANIFEST_FORMAT_VERSION, MAX_HEADER_LENGTH, MAX_LINKS,
    MAX_MANIFEST_LENGTH, MAX_PARTS, MAX_SECTION_LENGTH, MAX_SECTIONS, MAX_TYPES, PREAMBLE_LENGTH, Preamble,
    SECTION_ALIGNMENT,
};
use hollowcast::internal::index::perfect_hash::PerfectHashRef;
use hollowcast::internal::store::ObjectName;
use hollowcast::internal::wire::{KeyPlan, record_hash};
use hollowcast::operator::LogEntry;
use hollowcast::tools::Refusal;

use crate::support::documents::rows;

const PAGE: &str = include_str!("../../docs/internals/format.md");

fn table(header: &str) -> Vec<Vec<&'static str>> {
    rows(PAGE, header)
}

#[test]
fn the_page_has_the_layout_of_the_preamble() {
    let preamble = Preamble {
        kind: BlobKind::ReverseDelta,
        header_length: 0x0102_0308,
        header_hash: ContentHash([0xab; 16]),
    };
    let bytes = preamble.encode();
    let field_of = |row: &[&str]| match row[2] {
        "magic `89 48 43 42 0d 0a 1a 0a`" => vec![0x89, 0x48, 0x43, 0x42, 0x0d, 0x0a, 0x1a, 0x0a],
        "format version: 1, 2 with patches, or 3 with packed rows" => {
            BLOB_FORMAT_VERSION.to_le_bytes().to_vec()
        }
        "kind: 1 snapshot, 2 delta, 3 reverse delta" => vec![3, 0, 0, 0],
        "offset of the header, 64" => vec![64, 0, 0, 0, 0, 0, 0, 0],
        "length of the header, a multiple of 8" => vec![0x08, 0x03, 0x02, 0x01, 0, 0, 0, 0],
        "hash of the header" => vec![0xab; 16],
        "zero" => vec![0; 16],
        other => panic!("unknown field: {other}"),
    };
    let mut end = 0;
    for row in table("| offset | bytes | field of the preamble |") {
        let (offset, length): (usize, usize) = (row[0].parse().unwrap(), row[1].parse().unwrap());
        assert_eq!((offset, length), (end, field_of(&row).len()), "{row:?}");
        assert_eq!(bytes[offset..offset + length], field_of(&row), "{row:?}");
        end = offset + length;
    }
    assert_eq!(end, PREAMBLE_LENGTH);
}

#[test]
fn the_page_has_the_names_of_objects() {
    let (older, newer, attempt) = (Version(6), Version(7), Attempt(0xab));
    let expected = [
        ObjectName::LogEntry(Sequence(17)),
        ObjectName::Manifest { version: newer, attempt },
        ObjectName::Snapshot { version: newer, attempt },
        ObjectName::Delta { from: older, to: newer, attempt },
        ObjectName::ReverseDelta { from: newer, to: older, attempt },
        ObjectName::AnnouncedHint,
        ObjectName::HeartbeatHint,
        ObjectName::ControllerHint,
        ObjectName::Refusal { at_ms: 1_767_225_600_123, attempt },
        ObjectName::Report(0xab),
        ObjectName::FleetTime,
        ObjectName::Staged { version: newer, epoch: Epoch(3), attempt },
        ObjectName::Probe(attempt),
    ];
    let names: Vec<_> =
        table("| name | holds |").iter().map(|row| row[0].trim_matches('`').to_owned()).collect();
    assert_eq!(names, expected.map(|name| name.to_string()));
}

#[test]
fn the_page_has_the_limits() {
    let expected = [
        ("bytes of a log entry", LogEntry::LIMIT),
        ("nonces in `recent`", LogEntry::RECENT as u64),
        ("snapshots in a log entry", LogEntry::SNAPSHOTS as u64),
        ("bytes of an announcement or a heartbeat", Announcement::LIMIT),
        ("bytes of a refusal", Refusal::LIMIT),
        ("bytes of a manifest", MAX_MANIFEST_LENGTH as u64),
        ("links of a manifest", MAX_LINKS as u64),
        ("bytes of a header", MAX_HEADER_LENGTH),
        ("types", MAX_TYPES as u64),
        ("sections of a blob", MAX_SECTIONS as u64),
        ("parts of a kind and type", MAX_PARTS.into()),
        ("plain bytes of a section", MAX_SECTION_LENGTH),
        ("patches of a section", MAX_PATCHES as u64),
        ("bytes that they expand to", MAX_EXPANDED_BYTES),
    ];
    let found: Vec<_> =
        table("| limit | value |").iter().map(|row| (row[0], row[1].parse().unwrap())).collect();
    assert_eq!(found, expected);
}

#[test]
fn the_text_of_the_page_has_the_numbers_of_the_code() {
    assert!(PAGE.contains(&format!("`formatVersion` is {MANIFEST_FORMAT_VERSION};")));
    assert!(PAGE.contains(&format!("begins on a multiple of {SECTION_ALIGNMENT},")));
    assert!(PAGE.contains(&format!("back over {MAX_LINKS} versions")));
    assert!(
        PAGE.contains(&format!("one message of at most {} KiB: the whole control", LogEntry::LIMIT >> 10))
    );
    assert!(PAGE.contains(&format!("`formatVersion` is {}. Readers", LogEntry::FORMAT_VERSION)));
    assert!(PAGE.contains(&format!("one message of at most {} KiB each", Announcement::LIMIT >> 10)));
}

fn hex(text: &str) -> Vec<u8> {
    let digits = text.trim_matches('`').replace(' ', "");
    (0..digits.len()).step_by(2).map(|at| u8::from_str_radix(&digits[at..at + 2], 16).unwrap()).collect()
}

fn number(text: &str) -> u64 {
    u64::from_str_radix(text.trim_matches('`'), 16).unwrap()
}

/// The values on the page come from independent implementations.
#[test]
fn the_page_has_the_hashes_of_keys() {
    for row in table("| key | key bytes | key hash under seed 42 |") {
        let hash = KeyPlan::hash(KeySeed(42), &hex(row[1]));
        assert_eq!(hash.0, number(row[2]), "{row:?}");
    }
    let text = [4u32.to_le_bytes().as_slice(), b"EDDF"].concat();
    assert_eq!(text, hex("0400000045444446"));
}

#[test]
fn the_page_has_the_perfect_hash() {
    for row in table("| hash | constant | slots | pilots | slot |") {
        let pilots: Vec<u8> = if row[3] == "255" { vec![255] } else { (0..22).collect() };
        let function = PerfectHashRef::new(number(row[1]), row[2].parse().unwrap(), &pilots).unwrap();
        assert_eq!(function.slot(number(row[0])), row[4].parse::<u32>().unwrap(), "{row:?}");
    }
    let python = |text: &str| {
        let begin = text.find("M, W = 0x").unwrap();
        let lines = text[begin..].lines().map(|line| line.trim_start_matches("//!").trim().to_owned());
        lines.take_while(|line| !line.contains("```")).collect::<Vec<_>>()
    };
    assert_eq!(python(PAGE), python(include_str!("../../src/index/perfect_hash/mod.rs")));
}

#[test]
fn the_page_has_the_hash_and_the_fingerprint_of_a_record() {
    let words: Vec<u64> = hex("00000000 01000000 07000000 00000000")
        .chunks(8)
        .map(|word| u64::from_le_bytes(word.try_into().unwrap()))
        .collect();
    let record = record_hash(&words);
    let type_id = TypeId::of("City");
    let fingerprint = Fingerprint::of_record(type_id, record);
    for row in table("| | value, as a number |") {
        let found = match row[0] {
            "record hash" => format!("`{:032x}`", record.0),
            "type id" => format!("`{:016x}`", type_id.0),
            "fingerprint of the record" => format!("`{:032x}`", fingerprint.0),
            other => panic!("unknown row: {other}"),
        };
        assert_eq!(found, row[1], "{row:?}");
    }
}
