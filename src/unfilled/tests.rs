use super::*;
use crate::format::{MAX_TAGS, MAX_TEXT_LENGTH, Tags};
use crate::schema::declaration::MemberInternals;
use crate::schema::{MemberDeclaration, Schema, SchemaDeclaration, Type};

fn list(json: &str) -> FieldsByType {
    FieldsByType::from_json(json).unwrap()
}

/// `Item` with the first `count` of its fields.
fn items(count: usize) -> Schema {
    let members = [
        MemberDeclaration::field("id", 0, Type::Int64),
        MemberDeclaration::field("price", 1, Type::Int64),
        MemberDeclaration::optional("stock", 2, Type::Int64),
        MemberDeclaration::field("size", 4, Type::Struct("Item.Size".to_owned())),
    ];
    let mut schema = SchemaDeclaration::default();
    schema.add_type("Item", &["id"], members[..count].to_vec());
    if count == members.len() {
        schema.add_struct("Item.Size", vec![MemberDeclaration::field("cm", 0, Type::Float64)]);
    }
    Schema::from_declaration(&schema).unwrap()
}

#[test]
fn fields_have_names_and_tell_whether_they_can_be_null() {
    let schema = items(4);
    let found: Vec<_> = fields_of(&schema, "Item").into_iter().map(|it| (it.name, it.can_be_null)).collect();
    let expected = [
        ("Item.id", false),
        ("Item.price", false),
        ("Item.stock", true),
        ("Item.size", true),
        ("Item.Size.cm", false),
    ];
    assert_eq!(found, expected.map(|(name, can_be_null)| (name.to_owned(), can_be_null)));
}

#[test]
fn an_unfilled_struct_stands_for_its_fields() {
    let lacking = FieldsByType::of_type("Item", lacking_fields(&items(4), &items(2), "Item"));
    assert_eq!(lacking, list(r#"{"Item":["Item.size","Item.stock"]}"#));
    assert_eq!(filled_fields(&items(4), &lacking), list(r#"{"Item":["Item.id","Item.price"]}"#));
}

#[test]
fn only_a_full_cycle_takes_a_field_off_the_list() {
    let (price, stock, both) = (
        r#"{"Item":["Item.price"]}"#,
        r#"{"Item":["Item.stock"]}"#,
        r#"{"Item":["Item.price","Item.stock"]}"#,
    );
    let (none, unknown) = (r#"{"Item":[]}"#, "{}");
    for (before, stated, lacking, expected) in [
        (price, Stated::All, none, none),
        (price, Stated::All, stock, stock),
        (price, Stated::All, unknown, price),
        (price, Stated::Some, none, price),
        (price, Stated::Some, stock, both),
        (price, Stated::Nothing, stock, price),
        (unknown, Stated::All, none, none),
        (unknown, Stated::Some, none, unknown),
        (unknown, Stated::Some, stock, stock),
        (r#"{"Item":["Item.gone"],"Dropped":[]}"#, Stated::Nothing, none, none),
    ] {
        let found = next_list(&list(before), &items(4), &[stated], |name| list(lacking).get(name).cloned());
        assert_eq!(found, list(expected), "{before} {stated:?} {lacking}");
    }
}

#[test]
fn a_long_list_continues_in_further_tags() {
    let mut long = FieldsByType::of_type("Wide", (0..900).map(|number| format!("Wide.column_{number}")));
    long.merge(list(r#"{"Item":["Item.price"],"Whole":[]}"#));
    let mut tags = Tags::from([("hollowcast.unwritten.77".to_owned(), r#"{"Old":[]}"#.to_owned())]);
    assert!(UNFILLED.write(&long, &mut tags));
    assert!(tags.values().all(|value| value.len() <= MAX_TEXT_LENGTH));
    assert_eq!(tags["hollowcast.unwritten"], r#"{"Item":["Item.price"],"Whole":[]}"#);
    assert_eq!(UNFILLED.read(&tags), long);

    let mut full: Tags = (0..MAX_TAGS).map(|number| (number.to_string(), String::new())).collect();
    assert!(!UNFILLED.write(&long, &mut full));
    assert_eq!(full.len(), MAX_TAGS);
}

#[test]
fn a_name_counts_as_stored_only_if_its_reader_finds_the_field() {
    let text = |name: &str, column: &str, ordinal| {
        let mut member = MemberDeclaration::field(name, ordinal, Type::Text);
        member.set_original_name(column);
        member
    };
    let members = vec![
        text("id", "id", 0),
        text("isBlocked", "is_blocked", 1),
        text("ab", "a_b", 2),
        text("aB", "A-B", 3),
    ];
    let mut declaration = SchemaDeclaration::default();
    declaration.add_type("Item", &["id"], members);
    let schema = std::sync::Arc::new(Schema::from_declaration(&declaration).unwrap());
    let resolved = |add: &dyn Fn(&mut names::Names)| {
        let mut names = names::Names::default();
        add(&mut names);
        Vec::from_iter(names.resolve(&schema, &["Item".to_owned()]).fields.names()).join(" ")
    };
    assert_eq!(resolved(&|names| names.paths.insert("Item", "isBlocked")), "Item.isBlocked");
    assert_eq!(resolved(&|names| names.indexed.insert("Item", "isBlocked")), "Item.is_blocked");
    let member = vec![vec!["isBlocked".to_owned(), "is_blocked".to_owned()]];
    assert_eq!(
        resolved(&|names| names.members.extend([("Item".into(), [member.clone()].into())])),
        "Item.is_blocked"
    );
    for (name, spelling, expected) in [
        ("isBlocked", Spelling::Exact, "Item.isBlocked"),
        ("isBlocked", Spelling::AnyCase, "Item.isBlocked"),
        ("IS_BLOCKED", Spelling::AnyCase, "Item.is_blocked"),
        ("isBlocked", Spelling::Similar, "Item.is_blocked"),
        ("a_b", Spelling::Similar, "Item.a_b"),
        ("ab", Spelling::Similar, "Item.ab"),
    ] {
        let found =
            resolved(&|names| names.by_struct.extend([("Item".into(), [(name.into(), spelling)].into())]));
        assert_eq!(found, expected, "{name} {spelling:?}");
    }
}
