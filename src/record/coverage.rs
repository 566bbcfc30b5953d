//! Finds what a Rust type would lose or change if it wrote the records of a stored type.
//!
//! A plan is enough for reading. A writer must also fill each field, and mean the same by its values.

use std::collections::{BTreeSet, HashSet};

use super::plan::{Form, Node, Plan, REPLACE};
use super::private::Mapped;
use super::scalar::{problem, within};
use super::shape::{Compound, Description, Shape};
use crate::schema::stored_fields::fields_among;
use crate::schema::{Field, Logical, Schema, Type};

/// The stored fields that a Rust type lacks and writes, under their names in manifests. A field is among both if two
/// Rust structs share its stored struct, and only one has it.
pub(crate) struct Coverage {
    pub(crate) lacking: BTreeSet<String>,
    pub(crate) given: BTreeSet<String>,
}

impl Coverage {
    /// Compares `own` with the stored type of its plan. Fails if a value would not return equal.
    pub(crate) fn of(plan: &Plan, own: &Description) -> Mapped<Self> {
        let mut walk = Walk { plan, seen: HashSet::new(), unused: Vec::new(), used: Vec::new() };
        walk.value(Shape::Struct((own.fields)()), &plan.root).map_err(|error| within(error, own.name))?;
        let [lacking, given] = [walk.unused, walk.used].map(|members| {
            fields_among(&plan.schema, own.name, &members).into_iter().map(|it| it.name).collect()
        });
        Ok(Self { lacking, given })
    }

    /// Does the same for the result of [`continued`](super::private::continued).
    pub(crate) fn in_schema(schema: &Schema, own: &Description) -> Mapped<Self> {
        let stored = schema.record_type(schema.find_type(own.name).expect("the schema was continued"));
        Self::of(&Plan::new(&schema.clone().into(), stored, own)?, own)
    }
}

/// Walks through a Rust type beside its plan.
struct Walk<'p> {
    plan: &'p Plan,
    /// Positions in [`Plan::members`], because a type may contain itself.
    seen: HashSet<usize>,
    /// The members that a Rust struct lacks.
    unused: Vec<&'p Field>,
    /// The members that one has. A group counts through its members.
    used: Vec<&'p Field>,
}

impl<'p> Walk<'p> {
    fn value(&mut self, shape: Shape, node: &'p Node) -> Mapped {
        if let Some(reason) = self.misfit(&shape, node) {
            return Err(problem(format_args!("{reason}, or {REPLACE}")));
        }
        match (shape, &node.form) {
            (shape @ Shape::Optional(_), Form::Wrapped(inner)) => self.value(shape, inner),
            (Shape::Optional(shape), Form::Optional(inner))
            | (Shape::List(shape) | Shape::Set(shape), Form::List(inner, _)) => self.value(shape(), inner),
            (Shape::Map(entry), Form::List(inner, _)) => self.value(Shape::Struct(entry), inner),
            (Shape::Map(entry), Form::Object(_, values)) => {
                values.iter().try_for_each(|value| self.value((entry.members[1].shape)(), value))
            }
            (Shape::Struct(own) | Shape::Tuple(own) | Shape::Enum(own), Form::Members(at))
                if self.seen.insert(*at) =>
            {
                self.structure(&own, *at, &node.value_type)
            }
            _ => Ok(()),
        }
    }

    /// Each Rust type counts by itself, because two of them may write the same stored struct.
    fn structure(&mut self, own: &Compound, at: usize, stored: &Type) -> Mapped {
        let mut written = HashSet::new();
        self.members(own, at, &mut written)?;
        let (plan, Type::Struct(index)) = (self.plan, stored) else { return Ok(()) };
        for field in &plan.schema.structure(*index).fields {
            // A variant that is no longer written gives no other record a wrong value.
            if field.discriminant.is_none() && !written.contains(field.shown_name()) {
                self.unused.push(field);
            } else if plan.schema.holds_value(field) {
                self.used.push(field);
            }
        }
        Ok(())
    }

    /// Checks the members of a type and of the structs that it flattens, and adds the stored names to `written`.
    fn members(&mut self, own: &Compound, at: usize, written: &mut HashSet<&'p str>) -> Mapped {
        let plan = self.plan;
        for (member, node) in own.members.iter().zip(&plan.members[at]) {
            match ((member.shape)(), &node.form) {
                (Shape::Struct(inner), Form::Members(at)) if member.is_flattened => {
                    self.members(&inner, *at, written)?;
                }
                _ if node.is_flattened => {
                    let reason = "the dataset has no field of its own for this flattened value";
                    let error = problem(format_args!("{reason}; call `Producer::declare`, or {REPLACE}"));
                    return Err(within(error, member.name));
                }
                (_, Form::Missing) => {}
                (shape, _) => {
                    written.insert(&node.name);
                    self.value(shape, node).map_err(|error| within(error, member.name))?;
                }
            }
        }
        Ok(())
    }

    /// Says why a stored field that can be read as `shape` must not be written as it, and what to do.
    fn misfit(&self, shape: &Shape, node: &Node) -> Option<String> {
        let stored = || node.type_name(&self.plan.schema);
        let is_set = node.is_sorted && !matches!(node.value_type.innermost(), Type::Struct(_));
        match (shape, &node.form) {
            (Shape::Scalar(_, label), Form::Scalar)
                if matches!(node.label, Some(Logical::Duration(_)))
                    && !matches!(label, Some(Logical::Duration(_))) =>
            {
                Some(format!(
                    "the dataset stores {}, but the struct has {}, which has no unit; use a Duration",
                    stored(),
                    shape.name()
                ))
            }
            (Shape::List(_) | Shape::Tuple(_), _) if is_set => Some(
                "the dataset stores a set, so a list would lose its order and its duplicates; use a set"
                    .into(),
            ),
            (_, Form::Tagged { tag, .. }) => Some(format!(
                "the dataset stores the enum with the tag `{}`, which the derive only reads; publish it as JSON",
                tag.name
            )),
            (Shape::Enum(own), Form::Scalar) => {
                let variant = own.members.iter().find(|variant| !(variant.shape)().is_unit())?.name;
                Some(format!(
                    "the dataset stores {}, which cannot hold the data of the variant {variant}; put the data \
                     into a new field",
                    stored()
                ))
            }
            _ => None,
        }
    }
}
