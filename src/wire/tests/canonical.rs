//! Canonical copies, compared with the canonical form of `capnp`, and refused records.

use capnp::message::{AllocationStrategy, Builder, HeapAllocator, Reader, ReaderOptions, SegmentArray};
use proptest::prelude::*;

use super::random::{Dice, RECORD, Scribe, random_record, random_schema};
use super::{SAMPLE, chain_schema, plain_struct, sample_schema, shape_schema, slot};
use crate::schema::{Field, Schema, StructDefinition, StructIndex, Type};
use crate::wire::pointer::list_pointer;
use crate::wire::{
    CopyError, CopyPlans, CopyProblem, ElementSize, MAX_NESTING, MAX_RECORD_BYTES, MAX_VALUE_BYTES,
    RecordBuilder, StructPosition, StructReader, relocated_pointer,
};

/// Returns the canonical form of a message by `capnp`.
fn canonical_by_capnp(words: &[u64]) -> Vec<u64> {
    let segments = [bytemuck::cast_slice(words)];
    let options = ReaderOptions { traversal_limit_in_words: None, nesting_limit: 64 };
    let message = Reader::new(SegmentArray::new(&segments), options);
    let canonical = message.canonicalize().unwrap();
    capnp::Word::words_to_bytes(&canonical)
        .as_chunks::<8>()
        .0
        .iter()
        .map(|word| u64::from_ne_bytes(*word))
        .collect()
}

fn copy(plans: &CopyPlans, structure: StructIndex, words: &[u64]) -> Vec<u64> {
    let mut out = vec![7];
    plans.copy(structure, StructReader::root(words).unwrap(), &mut out).unwrap();
    assert_eq!(out.remove(0), 7, "the buffer keeps its content");
    out
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2000))]
    #[test]
    fn copies_are_canonical_without_inactive_union_members(seed in any::<u64>()) {
        let dice = Dice::new(seed);
        let schema = random_schema(&dice);
        let structure = schema.record_type(RECORD).structure;
        let plans = CopyPlans::new(&schema);
        let record = random_record(&dice, &schema, structure);

        let mut clean = RecordBuilder::new();
        Scribe { schema: &schema, leftovers: None }.record(&mut clean, structure, &record);
        let mut dirty = RecordBuilder::new();
        Scribe { schema: &schema, leftovers: Some(&dice) }.record(&mut dirty, structure, &record);

        let canonical = copy(&plans, structure, clean.words());
        prop_assert_eq!(&canonical, &canonical_by_capnp(clean.words()));
        prop_assert_eq!(&canonical, &copy(&plans, structure, dirty.words()));
        prop_assert_eq!(&canonical, &copy(&plans, structure, &canonical), "a canonical record does not change");
    }
}

fn refuse(schema: &Schema, words: &[u64]) -> CopyError {
    let mut out = vec![7];
    let error = CopyPlans::new(schema)
        .copy(StructIndex(0), StructReader::root(words).unwrap(), &mut out)
        .unwrap_err();
    assert_eq!(out, [7], "a refused record leaves the buffer unchanged");
    error
}

/// The schema of a row of a table: an optional number and three texts.
fn row_schema() -> Schema {
    let arms = [slot("none", 0, Type::Void), slot("value", 1, Type::UInt64)];
    let arms = (0..).zip(arms).map(|(at, arm)| Field { discriminant: Some(at), ..arm });
    let texts = (0..).zip(["a", "b", "c"]).map(|(at, name)| slot(name, at, Type::Text));
    let row = plain_struct("Row", 2, 3, arms.chain(texts).collect());
    Schema { structs: vec![StructDefinition { discriminant_offset: Some(0), ..row }], ..Schema::default() }
}

/// Returns a row whose texts are written in the given order. They must have their final zeros.
fn row(discriminant: u64, value: u64, texts: &[(u32, &[u8])]) -> Vec<u64> {
    let mut builder = RecordBuilder::new();
    let root = builder.root(2, 3).unwrap();
    builder.set_bits_at(root, 0, 16, discriminant);
    builder.set_bits_at(root, 1, 64, value);
    for (at, text) in texts {
        builder.set_data(builder.pointer(root, *at), text).unwrap();
    }
    builder.words().to_vec()
}

proptest! {
    #[test]
    fn rows_are_canonical_in_any_order_of_their_texts_and_without_absent_values(
        (discriminant, value) in (0..2_u64, 0..2_u64),
        texts in prop::collection::vec((0..3_u32, "[aé]{0,9}\0"), 0..5),
    ) {
        let texts: Vec<_> = texts.iter().map(|(at, text)| (*at, text.as_bytes())).collect();
        let copied = copy(&CopyPlans::new(&row_schema()), StructIndex(0), &row(discriminant, value, &texts));
        prop_assert_eq!(copied, canonical_by_capnp(&row(discriminant, discriminant * value, &texts)));
    }
}

