//! What generated code reads, to tell whether a file that is about to be replaced belongs to another dataset.
//!
//! A file does not name its dataset, since it must be the same for each copy of it.

use std::collections::BTreeSet;

/// The types and fields that the check of the schema lists.
#[derive(Default)]
pub(super) struct Contents<'c> {
    pub(super) types: Vec<&'c str>,
    /// The owner, the name and the stored type of each field.
    fields: BTreeSet<(&'c str, &'c str, &'c str)>,
}

impl<'c> Contents<'c> {
    /// Reads the expectation in code for Go and Java, or the shapes in TypeScript.
    pub(super) fn of(code: &'c str) -> Self {
        let (mut contents, mut owner, mut is_expectation) = (Self::default(), "", false);
        for line in code.lines() {
            let words: Vec<_> = line.split_whitespace().collect();
            match words[..] {
                [.., "hollowcast.Expect(`" | "hollowcast.Expectation.of(\"\"\""] => is_expectation = true,
                ["`)" | "\"\"\");"] => is_expectation = false,
                ["table", name, ..] if is_expectation => contents.types.push(name),
                ["struct", name] if is_expectation => owner = name,
                ["field", name, stored, ..] if is_expectation => {
                    contents.fields.insert((owner, name, stored));
                }
                _ => {}
            }
            let Some((name, value)) = line.strip_suffix("\",").and_then(|rest| rest.rsplit_once(": \""))
            else {
                continue;
            };
            if name == "  name" {
                owner = value;
                contents.types.push(value);
            } else {
                let stored = value.split(' ').next().unwrap_or(value);
                contents.fields.insert((owner, name.trim_matches([' ', '"', '[', ']']), stored));
            }
        }
        contents
    }

    /// Names the types and fields that other code lacks, or reads as another type.
    pub(super) fn lost_in(&self, other: &Self) -> Vec<String> {
        let types: Vec<_> = self.types.iter().filter(|name| !other.types.contains(name)).collect();
        let fields =
            self.fields.iter().filter(|field| !other.fields.contains(field) && !types.contains(&&field.0));
        let fields = fields.map(|(owner, name, _)| format!("{owner}.{name}"));
        types.iter().map(ToString::to_string).chain(fields).collect()
    }
}
