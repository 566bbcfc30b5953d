use std::io::Write as _;

use capnp::private::layout::StructReader;
use proptest::prelude::*;

use super::word_buffer::MAPPED_BYTES;
use super::*;
use crate::error::{Classify, ErrorKind};
use crate::generated::current_capnp::current::tag;

/// The records `{key: "a", value: null}` and `{key: "bc", value: "d"}` in pointer field 0, encoded by hand.
const TWO_TAGS: [u64; 11] = [
    10 << 32,                             // frame: one segment of 10 words
    1 << 48,                              // root: struct in the next word, one pointer
    (4 << 35) | (7 << 32) | 1,            // list of structs in the next word, 4 words
    (2 << 48) | (2 << 2),                 // tag: 2 elements, each 2 pointers
    (2 << 35) | (2 << 32) | (3 << 2) | 1, // "a": 2 bytes, after 3 words
    0,                                    // null
    (3 << 35) | (2 << 32) | (2 << 2) | 1, // "bc": 3 bytes, after 2 words
    (2 << 35) | (2 << 32) | (2 << 2) | 1, // "d": 2 bytes, after 2 words
    b'a' as u64,
    b'b' as u64 | (b'c' as u64) << 8,
    b'd' as u64,
];

fn heap(words: &[u64]) -> Result<Segment, SegmentError> {
    Segment::heap(words.to_vec(), words.len() as u64 * 8)
}

fn two_tags() -> Segment {
    heap(&TWO_TAGS).unwrap()
}

fn file_of(words: &[u64]) -> File {
    let mut file = tempfile::tempfile().unwrap();
    file.write_all(bytemuck::cast_slice(words)).unwrap();
    file
}

fn text(text: capnp::Result<capnp::text::Reader<'_>>) -> &str {
    text.unwrap().to_str().unwrap()
}

#[test]
fn records_are_read_from_every_kind_of_memory() {
    let mut large = WordBuffer::zeroed(MAPPED_BYTES / WORD_BYTES).unwrap();
    assert!(large.is_mapped());
    large[..TWO_TAGS.len()].copy_from_slice(&TWO_TAGS);
    // Miri cannot map files.
    let file = cfg!(not(miri)).then(|| Segment::mapped(file_of(&TWO_TAGS)).unwrap());
    for segment in [two_tags(), Segment::heap(large, 88).unwrap()].into_iter().chain(file) {
        segment.prefault().unwrap();
        assert_eq!(segment.words(), &TWO_TAGS[1..], "{segment:?}");
        assert_eq!(segment.section_bytes(), bytemuck::cast_slice::<u64, u8>(&TWO_TAGS));
        let list = RecordList::new(Arc::new(segment), 0).unwrap();
        let first = list.get::<tag::Owned>(0).unwrap();
        assert_eq!((text(first.get_key()), text(first.get_value())), ("a", ""));
        let second = list.get::<tag::Owned>(1).unwrap();
        assert_eq!((text(second.get_key()), text(second.get_value())), ("bc", "d"));
    }
}

#[test]
fn missing_rows_and_fields_are_none() {
    let segment = Arc::new(two_tags());
    let list = RecordList::new(Arc::clone(&segment), 0).unwrap();
    assert_eq!(list.len(), 2);
    assert!(list.get::<tag::Owned>(2).is_none());
    assert!(list.get::<tag::Owned>(u32::MAX).is_none());
    assert_eq!(RecordList::new(segment, 1).unwrap().len(), 0);
}

#[test]
fn bytes_move_between_threads_and_keep_their_segment() {
    assert!(SegmentBytes::new(Arc::new(two_tags()), 72..81).is_none());
    let bytes = SegmentBytes::new(Arc::new(two_tags()), 64..66).unwrap();
    assert_eq!(std::thread::spawn(move || bytes.bytes().to_vec()).join().unwrap(), b"bc");
}

