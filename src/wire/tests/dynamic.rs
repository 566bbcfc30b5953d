//! Dynamic reading, compared with the values that records were built from.

use proptest::prelude::*;

use super::random::{Dice, RECORD, Scribe, Value, random_record, random_schema};
use super::{SAMPLE, plain_struct, record_of, sample_schema, shape_schema, slot};
use crate::schema::testing::named;
use crate::schema::{DefaultValue, Field, FieldKind, Schema, SchemaDeclaration, StructIndex, Type};
use crate::wire::{CopyPlans, DynamicStruct, DynamicValue, RecordBuilder, StructReader, WireError};

/// Converts a dynamic value to a value that is independent of any encoding.
fn value_of(value: DynamicValue<'_>, width: u32) -> Value {
    match value {
        DynamicValue::Null => Value::Null,
        DynamicValue::Void => Value::Bits(0),
        DynamicValue::Bool(bool) => Value::Bits(u64::from(bool)),
        DynamicValue::Int(number) => Value::Bits(number.cast_unsigned() & (u64::MAX >> (64 - width))),
        DynamicValue::UInt(number) => Value::Bits(number),
        DynamicValue::Float32(number) => Value::Bits(u64::from(number.to_bits())),
        DynamicValue::Float64(number) => Value::Bits(number.to_bits()),
        DynamicValue::Enum(value) => {
            assert_eq!(value.name(), Some(format!("e{}", value.value()).as_str()));
            Value::Bits(u64::from(value.value()))
        }
        DynamicValue::Text(text) => Value::Text(text.to_owned()),
        DynamicValue::Data(data) => Value::Data(data.to_owned()),
        DynamicValue::Struct(inner) => Value::Struct(members_of(inner)),
        DynamicValue::List(list) => {
            let width = width_of(list.element_type());
            Value::List(list.iter().map(|element| value_of(element.unwrap(), width)).collect())
        }
    }
}

fn members_of(structure: DynamicStruct<'_>) -> Vec<(usize, Value)> {
    let all = &structure.definition().fields;
    let place = |field: &Field| all.iter().position(|other| std::ptr::eq(other, field)).unwrap();
    let fields = structure.fields();
    fields.map(|(field, value)| (place(field), value_of(value.unwrap(), field_width(field)))).collect()
}

fn field_width(field: &Field) -> u32 {
    if let FieldKind::Slot { value_type, .. } = &field.kind { width_of(value_type) } else { 64 }
}

fn width_of(value_type: &Type) -> u32 {
    match value_type {
        Type::Int8 => 8,
        Type::Int16 => 16,
        Type::Int32 => 32,
        _ => 64,
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1000))]
    #[test]
    fn records_read_as_they_were_written(seed in any::<u64>()) {
        let dice = Dice::new(seed);
        let schema = random_schema(&dice);
        let structure = schema.record_type(RECORD).structure;
        let record = random_record(&dice, &schema, structure);
        let mut builder = RecordBuilder::new();
        Scribe { schema: &schema, leftovers: Some(&dice) }.record(&mut builder, structure, &record);
        prop_assert_eq!(&members_of(DynamicStruct::new(&schema, structure, builder.reader())), &record);
        let mut message = Vec::new();
        CopyPlans::new(&schema).copy(structure, builder.reader(), &mut message).unwrap();
        let canonical = StructReader::root(&message).unwrap();
        prop_assert_eq!(&members_of(DynamicStruct::new(&schema, structure, canonical)), &record);
    }

    #[test]
    fn reading_damaged_words_by_a_schema_never_panics(flips in prop::collection::vec((0..SAMPLE.len(), 0..64_u32), 0..6)) {
        let schema = sample_schema();
        let mut words = SAMPLE.to_vec();
        for (word, bit) in flips {
            words[word] ^= 1 << bit;
        }
        if let Ok(root) = StructReader::root(&words) {
            for (_, value) in DynamicStruct::new(&schema, StructIndex(0), root).fields() {
                if let Ok(DynamicValue::List(list)) = value {
                    let _ = list.iter().take(100).filter_map(Result::ok).count();
                }
            }
        }
    }
}

fn sample(schema: &Schema) -> DynamicStruct<'_> {
    DynamicStruct::new(schema, StructIndex(0), StructReader::root(&SAMPLE).unwrap())
}

