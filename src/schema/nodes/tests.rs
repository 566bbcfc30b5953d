use std::collections::{BTreeMap, HashMap};

use capnp::message::ReaderOptions;
use capnp::schema_capnp::{code_generator_request, field, node};

use super::read::name_of;
use crate::environment::{Random, SeededRandom};
use crate::error::{Classify, ErrorKind};
use crate::schema::testdata::films_capnp::{actor, movie};
use crate::schema::testing::compiler;
use crate::schema::testing::random::RandomDeclarations;
use crate::schema::{DefaultValue, FieldKind, Schema, SchemaError};

/// The properties of structs that are the same for every compiler. Ids of groups and positions in the text are not.
type Facts = BTreeMap<String, Vec<String>>;

fn facts(bytes: &[u8]) -> Facts {
    let options = ReaderOptions { traversal_limit_in_words: None, nesting_limit: 64 };
    let message = capnp::serialize::read_message(bytes, options).unwrap();
    let request: code_generator_request::Reader<'_> = message.get_root().unwrap();
    let nodes = request.get_nodes().unwrap();
    let of_structs = nodes.iter().filter_map(|node| match node.which().unwrap() {
        node::Struct(structure) if !is_wrapper(name_of(node).unwrap()) => {
            Some((name_of(node).unwrap().to_owned(), facts_of(node, structure)))
        }
        _ => None,
    });
    of_structs.collect()
}

/// The wrappers of all types are alike, so only those of the first type are compared.
fn is_wrapper(name: &str) -> bool {
    !name.starts_with("T0") && (name.ends_with("Rows") || name.ends_with("Changes"))
}

fn facts_of(node: node::Reader<'_>, structure: node::struct_::Reader<'_>) -> Vec<String> {
    let head = format!(
        "{} data, {} pointers, group {}, {} union members at {}, encoding {:?}, id {:?}, annotations {:?}",
        structure.get_data_word_count(),
        structure.get_pointer_count(),
        structure.get_is_group(),
        structure.get_discriminant_count(),
        structure.get_discriminant_offset(),
        structure.get_preferred_list_encoding().unwrap(),
        (!structure.get_is_group()).then(|| node.get_id()),
        node.get_annotations().unwrap(),
    );
    let fields = structure.get_fields().unwrap().iter().map(|field| {
        let kind = match field.which().unwrap() {
            field::Group(_) => "group".to_owned(),
            field::Slot(slot) => format!(
                "slot at {}, explicit {}: {:?} = {:?}",
                slot.get_offset(),
                slot.get_had_explicit_default(),
                slot.get_type().unwrap(),
                slot.get_default_value().unwrap(),
            ),
        };
        let mut annotations: Vec<_> =
            field.get_annotations().unwrap().iter().map(|annotation| format!("{annotation:?}")).collect();
        annotations.sort();
        let (name, order) = (field.get_name().unwrap(), field.get_code_order());
        format!("{name:?} #{order} discriminant {}, {kind}, {annotations:?}", field.get_discriminant_value())
    });
    // A missing brand and one without bindings are the same.
    std::iter::once(head).chain(fields).map(|fact| fact.replace(", brand = ()", "")).collect()
}

#[test]
#[ignore = "needs capnp"]
fn compiled_schemas_equal_those_of_the_compiler_with_capnp() {
    std::thread::scope(|threads| {
        for seed in 0..4 {
            threads.spawn(move || compare_with_the_compiler(seed));
        }
    });
}

fn compare_with_the_compiler(seed: u64) {
    let (declaration, _) = RandomDeclarations::new(seed).types(400);
    let schema = Schema::from_declaration(&declaration).unwrap();
    let compiled = compiler::compile(&schema.to_text());
    let (ours, theirs) = (facts(&schema.stored_bytes()), facts(&compiled));
    assert_eq!(ours.len(), theirs.len());
    for (name, facts) in &ours {
        assert_eq!(theirs.get(name), Some(facts), "{name} of seed {seed}");
    }
    let again = schema.to_declaration();
    assert_eq!(
        (again.structs.len(), again.types.len()),
        (declaration.structs.len(), declaration.types.len())
    );
    let by_name: HashMap<_, _> = again.structs.iter().map(|structure| (&structure.name, structure)).collect();
    for declared in &declaration.structs {
        assert_eq!(by_name[&declared.name], declared);
    }
    let read = Schema::from_code_generator_request(&compiled, &[]).unwrap();
    assert_eq!(read, schema);
    assert_eq!(read.to_text(), schema.to_text());
}

/// A field takes a gap in the used part of a location rather than unused space of another one.
#[test]
fn a_field_takes_the_smallest_free_part_of_several_locations() {
    let compiled = include_bytes!("../testdata/compiled/gaps.bin");
    let schema = Schema::from_code_generator_request(compiled, &["Movie"]).unwrap();
    let two = schema.structs().iter().find(|definition| definition.name == "Movie.two").unwrap();
    assert!(matches!(two.fields[2].kind, FieldKind::Slot { offset: 1, .. }));
}

