//! The schema for frames whose rows other machines encode.

use hollowcast::Schema;

use super::Records;

/// What the [`Records`] of sources that have only types say about the next version.
#[derive(Debug)]
pub struct Declared {
    /// The schema of the next version.
    pub schema: Schema,
    /// The type of each frame.
    pub types: Vec<String>,
    /// The types that are removed or replaced.
    pub drop_types: Vec<String>,
    /// For the [options](crate::ingest::EncodeOptions) of the encoders.
    pub converts_to_text: bool,
}

impl From<Records> for Declared {
    fn from(Records { types, schema, options, .. }: Records) -> Self {
        let converts_to_text = options.encode_options().converts_to_text;
        let types = types.into_iter().map(|input| input.name).collect();
        Self { schema, types, drop_types: options.drop_types, converts_to_text }
    }
}
