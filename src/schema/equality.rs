//! Equality of schemas.

use super::declaration::{MemberDeclaration, SchemaDeclaration};
use super::model::Schema;

impl PartialEq for Schema {
    /// Compares what the schemas declare. Node ids and the order of declarations do not count.
    fn eq(&self, other: &Self) -> bool {
        self.is_copy_of(other) || self.labels == other.labels && normalized(self) == normalized(other)
    }
}

impl Eq for Schema {}

impl Schema {
    /// Tells whether the schemas also have the same ids and order, which is the usual case and needs no allocation.
    pub(super) fn is_copy_of(&self, other: &Self) -> bool {
        self.types == other.types
            && self.structs == other.structs
            && self.enums == other.enums
            && self.labels == other.labels
    }
}

/// Returns the declaration without ids and with all members in the order of their ordinals.
fn normalized(schema: &Schema) -> SchemaDeclaration {
    let mut declaration = schema.to_declaration();
    for structure in &mut declaration.structs {
        structure.id = None;
        sort_by_ordinal(&mut structure.members);
    }
    declaration.enums.iter_mut().for_each(|enumeration| enumeration.id = None);
    declaration
}

fn sort_by_ordinal(members: &mut [MemberDeclaration]) {
    for member in members.iter_mut() {
        if let MemberDeclaration::Group { members, .. } | MemberDeclaration::Union { members } = member {
            sort_by_ordinal(members);
        }
    }
    members.sort_by_key(MemberDeclaration::first_ordinal);
}

#[cfg(test)]
mod tests {
    use crate::schema::testing::{field, group, named, reference, union, with_default};
    use crate::schema::{DeclaredType as T, DefaultValue, Schema, SchemaDeclaration};

    fn films() -> SchemaDeclaration {
        let mut declaration = SchemaDeclaration::default();
        let year = with_default("year", 4, T::Int16, DefaultValue::Bits(1970));
        let release = vec![field("country", 2, T::Text), union(vec![field("unknown", 3, T::Void), year])];
        let members = vec![
            field("id", 0, T::UInt32),
            named("title", 1, T::Text, "movie_title"),
            group("release", release),
            reference("cast", 5, T::List(Box::new(T::UInt32)), "Actor"),
            field("genre", 6, T::Enum("Movie.Genre".into())),
        ];
        declaration.add_type("Movie", &["id", "release.country"], members);
        declaration.add_enum("Movie.Genre", &["comedy", "drama"]);
        let actor = vec![field("id", 0, T::UInt32), field("name", 1, T::Text)];
        declaration.add_type("Actor", &["id"], actor);
        declaration
    }

    fn schema(declaration: &SchemaDeclaration) -> Schema {
        Schema::from_declaration(declaration).unwrap()
    }

    #[test]
    fn order_ids_and_unused_enums_do_not_count() {
        let original = schema(&films());
        let mut other = films();
        other.types.reverse();
        other.structs.reverse();
        for structure in &mut other.structs {
            structure.members.reverse();
            structure.id = Some(u64::from(structure.name.as_bytes()[0]) | 1 << 63);
        }
        other.add_enum("Unused", &["x"]);
        let other = schema(&other);
        assert_eq!(other, original);
        assert_ne!(other.stored_bytes(), original.stored_bytes(), "stored bytes keep ids and code order");
    }

    #[test]
    fn everything_else_counts() {
        type Edit = fn(&mut SchemaDeclaration);
        let edits: [Edit; 8] = [
            |films| films.types[0].key.reverse(),
            |films| films.types[0].key.clear(),
            |films| films.structs[0].members[0] = field("id", 0, T::UInt64),
            |films| films.structs[0].members[0] = named("id", 0, T::UInt32, "ID"),
            |films| films.structs[0].members[0] = with_default("id", 0, T::UInt32, DefaultValue::Bits(1)),
            |films| films.structs[0].members[3] = field("cast", 5, T::List(Box::new(T::UInt32))),
            |films| films.structs[0].members.push(field("more", 7, T::Void)),
            |films| films.enums[0].enumerants.reverse(),
        ];
        for (index, edit) in edits.into_iter().enumerate() {
            let mut edited = films();
            edit(&mut edited);
            assert_ne!(schema(&edited), schema(&films()), "edit {index}");
        }
    }
}