fn films() -> Schema {
    Schema::builder().record::<movie::Owned>().record::<actor::Owned>().build().unwrap()
}

fn read(bytes: &[u8]) -> Result<Schema, SchemaError> {
    Schema::from_code_generator_request(bytes, &[])
}

const DEFAULTS: &[u8] = include_bytes!("../testdata/compiled/defaults.bin");
const MISDECLARED: &[u8] = include_bytes!("../testdata/compiled/misdeclared.bin");
const NAMES: &[u8] = include_bytes!("../testdata/compiled/names.bin");
const REFUSED: &[u8] = include_bytes!("../testdata/compiled/refused.bin");

/// Checks that the record `types` of a compiled schema are refused with a message that contains all `parts`.
#[track_caller]
fn refused(compiled: &[u8], types: &[&str], parts: &[&str]) {
    let message = Schema::from_code_generator_request(compiled, types).unwrap_err().to_string();
    assert!(parts.iter().all(|part| message.contains(part)), "{message}");
}

#[test]
fn unsupported_types_are_refused() {
    refused(REFUSED, &["Untyped"], &["field `Untyped.x`", "AnyPointer", "use another type"]);
    refused(REFUSED, &["Calls"], &["field `Calls.x`", "interface"]);
    refused(REFUSED, &["Boxed"], &["`Box` is generic"]);
    refused(REFUSED, &["Empty"], &["`Empty` has no members"]);
    refused(NAMES, &[], &["no record type", "$key"]);
    refused(REFUSED, &["FloatKey"], &["type `FloatKey`", "`x`", "floating-point"]);
}

#[test]
fn unions_with_ordinals_are_refused() {
    refused(REFUSED, &["NumberedUnion"], &["field `NumberedUnion.u`", "@2", "renumber"]);
}

#[test]
fn annotations_are_only_allowed_on_their_targets() {
    refused(REFUSED, &["NameOnStruct"], &["`NameOnStruct`", "`$name`", "is for a field"]);
    refused(REFUSED, &["KeyOnField"], &["field `KeyOnField.x`", "`$key`", "is for a struct"]);
    refused(REFUSED, &["NameOnEnumerant"], &["`Genre`", "`$name`"]);
    refused(REFUSED, &["SetOnStruct"], &["`Marked`", "`$set`"]);
    refused(REFUSED, &["SetAndMap"], &["field `SetAndMap.x`", "both a set and a map"]);
    refused(REFUSED, &["SetOfText"], &["field `SetOfText.x` cannot be a set", "not a list"]);
    refused(MISDECLARED, &["SetWithValue"], &["`$set` with a value"]);
    refused(MISDECLARED, &[], &["`$key` without a list of strings"]);
}

#[test]
fn types_are_found_by_name() {
    let of = |names: &[&str]| Schema::from_code_generator_request(NAMES, names);
    assert_eq!(of(&["Movie"]).unwrap().structs()[0].name, "Movie", "the full name takes precedence");
    assert_eq!(of(&["Inner"]).unwrap().structs()[0].name, "A.Inner");
    let nested = of(&["B.Movie", "A.Inner", "A"]).unwrap();
    assert_eq!(
        nested.types().iter().map(|known| known.name.as_str()).collect::<Vec<_>>(),
        ["A", "Inner", "Movie"]
    );
    assert_eq!(
        read(&nested.stored_bytes()).unwrap(),
        nested,
        "a scope that is not in the schema is stored too"
    );
    let refused = |names: &[&str]| of(names).unwrap_err().to_string();
    assert!(refused(&["Actor"]).starts_with("record type `Actor` is not a struct"));
    assert!(refused(&["A", "A"]).contains("the name `A` twice"));
}

#[test]
fn pointer_defaults_are_read_and_stored_without_change() {
    let schema = read(DEFAULTS).unwrap();
    let defaults = |schema: &Schema| {
        let fields = schema.structs()[0].fields.clone();
        fields
            .into_iter()
            .filter(|field| matches!(field.kind, FieldKind::Slot { default: DefaultValue::Pointer(_), .. }))
            .count()
    };
    assert_eq!(defaults(&schema), 12);
    assert_eq!(Schema::from_stored_bytes(&schema.stored_bytes()).unwrap(), schema);
}

#[test]
#[ignore = "needs capnp"]
fn nested_types_and_pointer_defaults_are_printed_without_change_with_capnp() {
    let nested = Schema::from_code_generator_request(NAMES, &["B.Movie", "A.Inner", "A"]).unwrap();
    for schema in [nested, read(DEFAULTS).unwrap()] {
        assert_eq!(read(&compiler::compile(&schema.to_text())).unwrap(), schema, "{}", schema.to_text());
    }
}

