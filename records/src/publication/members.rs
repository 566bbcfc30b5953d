//! Compares the columns and members of files with the fields of their type.

use std::collections::{BTreeSet, HashMap};

use hollowcast::internal::unfilled::StoredField;
use hollowcast::schema::infer::{ObjectShape, Shape};
use hollowcast::schema::{DefaultValue, Field, FieldKind, Logical, Schema, StructIndex, Type};

/// The fields that no record of some files has, and the members that have no field.
#[derive(Debug, Default)]
pub(super) struct Differences {
    pub(super) missing: Vec<Missing>,
    /// The members with values, but without a field, as options name them.
    pub(super) unknown: Vec<String>,
    /// The numbers, bools and enums that objects leave out, although their fields have no null and no default.
    pub(super) zeroed: Vec<Zeroed>,
    /// The stored fields that some column has. Two columns may share a struct.
    pub(super) present: BTreeSet<String>,
}

/// A field, a group or a whole union that no record has.
#[derive(Debug)]
pub(super) struct Missing {
    /// As options name it: `offers[].price`. The members of a union are joined by `|`.
    pub(super) column: String,
    /// Its stored fields, as in [`StoredField::name`].
    pub(super) fields: Vec<String>,
    pub(super) is_nested: bool,
    /// Whether a stored value shows that a file had it. A default does not.
    pub(super) may_be_null: bool,
}

/// A field that is stored as zero for the objects that lack its member.
#[derive(Debug)]
pub(super) struct Zeroed {
    /// As options name it: `offers[].price`.
    pub(super) column: String,
    /// Its stored fields, as in [`StoredField::name`].
    pub(super) fields: Vec<String>,
    pub(super) is_nested: bool,
    /// The struct that has the field.
    pub(super) owner: StructIndex,
    /// The names of its struct or group, and of the field.
    pub(super) member: (String, String),
    /// The objects that have the member, if the inspection has counted them.
    pub(super) given: Option<Share>,
    /// What the others read as.
    pub(super) value: &'static str,
}

impl Zeroed {
    /// Tells whether zero is the default. Cap'n Proto says so, but a class or struct keeps its defaults to itself.
    pub(super) fn is_default(&self, schema: &Schema) -> bool {
        // Only the compiler of Cap'n Proto gives a struct an id of its own.
        let name = &schema.structure(self.owner).name;
        schema.to_declaration().structs.iter().any(|it| it.name == *name && it.id.is_some())
    }
}

/// `count` of `all` records or nested objects have a member.
#[derive(Clone, Copy, Debug)]
pub(super) struct Share {
    pub(super) count: u64,
    pub(super) all: u64,
}

impl Differences {
    /// Compares `records` with a type. There are no differences if `schema` lacks it, or if the files have no columns.
    pub(super) fn of(records: &ObjectShape, schema: &Schema, type_name: &str) -> Self {
        let mut search = Search { schema, found: Self::default() };
        if let Some(index) = schema.find_type(type_name).filter(|_| !records.members().is_empty()) {
            let structure = schema.record_type(index).structure;
            search.object(Holder::of(structure), records, "");
        }
        search.found
    }

    /// Returns the stored fields of the `chosen` missing columns that no other column fills.
    pub(super) fn lacking(&self, chosen: impl Fn(&Missing) -> bool) -> BTreeSet<String> {
        let fields =
            self.missing.iter().filter(|missing| chosen(missing)).flat_map(|missing| &missing.fields);
        fields.filter(|field| !self.present.contains(*field)).cloned().collect()
    }

    /// Returns the stored fields of the `chosen` members that objects leave out, although zero is not their default.
    pub(super) fn invented(&self, schema: &Schema, chosen: impl Fn(&Zeroed) -> bool) -> BTreeSet<String> {
        let zeroed =
            self.zeroed.iter().filter(|it| it.given.is_some() && chosen(it) && !it.is_default(schema));
        zeroed.flat_map(|it| it.fields.clone()).collect()
    }
}

/// Returns the top-level fields of a type, each with the names of the stored fields that it consists of.
pub(super) fn top_level_fields<'s>(schema: &'s Schema, type_name: &str) -> Vec<(&'s str, Vec<String>)> {
    let Some(index) = schema.find_type(type_name) else { return Vec::new() };
    let structure = schema.record_type(index).structure;
    let fields = schema.structure(structure).fields.iter();
    fields.map(|field| (field.shown_name(), StoredField::names_in(schema, structure, "", field))).collect()
}

/// A struct, or a group within it.
struct Holder {
    owner: StructIndex,
    fields: StructIndex,
    /// The groups from `owner` to `fields`, each with a dot.
    groups: String,
}

impl Holder {
    fn of(structure: StructIndex) -> Self {
        Self { owner: structure, fields: structure, groups: String::new() }
    }
}

struct Search<'s> {
    schema: &'s Schema,
    found: Differences,
}

