mod existing;

use proptest::prelude::*;

use super::*;
use crate::schema::{MemberDeclaration, SchemaDeclaration, limits};

/// A value in a file, as far as a shape distinguishes it.
#[derive(Clone, Debug)]
enum Value {
    Null,
    Bool,
    Integer(i128),
    Float,
    Text,
    List(Vec<Value>),
    Object(Vec<(String, Value)>),
}

use Value::{Bool, Float, Integer, List, Null, Text};

fn object(members: &[(&str, Value)]) -> Value {
    Value::Object(members.iter().map(|(name, value)| ((*name).to_owned(), value.clone())).collect())
}

fn observe(shape: &mut Shape, value: &Value, place: Place) {
    match value {
        Null => shape.observe_null(place),
        Bool => shape.observe_bool(place),
        Integer(value) => {
            shape.observe_integer(*value < 0, u64::try_from(value.unsigned_abs()).unwrap(), place);
        }
        Float => shape.observe_float(place),
        Text => shape.observe_text("1", place),
        List(elements) => {
            let shape = shape.observe_list(place);
            elements.iter().for_each(|element| observe(shape, element, place));
        }
        Value::Object(members) => observe_members(shape.observe_object(place), members, place),
    }
}

fn observe_members(object: &mut ObjectShape, members: &[(String, Value)], place: Place) {
    let mut cursor = 0;
    for (name, value) in members {
        if let Some(shape) = object.member(&mut cursor, name, place) {
            observe(shape, value, place);
        }
    }
}

/// The shape of records that are in the lines from `first` on.
fn records_from(first: u64, rows: &[Value]) -> ObjectShape {
    let mut records = ObjectShape::default();
    for (row, line) in rows.iter().zip(first..) {
        let Value::Object(members) = row else { panic!("a record is an object") };
        let place = Place { file: 0, line };
        records.observe(place);
        observe_members(&mut records, members, place);
    }
    records
}

fn records(rows: &[&[(&str, Value)]]) -> ObjectShape {
    records_from(1, &rows.iter().map(|row| object(row)).collect::<Vec<_>>())
}

/// The shape of the rows of a CSV file.
fn cells(rows: &[&[(&str, Value)]]) -> ObjectShape {
    let mut records = ObjectShape::default();
    for (row, line) in rows.iter().zip(2..) {
        let place = Place { file: 0, line };
        records.observe(place);
        let mut cursor = 0;
        for (name, value) in *row {
            let shape = records.member(&mut cursor, name, place).unwrap();
            shape.cells = true;
            observe(shape, value, place);
        }
    }
    records
}

fn infer_type(
    type_name: &str,
    records: &ObjectShape,
    key: &[&str],
    existing: Option<&Schema>,
) -> Result<Inference, InferenceError> {
    let key: Vec<_> = key.iter().map(|&column| column.to_owned()).collect();
    let files = ["a.jsonl".to_owned()];
    infer(&Observed { type_name, key: &key, records, files: &files }, existing)
}

fn inferred(rows: &[&[(&str, Value)]], key: &[&str]) -> String {
    print(&infer_type("Movie", &records(rows), key, None).unwrap().schema)
}

fn refused(rows: &[&[(&str, Value)]], key: &[&str]) -> String {
    infer_type("Movie", &records(rows), key, None).unwrap_err().to_string()
}

/// Prints a schema in few words: `Movie[id]{id@0:Int64 year@1?Int64}`. `?` is an optional group.
fn print(schema: &Schema) -> String {
    let SchemaDeclaration { types, structs, .. } = schema.to_declaration();
    let structs = structs.iter().map(|structure| {
        let key = types.iter().find(|known| known.name == structure.name);
        let key = key.map_or_default(|known| format!("[{}]", known.key.join(",")));
        format!("{}{key}{{{}}}", structure.name, print_members(&structure.members))
    });
    structs.collect::<Vec<_>>().join(" ")
}

fn print_members(members: &[MemberDeclaration]) -> String {
    members.iter().map(print_member).collect::<Vec<_>>().join(" ")
}

fn print_member(member: &MemberDeclaration) -> String {
    let named = |name: &str, original: &Option<String>| match original {
        Some(original) => format!("{name}$\"{original}\""),
        None => name.to_owned(),
    };
    match member {
        MemberDeclaration::Field { name, original_name, ordinal, value_type, .. } => {
            format!("{}@{ordinal}:{value_type}", named(name, original_name))
        }
        MemberDeclaration::Group { name, original_name, members } => {
            let (name, members) = (named(name, original_name), print_members(members));
            let value = members.strip_prefix("<none@").and_then(|rest| rest.strip_suffix('>'));
            match value.and_then(|value| value.split_once(":Void value@")) {
                Some((ordinal, value)) => format!("{name}@{ordinal}?{}", value.split_once(':').unwrap().1),
                None => format!("{name}:({members})"),
            }
        }
        MemberDeclaration::Union { members } => format!("<{}>", print_members(members)),
    }
}

