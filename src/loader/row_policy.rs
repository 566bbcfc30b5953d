//! Decides whether rows are plain or packed (keeps semantics 22).

use crate::cache::SegmentStore;

/// The form of the rows that a loader returns, and what it needs to know about the program that reads them.
///
/// A consumer [settles](RowPolicy::settled) its policy at its first state. What happens to packed rows afterwards is
/// described in `consumer::phase`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct RowPolicy {
    pub(crate) form: RowForm,
    pub(crate) reads: Reads,
    /// Without a disk, plain rows beside the packed rows would take memory even if nothing reads them.
    pub(super) has_disk: bool,
}

/// The form of the rows that lookups read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RowForm {
    Plain,
    Packed,
    /// Packed if the dataset has packed snapshots.
    AsPublished,
    /// Plain only because the first state of a consumer had no packed snapshots.
    PlainSinceStart,
}

/// The way in which a program reads records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reads {
    /// A Rust program that has declared no struct. It probably borrows records, through generated code.
    Undeclared,
    /// A Rust program whose declared structs all own their fields.
    #[cfg_attr(not(feature = "derive"), expect(dead_code))]
    Owned,
    /// A Rust program that has declared a struct which borrows.
    #[cfg_attr(not(feature = "derive"), expect(dead_code))]
    Borrowed,
    /// A front end, which unpacks each record that it reads.
    FrontEnd {
        /// Whether a packed snapshot is served before its fingerprints are checked.
        defers_check: bool,
    },
}

/// The forms that a packed shard must have before its state is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum NeededForms {
    Plain,
    Packed,
    /// Lookups read packed rows, but the program may also borrow plain ones.
    Both,
}

impl Reads {
    /// Adds the declaration of a struct.
    #[cfg(feature = "derive")]
    pub(crate) fn with_struct(self, owns_fields: bool) -> Self {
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

impl RowPolicy {
    pub(crate) const PLAIN: Self = Self { form: RowForm::Plain, reads: Reads::Undeclared, has_disk: true };
    /// For tools and producers, which read rows through a buffer.
    pub(super) const AS_PUBLISHED: Self =
        Self { form: RowForm::AsPublished, reads: Reads::FrontEnd { defers_check: false }, has_disk: true };

    /// `is_packed` is the explicit setting of the program or of the host, which prevails.
    pub(crate) fn of_consumer(is_packed: Option<bool>, reads: Reads, segments: &SegmentStore) -> Self {
        let form = match is_packed {
            Some(true) => RowForm::Packed,
            None if !reads.need_plain_rows() => RowForm::AsPublished,
            Some(false) | None => RowForm::Plain,
        };
        let has_disk = segments.state_directory().is_some_and(|directory| !directory.is_in_memory());
        Self { form, reads, has_disk }
    }

    /// Keeps the form that the first state of a consumer has. Later snapshots are checked before they are shown.
    pub(crate) fn settled(self, has_packed_snapshots: bool) -> Self {
        let form = match self.form {
            RowForm::AsPublished if has_packed_snapshots => RowForm::Packed,
            RowForm::AsPublished => RowForm::PlainSinceStart,
            form => form,
        };
        Self { form, ..self.checking_first() }
    }

    /// Returns the policy that checks the fingerprints of each snapshot before its state is returned.
    pub(super) fn checking_first(self) -> Self {
        match self.reads {
            Reads::FrontEnd { .. } => Self { reads: Reads::FrontEnd { defers_check: false }, ..self },
            _ => self,
        }
    }

    /// Tells whether rows are packed in a dataset that `has_packed_snapshots` or not.
    pub(crate) fn is_packed(self, has_packed_snapshots: bool) -> bool {
        self.form == RowForm::Packed || self.form == RowForm::AsPublished && has_packed_snapshots
    }

    pub(super) fn needed_forms(self, has_packed_snapshots: bool) -> NeededForms {
        match (self.is_packed(has_packed_snapshots), self.has_disk && self.reads.need_plain_rows()) {
            (false, _) => NeededForms::Plain,
            (true, true) => NeededForms::Both,
            (true, false) => NeededForms::Packed,
        }
    }
}
