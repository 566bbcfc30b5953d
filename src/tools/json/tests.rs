//! Printed records of every type of field.

use super::*;
use crate::schema::testing::{field, group, named, optional, union, with_default};
use crate::schema::{
    DeclaredType as T, DefaultValue, FieldKind, MemberDeclaration, Schema, SchemaDeclaration, StructIndex,
};
use crate::wire::{CopyPlans, ElementSize, RecordBuilder, StructReader};

/// Returns a schema of one type, `Record`, with a struct and an enum for its fields.
fn schema(members: Vec<MemberDeclaration>) -> Schema {
    let mut declaration = SchemaDeclaration::default();
    declaration.add_type("Record", &[], members);
    declaration.add_struct("Record.Inner", vec![field("x", 0, T::UInt8), field("t", 1, T::Text)]);
    declaration.add_enum("Record.Colour", &["red", "green"]);
    Schema::from_declaration(&declaration).unwrap()
}

fn record_struct(schema: &Schema) -> StructIndex {
    schema.types()[0].structure
}

/// Prints a record of 4 data words and 4 pointers, filled by `fill`.
fn printed(
    members: Vec<MemberDeclaration>,
    fill: impl FnOnce(&mut RecordBuilder, crate::wire::StructPosition),
) -> Result<String, JsonError> {
    let schema = schema(members);
    let mut builder = RecordBuilder::new();
    let root = builder.root(4, 4).unwrap();
    fill(&mut builder, root);
    let mut out = b"before ".to_vec();
    JsonPrinter::new(&schema).print(record_struct(&schema), builder.reader(), &mut out)?;
    Ok(String::from_utf8(out.split_off(7)).unwrap())
}

#[test]
fn integers_of_every_width_are_printed_with_their_sign() {
    let members = vec![
        field("a", 0, T::Int8),
        field("b", 1, T::UInt8),
        field("c", 2, T::Int16),
        field("d", 3, T::Int32),
        field("e", 4, T::Int64),
        field("f", 5, T::UInt64),
        field("g", 6, T::Bool),
    ];
    let json = printed(members, |builder, root| {
        builder.set_bits_at(root, 0, 64, 0x8000_0000_8000_ff80);
        builder.set_bits_at(root, 1, 64, 1 << 63);
        builder.set_bits_at(root, 2, 64, u64::MAX);
        builder.set_bits_at(root, 3, 64, 1);
    });
    let expected = r#"{"a":-128,"b":255,"c":-32768,"d":-2147483648,"e":-9223372036854775808,"f":18446744073709551615,"g":true}"#;
    assert_eq!(json.unwrap(), expected);
}

#[test]
fn floats_are_short_and_have_a_point_or_an_exponent() {
    let of = |value: f64| {
        let json = printed(vec![field("x", 0, T::Float64)], |builder, root| {
            builder.set_bits_at(root, 0, 64, value.to_bits());
        });
        json.unwrap()
    };
    let cases = [
        (3435.0, "3435.0"),
        (0.0, "0.0"),
        (-0.0, "-0.0"),
        (0.1, "0.1"),
        (1e300, "1e+300"),
        (5e-324, "5e-324"),
        (f64::NAN, "\"NaN\""),
        (f64::INFINITY, "\"Infinity\""),
        (f64::NEG_INFINITY, "\"-Infinity\""),
    ];
    for (value, expected) in cases {
        assert_eq!(of(value), format!("{{\"x\":{expected}}}"));
    }
    for value in [1e15, 1e16, 1e17, 1e21, 123_456_789_012_345_680.0, 9_007_199_254_740_992.0, 1e-5] {
        let json = of(value);
        assert!(json.contains(['.', 'e']), "{json}");
        assert_eq!(json[5..json.len() - 1].parse::<f64>().unwrap().to_bits(), value.to_bits());
    }
}

