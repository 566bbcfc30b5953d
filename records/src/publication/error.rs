//! Errors of publications.

use hollowcast::error::{Classify, ErrorKind};

/// Options that contradict each other, the files or the dataset.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct OptionsError(pub String);

impl Classify for OptionsError {
    fn kind(&self) -> ErrorKind {
        ErrorKind::Invalid
    }
}

/// Input that would harm the dataset if it were a mistake.
#[derive(Debug, thiserror::Error)]
pub(super) enum Mismatch {
    #[error(
        "the files of {type_name} lack these columns: {columns}; add them, or pass --allow-missing to store null, or --drop-type {type_name} to remove their fields"
    )]
    MissingColumns { type_name: String, columns: String },
    #[error(
        "the files of {type_name} lack these columns: {missing}, and have new ones: {new}; restore the names, or pass --allow-missing to store null in the old fields"
    )]
    RenamedColumns { type_name: String, missing: String, new: String },
    #[error(
        "{type_name} has no field for these columns: {columns}; check their spelling, or pass --new-column to add them"
    )]
    NewColumns { type_name: String, columns: String },
    #[error(
        "{file} lacks the column {column} of the other files; add it, or pass --allow-missing to store null"
    )]
    NarrowFile { file: String, column: String },
    #[error("an earlier record of the merge has the key {key} too; join the two records")]
    MergedTwice { key: String },
    #[error("the schema is incompatible with the dataset; pass --accept-break to replace the schema of the dataset:{}", lines(.reasons))]
    SchemaBreak { reasons: Vec<String> },
}

impl Classify for Mismatch {
    fn kind(&self) -> ErrorKind {
        ErrorKind::Invalid
    }
}

fn lines(reasons: &[String]) -> String {
    reasons.iter().map(|reason| format!("\n  {reason}")).collect()
}
