//! The layout of packed rows, without a consumer.

mod damage;
mod tree;

use std::sync::Arc;
use std::{fs, io};

use hollowcast::identifiers::KeyHash;
use hollowcast::internal::format::sections::message::SectionError;
use hollowcast::internal::format::sections::packed::{
    PackError, PackedRows, StaysPlain, UnpackedRow, Wanted, estimate, pack, pack_to_words,
};
use hollowcast::internal::format::sections::rows::RowWidth;
use hollowcast::internal::format::sections::shard::{ShardRecords, ShardRows};
use hollowcast::internal::segment::Segment;
use hollowcast::internal::wire::{StructReader, gather};
use proptest::collection::vec;
use proptest::prelude::*;
use xxhash_rust::xxh3::xxh3_64;

use tree::{Fields, Tree, odd_words};

fn random(number: u64, stream: u64) -> u64 {
    xxh3_64(bytemuck::cast_slice(&[number, stream]))
}

/// Returns the message of a rows section.
fn shard(records: &[Fields], data_words: u16, pointer_words: u16) -> Vec<u64> {
    let messages: Vec<_> = records.iter().map(Fields::message).collect();
    let mut shard = ShardRecords::with_capacity(records.len());
    for (index, message) in (0..).zip(&messages) {
        shard.push(KeyHash(random(index, 0)), StructReader::root(message).unwrap());
    }
    shard.write(RowWidth { data_words, pointer_words }, 0).unwrap().rows[1..].to_vec()
}

fn open(message: &[u64]) -> Result<PackedRows, SectionError> {
    let words = [&[(message.len() as u64) << 32], message].concat();
    PackedRows::open(Arc::new(Segment::heap(words, 8 + size_of_val(message) as u64).unwrap()))
}

fn message_of(row: StructReader<'_>) -> Vec<u64> {
    let mut message = Vec::new();
    gather(row, &mut message).unwrap();
    message
}

/// Compares each slot, whole and in parts, with the plain one. Returns the sorted messages of the used slots.
fn compare(plain: &[u64], packed: &PackedRows) -> Vec<Vec<u64>> {
    let ShardRows { rows, populated } = ShardRows::open(plain).unwrap();
    assert_eq!((packed.len(), packed.width()), (rows.len(), rows.width()));
    let (mut row, mut copy, mut messages) = (UnpackedRow::default(), UnpackedRow::default(), Vec::new());
    for slot in 0..rows.len() {
        let mask = random(slot.into(), 1);
        let some = Wanted::only((0..64).filter(|pointer| mask >> pointer & 1 == 1));
        for wanted in [some, Wanted::NONE, Wanted::ALL] {
            packed.unpack(slot, &wanted, &mut row).unwrap();
            copy.copy(rows.row(plain, slot), &wanted).unwrap();
            assert_eq!(row.words(), copy.words(), "slot {slot}, {wanted:?}");
            let mut pointers = (0..).zip(row.reader().pointer_section());
            assert!(pointers.all(|(index, pointer)| wanted.contains(index) || *pointer == 0));
        }
        assert_eq!(message_of(row.reader()), message_of(rows.row(plain, slot)));
        let is_used = packed.populated()[slot as usize / 64] >> (slot % 64) & 1 == 1;
        assert_eq!(is_used, populated.get(plain, slot));
        messages.extend(is_used.then(|| message_of(row.reader())));
    }
    assert!(packed.unpack(rows.len(), &Wanted::ALL, &mut row).is_err());
    messages.sort();
    messages
}

fn messages(records: &[Fields]) -> Vec<Vec<u64>> {
    let mut messages: Vec<_> = records.iter().map(Fields::message).collect();
    messages.sort();
    messages
}

/// Packs `records` and reads them back. Returns the packed bytes.
fn round_trip(records: &[Fields], data_words: u16, pointer_words: u16) -> usize {
    let plain = shard(records, data_words, pointer_words);
    let packed = pack_to_words(&plain).unwrap();
    assert_eq!(packed[0], (packed.len() as u64 - 1) << 32, "the frame");
    assert!(packed == pack_to_words(&plain).unwrap(), "packing is deterministic");
    assert!(compare(&plain, &open(&packed[1..]).unwrap()) == messages(records));
    8 * packed.len()
}

fn reason(plain: &[u64]) -> StaysPlain {
    match pack_to_words(plain).map(|words| words.len()) {
        Err(PackError::StaysPlain(reason)) => reason,
        other => panic!("{other:?}"),
    }
}

