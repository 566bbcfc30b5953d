//! Writes the columns that the path of a file states.

use hollowcast::internal::wire::StructPosition;
use hollowcast::schema::Type;

use super::record::{RecordEncoder, Target, null_key, unknown};
use super::scalar::cell_value;
use super::structure::find;
use crate::ingest::bytes::{Fault, shown};
use crate::ingest::rows::PartitionColumn;
use crate::ingest::rows::json_lines::Value;

impl<'s> Target<'s> {
    /// Returns the paths of the key fields that the file itself must have.
    pub(super) fn key_in_file(&self) -> impl Iterator<Item = &Vec<&'s str>> {
        self.key.iter().filter(|path| !self.partition.iter().any(|column| is_path_of(path, column)))
    }
}

impl RecordEncoder<'_> {
    /// Writes a partition column of the file.
    pub(super) fn partition_column(
        &mut self,
        root: StructPosition,
        column: &PartitionColumn,
    ) -> Result<(), Fault> {
        let target = self.target;
        let definition = target.schema().structure(target.record_type.structure);
        let field = find(definition, 0, &column.name).map(|at| &definition.fields[at]);
        match (field, &column.value) {
            (_, None) if target.key.iter().any(|path| is_path_of(path, column)) => Err(null_key(&[])),
            (None, None) => Ok(()),
            (None, Some(text)) => Err(unknown(&definition.name, shown(text))),
            (Some(field), None) => self.field(root, definition, field, Value::Null),
            (Some(field), Some(text)) => {
                let value = match target.cell_type(field) {
                    None | Some(Type::Text | Type::Data | Type::Enum(_)) => Value::Text(text),
                    Some(other) => cell_value(other, column.plain()),
                };
                self.field(root, definition, field, value)
            }
        }
    }
}

fn is_path_of(path: &[&str], column: &PartitionColumn) -> bool {
    matches!(path, [name] if *name == column.name)
}