#[test]
fn a_record_list_moves_between_threads_and_keeps_its_segment() {
    let list = RecordList::new(Arc::new(two_tags()), 0).unwrap();
    let key = std::thread::spawn(move || text(list.get::<tag::Owned>(1).unwrap().get_key()).to_owned());
    assert_eq!(key.join().unwrap(), "bc");
}

#[test]
#[cfg_attr(miri, ignore = "Miri cannot map files")]
fn invalid_sections_are_refused() {
    for words in [&[][..], &[0][..]] {
        let error = heap(words).unwrap_err();
        assert!(matches!(error, SegmentError::Length { .. }), "{error}");
        assert_eq!(error.kind(), ErrorKind::Corrupt);
    }
    let mut wrong = TWO_TAGS;
    for (frame, segments, words) in
        [(11 << 32, 1, 11), (9 << 32, 1, 9), ((10 << 32) | 1, 2, 10), (0xFFFF_FFFF, 0x1_0000_0000, 0)]
    {
        wrong[0] = frame;
        let error = heap(&wrong).unwrap_err();
        let SegmentError::Frame { segments: found, words: found_words, expected_words: 10 } = error else {
            panic!("{error}")
        };
        assert_eq!((found, found_words), (segments, words));
        assert!(Segment::mapped(file_of(&wrong)).is_err());
    }
    assert!(Segment::mapped(tempfile::tempfile().unwrap()).is_err(), "an empty file");
}

#[test]
#[cfg_attr(miri, ignore = "Miri cannot map files")]
fn a_half_word_is_no_section() {
    assert!(matches!(Segment::heap(TWO_TAGS.to_vec(), 85), Err(SegmentError::Length { bytes: 85 })));
    let mut file = file_of(&TWO_TAGS);
    file.write_all(b"abc").unwrap();
    assert!(matches!(Segment::mapped(file), Err(SegmentError::Length { bytes: 91 })));
}

#[test]
fn pointers_outside_of_the_message_are_errors() {
    for (at, word) in [
        (1, (5 << 2) | (1 << 48) | (9 << 32)), // the root struct passes the end
        (1, u64::from((-3_i32).cast_unsigned() << 2) | (1 << 48)), // the root struct lies before the start
        (2, (4 << 35) | (7 << 32) | (6 << 2) | 1), // the list passes the end
        (2, (4 << 35) | (7 << 32) | ((0x1FFF_FFFF) << 2) | 1), // as far forward as pointers go
        (2, (4 << 35) | (7 << 32) | ((0x2000_0000) << 2) | 1), // as far back
        (2, (0x1FFF_FFFF << 35) | (7 << 32) | 1), // as many words as there are
        (2, 2),                                // a far pointer within segment 0, to the root: a struct
        (2, (1 << 32) | 2),                    // a far pointer to segment 1
        (2, 6 | (9 << 3)),                     // a double far pointer: its pad passes the end
        (3, (2 << 48) | (3 << 2)),             // more elements than words
        (3, 1),                                // a tag that is no struct
    ] {
        let mut wrong = TWO_TAGS;
        wrong[at] = word;
        let segment = heap(&wrong).unwrap();
        assert!(RecordList::new(Arc::new(segment), 0).is_err(), "word {at} = {word:#x}");
    }
    let mut wrong = TWO_TAGS;
    wrong[4] = (2 << 35) | (2 << 32) | (6 << 2) | 1;
    let segment = heap(&wrong).unwrap();
    let list = RecordList::new(Arc::new(segment), 0).unwrap();
    assert!(list.get::<tag::Owned>(0).unwrap().get_key().is_err(), "a text after the end");
}