#[test]
fn values_get_their_types_and_numbers_are_optional_outside_of_the_key() {
    let row = [
        ("id", Integer(7)),
        ("title", Text),
        ("year", Integer(-3)),
        ("views", Integer(1 << 63)),
        ("score", Float),
        ("seen", Bool),
    ];
    assert_eq!(
        inferred(&[&row], &["id"]),
        "Movie[id]{id@0:Int64 title@1:Text year@2?Int64 views@4?UInt64 score@6?Float64 seen@8?Bool}"
    );
    assert_eq!(inferred(&[&[("id", Integer(7))]], &[]), "Movie[]{id@0?Int64}");
}

#[test]
fn composite_keys_keep_their_order_and_reach_into_objects() {
    let row = [("a_b", Text), ("place", object(&[("id", Integer(1)), ("n", Integer(2))])), ("ok", Bool)];
    assert_eq!(
        inferred(&[&row], &["place.id", "a_b", "ok"]),
        "Movie[place.id,aB,ok]{aB$\"a_b\"@0:Text place@1:Movie.Place ok@2:Bool} Movie.Place{id@0:Int64 n@1?Int64}"
    );
    assert_eq!(inferred(&[&[("a.b", Text)]], &["a.b"]), "Movie[aB]{aB$\"a.b\"@0:Text}", "a dot in a name");
}

#[test]
fn integers_and_floats_mix_if_a_float_represents_the_integers() {
    let rows: [&[_]; 2] = [&[("x", Integer(1 << 60))], &[("x", Float)]];
    assert_eq!(inferred(&rows, &[]), "Movie[]{x@0?Float64}");
    let rows: [&[_]; 2] = [&[("x", Integer((1 << 53) + 1))], &[("x", Float)]];
    let message = refused(&rows, &[]);
    let expected = "a.jsonl:2: field x: a number with a point or exponent here, but an integer that no Float64 represents exactly in a.jsonl:1 (1 against 1";
    assert!(message.starts_with(expected), "{message}");
}

#[test]
fn integers_have_64_bits() {
    assert_eq!(inferred(&[&[("x", Integer(i64::MIN.into()))]], &[]), "Movie[]{x@0?Int64}");
    assert_eq!(inferred(&[&[("x", Integer(i64::MAX.into()))]], &[]), "Movie[]{x@0?Int64}");
    assert_eq!(inferred(&[&[("x", Integer(u64::MAX.into()))]], &[]), "Movie[]{x@0?UInt64}");
    let rows: [&[_]; 3] = [&[("x", Integer(5))], &[("x", Integer(1 << 63))], &[("x", Integer(-1))]];
    let message = refused(&rows, &[]);
    let expected = "a.jsonl:3: field x: an integer below 0 here, but an integer of 2^63 or more in a.jsonl:2";
    assert!(message.starts_with(expected), "{message}");
}

#[test]
fn texts_get_the_first_pointers_of_a_new_struct() {
    let inner = object(&[("marks", List(vec![Bool])), ("by", Text)]);
    let row =
        [("tags", List(vec![Text])), ("year", Integer(1)), ("review", inner), ("id", Text), ("title", Text)];
    assert_eq!(
        inferred(&[&row], &["id"]),
        "Movie[id]{tags@4:List(Text) year@1?Int64 review@5:Movie.Review id@0:Text title@3:Text} \
         Movie.Review{marks@1:List(Bool) by@0:Text}"
    );
}

#[test]
fn objects_in_nested_lists_become_structs() {
    let inner = object(&[("score", Float), ("tag", Text)]);
    let row = [
        ("id", Text),
        ("ratings", List(vec![List(vec![]), List(vec![inner])])),
        ("n", List(vec![Integer(1)])),
    ];
    assert_eq!(
        inferred(&[&row], &["id"]),
        "Movie[id]{id@0:Text ratings@1:List(List(Movie.Ratings)) n@2:List(Int64)} Movie.Ratings{score@0?Float64 tag@2:Text}"
    );
}

#[test]
fn structs_have_the_members_of_all_objects_in_order_of_appearance() {
    let rows: [&[_]; 2] =
        [&[("o", object(&[("b", Text)]))], &[("o", object(&[("a", Text), ("b", Text)])), ("z", Text)]];
    assert_eq!(inferred(&rows, &[]), "Movie[]{o@1:Movie.O z@0:Text} Movie.O{b@0:Text a@1:Text}");
}