#[test]
fn rows_with_invalid_texts_or_unknown_members_are_refused() {
    for invalid in [&b"\xC3\0"[..], b"no zero!", b""] {
        let error = refuse(&row_schema(), &row(0, 0, &[(0, b"a\0"), (1, invalid), (2, b"c\0")]));
        assert_eq!(error.path, "Row.b", "{error}");
    }
    let error = refuse(&row_schema(), &row(2, 0, &[]));
    assert!(matches!(error.problem, CopyProblem::UnknownMember { found: 2, members: 2 }));
}

/// Builds a `Sample` at its full width, filled by `fill`.
fn sample_builder(fill: impl FnOnce(&mut RecordBuilder, StructPosition)) -> RecordBuilder {
    let mut builder = RecordBuilder::new();
    let root = builder.root(2, 14).unwrap();
    fill(&mut builder, root);
    builder
}

#[test]
fn a_canonical_record_of_the_cpp_tool_does_not_change() {
    assert_eq!(copy(&CopyPlans::new(&sample_schema()), StructIndex(0), &SAMPLE), SAMPLE);
}

#[test]
fn an_empty_record_is_one_word() {
    let builder = sample_builder(|_, _| {});
    assert_eq!(copy(&CopyPlans::new(&sample_schema()), StructIndex(0), builder.words()), [0xFFFF_FFFC]);
}

#[test]
fn null_and_empty_are_kept_apart() {
    let plans = CopyPlans::new(&sample_schema());
    let absent = sample_builder(|_, _| {});
    let empty = sample_builder(|builder, root| builder.set_data(builder.pointer(root, 1), &[]).unwrap());
    let canonical = copy(&plans, StructIndex(0), empty.words());
    assert_ne!(canonical, copy(&plans, StructIndex(0), absent.words()));
    assert_eq!(StructReader::root(&canonical).unwrap().data(1).unwrap(), Some(&[][..]));
}

#[test]
fn bits_after_the_last_element_are_ignored() {
    let plans = CopyPlans::new(&sample_schema());
    let with_rest = |rest: u64| {
        let mut builder = sample_builder(|builder, root| {
            let bits = builder.init_list(builder.pointer(root, 2), ElementSize::Bit, 3).unwrap();
            builder.set_element(bits, 1, 1);
        })
        .words()
        .to_vec();
        *builder.last_mut().unwrap() |= rest << 3;
        copy(&plans, StructIndex(0), &builder)
    };
    assert_eq!(with_rest(0x1234), with_rest(0));
}

#[test]
fn unknown_fields_are_refused_by_position() {
    let schema = sample_schema();
    let wide = |fill: &dyn Fn(&mut RecordBuilder, StructPosition)| {
        let mut builder = RecordBuilder::new();
        let root = builder.root(3, 15).unwrap();
        fill(&mut builder, root);
        refuse(&schema, builder.words())
    };
    let error = wide(&|builder, root| builder.set_bits_at(root, 2, 64, 5));
    assert!(
        matches!(error.problem, CopyProblem::UnknownField { section: "data", word: 2, found: 5 }),
        "{error}"
    );
    let error = wide(&|builder, root| builder.set_bits_at(root, 9, 1, 1));
    assert!(
        matches!(error.problem, CopyProblem::UnknownField { section: "data", word: 0, found: 0x200 }),
        "{error}"
    );
    let error = wide(&|builder, root| builder.set_text(builder.pointer(root, 14), "new").unwrap());
    assert!(
        matches!(error.problem, CopyProblem::UnknownField { section: "pointer", word: 14, .. }),
        "{error}"
    );
    assert!(error.to_string().starts_with("Sample: pointer word 14 "), "{error}");

    let mut builder = RecordBuilder::new();
    let root = builder.root(3, 15).unwrap();
    builder.set_bits_at(root, 0, 8, 7);
    assert_eq!(
        copy(&CopyPlans::new(&schema), StructIndex(0), builder.words()).len(),
        2,
        "unknown zero words are ignored"
    );
}

