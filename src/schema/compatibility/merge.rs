//! Merges two compatible schemas.

use std::collections::HashMap;

use crate::schema::declaration::{MemberDeclaration, SchemaDeclaration};
use crate::schema::error::SchemaError;
use crate::schema::model::Schema;

/// Returns a schema with the types, fields and enumerants of both schemas, and with the ids of `stored`.
pub(super) fn merge(stored: &Schema, new: &Schema) -> Result<Schema, SchemaError> {
    let labels = stored.labels.clone().joined(&new.labels);
    let (mut merged, new) = (stored.to_declaration(), new.to_declaration());
    let SchemaDeclaration { types, structs, enums } = new;
    for declared in types {
        if merged.types.iter().all(|known| known.name != declared.name) {
            merged.types.push(declared);
        }
    }
    let indexes: HashMap<_, _> = merged.structs.iter().map(|known| known.name.clone()).zip(0..).collect();
    for declared in structs {
        match indexes.get(&declared.name) {
            Some(index) => merge_members(&mut merged.structs[*index].members, declared.members),
            None => merged.structs.push(declared),
        }
    }
    let indexes: HashMap<_, _> = merged.enums.iter().map(|known| known.name.clone()).zip(0..).collect();
    for declared in enums {
        match indexes.get(&declared.name) {
            Some(index) if declared.enumerants.len() > merged.enums[*index].enumerants.len() => {
                merged.enums[*index].enumerants = declared.enumerants;
            }
            Some(_) => {}
            None => merged.enums.push(declared),
        }
    }
    Ok(Schema::from_declaration(&merged)?.with_labels(&labels))
}

/// Keeps the members of the struct with more fields, which has all fields of the other one because ordinals have no gaps. References of
/// both are kept.
fn merge_members(stored: &mut Vec<MemberDeclaration>, mut new: Vec<MemberDeclaration>) {
    let (mut counts, mut references) = ([0, 0], HashMap::new());
    for (members, count) in [&mut *stored, &mut new].into_iter().zip(&mut counts) {
        for_each_field(members, &mut |ordinal, reference| {
            *count += 1;
            references.extend(reference.clone().map(|reference| (ordinal, reference)));
        });
    }
    if counts[1] > counts[0] {
        *stored = new;
    }
    for_each_field(stored, &mut |ordinal, reference| *reference = references.get(&ordinal).cloned());
}

/// Calls `visit` with the ordinal and the reference of each field.
fn for_each_field(members: &mut [MemberDeclaration], visit: &mut impl FnMut(u16, &mut Option<String>)) {
    for member in members {
        match member {
            MemberDeclaration::Field { ordinal, references, .. } => visit(*ordinal, references),
            MemberDeclaration::Group { members, .. } | MemberDeclaration::Union { members } => {
                for_each_field(members, visit);
            }
        }
    }
}
