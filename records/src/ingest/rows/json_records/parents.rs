//! The members of the objects around the records, which the records take as fields.
//!
//! Such a member may follow the records, so a pass of its own collects the values first.

use std::collections::HashMap;
use std::ops::Range;

use hollowcast::{Error, ErrorKind};
use serde::de::IgnoredAny;

use super::scanner::Scanner;
use super::walker::{Stop, Walker, encoded};
use crate::ingest::bytes::{Fault, InputError, shown};
use crate::ingest::rows::Source;
use crate::internal::shell::quoted;

/// The values of all parent fields in a source.
#[derive(Debug, Default)]
pub(super) struct Parents {
    fields: Vec<ParentField>,
    /// The values as they are written.
    bytes: Vec<u8>,
}

#[derive(Debug)]
struct ParentField {
    name: String,
    /// The name as JSON.
    written_name: String,
    /// The name or the path of the member that has the value.
    member: String,
    /// The depth of the objects that have the member, and its path there.
    place: Option<(usize, String)>,
    /// The number of each such object, in ascending order, with the place of its value.
    values: Vec<(u64, Range<usize>)>,
}

/// Returns the names of the fields that come from a parent.
pub(super) fn parent_fields(source: &Source) -> impl Iterator<Item = &str> {
    source.table().options.parent_fields.iter().map(|given| field_and_member(given).0)
}

/// Splits `[FIELD=]MEMBER`.
pub(super) fn field_and_member(given: &str) -> (&str, &str) {
    given.split_once('=').unwrap_or_else(|| (given.rsplit_once('.').map_or(given, |(_, name)| name), given))
}

impl Parents {
    /// Reads the whole source, if its options name a parent field.
    pub(super) fn read(source: &Source, path: &str) -> Result<Self, InputError> {
        let fields =
            source.table().options.parent_fields.iter().map(|given| ParentField::new(given)).collect();
        let mut parents = Self { fields, bytes: Vec::new() };
        if parents.fields.is_empty() {
            return Ok(parents);
        }
        let (mut walker, mut first_record) = (Walker::new(source, path, &|_| {})?, None);
        while let Some(stop) = walker.advance()? {
            if stop == Stop::Record {
                first_record.get_or_insert_with(|| (walker.scanner.line, walker.depth_of_parent()));
                walker.scanner.pass_value(None)?;
            } else {
                parents.add(&mut walker)?;
            }
        }
        if let Some((line, nearest)) = first_record
            && let Some(problem) = parents.fields.iter().find_map(|field| field.problem(nearest))
        {
            return Err(refusal(source, line, problem));
        }
        Ok(parents)
    }

    /// Reads the entry beside the path at which `walker` is.
    fn add(&mut self, walker: &mut Walker<'_>) -> Result<(), InputError> {
        let Some(level) = walker.above.last().filter(|level| level.container.is_object) else {
            return walker.scanner.pass_value(None);
        };
        let (depth, object) = (walker.above.len() - 1, level.number);
        let name = walker.scanner.name_in(&level.container);
        let path = format!(".{}{name}", walker.path_of_level());
        let is_meant = |field: &ParentField| [&name[..], &path[..], &path[1..]].contains(&&field.member[..]);
        let (start, is_wanted) = (self.bytes.len(), self.fields.iter().any(is_meant));
        walker.scanner.pass_value(is_wanted.then_some(&mut self.bytes))?;
        // Errors count the lines of a record.
        self.bytes[start..].iter_mut().filter(|byte| **byte == b'\n').for_each(|byte| *byte = b' ');
        for field in self.fields.iter_mut().filter(|field| is_meant(field)) {
            let (known_depth, known_path) = field.place.get_or_insert_with(|| (depth, path.clone()));
            let is_repeated = field.values.last().is_some_and(|(last, _)| *last == object);
            let problem = if *known_depth != depth {
                format!("is at two levels: name it by its path, {} or {}", shown(known_path), shown(&path))
            } else if is_repeated {
                "occurs twice in one object: remove one".to_owned()
            } else {
                field.values.push((object, start..self.bytes.len()));
                continue;
            };
            let problem = format!("the parent field {} {problem}", shown(&name));
            return Err(refusal(walker.scanner.source, walker.scanner.line, problem));
        }
        Ok(())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.fields.is_empty()
    }

    /// Inserts the fields into the object from `start` to the end of `copy`. Returns the number of added bytes.
    pub(super) fn insert(
        &self,
        walker: &Walker<'_>,
        copy: &mut Vec<u8>,
        start: usize,
    ) -> Result<usize, InputError> {
        let mut members = Vec::new();
        for field in &self.fields {
            field.refuse_own(&walker.scanner, &copy[start..])?;
            let value = field.value(walker).and_then(|value| self.bytes.get(value));
            members.extend(field.written_name.bytes().chain(*b":"));
            members.extend_from_slice(value.unwrap_or(b"null"));
            members.push(b',');
        }
        if copy[start + 1..].trim_ascii() == b"}" {
            members.pop();
        }
        let (added, inside) = (members.len(), start + 1);
        copy.splice(inside..inside, members);
        Ok(added)
    }
}

impl ParentField {
    fn new(given: &str) -> Self {
        let (name, member) = field_and_member(given);
        let (written_name, name, member) = (encoded(name), name.to_owned(), member.to_owned());
        Self { name, written_name, member, place: None, values: Vec::new() }
    }

    /// Says why the member was not found in its place. `nearest` is the depth of the object that holds the records.
    ///
    /// A bare name is valid only there. Otherwise a later file could fill the field from another level.
    fn problem(&self, nearest: Option<usize>) -> Option<String> {
        let member = shown(&self.member);
        let Some((depth, path)) = &self.place else {
            return Some(format!(
                "no object around the records has the parent field {member}: check its spelling; \
                 for a member of a nested object, name that whole object"
            ));
        };
        let is_path = self.member == *path || (*depth > 0 && self.member == path[1..]);
        (!is_path && Some(*depth) != nearest).then(|| {
            format!(
                "the parent field {member} is not in the object that holds the records, but further out: \
                 check the source; if you mean that member, write {}",
                quoted(&format!("{}={path}", self.name))
            )
        })
    }

    /// Returns the place of the value for the record at which `walker` is.
    fn value(&self, walker: &Walker<'_>) -> Option<Range<usize>> {
        let object = walker.above.get(self.place.as_ref()?.0)?.number;
        let at = self.values.binary_search_by_key(&object, |(number, _)| *number).ok()?;
        Some(self.values[at].1.clone())
    }

    /// Refuses a record that has a member of this name itself.
    #[expect(clippy::zero_sized_map_values, reason = "serde reads an object only into a map")]
    fn refuse_own(&self, scanner: &Scanner<'_>, record: &[u8]) -> Result<(), InputError> {
        let has_own = memchr::memmem::find(record, self.written_name.as_bytes()).is_some()
            && serde_json::from_slice::<HashMap<String, IgnoredAny>>(record)
                .is_ok_and(|members| members.contains_key(&self.name));
        if !has_own {
            return Ok(());
        }
        let problem = format!(
            "the record has its own member {}: give the parent field another name, as in parent_{}={}",
            shown(&self.name),
            self.name,
            self.member
        );
        Err(refusal(scanner.source, scanner.line, problem))
    }
}

fn refusal(source: &Source, line: u64, problem: String) -> InputError {
    source.error(line, Fault::Refused(Error::new(ErrorKind::Invalid, problem)))
}
