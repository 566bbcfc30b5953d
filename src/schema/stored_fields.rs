//! The fields of a type, under the names that manifests and reports use.

use std::collections::{BTreeSet, HashMap, HashSet};

use super::{
    DefaultValue, Field, FieldKind, FieldsByType, Logical, Schema, StructDefinition, StructIndex, Type,
};

/// A field that holds a value, in a record or in a struct within it.
#[derive(Clone, Debug)]
pub struct StoredField<'s> {
    /// With its struct and groups: `Item.size.cm`.
    pub name: String,
    /// The same without the struct: `size.cm`.
    pub path: String,
    /// The struct in `name`.
    pub owner: StructIndex,
    /// The field itself; for an optional group, its value.
    pub field: &'s Field,
    /// Whether a record shows that it lacks the field, as a null pointer does. A number is stored as its default.
    pub can_be_null: bool,
    /// Whether it belongs to a member of a union, which another member may replace.
    pub is_variant: bool,
    /// Its logical type.
    pub label: Option<&'s Logical>,
}

impl<'s> StoredField<'s> {
    /// Returns the fields of one struct. The fields of a group take the place of the group.
    #[must_use]
    pub fn of_struct(schema: &'s Schema, owner: StructIndex) -> Vec<Self> {
        let mut found = Vec::new();
        add_fields(schema, (owner, owner), &schema.structure(owner).fields, "", false, &mut found);
        found
    }

    /// Returns the names of the stored fields that a member of the struct `owner` consists of.
    ///
    /// `groups` lead from the struct to the member, each with a dot.
    #[must_use]
    pub fn names_in(schema: &Schema, owner: StructIndex, groups: &str, member: &Field) -> Vec<String> {
        let mut found = Vec::new();
        // The holder only decides on labels.
        add_fields(schema, (owner, owner), std::slice::from_ref(member), groups, false, &mut found);
        found.into_iter().map(|field| field.name).collect()
    }

    /// Tells whether the field cannot be null, and has no default of its own.
    pub(crate) fn reads_as_zero(&self) -> bool {
        !self.can_be_null && matches!(self.field.kind, FieldKind::Slot { default: DefaultValue::Zero, .. })
    }

    /// Returns the struct that the field holds, directly or in lists.
    #[must_use]
    pub fn inner_struct(&self) -> Option<StructIndex> {
        match self.field.value_type().map(Type::innermost) {
            Some(Type::Struct(inner)) => Some(*inner),
            _ => None,
        }
    }
}

/// Tells whether a member is a number, bool or enum that each record has bits for.
#[must_use]
pub fn cannot_be_null(member: &Field) -> bool {
    let has_bits =
        |it: &Type| !matches!(it, Type::Void | Type::Text | Type::Data | Type::Struct(_) | Type::List(_));
    member.discriminant.is_none() && member.value_type().is_some_and(has_bits)
}

/// Tells whether a record that leaves a member out would get a 0, and not another default or null.
#[must_use]
pub fn needs_value(schema: &Schema, member: &Field) -> bool {
    match &member.kind {
        FieldKind::Slot { default, .. } => cannot_be_null(member) && *default == DefaultValue::Zero,
        FieldKind::Group(group) => {
            member.discriminant.is_none()
                && schema.structure(*group).fields.iter().any(|inner| needs_value(schema, inner))
        }
    }
}

/// Tells whether 0 is the default of the numbers in a struct. Cap'n Proto says so for a schema file, whereas a class
/// keeps its defaults to itself. Only the compiler of schema files gives a struct an id of its own.
#[must_use]
pub fn defaults_to_zero(schema: &Schema, structure: StructIndex) -> bool {
    let definition = schema.structure(structure);
    definition.id != super::names::derived_id(&definition.name)
}

/// Returns the fields of a struct or group by their names in files.
#[must_use]
pub fn fields_by_column(definition: &StructDefinition) -> HashMap<&str, &Field> {
    definition.fields.iter().map(|field| (field.shown_name(), field)).collect()
}

/// Returns the fields of a type and of all structs within it; none if the schema lacks the type.
#[must_use]
pub fn fields_of<'s>(schema: &'s Schema, type_name: &str) -> Vec<StoredField<'s>> {
    walk(schema, type_name, |_| true)
}

/// Returns the fields of a type in `stored` that the schema of a writer lacks, without the fields within those.
#[must_use]
pub(crate) fn lacking_fields(stored: &Schema, own: &Schema, type_name: &str) -> BTreeSet<String> {
    let known: HashSet<_> = fields_of(own, type_name).into_iter().map(|field| field.name).collect();
    let reached = walk(stored, type_name, |field| known.contains(&field.name));
    reached.into_iter().map(|field| field.name).filter(|name| !known.contains(name)).collect()
}

