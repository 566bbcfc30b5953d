//! The forms in which Hollowcast is measured.

use hollowcast::producer::ProducerBuilder;

/// How rows are published and held.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Form {
    Plain,
    /// The producer packs the rows, and each host serves those bytes.
    Packed,
}

impl Form {
    pub(crate) const ALL: [Self; 2] = [Self::Plain, Self::Packed];

    /// Returns the name of its column.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Plain => "Hollowcast",
            Self::Packed => "packed",
        }
    }

    pub(crate) fn producer(self, builder: ProducerBuilder) -> ProducerBuilder {
        builder.packed_snapshots(self == Self::Packed)
    }

    /// Returns the options of `hollowcast publish`.
    pub(crate) fn options(self) -> &'static [&'static str] {
        match self {
            Self::Plain => &["--packed=false"],
            Self::Packed => &["--packed"],
        }
    }
}
