//! Stores a list of fields in the tags of a manifest.

use std::collections::BTreeSet;

use super::{MAX_TAGS, MAX_TEXT_LENGTH, Manifest, Tags};
use crate::schema::FieldsByType;

/// The fields that a version does not fill. Nothing is known about a type that the list lacks.
pub const UNFILLED: ListTag = ListTag(Manifest::UNWRITTEN_TAG);
/// The omitted columns.
pub(crate) const OMITTED: ListTag = ListTag("hollowcast.omitted");
/// The lists of omitted columns that only manifests of release 0.2.4 have.
pub(crate) const FORMER: [ListTag; 2] =
    [ListTag("hollowcast.omitted_dropped"), ListTag("hollowcast.omitted_unseen")];
/// How the tables of a type are written: their words for null, and the spellings of their numbers and dates.
pub(crate) const SPELLINGS: [ListTag; 2] = [ListTag("hollowcast.nulls"), ListTag("hollowcast.spellings")];

/// The name of a tag whose value is a [`FieldsByType`] as JSON.
///
/// A longer list than a tag can hold continues in `NAME.2`, `NAME.3` and so on. The first tag has only whole
/// types.
#[derive(Clone, Copy, Debug)]
pub struct ListTag(pub &'static str);

impl ListTag {
    /// Tells whether `tag` has a part of the list.
    #[must_use]
    pub fn owns(self, tag: &str) -> bool {
        let is_number = |text: &str| text.parse::<u16>().is_ok();
        tag.strip_prefix(self.0)
            .is_some_and(|rest| rest.is_empty() || rest.strip_prefix('.').is_some_and(is_number))
    }

    /// Reads the list. It is empty if there is no such tag.
    #[must_use]
    pub fn read(self, tags: &Tags) -> FieldsByType {
        let mut list = FieldsByType::default();
        let parts = tags.iter().filter(|(tag, _)| self.owns(tag));
        parts.filter_map(|(_, text)| FieldsByType::from_json(text)).for_each(|part| list.merge(part));
        list
    }

    /// Replaces the list. Returns false, and leaves it out, if a manifest cannot have so many or so long tags.
    #[must_use]
    pub fn write(self, list: &FieldsByType, tags: &mut Tags) -> bool {
        tags.retain(|tag, _| !self.owns(tag));
        if list.0.is_empty() {
            return true;
        }
        let parts: Vec<_> = split(list).iter().map(FieldsByType::to_json).collect();
        if tags.len() + parts.len() > MAX_TAGS || parts.iter().any(|part| part.len() > MAX_TEXT_LENGTH) {
            return false;
        }
        let name = |number| if number == 1 { self.0.to_owned() } else { format!("{}.{number}", self.0) };
        tags.extend((1..).map(name).zip(parts));
        true
    }
}

/// Splits `list` into parts that each fit a tag.
fn split(list: &FieldsByType) -> Vec<FieldsByType> {
    let (mut first, mut later) = (Part::default(), Vec::<Part>::new());
    // Types with fields come first, so that the first tag has as many of them as fit.
    let (with_fields, others): (Vec<_>, Vec<_>) = list.0.iter().partition(|(_, fields)| !fields.is_empty());
    for (type_name, fields) in with_fields.into_iter().chain(others) {
        if first.add(type_name, fields) {
            continue;
        }
        let single = fields.iter().map(|field| BTreeSet::from([field.clone()]));
        for piece in single.chain(fields.is_empty().then(BTreeSet::new)) {
            if !later.last_mut().is_some_and(|last| last.add(type_name, &piece)) {
                let list = FieldsByType::of_type(type_name, piece);
                later.push(Part { length: list.to_json().len(), list });
            }
        }
    }
    std::iter::once(first).chain(later).map(|part| part.list).collect()
}

#[derive(Default)]
struct Part {
    list: FieldsByType,
    /// At least the length of the list as JSON.
    length: usize,
}

impl Part {
    /// Adds fields of a type, if they fit.
    fn add(&mut self, type_name: &str, fields: &BTreeSet<String>) -> bool {
        let piece = FieldsByType::of_type(type_name, fields.iter().cloned());
        let length = self.length + piece.to_json().len();
        let fits = length <= MAX_TEXT_LENGTH;
        if fits {
            self.length = length;
            self.list.merge(piece);
        }
        fits
    }
}