/// Returns those fields of a type that are among the `members` of its structs, or in a group among them.
#[must_use]
pub fn fields_among<'s>(schema: &'s Schema, type_name: &str, members: &[&'s Field]) -> Vec<StoredField<'s>> {
    let (mut open, mut chosen) = (members.to_vec(), HashSet::new());
    while let Some(member) = open.pop() {
        if let FieldKind::Group(group) = member.kind {
            open.extend(&schema.structure(group).fields);
        }
        chosen.insert(std::ptr::from_ref(member));
    }
    let mut fields = if chosen.is_empty() { Vec::new() } else { fields_of(schema, type_name) };
    fields.retain(|stored| chosen.contains(&std::ptr::from_ref(stored.field)));
    fields
}

/// Returns each type of a version with the fields that it fills, given its list of `unfilled` ones.
#[must_use]
pub fn filled_fields(schema: &Schema, unfilled: &FieldsByType) -> FieldsByType {
    let names = schema.types().iter().map(|record_type| &record_type.name);
    FieldsByType(names.map(|name| (name.clone(), filled_fields_of(schema, unfilled, name))).collect())
}

/// Runs [`filled_fields`] for one type.
pub(crate) fn filled_fields_of(
    schema: &Schema,
    unfilled: &FieldsByType,
    type_name: &str,
) -> BTreeSet<String> {
    let is_filled = |field: &StoredField<'_>| !unfilled.contains(type_name, &field.name);
    walk(schema, type_name, is_filled).into_iter().filter(is_filled).map(|field| field.name).collect()
}

/// Returns the fields of a type, and those of the structs within each field that `descends` accepts.
fn walk<'s>(
    schema: &'s Schema,
    type_name: &str,
    descends: impl Fn(&StoredField<'s>) -> bool,
) -> Vec<StoredField<'s>> {
    columns_of(schema, type_name, descends).into_iter().map(|(_, field)| field).collect()
}

/// Runs [`walk`], and returns each field with a column that leads to it, as options name it: `offers[].price`.
pub(crate) fn columns_of<'s>(
    schema: &'s Schema,
    type_name: &str,
    descends: impl Fn(&StoredField<'s>) -> bool,
) -> Vec<(String, StoredField<'s>)> {
    let root = schema.find_type(type_name).map(|index| (schema.record_type(index).structure, String::new()));
    let (mut open, mut seen, mut found) = (Vec::from_iter(root), HashSet::new(), Vec::new());
    while let Some((index, prefix)) = open.pop() {
        if !seen.insert(index) {
            continue;
        }
        for field in StoredField::of_struct(schema, index) {
            let column = format!("{prefix}{}", field.path);
            if let Some(inner) = field.inner_struct().filter(|_| descends(&field)) {
                let levels = std::iter::successors(field.field.value_type(), |level| match level {
                    Type::List(element) => Some(element.as_ref()),
                    _ => None,
                });
                let elements = "[]".repeat(levels.skip(1).count());
                open.push((inner, format!("{column}{elements}.")));
            }
            found.push((column, field));
        }
    }
    found
}

/// Adds `fields` of `holder`, which is the struct `owner` or a group within it.
fn add_fields<'s>(
    schema: &'s Schema,
    (owner, holder): (StructIndex, StructIndex),
    fields: &'s [Field],
    prefix: &str,
    is_in_union: bool,
    found: &mut Vec<StoredField<'s>>,
) {
    for field in fields {
        let path = format!("{prefix}{}", field.shown_name());
        let is_in_union = is_in_union || field.discriminant.is_some();
        let label = schema.logical(schema.structure(holder), field);
        let (field, can_be_null) = match &field.kind {
            FieldKind::Group(group) => match schema.optional_value(*group) {
                Some(value) => (value, true),
                None => {
                    let inner = &schema.structure(*group).fields;
                    add_fields(schema, (owner, *group), inner, &format!("{path}."), is_in_union, found);
                    continue;
                }
            },
            FieldKind::Slot { value_type: Type::Void, .. } => continue,
            FieldKind::Slot { .. } => (field, is_in_union || !cannot_be_null(field)),
        };
        let name = format!("{}.{path}", schema.structure(owner).name);
        found.push(StoredField { name, path, owner, field, can_be_null, is_variant: is_in_union, label });
    }
}
