//! Support for tests: short declarations, random ones, and the compiler.

pub(super) mod compiler;
pub(super) mod random;

use super::{
    CollectionDeclaration, DeclaredType, DefaultValue, MemberDeclaration, Schema, SchemaDeclaration,
    SchemaError,
};
use crate::schema::declaration::MemberInternals;

/// `name @ordinal :value_type`
pub(crate) fn field(name: &str, ordinal: u16, value_type: DeclaredType) -> MemberDeclaration {
    MemberDeclaration::field(name, ordinal, value_type)
}

/// `name @ordinal :value_type = default`
pub(crate) fn with_default(
    name: &str,
    ordinal: u16,
    value_type: DeclaredType,
    value: DefaultValue,
) -> MemberDeclaration {
    let mut member = field(name, ordinal, value_type);
    if let MemberDeclaration::Field { default, .. } = &mut member {
        *default = value;
    }
    member
}

/// `name @ordinal :value_type $name("original")`
pub(crate) fn named(name: &str, ordinal: u16, value_type: DeclaredType, original: &str) -> MemberDeclaration {
    let mut member = field(name, ordinal, value_type);
    member.set_original_name(original);
    member
}

/// `name @ordinal :value_type $references("target")`
pub(crate) fn reference(
    name: &str,
    ordinal: u16,
    value_type: DeclaredType,
    target: &str,
) -> MemberDeclaration {
    let mut member = field(name, ordinal, value_type);
    if let MemberDeclaration::Field { references, .. } = &mut member {
        *references = Some(target.into());
    }
    member
}

/// `name @ordinal :List(element) $set` or `… $map("key")`
pub(crate) fn collection(
    name: &str,
    ordinal: u16,
    value_type: DeclaredType,
    kind: CollectionDeclaration,
) -> MemberDeclaration {
    let mut member = field(name, ordinal, value_type);
    if let MemberDeclaration::Field { collection, .. } = &mut member {
        *collection = Some(kind);
    }
    member
}

/// `name :group { members }`
pub(crate) fn group(name: &str, members: Vec<MemberDeclaration>) -> MemberDeclaration {
    MemberDeclaration::group(name, members)
}

/// `union { members }`
pub(crate) fn union(members: Vec<MemberDeclaration>) -> MemberDeclaration {
    MemberDeclaration::Union { members }
}

/// `name :group { union { none @ordinal :Void; value @ordinal+1 :value_type; } }`
pub(crate) fn optional(name: &str, ordinal: u16, value_type: DeclaredType) -> MemberDeclaration {
    MemberDeclaration::optional(name, ordinal, value_type)
}

/// A schema with the record type `Movie`.
pub(crate) fn movie(key: &[&str], members: Vec<MemberDeclaration>) -> Result<Schema, SchemaError> {
    let mut declaration = SchemaDeclaration::default();
    declaration.add_type("Movie", key, members);
    Schema::from_declaration(&declaration)
}
