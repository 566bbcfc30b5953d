//! The columns that the path of a file states, as in `country=DE/part-0.parquet`.

use std::collections::{HashMap, HashSet};
use std::path::{Component, Path};

/// The value with which Hive and its successors write null.
const NULL: &str = "__HIVE_DEFAULT_PARTITION__";

/// A column that has one value in a whole file. A column of this name in the file prevails.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct PartitionColumn {
    pub(crate) name: String,
    /// `None` for null.
    pub(in crate::ingest) value: Option<String>,
    /// Number of folders above its own.
    depth: usize,
    /// Whether the user has spelled its folder out, which may then be called `run=7` by chance.
    pub(crate) is_named: bool,
}

impl PartitionColumn {
    /// Returns a column for each folder `NAME=VALUE` on the way to a file. Of two with one name, the inner one counts.
    ///
    /// `named` is the beginning of the path that the user has spelled out.
    pub(in crate::ingest) fn all_of(file: &Path, named: &Path) -> Vec<Self> {
        let (mut folders, named) = (Vec::new(), named.components().count());
        for (at, component) in file.parent().into_iter().flat_map(Path::components).enumerate() {
            match component {
                Component::Normal(name) => folders.push((name, at < named)),
                Component::ParentDir => _ = folders.pop(),
                _ => {}
            }
        }
        let mut columns: Vec<Self> = Vec::new();
        for (depth, (name, is_named)) in folders.into_iter().enumerate() {
            let Some(column) = name.to_str().and_then(Self::of_folder) else { continue };
            columns.retain(|outer| outer.name != column.name);
            columns.push(Self { depth, is_named, ..column });
        }
        columns
    }

    pub(in crate::ingest) fn of_folder(name: &str) -> Option<Self> {
        let (name, value) = name.split_once('=').filter(|(name, _)| !name.is_empty())?;
        Some(Self {
            name: decoded(name),
            value: (value != NULL).then(|| decoded(value)),
            depth: 0,
            is_named: false,
        })
    }

    /// Takes the named folders of `files` for matches of a pattern if they differ, because a shell may have expanded one.
    ///
    /// That includes the partitions directly above them, and all below.
    pub(in crate::ingest) fn find_matches(files: &mut [&mut Vec<Self>]) {
        let (mut values, mut differing) = (HashMap::new(), HashSet::new());
        for column in files.iter().flat_map(|columns| columns.iter()).filter(|column| column.is_named) {
            if *values.entry(&column.name).or_insert(&column.value) != &column.value {
                differing.insert(column.name.clone());
            }
        }
        for columns in files {
            let Some(mut first) = columns.iter().position(|column| differing.contains(&column.name)) else {
                continue;
            };
            while first > 0 && columns[first - 1].depth + 1 == columns[first].depth {
                first -= 1;
            }
            columns[first..].iter_mut().for_each(|column| column.is_named = false);
        }
    }

    /// Makes the value null if it is one of `nulls`, which are `WORD` or `COLUMN=WORD`.
    pub(crate) fn apply_nulls(&mut self, nulls: &[String]) {
        let name = &self.name;
        self.value.take_if(|value| nulls.contains(value) || nulls.contains(&format!("{name}={value}")));
    }

    /// Returns the value as a cell for a field that is not text. `month=03` is a number there.
    pub(in crate::ingest) fn plain(&self) -> &str {
        let mut plain = self.value.as_deref().unwrap_or_default();
        while let [b'0', b'0'..=b'9', ..] = plain.as_bytes() {
            plain = &plain[1..];
        }
        plain
    }
}

/// Replaces `%2F` and the like by their bytes. A text that would not be UTF-8 stays as it is.
pub(in crate::ingest) fn decoded(text: &str) -> String {
    percent_encoding::percent_decode_str(text).decode_utf8().map_or_else(|_| text.to_owned(), Into::into)
}
