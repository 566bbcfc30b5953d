//! Turns plain values into the words of a record.

use hollowcast::Schema;
use hollowcast::dynamic::{PointerPosition, RecordBuilder, StructPosition};
use hollowcast::internal::wire::{CopyPlans, element_size};
use hollowcast::schema::{FieldKind, StructIndex, Type, TypeIndex};

use super::value::Value;

/// Encodes records of one schema.
pub(crate) struct Encoder {
    schema: Schema,
    plans: CopyPlans,
}

impl Encoder {
    /// An encoder for records of `schema`.
    pub(crate) fn new(schema: Schema) -> Self {
        Self { plans: CopyPlans::new(&schema), schema }
    }

    /// The schema.
    pub(crate) fn schema(&self) -> &Schema {
        &self.schema
    }

    /// The record of the type `name` with these values, one for each field.
    pub(crate) fn words(&self, name: &str, values: &[Value]) -> Vec<u64> {
        let mut builder = RecordBuilder::new();
        let index = self.structure(name);
        let structure = self.schema.structure(index);
        let root = builder.root(structure.data_words, structure.pointer_words).expect("a small record");
        self.fill(&mut builder, root, index, values);
        builder.words().to_vec()
    }

    /// The bytes of that record's canonical message, by which a record without a key is looked up.
    pub(crate) fn message_bytes(&self, name: &str, values: &[Value]) -> Vec<u8> {
        let mut message = Vec::new();
        let words = self.words(name, values);
        self.plans.copy_words(self.structure(name), &words, &mut message).expect("a record of the schema");
        message.iter().flat_map(|word| word.to_le_bytes()).collect()
    }

    fn structure(&self, name: &str) -> StructIndex {
        let index: TypeIndex = self.schema.find_type(name).expect("a type of the schema");
        self.schema.record_type(index).structure
    }

    fn fill(
        &self,
        builder: &mut RecordBuilder,
        at: StructPosition,
        structure: StructIndex,
        values: &[Value],
    ) {
        let definition = self.schema.structure(structure);
        for (field, value) in definition.fields.iter().zip(values) {
            match &field.kind {
                FieldKind::Group(group) if *value != Value::Null => {
                    let group = self.schema.structure(*group);
                    builder.select_arm(at, group, &group.fields[1]);
                    self.put(builder, at, &group.fields[1], value);
                }
                FieldKind::Group(_) => (),
                FieldKind::Slot { .. } => self.put(builder, at, field, value),
            }
        }
    }

    fn put(
        &self,
        builder: &mut RecordBuilder,
        at: StructPosition,
        field: &hollowcast::schema::Field,
        value: &Value,
    ) {
        let FieldKind::Slot { offset, value_type, .. } = &field.kind else {
            unreachable!("no schema of the test has groups in groups")
        };
        match bits(value_type, value) {
            Some(bits) => builder.set_bits(at, field, bits),
            None => self.point(builder, builder.pointer(at, *offset), value_type, value),
        }
    }

    fn point(&self, builder: &mut RecordBuilder, at: PointerPosition, value_type: &Type, value: &Value) {
        match (value_type, value) {
            (_, Value::Null) => builder.set_null(at),
            (_, Value::Text(text)) => builder.set_text(at, text).expect("a short text"),
            (_, Value::Data(data)) => builder.set_data(at, data).expect("short data"),
            (Type::Struct(index), Value::Struct(fields)) => {
                let structure = self.schema.structure(*index);
                let inner = builder.init_struct(at, structure.data_words, structure.pointer_words);
                self.fill(builder, inner.expect("a small record"), *index, fields);
            }
            (Type::List(element), Value::List(elements)) => self.list(builder, at, element, elements),
            other => unreachable!("{other:?} do not match"),
        }
    }

    fn list(&self, builder: &mut RecordBuilder, at: PointerPosition, element: &Type, elements: &[Value]) {
        let size = element_size(&self.schema, element);
        let list = builder.init_list(at, size, elements.len() as u32).expect("a short list");
        for (index, value) in (0..).zip(elements) {
            match (bits(element, value), element, value) {
                (Some(bits), _, _) => builder.set_element(list, index, bits),
                (None, Type::Struct(structure), Value::Struct(fields)) => {
                    self.fill(builder, builder.element_struct(list, index), *structure, fields);
                }
                _ => self.point(builder, builder.element_pointer(list, index), element, value),
            }
        }
    }
}

/// The bits of a value that lies in the data section; `None` for pointers.
fn bits(value_type: &Type, value: &Value) -> Option<u64> {
    Some(match value {
        Value::Bool(value) => u64::from(*value),
        Value::UInt(value) | Value::Float(value) => *value,
        Value::Int(value) if *value_type == Type::Int16 => u64::from(*value as u16),
        Value::Int(value) => *value as u64,
        Value::Enum(value) => u64::from(*value),
        Value::Null | Value::Text(_) | Value::Data(_) | Value::Struct(_) | Value::List(_) => return None,
    })
}
