//! Shows the first pass over a table what the dataset has of its type.

use std::collections::HashMap;

use hollowcast::State;
use hollowcast::internal::prelude::*;
use hollowcast::internal::schema::fields_by_column;
use hollowcast::internal::wire::{DynamicStruct, DynamicValue};
use hollowcast::schema::{Field, StructIndex};
use hollowcast::state::{Row, Table};

use super::types::TypeInput;
use crate::ingest::{CellOf, KeyParser, StoredRecords};

/// The records of a type in the newest version.
pub(super) struct NewestRecords<'n> {
    input: &'n TypeInput,
    newest: &'n State,
    table: &'n Table,
    structure: StructIndex,
    fields: HashMap<&'n str, &'n Field>,
    /// `None` for a type without a key.
    parser: Option<KeyParser>,
}

impl<'n> NewestRecords<'n> {
    pub(super) fn of(input: &'n TypeInput, newest: &'n State) -> Option<Self> {
        let (schema, index) = (newest.schema(), newest.schema().find_type(&input.name)?);
        let (structure, parser) = (schema.record_type(index).structure, KeyParser::new(schema, index).ok());
        let fields = fields_by_column(schema.structure(structure));
        Some(Self { input, newest, table: newest.table(&input.name)?, structure, fields, parser })
    }

    /// Returns a key to remove that the dataset has only without the spaces around it.
    pub(super) fn padded_deletion(&self) -> Option<String> {
        let parser = self
            .parser
            .as_ref()
            .filter(|_| self.input.key_or_known(Some(self.newest.schema())).len() == 1)?;
        let absent = self.input.deletes.iter().filter(|key| self.table.get_bytes(key).is_none());
        let mut keys = absent.map(|key| parser.text(key).into_owned());
        keys.find(|key| key.trim() != key && self.has_key(&|_| Some(key.trim().to_owned())))
    }

    fn row(&self, cell_of: CellOf<'_>) -> Option<Row<'n>> {
        self.table.get_bytes(&self.parser.as_ref()?.of_cells(cell_of)?)
    }

    fn has_text(&self, row: Row<'_>, field: &Field, test: &mut dyn FnMut(&str) -> bool) -> bool {
        row.with_whole(|record| {
            let record = DynamicStruct::new(self.newest.schema(), self.structure, record);
            record.value(field).is_ok_and(|value| has_text(value, test))
        })
    }
}

impl StoredRecords for NewestRecords<'_> {
    fn has_key(&self, cell_of: CellOf<'_>) -> bool {
        self.row(cell_of).is_some()
    }

    fn text_of(&self, cell_of: CellOf<'_>, field: &str) -> Option<String> {
        let mut found = None;
        self.has_text(self.row(cell_of)?, self.fields.get(field)?, &mut |text| {
            found = Some(text.to_owned());
            true
        });
        found
    }

    fn any_text(&self, field: &str, test: &mut dyn FnMut(&str) -> bool) -> bool {
        let Some(&field) = self.fields.get(field) else { return false };
        self.table.rows().any(|row| self.has_text(row, field, test))
    }
}

/// Tells whether a value is a text that is not empty and passes `test`, or has one as an element or optional value.
fn has_text(value: DynamicValue<'_>, test: &mut dyn FnMut(&str) -> bool) -> bool {
    match value {
        DynamicValue::Text(text) => !text.is_empty() && test(text),
        DynamicValue::List(list) => list.iter().flatten().any(|element| has_text(element, test)),
        DynamicValue::Struct(group) => {
            group.as_optional().and_then(Result::ok).is_some_and(|inner| has_text(inner, test))
        }
        _ => false,
    }
}