#[test]
fn names_in_files_may_contain_dots() {
    let mut declaration = SchemaDeclaration::default();
    let members = vec![
        named("rank", 0, Type::UInt8, "rank"),
        named("rank1", 1, Type::UInt8, "rank.1"),
        named("geoPoint", 2, Type::Struct("Point".to_owned()), "geo.point"),
    ];
    declaration.add_type("City", &[], members);
    declaration.add_struct("Point", vec![named("x", 0, Type::UInt8, "x")]);
    let schema = Schema::from_declaration(&declaration).unwrap();
    // The root pointer, both ranks, the pointer to the point, and its x.
    let words: [u64; 4] = [0x0001_0001_0000_0000, 0x0201, 0x0001_0000_0000, 3];
    let city = DynamicStruct::new(&schema, schema.types()[0].structure, StructReader::root(&words).unwrap());
    assert!(matches!(city.get("rank"), Ok(Some(DynamicValue::UInt(1)))));
    assert!(matches!(city.get("rank.1"), Ok(Some(DynamicValue::UInt(2)))));
    assert!(matches!(city.get("geo.point.x"), Ok(Some(DynamicValue::UInt(3)))));
    assert!(matches!(city.get("geo"), Ok(None)));
}

#[test]
fn paths_lead_through_structs() {
    let schema = sample_schema();
    let sample = sample(&schema);
    assert!(matches!(sample.get("medium"), Ok(Some(DynamicValue::UInt(0xDEAD_BEEF)))));
    assert!(matches!(sample.get("flag"), Ok(Some(DynamicValue::Bool(true)))));
    assert!(matches!(sample.get("point.z"), Ok(Some(DynamicValue::Int(0)))));
    assert!(matches!(sample.get("point.label"), Ok(Some(DynamicValue::Null))));
    for nowhere in ["", ".", "other", "point.", "point.w", "text.length", "text.", "points.x"] {
        assert!(matches!(sample.get(nowhere), Ok(None)), "{nowhere}");
    }
    let empty = DynamicStruct::new(&schema, StructIndex(0), StructReader::root(&[0xFFFF_FFFC]).unwrap());
    assert!(matches!(empty.get("point.z"), Ok(Some(DynamicValue::Null))));
    assert!(
        matches!(empty.get("point.w"), Ok(None)),
        "an unknown field is unknown whatever the record contains"
    );
}

#[test]
fn null_and_empty_differ() {
    // Semantics 30.
    let schema = sample_schema();
    assert!(matches!(sample(&schema).get("absent"), Ok(Some(DynamicValue::Null))));
    assert!(matches!(sample(&schema).get("empty"), Ok(Some(DynamicValue::Text("")))));
    assert!(matches!(sample(&schema).get("hollow"), Ok(Some(DynamicValue::Struct(_)))));
    assert!(matches!(sample(&schema).get("nothing"), Ok(Some(DynamicValue::List(list))) if list.len() == 3));
}

#[test]
fn only_the_active_union_member_is_returned() {
    let schema = shape_schema();
    let mut builder = RecordBuilder::new();
    let root = builder.root(2, 2).unwrap();
    builder.set_bits_at(root, 2, 16, 2);
    builder.set_text(builder.pointer(root, 0), "note").unwrap();
    let names = |builder: &RecordBuilder| -> Vec<String> {
        let shape = DynamicStruct::new(&schema, StructIndex(0), builder.reader());
        shape.fields().map(|(field, _)| field.name.clone()).collect()
    };
    assert_eq!(names(&builder), ["id", "look", "colors"]);
    let shape = DynamicStruct::new(&schema, StructIndex(0), builder.reader());
    assert!(matches!(shape.get("look.note"), Ok(Some(DynamicValue::Text("note")))));
    assert!(
        matches!(shape.get("look.color"), Ok(Some(DynamicValue::Enum(color))) if color.name() == Some("green"))
    );
    assert!(matches!(shape.get("name"), Ok(Some(DynamicValue::Null))), "the note is no name");
    builder.set_bits_at(root, 4, 16, 6);
    let shape = DynamicStruct::new(&schema, StructIndex(0), builder.reader());
    assert!(matches!(shape.get("look.color"), Ok(Some(DynamicValue::Enum(color)))
        if color.name().is_none() && color.value() == 7));
    builder.set_bits_at(root, 2, 16, 9);
    assert_eq!(names(&builder), ["id", "colors"]);
}

