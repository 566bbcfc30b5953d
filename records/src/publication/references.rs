//! References that a user declares for an inferred schema.

use std::collections::HashMap;
use std::fmt;
use std::str::FromStr;

use hollowcast::advice::{Message, Term, escaped};
use hollowcast::schema::{Compatibility, Field, FieldKind, MemberDeclaration, StructIndex, Type};
use hollowcast::{Result, Schema};
use serde::Deserialize;

use super::typed::is_type_name;
use super::{Checks, OptionsError};

/// Declares that a field holds keys of a type: `Product.brand=Brand`, or `Order.lines.item=Item` for a member of objects.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub struct Reference {
    type_name: String,
    field: String,
    target: String,
}

impl FromStr for Reference {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parts =
            text.rsplit_once('=').and_then(|(holder, target)| Some((holder.split_once('.')?, target)));
        match parts {
            Some(((name, field), target))
                if is_type_name(name) && is_type_name(target) && !field.is_empty() =>
            {
                Ok(Self { type_name: name.to_owned(), field: field.to_owned(), target: target.to_owned() })
            }
            _ => Err(
                "expected a type, its field, and the type whose keys that holds, as in Product.brand=Brand",
            ),
        }
    }
}

impl TryFrom<String> for Reference {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse()
    }
}

impl fmt::Display for Reference {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}.{}={}", self.type_name, self.field, self.target)
    }
}

impl Reference {
    /// Returns `schema` with this reference.
    ///
    /// # Errors
    /// An [`OptionsError`] if the schema lacks the field or a type, or if the field cannot hold the keys.
    pub fn add_to(&self, schema: Schema) -> Result<Schema> {
        let misfit = |reason: String| {
            OptionsError(
                escaped(&format!("the reference {self} does not fit the dataset: {reason}")).into_owned(),
            )
        };
        let find = |name: &str| {
            let found = schema.find_type(name).map(|index| schema.record_type(index));
            found.ok_or_else(|| misfit(format!("it has no type {name}")))
        };
        let (holder, target) = (find(&self.type_name)?.structure, find(&self.target)?);
        let found = slot_at(&schema, [holder; 2], &self.field);
        let (owner, field) =
            found.ok_or_else(|| misfit(format!("{} has no field {}", self.type_name, self.field)))?;
        match &field.references {
            Some(known) if *known == self.target => return Ok(schema),
            Some(known) => return Err(misfit(format!("the field references {known} already")).into()),
            None => {}
        }
        if let ([key], Some(held)) = (&target.key[..], field.value_type().map(Type::innermost))
            && let Some(key) = schema.field(target.structure, key).value_type().filter(|key| *key != held)
        {
            let (held, key) = (schema.type_name(held), schema.type_name(key));
            let facts = misfit(format!(
                "the field is {held}, but the key of {} is {key}; give both the same type with ",
                self.target
            ));
            return Err(OptionsError::advising(Message::new(facts.0) + Term::ColumnOption));
        }
        let mut declaration = schema.to_declaration();
        for declared in
            declaration.structs.iter_mut().filter(|declared| declared.name == schema.structure(owner).name)
        {
            declare(&mut declared.members, field.ordinal, &self.target);
        }
        let declared = Schema::from_declaration(&declaration).map_err(|error| misfit(error.to_string()))?;
        // A declaration has no logical types, but the union of both schemas has them.
        match schema.compatibility(&declared) {
            Compatibility::Extends(both) => Ok(both),
            other => unreachable!("a new reference extends a schema: {other:?}"),
        }
    }
}

/// Finds the field at a dotted path below `parent`, and the struct that declares it. That is `owner` for the fields of `parent`, which may be a group.
fn slot_at<'s>(
    schema: &'s Schema,
    [owner, parent]: [StructIndex; 2],
    path: &str,
) -> Option<(StructIndex, &'s Field)> {
    schema.structure(parent).fields.iter().find_map(|field| {
        let rest = path.strip_prefix(field.shown_name())?.trim_start_matches("[]");
        match (&field.kind, rest.strip_prefix('.')) {
            (FieldKind::Group(group), Some(rest)) => slot_at(schema, [owner, *group], rest),
            (FieldKind::Group(group), None) if rest.is_empty() => {
                Some((owner, schema.optional_value(*group)?))
            }
            (FieldKind::Slot { value_type, .. }, Some(rest)) => match value_type.innermost() {
                Type::Struct(inner) => slot_at(schema, [*inner; 2], rest),
                _ => None,
            },
            _ => rest.is_empty().then_some((owner, field)),
        }
    })
}

fn declare(members: &mut [MemberDeclaration], wanted: Option<u16>, target: &str) {
    for member in members {
        match member {
            MemberDeclaration::Field { ordinal, references, .. } if Some(*ordinal) == wanted => {
                *references = Some(target.to_owned());
            }
            MemberDeclaration::Field { .. } => {}
            MemberDeclaration::Group { members, .. } | MemberDeclaration::Union { members } => {
                declare(members, wanted, target);
            }
        }
    }
}

/// Iterates over all fields with the name of their struct, and the type of `schema` that they reference.
fn fields(schema: &Schema) -> impl Iterator<Item = (String, Option<&String>)> {
    schema.structs().iter().flat_map(move |parent| {
        parent.fields.iter().map(move |field| {
            let target = field.references.as_ref().filter(|target| schema.find_type(target).is_some());
            (format!("{}.{}", parent.name, field.shown_name()), target)
        })
    })
}

/// Tells whether a field references a type of the schema.
pub(super) fn has_references(schema: &Schema) -> bool {
    fields(schema).any(|(_, target)| target.is_some())
}

/// Describes the references of `before` whose fields remain in `after` without them.
pub(super) fn lost_references(before: &Schema, after: &Schema) -> Vec<String> {
    let remaining: HashMap<_, _> = fields(after).collect();
    let lost = fields(before).filter_map(|(name, target)| {
        // A field that may be null is a group, whose value has the reference.
        let (target, name) = (target?, name.strip_suffix(".value").unwrap_or(&name));
        let same = [remaining.get(name), remaining.get(&format!("{name}.value"))];
        let same: Vec<_> = same.into_iter().flatten().copied().collect();
        (!same.is_empty() && !same.contains(&Some(target))).then(|| format!("{}={target}", escaped(name)))
    });
    lost.collect()
}

impl Checks {
    /// Fails with an [`OptionsError`] if one of the checks can check nothing in a version with `schema`.
    pub fn refuse_idle(&self, schema: &Schema) -> Result<()> {
        let facts = "the rule against dangling references checks nothing, because the schema declares no reference; remove the rule, or declare one with ";
        match self.no_dangling && !has_references(schema) {
            true => Err(OptionsError::advising(Message::new(facts) + Term::ReferenceOption)),
            false => Ok(()),
        }
    }
}
