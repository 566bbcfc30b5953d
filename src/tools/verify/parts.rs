//! Compares the fingerprints of ranges in a manifest with the records.

use std::sync::Arc;

use super::VerifyError;
use crate::error::Result;
use crate::format::{PartSums, RangeSums};
use crate::loader::Loaded;
use crate::part::Part;
use crate::state::Table;
use crate::workers;

/// Checks the sums in the manifest of `loaded`. `verified` is an earlier version whose sums are right, so that only the changes need to be read.
pub(super) async fn check(loaded: &Loaded, verified: Option<&Loaded>) -> Result<()> {
    let Some(manifest) = loaded.manifest.as_ref().filter(|manifest| manifest.parts.count() > 1) else {
        return Ok(());
    };
    let (manifest, loaded, verified) = (Arc::clone(manifest), loaded.clone(), verified.cloned());
    workers::run(move || {
        let mut tables = loaded.state.tables().iter();
        tables.try_for_each(|table| check_table(table, &manifest.parts, &loaded, verified.as_ref()))
    })
    .await
}

fn check_table(table: &Table, stated: &PartSums, loaded: &Loaded, verified: Option<&Loaded>) -> Result<()> {
    let (name, count) = (table.name(), stated.count());
    let earlier = verified.and_then(|verified| {
        Some((verified.manifest.as_ref()?.parts.ranges(name, count)?, verified.state.table(name)?))
    });
    let found = match earlier {
        Some((sums, before)) => sums.moved(before, table)?,
        None => RangeSums::of_table(table, count)?,
    };
    let expected = stated.ranges(name, count).unwrap_or_else(|| RangeSums::new(count));
    let mut ranges = (0..).zip(expected.each().iter().copied().zip(found.each().iter().copied()));
    match ranges.find(|(_, (expected, found))| expected != found) {
        Some((index, (expected, found))) => Err(VerifyError::PartSum {
            object: loaded.reference.name().to_string(),
            type_name: name.to_owned(),
            part: Part::new(index, count)?,
            expected,
            found,
        }
        .into()),
        None => Ok(()),
    }
}
