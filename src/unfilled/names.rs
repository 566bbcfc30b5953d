//! The fields that a program names, and their places in a schema.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;

use super::{FieldsByType, StoredField, fields_of};
use crate::fleet::NamedFields;
#[cfg(feature = "derive")]
use crate::record::private::{Description, Plan};
use crate::schema::{Field, FieldKind, Schema, StructIndex, Type};
use crate::state::MemberPath;

/// The names of the fields that are read of some structs and groups. All fields of any other one are read.
type UsedFields = BTreeMap<StructIndex, BTreeSet<String>>;

/// How a reader in another process matches one of its names with those of a struct, if none is equal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Spelling {
    Exact,
    AnyCase,
    /// In any case, and with any `_`, `-` and spaces.
    Similar,
}

/// All that a program has named. It only grows, and fits any schema.
#[derive(Default)]
pub(crate) struct Names {
    /// Dotted paths from a record, as `require` takes them.
    pub(crate) paths: FieldsByType,
    /// The members of classes, by type.
    pub(crate) members: BTreeMap<String, BTreeSet<MemberPath>>,
    /// Paths that stand for no field within their last one, as those of indexes. They do not tell what else is read.
    pub(crate) indexed: FieldsByType,
    /// Fields under the names that manifests have for them.
    pub(crate) stored: FieldsByType,
    /// Fields by struct, from a reader that does not know through which type it has reached the struct.
    pub(crate) by_struct: BTreeMap<String, BTreeSet<(String, Spelling)>>,
    #[cfg(feature = "derive")]
    pub(crate) records: BTreeMap<std::any::TypeId, Description>,
}

impl Names {
    pub(crate) fn is_empty(&self) -> bool {
        #[cfg(feature = "derive")]
        if !self.records.is_empty() {
            return false;
        }
        [&self.paths, &self.indexed, &self.stored].iter().all(|list| list.0.is_empty())
            && self.by_struct.is_empty()
            && self.members.is_empty()
    }

    /// Returns the named fields of the loaded `types`, including those that the schema lacks.
    pub(super) fn resolve(&self, schema: &Arc<Schema>, types: &[String]) -> NamedFields {
        let mut named =
            NamedFields { fields: self.resolve_by_struct(schema, types), ..NamedFields::default() };
        let indexed = self.indexed_by_type(schema);
        for type_name in types {
            let Some(index) = schema.find_type(type_name) else { continue };
            let root = schema.record_type(index).structure;
            let mut found = Found { schema, names: named.fields.0.remove(type_name).unwrap_or_default() };
            found.names.extend(self.stored.get(type_name).into_iter().flatten().cloned());
            if let Some(paths) = self.paths.get(type_name) {
                for path in paths {
                    let inner = format!("{path}.");
                    let next = paths.range(inner.clone()..).next();
                    let is_whole = !next.is_some_and(|next| next.starts_with(&inner));
                    found.add_path(root, path, step_in_records, is_whole);
                }
            }
            for path in self.members.get(type_name).into_iter().flatten() {
                found.add_member(root, path);
            }
            #[cfg(feature = "derive")]
            for own in self.records.values().filter(|own| own.name == type_name) {
                // A struct that does not fit reads nothing: each of its lookups fails.
                if let Ok(plan) = Plan::new(schema, schema.record_type(index), own) {
                    found.add_used(&Place::of(root), &plan.used, &mut HashSet::new());
                }
            }
            named.is_partial |= found.names.is_empty();
            for path in indexed.get(type_name).into_iter().flatten() {
                found.add_path(root, path, step_in_index, false);
            }
            named.fields.0.insert(type_name.clone(), found.names);
        }
        named
    }

    /// Divides the indexed paths at their references, and gives each part to its type.
    fn indexed_by_type(&self, schema: &Schema) -> FieldsByType {
        let mut parts = FieldsByType::default();
        for (type_name, path) in self.indexed.iter() {
            let legs = schema.legs(type_name, path);
            for (index, leg) in &legs.crossed {
                parts.insert(&schema.record_type(*index).name, &leg.name);
            }
            parts.insert(&legs.type_name, legs.field);
        }
        parts
    }

