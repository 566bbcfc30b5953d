//! Keys to remove that come from no file of plain keys.

use std::sync::Mutex;

use hollowcast::Result;
use hollowcast::internal::wire::{KeyPlan, StructReader};

use super::types::{TypeInput, default_type};
use super::{Content, OptionsError, Records, Typed, TypedPath};
use crate::ingest::{Format, InputError, KeyParser, Order, Source, encode};

impl Records {
    /// Also removes the records with these keys, after all other changes. A key has a text for each of its fields, as a cell of CSV has it.
    ///
    /// # Errors
    /// `Invalid` if the records are complete, if the type is unknown or ambiguous, and for a key that does not fit it.
    pub fn delete(&mut self, keys: &Typed<Vec<Vec<String>>>) -> Result<()> {
        let name = match (&keys.type_name, self.schema.types()) {
            _ if self.content() == Content::Complete => Err(OptionsError(
                "complete records remove the keys that they lack: omit the keys to remove".into(),
            ))?,
            (Some(name), _) => name,
            (None, [only]) => &only.name,
            (None, _) => {
                Err(OptionsError("the dataset has several types: name that of the keys to remove".into()))?
            }
        };
        let mut input = TypeInput::new(name);
        let index = input.index_in(&self.schema)?;
        let (parser, fields) = (KeyParser::new(&self.schema, index)?, self.schema.key_names(index));
        for key in &keys.value {
            let text = match &key[..] {
                _ if key.len() != fields.len() => Err(OptionsError(format!(
                    "{key:?} is no key of {name}, whose key is ({})",
                    fields.join(", ")
                )))?,
                [only] => only.clone(),
                cells => cells
                    .iter()
                    .map(|cell| format!("\"{}\"", cell.replace('"', "\"\"")))
                    .collect::<Vec<_>>()
                    .join(","),
            };
            input.deletes.push(parser.parse(&text)?);
        }
        self.types.push(input);
        Ok(())
    }

    /// Also removes the records whose keys a file has as JSON lines: objects with at least the fields of the key.
    pub(super) fn delete_objects(&mut self, file: &TypedPath) -> Result<()> {
        let name =
            file.type_name.clone().map_or_else(|| default_type(&self.options, Some(&self.schema)), Ok)?;
        let mut input = TypeInput::new(&name);
        let index = input.index_in(&self.schema)?;
        let (plan, keys) = (KeyPlan::new(&self.schema, index), Mutex::new(Vec::new()));
        if plan.is_keyless() {
            return Err(InputError::Keyless { type_name: name }.into());
        }
        let source = Source::open(&file.value, Some(Format::JsonLines))?;
        encode(&[source], &self.schema, index, Order::Lines, &|_| {}, |words| {
            let mut key = Vec::new();
            plan.write_bytes(StructReader::root(words)?, &mut key)?;
            keys.lock().expect("no thread panics").push(key);
            Ok(())
        })?;
        input.deletes = keys.into_inner().expect("no thread panics");
        self.types.push(input);
        Ok(())
    }
}
