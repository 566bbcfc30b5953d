//! The columns that a dataset remembers to leave out, and the cells that it remembers to read as null.
//!
//! Each manifest passes them on in its tags. The newest manifest may be lost or lack those tags, and the list may
//! exceed them, so one object beside the log has a copy.

pub(crate) mod copy;
pub(crate) mod path;

use crate::format::{OMITTED, SPELLINGS, Tags};
use crate::schema::FieldsByType;

/// The omitted columns of each type, under their names in files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Omissions {
    /// All of them. A type stays listed after its last omission has ended, so that no old copy counts again.
    pub columns: FieldsByType,
    /// Those that the files once had, and no longer have.
    pub dropped: FieldsByType,
    /// Those that no file has had yet.
    pub unseen: FieldsByType,
    /// The cells of tables that stand for null, as `WORD` or `COLUMN=WORD`. The copy does not have them.
    pub nulls: FieldsByType,
    /// The decimal marks and date patterns of columns, as `COLUMN=SPELLING`. The copy does not have them.
    pub spellings: FieldsByType,
}

impl Omissions {
    /// Returns the columns that the next files should have.
    #[must_use]
    pub fn expected(&self) -> FieldsByType {
        self.columns.without(&self.dropped).without(&self.unseen)
    }

    /// Tells whether `tag` has a part of the lists.
    fn owns(tag: &str) -> bool {
        OMITTED.iter().any(|list| list.owns(tag))
    }

    /// Reads the tags of a manifest.
    pub(crate) fn read(tags: &Tags) -> Self {
        let [columns, dropped, unseen] = OMITTED.map(|list| list.read(tags));
        let [nulls, spellings] = SPELLINGS.map(|list| list.read(tags));
        Self { columns, dropped, unseen, nulls, spellings }
    }

    /// Replaces the lists in the tags of a manifest. If they do not fit, it has none, and the copy counts.
    pub(crate) fn write(&self, tags: &mut Tags) {
        let lists = [&self.columns, &self.dropped, &self.unseen];
        if !OMITTED.iter().zip(lists).all(|(tag, list)| tag.write(list, tags)) {
            tags.retain(|tag, _| !Self::owns(tag));
        }
        for (tag, list) in SPELLINGS.iter().zip([&self.nulls, &self.spellings]) {
            if !tag.write(list, tags) {
                tracing::warn!("the version has no room for the tag {}, so the dataset forgets it", tag.0);
            }
        }
    }

    /// Tells whether nothing was ever omitted, as far as these lists know.
    pub(crate) fn is_blank(&self) -> bool {
        self.columns.0.is_empty()
    }

    /// Tells whether the change from `before` must be stored even if no record changes.
    ///
    /// That a column was dropped can wait: until then, writers are only more careful.
    pub(crate) fn needs_version(&self, before: &Self) -> bool {
        !self.columns.iter().eq(before.columns.iter())
            || !self.nulls.iter().eq(before.nulls.iter())
            || self.expected().without(&before.expected()).has_fields()
    }
}
