//! Tells the names of entries to omit from those of columns.
//!
//! One option names both. The id of a record may be the name of an omitted column, and that record must stay.

use std::collections::BTreeSet;

use hollowcast::internal::omitted::is_within;

use super::parents::parent_fields;
use super::walker::{Stop, Walker};
use crate::ingest::bytes::InputError;
use crate::ingest::rows::Source;

/// Returns the names to omit that no record has as a column. It reads only until each has turned out to be one.
pub(super) fn omitted_entries(source: &Source, path: &str) -> Result<BTreeSet<String>, InputError> {
    let options = &source.table().options;
    let mut names: BTreeSet<_> = source.omitted().map(|(name, _)| name.to_owned()).collect();
    for column in options.names.iter().map(String::as_str).chain(parent_fields(source)).chain(["value"]) {
        names.retain(|name| !is_within(name, column));
    }
    if names.is_empty() {
        return Ok(names);
    }
    let mut walker = Walker::new(source, path, &|_| {})?;
    while !names.is_empty()
        && let Some(stop) = walker.advance()?
    {
        if stop == Stop::Record && walker.key().is_none() {
            // The elements of an array have no names.
            return Ok(BTreeSet::new());
        }
        let scanner = &mut walker.scanner;
        if stop == Stop::Record
            && scanner.peek()? == Some(b'{')
            && let Some(mut record) = scanner.enter()?
        {
            while scanner.next_in(&mut record)? {
                let column = scanner.name_in(&record);
                names.retain(|name| !is_within(name, &column));
                scanner.pass_value(None)?;
            }
        } else {
            scanner.pass_value(None)?;
        }
    }
    Ok(names)
}
