//! Finds fields by their dotted names, and tells Python where its records hold the keys of other records.

use hollowcast::schema::{
    Field, FieldKind, FieldPath, Logical, RecordType, Schema, StructDefinition, StructIndex, Type,
};
use pyo3::prelude::*;

use crate::dicts::value_type;
use crate::error::{Failure, Result};

/// A field on the way to a key, as a `Step` of `_references.py`.
#[derive(IntoPyObject)]
pub(crate) struct Step<'s> {
    pub(crate) name: &'s str,
    /// The number of lists around the value.
    lists: usize,
    /// The names of the key and the value, if the list can be a map.
    entry: Option<(&'s str, &'s str)>,
    /// Whether a dict lacks the field when it has no value, as with a member of a union.
    pub(crate) may_be_absent: bool,
}

/// The referenced type, the way to the reference, and for a composite reference the ways from there to the key fields.
pub(crate) type Reference<'s> = (&'s str, Vec<Step<'s>>, Vec<Vec<Step<'s>>>);

/// Describes the reference with a dotted name.
pub(crate) fn describe<'s>(schema: &'s Schema, record: &RecordType, path: &str) -> Result<Reference<'s>> {
    let type_name = &record.name;
    let fields = fields_along(schema, record.structure, path).ok_or_else(|| {
        let known: Vec<_> = schema.structure(record.structure).fields.iter().map(Field::shown_name).collect();
        Failure::invalid(format!("{type_name} has no field {path}; it has {}", known.join(", ")))
    })?;
    let last = fields[fields.len() - 1];
    let target = target_of(schema, last).ok_or_else(|| {
        Failure::invalid(format!(
            "the schema does not declare {type_name}.{path} as a reference: publish with `references`"
        ))
    })?;
    let steps = |fields: Vec<_>| fields.into_iter().map(|field| Step::new(schema, field)).collect();
    let parts = inner_struct(schema, last).into_iter().flat_map(|holder| {
        target.key.iter().map(move |key| {
            let declared: Vec<_> = key_fields(schema, target, key).map(|field| &field.name[..]).collect();
            fields_along(schema, holder, &declared.join(".")).expect("a reference holds all key fields")
        })
    });
    Ok((&target.name, steps(fields), parts.map(steps).collect()))
}

/// Returns the names that a composite reference can have for each step towards each key field.
pub(crate) fn key_names<'s>(schema: &'s Schema, record: &RecordType) -> Vec<Vec<[&'s str; 2]>> {
    let names = |field: &'s Field| [field.shown_name(), &field.name[..]];
    record.key.iter().map(|key| key_fields(schema, record, key).map(names).collect()).collect()
}

/// Returns the logical type of the field of an index, whose dotted name can follow references.
pub(crate) fn label_at<'s>(schema: &'s Schema, type_name: &str, path: &str) -> Option<&'s Logical> {
    let (parent, field) = field_at(schema, schema.record_type(schema.find_type(type_name)?).structure, path)?;
    schema.logical(parent, field)
}

/// A name in a composite reference prevails over that in its target.
fn field_at<'s>(
    schema: &'s Schema,
    structure: StructIndex,
    path: &str,
) -> Option<(&'s StructDefinition, &'s Field)> {
    let parent = schema.structure(structure);
    parent.fields.iter().find_map(|field| match path.strip_prefix(field.shown_name())? {
        "" => Some((parent, field)),
        rest => {
            let rest = rest.strip_prefix('.')?;
            let own = inner_struct(schema, field).and_then(|inner| field_at(schema, inner, rest));
            own.or_else(|| field_at(schema, target_of(schema, field)?.structure, rest))
        }
    })
}

/// Returns the fields along a dotted name. Names can contain dots, and the longest one wins.
fn fields_along<'s>(schema: &'s Schema, structure: StructIndex, path: &str) -> Option<Vec<&'s Field>> {
    let parent = schema.structure(structure);
    let ends = path.match_indices('.').map(|(at, _)| at).chain([path.len()]).collect::<Vec<_>>();
    ends.into_iter().rev().find_map(|end| {
        let (name, fields) = (&path[..end], || parent.fields.iter());
        let field = fields().find(|field| field.shown_name() == name);
        let field = field.or_else(|| fields().find(|field| field.name == name))?;
        let mut along = vec![field];
        if let Some(rest) = path.get(end + 1..) {
            along.extend(fields_along(schema, inner_struct(schema, field)?, rest)?);
        }
        Some(along)
    })
}

fn key_fields<'s>(
    schema: &'s Schema,
    record: &RecordType,
    key: &FieldPath,
) -> impl Iterator<Item = &'s Field> {
    (1..=key.0.len()).map(move |steps| schema.holder(record.structure, &FieldPath(key.0[..steps].to_vec())).1)
}

/// An optional group stands for its value.
fn target_of<'s>(schema: &'s Schema, field: &'s Field) -> Option<&'s RecordType> {
    let value = match field.kind {
        FieldKind::Group(group) => schema.optional_value(group)?,
        FieldKind::Slot { .. } => field,
    };
    let name = value.references.as_ref().or(field.references.as_ref())?;
    Some(schema.record_type(schema.find_type(name)?))
}

fn inner_struct(schema: &Schema, field: &Field) -> Option<StructIndex> {
    if let Type::Struct(inner) = value_type(schema, field).innermost() { Some(*inner) } else { None }
}

impl<'s> Step<'s> {
    fn new(schema: &'s Schema, field: &'s Field) -> Self {
        let (mut stored, mut lists) = (value_type(schema, field), 0);
        while let Type::List(element) = stored {
            (stored, lists) = (*element, lists + 1);
        }
        let entry = match inner_struct(schema, field).map(|inner| &schema.structure(inner).fields[..]) {
            Some([key, value]) => Some((key.shown_name(), value.shown_name())),
            _ => None,
        };
        Self { name: field.shown_name(), lists, entry, may_be_absent: field.discriminant.is_some() }
    }
}
