//! Tests of the errors for invalid declarations.

use super::testing::{collection, field, group, movie, named, optional, reference, union, with_default};
use super::{
    CollectionDeclaration, DeclaredType as T, DefaultValue, MemberDeclaration, Schema, SchemaDeclaration,
    limits,
};
use crate::error::{Classify, ErrorKind};

fn refusal(declaration: &SchemaDeclaration) -> String {
    let error = Schema::from_declaration(declaration).expect_err("the declaration is invalid");
    let message = error.to_string();
    assert!(matches!(error.kind(), ErrorKind::Invalid | ErrorKind::NotFound), "{error:?}");
    assert!(!message.ends_with('.') && !message.starts_with(char::is_uppercase), "{message}");
    message
}

/// The error for a struct `Movie` with these members.
fn of(members: Vec<MemberDeclaration>) -> String {
    of_key(&[], members)
}

fn of_key(key: &[&str], members: Vec<MemberDeclaration>) -> String {
    let mut declaration = SchemaDeclaration::default();
    declaration.add_struct("Inner", vec![field("x", 0, T::UInt8), field("y", 1, T::Float64)]);
    declaration.add_type("Movie", key, members);
    refusal(&declaration)
}

#[track_caller]
fn says(message: &str, parts: &[&str]) {
    for part in parts {
        assert!(message.contains(part), "`{part}` is not in: {message}");
    }
}

#[test]
fn key_fields_are_plain_values_that_every_record_has() {
    let fields = || {
        vec![
            field("id", 0, T::UInt64),
            field("score", 1, T::Float32),
            field("nothing", 2, T::Void),
            field("tags", 3, T::List(Box::new(T::Text))),
            field("inner", 4, T::Struct("Inner".into())),
            optional("runtime", 5, T::Int32),
            union(vec![field("left", 7, T::Int8), group("right", vec![field("deep", 8, T::Text)])]),
            group("place", vec![field("city", 9, T::Text)]),
        ]
    };
    let key = |key: &str| of_key(&[key], fields());
    says(&key("score"), &["type `Movie`", "`score`", "floating-point", "use an integer"]);
    says(&key("inner.y"), &["`inner.y`", "floating-point"]);
    says(&key("nothing"), &["Void"]);
    says(&key("tags"), &["list"]);
    says(&key("inner"), &["struct", "name its fields"]);
    says(&key("place"), &["group", "name its fields"]);
    says(&key("runtime.value"), &["union", "optional groups"]);
    says(&key("left"), &["union"]);
    says(&key("right.deep"), &["union"]);
    says(&key("nowhere"), &["`Movie` has no field `nowhere`", "id, score"]);
    says(&key("tags.x"), &["has no field"]);
    says(&of_key(&["id", "id"], fields()), &["in the key twice"]);
    says(&of_key(&["id"; limits::KEY_FIELDS + 1], fields()), &["65 key fields", "64"]);
    assert!(
        movie(
            &["id", "place.city"],
            vec![field("id", 0, T::Bool), group("place", vec![field("city", 1, T::Data)])]
        )
        .is_ok()
    );
}

#[test]
fn names_are_checked() {
    for name in ["Title", "icao_code", "1st", "", "größe", "a b", "a.b"] {
        says(&of(vec![field(name, 0, T::Text)]), &["cannot name a field", "`Movie`", "$name"]);
    }
    for name in ["movie", "Mo_vie", "", "Movie.", "Movie.rating", "Text", "Movie.List"] {
        let mut declaration = SchemaDeclaration::default();
        declaration.add_type(name, &[], vec![field("x", 0, T::Text)]);
        says(&refusal(&declaration), &["cannot name a struct or enum"]);
    }
    assert!(movie(&[], vec![named("x", 0, T::Text, "")]).is_ok(), "a column may have an empty name");
    says(&of(vec![field(&"x".repeat(limits::NAME_BYTES + 1), 0, T::Text)]), &["1025 bytes", "1024"]);
}

