//! Advice in errors and notices, which each front end words for its users.
//!
//! The same remedy is a flag on the command line, a key in a configuration file, and a keyword argument in Python. A [`Message`] therefore keeps
//! its facts apart from its [`Advice`], and a [`Wording`] turns only the advice into words. The default is [`command_line`].
//!
//! ```
//! use hollowcast::advice::{Advice, command_line};
//! use hollowcast::producer::ProducerError;
//!
//! fn in_my_program(advice: &Advice) -> String {
//!     match advice {
//!         Advice::AllowEmpty => "tick the box \"empty\"".to_owned(),
//!         other => command_line(other),
//!     }
//! }
//!
//! let error = hollowcast::Error::from(ProducerError::NothingStated).worded(in_my_program);
//! assert_eq!(error.to_string(), "the cycle states no records; tick the box \"empty\" to publish an empty dataset");
//! ```
//!
//! A remedy that is the same everywhere, such as "create the file again" or a command for operators, is plain text.

pub(crate) mod command_line;
mod escape;
pub(crate) mod message;

pub use command_line::command_line;
pub use escape::escaped;
pub use message::Message;

use crate::identifiers::Version;

/// Words advice for the users of one front end.
///
/// With `#[deny(clippy::wildcard_enum_match_arm)]`, Clippy reports each variant that a wording leaves to its wildcard.
pub type Wording = fn(&Advice) -> String;

/// A remedy that depends on the front end.
///
/// Its words are an imperative without a full stop, such as "pass --new-type". The message may go on with the purpose: "… to add the type".
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Advice {
    /// Accept a version without a delta.
    AcceptBreak,
    /// Publish all records of this type again, with a key.
    AddKey(String),
    /// Turn signing on, which creates a dataset that does not exist.
    Adopt,
    /// Allow a type without records.
    AllowEmpty,
    /// Accept that these fields lose their values. Each may follow `TYPE=`.
    AllowMissing(Vec<String>),
    /// Allow a version that removes many keys.
    AllowShrink,
    /// Take every row of a table for a record.
    AllRows,
    /// Accept 0 as the result of a formula that may never have been calculated.
    AllowZeroFormulas,
    /// Name one of several types.
    ChooseType,
    /// Give a type to a column.
    ColumnType {
        /// The column.
        column: String,
        /// The name of the type.
        to: String,
    },
    /// Store this column as text.
    ColumnAsText(String),
    /// Skip the lines of a table that begin with this prefix.
    Comment(String),
    /// Read numbers with a decimal comma.
    DecimalComma,
    /// Name the delimiter of CSV.
    Delimiter,
    /// Drop this type, so that the input replaces it.
    DropType(String),
    /// Replace this type, or all types. The words state both purposes.
    DropTypeOrAcceptBreak(String),
    /// Keep the first or the last of the records with one key.
    Duplicates,
    /// Read text files in this encoding.
    Encoding(String),
    /// Decode the backslash escapes of databases.
    Escapes,
    /// Export the records, and publish them with floats in this column.
    ExportAndWiden(String),
    /// Fill a field from a column of another name.
    Fill {
        /// The field, maybe after `TYPE=`.
        field: String,
        /// The column.
        column: String,
    },
    /// Publish this column, although it is omitted or may be.
    Include(String),
    /// Remove the comments that follow a value.
    InlineComments,
    /// Declare that this value of JSON stands for null: `WORD`, or `COLUMN=WORD`.
    JsonNull(String),
    /// Keep the date of a cell that a sheet shows as a time.
    KeepHiddenDates,
    /// Leave this type as it is, although the producer does not write it.
    KeepType(String),
    /// Clear the host bits of networks.
    MaskHostBits,
    /// Merge records instead of replacing them.
    Merge,
    /// Name the plan of the rollout that is to begin.
    NamePlan,
    /// State the names of the columns of a table.
    Names,
    /// Allow new columns in changes.
    NewColumn,
    /// Allow a new type in an existing dataset.
    NewType,
    /// Allow a type without a key.
    NoKey,
    /// Read double quotes as ordinary characters.
    NoQuotes,
    /// Declare that the cell which the message names stands for null.
    Null,
    /// Declare that this cell stands for null: `WORD`, or `COLUMN=WORD`.
    NullWord(String),
    /// Leave this column out.
    Omit(String),
    /// Publish with this number of parts.
    Parts(u32),
    /// Publish a version that consumers do not get yet.
    PublishHeldBack,
    /// Publish a version with the plan of a rollout.
    PublishWithPlan,
    /// Decode backslash escapes only inside quotes.
    QuotedEscapes,
    /// Read the records at this path of a JSON document.
    Records(String),
    /// Store the keys of a JSON object of records in this field.
    RecordsKey(String),
    /// Continue the log of a signed dataset from its last good entry.
    Repair {
        /// The highest entry that this host has accepted, if the log lacks it.
        above: Option<u64>,
    },
    /// Publish the records of this version again.
    RollBack(Version),
    /// Give a schema instead of an inferred one.
    Schema,
    /// Name the sheet of a workbook.
    Sheet,
    /// Allow rows that lack their last cells.
    ShortRows,
    /// Print the whole schema that the previous notice sums up. The words are a whole notice.
    ShowSchema,
    /// Name the file of the private key.
    SigningKey,
    /// Skip this many lines at the end of a table.
    SkipFooter(u64),
    /// Skip this many lines above the header.
    SkipLines(u64),
    /// Read numbers with thousands separators.
    Thousands,
    /// Name the trust file.
    TrustFile,
    /// Declare a version good, and release a ring.
    Unpin {
        /// The ring; "" for everyone.
        ring: String,
        /// The version.
        version: Version,
    },
    /// Release all consumers at once, whatever a rollout says.
    UnpinNow,
    /// Release pinned consumers by the plan of a rollout.
    UnpinWithPlan,
    /// Wait for the producer that the message names, or take the dataset from it.
    WaitOrTakeOver,
    /// Widen a field. The words state the purpose.
    Widen {
        /// The column of the field.
        column: String,
        /// The name of the type that holds all values.
        to: String,
    },
    /// No remedy of its own, but a name that a message needs.
    Term(Term),
}

/// A thing that each front end calls by another name. Its words are a noun.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Term {
    /// One piece of input, without an article.
    File,
    /// Several pieces of input, without an article.
    Files,
    /// The option that sets the types of columns.
    ColumnOption,
    /// The option that names a file with keys to remove.
    DeleteOption,
    /// The option that declares a reference.
    ReferenceOption,
    /// The option that names the key.
    KeyOption,
    /// The option that names the key, with a value.
    Key {
        /// The type, if the value names one.
        type_name: Option<String>,
        /// The columns, in key order.
        columns: Vec<String>,
    },
    /// The option that names the plan of a rollout.
    PlanOption,
    /// The option that names the type, with this value.
    Type(String),
    /// The option that widens fields.
    WidenOption,
}
