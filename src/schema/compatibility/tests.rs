use super::Compatibility;
use crate::schema::testing::random::RandomDeclarations;
use crate::schema::testing::{
    collection, field, group, movie, named, optional, reference, union, with_default,
};
use crate::schema::{
    Collection, CollectionDeclaration, DeclaredType as T, DefaultValue, FieldKind, MemberDeclaration, Schema,
    SchemaDeclaration,
};

/// The schema of a dataset, which each test changes.
fn stored() -> SchemaDeclaration {
    let mut declaration = SchemaDeclaration::default();
    declaration.add_enum("Genre", &["drama", "comedy"]);
    declaration.add_struct("Rating", vec![field("stars", 0, T::UInt8)]);
    let members = vec![
        field("id", 0, T::UInt64),
        named("title", 1, T::Text, "movie_title"),
        with_default("year", 2, T::Int32, DefaultValue::Bits(1970)),
        union(vec![field("seen", 3, T::Void), field("rating", 4, T::Struct("Rating".into()))]),
        group("place", vec![field("city", 5, T::Text)]),
        reference("lead", 6, T::UInt64, "Actor"),
        field("genre", 7, T::Enum("Genre".into())),
    ];
    declaration.add_type("Movie", &["id"], members);
    declaration
}

fn compare(change: impl FnOnce(&mut SchemaDeclaration)) -> Compatibility {
    let mut new = stored();
    change(&mut new);
    let [stored, new] = [stored(), new].map(|declaration| Schema::from_declaration(&declaration).unwrap());
    stored.compatibility(&new)
}

fn movie_of(declaration: &mut SchemaDeclaration) -> &mut Vec<MemberDeclaration> {
    &mut declaration.structs.iter_mut().find(|structure| structure.name == "Movie").unwrap().members
}

fn extended(change: impl FnOnce(&mut SchemaDeclaration)) -> Schema {
    match compare(change) {
        Compatibility::Extends(merged) => merged,
        other => panic!("{other:?}"),
    }
}

/// Checks that a change is a break, and for this reason only.
#[track_caller]
fn broken(reason: &str, change: impl FnOnce(&mut SchemaDeclaration)) {
    assert_eq!(compare(change), Compatibility::Break(vec![reason.into()]));
}

#[test]
fn ids_and_the_order_of_declarations_do_not_count() {
    let same = compare(|new| {
        new.structs.reverse();
        movie_of(new).reverse();
        for structure in &mut new.structs {
            structure.id = Some(structure.name.len() as u64 | 1 << 63);
        }
    });
    assert_eq!(same, Compatibility::Same);
}

#[test]
fn new_fields_types_enumerants_and_union_members_extend() {
    extended(|new| movie_of(new).insert(0, field("runtime", 8, T::Float64)));
    extended(|new| new.add_type("Actor", &["id"], vec![field("id", 0, T::UInt64)]));
    extended(|new| new.enums[0].enumerants.push("horror".into()));
    let merged = extended(|new| {
        let MemberDeclaration::Union { members } = &mut movie_of(new)[3] else { unreachable!() };
        members.push(field("skipped", 8, T::Text));
    });
    let movie = merged.structs().iter().find(|definition| definition.name == "Movie").unwrap();
    let skipped = movie.fields.iter().find(|field| field.name == "skipped").unwrap();
    assert_eq!(skipped.discriminant, Some(2));
}

#[test]
fn the_writer_may_have_fewer_fields_types_and_enumerants_semantics_9() {
    let fewer = compare(|new| {
        movie_of(new).pop();
        new.enums.clear();
    });
    assert_eq!(fewer, Compatibility::Same);
    let other_type = extended(|new| {
        *new = SchemaDeclaration::default();
        new.add_type("Actor", &["id"], vec![field("id", 0, T::UInt64)]);
    });
    assert_eq!(other_type.types().len(), 2, "the types of both");
}

#[test]
fn the_union_has_the_fields_of_both() {
    let merged = extended(|new| {
        movie_of(new).truncate(6);
        new.structs[0].members.push(field("votes", 1, T::UInt32));
        new.enums.clear();
    });
    let field_count =
        |name: &str| merged.structs().iter().find(|definition| definition.name == name).unwrap().fields.len();
    assert_eq!((field_count("Movie"), field_count("Rating")), (8, 2));
}

