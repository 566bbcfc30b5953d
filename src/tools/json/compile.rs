//! Compiles a schema for the printer.

use std::collections::HashMap;
use std::sync::OnceLock;

use crate::schema::unfilled_defaults::SchemaDefaults;
use crate::schema::{
    DefaultValue, EnumIndex, Field, FieldKind, Logical, Schema, StructDefinition, StructIndex, Type,
};
use crate::wire::{ElementSize, data_bits, element_size};

/// The longest prefix of a member that is printed with stores of a fixed size.
pub(super) const SHORT_PREFIX_BYTES: usize = 32;

/// Prints records of a schema as JSON.
#[derive(Debug)]
pub struct JsonPrinter {
    pub(super) structs: Vec<StructPlan>,
    /// The names of each enum's values as JSON strings.
    pub(super) enums: Vec<Vec<Box<[u8]>>>,
}

/// Prints a struct or group.
#[derive(Debug)]
pub(super) struct StructPlan {
    pub(super) name: String,
    pub(super) discriminant_offset: Option<u32>,
    /// Number of union members.
    pub(super) union_members: u16,
    /// In code order.
    pub(super) members: Vec<MemberPlan>,
    /// The position of each member by its name, once a comparison has needed it.
    pub(super) positions: OnceLock<HashMap<Box<str>, usize>>,
}

/// Prints a field.
#[derive(Debug)]
pub(super) struct MemberPlan {
    /// The name in files.
    pub(super) name: Box<str>,
    /// `,"name":`. The first field of an object omits the comma.
    pub(super) prefix: Box<[u8]>,
    /// The first bytes of `prefix`, padded with zeros.
    pub(super) padded_prefix: [u8; SHORT_PREFIX_BYTES + 1],
    /// The discriminant value of a union member.
    pub(super) discriminant: Option<u16>,
    pub(super) value: ValuePlan,
}

/// Finds and prints a value.
#[derive(Debug)]
pub(super) enum ValuePlan {
    Void,
    /// Bits of the data section. The offset is in units of their width; the default is combined with them by XOR.
    Data {
        offset: u32,
        width: u32,
        scalar: Scalar,
        default: u64,
    },
    Text {
        pointer: u32,
    },
    Json {
        pointer: u32,
    },
    Bytes {
        pointer: u32,
    },
    Struct {
        pointer: u32,
        structure: StructIndex,
    },
    List {
        pointer: u32,
        list: ListPlan,
    },
    Group(StructIndex),
    /// The value of an optional group, which is present if the discriminant is 1.
    Optional {
        discriminant_offset: u32,
        value: Box<ValuePlan>,
    },
    /// The value of an unfilled field, which is present if any of its bits is set.
    Unfilled {
        offset: u32,
        width: u32,
        value: Box<ValuePlan>,
    },
    /// The value of a pointer with a default, which is the root of `message`. `value` reads pointer 0.
    Defaulted {
        pointer: u32,
        message: Box<[u64]>,
        value: Box<ValuePlan>,
    },
}

/// Prints a list.
#[derive(Debug)]
pub(super) struct ListPlan {
    /// The required size of the elements.
    pub(super) size: ElementSize,
    pub(super) element: ElementPlan,
}

/// Prints the elements of a list.
#[derive(Debug)]
pub(super) enum ElementPlan {
    Void,
    Data(Scalar),
    Text,
    Json,
    Bytes,
    Struct(StructIndex),
    /// The struct of a key and a value, which is printed as a member of an object.
    Entry(StructIndex),
    List(Box<ListPlan>),
}

/// The type of a data value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Scalar {
    Bool,
    Int8,
    Int16,
    Int32,
    Int64,
    UInt8,
    UInt16,
    UInt32,
    UInt64,
    Float32,
    Float64,
    Enum(EnumIndex),
}

impl JsonPrinter {
    /// Compiles a schema.
    #[must_use]
    pub fn new(schema: &Schema) -> Self {
        let enums = schema
            .enums()
            .iter()
            .map(|known| known.enumerants.iter().map(|name| json_string(name)).collect());
        Self {
            structs: schema.structs().iter().map(|definition| StructPlan::new(schema, definition)).collect(),
            enums: enums.collect(),
        }
    }
}

impl StructPlan {
    fn new(schema: &Schema, definition: &StructDefinition) -> Self {
        let arms = definition.fields.iter().filter(|field| field.discriminant.is_some());
        Self {
            name: definition.name.clone(),
            discriminant_offset: definition.discriminant_offset,
            union_members: arms.count() as u16,
            positions: OnceLock::new(),
            members: definition
                .fields
                .iter()
                .map(|field| MemberPlan::new(schema, definition, field))
                .collect(),
        }
    }
}

