//! Keys to remove that come from no file.

use hollowcast::Result;

use super::types::TypeInput;
use super::{Content, OptionsError, Records, Typed};
use crate::ingest::KeyParser;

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
}
