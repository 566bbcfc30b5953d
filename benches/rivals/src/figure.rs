//! The rows of the table.

use crate::workload::Question;

/// A measured quantity. Less is better.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Figure {
    Build,
    BuildCpu,
    BuildUpload,
    Publish,
    PublishCpu,
    PublishUpload,
    Start,
    Refresh,
    Back,
    Read(Question),
    Memory,
    MemoryIndexed,
    MemoryPeak,
    SnapshotWritten,
    Snapshot,
    Delta,
    DeltaCompressed,
    NumberAllocation,
    TextAllocation,
    FileElapsed(Input),
    FileCpu(Input),
    FileMemory(Input),
    ReleaseMemory,
    FirstRelease,
    LaterReleases,
}

/// A file that is published.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Input {
    Csv,
    ChangedCsv,
    Parquet,
}

impl Input {
    fn label(self) -> &'static str {
        match self {
            Self::Csv => "CSV",
            Self::ChangedCsv => "CSV again, 1 % changed",
            Self::Parquet => "Parquet",
        }
    }
}

impl Figure {
    /// Returns the description and the unit.
    pub(crate) fn label(self) -> (&'static str, &'static str) {
        match self {
            Self::Build => ("publish all records", "ms"),
            Self::BuildCpu => ("publish all records", "CPU ms"),
            Self::BuildUpload | Self::PublishUpload => {
                ("of that, a rival's compression and upload", "CPU ms")
            }
            Self::Publish => ("publish changes of 1 %", "ms"),
            Self::PublishCpu => ("publish changes of 1 %", "CPU ms"),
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
            Self::MemoryPeak => ("the same, peak in the page cache after a start", "B"),
            Self::SnapshotWritten => ("download of all records, as written", "MB"),
            Self::Snapshot => ("download of all records, compressed", "MB"),
            Self::Delta => ("download of a refresh, as written", "MB"),
            Self::DeltaCompressed => ("download of a refresh, compressed", "MB"),
            Self::NumberAllocation => ("allocated for a number", "B"),
            Self::TextAllocation => ("allocated for a text", "B"),
            Self::FileElapsed(input) => (input.label(), "s"),
            Self::FileCpu(input) => (input.label(), "CPU s"),
            Self::FileMemory(input) => (input.label(), "private MB"),
            Self::ReleaseMemory => ("memory per record", "B"),
            Self::FirstRelease => ("first snapshot, compressed", "kB"),
            Self::LaterReleases => ("sum of the deltas, compressed", "kB"),
        }
    }

    /// Returns the figure for the CPU time of the same work, if there is one.
    pub(crate) fn cpu(self) -> Option<Self> {
        match self {
            Self::Build => Some(Self::BuildCpu),
            Self::Publish => Some(Self::PublishCpu),
            _ => None,
        }
    }

    /// Tells whether the figure is only a share of another, so that it is compared with nothing.
    pub(crate) fn is_share(self) -> bool {
        matches!(self, Self::BuildUpload | Self::PublishUpload)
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