#[test]
fn names_are_unique() {
    says(&of(vec![field("x", 0, T::Text), field("x", 1, T::Text)]), &["`Movie`", "the name `x` twice"]);
    says(&of(vec![field("x", 0, T::Text), named("y", 1, T::Text, "x")]), &["the name `x` twice"]);
    says(&of(vec![named("x", 0, T::Text, "z"), named("y", 1, T::Text, "z")]), &["the name `z` twice"]);
    says(
        &of(vec![field("x", 0, T::Text), union(vec![field("x", 1, T::Void), field("y", 2, T::Void)])]),
        &["`x` twice"],
    );
    assert!(movie(&[], vec![field("x", 0, T::Text), group("g", vec![named("x", 1, T::Text, "x")])]).is_ok());

    let mut twice = SchemaDeclaration::default();
    twice.add_type("Movie", &[], vec![field("x", 0, T::Text)]);
    twice.add_struct("Movie", vec![field("x", 0, T::Text)]);
    says(&refusal(&twice), &["the schema has the name `Movie` twice"]);
    let mut short = SchemaDeclaration::default();
    short.add_type("Movie", &[], vec![field("x", 0, T::Text)]);
    short.add_type("Old.Movie", &[], vec![field("x", 0, T::Text)]);
    says(&refusal(&short), &["record types", "`Movie`"]);
    let mut enumerants = SchemaDeclaration::default();
    enumerants.add_enum("Genre", &["x", "x"]);
    enumerants.add_type("Movie", &[], vec![field("genre", 0, T::Enum("Genre".into()))]);
    says(&refusal(&enumerants), &["enum `Genre`", "`x`"]);
    enumerants.enums[0].name = "Movie".into();
    enumerants.structs[0].name = "Movie.Old".into();
    enumerants.types[0].name = "Movie.Old".into();
    enumerants.structs[0].members = vec![field("genre", 0, T::Enum("Movie".into()))];
    enumerants.enums[0].enumerants.pop();
    says(&refusal(&enumerants), &["`Movie.Old` is nested in an enum"]);
}

/// The structs of the dataset's files have the same scope.
#[test]
fn names_of_wrappers_are_reserved() {
    for name in ["MovieRows", "MovieChanges", "Keys", "Keys.Inner"] {
        let mut declaration = SchemaDeclaration::default();
        declaration.add_type("Movie", &[], vec![field("x", 0, T::Struct(name.into()))]);
        declaration.add_struct(name, vec![field("x", 0, T::Text)]);
        says(&refusal(&declaration), &["files use this name", "rename yours"]);
    }
    let mut nested = SchemaDeclaration::default();
    nested.add_type("Movie", &[], vec![field("x", 0, T::Struct("Movie.Keys".into()))]);
    nested.add_struct("Movie.Keys", vec![field("x", 0, T::Text)]);
    assert!(Schema::from_declaration(&nested).is_ok());
}

#[test]
fn ids_are_unique() {
    let with_ids = |ids: [u64; 2]| {
        let mut declaration = SchemaDeclaration::default();
        declaration.add_type("Movie", &[], vec![field("x", 0, T::Struct("Other".into()))]);
        declaration.add_struct("Other", vec![field("x", 0, T::Text)]);
        for (structure, id) in declaration.structs.iter_mut().zip(ids) {
            structure.id = Some(id);
        }
        refusal(&declaration)
    };
    says(&with_ids([1 << 63, 1 << 63]), &["`Other` has the same id as `Movie`", "0x8000000000000000"]);
    says(&with_ids([1 << 63, 7]), &["`Other` has the id 0x7", "highest bit"]);
    says(&with_ids([super::names::derived_id("Keys"), 1 << 63]), &["`Movie` has the same id as `Keys`"]);
    says(&with_ids([super::annotations::KEY, 1 << 63]), &["`Movie` has the same id as `key`"]);
}

