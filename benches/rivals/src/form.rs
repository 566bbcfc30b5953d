//! The forms in which Hollowcast is measured.

use hollowcast::producer::ProducerBuilder;

/// How rows are published and held.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Form {
    /// The default. The producer packs the rows, and each host serves those bytes.
    Packed,
    Plain,
}

impl Form {
    /// The forms in the order of their columns.
    pub(crate) const ALL: [Self; 2] = [Self::Packed, Self::Plain];

    /// Returns the name of its column.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Packed => "Hollowcast",
            Self::Plain => "plain rows",
        }
    }

    /// Returns the end of its labels, in a table that has a row for each form.
    pub(crate) fn suffix(self) -> &'static str {
        match self {
            Self::Packed => "",
            Self::Plain => ", plain rows",
        }
    }

    /// Returns a name for its folder or dataset.
    pub(crate) fn word(self) -> &'static str {
        match self {
            Self::Packed => "packed",
            Self::Plain => "plain",
        }
    }

    pub(crate) fn is_packed(self) -> bool {
        self == Self::Packed
    }

    pub(crate) fn producer(self, builder: ProducerBuilder) -> ProducerBuilder {
        builder.packed_snapshots(self.is_packed())
    }

    /// Returns the options of `hollowcast publish`. They name the default too, because a baseline may have another.
    pub(crate) fn options(self) -> &'static [&'static str] {
        match self {
            Self::Packed => &["--packed"],
            Self::Plain => &["--packed=false"],
        }
    }
}
