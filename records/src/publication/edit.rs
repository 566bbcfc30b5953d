//! Changes of single records, as a command line states them.

use hollowcast::advice::{Advice, Message};
use hollowcast::internal::producer::Caveats;
use hollowcast::internal::unfilled::FieldsByType;
use hollowcast::schema::{FieldKind, FieldPath, Logical, Schema, Type, TypeIndex};
use hollowcast::state::{Row, Table};
use hollowcast::tools::json::JsonPrinter;
use hollowcast::{Error, ErrorKind, Result};
use serde_json::Value;

use super::losses::Lacking;
use super::members::{Differences, Zeroed};
use super::types::TypeInput;
use super::{Content, InputOptions, OptionsError, Records};
use crate::ingest::{Format, KeyParser, Source, observe};
use crate::{RecordKey, record_json};

/// Prepares changes to existing records of a table. Keys are written as [`KeyParser`] reads them.
pub struct Edit<'s> {
    schema: &'s Schema,
    table: &'s Table,
    index: TypeIndex,
    parser: KeyParser,
}

impl<'s> Edit<'s> {
    /// Begins to edit a table of a state with `schema`. Refuses a type without a key.
    pub fn new(schema: &'s Schema, table: &'s Table) -> Result<Self> {
        let index = schema.find_type(table.name()).expect("a table is of a type of its schema");
        Ok(Self { schema, table, index, parser: KeyParser::new(schema, index)? })
    }

    /// Returns the change that removes records.
    ///
    /// # Errors
    /// `NotFound` if one of them does not exist.
    pub fn delete(&self, keys: &[String]) -> Result<Records> {
        let mut input = TypeInput::new(self.table.name());
        input.deletes = keys.iter().map(|key| Ok(self.find(key)?.0)).collect::<Result<_>>()?;
        Ok(changes(input))
    }

    /// Returns the change that sets fields of a record, by their dotted names. Texts and enums are plain, all other values and `null` are JSON.
    ///
    /// # Errors
    /// `NotFound` if the record or a field does not exist; `Invalid` for a key field and for a field that is set twice.
    pub fn set(&self, key: &str, values: &[(String, String)]) -> Result<Records> {
        let (schema, type_name) = (self.schema, self.table.name());
        let stored = record_json(schema, &JsonPrinter::new(schema), type_name, self.find(key)?.1)?;
        let key = RecordKey::of(schema, type_name, &stored).json();
        let key_paths = &schema.record_type(self.index).key;
        let mut record = Value::Null;
        for (path, name) in key_paths.iter().zip(schema.key_names(self.index)) {
            *self.member(&mut record, path) = key[name].clone();
        }
        let mut paths = Vec::new();
        for (name, text) in values {
            let path = schema.field_path(self.index, name)?;
            let overlaps = |other: &FieldPath| other.0.starts_with(&path.0) || path.0.starts_with(&other.0);
            if key_paths.iter().any(overlaps) {
                let advice = "add a record with the new key, and delete this one";
                return Err(OptionsError(format!("{name} belongs to the key: {advice}")).into());
            }
            if paths.iter().any(overlaps) {
                return Err(OptionsError(format!("{name} is set twice: omit one of the values")).into());
            }
            *self.member(&mut record, &path) = self.value(&path, name, text)?;
            paths.push(path);
        }
        let (mut input, line) = (TypeInput::new(type_name), record.to_string());
        input.sources.push(Source::spooled("command line", &mut line.as_bytes(), Some(Format::JsonLines))?);
        let differences = Differences::of(&observe(&input.sources, &|_| {})?, schema, type_name);
        // Only a stored object supplies the members that the values leave out. A list is replaced as a whole.
        let stored: Value = serde_json::from_str(stored.get()).unwrap_or_default();
        let is_new =
            |it: &Zeroed| it.is_nested && it.column.split('.').fold(&stored, |at, name| &at[name]).is_null();
        input.lacking = Some(Lacking { fields: differences.invented(is_new), ..Lacking::default() });
        let given = FieldsByType::of_type(type_name, differences.present);
        Ok(Records { caveats: Caveats { given, ..Caveats::default() }, ..changes(input) })
    }

    /// Returns the bytes of a key, and its record.
    fn find(&self, key: &str) -> Result<(Vec<u8>, Row<'s>)> {
        let bytes = self.parser.parse(key)?;
        let problem =
            || format!("{} has no record with the key {key}; nothing was changed", self.table.name());
        let row = self.table.get_bytes(&bytes).ok_or_else(|| Error::new(ErrorKind::NotFound, problem()))?;
        Ok((bytes, row))
    }

    /// Returns the member for the field at `path`, and creates the objects around it.
    fn member<'v>(&self, record: &'v mut Value, path: &FieldPath) -> &'v mut Value {
        let structure = self.schema.record_type(self.index).structure;
        self.schema
            .fields_along(structure, path)
            .fold(record, |object, field| &mut object[field.shown_name()])
    }

    /// Converts a text to a value for the field at `path`. An unsuitable text becomes a string, which the field refuses.
    fn value(&self, path: &FieldPath, name: &str, text: &str) -> Result<Value> {
        let (parent, field) = self.schema.holder(self.schema.record_type(self.index).structure, path);
        let label = self.schema.logical(parent, field);
        let field = match field.kind {
            FieldKind::Group(group) => self.schema.optional_value(group).unwrap_or(field),
            FieldKind::Slot { .. } => field,
        };
        let value: Value = serde_json::from_str(text).unwrap_or_else(|_| text.into());
        match field.value_type() {
            Some(Type::Text) if label == Some(&Logical::Json) => Ok(value),
            Some(Type::Text | Type::Data | Type::Enum(_)) if text != "null" => Ok(text.into()),
            Some(Type::Int64) if value.as_f64().is_some_and(|number| number.fract() != 0.0) => {
                let facts = Message::new(format!("field {name} holds integers, found {text}: first "));
                Err(Error::advising(ErrorKind::Invalid, facts + Advice::ExportAndWiden(name.to_owned())))
            }
            _ => Ok(value),
        }
    }
}

fn changes(input: TypeInput) -> Records {
    let options = InputOptions { content: Content::Merges, ..InputOptions::default() };
    // A schema without types leaves that of the dataset as it is.
    Records {
        types: vec![input],
        origin: None,
        omissions: None,
        caveats: Caveats::default(),
        schema: Schema::default(),
        options,
    }
}
