//! Finds the key that the user may have meant when the given key does not fit.

use hollowcast::advice::{Message, Term};
use hollowcast::schema::infer::ObjectShape;

use super::column::has_member;
use super::types::TypeInput;
use crate::ingest::skipped_members;
use crate::internal::shell::quoted;

/// Number of members beside the records among which a column of the key is looked for.
const EXAMINED_MEMBERS: usize = 256;

impl TypeInput {
    /// Advises the paths of key columns that are one level down, as in the `properties` of geographic features.
    pub(super) fn nested_key(&self, records: &ObjectShape) -> Option<Message> {
        let path = |column: &String| {
            let nested = records.members().iter().map(|member| format!("{}.{column}", member.name));
            std::iter::once(column.clone()).chain(nested).find(|path| has_member(records, path))
        };
        let columns = self.key.iter().map(path).collect::<Option<Vec<_>>>()?;
        (columns != self.key)
            .then(|| Message::new("; for nested members, write ") + Term::Key { type_name: None, columns })
    }

    /// Advises a parent field for a key column that only an object around the records has.
    pub(super) fn key_in_parent(&self, records: &ObjectShape) -> Option<Message> {
        let column = self.key.iter().find(|column| !has_member(records, column))?;
        let members = skipped_members(self.sources.first()?, EXAMINED_MEMBERS).ok()?;
        let paths = members.iter().map(|path| format!(".{path}"));
        let nearest = paths.filter(|path| path.ends_with(&format!(".{column}"))).max_by_key(String::len)?;
        let advice = format!(
            "; to take it from the object around the records, add the parent field {}",
            quoted(&nearest)
        );
        Some(Message::new(advice).on_one_line())
    }

    /// Points to the members of the records' parents, which may tell equal keys apart.
    pub(super) fn longer_key_from_parent(&self) -> Option<Message> {
        let members = skipped_members(self.sources.first()?, EXAMINED_MEMBERS).ok()?;
        let path = quoted(members.iter().find(|path| path.contains("*.") || path.contains("[]."))?);
        let advice =
            format!("; if their parents differ, add a parent field such as {path}, and put it into the key");
        Some(Message::new(advice).on_one_line())
    }
}