#[test]
fn references_may_be_added_but_not_changed() {
    let without = compare(|new| {
        movie_of(new)[5] = field("lead", 6, T::UInt64);
    });
    assert_eq!(without, Compatibility::Same);
    let merged = extended(|new| {
        movie_of(new)[5] = field("lead", 6, T::UInt64);
        movie_of(new)[0] = reference("id", 0, T::UInt64, "Imdb");
    });
    let references: Vec<_> =
        merged.structs()[0].fields.iter().filter_map(|field| field.references.as_deref()).collect();
    assert_eq!(references, ["Imdb", "Actor"]);
    broken("field `Movie.lead`: reference changed from Actor to Person", |new| {
        movie_of(new)[5] = reference("lead", 6, T::UInt64, "Person");
    });
}

/// Stored elements are not sorted again.
#[test]
fn making_a_list_a_set_or_a_map_of_another_key_is_a_break() {
    let schema = |kept: Option<CollectionDeclaration>| {
        let mut declaration = SchemaDeclaration::default();
        declaration.add_struct("Name", vec![field("language", 0, T::Text), field("text", 1, T::Text)]);
        let names = || T::List(Box::new(T::Struct("Name".into())));
        let names =
            kept.map_or_else(|| field("names", 0, names()), |kind| collection("names", 0, names(), kind));
        declaration.add_type("Movie", &[], vec![names]);
        Schema::from_declaration(&declaration).unwrap()
    };
    let map = |key: &str| Some(CollectionDeclaration::Map { key: key.into() });
    let broken = |old: &Schema, new: &Schema, from: &str, to: &str| {
        let reason = format!("field `Movie.names`: collection changed from {from} to {to}");
        assert_eq!(old.compatibility(new), Compatibility::Break(vec![reason]));
    };
    let (list, by_language, by_text) = (schema(None), schema(map("language")), schema(map("text")));
    broken(&list, &by_language, "a plain list", "$map(\"language\")");
    broken(&by_language, &list, "$map(\"language\")", "a plain list");
    broken(&by_language, &by_text, "$map(\"language\")", "$map(\"text\")");
    assert_eq!(by_language.compatibility(&by_language), Compatibility::Same);
    assert_ne!(list, by_language);
    let with_set = extended(|new| {
        let tags = collection("tags", 8, T::List(Box::new(T::Text)), CollectionDeclaration::Set);
        movie_of(new).push(tags);
    });
    let tags = with_set.structs()[0].fields.iter().find(|field| field.name == "tags").unwrap();
    assert_eq!(tags.collection, Some(Collection::Set), "a new field may be a set");
}

#[test]
fn everything_else_is_a_break_with_its_reason() {
    broken("field `Movie.year`: type changed from Int32 to Int64", |new| {
        movie_of(new)[2] = field("year", 2, T::Int64);
    });
    broken("field `Movie.year`: default changed from 1970 to none", |new| {
        movie_of(new)[2] = field("year", 2, T::Int32);
    });
    broken("type `Movie`: key changed from id to id, place.city", |new| {
        new.types[0].key.push("place.city".into());
    });
    broken("type `Movie`: key changed from id to none", |new| new.types[0].key.clear());
    broken("enumerant `Genre.drama`: name changed from drama to horror", |new| {
        new.enums[0].enumerants[0] = "horror".into();
    });
    broken("field `Movie.genre`: type changed from Genre to Mood", |new| {
        new.add_enum("Mood", &["drama", "comedy"]);
        movie_of(new)[6] = field("genre", 7, T::Enum("Mood".into()));
    });
    broken("`Genre`: kind changed from enum to struct", |new| {
        new.enums.clear();
        movie_of(new).pop();
        new.add_struct("Genre", vec![field("name", 0, T::Text)]);
        new.add_type("Shelf", &[], vec![field("genre", 0, T::Struct("Genre".into()))]);
    });
}

#[test]
fn a_rename_is_a_break() {
    broken("field `Movie.year`: name changed from year to born", |new| {
        movie_of(new)[2] = with_default("born", 2, T::Int32, DefaultValue::Bits(1970));
    });
    broken("field `Movie.title`: name in files changed from movie_title to title", |new| {
        movie_of(new)[1] = field("title", 1, T::Text);
    });
    let renamed_struct = compare(|new| {
        new.structs[0].name = "Score".into();
        movie_of(new)[3] =
            union(vec![field("seen", 3, T::Void), field("rating", 4, T::Struct("Score".into()))]);
    });
    assert!(matches!(renamed_struct, Compatibility::Break(_)));
}

