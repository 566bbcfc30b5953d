//! Limits of the record builder, and replaced values.

use super::{plain_struct, shape_schema, slot};
use crate::schema::{DefaultValue, Field, FieldKind, Type};
use crate::wire::{ElementSize, MAX_VALUE_BYTES, RecordBuilder, RecordBuilderError};

#[test]
fn a_value_of_the_largest_size_fits_and_a_larger_one_is_refused() {
    let mut builder = RecordBuilder::new();
    let root = builder.root(0, 1).unwrap();
    let at = builder.pointer(root, 0);
    let text = "x".repeat(MAX_VALUE_BYTES as usize + 1);
    let error = builder.set_text(at, &text).unwrap_err();
    assert_eq!(error, RecordBuilderError::ValueTooLarge { found: 16_777_217, limit: 16_777_216 });
    assert_eq!(builder.set_data(at, text.as_bytes()), Err(error));
    assert_eq!(builder.words().len(), 2, "a refused value occupies no space");
    builder.set_text(at, &text[1..]).unwrap();
    assert_eq!(builder.reader().text(0).unwrap().map(str::len), Some(MAX_VALUE_BYTES as usize));
}

#[test]
fn lists_above_the_limits_are_refused() {
    let mut builder = RecordBuilder::new();
    let root = builder.root(0, 1).unwrap();
    let at = builder.pointer(root, 0);
    let error = builder.init_list(at, ElementSize::Void, 1 << 29).unwrap_err();
    assert_eq!(error, RecordBuilderError::TooManyElements { found: 1 << 29, limit: (1 << 29) - 1 });
    let error = builder.init_list(at, ElementSize::EightBytes, 1 << 25).unwrap_err();
    assert_eq!(error, RecordBuilderError::RecordTooLarge { found: (1 << 28) + 16, limit: 1 << 28 });
    let wide = ElementSize::Composite { data_words: u16::MAX, pointer_words: u16::MAX };
    assert!(matches!(
        builder.init_list(at, wide, (1 << 29) - 1),
        Err(RecordBuilderError::RecordTooLarge { .. })
    ));
    assert_eq!(builder.words().len(), 2);
    assert_eq!(builder.init_list(at, ElementSize::Void, (1 << 29) - 1).map(|_| ()), Ok(()));
}

#[test]
fn each_root_begins_a_new_record() {
    let mut builder = RecordBuilder::new();
    let root = builder.root(1, 1).unwrap();
    builder.set_bits_at(root, 0, 64, u64::MAX);
    builder.set_text(builder.pointer(root, 0), "old").unwrap();
    builder.root(1, 1).unwrap();
    assert_eq!((builder.reader().u64(0), builder.reader().text(0).unwrap()), (0, None));
}

#[test]
fn bits_of_other_fields_are_kept() {
    let mut builder = RecordBuilder::new();
    let root = builder.root(2, 0).unwrap();
    builder.set_bits_at(root, 0, 64, u64::MAX);
    builder.set_bits_at(root, 1, 64, u64::MAX);
    builder.set_bits_at(root, 3, 16, 0x1234);
    builder.set_bits_at(root, 65, 1, 0);
    assert_eq!((builder.reader().u64(0), builder.reader().u64(1)), (0x1234_FFFF_FFFF_FFFF, u64::MAX - 2));
}

#[test]
fn values_and_union_members_are_set_by_field() {
    let schema = shape_schema();
    let [shape, look] = &schema.structs[..] else { panic!("a shape has one group") };
    let mut builder = RecordBuilder::new();
    let root = builder.root(2, 2).unwrap();
    builder.set_bits(root, &look.fields[0], 1);
    builder.select_arm(root, shape, &shape.fields[3]);
    assert_eq!((builder.reader().u16(4), builder.reader().u16(2)), (0, 2), "the default is stored as zero");
    builder.set_bits(root, &look.fields[0], 0);
    builder.select_arm(root, shape, &shape.fields[0]);
    assert_eq!(
        (builder.reader().u16(4), builder.reader().u16(2)),
        (1, 2),
        "a field outside the union selects nothing"
    );
    builder.set_bits(root, &slot("nothing", 0, Type::Void), 0);

    let negative = FieldKind::Slot { offset: 3, value_type: Type::Int8, default: DefaultValue::Bits(0xFF) };
    let narrow = plain_struct("Narrow", 1, 0, vec![Field { kind: negative, ..slot("n", 3, Type::Int8) }]);
    let root = builder.root(1, 0).unwrap();
    builder.set_bits(root, &narrow.fields[0], 0x0F);
    assert_eq!(builder.reader().u64(0), 0xF000_0000);
}

#[test]
#[should_panic(expected = "a field lies within its struct")]
fn setting_a_field_beyond_the_struct_panics() {
    let mut builder = RecordBuilder::new();
    let root = builder.root(1, 5).unwrap();
    builder.set_bits_at(root, 2, 32, 0);
}

#[test]
#[should_panic(expected = "a value fits its field")]
fn setting_a_value_wider_than_its_field_panics() {
    let mut builder = RecordBuilder::new();
    let root = builder.root(1, 0).unwrap();
    builder.set_bits_at(root, 0, 8, 256);
}
