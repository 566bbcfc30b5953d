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
    /// The cells of tables that stand for null, as `WORD` or `COLUMN=WORD`. The copy does not have them.
    pub nulls: FieldsByType,
    /// The decimal marks and date patterns of columns, as `COLUMN=SPELLING`. The copy does not have them.
    pub spellings: FieldsByType,
    /// The columns that a person has included in the next version. They are not stored.
    pub included: FieldsByType,
}

impl Omissions {
    /// Reads the tags of a manifest.
    pub(crate) fn read(tags: &Tags) -> Self {
        let [nulls, spellings] = SPELLINGS.map(|list| list.read(tags));
        Self { columns: OMITTED.read(tags), nulls, spellings, included: FieldsByType::default() }
    }

    /// Replaces the lists in the tags of a manifest. Returns false if the words for null or the spellings do not fit.
    pub(crate) fn write(&self, tags: &mut Tags) -> bool {
        // If the columns do not fit, their copy counts.
        let _fits = OMITTED.write(&self.columns, tags);
        SPELLINGS.iter().zip([&self.nulls, &self.spellings]).all(|(tag, list)| tag.write(list, tags))
    }

    /// Tells whether nothing was ever omitted, as far as these lists know.
    pub(crate) fn is_blank(&self) -> bool {
        self.columns.0.is_empty()
    }

    /// Tells whether the change from `before` must be stored even if no record changes.
    pub(crate) fn needs_version(&self, before: &Self) -> bool {
        !self.columns.iter().eq(before.columns.iter()) || !self.nulls.iter().eq(before.nulls.iter())
    }
}
