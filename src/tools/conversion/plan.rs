//! Compiles the plan of a schema.

use crate::schema::unfilled_defaults::SchemaDefaults;
use crate::schema::{EnumIndex, Field, FieldKind, Schema, StructDefinition, StructIndex, Type};
use crate::wire::{ElementSize, data_bits, element_size};

/// What a struct is charged for itself, beside its fields.
const STRUCT_BYTES: u32 = 64;
/// What a field or an element of a list is charged.
pub(super) const VALUE_BYTES: u32 = 8;

/// How to read each field of a schema.
#[derive(Debug)]
pub struct ConversionPlan {
    structs: Vec<Vec<FieldPlan>>,
}

impl ConversionPlan {
    /// Compiles all structs and groups of a schema.
    #[must_use]
    pub fn new(schema: &Schema) -> Self {
        let compile = |parent: &StructDefinition| {
            parent.fields.iter().map(|field| FieldPlan::new(schema, parent, field)).collect()
        };
        Self { structs: schema.structs().iter().map(compile).collect() }
    }

    /// Returns a plan for each field of a struct or group, in the order of the schema.
    #[inline]
    #[must_use]
    pub fn fields(&self, structure: StructIndex) -> &[FieldPlan] {
        &self.structs[structure.0 as usize]
    }
}

/// How to read one field. An optional group is read as its value.
#[derive(Clone, Debug)]
pub struct FieldPlan {
    /// Selects this field, if it is a member of a union.
    pub(super) member: Option<Discriminant>,
    /// Set for a number, bool or enum that can be null.
    pub(super) presence: Option<Presence>,
    /// The first bit in the data section, or the number of the pointer.
    pub(super) offset: u32,
    pub(super) default_bits: u64,
    /// A message whose root takes the place of a null pointer.
    pub(super) default_message: Option<Box<[u64]>>,
    pub(super) kind: ValueKind,
}

/// What shows that a record has a value.
#[derive(Clone, Copy, Debug)]
pub(super) enum Presence {
    /// The discriminant of an optional group.
    Selected(Discriminant),
    /// Any of the so many bits of an unfilled field.
    Written { width: u32 },
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Discriminant {
    /// In units of 16 bits.
    pub(super) offset: u32,
    pub(super) value: u16,
}

#[derive(Clone, Debug)]
pub(super) enum ValueKind {
    Void,
    Bool,
    Signed {
        unused_bits: u32,
    },
    Unsigned {
        unused_bits: u32,
    },
    Float32,
    Float64,
    Enum(EnumIndex),
    Text,
    Data,
    /// A group, or an element of a list of structs. No pointer of its own leads to it.
    Inline {
        structure: StructIndex,
        bytes: u32,
    },
    Struct {
        structure: StructIndex,
        bytes: u32,
    },
    List {
        element: Box<ValueKind>,
        size: ElementSize,
    },
}

impl FieldPlan {
    fn new(schema: &Schema, parent: &StructDefinition, field: &Field) -> Self {
        let member = parent.discriminant_offset.zip(field.discriminant);
        let member = member.map(|(offset, value)| Discriminant { offset, value });
        match &field.kind {
            FieldKind::Group(group) => match schema.optional_value(*group) {
                Some(value) => {
                    let value = Self::new(schema, schema.structure(*group), value);
                    Self { member, presence: value.member.map(Presence::Selected), ..value }
                }
                None => {
                    let kind = ValueKind::inline(schema, *group);
                    Self { member, presence: None, offset: 0, default_bits: 0, default_message: None, kind }
                }
            },
            FieldKind::Slot { offset, value_type, default } => Self {
                member,
                presence: data_bits(value_type)
                    .filter(|_| schema.default_is_null(parent, field))
                    .map(|width| Presence::Written { width }),
                offset: offset.saturating_mul(data_bits(value_type).unwrap_or(1)),
                default_bits: default.bits(),
                default_message: schema.default_message(parent, field).map(Box::from),
                kind: ValueKind::new(schema, value_type),
            },
        }
    }

    /// Tells whether the field is a member of a union.
    #[inline]
    #[must_use]
    pub fn is_in_union(&self) -> bool {
        self.member.is_some()
    }
}

impl ValueKind {
    fn new(schema: &Schema, value_type: &Type) -> Self {
        let unused_bits = 64 - data_bits(value_type).unwrap_or(0);
        match value_type {
            Type::Void => Self::Void,
            Type::Bool => Self::Bool,
            Type::Int8 | Type::Int16 | Type::Int32 | Type::Int64 => Self::Signed { unused_bits },
            Type::UInt8 | Type::UInt16 | Type::UInt32 | Type::UInt64 => Self::Unsigned { unused_bits },
            Type::Float32 => Self::Float32,
            Type::Float64 => Self::Float64,
            Type::Enum(index) => Self::Enum(*index),
            Type::Text => Self::Text,
            Type::Data => Self::Data,
            Type::Struct(index) => Self::Struct { structure: *index, bytes: charged_bytes(schema, *index) },
            Type::List(element) => {
                let size = element_size(schema, element);
                let element = match **element {
                    Type::Struct(structure) => Self::inline(schema, structure),
                    _ => Self::new(schema, element),
                };
                Self::List { element: Box::new(element), size }
            }
        }
    }

    fn inline(schema: &Schema, structure: StructIndex) -> Self {
        Self::Inline { structure, bytes: charged_bytes(schema, structure) }
    }
}

fn charged_bytes(schema: &Schema, structure: StructIndex) -> u32 {
    STRUCT_BYTES + VALUE_BYTES * schema.structure(structure).fields.len() as u32
}