#[test]
fn values_of_another_type_are_refused_with_their_path() {
    let schema = sample_schema();
    let path_of = |fill: &dyn Fn(&mut RecordBuilder, StructPosition)| {
        let error = refuse(&schema, sample_builder(fill).words());
        assert!(matches!(error.problem, CopyProblem::Wire(_)), "{error}");
        error.path
    };
    assert_eq!(
        path_of(&|builder, root| builder.set_data(builder.pointer(root, 0), b"no zero").unwrap()),
        "Sample.text"
    );
    assert_eq!(
        path_of(&|builder, root| builder.set_data(builder.pointer(root, 0), b"\xFF\0").unwrap()),
        "Sample.text"
    );
    assert_eq!(
        path_of(&|builder, root| builder.set_text(builder.pointer(root, 7), "?").unwrap()),
        "Sample.point"
    );
    assert_eq!(
        path_of(&|builder, root| builder.set_text(builder.pointer(root, 3), "?").unwrap()),
        "Sample.words"
    );
    let in_a_list = |builder: &mut RecordBuilder, root| {
        let names = builder.init_list(builder.pointer(root, 4), ElementSize::Pointer, 3).unwrap();
        builder.init_struct(builder.element_pointer(names, 2), 1, 0).unwrap();
    };
    assert_eq!(path_of(&in_a_list), "Sample.names[2]");
    let in_a_struct = |builder: &mut RecordBuilder, root| {
        let size = ElementSize::Composite { data_words: 2, pointer_words: 1 };
        let points = builder.init_list(builder.pointer(root, 6), size, 2).unwrap();
        let point = builder.element_struct(points, 1);
        builder.set_data(builder.pointer(point, 0), b"\xFF\0").unwrap();
    };
    assert_eq!(path_of(&in_a_struct), "Sample.points[1].label");
}

#[test]
fn unknown_members_and_enumerants_are_refused_with_their_path() {
    let schema = shape_schema();
    let shape = |discriminant: u64, color: u64| {
        let mut builder = RecordBuilder::new();
        let root = builder.root(2, 1).unwrap();
        builder.set_bits_at(root, 2, 16, discriminant);
        builder.set_bits_at(root, 4, 16, color);
        builder
    };
    let error = refuse(&schema, shape(3, 0).words());
    assert!(matches!(error.problem, CopyProblem::UnknownMember { found: 3, members: 3 }), "{error}");
    assert_eq!(error.path, "Shape");
    // The default of `color` is 1: its stored bits are XORed with that, so 3 means 2.
    let error = refuse(&schema, shape(2, 3).words());
    assert!(matches!(error.problem, CopyProblem::UnknownEnumerant { found: 2, enumerants: 2 }), "{error}");
    assert_eq!(error.path, "Shape.look.color");
    let plans = CopyPlans::new(&schema);
    assert_eq!(copy(&plans, StructIndex(0), shape(2, 1).words()).len(), 3);
    assert_eq!(
        copy(&plans, StructIndex(0), shape(1, 3).words()).len(),
        2,
        "the color is inactive, so any value is accepted"
    );
}

#[test]
fn enumerants_in_lists_are_checked() {
    let schema = shape_schema();
    let mut builder = RecordBuilder::new();
    let root = builder.root(2, 2).unwrap();
    let colors = builder.init_list(builder.pointer(root, 1), ElementSize::TwoBytes, 3).unwrap();
    builder.set_element(colors, 2, 2);
    let error = refuse(&schema, builder.words());
    assert_eq!(error.path, "Shape.colors[2]");
    builder.set_element(colors, 2, 1);
    copy(&CopyPlans::new(&schema), StructIndex(0), builder.words());
}

/// Returns a `Sample` with `len` zero bytes of data at pointer 1.
fn large_value(len: u32) -> Vec<u64> {
    let mut words = sample_builder(|_, _| {}).words().to_vec();
    let (at, start) = (4, words.len() as u32);
    words[at] = relocated_pointer(list_pointer(ElementSize::Byte, len), at as u32, start);
    words.resize(words.len() + len.div_ceil(8) as usize, 0);
    words
}

#[test]
fn a_value_above_the_limit_is_refused() {
    let schema = sample_schema();
    assert_eq!(
        copy(&CopyPlans::new(&schema), StructIndex(0), &large_value(MAX_VALUE_BYTES)).len(),
        1 + 2 + (MAX_VALUE_BYTES / 8) as usize
    );
    let error = refuse(&schema, &large_value(MAX_VALUE_BYTES + 1));
    assert!(
        matches!(error.problem, CopyProblem::ValueTooLarge { found: 16_777_217, limit: 16_777_216 }),
        "{error}"
    );
    assert_eq!(error.path, "Sample.data");
}

#[test]
fn a_small_message_of_a_record_above_the_limit_is_refused() {
    // 1,000 pointers to one text of 100,000 bytes.
    let builder = sample_builder(|builder, root| {
        let names = builder.init_list(builder.pointer(root, 4), ElementSize::Pointer, 1000).unwrap();
        builder.set_text(builder.element_pointer(names, 0), &"x".repeat(100_000)).unwrap();
    });
    let mut words = builder.words().to_vec();
    let list = StructReader::root(&words).unwrap().list(4).unwrap().unwrap();
    let (first, target) = (list.start(), list.start() + 1000);
    for at in first + 1..target {
        words[at as usize] = relocated_pointer(words[first as usize], at, target);
    }
    let error = refuse(&sample_schema(), &words);
    let CopyProblem::RecordTooLarge { found, limit: MAX_RECORD_BYTES } = error.problem else {
        panic!("{error}")
    };
    assert!(found <= MAX_RECORD_BYTES + 100_008);
    assert_eq!(error.path, "Sample.names[670]");
}

