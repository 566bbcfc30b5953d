//! Shows the first pass over a table what the dataset has of its type.

use hollowcast::State;
use hollowcast::state::Table;

use super::types::TypeInput;
use crate::filter::values::FieldValue;
use crate::ingest::{KeyParser, StoredRecords};

/// The records of a type in the newest version.
pub(super) struct NewestRecords<'n> {
    input: &'n TypeInput,
    newest: &'n State,
    table: &'n Table,
    /// `None` for a type without a key.
    parser: Option<KeyParser>,
}

impl<'n> NewestRecords<'n> {
    pub(super) fn of(input: &'n TypeInput, newest: &'n State) -> Option<Self> {
        let parser = KeyParser::new(newest.schema(), newest.schema().find_type(&input.name)?).ok();
        Some(Self { input, newest, table: newest.table(&input.name)?, parser })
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
}

impl StoredRecords for NewestRecords<'_> {
    fn has_key(&self, cell_of: &dyn Fn(&str) -> Option<String>) -> bool {
        let key = self.parser.as_ref().and_then(|parser| parser.of_cells(cell_of));
        key.is_some_and(|key| self.table.get_bytes(&key).is_some())
    }

    fn any_text(&self, field: &str, test: &mut dyn FnMut(&str) -> bool) -> bool {
        let Some(field) = self.input.field_in(self.newest.schema(), field) else { return false };
        let mut values = Vec::new();
        self.table.rows().any(|row| {
            field.read(row, &mut values).is_ok()
                && values.drain(..).filter_map(FieldValue::text).any(|text| !text.is_empty() && test(text))
        })
    }
}
