//! Fields that take their values from columns of other names.
//!
//! Each reader of a format renames its columns first, so all later steps see only the names of fields.

use std::sync::atomic::{AtomicBool, Ordering};

use super::{Source, for_type};
use crate::ingest::bytes::TextOptions;

/// An option `FIELD=COLUMN`, and what it has met in one file. Both names are dotted within objects.
#[derive(Debug, Default)]
pub(crate) struct Fill {
    pub(crate) field: String,
    pub(crate) column: String,
    /// Whether the file has the column.
    pub(crate) is_used: Flag,
    /// Whether it has taken the place of a column with the name of the field.
    pub(crate) has_replaced: Flag,
    /// Whether a record of JSON lacked the column, and kept a member with the name of the field.
    pub(crate) has_kept: Flag,
}

/// Something that any thread may notice.
#[derive(Debug, Default)]
pub(crate) struct Flag(AtomicBool);

impl Flag {
    pub(in crate::ingest) fn set(&self) {
        // Threads would contend for a flag that they write with each record.
        if !self.is_set() {
            self.0.store(true, Ordering::Relaxed);
        }
    }

    pub(crate) fn is_set(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

impl Fill {
    /// Returns the distinct options for the type `own`, which is one of `all`. One without a column gets an empty one.
    pub(in crate::ingest) fn all_of(options: &[String], own: &str, all: &[String]) -> Vec<Self> {
        let mut fills = Vec::<Self>::new();
        for given in options {
            // A field may have the name of a type.
            let pair =
                if given.matches('=').count() > 1 { for_type(given, own, all) } else { Some(&given[..]) };
            let Some((field, column)) = pair.map(|pair| pair.split_once('=').unwrap_or((pair, ""))) else {
                continue;
            };
            if !fills.iter().any(|known| known.field == field && known.column == column) {
                fills.push(Self { field: field.to_owned(), column: column.to_owned(), ..Self::default() });
            }
        }
        fills
    }
}

impl Source {
    pub(crate) fn fills(&self) -> &[Fill] {
        &self.table().fills
    }

    /// Returns the names of the fields that each of the `columns` of a table or struct fills.
    ///
    /// `prefix` is the path of the struct with a final dot, or empty.
    pub(crate) fn fields_for(&self, prefix: &str, columns: &[&str]) -> Vec<Vec<String>> {
        let within = self.fills().iter().filter_map(|fill| {
            Some((fill, fill.field.strip_prefix(prefix)?, fill.column.strip_prefix(prefix)?))
        });
        let fills: Vec<_> = within.filter(|(_, _, column)| columns.contains(column)).collect();
        let fields_of = |name: &&str| {
            let mut fields = Vec::new();
            for (fill, field, _) in fills.iter().filter(|(_, _, column)| column == name) {
                fill.is_used.set();
                fields.push((*field).to_owned());
            }
            match fills.iter().find(|(_, field, _)| field == name) {
                _ if !fields.is_empty() => {}
                Some((fill, ..)) => fill.has_replaced.set(),
                None => fields.push((*name).to_owned()),
            }
            fields
        };
        columns.iter().map(fields_of).collect()
    }
}

impl TextOptions {
    /// Returns the options of [`TextOptions::fill`] for a type, each as its field and its column.
    #[doc(hidden)]
    #[must_use]
    pub fn fills_of(&self, type_name: &str) -> Vec<(String, String)> {
        let fills = Fill::all_of(&self.fill, type_name, &[type_name.to_owned()]);
        fills.into_iter().map(|fill| (fill.field, fill.column)).collect()
    }
}
