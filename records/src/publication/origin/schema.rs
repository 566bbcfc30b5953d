//! Extends the schema of a dataset by that of another one. Fields are matched by their names in files.

use std::collections::HashSet;

use hollowcast::internal::prelude::*;
use hollowcast::internal::unfilled::FieldsByType;
use hollowcast::schema::MemberDeclaration::{self as Member, Field, Group, Union};
use hollowcast::schema::{
    Compatibility, DeclaredType, EnumDeclaration, Schema, SchemaDeclaration, StructDeclaration, Type,
};

use super::columns::{Matches, Pair, root, within};

/// Is added to the ordinals of new fields until their struct is numbered, so that they come last, in their own order.
const NEW: u16 = 1 << 15;

/// Returns `stored` with the types and fields of `source` that are not `omitted`, or the reasons for a break.
pub(super) fn extended(
    stored: &Schema,
    source: &Schema,
    omitted: &FieldsByType,
) -> Result<Schema, Vec<String>> {
    let given = source.to_declaration();
    let mut extension =
        Extension { given: &given, own: stored.to_declaration(), open: Vec::new(), breaks: Vec::new() };
    for (record_type, declared) in source.types().iter().zip(&given.types) {
        let name = &record_type.name;
        let own = root(stored, name).map(|structure| stored.structure(structure).name.clone());
        let key = |schema: &Schema| schema.find_type(name).map(|index| schema.key_names(index).join(", "));
        match (key(stored), key(source)) {
            (None, _) => extension.own.types.push(declared.clone()),
            (Some(from), Some(to)) if from != to => {
                extension.breaks.push(format!("type `{name}`: key changed from ({from}) to ({to})"));
            }
            _ => {}
        }
        let omitted = omitted.get(name).into_iter().flatten().map(String::as_str).collect();
        extension.open.push((&declared.name, own.unwrap_or_else(|| declared.name.clone()), omitted));
    }
    let mut seen = HashSet::new();
    while let Some(pair) = extension.open.pop() {
        if seen.insert(pair.clone()) {
            extension.structure(pair.0, &pair.1, &pair.2);
        }
    }
    if !extension.breaks.is_empty() {
        return Err(extension.breaks);
    }
    let uncombined = |error| vec![format!("the schemas cannot be combined: {error}")];
    let schema = with_labels(
        Schema::from_declaration(&extension.own).map_err(uncombined)?,
        (stored, source),
        omitted,
    )?;
    match stored.compatibility(&schema) {
        Compatibility::Same => Ok(stored.clone()),
        Compatibility::Extends(both) => Ok(both),
        Compatibility::Break(reasons) => Err(reasons),
    }
}

/// Gives the fields of `plain` the logical types that they have in `source`, unless `stored` has others.
fn with_labels(
    plain: Schema,
    (stored, source): (&Schema, &Schema),
    omitted: &FieldsByType,
) -> Result<Schema, Vec<String>> {
    let (mut schema, mut breaks) = (plain.clone(), Vec::new());
    for record_type in source.types() {
        let (name, omitted) =
            (&record_type.name, omitted.get(&record_type.name).cloned().unwrap_or_default());
        for Pair { given, own } in Matches::of(source, stored, name, &omitted).pairs {
            if let Some((from, to)) =
                own.label.zip(given.label).filter(|(from, to)| from.joined(to).is_none())
            {
                breaks.push(format!("field `{}`: logical type changed from {from} to {to}", own.name));
            }
        }
        for Pair { given, own } in Matches::of(source, &plain, name, &omitted).pairs {
            if let Some(Err(error)) =
                given.label.map(|it| schema.set_logical(own.owner, &own.path, it.clone()))
            {
                breaks.push(error.to_string());
            }
        }
    }
    if breaks.is_empty() { Ok(schema) } else { Err(breaks) }
}

struct Extension<'g> {
    given: &'g SchemaDeclaration,
    own: SchemaDeclaration,
    /// Structs to extend: the name in the source, that in the dataset, and the omitted paths within it.
    open: Vec<(&'g str, String, Vec<&'g str>)>,
    breaks: Vec<String>,
}

impl<'g> Extension<'g> {
    fn structure(&mut self, given: &str, name: &str, omitted: &[&'g str]) {
        let given = self.given.structs.iter().find(|it| it.name == given).expect("a schema has its structs");
        let at = self.own.structs.iter().position(|known| known.name == name).unwrap_or_else(|| {
            self.own.structs.push(StructDeclaration { members: Vec::new(), ..given.clone() });
            self.own.structs.len() - 1
        });
        let mut members = std::mem::take(&mut self.own.structs[at].members);
        self.members(&given.members, &mut members, name, omitted);
        let mut ordinals = ordinals(&mut members);
        ordinals.sort_by_key(|ordinal| **ordinal);
        ordinals.into_iter().zip(0..).for_each(|(ordinal, number)| *ordinal = number);
        self.own.structs[at].members = members;
    }

    fn members(&mut self, given: &'g [Member], own: &mut Vec<Member>, place: &str, omitted: &[&'g str]) {
        for (member, is_in_union) in flat(given).filter(|(member, _)| !omitted.contains(&shown(member))) {
            let name = shown(member);
            if find(own, name).is_none() {
                add(own, member, is_in_union);
            }
            let (stored, was_in_union) = find(own, name).expect("the member was added");
            let place = format!("{place}.{name}");
            if was_in_union == is_in_union {
                self.member(member, stored, &place, &within(omitted, name));
            } else {
                self.breaks.push(format!("field `{place}`: it is in a union on one side only"));
            }
        }
    }