#[test]
fn nesting_above_the_limit_is_refused() {
    let schema = chain_schema();
    let chain = |links: u32| {
        let mut builder = RecordBuilder::new();
        let mut at = builder.root(0, 1).unwrap();
        for _ in 1..links {
            at = builder.init_struct(builder.pointer(at, 0), 0, 1).unwrap();
        }
        builder
    };
    assert_eq!(copy(&CopyPlans::new(&schema), StructIndex(0), chain(MAX_NESTING).words()).len(), 60);
    let error = refuse(&schema, chain(MAX_NESTING + 1).words());
    assert!(matches!(error.problem, CopyProblem::TooDeep { limit: 60 }), "{error}");
    assert_eq!(error.path, format!("Chain{}", ".next".repeat(60)));

    // A pointer that leads back to its own struct.
    let endless = [0x0001_0000_0000_0000, 0x0001_0000_FFFF_FFF8];
    assert!(matches!(refuse(&schema, &endless).problem, CopyProblem::TooDeep { .. }));
}

#[test]
fn elements_without_words_are_counted() {
    let schema = sample_schema();
    let structs = ElementSize::Composite { data_words: 0, pointer_words: 0 };
    for (pointer, size) in [(8, ElementSize::Void), (6, structs)] {
        let builder = sample_builder(|builder, root| {
            builder.init_list(builder.pointer(root, pointer), size, 1 << 28).unwrap();
        });
        let error = refuse(&schema, builder.words());
        assert!(matches!(error.problem, CopyProblem::TooManyVisits { .. }), "{error}");
    }
}

#[test]
fn a_builder_of_many_segments_gives_the_same_record() {
    let plans = CopyPlans::new(&sample_schema());
    for first_segment_words in [1, 5, 20, 1000] {
        let allocator = HeapAllocator::new()
            .first_segment_words(first_segment_words)
            .allocation_strategy(AllocationStrategy::FixedSize);
        let mut builder = Builder::new(allocator);
        let segments = [bytemuck::cast_slice(&SAMPLE)];
        let message = Reader::new(SegmentArray::new(&segments), ReaderOptions::new());
        builder.set_root(message.get_root::<capnp::any_pointer::Reader<'_>>().unwrap()).unwrap();
        assert_eq!(builder.get_segments_for_output().len() == 1, first_segment_words == 1000);
        let mut out = Vec::new();
        plans.copy_builder(StructIndex(0), &builder, &mut out).unwrap();
        assert_eq!(out, SAMPLE);
    }
}

#[test]
fn unaligned_segments_are_copied_and_segments_without_a_record_refused() {
    let plans = CopyPlans::new(&sample_schema());
    let bytes = [&[0], bytemuck::cast_slice::<u64, u8>(&SAMPLE)].concat();
    let mut out = Vec::new();
    for shift in 0..2 {
        // At least one address is not a multiple of 8.
        let moved = [&[0][..shift], &bytes[1..]].concat();
        plans.copy_segments(StructIndex(0), &[&moved[shift..]], &mut out).unwrap();
        assert_eq!(std::mem::take(&mut out), SAMPLE);
    }
    let untouched = Builder::new_default();
    let error = plans.copy_builder(StructIndex(0), &untouched, &mut out).unwrap_err();
    assert!(matches!(error.problem, CopyProblem::Wire(_)), "{error}");
    let garbage: &[u8] = &[0xFF; 8];
    assert!(plans.copy_segments(StructIndex(0), &[garbage, garbage], &mut out).is_err());
    assert!(plans.copy_segments(StructIndex(0), &[&[1, 2, 3]], &mut out).is_err());
    assert!(out.is_empty());
}

proptest! {
    #[test]
    fn copying_damaged_words_never_panics(flips in prop::collection::vec((0..SAMPLE.len(), 0..64_u32), 0..6)) {
        let plans = CopyPlans::new(&sample_schema());
        let mut words = SAMPLE.to_vec();
        for (word, bit) in flips {
            words[word] ^= 1 << bit;
        }
        if let Ok(root) = StructReader::root(&words) {
            let mut out = Vec::new();
            if plans.copy(StructIndex(0), root, &mut out).is_ok() {
                prop_assert_eq!(&out, &copy(&plans, StructIndex(0), &out));
            }
        }
    }
}
