//! Text and JSON for the authors of versions and holds, and for what they changed.

use hollowcast::advice::escaped;
use hollowcast::internal::format::Manifest;
use serde_json::{Map, Value, json};

/// Describes an author and the reason: `by ada@jobs-2: wrong prices`. A stored entry may name no author.
pub fn author_text(by: &str, why: &str) -> String {
    let (by, why) = (escaped(by), escaped(why));
    let by = if by.is_empty() { String::new() } else { format!("by {by}") };
    if why.is_empty() { by } else { format!("{by}: {why}") }
}

/// Sums the changes of all types: `+1 -3 ~2` for 1 added, 3 removed and 2 changed records. `-` if the manifest has no counts.
pub fn changes_text(manifest: &Manifest) -> String {
    let Some(changes) = manifest.types.iter().map(|summary| summary.changes).collect::<Option<Vec<_>>>()
    else {
        return "-".to_owned();
    };
    let sums = [
        ('+', changes.iter().map(|counts| counts.added).sum::<u64>()),
        ('-', changes.iter().map(|counts| counts.removed).sum()),
        ('~', changes.iter().map(|counts| counts.changed).sum()),
    ];
    let parts = sums.iter().filter(|(_, sum)| *sum > 0).map(|(sign, sum)| format!("{sign}{sum}"));
    parts.collect::<Vec<_>>().join(" ")
}

/// Returns the changes of each type. `null` if the manifest has no counts.
pub fn changes_json(manifest: &Manifest) -> Value {
    let changes = manifest.types.iter().map(|summary| {
        let counts = summary.changes?;
        let counts = json!({"added": counts.added, "removed": counts.removed, "changed": counts.changed});
        Some((summary.name.clone(), counts))
    });
    changes.collect::<Option<Map<_, _>>>().into()
}