    /// Gives the fields of each struct to the types that the program may reach it from.
    fn resolve_by_struct(&self, schema: &Schema, types: &[String]) -> FieldsByType {
        let mut named = FieldsByType::default();
        if self.by_struct.is_empty() {
            return named;
        }
        let mut own = BTreeMap::new();
        for (index, definition) in (0..).map(StructIndex).zip(schema.structs()) {
            if let Some(names) = self.by_struct.get(&definition.name).filter(|_| !definition.is_group) {
                own.insert(index, matched(schema, index, names));
            }
        }
        let roots: Vec<_> = schema.types().iter().filter(|root| types.contains(&root.name)).collect();
        let holders =
            types.iter().flat_map(|name| fields_of(schema, name).into_iter().map(move |it| (name, it)));
        let holders: Vec<_> = holders.filter(|(_, field)| field.inner_struct().is_some()).collect();
        // A struct that no named field leads to may be read through any field that holds it.
        let (mut open, mut seen) = (own.keys().copied().collect::<Vec<_>>(), HashSet::new());
        while let Some(index) = open.pop() {
            if !seen.insert(index) || roots.iter().any(|root| root.structure == index) {
                continue;
            }
            let ways =
                || holders.iter().map(|(_, field)| field).filter(|it| it.inner_struct() == Some(index));
            if !ways().any(|way| own.get(&way.owner).is_some_and(|names| names.contains(&way.name))) {
                for way in ways() {
                    own.entry(way.owner).or_default().insert(way.name.clone());
                    open.push(way.owner);
                }
            }
        }
        for root in roots {
            let (mut open, mut seen) = (vec![root.structure], HashSet::new());
            while let Some(index) = open.pop() {
                let Some(names) = own.get(&index).filter(|_| seen.insert(index)) else { continue };
                named.merge(FieldsByType::of_type(&root.name, names.iter().cloned()));
                let ways = holders.iter().map(|(_, field)| field);
                let ways = ways.filter(|way| way.owner == index && names.contains(&way.name));
                open.extend(ways.filter_map(StoredField::inner_struct));
            }
        }
        named
    }
}

/// Returns the fields of a struct that have these dotted names, or lie in a group that has one.
fn matched(schema: &Schema, owner: StructIndex, names: &BTreeSet<(String, Spelling)>) -> BTreeSet<String> {
    let fields = StoredField::of_struct(schema, owner);
    let paths: HashSet<_> = fields.iter().map(|field| &field.path).collect();
    let (mut found, place) = (Found { schema, names: BTreeSet::new() }, Place::of(owner));
    for (name, spelling) in names {
        if paths.contains(name) {
            found.add(&place, name);
            continue;
        }
        // The name of a field, or of the group around it.
        let similar_name = |field: &StoredField<'_>| {
            let path = &field.path;
            let groups = path.match_indices('.').map(|(at, _)| &path[..at]);
            // A point may also be part of the name of a column.
            let groups = groups.filter(|group| step_in_records(schema, owner, group).is_some());
            groups.chain([&path[..]]).find(|stored| spelling.matches(name, stored)).map(str::to_owned)
        };
        let mut similar: Vec<_> =
            fields.iter().filter_map(|field| Some((similar_name(field)?, field.name.clone()))).collect();
        if similar.iter().any(|(stored, _)| stored == name) {
            similar.retain(|(stored, _)| stored == name);
        }
        // Of several similar names, such a reader takes none.
        let is_ambiguous = *spelling == Spelling::Similar && similar.iter().any(|it| it.0 != similar[0].0);
        // A field that another version has shown under its stored name is missing only once.
        let is_stored_name =
            |(other, how): &(String, Spelling)| *how < *spelling && spelling.matches(other, name);
        if is_ambiguous {
            found.add(&place, name);
        } else if !similar.is_empty() || names.iter().any(is_stored_name) {
            found.names.extend(similar.into_iter().map(|(_, field)| field));
        } else if *spelling == Spelling::Exact {
            found.add_path(owner, name, step_in_records, false);
        } else {
            found.add(&place, name);
        }
    }
    found.names
}

/// Finds the field of a struct that a dotted path begins with. Returns its position, and the rest of the path.
type Step = for<'p> fn(&Schema, StructIndex, &'p str) -> Option<(usize, Option<&'p str>)>;

/// Takes only the names that records have, as each decoder does. The longest name wins.
fn step_in_records<'p>(
    schema: &Schema,
    holder: StructIndex,
    path: &'p str,
) -> Option<(usize, Option<&'p str>)> {
    let fields = &schema.structure(holder).fields;
    let mut ends = [path.len()].into_iter().chain(path.rmatch_indices('.').map(|(at, _)| at));
    ends.find_map(|end| {
        Some((fields.iter().position(|field| field.shown_name() == &path[..end])?, path.get(end + 1..)))
    })
}