impl MemberPlan {
    fn new(schema: &Schema, parent: &StructDefinition, field: &Field) -> Self {
        let prefix = [b",", &*json_string(field.shown_name()), b":"].concat();
        Self {
            name: field.shown_name().into(),
            padded_prefix: std::array::from_fn(|at| prefix.get(at).copied().unwrap_or(0)),
            prefix: prefix.into(),
            discriminant: field.discriminant,
            value: ValuePlan::new(schema, parent, field, schema.logical(parent, field)),
        }
    }
}

impl ValuePlan {
    fn new(schema: &Schema, parent: &StructDefinition, field: &Field, label: Option<&Logical>) -> Self {
        let (offset, value_type, default) = match &field.kind {
            FieldKind::Group(group) => return Self::group(schema, *group, label),
            FieldKind::Slot { offset, value_type, default } => (*offset, value_type, default),
        };
        if let Some(message) = schema.default_message(parent, field) {
            let value = Box::new(Self::slot(schema, 0, value_type, default, label));
            return Self::Defaulted { pointer: offset, message: message.into(), value };
        }
        match Self::slot(schema, offset, value_type, default, label) {
            value @ Self::Data { width, .. } if schema.default_is_null(parent, field) => {
                Self::Unfilled { offset, width, value: Box::new(value) }
            }
            value => value,
        }
    }

    fn group(schema: &Schema, group: StructIndex, label: Option<&Logical>) -> Self {
        let definition = schema.structure(group);
        match (schema.optional_value(group), definition.discriminant_offset) {
            (Some(value), Some(discriminant_offset)) => Self::Optional {
                discriminant_offset,
                value: Box::new(Self::new(schema, definition, value, label)),
            },
            _ => Self::Group(group),
        }
    }

    fn slot(
        schema: &Schema,
        offset: u32,
        value_type: &Type,
        default: &DefaultValue,
        label: Option<&Logical>,
    ) -> Self {
        match value_type {
            Type::Void => Self::Void,
            Type::Text if label == Some(&Logical::Json) => Self::Json { pointer: offset },
            Type::Text => Self::Text { pointer: offset },
            Type::Data => Self::Bytes { pointer: offset },
            Type::Struct(structure) => Self::Struct { pointer: offset, structure: *structure },
            Type::List(element) => {
                Self::List { pointer: offset, list: ListPlan::new(schema, element, label) }
            }
            data => {
                let (scalar, width) =
                    Scalar::new(data).zip(data_bits(data)).expect("all other types are data");
                Self::Data { offset, width, scalar, default: default.bits() }
            }
        }
    }
}

impl ListPlan {
    fn new(schema: &Schema, element: &Type, label: Option<&Logical>) -> Self {
        let size = element_size(schema, element);
        let element = match element {
            Type::Void => ElementPlan::Void,
            Type::Text if label == Some(&Logical::Json) => ElementPlan::Json,
            Type::Text => ElementPlan::Text,
            Type::Data => ElementPlan::Bytes,
            Type::Struct(entry) if label == Some(&Logical::Map) => ElementPlan::Entry(*entry),
            Type::Struct(structure) => ElementPlan::Struct(*structure),
            Type::List(inner) => ElementPlan::List(Box::new(Self::new(schema, inner, label))),
            data => ElementPlan::Data(Scalar::new(data).expect("all other types are data")),
        };
        Self { size, element }
    }
}

impl Scalar {
    fn new(value_type: &Type) -> Option<Self> {
        Some(match value_type {
            Type::Bool => Self::Bool,
            Type::Int8 => Self::Int8,
            Type::Int16 => Self::Int16,
            Type::Int32 => Self::Int32,
            Type::Int64 => Self::Int64,
            Type::UInt8 => Self::UInt8,
            Type::UInt16 => Self::UInt16,
            Type::UInt32 => Self::UInt32,
            Type::UInt64 => Self::UInt64,
            Type::Float32 => Self::Float32,
            Type::Float64 => Self::Float64,
            Type::Enum(index) => Self::Enum(*index),
            Type::Void | Type::Text | Type::Data | Type::Struct(_) | Type::List(_) => return None,
        })
    }
}

fn json_string(text: &str) -> Box<[u8]> {
    crate::json_text::quoted(text).into_bytes().into()
}
