//! Each check of the specification, on sections that are written word by word, and random damage.

use hollowcast::internal::format::sections::packed::{UnpackedRow, Wanted, pack_to_words};

use super::{golden, open, random, shapes, shard};

const TEXT: u64 = 1 << 29;
const STRUCT: u64 = 3 << 29;
const STRUCTS: u64 = 4 << 29;
const LIST: u64 = 5 << 29;
const SHARED: u64 = 6 << 29;
const VERBATIM: u64 = 7 << 29;

/// The first word of the record's field, of its lane, and of the field of its pointer.
const RECORD: usize = 5;
const LANE: usize = RECORD + 18;
const CHILD: usize = LANE + 17;

/// A code whose bins are all the same.
fn code(base: u64, width: u64, kind: u64) -> Vec<u64> {
    [base, width << 8 | kind << 16].repeat(8)
}

/// A section with one row of a decimal in 8 bits and a pointer with `header`. The tokens are `ab` and `c`.
fn section(header: u64, bits: u64) -> Vec<u64> {
    let record = [vec![1 | 1 << 32, 0], code(0, 0, 0), vec![0], code(-100i64 as u64, 8, 4)].concat();
    let child = [vec![0, 1 << 32], code(header, 0, 0)].concat();
    let tables = vec![0x6261 | 2 << 56, 0x63 | 1 << 56, 1 << 2 | 1 << 32, 77, 2 << 2];
    let head = vec![4 << 32, 1 | 1 << 32, 1 | 1 << 16, 53 | 5 << 32, 2];
    [head, record, child, tables, vec![bits, 0], vec![8 << 32], vec![0], vec![1]].concat()
}

fn unpack(section: &[u64], wanted: &Wanted) -> Option<Vec<u64>> {
    let mut row = UnpackedRow::default();
    let result = open(section).unwrap().unpack(0, wanted, &mut row);
    assert!(result.is_ok() || row.words() == [0xFFFF_FFFC]);
    result.ok().map(|()| row.words().to_vec())
}

#[test]
fn rows_unpack_as_specified() {
    let root = 1 << 32 | 1 << 48;
    let text = unpack(&section(TEXT | 3, 0b010 << 8 | 225), &Wanted::ALL).unwrap();
    assert_eq!(text, [root, 1.25f64.to_bits(), 1 | 2 << 32 | 6 << 35, u64::from_le_bytes(*b"abcab\0\0\0")]);
    let shared = unpack(&section(SHARED | 2, 0), &Wanted::ALL).unwrap();
    assert_eq!(shared, [root, (-1f64).to_bits(), 1 << 32, 77]);
    let empty = unpack(&section(STRUCTS | 0x1FFF_FFFF, 100), &Wanted::ALL).unwrap();
    assert_eq!(empty, [root, 0, 1 | 7 << 32, 0x1FFF_FFFF << 2]);
}

#[test]
fn a_damaged_head_or_field_is_refused() {
    let edits = [
        ("root", 0, 5 << 32),
        ("format", 1, 2 | 1 << 32),
        ("slots", 1, 1 | 65 << 32),
        ("bits of offsets", 2, 33 << 32),
        ("length", 4, 3),
        ("end of the fields", 3, 54 | 4 << 32),
        ("too few fields", RECORD, 1 | 2 << 32),
        ("too many fields", RECORD, 1),
        ("lanes", CHILD, 1),
        ("odd position", LANE, 4),
        ("high position", LANE, 1 << 22),
        ("tag", LANE + 2, 4),
        ("width", LANE + 2, 65 << 8),
        ("kind", LANE + 16, 18 << 16),
        ("tokens", CHILD + 1, 4 | 1 << 32),
        ("bits of tokens", CHILD + 1, 64 << 32),
        ("populated", CHILD + 27, 3),
    ];
    for (what, at, word) in edits {
        let mut damaged = section(0, 0);
        damaged[at] = word;
        assert!(open(&damaged).is_err(), "{what}");
    }
    let whole = section(0, 0);
    assert!((1..whole.len()).all(|length| open(&whole[..length]).is_err()));
}