#[test]
fn columns_without_a_typed_value_get_no_field() {
    let row = [
        ("a", Null),
        ("b", List(vec![])),
        ("c", List(vec![List(vec![])])),
        ("d", object(&[])),
        ("e", object(&[("f", Null)])),
        ("g", Text),
    ];
    let inference = infer_type("Movie", &records(&[&row]), &[], None).unwrap();
    assert_eq!(print(&inference.schema), "Movie[]{g@0:Text}");
    assert_eq!(inference.waiting_columns, ["a", "b", "c", "d", "e.f", "e"]);
    let rows: [&[_]; 3] = [&[("x", Null)], &[("x", List(vec![Text]))], &[("x", List(vec![]))]];
    assert_eq!(inferred(&rows, &[]), "Movie[]{x@0:List(Text)}", "nulls do not change a type");
    assert!(refused(&[], &[]).contains("no column has a value"));
    assert!(refused(&[&[("a", Null)]], &[]).contains("no column has a value"));
}

#[test]
fn values_of_different_kinds_are_refused_with_both_places() {
    let all = [
        ("true or false", Bool),
        ("a string", Text),
        ("a list", List(vec![])),
        ("an object", object(&[])),
        ("an integer", Integer(1)),
    ];
    for (first_kind, first) in &all {
        for (second_kind, second) in all.iter().filter(|(kind, _)| kind != first_kind) {
            let (first, second) = (first.clone(), second.clone());
            let rows: [&[_]; 3] =
                [&[("n", Null)], &[("n", object(&[("x", first)]))], &[("n", object(&[("x", second)]))]];
            let message = refused(&rows, &[]);
            let expected = format!(
                "a.jsonl:3: field n.x: {second_kind} here, but {first_kind} in a.jsonl:2 (1 against 1"
            );
            assert!(message.starts_with(&expected), "{message}");
        }
    }
}

#[test]
fn a_null_in_a_list_is_refused() {
    let rows: [&[_]; 2] = [&[("x", List(vec![Text]))], &[("x", List(vec![Text, Null]))]];
    assert!(refused(&rows, &[]).starts_with("a.jsonl:2: field x[]: found null in a list"));
    let nested: [&[_]; 1] = [&[("x", List(vec![List(vec![Null])]))]];
    assert!(refused(&nested, &[]).starts_with("a.jsonl:1: field x[][]: "));
}

#[test]
fn an_object_has_at_most_512_members() {
    let row = |count: usize| Value::Object((0..count).map(|n| (format!("m{n}"), Text)).collect());
    let many = records_from(1, &[row(MAX_MEMBERS), row(MAX_MEMBERS + 2)]);
    let message = infer_type("Movie", &many, &[], None).unwrap_err().to_string();
    let expected = "a.jsonl:2: field (record): the object has more than 512 different members, `m512`";
    assert!(message.starts_with(expected), "{message}");
    assert!(infer_type("Movie", &records_from(1, &[row(MAX_MEMBERS)]), &[], None).is_ok());
}

/// The deepest objects fit on the stack of a test's thread, 2 MiB.
#[test]
fn objects_have_at_most_128_levels() {
    let nested = |levels| records_from(1, &[(0..levels).fold(Text, |inner, _| object(&[("a", inner)]))]);
    let inference = infer_type("Movie", &nested(limits::INFERRED_NESTING), &[], None).unwrap();
    assert_eq!(inference.schema.structs().len(), 128);
    infer_type("Movie", &nested(limits::INFERRED_NESTING), &[], Some(&inference.schema)).unwrap();
    let message =
        infer_type("Movie", &nested(limits::INFERRED_NESTING + 1), &[], None).unwrap_err().to_string();
    assert!(message.contains("type Movie has 129 levels of objects and lists"), "{message}");
}

#[test]
fn columns_get_valid_and_unique_names() {
    let row = [("", Text), ("2024", Text), ("名", Text), ("union", Text), ("text", object(&[("x", Text)]))];
    assert_eq!(
        inferred(&[&row], &[]),
        "Movie[]{empty$\"\"@0:Text n2024$\"2024\"@1:Text u540d$\"名\"@2:Text union@3:Text text@4:Movie.TextValue} \
         Movie.TextValue{x@0:Text}"
    );
    let similar = [("icao_code", Text), ("icaoCode", Text)];
    assert_eq!(inferred(&[&similar], &[]), "Movie[]{icaoCodeAlt$\"icao_code\"@0:Text icaoCode@1:Text}");
    let waiting = [("icao_code", Text), ("icaoCode", Null)];
    assert_eq!(inferred(&[&waiting], &[]), "Movie[]{icaoCode$\"icao_code\"@0:Text}", "no value, no name");
}