#[test]
fn a_float32_is_as_short_as_its_precision_allows() {
    let json = printed(vec![field("x", 0, T::Float32)], |builder, root| {
        builder.set_bits_at(root, 0, 32, u64::from(0.1f32.to_bits()));
    });
    assert_eq!(json.unwrap(), r#"{"x":0.1}"#);
}

#[test]
fn defaults_are_printed() {
    let text = DefaultValue::Pointer(vec![0x0000_001a_0000_0001, u64::from_le_bytes(*b"ab\0\0\0\0\0\0")]);
    let members =
        vec![with_default("n", 0, T::Int16, DefaultValue::Bits(7)), with_default("t", 1, T::Text, text)];
    assert_eq!(printed(members.clone(), |_, _| {}).unwrap(), r#"{"n":7,"t":"ab"}"#);
    let set = printed(members, |builder, root| builder.set_bits_at(root, 0, 16, 7));
    assert_eq!(set.unwrap(), r#"{"n":0,"t":"ab"}"#);
}

/// Keeps semantics 30: null and empty differ.
#[test]
fn null_and_empty_differ() {
    let members = || {
        vec![
            field("t", 0, T::Text),
            field("d", 1, T::Data),
            field("l", 2, T::List(Box::new(T::Int64))),
            field("s", 3, T::Struct("Record.Inner".to_owned())),
        ]
    };
    assert_eq!(printed(members(), |_, _| {}).unwrap(), r#"{"t":null,"d":null,"l":null,"s":null}"#);
    let empty = printed(members(), |builder, root| {
        builder.set_text(builder.pointer(root, 0), "").unwrap();
        builder.set_data(builder.pointer(root, 1), &[]).unwrap();
        builder.init_list(builder.pointer(root, 2), ElementSize::EightBytes, 0).unwrap();
        builder.init_struct(builder.pointer(root, 3), 0, 0).unwrap();
    });
    assert_eq!(empty.unwrap(), r#"{"t":"","d":"","l":[],"s":{"x":0,"t":null}}"#);
}

#[test]
fn lists_of_every_type_are_printed() {
    let list = |element| T::List(Box::new(element));
    let members = vec![
        field("l", 0, list(list(T::Text))),
        field("s", 1, list(T::Struct("Record.Inner".to_owned()))),
        field("e", 2, list(T::Enum("Record.Colour".to_owned()))),
        field("b", 3, list(T::Bool)),
    ];
    let json = printed(members, |builder, root| {
        let outer = builder.init_list(builder.pointer(root, 0), ElementSize::Pointer, 3).unwrap();
        let inner = builder.init_list(builder.element_pointer(outer, 1), ElementSize::Pointer, 2).unwrap();
        builder.set_text(builder.element_pointer(inner, 0), "a\n").unwrap();
        builder.init_list(builder.element_pointer(outer, 2), ElementSize::Pointer, 0).unwrap();
        let widths = ElementSize::Composite { data_words: 1, pointer_words: 0 };
        let structs = builder.init_list(builder.pointer(root, 1), widths, 2).unwrap();
        builder.set_bits_at(builder.element_struct(structs, 1), 0, 8, 9);
        let enums = builder.init_list(builder.pointer(root, 2), ElementSize::TwoBytes, 3).unwrap();
        (0..3).for_each(|index| builder.set_element(enums, index, u64::from(index)));
        let bools = builder.init_list(builder.pointer(root, 3), ElementSize::Bit, 2).unwrap();
        builder.set_element(bools, 1, 1);
    });
    let expected = r#"{"l":[null,["a\n",null],[]],"s":[{"x":0,"t":null},{"x":9,"t":null}],"e":["red","green",2],"b":[false,true]}"#;
    assert_eq!(json.unwrap(), expected);
}

fn union_members() -> Vec<MemberDeclaration> {
    vec![
        field("id", 0, T::UInt64),
        union(vec![field("nothing", 1, T::Void), field("number", 2, T::Int32)]),
        group("shape", vec![union(vec![field("circle", 3, T::Float32), field("square", 4, T::Text)])]),
        optional("height", 5, T::Bool),
        group("plain", vec![named("original", 7, T::UInt8, "ori\"ginal")]),
    ]
}

#[test]
fn unions_print_the_active_member_and_optional_groups_their_value() {
    let first = printed(union_members(), |_, _| {}).unwrap();
    assert_eq!(
        first,
        r#"{"id":0,"nothing":null,"shape":{"circle":0.0},"height":null,"plain":{"ori\"ginal":0}}"#
    );
    let schema = schema(union_members());
    let second = printed(union_members(), |builder, root| {
        let record = schema.structure(record_struct(&schema));
        builder.select_arm(root, record, &record.fields[2]);
        for name in ["shape", "height"] {
            let Some(FieldKind::Group(group)) =
                record.fields.iter().find(|field| field.name == name).map(|field| field.kind.clone())
            else {
                panic!("{name} is a group")
            };
            let definition = schema.structure(group);
            builder.select_arm(root, definition, &definition.fields[1]);
        }
    });
    assert_eq!(
        second.unwrap(),
        r#"{"id":0,"number":0,"shape":{"square":null},"height":false,"plain":{"ori\"ginal":0}}"#
    );
}

#[test]
fn an_unknown_union_member_is_refused() {
    let schema = schema(union_members());
    let offset = schema.structure(record_struct(&schema)).discriminant_offset.unwrap();
    let refused =
        printed(union_members(), |builder, root| builder.set_bits_at(root, offset, 16, 9)).unwrap_err();
    assert_eq!(refused, JsonError::UnknownMember { structure: "Record".to_owned(), expected: 2, found: 9 });
}

#[test]
fn malformed_words_are_refused() {
    let text = || vec![field("t", 0, T::Text), field("l", 1, T::List(Box::new(T::Int32)))];
    let unterminated =
        printed(text(), |builder, root| builder.set_data(builder.pointer(root, 0), b"x").unwrap());
    assert!(matches!(unterminated, Err(JsonError::Wire(_))));
    let bytes = printed(text(), |builder, root| {
        builder.init_list(builder.pointer(root, 1), ElementSize::Byte, 3).unwrap();
    });
    assert!(matches!(bytes, Err(JsonError::Wire(_))), "a list of bytes is not a list of Int32");
}

#[test]
fn a_record_that_contains_itself_is_refused() {
    let schema = schema(vec![field("r", 0, T::Struct("Record".to_owned()))]);
    // The pointer in the root struct leads back to the root struct.
    let words = [0x0001_0000_0000_0000, 0x0001_0000_ffff_fffc];
    let mut out = Vec::new();
    let root = StructReader::root(&words).unwrap();
    let refused = JsonPrinter::new(&schema).print(record_struct(&schema), root, &mut out);
    assert_eq!(refused, Err(JsonError::TooDeep));
}

/// Prints `record` with a limit. Returns the error and the length of the output.
fn refused_within(limit: usize, schema: &Schema, record: StructReader<'_>) -> (JsonError, usize) {
    let mut out = Vec::new();
    let printed = JsonPrinter::new(schema).print_within(record_struct(schema), record, limit, &mut out);
    (printed.unwrap_err(), out.len())
}

/// A record of a few words can have more JSON than there is memory, because its pointers share targets.
#[test]
fn the_length_is_limited() {
    let record = |name, ordinal| field(name, ordinal, T::Struct("Record".to_owned()));
    let links = schema(vec![record("one", 0), record("two", 1)]);
    // Both pointers of each struct lead to the next struct.
    let words = [vec![2 << 48], [2 << 48 | 4, 2 << 48].repeat(50), vec![0; 2]].concat();
    let (error, length) = refused_within(10_000, &links, StructReader::root(&words).unwrap());
    assert_eq!((error, length <= 10_010), (JsonError::TooLong, true), "{length}");

    let bytes = schema(vec![field("t", 0, T::Text), field("d", 1, T::Data)]);
    for pointer in 0..2 {
        let mut builder = RecordBuilder::new();
        let root = builder.root(0, 2).unwrap();
        match pointer {
            0 => builder.set_text(builder.pointer(root, 0), &"\0".repeat(2_000)).unwrap(),
            _ => builder.set_data(builder.pointer(root, 1), &[1; 8_000]).unwrap(),
        }
        let (error, length) = refused_within(10_000, &bytes, builder.reader());
        assert_eq!((error, length <= 30), (JsonError::TooLong, true), "{length}");
    }
}

#[test]
fn the_deepest_valid_record_is_printed() {
    let schema = schema(vec![field("l", 0, T::List(Box::new(T::Struct("Record".to_owned()))))]);
    let (structure, printer) = (record_struct(&schema), JsonPrinter::new(&schema));
    // Lists of one record each.
    let nested = |pointers: u32| {
        let mut builder = RecordBuilder::new();
        let mut record = builder.root(0, 1).unwrap();
        for _ in 1..pointers {
            let widths = ElementSize::Composite { data_words: 0, pointer_words: 1 };
            let list = builder.init_list(builder.pointer(record, 0), widths, 1).unwrap();
            record = builder.element_struct(list, 0);
        }
        builder
    };
    let print = |builder: &RecordBuilder| printer.print(structure, builder.reader(), &mut Vec::new());
    let is_valid = |builder: &RecordBuilder| {
        CopyPlans::new(&schema).copy(structure, builder.reader(), &mut Vec::new()).is_ok()
    };
    let [deepest, deeper] = [MAX_NESTING, MAX_NESTING + 1].map(nested);
    assert_eq!((is_valid(&deepest), print(&deepest)), (true, Ok(())));
    assert_eq!((is_valid(&deeper), print(&deeper)), (false, Err(JsonError::TooDeep)));
}

#[test]
fn fields_beyond_the_row_are_printed_as_their_defaults() {
    let schema = schema(vec![
        field("a", 0, T::UInt64),
        with_default("b", 1, T::UInt64, DefaultValue::Bits(5)),
        field("t", 2, T::Text),
    ]);
    let mut builder = RecordBuilder::new();
    builder.root(0, 0).unwrap();
    let mut out = Vec::new();
    JsonPrinter::new(&schema).print(record_struct(&schema), builder.reader(), &mut out).unwrap();
    assert_eq!(String::from_utf8(out).unwrap(), r#"{"a":0,"b":5,"t":null}"#);
}
