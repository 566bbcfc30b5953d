//! Compares the columns and members of files with the fields of their type.

use std::collections::{BTreeSet, HashMap};

use hollowcast::internal::schema::{cannot_be_null, defaults_to_zero, needs_value};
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
    /// The members that only some objects leave out, and for which a schema file has the default 0.
    pub(super) defaulted: Vec<String>,
    /// The stored fields that some column has. Two columns may share a struct.
    pub(super) present: BTreeSet<String>,
}

/// A field, a group or a whole union that no record has. That includes a number whose column has only nulls.
#[derive(Debug)]
pub(super) struct Missing {
    /// As options name it: `offers[].price`. The members of a union are joined by `|`.
    pub(super) column: String,
    /// Its stored fields, as in [`StoredField::name`].
    pub(super) fields: Vec<String>,
    pub(super) is_nested: bool,
    /// Whether a stored value shows that a file had it. The 0 of a number does not.
    pub(super) may_be_null: bool,
    /// Whether it is a text, list or struct with a default, which the records read instead.
    pub(super) reads_default: bool,
}

/// A field or group that would read as zero in the objects that lack its member.
#[derive(Debug)]
pub(super) struct Zeroed {
    /// As options name it: `offers[].price`.
    pub(super) column: String,
    /// Its stored fields, as in [`StoredField::name`].
    pub(super) fields: Vec<String>,
    pub(super) is_nested: bool,
    /// The names of its struct or group, and of the field.
    pub(super) member: (String, String),
}

impl Differences {
    /// Compares `records` with a type. There are no differences if `schema` lacks it, or if the files have no columns.
    pub(super) fn of(records: &ObjectShape, schema: &Schema, type_name: &str) -> Self {
        let mut search = Search { schema, key: Vec::new(), found: Self::default() };
        if let Some(index) = schema.find_type(type_name).filter(|_| !records.members().is_empty()) {
            let record = schema.record_type(index);
            search.key.extend(record.key.iter().map(|path| schema.field(record.structure, path)));
            search.object(Holder::of(record.structure), records, "");
        }
        search.found
    }

    /// Returns the stored fields of the `chosen` missing columns that no other column fills.
    pub(super) fn lacking(&self, chosen: impl Fn(&Missing) -> bool) -> BTreeSet<String> {
        let fields =
            self.missing.iter().filter(|missing| chosen(missing)).flat_map(|missing| &missing.fields);
        fields.filter(|field| !self.present.contains(*field)).cloned().collect()
    }

    /// Returns the stored fields of the `chosen` members that would read as zero.
    pub(super) fn invented(&self, chosen: impl Fn(&Zeroed) -> bool) -> BTreeSet<String> {
        self.zeroed.iter().filter(|it| chosen(it)).flat_map(|it| it.fields.clone()).collect()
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
    key: Vec<&'s Field>,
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
            self.miss(prefix, &name, fields, None);
        }
        for field in &definition.fields {
            let (name, names) = (field.shown_name(), StoredField::names_in(schema, owner, &groups, field));
            // An export has such nulls for a field that is not populated. In a key, the encoder refuses them.
            let is_blank = |shape: &Shape| {
                cannot_be_null(field)
                    && has_only_nulls(shape)
                    && !self.key.iter().any(|it| std::ptr::eq(*it, field))
            };
            let shape = members.remove(name).filter(|shape| !is_blank(shape));
            let gets_zero =
                needs_value(schema, field) && shape.is_none_or(|shape| is_left_out(shape, object));
            if gets_zero && shape.is_some() && defaults_to_zero(schema, owner) {
                self.found.defaulted.push(format!("{prefix}{name}"));
            } else if gets_zero {
                self.found.zeroed.push(Zeroed {
                    column: format!("{prefix}{name}"),
                    fields: names.clone(),
                    is_nested: !prefix.is_empty(),
                    member: (definition.name.clone(), field.name.clone()),
                });
            }
            let Some(shape) = shape else {
                if field.discriminant.is_none() && !names.is_empty() {
                    self.miss(prefix, name, names, Some(field));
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

    /// `field` is `None` for a union.
    fn miss(&mut self, prefix: &str, name: &str, fields: Vec<String>, field: Option<&Field>) {
        self.found.missing.push(Missing {
            column: format!("{prefix}{name}"),
            fields,
            is_nested: !prefix.is_empty(),
            may_be_null: field.is_some_and(|it| value_type(self.schema, it).is_some() && !cannot_be_null(it)),
            reads_default: field.is_some_and(|it| {
                matches!(it.kind, FieldKind::Slot { default: DefaultValue::Pointer(_), .. })
            }),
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

/// Tells whether some of the `objects` lack a scalar or group that others have.
fn is_left_out(member: &Shape, objects: &ObjectShape) -> bool {
    let sides = [member.null, member.boolean, member.integer, member.float, member.text];
    let count: u64 = sides.into_iter().chain(member.object().map(|it| it.side)).map(|side| side.count).sum();
    // The entries of empty maps have a member without values, and so has Parquet whose values were not read.
    (1..objects.side.count).contains(&count)
}

/// A column of Parquet whose values were not read has no nulls either.
fn has_only_nulls(shape: &Shape) -> bool {
    let has_scalars =
        [shape.boolean, shape.integer, shape.float, shape.text].iter().any(|side| side.count > 0);
    shape.null.seen() && !has_scalars && shape.list().is_none() && shape.object().is_none()
}
