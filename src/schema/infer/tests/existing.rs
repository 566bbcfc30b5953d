//! Files of a type that the schema already has.

use super::*;
use crate::schema::DeclaredType;
use crate::schema::declaration::MemberInternals;
use crate::schema::testing::{field, group, union};

fn existing() -> Schema {
    let row = [
        ("id", Integer(1)),
        ("title", Text),
        ("score", Float),
        ("n", Integer(1)),
        ("ratings", List(vec![object(&[("by", Text)])])),
    ];
    infer_type("Movie", &records(&[&row]), &["id"], None).unwrap().schema
}

fn extended(records: &ObjectShape, key: &[&str]) -> Result<Inference, InferenceError> {
    infer_type("Movie", records, key, Some(&existing()))
}

#[test]
fn new_columns_get_new_ordinals() {
    let row = [
        ("year", Integer(1)),
        ("id", Integer(1)),
        ("wait", Null),
        ("ratings", List(vec![object(&[("at", Integer(5)), ("o", object(&[("p", Text)]))])])),
        ("title", Text),
        ("score", Integer(1)),
        ("n", Null),
    ];
    let inference = extended(&records(&[&row]), &[]).unwrap();
    assert_eq!(
        print(&inference.schema),
        "Movie[id]{id@0:Int64 title@1:Text score@2?Float64 n@4?Int64 ratings@6:List(Movie.Ratings) year@7?Int64} \
         Movie.Ratings{by@0:Text at@1?Int64 o@3:Movie.Ratings.O} Movie.Ratings.O{p@0:Text}"
    );
    assert_eq!(inference.new_columns, ["year", "ratings[].at", "ratings[].o"]);
    assert_eq!(inference.waiting_columns, ["wait"]);
    assert_eq!(inference.missing_columns, [""; 0]);
    let message = extended(&records(&[&[("Title", Text)]]), &[]).unwrap_err().to_string();
    assert!(message.contains("field Title: the dataset spells this column `title`"), "{message}");
}

#[test]
fn an_existing_type_keeps_its_texts_behind_its_lists() {
    let mut declaration = SchemaDeclaration::default();
    let tags = field("tags", 0, DeclaredType::List(Box::new(DeclaredType::Text)));
    declaration.add_type("Movie", &[], vec![tags, field("title", 1, DeclaredType::Text)]);
    let schema = Schema::from_declaration(&declaration).unwrap();
    let row = [("tags", List(vec![Text])), ("title", Text), ("cast", List(vec![Text])), ("note", Text)];
    let inference = infer_type("Movie", &records(&[&row]), &[], Some(&schema)).unwrap();
    assert_eq!(
        print(&inference.schema),
        "Movie[]{tags@0:List(Text) title@1:Text cast@2:List(Text) note@3:Text}"
    );
}

/// A struct that several fields use gets the new members of all of them.
#[test]
fn new_members_of_a_shared_struct_are_merged() {
    let mut declaration = SchemaDeclaration::default();
    let parent = DeclaredType::Struct("Movie".into());
    declaration.add_type("Movie", &[], vec![field("id", 0, DeclaredType::Text), field("parent", 1, parent)]);
    let schema = Schema::from_declaration(&declaration).unwrap();
    let row = [("n", Integer(1)), ("parent", object(&[("n", Float), ("m", Text)]))];
    let inference = infer_type("Movie", &records(&[&row]), &[], Some(&schema)).unwrap();
    assert_eq!(print(&inference.schema), "Movie[]{id@0:Text parent@1:Movie n@2?Float64 m@4:Text}");
}

#[test]
fn missing_columns_are_reported_semantics_9() {
    let inference = extended(&records(&[&[("id", Integer(1)), ("n", Null)]]), &["id"]).unwrap();
    assert_eq!(inference.missing_columns, ["title", "score", "ratings"]);
    assert_eq!(inference.schema, existing());
}

#[test]
fn members_without_a_field_in_a_closed_schema_are_refused() {
    let mut declaration = existing().to_declaration();
    declaration.structs[0].name = "Films.Movie".into();
    declaration.types[0].name = "Films.Movie".into();
    declaration.structs[0].members[1].set_original_name("movie_title");
    let schema = Schema::from_declaration(&declaration).unwrap();
    let conform_to = |type_name: &str, row: &[(&str, Value)]| {
        let (records, files) = (records(&[row]), ["a.jsonl".to_owned()]);
        conform(&Observed { type_name, key: &[], records: &records, files: &files }, &schema)
    };
    let row = [("id", Integer(1)), ("movie_title", Text), ("n", Null)];
    assert_eq!(conform_to("Movie", &row).unwrap(), ["score", "ratings"]);
    let cases = [
        (
            "title",
            Text,
            "a.jsonl:1: field title: the schema has no field `title`: files use the name `movie_title`",
        ),
        ("more", Null, "the fields are id, movie_title, score, n, ratings"),
        ("ratings", List(vec![object(&[("By", Text)])]), "field ratings[].By: the schema has no field `By`"),
    ];
    for (member, value, expected) in cases {
        let refusal = conform_to("Movie", &[("id", Integer(1)), (member, value)]).unwrap_err().to_string();
        assert!(refusal.contains(expected), "{refusal}");
    }
    let refusal = conform_to("Film", &row).unwrap_err().to_string();
    assert!(refusal.contains("type Film: the schema has no such record type, only Movie"), "{refusal}");
}