/// Changes the nodes of the stored schema and returns the error when it is read.
fn edited(edit: impl Fn(&str, node::Builder<'_>)) -> String {
    let bytes = films().stored_bytes();
    let message = capnp::serialize::read_message(&*bytes, ReaderOptions::new()).unwrap();
    let mut copy = capnp::message::Builder::new_default();
    copy.set_root(message.get_root::<code_generator_request::Reader<'_>>().unwrap()).unwrap();
    let mut nodes = copy.get_root::<code_generator_request::Builder<'_>>().unwrap().get_nodes().unwrap();
    for at in 0..nodes.len() {
        let name = name_of(nodes.reborrow().get(at).into_reader()).unwrap().to_owned();
        edit(&name, nodes.reborrow().get(at));
    }
    let error = Schema::from_stored_bytes(&capnp::serialize::write_message_to_words(&copy)).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Corrupt);
    error.to_string()
}

/// The struct in the node called `wanted`.
fn struct_of<'a>(name: &str, wanted: &str, node: node::Builder<'a>) -> Option<node::struct_::Builder<'a>> {
    match node.which() {
        Ok(node::Struct(structure)) if name == wanted => Some(structure),
        _ => None,
    }
}

#[test]
fn another_layout_than_that_of_the_compiler_is_refused() {
    let message = edited(|name, node| {
        if let Some(mut structure) = struct_of(name, "Actor", node) {
            structure.set_data_word_count(2);
        }
    });
    assert!(
        message.contains("`Actor` has an unexpected layout: expected words of data 1, found 2"),
        "{message}"
    );
    let message = edited(|name, node| {
        if let Some(structure) = struct_of(name, "Movie", node) {
            let field::Slot(mut slot) = structure.get_fields().unwrap().get(0).which().unwrap() else {
                unreachable!()
            };
            slot.set_offset(3);
        }
    });
    assert!(
        message.contains("field `Movie.id` has an unexpected layout: expected offset 0, found 3"),
        "{message}"
    );
    let message = edited(|name, node| {
        if let Some(mut structure) = struct_of(name, "Movie.release", node) {
            structure.set_discriminant_offset(9);
        }
    });
    assert!(message.contains("`Movie.release`") && message.contains(", found 9"), "{message}");
    let message = edited(|name, node| {
        if let Some(structure) = struct_of(name, "Movie.runtime", node) {
            structure.get_fields().unwrap().get(1).set_discriminant_value(7);
        }
    });
    assert!(
        message.contains("field `Movie.runtime.value`") && message.contains("discriminant 1, found 7"),
        "{message}"
    );
}

#[test]
fn missing_duplicate_and_recursive_nodes_are_refused() {
    let message = edited(|name, mut node| {
        if name == "Movie.Rating" {
            node.set_id(1);
        }
    });
    assert!(message.contains("needs the node 0xde90716c5ab832f4, which is missing"), "{message}");
    let message = edited(|name, mut node| {
        if name == "Actor" {
            node.set_id(0xc85f_2a7b_e3d4_1096);
        }
    });
    assert!(message.contains("has the same id") && message.contains("0xc85f2a7be3d41096"), "{message}");
    let group = films().structs().iter().find(|definition| definition.name == "Movie.release").unwrap().id;
    let message = edited(|name, node| {
        if let Some(structure) = struct_of(name, "Movie.release.day", node) {
            let mut field = structure.get_fields().unwrap().get(0);
            field.reborrow().init_ordinal().set_implicit(());
            field.init_group().set_type_id(group);
        }
    });
    assert!(message.contains("group `Movie.release.day.month` does not have a node of its own"), "{message}");
}

#[test]
fn stored_bytes_are_deterministic() {
    assert_eq!(films().stored_bytes(), films().stored_bytes());
}

mod busy {
    use super::*;

    /// Damaged bytes cause an error, or a valid schema that can be printed and stored.
    #[test]
    fn damaged_bytes_never_cause_a_panic() {
        let bytes = films().stored_bytes();
        for length in (0..bytes.len()).step_by(7).chain(bytes.len() - 8..bytes.len()) {
            assert!(Schema::from_stored_bytes(&bytes[..length]).is_err(), "{length}");
        }
        let longer = [&bytes[..], &[0; 8]].concat();
        let message = Schema::from_stored_bytes(&longer).unwrap_err().to_string();
        assert!(message.contains("8 bytes after its message"), "{message}");
        let random = SeededRandom::new(3);
        let mut accepted = 0;
        for _ in 0..600 {
            let mut damaged = bytes.clone();
            for _ in 0..=random.next_u64() % 3 {
                let at = random.next_u64() as usize % bytes.len();
                damaged[at] ^= 1 << (random.next_u64() % 8);
            }
            if let Ok(schema) = Schema::from_stored_bytes(&damaged) {
                accepted += 1;
                assert_eq!(Schema::from_stored_bytes(&schema.stored_bytes()).unwrap(), schema);
                assert!(!schema.to_text().is_empty());
            }
        }
        assert!(accepted < 560, "{accepted} of 600 damaged schemas were accepted");
    }
}