impl Search<'_> {
    fn object(&mut self, holder: Holder, object: &ObjectShape, prefix: &str) {
        if object.overflow().is_some() {
            return;
        }
        let Holder { owner, fields, groups } = holder;
        let (schema, definition) = (self.schema, self.schema.structure(fields));
        let mut members: HashMap<_, _> =
            object.members().iter().map(|it| (&it.name[..], &it.shape)).collect();
        let arms: Vec<_> = definition.fields.iter().filter(|field| field.discriminant.is_some()).collect();
        // The members of a union replace each other.
        if !arms.is_empty() && arms.iter().all(|arm| !members.contains_key(arm.shown_name())) {
            let name = arms.iter().map(|arm| arm.shown_name()).collect::<Vec<_>>().join("|");
            let fields =
                arms.iter().flat_map(|arm| StoredField::names_in(schema, owner, &groups, arm)).collect();
            self.miss(prefix, &name, fields, false);
        }
        for field in &definition.fields {
            let (name, names) = (field.shown_name(), StoredField::names_in(schema, owner, &groups, field));
            let shape = members.remove(name);
            let given = share(shape, object);
            let is_left_out = shape.is_none() || given.is_none_or(|it| it.count < it.all);
            if let Some(value) = zero_value(field).filter(|_| is_left_out) {
                let (column, is_nested) = (format!("{prefix}{name}"), !prefix.is_empty());
                self.found.zeroed.push(Zeroed {
                    column,
                    fields: names.clone(),
                    is_nested,
                    owner,
                    member: (definition.name.clone(), field.name.clone()),
                    given,
                    value,
                });
            }
            let Some(shape) = shape else {
                if field.discriminant.is_none() && !names.is_empty() {
                    self.miss(prefix, name, names, may_be_null(schema, field));
                }
                continue;
            };
            let column = format!("{prefix}{name}");
            match (&field.kind, value_type(schema, field), shape.object()) {
                (_, Some(value_type), _) => {
                    self.found.present.extend(names);
                    let is_map = schema.logical(definition, field) == Some(&Logical::Map);
                    self.value(value_type, shape, is_map, &column);
                }
                (FieldKind::Group(group), None, Some(inner)) => {
                    let holder = Holder { owner, fields: *group, groups: format!("{groups}{name}.") };
                    self.object(holder, inner, &format!("{column}."));
                }
                _ => {}
            }
        }
        let unknown = object.members().iter().filter(|it| members.contains_key(&it.name[..]));
        let unknown = unknown.filter(|member| !has_only_nulls(&member.shape));
        self.found.unknown.extend(unknown.map(|member| format!("{prefix}{}", member.name)));
    }

    fn value(&mut self, value_type: &Type, shape: &Shape, is_map: bool, name: &str) {
        match (value_type, shape.list(), shape.object()) {
            (Type::List(_), _, Some(_)) if is_map => self.value(value_type, &shape.as_entries(), false, name),
            (Type::List(element), Some(list), _) => {
                self.value(element, &list.element, is_map, &format!("{name}[]"));
            }
            (Type::Struct(structure), _, Some(object)) => {
                self.object(Holder::of(*structure), object, &format!("{name}."));
            }
            _ => {}
        }
    }

    fn miss(&mut self, prefix: &str, name: &str, fields: Vec<String>, may_be_null: bool) {
        self.found.missing.push(Missing {
            column: format!("{prefix}{name}"),
            fields,
            is_nested: !prefix.is_empty(),
            may_be_null,
        });
    }
}

/// Returns the type of a field or an optional group; `None` for another group.
fn value_type<'s>(schema: &'s Schema, field: &'s Field) -> Option<&'s Type> {
    match &field.kind {
        FieldKind::Slot { value_type, .. } => Some(value_type),
        FieldKind::Group(group) => schema.optional_value(*group)?.value_type(),
    }
}

fn may_be_null(schema: &Schema, field: &Field) -> bool {
    match &field.kind {
        FieldKind::Group(group) => schema.optional_value(*group).is_some(),
        FieldKind::Slot { value_type, default, .. } => {
            *default == DefaultValue::Zero
                && matches!(value_type, Type::Text | Type::Data | Type::Struct(_) | Type::List(_))
        }
    }
}

/// Returns what a field reads as without its member, unless that is null or a default of the schema.
fn zero_value(field: &Field) -> Option<&'static str> {
    let FieldKind::Slot { value_type, default: DefaultValue::Zero, .. } = &field.kind else { return None };
    match value_type {
        _ if field.discriminant.is_some() => None,
        Type::Void | Type::Text | Type::Data | Type::Struct(_) | Type::List(_) => None,
        Type::Bool => Some("false"),
        Type::Enum(_) => Some("the first value of its enum"),
        _ => Some("0"),
    }
}

/// Returns the share of the `objects` that have a scalar `member`, if they were counted.
fn share(member: Option<&Shape>, objects: &ObjectShape) -> Option<Share> {
    let sides = member.iter().flat_map(|it| [it.null, it.boolean, it.integer, it.float, it.text]);
    let share = Share { count: sides.map(|side| side.count).sum(), all: objects.side.count };
    // The entries of empty maps have a member without values, and so has Parquet whose values were not read.
    (member.is_none() || share.count > 0).then_some(share)
}

/// A column of Parquet whose values were not read has no nulls either.
fn has_only_nulls(shape: &Shape) -> bool {
    let has_scalars =
        [shape.boolean, shape.integer, shape.float, shape.text].iter().any(|side| side.count > 0);
    shape.null.seen() && !has_scalars && shape.list().is_none() && shape.object().is_none()
}