#[test]
fn structs_unions_and_enums_have_members() {
    says(&of(vec![]), &["`Movie` has no members"]);
    says(&of(vec![group("g", vec![])]), &["`Movie.g` has no members"]);
    says(&of(vec![union(vec![field("x", 0, T::Void)])]), &["`Movie` has a union with fewer than 2 members"]);
    let members = || vec![field("x", 0, T::Void), field("y", 1, T::Void)];
    says(&of(vec![union(members()), union(members())]), &["two unnamed unions"]);
    says(&of(vec![union(vec![union(members()), field("z", 2, T::Void)])]), &["directly in a union"]);
    let mut without = SchemaDeclaration::default();
    without.add_enum("Genre", &[]);
    without.add_type("Movie", &[], vec![field("genre", 0, T::Enum("Genre".into()))]);
    says(&refusal(&without), &["enum `Genre` has no enumerants"]);
}

#[test]
fn ordinals_run_from_zero_without_gap() {
    says(&of(vec![field("x", 1, T::Void)]), &["field `Movie.x`", "@1, expected @0"]);
    says(&of(vec![field("x", 0, T::Void), field("y", 2, T::Void)]), &["@2, expected @1"]);
    says(&of(vec![field("x", 0, T::Void), field("y", 0, T::Void)]), &["@0, expected @1"]);
}

#[test]
fn types_are_declared() {
    says(
        &of(vec![field("x", 0, T::Struct("Nowhere".into()))]),
        &["field `Movie.x`", "`Nowhere`", "does not declare"],
    );
    let list = T::List(Box::new(T::Enum("Inner".into())));
    says(&of(vec![field("x", 0, list)]), &["`Inner`", "does not declare"]);
    let mut declaration = SchemaDeclaration::default();
    declaration.add_type("Movie", &[], vec![field("x", 0, T::Text)]);
    declaration.structs.clear();
    says(&refusal(&declaration), &["record type `Movie`", "declare one"]);
}

#[test]
fn defaults_are_values_of_their_field() {
    let default = |value_type, default| of(vec![with_default("x", 0, value_type, default)]);
    let list = || T::List(Box::new(T::UInt8));
    says(&default(T::Int8, DefaultValue::Bits(256)), &["`Movie.x`", "wider than the 8 bits"]);
    says(&default(T::Text, DefaultValue::Bits(1)), &["pointer"]);
    says(&default(T::Int8, DefaultValue::Pointer(vec![0])), &["use bits"]);
    for words in [vec![], vec![u64::MAX], vec![0x22_0000_0001], vec![0x22_0000_0001, 0x61_6e61, 0]] {
        says(&default(T::Text, DefaultValue::Pointer(words)), &["canonical"]);
    }
    says(&default(T::Text, DefaultValue::Pointer(vec![0])), &["null"]);
    says(&default(T::Text, DefaultValue::Pointer(vec![0x22_0000_0001, 0x6161_6161])), &["zero byte"]);
    says(&default(T::Text, DefaultValue::Pointer(vec![0x22_0000_0001, 0x80_6161])), &["UTF-8"]);
    says(&default(T::Data, DefaultValue::Pointer(vec![0x23_0000_0001, 0x61_6e61])), &["list of bytes"]);
    says(&default(list(), DefaultValue::Pointer(vec![0x23_0000_0001, 0x61_6e61])), &["another size"]);
    says(
        &default(T::Struct("Inner".into()), DefaultValue::Pointer(vec![0x22_0000_0001, 0x61_6e61])),
        &["another type"],
    );
    says(
        &default(T::Struct("Inner".into()), DefaultValue::Pointer(vec![3 << 32, 1, 1, 1])),
        &["wider than `Inner`"],
    );
    says(&default(T::Text, DefaultValue::Pointer(vec![0; limits::DEFAULT_WORDS + 1])), &["8193 words"]);
    let nulls = T::List(Box::new(T::Text));
    says(&default(nulls, DefaultValue::Pointer(vec![0x0e_0000_0001, 0])), &["null in a list"]);
    let voids = T::List(Box::new(T::Void));
    says(&default(voids, DefaultValue::Pointer(vec![0xffff_fff8_0000_0001])), &["canonical"]);
    let empties = T::List(Box::new(T::Struct("Inner".into())));
    says(&default(empties, DefaultValue::Pointer(vec![0x07_0000_0001, 0x7fff_fffc])), &["canonical"]);
}

