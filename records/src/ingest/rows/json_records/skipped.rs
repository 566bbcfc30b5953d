//! Finds the members of a document that a path to its records does not reach.

use super::ENTRIES;
use super::parents::field_and_member;
use super::scanner::Scanner;
use super::walker::{below, below_wildcard};
use crate::ingest::bytes::InputError;
use crate::ingest::rows::Source;

/// Returns the paths of the members beside those that lead to the records, up to `limit` of them.
pub(crate) fn skipped_members(source: &Source, limit: usize) -> Result<Vec<String>, InputError> {
    let Some(path) = source.records_path() else { return Ok(Vec::new()) };
    let path = path.strip_suffix(ENTRIES).unwrap_or(path);
    let mut walk = Walk { scanner: Scanner::new(source, &|_| {})?, skipped: Vec::new(), limit };
    walk.follow("", path.strip_prefix('.').unwrap_or(path))?;
    Ok(walk.skipped)
}

struct Walk<'a> {
    scanner: Scanner<'a>,
    skipped: Vec<String>,
    limit: usize,
}

impl Walk<'_> {
    /// Reads the next value, which is at `above`. `rest` leads from there to the records.
    fn follow(&mut self, above: &str, rest: &str) -> Result<(), InputError> {
        let entered = if rest.is_empty() { None } else { self.scanner.enter()? };
        let Some(mut container) = entered else { return self.scanner.pass_value(None) };
        // Parent fields spell a wildcard as the path of the records does.
        let path_to = |further: &str| format!("{above}{}", &rest[..rest.len() - further.len()]);
        while self.scanner.next_in(&mut container)? {
            if let Some(further) = below_wildcard(rest) {
                self.follow(&path_to(further), further)?;
                continue;
            }
            let name = self.scanner.name_in(&container);
            let path = format!("{above}{name}");
            if let Some(rest) = below(rest, &name) {
                self.follow(&path_to(rest), rest)?;
                continue;
            }
            let mut parents = self.scanner.source.table().options.parent_fields.iter();
            let is_taken = parents.any(|given| {
                [&name[..], &path[..]].contains(&field_and_member(given).1.trim_start_matches('.'))
            });
            if !is_taken && self.skipped.len() < self.limit && !self.skipped.contains(&path) {
                self.skipped.push(path);
            }
            self.scanner.pass_value(None)?;
        }
        Ok(())
    }
}