/// A record with a number, a price, a word from a list, a name, a country, and a list of structs.
fn usual(id: u64) -> Fields {
    let pick = |stream, words: &[&'static str]| words[random(id, stream) as usize % words.len()];
    let price = (random(id, 2) % 100_000) as f64 / 100.0 - 200.0;
    let name =
        format!("{} {} {id}", pick(3, &["Upper", "Lower", "Old"]), pick(4, &["Mill", "Bridge", "Höhe"]));
    let visit = |index| Fields(vec![1_700_000_000_000 + random(id, 10 + index) % 1_000_000], vec![]);
    Fields(
        vec![id | (1950 + random(id, 5) % 64) << 32, price.to_bits(), random(random(id, 6) % 4, 7)],
        vec![
            Tree::text(&name),
            Tree::text(pick(8, &["United Kingdom of Great Britain", "Federal Republic of Germany"])),
            Tree::Structs((0..random(id, 9) % 3).map(visit).collect()),
        ],
    )
}

fn odd_trees() -> Vec<Tree> {
    let lists = (0..6)
        .flat_map(|code| [0, 1, 65].map(|count| Tree::Numbers(code, (0..count).map(|n| n * 77).collect())));
    let wide = Fields(odd_words(), vec![Tree::Null, Tree::text("x"), Tree::Struct(Fields::default())]);
    let others = [
        Tree::Null,
        Tree::text(""),
        Tree::text("\0 ☃ \u{10FFFF}"),
        Tree::data(&(0..=255).collect::<Vec<u8>>()),
        Tree::Struct(Fields::default()),
        Tree::Struct(wide.clone()),
        Tree::Structs(vec![]),
        Tree::Structs(vec![Fields::default(); 1000]),
        Tree::Structs(vec![Fields::default(), wide]),
        Tree::Pointers(vec![]),
        Tree::Pointers(vec![Tree::Null, Tree::Pointers(vec![Tree::text("")]), Tree::Null]),
        Tree::chain(58),
    ];
    lists.chain(others).collect()
}

/// `count` usual records, and some with each odd word and tree. Most are narrower than their rows, like old records.
fn shapes(count: u64) -> Vec<Fields> {
    let words = odd_words().into_iter().map(|word| Fields(vec![word; 4], vec![]));
    let trees = odd_trees().into_iter().flat_map(|tree| {
        (0..4).map(move |nulls| Fields(vec![], [vec![Tree::Null; nulls], vec![tree.clone()]].concat()))
    });
    let last = Fields(vec![], vec![Tree::chain(40), Tree::Null, Tree::Null, Tree::Null, Tree::text("last")]);
    (0..count).map(usual).chain(words).chain(trees).chain([last]).collect()
}

/// Returns the message of a section in `tests/golden/packed-1`.
fn golden(name: &str) -> Vec<u64> {
    let bytes = fs::read(format!("{}/tests/golden/packed-1/{name}", env!("CARGO_MANIFEST_DIR"))).unwrap();
    bytes.as_chunks().0.iter().skip(1).copied().map(u64::from_le_bytes).collect()
}

#[test]
fn the_committed_sample_is_read() {
    let packed = open(&golden("shapes.packed")).unwrap();
    assert!(compare(&golden("shapes.rows"), &packed) == messages(&shapes(1500)));
}

#[test]
fn each_odd_value_comes_back_on_its_own_and_if_it_is_frequent() {
    for (tree, word) in odd_trees().into_iter().zip(odd_words().into_iter().cycle()) {
        for count in [1, 100] {
            round_trip(&vec![Fields(vec![word], vec![tree.clone()]); count], 1, 1);
        }
    }
}

#[test]
fn shards_without_rows_or_without_words_are_packed() {
    round_trip(&[], 2, 3);
    round_trip(&[Fields::default()], 0, 0);
    for count in [31, 32, 33, 63, 64, 65] {
        round_trip(&(0..count).map(usual).collect::<Vec<_>>(), 3, 3);
    }
}

/// Returns a record with a note in each of 12 fields, three levels deep.
fn nested(note: impl Fn(u64) -> String) -> Fields {
    let entry = |field| Tree::Structs(vec![Fields(vec![], vec![Tree::Null, Tree::text(&note(field))])]);
    Fields(vec![], vec![Tree::Struct(Fields(vec![], (0..12).map(entry).collect()))])
}

/// Returns a text of 64 digits, with 32 bytes of information.
fn digest(number: u64) -> String {
    [1, 2, 3, 4].map(|stream| format!("{:016x}", random(number, stream))).concat()
}

/// No field repeats a note, so on their own the fields need 12 × 32 bytes a record.
#[test]
fn a_value_of_many_fields_is_stored_once() {
    let records: Vec<_> = (0..500).map(|id| nested(|field| digest((id + 7 * field) % 500))).collect();
    let bytes = round_trip(&records, 0, 1);
    assert!(bytes < 6 * 32 * records.len(), "{bytes}");
}

/// Each note has 8 of 300 words of 7 bytes. A field alone cannot pay for their tokens, and needs 4 bytes a word.
#[test]
fn fields_with_similar_texts_have_the_same_tokens() {
    let word = |number: u64| format!("{} ", &digest(number % 300)[..6]);
    let record = |id: u64| nested(|field| (0..8).map(|index| word(random(12 * id + field, index))).collect());
    let records: Vec<_> = (0..200).map(record).collect();
    let bytes = round_trip(&records, 0, 1);
    assert!(bytes < 12 * 8 * 7 / 2 * records.len(), "{bytes}");
}

#[test]
fn generated_readers_read_a_row_any_number_of_times() {
    let plain = shard(&[Fields(vec![7], vec![Tree::text(&"long ".repeat(20_000))])], 1, 1);
    let (packed, mut row) = (open(&pack_to_words(&plain).unwrap()[1..]).unwrap(), UnpackedRow::default());
    assert!(!row.typed::<capnp::schema_capnp::field::Owned>().has_name());
    packed.unpack(0, &Wanted::ALL, &mut row).unwrap();
    for _ in 0..1000 {
        let field = row.typed::<capnp::schema_capnp::field::Owned>();
        assert_eq!((field.get_code_order(), field.get_name().unwrap().len()), (7, 100_000));
    }
}

#[test]
fn an_error_of_the_writer_ends_packing() {
    let error = pack(&golden("shapes.rows"), &mut [0; 1000].as_mut_slice()).unwrap_err();
    assert!(matches!(error, PackError::Write(error) if error.kind() == io::ErrorKind::WriteZero));
}

mod busy {
    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(48))]

        #[test]
        fn any_rows_come_back(records in vec((tree::fields(tree::tree()), 1..20usize), 0..8), spare in 0..2u16) {
            let repeated = records.iter().flat_map(|(record, times)| vec![record.clone(); *times]);
            // Rows that pack well keep the shard from staying plain.
            let filler = (0..3000).map(|id| Fields(vec![id], vec![]));
            round_trip(&repeated.chain(filler).collect::<Vec<_>>(), 3 + spare, 4 + spare);
        }
    }

    #[test]
    fn values_that_the_sample_lacks_come_back() {
        round_trip(&shapes(50_000), 4, 5);
    }

    #[test]
    fn fields_beyond_the_limits_stay_verbatim() {
        let wide = Tree::Struct(Fields((1..3000).collect(), vec![Tree::text("a"); 3000]));
        let mut records: Vec<_> = (0..60_000).map(|id| Fields(vec![id], vec![])).collect();
        records.extend(
            (0..8).map(|id| Fields(vec![id], vec![Tree::Struct(Fields(vec![id], vec![wide.clone()]))])),
        );
        round_trip(&records, 6, 1);
    }

    /// The records have 9.8 bytes of information: 14 + 6 + 16.6 + 2 bits of numbers, 3.2 + 14 of the name, 1 of the
    /// country, and 1.6 + 20 of the list.
    #[test]
    fn rows_take_less_than_twice_their_information_and_the_estimate_is_close() {
        let records: Vec<_> = (0..16_000).map(usual).collect();
        let bytes = round_trip(&records, 3, 3);
        assert!(bytes < 19 * records.len(), "{bytes}");
        let estimated = estimate(&shard(&records, 3, 3)).unwrap() as usize;
        assert!(estimated.abs_diff(bytes) < bytes / 30, "{estimated} for {bytes}");
    }

    /// Beside its 16 bytes, a row has a header of one bit, which takes a byte, and an offset of 10 bits.
    #[test]
    fn random_bytes_do_not_grow() {
        let uuid = |id| Tree::data(bytemuck::cast_slice(&[random(id, 1), random(id, 2)]));
        let records: Vec<_> = (0..20_000).map(|id| Fields(vec![], vec![uuid(id)])).collect();
        let bytes = round_trip(&records, 1, 1);
        assert!(bytes < 19 * records.len(), "{bytes}");
    }

    #[test]
    fn a_shard_stays_plain_for_a_reason() {
        let noise: Vec<_> = (0..5000).map(|id| Fields(vec![random(id, 1)], vec![])).collect();
        assert_eq!(reason(&shard(&noise, 1, 0)), StaysPlain::SavesTooLittle);
        assert_eq!(estimate(&shard(&noise, 1, 0)), Err(StaysPlain::SavesTooLittle));
        assert_eq!(reason(&shard(&[], 2049, 0)), StaysPlain::RowTooWide);
        assert_eq!(reason(&shard(&[], 0, 2048)), StaysPlain::RowTooWide);

        // With the root pointer and the row, the first list has 4 MiB.
        let list = |code, count| [Fields(vec![], vec![Tree::Numbers(code, vec![0; count])])];
        round_trip(&list(5, (1 << 19) - 2), 0, 1);
        assert_eq!(reason(&shard(&list(5, (1 << 19) - 1), 0, 1)), StaysPlain::RowTooLarge);
        assert_eq!(reason(&shard(&list(0, 1 << 19), 0, 1)), StaysPlain::RowTooLarge);

        let slots = (1 << 21) + 64;
        let mut many =
            vec![2 << 48, 1 | 1 << 2 | 7 << 32, 1 | 1 << 2 | 2 << 32 | (slots / 8) << 35, slots << 2];
        many.resize(4 + slots as usize / 64, 0);
        assert_eq!(reason(&many), StaysPlain::TooManySlots);

        let mut untidy = shard(&[Fields(vec![], vec![Tree::text("a")])], 0, 1);
        *untidy.iter_mut().find(|word| **word == u64::from(b'a')).unwrap() |= 1 << 60;
        assert_eq!(reason(&untidy), StaysPlain::Irregular);
        assert_eq!(reason(&[0]), StaysPlain::Irregular);
    }
}
