//! The rows of the table.

use crate::workload::Question;

/// A measured quantity. Less is better.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Figure {
    Build,
    Publish,
    Start,
    Refresh,
    Back,
    Read(Question),
    Memory,
    MemoryIndexed,
    Snapshot,
    Delta,
    DeltaCompressed,
    NumberAllocation,
    TextAllocation,
}

impl Figure {
    /// Returns the description and the unit.
    pub(crate) fn label(self) -> (&'static str, &'static str) {
        match self {
            Self::Build => ("publish all records", "ms"),
            Self::Publish => ("publish changes of 1 %", "ms"),
            Self::Start => ("start a reader on a new host", "ms"),
            Self::Refresh => ("refresh a reader, 1 % changed", "ms"),
            Self::Back => ("return a reader to the version before", "ms"),
            Self::Read(Question::Key) => ("number by key, isolated", "ns"),
            Self::Read(Question::KeyLoop) => ("number by key, in a loop", "ns"),
            Self::Read(Question::KeyBatch) => ("number by key, in batches of 32", "ns"),
            Self::Read(Question::KeyText) => ("text by key, isolated", "ns"),
            Self::Read(Question::Index) => ("number by index, isolated", "ns"),
            Self::Read(Question::Range) => ("ranges of 100, per record", "ns"),
            Self::Read(Question::Scan) => ("scan of one number, per record", "ns"),
            Self::Memory => ("memory per record, without the index", "B"),
            Self::MemoryIndexed => ("memory per record, with the index", "B"),
            Self::Snapshot => ("download of all records, compressed", "MB"),
            Self::Delta => ("download of a refresh, as written", "MB"),
            Self::DeltaCompressed => ("download of a refresh, compressed", "MB"),
            Self::NumberAllocation => ("allocated for a number", "B"),
            Self::TextAllocation => ("allocated for a text", "B"),
        }
    }

    /// Returns the figure for the bytes that an answer allocates, if there is one.
    pub(crate) fn allocation(question: Question) -> Option<Self> {
        match question {
            Question::Key => Some(Self::NumberAllocation),
            Question::KeyText => Some(Self::TextAllocation),
            _ => None,
        }
    }

    /// Returns the name in links to the row.
    pub(crate) fn anchor(self) -> String {
        match self {
            Self::Read(question) => format!("{question:?}").to_lowercase(),
            _ => format!("{self:?}").to_lowercase(),
        }
    }
}
