//! Encodes JSON objects whose keys are stated beside them, as in a key-value store.

use std::mem::take;

use hollowcast::internal::wire::{RecordBuilder, StructPosition, StructReader};
use hollowcast::schema::{FieldKind, FieldPath, Schema, Type, TypeIndex};

use super::EncodeOptions;
use super::record::{RecordEncoder, Target, refused};
use crate::ingest::bytes::Fault;
use crate::ingest::rows::json_lines::{JsonParser, MAX_LINE, Members};
use crate::ingest::rows::utf8;
use crate::ingest::values::keys::{KeyParser, little_endian};

/// Encodes pairs of a key and a JSON object one after another, in reused buffers.
///
/// Unknown members are refused even if they are null, because a field that gets their name later might not accept that.
pub struct KeyedEncoder<'s> {
    target: Target<'s>,
    keys: &'s KeyParser,
    parser: JsonParser,
    builder: RecordBuilder,
}

impl<'s> KeyedEncoder<'s> {
    /// Creates an encoder for a type, whose keys are parsed by `keys`.
    #[must_use]
    pub fn new(schema: &'s Schema, record_type: TypeIndex, keys: &'s KeyParser) -> Self {
        let options = EncodeOptions { needs_known_members: true, ..EncodeOptions::default() };
        let target = Target::new(schema, record_type, options);
        Self { target, keys, parser: JsonParser::default(), builder: RecordBuilder::new() }
    }

    /// Returns the record of an object. Missing key fields are taken from the parsed `key`, except those in nested structs.
    pub fn encode(&mut self, key: &[u8], json: &[u8]) -> Result<StructReader<'_>, Fault> {
        if json.len() > MAX_LINE {
            return Err(Fault::value(format!("at most {MAX_LINE} bytes"), json.len().to_string()));
        }
        let document = self.parser.parse(json)?.ok_or_else(|| Fault::syntax(0, "an object", "nothing"))?;
        let mut encoder =
            RecordEncoder { target: &self.target, builder: take(&mut self.builder), data: Vec::new() };
        encoder.keyed(self.keys.values(key), document.members())?;
        self.builder = encoder.builder;
        Ok(self.builder.reader())
    }
}

impl RecordEncoder<'_> {
    fn keyed<'k>(&mut self, key: impl Iterator<Item = &'k [u8]>, members: Members<'_>) -> Result<(), Fault> {
        let (root, record_type) = (self.root()?, self.target.record_type);
        for (path, value) in record_type.key.iter().zip(key) {
            self.key_field(root, path, value)?;
        }
        self.members(root, record_type.structure, members)
    }

    fn key_field(&mut self, root: StructPosition, path: &FieldPath, value: &[u8]) -> Result<(), Fault> {
        for field in self.target.schema().fields_along(self.target.record_type.structure, path) {
            let FieldKind::Slot { offset, value_type, .. } = &field.kind else { continue };
            let builder = &mut self.builder;
            match value_type {
                Type::Struct(_) => break,
                Type::Text => {
                    builder.set_text(builder.pointer(root, *offset), utf8(value)?).map_err(refused)?;
                }
                Type::Data => builder.set_data(builder.pointer(root, *offset), value).map_err(refused)?,
                _ => builder.set_bits(root, field, little_endian(value)),
            }
        }
        Ok(())
    }
}
