//! Turns the text of a row into a record.

use std::borrow::Cow;
use std::error::Error;

use hollowcast::internal::wire::{
    ElementSize, KeyPlan, Pointer, PointerPosition, RecordBuilder, StructPosition, StructReader, element_size,
};
use hollowcast::schema::{Field, FieldKind, Logical, StructDefinition, Type};
use hollowcast::{Result, Schema};

use crate::field_type::{FieldType, Spelling};
use crate::mapping::{MappedField, MappedTable, field_of};
use crate::text::{self, Token};
use crate::{invalid, scalar};

/// The reason why a value does not fit its field.
type Fault = Box<dyn Error + Send + Sync>;

/// The value of a column in a row.
#[derive(Clone, Copy)]
pub(crate) enum Cell<'c> {
    Null,
    Text(&'c [u8]),
    /// The value that this record has in the same field, which is a pointer.
    Kept(StructReader<'c>),
}

/// Encodes the rows of a table. The writer checks the values of logical types, and gives them their spelling.
pub(crate) struct Encoder {
    pub(crate) table: String,
    pub(crate) type_name: String,
    /// The indexes of the key's columns.
    pub(crate) key: Vec<usize>,
    pub(crate) targets: Vec<Target>,
    keys: KeyPlan,
    widths: (u16, u16),
}

/// Where the values of a column go.
pub(crate) struct Target {
    pub(crate) column: String,
    pub(crate) column_index: usize,
    /// The name of the field for users.
    pub(crate) shown_name: String,
    /// The name of the field, or of the optional group around it.
    pub(crate) name: String,
    pub(crate) kind: FieldType,
    /// The optional group around the field.
    group: Option<StructDefinition>,
    field: Field,
    offset: u32,
    /// The type of the field, or of its elements.
    value_type: Type,
    element: ElementSize,
}

impl Encoder {
    pub(crate) fn new(
        schema: &Schema,
        MappedTable { table, type_name, fields, .. }: MappedTable<'_>,
    ) -> Self {
        let index = schema.find_type(&type_name).expect("it was declared");
        let structure = schema.structure(schema.record_type(index).structure);
        let targets = fields.into_iter().map(|MappedField { name, column_index, kind }| {
            let outer = field_of(structure, &name);
            let (group, field) = match outer.kind {
                FieldKind::Group(group) => (
                    Some(schema.structure(group).clone()),
                    schema.optional_value(group).expect("it was declared so"),
                ),
                FieldKind::Slot { .. } => (None, outer),
            };
            let FieldKind::Slot { offset, value_type, .. } = &field.kind else {
                unreachable!("a value is no group")
            };
            let element = element_size(schema, value_type.innermost());
            Target {
                column: table.columns[column_index].name.clone(),
                column_index,
                shown_name: name,
                name: outer.name.clone(),
                kind,
                group,
                field: field.clone(),
                offset: *offset,
                value_type: value_type.innermost().clone(),
                element,
            }
        });
        let place = |name: &String| table.columns.iter().position(|column| column.name == *name);
        Self {
            table: table.to_string(),
            key: table.key().iter().filter_map(place).collect(),
            targets: targets.collect(),
            keys: KeyPlan::new(schema, index),
            widths: (structure.data_words, structure.pointer_words),
            type_name,
        }
    }

    /// Builds the record of a row, whose cells `cell` returns by the index of their column.
    pub(crate) fn encode<'c>(
        &self,
        builder: &mut RecordBuilder,
        cell: impl Fn(usize) -> Cell<'c>,
    ) -> Result<()> {
        self.encode_targets(builder, self.targets.iter(), &cell)
    }

    /// Returns the bytes of a row's key.
    pub(crate) fn key_bytes<'c>(
        &self,
        builder: &mut RecordBuilder,
        cell: impl Fn(usize) -> Cell<'c>,
    ) -> Result<Vec<u8>> {
        let of_key = self.targets.iter().filter(|target| self.key.contains(&target.column_index));
        self.encode_targets(builder, of_key, &cell)?;
        let mut bytes = Vec::new();
        self.keys.write_bytes(builder.reader(), &mut bytes).map_err(invalid)?;
        Ok(bytes)
    }

    fn encode_targets<'c, 't>(
        &self,
        builder: &mut RecordBuilder,
        targets: impl Iterator<Item = &'t Target>,
        cell: &impl Fn(usize) -> Cell<'c>,
    ) -> Result<()> {
        let root = builder.root(self.widths.0, self.widths.1).map_err(invalid)?;
        for target in targets {
            target
                .set(builder, root, cell(target.column_index))
                .map_err(|fault| self.misfit(Some(target), &fault.to_string(), cell))?;
        }
        Ok(())
    }
}

