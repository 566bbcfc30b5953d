//! Maps a schema to that of Parquet, and splits nested values into columns. All fields are optional.

use std::sync::Arc;

use hollowcast::schema::{Field, FieldKind, Schema, StructIndex, Type};
use parquet::basic::{LogicalType, Repetition};
use parquet::schema::types::{Type as ParquetType, TypePtr};

use super::column::Column;
use crate::export::values;
use crate::ingest::json_lines::Value;

/// A field or the element of a list.
pub(super) enum Node<'s> {
    /// The index of a column.
    Value(usize),
    Object(&'s [Field], Vec<Self>),
    List(Box<Self>),
}

/// The position of a value in its record.
#[derive(Clone, Copy, Default)]
pub(super) struct Levels {
    /// Number of optional and repeated fields on the path that are present.
    pub(super) definition: i16,
    /// Depth of the list that the value continues; 0 at the beginning of a record.
    pub(super) repetition: i16,
    /// Number of lists on the path.
    lists: i16,
}

impl Levels {
    /// Returns the levels inside an optional field with this value.
    fn within(self, value: Value<'_>) -> Self {
        Self { definition: self.definition + i16::from(!matches!(value, Value::Null)), ..self }
    }
}

impl Node<'_> {
    /// Adds a value to the columns. A null or an empty list adds a null to each column below it.
    pub(super) fn add(&self, value: Value<'_>, mut levels: Levels, columns: &mut [Column]) {
        match (self, value) {
            (Self::Value(column), _) => columns[*column].add(value, levels),
            (Self::Object(fields, nodes), Value::Object(members)) => {
                for (node, value) in nodes.iter().zip(values(fields, members)) {
                    node.add(value, levels.within(value), columns);
                }
            }
            (Self::List(node), Value::List(elements)) if elements.count() > 0 => {
                levels.definition += 1;
                levels.lists += 1;
                for value in elements {
                    node.add(value, levels.within(value), columns);
                    levels.repetition = levels.lists;
                }
            }
            (Self::Object(_, nodes), _) => {
                nodes.iter().for_each(|node| node.add(Value::Null, levels, columns));
            }
            (Self::List(node), _) => node.add(Value::Null, levels, columns),
        }
    }
}

/// Creates the nodes of a record type, with their types in Parquet.
pub(super) struct Layout<'s> {
    schema: &'s Schema,
    /// The structs on the current path.
    open: Vec<StructIndex>,
    /// An empty column for each [`Node::Value`].
    pub(super) columns: Vec<Column>,
}

impl<'s> Layout<'s> {
    pub(super) fn new(schema: &'s Schema) -> Self {
        Self { schema, open: Vec::new(), columns: Vec::new() }
    }

    pub(super) fn root(&mut self, structure: StructIndex) -> (Node<'s>, TypePtr) {
        let (node, fields) = self.object(structure);
        (node, valid(ParquetType::group_type_builder("schema").with_fields(fields).build()))
    }

    fn object(&mut self, structure: StructIndex) -> (Node<'s>, Vec<TypePtr>) {
        let fields = &self.schema.structure(structure).fields;
        self.open.push(structure);
        let (nodes, types) = fields.iter().map(|field| self.field(field.shown_name(), field)).unzip();
        self.open.pop();
        (Node::Object(fields, nodes), types)
    }

    fn field(&mut self, name: &str, field: &Field) -> (Node<'s>, TypePtr) {
        match &field.kind {
            FieldKind::Slot { value_type, .. } => self.value(name, value_type),
            FieldKind::Group(group) => match self.schema.optional_value(*group) {
                Some(value) => self.field(name, value),
                None => self.value(name, &Type::Struct(*group)),
            },
        }
    }

    fn value(&mut self, name: &str, value_type: &Type) -> (Node<'s>, TypePtr) {
        let group = ParquetType::group_type_builder(name).with_repetition(Repetition::OPTIONAL);
        match value_type {
            Type::List(element) => {
                let (node, element) = self.value("element", element);
                let list = ParquetType::group_type_builder("list").with_repetition(Repetition::REPEATED);
                let group = group.with_fields(vec![valid(list.with_fields(vec![element]).build())]);
                (Node::List(Box::new(node)), valid(group.with_logical_type(Some(LogicalType::List)).build()))
            }
            Type::Struct(structure) if self.can_nest(*structure) => {
                let (node, fields) = self.object(*structure);
                (node, valid(group.with_fields(fields).build()))
            }
            _ => {
                let (column, physical, logical) = Column::new(value_type);
                self.columns.push(column);
                let value = ParquetType::primitive_type_builder(name, physical).with_logical_type(logical);
                (Node::Value(self.columns.len() - 1), valid(value.build()))
            }
        }
    }

    /// Parquet has neither recursive nor empty groups.
    fn can_nest(&self, structure: StructIndex) -> bool {
        !self.open.contains(&structure) && !self.schema.structure(structure).fields.is_empty()
    }
}

fn valid(built: parquet::errors::Result<ParquetType>) -> TypePtr {
    Arc::new(built.expect("the logical and physical types match"))
}
