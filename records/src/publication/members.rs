//! Members that JSON lacks: rare ones, which come and go, and the key of records that are wrapped in an object.

use hollowcast::dynamic::{DynamicStruct, DynamicValue};
use hollowcast::schema::infer::{ObjectShape, Shape};
use hollowcast::state::Row;
use hollowcast::{Error, ErrorKind, Result, State};
use rayon::prelude::*;

use super::column::has_member;
use super::types::TypeInput;
use crate::ingest::Format;

impl TypeInput {
    /// Whether all files are JSON, which leaves out the members without a value.
    fn is_json(&self) -> bool {
        self.sources.iter().all(|source| matches!(source.format(), Format::Json | Format::JsonLines))
    }

    /// Returns how many records of `newest` have a member that the files lack, and of how many, if that is at most half of them.
    pub(super) fn rare_member(&self, name: &str, newest: &State) -> Option<(u64, u64)> {
        let (schema, table) =
            (newest.schema(), newest.table(&self.name).filter(|table| self.is_json() && !table.is_empty())?);
        let structure = schema.record_type(schema.find_type(&self.name)?).structure;
        let field = schema.structure(structure).fields.iter().find(|field| field.shown_name() == name)?;
        let has_value = |row: &Row<'_>| {
            let value = DynamicStruct::new(schema, structure, row.reader()).value(field);
            let value = if let Ok(DynamicValue::Struct(group)) = value {
                group.as_optional().unwrap_or(value)
            } else {
                value
            };
            !matches!(value, Ok(DynamicValue::Null))
        };
        let parts: Vec<_> = table.parts().collect();
        let count = parts.into_par_iter().map(|rows| rows.filter(has_value).count() as u64).sum();
        (2 * count <= table.len()).then_some((count, table.len()))
    }

    /// Refuses objects that lack the key, but have an array of objects that seem to be the records.
    pub(super) fn refuse_wrapper(&self, key: &[String], records: &ObjectShape) -> Result<()> {
        let Some(column) = key.iter().find(|column| self.is_json() && !has_member(records, column)) else {
            return Ok(());
        };
        let Some(path) = array_in(records, column) else { return Ok(()) };
        let (file, array) = (self.sources[records.side.first.file as usize].name(), path.join("."));
        let steps: String = path.iter().map(|name| format!("[{}]", serde_json::Value::from(*name))).collect();
        let problem = format!(
            "{file}: the key `{column}` is missing, and the records seem to be the array in `{array}`: \
             publish only that array, which `jq '.{steps}'` extracts"
        );
        Err(Error::new(ErrorKind::Invalid, problem))
    }
}

/// Returns the path of the first array whose objects have a column.
fn array_in<'o>(object: &'o ObjectShape, column: &str) -> Option<Vec<&'o str>> {
    let within = |shape: &'o Shape| match shape.list().and_then(|list| list.element.object()) {
        Some(elements) if has_member(elements, column) => Some(Vec::new()),
        _ => array_in(shape.object()?, column),
    };
    object
        .members()
        .iter()
        .find_map(|member| Some([vec![member.name.as_str()], within(&member.shape)?].concat()))
}