impl Target {
    fn set(&self, builder: &mut RecordBuilder, root: StructPosition, cell: Cell<'_>) -> Result<(), Fault> {
        let text = match cell {
            Cell::Null => return Ok(()),
            Cell::Kept(record) => return self.keep(builder, builder.pointer(root, self.offset), record),
            Cell::Text(text) => str::from_utf8(text)?,
        };
        if !self.kind.is_pointer() {
            if let Some(group) = &self.group {
                builder.select_arm(root, group, &self.field);
            }
            builder.set_bits(root, &self.field, scalar::bits(&self.value_type, text)?);
            return Ok(());
        }
        let pointer = builder.pointer(root, self.offset);
        match (&self.kind.stored, &self.kind.label) {
            (Type::List(_), _) => self.set_list(builder, pointer, text),
            (_, Some(Logical::Json)) if self.kind.is_array => {
                Ok(builder.set_text(pointer, &self.array_as_json(text))?)
            }
            _ => self.set_pointer(builder, pointer, text),
        }
    }

    fn set_pointer(
        &self,
        builder: &mut RecordBuilder,
        pointer: PointerPosition,
        text: &str,
    ) -> Result<(), Fault> {
        match (self.kind.stored.innermost(), self.kind.spelling) {
            (Type::Data, Spelling::Bytes) => {
                builder.set_data(pointer, &text::bytes(text).ok_or("it is not hexadecimal")?)
            }
            (Type::Data, _) => builder.set_data(pointer, text.as_bytes()),
            (_, Spelling::Moment) if self.kind.label.is_some() => {
                builder.set_text(pointer, &text::without_era(text))
            }
            _ => builder.set_text(pointer, text),
        }?;
        Ok(())
    }

    fn set_list(
        &self,
        builder: &mut RecordBuilder,
        pointer: PointerPosition,
        text: &str,
    ) -> Result<(), Fault> {
        let tokens: Vec<_> = text::array_tokens(text).collect();
        let [Token::Open, tokens @ .., Token::Close] = &tokens[..] else {
            return Err("it is not a complete array".into());
        };
        let values = tokens.iter().map(|token| match token {
            Token::Value(value) => Ok(value),
            Token::Null => Err("the array contains a null"),
            _ => Err("the array has several dimensions"),
        });
        let values: Vec<_> = values.collect::<Result<_, _>>()?;
        let list = builder.init_list(pointer, self.element, values.len() as u32)?;
        for (at, value) in (0..).zip(&values) {
            match self.kind.stored.innermost() {
                Type::Text | Type::Data => {
                    self.set_pointer(builder, builder.element_pointer(list, at), value)?;
                }
                _ => builder.set_element(list, at, scalar::bits(&self.value_type, value)?),
            }
        }
        Ok(())
    }

    /// Copies the value from an earlier record.
    fn keep(
        &self,
        builder: &mut RecordBuilder,
        to: PointerPosition,
        record: StructReader<'_>,
    ) -> Result<(), Fault> {
        let is_text = *self.kind.stored.innermost() == Type::Text;
        let copy = |builder: &mut RecordBuilder, to, from: Pointer<'_>| -> Result<(), Fault> {
            match from.list()? {
                Some(value) if is_text => builder.set_text(to, value.text()?)?,
                Some(value) => builder.set_data(to, value.data()?)?,
                None => {}
            }
            Ok(())
        };
        let from = record.pointer(self.offset)?;
        let (Type::List(element), Some(values)) = (&self.kind.stored, from.list()?) else {
            return copy(builder, to, from);
        };
        let values = values.expect(self.element)?;
        let list = builder.init_list(to, self.element, values.len())?;
        for at in 0..values.len() {
            match **element {
                Type::Text | Type::Data => {
                    copy(builder, builder.element_pointer(list, at), values.pointer(at)?)?;
                }
                _ => builder.set_element(list, at, values.bits(at)),
            }
        }
        Ok(())
    }

    fn array_as_json(&self, text: &str) -> String {
        let mut json = String::new();
        for token in text::array_tokens(text) {
            if token != Token::Close && !json.is_empty() && !json.ends_with('[') {
                json.push(',');
            }
            json.push_str(&match token {
                Token::Open => "[".into(),
                Token::Close => "]".into(),
                Token::Null => "null".into(),
                Token::Value(value) => self.value_as_json(value),
            });
        }
        json
    }

    fn value_as_json<'v>(&self, value: Cow<'v, str>) -> Cow<'v, str> {
        match self.kind.spelling {
            Spelling::Bool => if value == "t" { "true" } else { "false" }.into(),
            Spelling::Json => value,
            // JSON has neither NaN nor infinities.
            Spelling::Number if value.ends_with(|last: char| last.is_ascii_digit()) => value,
            _ => serde_json::Value::from(value).to_string().into(),
        }
    }
}