#[test]
fn columns_that_change_places_are_a_break() {
    let columns = |first: &str, second: &str| {
        movie(&[], vec![field(first, 0, T::Text), field(second, 1, T::Text)]).unwrap()
    };
    let swapped = columns("city", "country").compatibility(&columns("country", "city"));
    assert!(matches!(swapped, Compatibility::Break(_)));
}

#[test]
fn a_field_that_moves_into_a_union_is_a_break() {
    let year = with_default("year", 2, T::Int32, DefaultValue::Bits(1970));
    let moved = compare(|new| {
        let members = movie_of(new);
        members.remove(2);
        let MemberDeclaration::Union { members } = &mut members[2] else { unreachable!() };
        members.push(year);
    });
    let Compatibility::Break(reasons) = moved else { panic!("{moved:?}") };
    assert!(reasons.iter().all(|reason| reason.contains("place in unions changed")), "{reasons:?}");
    assert_eq!(reasons[0], "field `Movie.year`: place in unions changed from none to member 0 (`year`)");
}

#[test]
fn an_optional_column_that_becomes_plain_is_a_break() {
    let optional = movie(&[], vec![optional("x", 0, T::Float64)]).unwrap();
    let plain = movie(&[], vec![field("x", 0, T::Float64)]).unwrap();
    assert!(matches!(optional.compatibility(&plain), Compatibility::Break(_)));
    assert!(matches!(plain.compatibility(&optional), Compatibility::Break(_)));
}

#[test]
fn schemas_that_cannot_be_combined_are_a_break() {
    let result = compare(|new| {
        *new = SchemaDeclaration::default();
        let members = vec![field("x", 0, T::Void), field("y", 1, T::Struct("MovieRows".into()))];
        new.add_type("Keep", &[], members);
        new.add_struct("MovieRows", vec![field("x", 0, T::Void)]);
    });
    let Compatibility::Break(reasons) = result else { panic!("{result:?}") };
    assert!(reasons[0].contains("cannot be combined: `MovieRows` cannot name a struct"), "{reasons:?}");
}

#[test]
fn new_fields_do_not_move_existing_ones() {
    let mut random = RandomDeclarations::new(7);
    let (whole, _) = random.types(150);
    let mut cuts = 0;
    for declared in &whole.structs {
        let mut alone = SchemaDeclaration::default();
        alone.enums.clone_from(&whole.enums);
        alone.add_type(&declared.name, &[], declared.members.clone());
        let new = Schema::from_declaration(&alone).unwrap();
        let last = random
            .below(new.structs().iter().map(|definition| definition.fields.len()).sum::<usize>() as u64)
            as u16;
        cut(&mut alone.structs[0].members, last);
        let Ok(old) = Schema::from_declaration(&alone) else { continue };
        cuts += 1;
        assert_eq!(new.compatibility(&old), Compatibility::Same);
        match old.compatibility(&new) {
            Compatibility::Extends(merged) => assert_eq!(merged, new),
            Compatibility::Same => assert_eq!(old, new),
            Compatibility::Break(reasons) => panic!("{reasons:?}"),
        }
        assert_nothing_moved(&old, &new);
    }
    assert!(cuts > 50, "{cuts} of the schemas could be cut");
}

/// Removes all fields from ordinal `last` on, and the groups and unions that are empty then.
fn cut(members: &mut Vec<MemberDeclaration>, last: u16) {
    members.retain_mut(|member| match member {
        MemberDeclaration::Field { ordinal, .. } => *ordinal < last,
        MemberDeclaration::Group { members, .. } | MemberDeclaration::Union { members } => {
            cut(members, last);
            !members.is_empty()
        }
    });
}

fn assert_nothing_moved(old: &Schema, new: &Schema) {
    for old in old.structs() {
        let new = new.structs().iter().find(|new| new.name == old.name).unwrap();
        assert!(old.data_words <= new.data_words && old.pointer_words <= new.pointer_words);
        assert!(old.discriminant_offset.is_none() || old.discriminant_offset == new.discriminant_offset);
        for old in &old.fields {
            let new = new.fields.iter().find(|new| new.name == old.name).unwrap();
            assert_eq!(old.discriminant, new.discriminant);
            if let (FieldKind::Slot { offset: old, .. }, FieldKind::Slot { offset: new, .. }) =
                (&old.kind, &new.kind)
            {
                assert_eq!(old, new);
            }
        }
    }
}
