//! Recognises an export for spreadsheets by the apostrophes with which it marks its cells.

use std::collections::{BTreeSet, HashSet};

use super::verdict::Cells;
use crate::ingest::rows::{Kind, without_apostrophe};

/// Number of distinct marked cells from which on a column takes no more of them.
const MAX_CELLS: usize = 200_000;

/// The cells of a column that begin with an apostrophe as an export writes it, each without that apostrophe.
#[derive(Clone, Debug, Default)]
pub(super) struct MarkedCells(BTreeSet<String>);

impl MarkedCells {
    #[inline]
    pub(super) fn add(&mut self, cell: &str) {
        if let Some(text) = without_apostrophe(cell) {
            self.0.insert(text.to_owned());
        }
    }

    pub(super) fn merge(&mut self, later: Self) {
        if self.0.len() < MAX_CELLS {
            self.0.extend(later.0);
        }
    }
}

/// Returns the columns whose apostrophes are not part of their values. One column must show that the file is an export.
pub(super) fn exported_columns(all: &[Cells<'_>]) -> HashSet<String> {
    let marked = all.iter().filter(|cells| !cells.seen.marked.0.is_empty());
    let open: Vec<_> = marked.filter_map(|cells| Some((&cells.column.name, shows_export(*cells)?))).collect();
    let is_export = open.iter().any(|(_, shows)| *shows);
    open.into_iter().filter(|_| is_export).map(|(name, _)| name.clone()).collect()
}

/// Tells whether a marked cell can only come from an export. `None` if the column keeps its apostrophes in any case.
fn shows_export(Cells { table, column, seen }: Cells<'_>) -> Option<bool> {
    // No value of another kind begins with an apostrophe.
    if !matches!(column.kind, Some(Kind::Text | Kind::Unchecked)) {
        return Some(true);
    }
    let (mut stored_bare, mut stored_marked, mut has_marked_values) = (HashSet::new(), HashSet::new(), false);
    table.stored?.any_text(&column.name, &mut |value| {
        let bare = without_apostrophe(value);
        stored_bare.extend(seen.marked.0.get(value));
        stored_marked.extend(bare.and_then(|bare| seen.marked.0.get(bare)));
        has_marked_values |= bare.is_some();
        false
    });
    // An export would have given a stored `'08` a second apostrophe. Beside such a value, `'09` may be another year.
    let is_proof = |text: &&String| !has_marked_values || text.starts_with('\'');
    stored_marked.is_subset(&stored_bare).then(|| stored_bare.difference(&stored_marked).any(is_proof))
}