#[test]
fn a_row_beyond_a_bound_is_refused() {
    let headers = [
        ("text beyond the rows", TEXT | 200),
        ("longest text", TEXT | 0x1FFF_FFFF),
        ("pointers without fields", STRUCT | 1 << 48),
        ("words of structs", STRUCTS | 0x1FFF_FFFF | 0xFFFF << 32),
        ("words of a list", LIST | 1 << 19 | 5 << 32),
        ("element size", LIST | 7 << 32),
        ("lead beyond the tables", SHARED | 5),
        ("subtree beyond the tables", SHARED | 4),
        ("subtree beyond the rows", VERBATIM),
    ];
    for (what, header) in headers {
        assert_eq!(unpack(&section(header, 9 << 10), &Wanted::ALL), None, "{what}");
        assert!(unpack(&section(header, 9 << 10), &Wanted::NONE).is_some(), "{what}");
    }
    let edits = [
        ("index in the tables", LANE + 2, 8 << 8 | 1 << 16),
        ("text without tokens", CHILD + 1, 0),
        ("start of the row", CHILD + 25, 9),
        ("width of the row", 2, 1 | 2 << 16),
    ];
    for (what, at, word) in edits {
        let mut damaged = section(TEXT | 1, 0);
        damaged[at] = word;
        assert_eq!(unpack(&damaged, &Wanted::ALL), None, "{what}");
    }
}

/// A section whose pointers need no bits, with a chain of `depth` fields that all have `header`.
fn chain(depth: usize, header: u64) -> Vec<u64> {
    let field = |children: u64, header| [vec![children << 32, 0], code(header, 0, 0)].concat();
    let fields = [field(1, header).repeat(1 + depth), field(0, 0)].concat();
    [vec![4 << 32, 1 | 1 << 32, 1 << 16, fields.len() as u64, 1], fields, vec![0, 0, 0, 1]].concat()
}

#[test]
fn depth_and_work_are_bounded_also_when_a_pointer_is_skipped() {
    for wanted in [Wanted::ALL, Wanted::only([1])] {
        assert!(unpack(&chain(64, STRUCT | 1 << 48), &wanted).is_some());
        assert_eq!(unpack(&chain(65, STRUCT | 1 << 48), &wanted), None);
        assert!(unpack(&chain(2, LIST | 100 | 6 << 32), &wanted).is_some());
        assert_eq!(unpack(&chain(20, LIST | 100 | 6 << 32), &wanted), None);
    }
    assert!(open(&chain(2046, 0)).is_ok());
    assert!(open(&chain(2047, 0)).is_err());
}

#[test]
fn random_damage_of_packed_rows_causes_no_panic() {
    let (sample, mut row, mut refused) = (golden("shapes.packed"), UnpackedRow::default(), 0);
    for round in 0..300 {
        let mut damaged = sample.clone();
        for edit in 0..8 {
            let number = random(round, edit);
            damaged[(number >> 8) as usize % sample.len()] ^= 1 << (number % 64);
        }
        let Ok(packed) = open(&damaged) else { continue };
        for slot in 0..packed.len() {
            packed.prefetch(slot);
            let wanted = if round % 2 == 0 { Wanted::ALL } else { Wanted::only([4]) };
            refused += u32::from(packed.unpack(slot, &wanted, &mut row).is_err());
        }
    }
    assert!(refused > 0);
}

mod busy {
    use super::*;

    #[test]
    fn random_damage_of_plain_rows_causes_no_panic() {
        let plain = shard(&shapes(20), 4, 5);
        let packed = (0..100).filter(|round| {
            let (mut damaged, number) = (plain.clone(), random(*round, 0));
            damaged[(number >> 8) as usize % plain.len()] ^= 1 << (number % 64);
            pack_to_words(&damaged).is_ok()
        });
        assert!(packed.count() < 100);
    }
}
