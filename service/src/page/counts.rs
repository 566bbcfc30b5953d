//! Numbers of added, removed and changed records. A zero is left out.

use maud::{Html, html};

use super::words::number;
use crate::read::answers::{ChangeCounts, VersionSummary};

/// Adds up the changes of all types; `None` if they are unknown.
pub(super) fn of_version(version: &VersionSummary) -> Option<ChangeCounts> {
    version.types.iter().try_fold(ChangeCounts::default(), |sum, summary| {
        let changes = summary.changes?;
        Some(ChangeCounts {
            added: sum.added + changes.added,
            removed: sum.removed + changes.removed,
            changed: sum.changed + changes.changed,
        })
    })
}

/// Returns the number of records of all types.
pub(super) fn records(version: &VersionSummary) -> u64 {
    version.types.iter().map(|summary| summary.records).sum()
}

/// Shows the counts as three cells of a table.
pub(super) fn cells(counts: Option<ChangeCounts>) -> Html {
    html! { @for (class, text) in labelled(counts) { td.n.(class) { (text) } } }
}

/// Shows the counts in a line of text.
pub(super) fn in_line(counts: Option<ChangeCounts>) -> Html {
    html! {
        @for (class, text) in labelled(counts) {
            @if !text.is_empty() { " " span.count.(class) { (text) } }
        }
    }
}

fn labelled(counts: Option<ChangeCounts>) -> [(&'static str, String); 3] {
    let ChangeCounts { added, removed, changed } = counts.unwrap_or_default();
    [
        ("added", added, format!("+{}", number(added))),
        ("removed", removed, format!("−{}", number(removed))),
        // A tilde would read as "about".
        ("changed", changed, format!("{} changed", number(changed))),
    ]
    .map(|(class, count, text)| (class, if count == 0 { String::new() } else { text }))
}