#[test]
fn columns_that_cannot_be_keys_are_refused() {
    let row =
        [("f", Float), ("l", List(vec![Text])), ("o", object(&[("x", Text)])), ("n", Null), ("t", Text)];
    let refused = |key: &[&str]| refused(&[&row], key);
    assert!(refused(&["f"]).contains("field f: a number with a point or exponent cannot be in a key"));
    assert!(refused(&["l"]).contains("field l: a list cannot"));
    assert!(refused(&["o"]).contains("field o: an object cannot"));
    assert!(refused(&["n"]).contains("`n` has no value: the columns are f, l, o, n, t"));
    assert!(refused(&["q"]).contains("`q` does not exist: the columns are f, "));
    assert!(refused(&["T"]).contains("`T` does not exist: write `t`"));
    assert!(refused(&["o.q"]).contains("`o.q` does not exist"));
    assert!(refused(&["t", "t"]).contains("`t`: it is in the key twice"));
}

#[test]
fn type_names_are_checked() {
    let records = records(&[&[("a", object(&[("b", Text)]))]]);
    let message = infer_type("movie", &records, &[], None).unwrap_err().to_string();
    assert!(message.starts_with("type movie: not a valid name"), "{message}");
}

#[test]
fn cells_of_different_kinds_are_texts() {
    let rows: [&[_]; 3] = [
        &[
            ("a", Integer(1)),
            ("b", Bool),
            ("c", Integer((1 << 53) + 1)),
            ("d", Integer(1)),
            ("e", Integer(-1)),
        ],
        &[("a", Text), ("b", Integer(1)), ("c", Float), ("d", Float), ("e", Integer(1 << 63))],
        &[("a", Null), ("b", Null), ("c", Null), ("d", Null), ("e", Null)],
    ];
    let inference = infer_type("Movie", &cells(&rows), &[], None).unwrap();
    assert_eq!(print(&inference.schema), "Movie[]{a@0:Text b@1:Text c@2:Text d@3?Float64 e@5:Text}");
}

fn any_value() -> impl Strategy<Value = Value> {
    let scalar = prop_oneof![
        Just(Null),
        Just(Bool),
        Just(Float),
        Just(Text),
        any::<i64>().prop_map(|value| Integer(value.into())),
        any::<u64>().prop_map(|value| Integer(value.into())),
    ];
    scalar.prop_recursive(3, 12, 4, |inner| {
        prop_oneof![
            prop::collection::vec(inner.clone(), 0..3).prop_map(List),
            prop::collection::vec(("[a-e]", inner), 0..4).prop_map(Value::Object),
        ]
    })
}

proptest! {
    #[test]
    fn merged_parts_equal_the_whole(
        rows in prop::collection::vec(prop::collection::vec(("[a-e]", any_value()), 0..4).prop_map(Value::Object), 0..8),
        first in 0usize..8,
        second in 0usize..8,
    ) {
        let (first, second) = (first.min(rows.len()), second.min(rows.len()));
        let (first, second) = (first.min(second), first.max(second));
        let part = |from: usize, to: usize| records_from(1 + from as u64, &rows[from..to]);
        let whole = part(0, rows.len());

        let mut left = part(0, first);
        left.merge(part(first, second));
        left.merge(part(second, rows.len()));
        prop_assert_eq!(&left, &whole);

        let mut right = part(first, second);
        right.merge(part(second, rows.len()));
        let mut joined = part(0, first);
        joined.merge(right);
        prop_assert_eq!(&joined, &whole);
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn merged_parts_have_the_overflow_of_the_whole(cut in 0usize..40, offset in 0usize..600) {
        let row = |from: usize, to: usize| Value::Object((from..to).map(|n| (format!("m{n}"), Text)).collect());
        let mut rows: Vec<_> = (0..20).map(|n| row(n * 20, n * 20 + 30)).collect();
        rows.extend((0..20).map(|n| row(offset + n * 30, offset + n * 30 + 40)));
        let whole = records_from(1, &rows);
        let mut merged = records_from(1, &rows[..cut]);
        merged.merge(records_from(1 + cut as u64, &rows[cut..]));
        prop_assert_eq!(merged.overflow(), whole.overflow());
        prop_assert_eq!(merged.members().len(), whole.members().len());
    }
}