#[test]
fn references_have_the_type_of_the_key() {
    let to = |key: &[&str], holder: T| {
        let mut declaration = SchemaDeclaration::default();
        let pair = vec![field("name", 0, T::Text), field("id", 1, T::UInt32), field("role", 2, T::Text)];
        declaration.add_struct("Pair", pair);
        declaration.add_struct("Lacking", vec![field("id", 0, T::UInt32), field("role", 1, T::Text)]);
        let otherwise = vec![field("id", 0, T::UInt64), field("name", 1, T::Text)];
        declaration.add_struct("Otherwise", otherwise);
        declaration.add_type("Actor", key, vec![field("id", 0, T::UInt32), field("name", 1, T::Text)]);
        declaration.add_type("Movie", &[], vec![reference("lead", 0, holder, "Actor")]);
        Schema::from_declaration(&declaration).map_err(|error| error.to_string())
    };
    let list = |element| T::List(Box::new(element));
    assert!(to(&["id"], T::UInt32).is_ok());
    assert!(to(&["id"], list(list(T::UInt32))).is_ok());
    assert!(to(&["id", "name"], list(T::Struct("Pair".into()))).is_ok());
    says(&to(&["id"], T::UInt64).unwrap_err(), &["field `Movie.lead` references `Actor`", "another type"]);
    says(&to(&["id"], list(T::Text)).unwrap_err(), &["another type"]);
    says(&to(&[], T::UInt32).unwrap_err(), &["no key"]);
    says(&to(&["id", "name"], T::UInt32).unwrap_err(), &["several fields"]);
    assert!(to(&["name", "id"], T::Struct("Pair".into())).is_ok(), "the order of the fields does not count");
    for (other, reason) in [("Lacking", "it lacks `name`"), ("Otherwise", "`id` is UInt64, and not UInt32")] {
        let refused = to(&["id", "name"], T::Struct(other.into())).unwrap_err();
        says(&refused, &["a field of the same name and type for each", reason]);
    }
}

#[test]
fn elements_of_sets_and_keys_of_maps_have_an_order() {
    let list = |element| T::List(Box::new(element));
    let set = |value_type| of(vec![collection("x", 0, value_type, CollectionDeclaration::Set)]);
    says(&set(T::Text), &["field `Movie.x` cannot be a set", "not a list"]);
    says(&set(list(T::Float32)), &["cannot be a set", "floating-point"]);
    says(&set(list(T::Float64)), &["floating-point"]);
    says(&set(list(T::Void)), &["Void"]);
    says(&set(list(list(T::Text))), &["lists", "no order"]);
    says(&set(list(T::Struct("Inner".into()))), &["structs", "`$map`"]);

    let map = |value_type, key: &str| {
        of(vec![collection("x", 0, value_type, CollectionDeclaration::Map { key: key.into() })])
    };
    let inners = || list(T::Struct("Inner".into()));
    says(&map(T::Struct("Inner".into()), "x"), &["field `Movie.x` cannot be a map", "not a list"]);
    says(&map(list(T::Text), "x"), &["not structs"]);
    says(&map(inners(), "z"), &["`Inner` has no field `z`", "its fields are x, y"]);
    says(&map(inners(), ""), &["`Inner` has no field"]);
    says(&map(inners(), "y"), &["cannot be a map", "floating-point"]);

    let ordered = [T::Bool, T::Int8, T::UInt64, T::Text, T::Data];
    for element in ordered {
        let set = collection("x", 0, list(element), CollectionDeclaration::Set);
        assert!(movie(&[], vec![set]).is_ok());
    }
}