    fn member(&mut self, given: &'g Member, own: &mut Member, place: &str, omitted: &[&'g str]) {
        let (is_optional, was_optional) = (optional_value(given).is_some(), optional_value(own).is_some());
        let own = if was_optional { value_of(own) } else { own };
        let problem = match (optional_value(given).unwrap_or(given), own) {
            (Group { members: given, .. }, Group { members, .. }) => {
                return self.members(given, members, place, omitted);
            }
            (
                Field { value_type: to, default, collection, references, .. },
                Field {
                    value_type: from,
                    default: own_default,
                    collection: own_collection,
                    references: own,
                    ..
                },
            ) => {
                let holds_null =
                    was_optional || matches!(from, Type::Text | Type::Data | Type::List(_) | Type::Struct(_));
                if !self.value(to, from, omitted) {
                    format!("type changed from {from} to {to}")
                } else if is_optional && !holds_null {
                    "changed from required to optional".to_owned()
                } else if default != own_default {
                    "its default changed".to_owned()
                } else if collection != own_collection {
                    let [from, to] = [&*own_collection, collection]
                        .map(|it| it.as_ref().map_or_else(|| "a plain list".to_owned(), ToString::to_string));
                    format!("collection changed from {from} to {to}")
                } else if let (Some(from), Some(to)) = (&*own, references)
                    && from != to
                {
                    format!("reference changed from {from} to {to}")
                } else {
                    *own = own.take().or_else(|| references.clone());
                    return;
                }
            }
            _ => "it is a group on one side only".to_owned(),
        };
        self.breaks.push(format!("field `{place}`: {problem}"));
    }

    /// Tells whether two types are the same but for the names of their structs and enums, which are then extended.
    fn value(&mut self, given: &'g DeclaredType, own: &DeclaredType, omitted: &[&'g str]) -> bool {
        match (given, own) {
            (Type::List(given), Type::List(own)) => return self.value(given, own, omitted),
            (Type::Struct(given), Type::Struct(own)) => {
                self.open.push((given, own.clone(), omitted.to_vec()));
            }
            (Type::Enum(given), Type::Enum(own)) => self.enumeration(given, own),
            _ => return given == own,
        }
        true
    }

    fn enumeration(&mut self, given: &str, name: &str) {
        let given: &EnumDeclaration =
            self.given.enums.iter().find(|it| it.name == given).expect("a schema has its enums");
        let Some(own) = self.own.enums.iter_mut().find(|known| known.name == name) else {
            return self.own.enums.push(given.clone());
        };
        let new: Vec<_> =
            given.enumerants.iter().filter(|it| !own.enumerants.contains(it)).cloned().collect();
        own.enumerants.extend(new);
    }
}

/// Adds a member of the source under a free name. A group is still empty, unless it is optional.
fn add(own: &mut Vec<Member>, given: &Member, is_in_union: bool) {
    let mut member = given.clone();
    if let (None, Group { members, .. }) = (optional_value(given), &mut member) {
        members.clear();
    }
    for ordinal in ordinals(std::slice::from_mut(&mut member)) {
        *ordinal = ordinal.saturating_add(NEW);
    }
    if let Field { name, original_name, .. } | Group { name, original_name, .. } = &mut member {
        let (wanted, mut number) = (name.clone(), 1);
        while flat(own).any(|(known, _)| identifier(known) == name || shown(known) == name) {
            number += 1;
            *name = format!("{wanted}{number}");
            *original_name = Some(shown(given).to_owned());
        }
    }
    match own.iter_mut().find(|known| is_in_union && matches!(known, Union { .. })) {
        Some(Union { members }) => members.push(member),
        _ if is_in_union => own.push(Union { members: vec![member] }),
        _ => own.push(member),
    }
}

/// Returns the fields and groups, each with whether it is in the union.
fn flat(members: &[Member]) -> impl Iterator<Item = (&Member, bool)> {
    members.iter().flat_map(|member| {
        let (members, is_in_union) = match member {
            Union { members } => (&members[..], true),
            _ => (std::slice::from_ref(member), false),
        };
        members.iter().map(move |member| (member, is_in_union))
    })
}

fn find<'m>(members: &'m mut [Member], name: &str) -> Option<(&'m mut Member, bool)> {
    members.iter_mut().find_map(|member| match member {
        Union { members } => find(members, name).map(|(member, _)| (member, true)),
        _ => (shown(member) == name).then_some((member, false)),
    })
}

fn identifier(member: &Member) -> &str {
    match member {
        Field { name, .. } | Group { name, .. } => name,
        Union { .. } => "",
    }
}

fn shown(member: &Member) -> &str {
    match member {
        Field { original_name: Some(name), .. } | Group { original_name: Some(name), .. } => name,
        _ => identifier(member),
    }
}

/// Returns the value of an optional group.
fn optional_value(member: &Member) -> Option<&Member> {
    let Group { members, .. } = member else { return None };
    let [Union { members }] = &members[..] else { return None };
    let [none @ Field { value_type: Type::Void, .. }, value @ Field { .. }] = &members[..] else {
        return None;
    };
    (identifier(none) == "none" && identifier(value) == "value").then_some(value)
}

/// As [`optional_value`], for a member that is known to have one.
fn value_of(member: &mut Member) -> &mut Member {
    let Group { members, .. } = member else { unreachable!("the member is an optional group") };
    let [Union { members }] = &mut members[..] else { unreachable!("an optional group is a union") };
    &mut members[1]
}

fn ordinals(members: &mut [Member]) -> Vec<&mut u16> {
    let all = members.iter_mut().flat_map(|member| match member {
        Field { ordinal, .. } => vec![ordinal],
        Group { members, .. } | Union { members } => ordinals(members),
    });
    all.collect()
}
