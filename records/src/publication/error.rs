//! Errors of publications.

use hollowcast::advice::{Advice, Message, Term};
use hollowcast::error::{Classify, Error, ErrorKind};

use super::losses::if_renamed;

/// Options that contradict each other, the files or the dataset.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct OptionsError(pub String);

impl OptionsError {
    /// Returns an error that holds an `OptionsError`, and the advice in `message`.
    pub(super) fn advising(message: Message) -> Error {
        Error::from(Self(message.to_string())).with_message(message)
    }
}

impl Classify for OptionsError {
    fn kind(&self) -> ErrorKind {
        ErrorKind::Invalid
    }
}

/// Input that would harm the dataset if it were a mistake.
#[derive(Debug, thiserror::Error)]
#[error("{}", Message::of(self))]
pub(super) enum Mismatch {
    MissingColumns { type_name: String, columns: String, fill: Advice, allow: Advice },
    OmittedFields { type_name: String, columns: String, allow: Advice },
    MovedColumn { type_name: String, column: String, fill: Advice, allow: Advice },
    RenamedColumns { type_name: String, missing: String, new: String, fill: Advice, allow: Advice },
    NewColumns { type_name: String, columns: String },
    NarrowFile { file: String, column: String, archive: Option<String>, fill: Option<Advice>, allow: Advice },
    OnlySchema { files: String },
    MergedTwice { key: String },
    MisreadKey { type_name: String, key: String },
    SchemaBreak { reasons: Vec<String> },
    WiderFields { reasons: Vec<String> },
}

impl Classify for Mismatch {
    fn kind(&self) -> ErrorKind {
        ErrorKind::Invalid
    }

    fn advised(&self) -> Option<Message> {
        let lack = |type_name, columns| {
            Message::new("the ") + Term::Files + format!(" of {type_name} lack these columns: {columns}")
        };
        let allow_or_drop = |allow: &Advice, type_name: &String| {
            Message::from(allow.clone())
                + " to store null, or "
                + Advice::DropType(type_name.clone())
                + " to remove their fields"
        };
        Some(match self {
            Self::MissingColumns { type_name, columns, fill, allow } => {
                lack(type_name, columns)
                    + "; add them, or "
                    + allow_or_drop(allow, type_name)
                    + "; if another column has the values, "
                    + fill.clone()
            }
            Self::OmittedFields { type_name, columns, allow } => {
                let facts =
                    format!("{type_name} has published these columns, which are to be left out: {columns}; ");
                Message::new(facts) + allow_or_drop(allow, type_name)
            }
            Self::MovedColumn { type_name, column, fill, allow } => {
                let facts = format!(
                    "column {column} of {type_name} fills only fields of other names; to keep its own, also "
                );
                Message::new(facts) + fill.clone() + ", or " + allow.clone() + " to store null"
            }
            Self::RenamedColumns { type_name, missing, new, fill, allow } => {
                let facts =
                    lack(type_name, missing) + format!(", and have new ones: {new}") + if_renamed(fill);
                facts
                    + "; otherwise restore the names, or "
                    + allow.clone()
                    + " to store null in the old fields"
            }
            Self::NewColumns { type_name, columns } => {
                let facts = format!("{type_name} has no field for these columns: {columns}");
                Message::new(facts) + "; check their spelling, or " + Advice::NewColumn + " to add them"
            }
            Self::NarrowFile { file, column, archive: Some(advice), .. } => {
                format!("{file} lacks the column {column} of the other files; {advice}").into()
            }
            Self::NarrowFile { file, column, archive: None, fill, allow } => {
                let facts = format!("{file} lacks the column {column} of the other files");
                let refusal = Message::new(facts) + "; add it, or " + allow.clone() + " to store null";
                refusal + fill.as_ref().map_or_default(if_renamed)
            }
            Self::OnlySchema { files } => {
                let facts = Message::new(format!("{files}: no records: check the source, or "));
                facts + Advice::AllowEmpty + " to publish only the schema"
            }
            Self::MergedTwice { key } => {
                format!("an earlier record of the merge has the key {key} too; join the two records").into()
            }
            Self::MisreadKey { type_name, key } => {
                Message::new(format!("{type_name} has no key `{key}` to remove, so nothing is published; "))
                    + Term::DeleteOption
                    + " expects one plain key on each line, without quotes or JSON"
            }
            Self::WiderFields { reasons } => {
                let facts = Message::new("the schema is incompatible with the dataset; ");
                let widen = facts
                    + "pass "
                    + Term::WidenOption
                    + " in a cycle with all records of the types that have these fields, or ";
                widen + Advice::AcceptBreak + " to replace the schema of the dataset:" + lines(reasons)
            }
            Self::SchemaBreak { reasons } => {
                let facts = Message::new("the schema is incompatible with the dataset; ");
                facts + Advice::AcceptBreak + " to replace the schema of the dataset:" + lines(reasons)
            }
        })
    }
}

fn lines(reasons: &[String]) -> String {
    reasons.iter().map(|reason| format!("\n  {reason}")).collect()
}