#[test]
fn a_set_has_no_default() {
    let mut set = collection("x", 0, T::List(Box::new(T::UInt8)), CollectionDeclaration::Set);
    let MemberDeclaration::Field { default, .. } = &mut set else { unreachable!() };
    *default = DefaultValue::Pointer(vec![0x12_0000_0001, 0x0102]);
    says(&of(vec![set]), &["field `Movie.x` cannot be a set", "default"]);
}

#[test]
fn recursive_structs_and_an_empty_schema_are_valid() {
    let tree =
        movie(&["parent.id"], vec![field("id", 0, T::Text), field("parent", 1, T::Struct("Movie".into()))]);
    assert_eq!(tree.unwrap().structs().len(), 1);
    let nothing = Schema::from_declaration(&SchemaDeclaration::default()).unwrap();
    assert_eq!(Schema::from_stored_bytes(&nothing.stored_bytes()).unwrap(), nothing);
    assert!(nothing.to_text().contains("struct Keys"));
}

/// Early compilers computed a wrong layout for a union that grows inside another one, so later compilers refuse it.
#[test]
fn a_layout_that_the_compiler_refuses_is_refused() {
    let members = |narrow, wide| {
        let inner = union(vec![field("b", narrow, T::Bool), field("c", wide, T::UInt16)]);
        vec![union(vec![field("a", 0, T::Void), group("g", vec![inner])])]
    };
    let message = of(members(1, 2));
    says(&message, &["field `Movie.g.c`", "issue 344", "number the wider fields of the inner union before"]);
    assert!(movie(&[], members(2, 1)).is_ok(), "the advice of the message works");
}

#[test]
#[ignore = "needs capnp"]
fn the_compiler_refuses_that_layout_with_capnp() {
    let theirs = super::testing::compiler::refusal(
        "@0x8000000000000001; struct Movie { union { a @0 :Void; g :group { union { b @1 :Bool; c @2 :UInt16; } } } }",
    );
    says(&theirs, &["issues/344"]);
}

mod busy {
    use super::*;

    #[test]
    fn limits_are_checked() {
        let deep = (0..=limits::NESTING).fold(field("x", 0, T::Text), |inner, _| group("g", vec![inner]));
        says(&of(vec![deep]), &["33 groups around it", "32"]);
        let lists = (0..=limits::NESTING).fold(T::Text, |inner, _| T::List(Box::new(inner)));
        says(&of(vec![field("x", 0, lists)]), &["33 lists within lists"]);
        let many = (0..=limits::FIELDS as u16).map(|at| field(&format!("f{at}"), at, T::Void)).collect();
        says(&of(many), &["16385 fields", "16384"]);
        let mut types = SchemaDeclaration::default();
        for at in 0..=limits::TYPES {
            types.add_type(&format!("T{at}"), &[], vec![field("x", 0, T::Void)]);
        }
        says(&refusal(&types), &["1025 record types", "1024"]);
        let mut enumerants = SchemaDeclaration::default();
        enumerants.add_type("Movie", &[], vec![field("genre", 0, T::Enum("Genre".into()))]);
        enumerants.add_enum("Genre", &["x"]);
        enumerants.enums[0].enumerants = (0..=limits::ENUMERANTS).map(|at| format!("e{at}")).collect();
        says(&refusal(&enumerants), &["32769 enumerants"]);
        let mut nodes = SchemaDeclaration::default();
        let groups =
            |count| (0..count).map(|at| group(&format!("g{at}"), vec![field("x", at, T::Void)])).collect();
        nodes.add_type("Movie", &[], groups(10_000));
        for at in 0..6 {
            nodes.add_type(&format!("T{at}"), &[], groups(10_000));
        }
        says(&refusal(&nodes), &["structs, groups and enums", "65536"]);
    }
}
