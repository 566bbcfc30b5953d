//! Chooses between packed and plain rows, before the first state is known.

use std::sync::Arc;

use crate::cache::SegmentStore;
use crate::consumer::packing::Packer;
use crate::loader::{RowForm, VersionLoader};
use crate::state::PlainReads;

/// What the builder knows of the way in which the program reads records.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Reads {
    /// A Rust program that has declared no struct. It probably borrows records, through generated code.
    #[default]
    Undeclared,
    /// A Rust program whose declared structs all own their fields.
    #[cfg_attr(not(feature = "derive"), expect(dead_code))]
    Owned,
    /// A Rust program that has declared a struct which borrows.
    #[cfg_attr(not(feature = "derive"), expect(dead_code))]
    Borrowed,
    /// A front end, which unpacks each record that it reads.
    FrontEnd {
        /// Whether the first snapshot is served before its fingerprints are checked.
        defers_check: bool,
    },
}

impl Reads {
    /// Adds the declaration of a struct.
    #[cfg(feature = "derive")]
    pub(super) fn with_struct(self, owns_fields: bool) -> Self {
        match self {
            Self::Undeclared | Self::Owned if owns_fields => Self::Owned,
            Self::Undeclared | Self::Owned | Self::Borrowed => Self::Borrowed,
            Self::FrontEnd { .. } => self,
        }
    }

    fn need_plain_rows(self) -> bool {
        matches!(self, Self::Undeclared | Self::Borrowed)
    }
}

/// The form of rows, and the parts of a consumer that depend on it.
pub(super) struct RowChoice {
    form: RowForm,
    reads: Reads,
    /// `None` for plain rows.
    pub(super) packer: Option<Arc<Packer>>,
    /// `None` for plain rows, and in a front end.
    pub(super) plain_reads: Option<Arc<PlainReads>>,
}

impl RowChoice {
    /// `is_packed` is the explicit setting of the program or of the host, which prevails.
    pub(super) fn new(is_packed: Option<bool>, reads: Reads, segments: &SegmentStore, dataset: &str) -> Self {
        let form = match is_packed {
            Some(true) => RowForm::Packed,
            None if !reads.need_plain_rows() => RowForm::AsPublished,
            Some(false) | None => RowForm::Plain,
        };
        let plain_reads = match (form, reads) {
            (RowForm::Plain, _) | (_, Reads::FrontEnd { .. }) => None,
            (RowForm::Packed, _) => Some(PlainReads::warning(dataset)),
            (RowForm::AsPublished, _) => Some(PlainReads::switching(dataset)),
        };
        let packer = (form != RowForm::Plain).then(|| Packer::new(segments, plain_reads.as_ref()));
        Self { form, reads, packer, plain_reads }
    }

    /// Makes `loader` load the chosen form.
    pub(super) fn apply_to(&self, loader: VersionLoader) -> VersionLoader {
        // Without a disk, plain rows beside the packed rows would take memory even if nothing reads them.
        let lacks_disk = self.packer.as_ref().is_some_and(|packer| packer.obstacle().is_some());
        loader
            .with_row_form(self.form)
            .unpacking_lookups(lacks_disk || !self.reads.need_plain_rows())
            .deferring_checks(self.reads == Reads::FrontEnd { defers_check: true })
    }
}