#[test]
fn the_arena_allows_only_addresses_of_the_message() {
    let segment = two_tags();
    let start = segment.words().as_ptr().cast::<u8>();
    let end = start.wrapping_add(80);
    let offset = |from: *const u8, words: i32| {
        // SAFETY: the returned address is compared and not read.
        unsafe { segment.check_offset(0, from, words) }
    };
    assert_eq!(offset(start, 10).unwrap(), end);
    assert_eq!(offset(end, -10).unwrap(), start);
    for (from, words) in
        [(start, 11), (start, -1), (end, 1), (end, -11), (start, i32::MAX), (start, i32::MIN)]
    {
        assert!(offset(from, words).is_err(), "{words}");
    }
    assert!(segment.contains_interval(0, start, 10).is_ok() && segment.contains_interval(0, end, 0).is_ok());
    for (from, words) in [
        (start, 11),
        (end, 1),
        (start.wrapping_sub(8), 1),
        (end.wrapping_add(8), 0),
        (start, usize::MAX / 8 + 1),
    ] {
        assert!(segment.contains_interval(0, from, words).is_err(), "{words}");
    }
    assert!(segment.get_segment(1).is_err() && segment.contains_interval(1, start, 1).is_err());
}

/// Returns a list of one record with a chain of `depth` nested structs.
fn nested(depth: u32) -> Segment {
    let mut words = vec![0, 1 << 48, (1 << 35) | (7 << 32) | 1, (1 << 48) | (1 << 2)];
    words.extend((0..depth).map(|_| 1_u64 << 48));
    words.push(0);
    words[0] = (words.len() as u64 - 1) << 32;
    heap(&words).unwrap()
}

/// Counts the structs in the chain of first pointers.
fn depth_of(mut record: StructReader<'_>) -> capnp::Result<u32> {
    let mut depth = 0;
    while !record.is_pointer_field_null(0) {
        record = record.get_pointer_field(0).get_struct(None)?;
        depth += 1;
    }
    Ok(depth)
}

#[test]
fn sixty_nested_structs_are_read_and_cycles_end() {
    let segment = nested(60);
    let list = RecordList::new(Arc::new(segment), 0).unwrap();
    let record = list.get::<AnyRecord>(0).unwrap().into_internal_struct_reader();
    assert_eq!(depth_of(record).unwrap(), 60);
    let cycle =
        [4 << 32, 1 << 48, (1 << 35) | (7 << 32) | 1, (1 << 48) | (1 << 2), (1 << 48) | (0x3FFF_FFFF << 2)];
    let cycle = RecordList::new(Arc::new(heap(&cycle).unwrap()), 0).unwrap();
    let record = cycle.get::<AnyRecord>(0).unwrap().into_internal_struct_reader();
    assert!(depth_of(record).is_err());
}

#[test]
fn a_list_of_bits_is_no_record_list() {
    let bits = [3 << 32, 1 << 48, (8 << 35) | (1 << 32) | 1, 0xFF];
    assert!(RecordList::new(Arc::new(heap(&bits).unwrap()), 0).is_err());
}

proptest! {
    /// Readers of damaged words return values or errors, never panic, and never read outside of the message.
    #[test]
    fn damaged_words_are_read_within_the_message(
        changes in proptest::collection::vec((1_usize..11, any::<u64>(), 0_u32..64), 1..4),
        bits: bool,
    ) {
        let mut words = TWO_TAGS;
        for (at, word, bit) in changes {
            words[at] = if bits { words[at] ^ (1 << bit) } else { word };
        }
        let segment = Arc::new(heap(&words).unwrap());
        let within = bytemuck::cast_slice::<u64, u8>(segment.words()).as_ptr_range();
        let list = RecordList::new(Arc::clone(&segment), 0);
        for row in 0..3 {
            let Some(record) = list.as_ref().ok().and_then(|list| list.get::<tag::Owned>(row)) else { continue };
            for text in [record.get_key(), record.get_value()].into_iter().flatten().filter(|text| !text.is_empty()) {
                let found = text.as_bytes().as_ptr_range();
                prop_assert!(within.start <= found.start && found.end <= within.end);
            }
        }
    }
}