#[test]
fn a_closed_schema_may_have_more_fields_than_are_ever_inferred() {
    let names: Vec<_> = (0..=MAX_MEMBERS + 1).map(|index| format!("f{index}")).collect();
    let members = names.iter().zip(0..).map(|(name, ordinal)| field(name, ordinal, DeclaredType::Text));
    let mut declaration = SchemaDeclaration::default();
    declaration.add_type("Movie", &["f0"], members.collect());
    let schema = Schema::from_declaration(&declaration).unwrap();
    let row: Vec<_> = names.iter().map(|name| (name.as_str(), Text)).collect();
    let (records, files) = (records(&[&row]), ["a.jsonl".to_owned()]);
    let observed = Observed { type_name: "Movie", key: &[], records: &records, files: &files };
    assert_eq!(conform(&observed, &schema).unwrap(), [""; 0]);
}

#[test]
fn values_that_an_existing_field_cannot_hold_are_refused() {
    let cases = [
        ("n", Float, "n: the dataset declares Int64, found a number with a point"),
        ("n", Integer(1 << 63), "n: the dataset declares Int64, found an integer of 2^63 or more"),
        ("n", Bool, "n: the dataset declares Int64, found true or false"),
        ("title", Integer(5), "title: the dataset declares Text, found an integer"),
        ("title", List(vec![]), "title: the dataset declares Text, found a list"),
        (
            "score",
            Integer((1 << 53) + 1),
            "score: the dataset declares Float64, found an integer that no Float64",
        ),
        ("score", object(&[]), "score: the dataset declares Float64, found an object"),
        ("ratings", Text, "ratings: the dataset declares List(Movie.Ratings), found a string"),
        ("ratings", List(vec![Text]), "ratings[]: the dataset declares Movie.Ratings, found a string"),
        (
            "ratings",
            List(vec![object(&[("by", Bool)])]),
            "ratings[].by: the dataset declares Text, found true",
        ),
        ("ratings", List(vec![Null]), "ratings[]: found null in a list"),
    ];
    for (name, value, expected) in cases {
        let message = extended(&records(&[&[], &[(name, value)]]), &[]).unwrap_err().to_string();
        assert!(message.starts_with(&format!("a.jsonl:2: field {expected}")), "{message}");
    }
    assert!(extended(&cells(&[&[("title", Integer(5))]]), &[]).is_ok(), "a text field holds every cell");
    assert!(extended(&cells(&[&[("n", Text)]]), &[]).is_err());
    assert!(extended(&records(&[&[("n", Text)]]), &[]).is_ok(), "a JSON string may contain an integer");
}

#[test]
fn a_changed_key_is_refused() {
    let rows = records(&[&[("id", Integer(1)), ("title", Text)]]);
    let message = extended(&rows, &["title"]).unwrap_err().to_string();
    assert!(message.contains("the dataset's key is id, not title"), "{message}");
}

#[test]
fn unions_and_groups_of_an_existing_type_get_no_new_members() {
    let text = |name, ordinal| field(name, ordinal, DeclaredType::Text);
    let mut declaration = existing().to_declaration();
    declaration.structs[0].members.extend([
        union(vec![text("left", 7), text("right", 8)]),
        group("shape", vec![union(vec![text("circle", 9), text("square", 10)])]),
        group("more", vec![text("a", 11)]),
    ]);
    let schema = Schema::from_declaration(&declaration).unwrap();
    let infer = |row: &[(&str, Value)]| infer_type("Movie", &records(&[row]), &[], Some(&schema));

    let row = [("right", Text), ("shape", object(&[("circle", Text)])), ("more", object(&[("a", Text)]))];
    let inference = infer(&row).unwrap();
    assert_eq!(inference.schema, schema);
    assert_eq!(inference.missing_columns, ["id", "title", "score", "n", "ratings"]);
    let missing = infer(&[("id", Integer(1))]).unwrap().missing_columns;
    assert_eq!(missing, ["title", "score", "n", "ratings", "shape", "more", "left|right"]);

    let message = infer(&[("shape", object(&[("hexagon", Text)]))]).unwrap_err().to_string();
    let expected = "a.jsonl:1: field shape.hexagon: the schema has no field `hexagon`";
    assert!(message.starts_with(expected) && message.ends_with("the fields are circle, square"), "{message}");
    assert!(infer(&[("more", object(&[("b", Text)]))]).is_err());
}

#[test]
fn a_second_type_is_added_to_the_schema() {
    let both = infer_type("Actor", &records(&[&[("x", Text)]]), &[], Some(&existing())).unwrap().schema;
    assert_eq!(print(&both), format!("Actor[]{{x@0:Text}} {}", print(&existing())));
}
