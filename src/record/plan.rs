//! Where the fields of a Rust type are in the records of one schema.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::schema::unfilled_defaults::SchemaDefaults;
use crate::schema::{DefaultValue, Field, FieldKind, Logical, Schema, StructDefinition, StructIndex, Type};
use crate::wire::mapping::MappingError;
use crate::wire::{ElementSize, data_bits};

/// The remedy for a stored type that cannot hold a value.
pub(super) const REPLACE: &str = "publish all records with `replace_type` to change the stored type";

/// The places of all values of a record type.
#[derive(Debug)]
pub struct Plan {
    pub(super) schema: Arc<Schema>,
    pub(super) root: Node,
    /// The nodes of each [`Form::Members`], in the order of the Rust type. Those of the record come first.
    pub(super) members: Vec<Vec<Node>>,
    /// The fields of the stored key.
    pub(crate) key: Vec<Node>,
    /// By struct or group, the fields that the Rust type has, including those that the schema lacks.
    pub(crate) used: BTreeMap<StructIndex, BTreeSet<String>>,
}

impl Plan {
    /// Returns the node of the single values in a field of the record.
    pub(crate) fn leaf(&self, field: usize) -> &Node {
        let mut node = &self.members[0][field];
        while let Form::Optional(inner) | Form::List(inner, _) = &node.form {
            node = inner;
        }
        node
    }
}

/// The place of a value, in a field or in the elements of a list.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent properties")]
pub(crate) struct Node {
    pub(super) name: String,
    pub(super) form: Form,
    pub(crate) value_type: Type,
    pub(super) label: Option<Logical>,
    /// The logical type of the Rust type, if the dataset has plain text instead.
    pub(crate) lacking_label: Option<Logical>,
    pub(super) offset: u32,
    pub(super) default: DefaultValue,
    /// The offset and the value of the discriminant that selects the field in its union.
    pub(super) arm: Option<(u32, u16)>,
    /// The same for the value of an optional group.
    pub(super) some: Option<(u32, u16)>,
    pub(super) is_group: bool,
    pub(super) is_map_key: bool,
    pub(super) is_nullable: bool,
    /// The number of its bits, if the value is null in the records where all of them are zero.
    pub(super) unfilled_width: Option<u32>,
    /// Whether the schema keeps the elements sorted.
    pub(super) is_sorted: bool,
    /// Whether the stored bits are the value, without a conversion, a union or a default.
    pub(super) is_exact: bool,
    /// The same for the records in which `arm` and `some` select the field.
    pub(super) is_exact_if_selected: bool,
    /// Whether the value is in the key or in an index.
    pub(super) is_searched: bool,
    /// Whether the value consists of fields of the struct around it.
    pub(super) is_flattened: bool,
    /// The stored fields with the other names of the member. They count in records where this one is null.
    pub(super) aliases: Vec<Node>,
}

/// How the stored value stands for the Rust type.
#[derive(Clone, Debug)]
pub(super) enum Form {
    /// The schema has no such field.
    Missing,
    Scalar,
    /// An integer as text, as in the keys of a map from JSON or Go.
    Digits,
    /// Null is `None`. The inner node has the same place.
    Optional(Box<Node>),
    /// A struct whose only field is the option.
    Wrapped(Box<Node>),
    List(Box<Node>, ElementSize),
    /// A struct, tuple or enum, with its position in [`Plan::members`].
    Members(usize),
    /// A map that was inferred as a struct: the node of the keys, and a field for each.
    Object(Box<Node>, Vec<Node>),
    /// An enum whose variant is named by a field.
    Tagged {
        tag: Box<Node>,
        /// The names and aliases of the variants, with their positions.
        names: Vec<(&'static str, usize)>,
        /// The position of the variants in [`Plan::members`].
        variants: usize,
    },
    /// A flattened option. It is `None` if it has fields, and all of them are null.
    FlattenedOption {
        content: Box<Node>,
        fields: Option<Vec<Node>>,
    },
    /// A place that does not fit the Rust type. Only the records that use it are refused.
    Unreadable(Box<MappingError>),
}

impl Node {
    /// Returns the place of the elements of a list.
    pub(super) fn element(value_type: Type, label: Option<Logical>) -> Self {
        Self {
            name: String::new(),
            form: Form::Missing,
            is_nullable: matches!(value_type, Type::Text | Type::Data | Type::List(_)),
            unfilled_width: None,
            is_sorted: label == Some(Logical::Map),
            value_type,
            label,
            lacking_label: None,
            offset: 0,
            default: DefaultValue::Zero,
            arm: None,
            some: None,
            is_group: false,
            is_map_key: false,
            is_exact: false,
            is_exact_if_selected: false,
            is_searched: false,
            is_flattened: false,
            aliases: Vec::new(),
        }
    }

    /// Returns the place of a field. An optional group stands for its value.
    pub(super) fn field(schema: &Schema, parent: &StructDefinition, field: &Field) -> Self {
        let node = match &field.kind {
            FieldKind::Group(group) => match schema.optional_value(*group) {
                Some(value) => {
                    let value = Self::field(schema, schema.structure(*group), value);
                    Self { some: value.arm, ..value }
                }
                None => Self { is_group: true, ..Self::element(Type::Struct(*group), None) },
            },
            FieldKind::Slot { offset, value_type, default } if schema.default_is_null(parent, field) => {
                Self {
                    offset: *offset,
                    default: data_bits(value_type).map_or(DefaultValue::Zero, |_| default.clone()),
                    is_nullable: true,
                    unfilled_width: data_bits(value_type),
                    ..Self::element(value_type.clone(), schema.logical(parent, field).cloned())
                }
            }
            FieldKind::Slot { offset, value_type, default } => Self {
                offset: *offset,
                default: default.clone(),
                is_nullable: data_bits(value_type).is_none() && *default == DefaultValue::Zero,
                ..Self::element(value_type.clone(), schema.logical(parent, field).cloned())
            },
        };
        let arm = parent.discriminant_offset.zip(field.discriminant);
        Self {
            name: field.shown_name().to_owned(),
            arm,
            is_nullable: node.is_nullable || arm.is_some(),
            is_sorted: node.is_sorted || field.collection.is_some(),
            ..node
        }
    }

    /// Describes the stored type for an error.
    pub(super) fn type_name(&self, schema: &Schema) -> String {
        self.label.as_ref().map_or_else(|| schema.type_name(&self.value_type), ToString::to_string)
    }
}
