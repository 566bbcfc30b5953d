//! The reasons why the files of a folder are not published.

use hollowcast::error::{Classify, ErrorKind};

/// Each variant names the folder.
#[derive(Debug, thiserror::Error)]
pub(super) enum FolderError {
    /// The folder may have files, but does not show them.
    #[error("{folder}: cannot be listed: {reason}; make it readable, or leave it out")]
    Unlisted { folder: String, reason: std::io::Error },
    #[error("{0} has no files with records; names that begin with _ or . are skipped")]
    Empty(String),
    #[error("{0}: there is no such file or folder; check the URL")]
    Missing(String),
    #[error("{name}: the archive has no such file; it has {all}")]
    NoMember { name: String, all: String },
    #[error("{name}: cannot be read as a zip archive: {reason}; check the path, or unpack it first")]
    Archive { name: String, reason: String },
    #[error("{0} is a pipe, a socket or a device; remove it, or leave it out")]
    NoFile(String),
    #[error(
        "{0} exists, so a job is still writing, or has failed; wait for the job, or run it again if it has failed"
    )]
    Temporary(String),
    #[error(
        "{started} exists without {committed}, so a job is still writing, or has failed; wait for the job, \
         or if it has failed, remove its files with VACUUM and run it again"
    )]
    Uncommitted { started: String, committed: String },
    #[error(
        "{part} has old rows, because {commit} lists it as removed; delete the overwritten parts with VACUUM, \
         or write the table to an empty folder"
    )]
    Overwritten { part: String, commit: String },
    #[error(
        "{name}: its list of overwritten parts cannot be read: {reason}; write the table to an empty folder"
    )]
    UnreadCommit { name: String, reason: std::io::Error },
    #[error(
        "the marker {0} does not exist, so the files may be incomplete; wait for the job that writes them"
    )]
    NoMarker(String),
    #[error(
        "{0} was added, changed or removed while the files were read; publish them when they are complete"
    )]
    Changed(String),
    #[error(
        "{0} is a Delta table, whose files also have deleted rows; publish it with Python:
  import deltalake, hollowcast
  rows = deltalake.DeltaTable({0:?}).scan()
  hollowcast.publish(\"URL\", rows, type=\"TYPE\", key=\"COLUMN\")"
    )]
    Delta(String),
    #[error(
        "{0} is an Iceberg table, whose files also have deleted rows; publish it with Python:
  import hollowcast, pyiceberg.catalog
  rows = pyiceberg.catalog.load_catalog(\"CATALOG\").load_table(\"NAMESPACE.TABLE\").scan().to_arrow_batch_reader()
  hollowcast.publish(\"URL\", rows, type=\"TYPE\", key=\"COLUMN\")"
    )]
    Iceberg(String),
    #[error(
        "{0} belongs to a Hudi table, whose files also have old and deleted rows; read the table with Spark, \
         write it to another folder as plain Parquet, and publish that"
    )]
    Hudi(String),
    #[error(
        "{0} has _spark_metadata, so a streaming job writes it, and its files may also have the rows of failed \
         batches; read it with Spark, write it to another folder with a batch job, and publish that"
    )]
    Stream(String),
}

impl Classify for FolderError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::Unlisted { .. } => ErrorKind::Unavailable,
            _ => ErrorKind::Invalid,
        }
    }
}
