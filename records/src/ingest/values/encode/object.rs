//! Encodes JSON objects that come from no file.

use std::mem::take;

use hollowcast::internal::wire::RecordBuilder;
use hollowcast::schema::{Schema, TypeIndex};

use super::EncodeOptions;
use super::record::{RecordEncoder, Target};
use crate::ingest::bytes::Fault;
use crate::ingest::rows::json_lines::Document;

/// Encodes JSON objects one after another, like the lines of a file.
pub struct ObjectEncoder<'s> {
    target: Target<'s>,
    builder: RecordBuilder,
}

impl<'s> ObjectEncoder<'s> {
    /// Creates an encoder for a type.
    #[must_use]
    pub fn new(schema: &'s Schema, record_type: TypeIndex, options: EncodeOptions<'s>) -> Self {
        Self { target: Target::new(schema, record_type, options), builder: RecordBuilder::new() }
    }

    /// Encodes an object. [`words`](Self::words) then returns its record.
    pub fn encode(&mut self, document: &Document<'_>) -> Result<(), Fault> {
        let mut encoder =
            RecordEncoder { target: &self.target, builder: take(&mut self.builder), data: Vec::new() };
        encoder.object(document)?;
        self.builder = encoder.builder;
        Ok(())
    }

    /// Returns the last record, as a message of a single segment.
    #[must_use]
    pub fn words(&self) -> &[u64] {
        self.builder.words()
    }
}
