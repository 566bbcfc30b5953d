//! Finds the field of each column of Parquet and Arrow, once for a table.
//!
//! A value goes straight from its array into the record. The rare columns whose fields have another shape, such as unions and fields with the label `json`,
//! are handed to the encoder of objects, so that all formats follow the same rules.

use hollowcast::internal::schema::fields_by_column;
use hollowcast::internal::wire::{ElementSize, element_size};
use hollowcast::schema::{Field, FieldKind, Logical, StructDefinition, StructIndex, Type};

use super::record::Target;
use super::structure::is_pointer;
use crate::ingest::values::columnar::{Heading, Kind};

/// How columns are written to a struct.
pub(super) struct StructPlan<'t> {
    pub(super) structure: StructIndex,
    pub(super) direct: Vec<MemberPlan<'t>>,
    /// The columns for the encoder of objects.
    pub(super) rest: Vec<usize>,
}

pub(super) struct MemberPlan<'t> {
    pub(super) column: usize,
    /// The optional group that has the field.
    pub(super) group: Option<&'t StructDefinition>,
    pub(super) field: &'t Field,
    /// The index of the pointer, if the field is one.
    pub(super) pointer: Option<u32>,
    pub(super) value: ValuePlan<'t>,
}

pub(super) enum ValuePlan<'t> {
    /// The type and the label of the field.
    Scalar(&'t Type, Option<&'t Logical>),
    List(ElementSize, Box<Self>),
    Struct(StructPlan<'t>),
}

impl<'t> StructPlan<'t> {
    pub(super) fn new(target: &Target<'t>, structure: StructIndex, headings: &[Heading]) -> Self {
        let definition = target.schema().structure(structure);
        let mut plan = Self { structure, direct: Vec::new(), rest: Vec::new() };
        let fields = fields_by_column(definition);
        for (column, heading) in headings.iter().enumerate() {
            let field = fields.get(heading.name.as_str()).copied();
            let is_void = heading.kind == Kind::Null && !target.options.needs_known_members;
            match field.and_then(|field| MemberPlan::new(target, column, heading, definition, field)) {
                Some(member) => plan.direct.push(member),
                None if field.is_none() && is_void => {}
                None => plan.rest.push(column),
            }
        }
        plan
    }
}

impl<'t> MemberPlan<'t> {
    fn new(
        target: &Target<'t>,
        column: usize,
        heading: &Heading,
        parent: &StructDefinition,
        field: &'t Field,
    ) -> Option<Self> {
        let label = target.schema().logical(parent, field);
        // A merge keeps the members that a struct lacks.
        let is_merged = target.options.merge_into.is_some() && matches!(heading.kind, Kind::Struct(_));
        if field.discriminant.is_some() || is_merged {
            return None;
        }
        let (group, field) = match field.kind {
            FieldKind::Group(group) => {
                (Some(target.schema().structure(group)), target.schema().optional_value(group)?)
            }
            FieldKind::Slot { .. } => (None, field),
        };
        let FieldKind::Slot { offset, value_type, .. } = &field.kind else { return None };
        let (pointer, value) =
            (is_pointer(value_type).then_some(*offset), ValuePlan::new(target, heading, value_type, label)?);
        Some(Self { column, group, field, pointer, value })
    }
}

impl<'t> ValuePlan<'t> {
    fn new(
        target: &Target<'t>,
        heading: &Heading,
        value_type: &'t Type,
        label: Option<&'t Logical>,
    ) -> Option<Self> {
        match (&heading.kind, value_type) {
            _ if label == Some(&Logical::Json) => None,
            (Kind::List { element, .. }, Type::List(inner)) => {
                let elements = Self::new(target, element, inner, label)?;
                Some(Self::List(element_size(target.schema(), inner), Box::new(elements)))
            }
            (Kind::Struct(members), Type::Struct(index)) => {
                Some(Self::Struct(StructPlan::new(target, *index, members)))
            }
            (Kind::Null, _) => Some(Self::Scalar(value_type, label)),
            (Kind::List { .. } | Kind::Struct(_), _) | (_, Type::List(_) | Type::Struct(_)) => None,
            _ => Some(Self::Scalar(value_type, label)),
        }
    }
}