#[test]
fn fields_beyond_the_row_read_as_their_default() {
    // Semantics 25.
    let with_default = |name: &str, offset, value_type, default| Field {
        kind: FieldKind::Slot { offset, value_type, default },
        ..slot(name, offset, Type::Void)
    };
    let mut builder = RecordBuilder::new();
    let root = builder.root(0, 1).unwrap();
    builder.set_text(builder.pointer(root, 0), "none").unwrap();
    let none = DefaultValue::Pointer(vec![builder.words()[1], builder.words()[2]]);
    let fields = vec![
        with_default("number", 0, Type::Int16, DefaultValue::Bits(0xFFFE)),
        with_default("flag", 16, Type::Bool, DefaultValue::Bits(1)),
        with_default("name", 0, Type::Text, none),
        slot("other", 1, Type::Text),
    ];
    let types = vec![record_of("New", StructIndex(0), Vec::new())];
    let schema = Schema { types, structs: vec![plain_struct("New", 1, 2, fields)], ..Schema::default() };
    let row = DynamicStruct::new(&schema, StructIndex(0), StructReader::root(&[0xFFFF_FFFC]).unwrap());
    assert!(matches!(row.get("number"), Ok(Some(DynamicValue::Int(-2)))));
    assert!(matches!(row.get("flag"), Ok(Some(DynamicValue::Bool(true)))));
    assert!(matches!(row.get("name"), Ok(Some(DynamicValue::Text("none")))));
    assert!(matches!(row.get("other"), Ok(Some(DynamicValue::Null))));
}

/// An inferred schema stores an optional field as a group, which has its own name in files.
#[test]
fn optional_values_are_read_by_path_and_from_their_group() {
    let member = |number, field| Field { discriminant: Some(number), ..field };
    let members = vec![member(0, slot("none", 0, Type::Void)), member(1, slot("value", 1, Type::Float64))];
    let mut group = plain_struct("Row.elevation", 2, 0, members);
    (group.is_group, group.discriminant_offset) = (true, Some(0));
    let mut elevation = slot("elevation", 0, Type::Void);
    (elevation.kind, elevation.original_name) =
        (FieldKind::Group(StructIndex(1)), Some("elevation_ft".into()));
    let types = vec![record_of("Row", StructIndex(0), Vec::new())];
    let structs = vec![plain_struct("Row", 2, 0, vec![elevation]), group];
    let schema = Schema { types, structs, ..Schema::default() };
    let mut builder = RecordBuilder::new();
    let root = builder.root(2, 0).unwrap();
    builder.set_bits_at(root, 1, 64, 1.5_f64.to_bits());
    let elevation = |builder: &RecordBuilder, path: &str| match DynamicStruct::new(
        &schema,
        StructIndex(0),
        builder.reader(),
    )
    .get(path)
    {
        Ok(Some(DynamicValue::Float64(number))) => Some(number),
        Ok(Some(DynamicValue::Null)) => None,
        other => panic!("{other:?}"),
    };
    assert_eq!(elevation(&builder, "elevation_ft.value"), None);
    builder.set_bits_at(root, 0, 16, 1);
    assert_eq!(elevation(&builder, "elevation_ft.value"), Some(1.5));
    assert_eq!(elevation(&builder, "elevation.value"), Some(1.5));
    let row = DynamicStruct::new(&schema, StructIndex(0), builder.reader());
    let Ok(Some(DynamicValue::Struct(group))) = row.get("elevation") else { panic!("a group is a struct") };
    assert!(matches!(group.as_optional(), Some(Ok(DynamicValue::Float64(1.5)))));
    assert!(row.as_optional().is_none());
}

#[test]
fn elements_beyond_the_end_are_errors() {
    let schema = sample_schema();
    let Ok(Some(DynamicValue::List(points))) = sample(&schema).get("points") else {
        panic!("points are a list")
    };
    let Ok(DynamicValue::Struct(second)) = points.get(1) else { panic!("points are structs") };
    assert!(matches!(second.get("label"), Ok(Some(DynamicValue::Text("p")))));
    assert!(matches!(points.get(2), Err(WireError::NoSuchElement { len: 2, index: 2, .. })));
    let Ok(Some(DynamicValue::List(bits))) = sample(&schema).get("bits") else { panic!("bits are a list") };
    assert!(bits.get(9).is_err());
}