/// Also takes the names in the schema, such as `unitPrice` for the column `unit_price`, as an index does.
fn step_in_index<'p>(
    schema: &Schema,
    holder: StructIndex,
    path: &'p str,
) -> Option<(usize, Option<&'p str>)> {
    schema.step(holder, path, |_| true).ok()
}

impl Spelling {
    /// Tells whether two names count as the same.
    pub(crate) fn matches(self, one: &str, other: &str) -> bool {
        self.applied(one) == self.applied(other)
    }

    fn applied(self, name: &str) -> String {
        match self {
            Self::Exact => name.to_owned(),
            Self::AnyCase => name.to_lowercase(),
            Self::Similar => name.to_lowercase().replace(['_', '-', ' '], ""),
        }
    }
}

/// A struct, or a group within it.
struct Place {
    owner: StructIndex,
    holder: StructIndex,
    /// The names of the groups, each followed by a point.
    prefix: String,
}

impl Place {
    fn of(owner: StructIndex) -> Self {
        Self { owner, holder: owner, prefix: String::new() }
    }
}

/// The named fields of one type, as [`StoredField::name`] spells them.
struct Found<'s> {
    schema: &'s Schema,
    names: BTreeSet<String>,
}

impl Found<'_> {
    fn add(&mut self, place: &Place, name: &str) {
        self.names.insert(format!("{}.{}{name}", self.schema.structure(place.owner).name, place.prefix));
    }

    /// Adds a field, unless it is a group or has no value. Returns the place of the fields within it.
    fn enter(&mut self, place: &Place, field: &Field) -> Option<Place> {
        let value = match field.kind {
            FieldKind::Slot { .. } => field,
            FieldKind::Group(group) => {
                let Some(value) = self.schema.optional_value(group) else {
                    let prefix = format!("{}{}.", place.prefix, field.shown_name());
                    return Some(Place { owner: place.owner, holder: group, prefix });
                };
                value
            }
        };
        let value_type = value.value_type().filter(|value_type| **value_type != Type::Void)?;
        self.add(place, field.shown_name());
        match value_type.innermost() {
            Type::Struct(inner) => Some(Place::of(*inner)),
            _ => None,
        }
    }

    /// Adds the fields along a path. If it `is_whole`, also all that lies within the last one.
    fn add_path(&mut self, root: StructIndex, path: &str, step: Step, is_whole: bool) {
        let (schema, mut place, mut rest) = (self.schema, Place::of(root), Some(path));
        while let Some(path) = rest {
            let Some((at, tail)) = step(schema, place.holder, path) else {
                return self.add(&place, path);
            };
            let field = &schema.structure(place.holder).fields[at];
            let Some(inner) = self.enter(&place, field) else { return };
            // A path may spell out the `value` of an optional group.
            let is_optional = matches!(field.kind, FieldKind::Group(_)) && inner.prefix.is_empty();
            let is_unknown = |tail: &&str| step(schema, inner.holder, tail).is_none();
            rest = tail
                .filter(|_| is_optional)
                .filter(is_unknown)
                .and_then(|it| it.strip_prefix("value."))
                .or(tail);
            place = inner;
        }
        if is_whole {
            self.add_used(&place, &UsedFields::new(), &mut HashSet::new());
        }
    }

    /// Adds the fields that lead to a member of a class, and all that lies within the last field.
    fn add_member(&mut self, root: StructIndex, path: &MemberPath) {
        let mut place = Place::of(root);
        for (at, names) in path.iter().enumerate() {
            let fields = &self.schema.structure(place.holder).fields;
            let stored = names.iter().find_map(|name| fields.iter().find(|field| field.shown_name() == name));
            let Some(field) = stored else {
                let rest: Vec<_> = path[at..].iter().filter_map(|names| names.first().cloned()).collect();
                return self.add(&place, &rest.join("."));
            };
            let Some(inner) = self.enter(&place, field) else { return };
            place = inner;
        }
        self.add_used(&place, &UsedFields::new(), &mut HashSet::new());
    }

    fn add_used(&mut self, place: &Place, used: &UsedFields, seen: &mut HashSet<StructIndex>) {
        if !seen.insert(place.holder) {
            return;
        }
        let (fields, names) = (&self.schema.structure(place.holder).fields, used.get(&place.holder));
        for field in fields.iter().filter(|field| names.is_none_or(|it| it.contains(field.shown_name()))) {
            if let Some(inner) = self.enter(place, field) {
                self.add_used(&inner, used, seen);
            }
        }
        let is_absent = |name: &&String| fields.iter().all(|field| field.shown_name() != *name);
        names.into_iter().flatten().filter(is_absent).for_each(|name| self.add(place, name));
    }
}
