//! What is known about a source besides its bytes.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock};

use super::json_records::Findings;
use super::{Expected, Fill, Reading, TypeNames};
use crate::ingest::bytes::{Delimiter, Dialect, TextOptions};

/// What the user and the dataset say about a table.
#[derive(Clone, Debug, Default)]
pub(in crate::ingest) struct TableSettings {
    /// `None` to recognise it.
    pub(in crate::ingest) delimiter: Option<Delimiter>,
    /// The cells that count as empty: `WORD`, or `COLUMN=WORD`.
    pub(in crate::ingest) nulls: Vec<String>,
    pub(in crate::ingest) options: TextOptions,
    /// For each column that the options omit, whether the file has it.
    pub(in crate::ingest) seen_omissions: Arc<[AtomicBool]>,
    /// The number of columns at the end of `options.omit` that the user has not named.
    pub(in crate::ingest) added_omissions: usize,
    /// The options of `fill` that concern the type of the file.
    pub(in crate::ingest) fills: Arc<[Fill]>,
    /// The top-level fields that a changed record may lack.
    pub(in crate::ingest) optional_fields: Vec<String>,
    /// The fields that records and objects must have, each after the name of its struct or group.
    pub(in crate::ingest) needed_members: BTreeSet<(String, String)>,
    /// The stored fields that the version does not populate.
    pub(in crate::ingest) unfilled: BTreeSet<String>,
    pub(in crate::ingest) expected: Arc<Expected>,
    pub(in crate::ingest) types: TypeNames,
    /// Whether the rows are keys, which have no header and no dialect.
    pub(in crate::ingest) is_keys: bool,
    /// What is known about a JSON document that has its records inside.
    pub(in crate::ingest) findings: Arc<Findings>,
    pub(in crate::ingest) decided: Decided,
}

/// What the content of a file has settled. It depends on all other settings.
#[derive(Clone, Debug, Default)]
pub(in crate::ingest) struct Decided {
    /// The number of bytes above the footer.
    pub(in crate::ingest) footer_start: OnceLock<u64>,
    /// The dialect of a text file, and the title that it skips.
    pub(in crate::ingest) dialect: OnceLock<(Dialect, Option<String>)>,
    /// The columns whose cells have the apostrophes of an export for spreadsheets.
    pub(in crate::ingest) apostrophes: OnceLock<HashSet<String>>,
    /// The columns whose cells do not have the plain spelling.
    pub(in crate::ingest) readings: OnceLock<HashMap<String, Reading>>,
    /// The members of JSON whose fields spell their names in another way.
    pub(in crate::ingest) members: OnceLock<HashMap<String, String>>,
}
