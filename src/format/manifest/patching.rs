//! What a manifest says about patches.

use std::fmt;
use std::str::FromStr;

use super::{MAX_LINKS, Manifest};
use crate::error::{Error, ErrorKind};
use crate::identifiers::Version;

/// What a delta contains of a changed record. Consumers get the same records either way.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Deltas {
    /// The whole record. All releases read such deltas, and a manifest without a choice stands for them.
    #[default]
    Rows,
    /// Only the changed fields, from which each host restores the record. A new dataset begins with this choice.
    /// Consumers of a build that lacks it refuse such deltas.
    Fields,
}

impl fmt::Display for Deltas {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(match self {
            Self::Rows => "rows",
            Self::Fields => "fields",
        })
    }
}

impl FromStr for Deltas {
    type Err = Error;

    /// Parses `rows` or `fields`.
    fn from_str(text: &str) -> Result<Self, Error> {
        let found = [Self::Rows, Self::Fields].into_iter().find(|deltas| deltas.to_string() == text);
        found
            .ok_or_else(|| Error::new(ErrorKind::Invalid, format!("expected rows or fields, found {text:?}")))
    }
}

/// The use of patches up to a version.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Patching {
    /// The owner's choice, which holds until a producer is given another one.
    pub deltas: Deltas,
    /// For the delta to the version and then for those before: about the length that it would have with whole rows.
    /// 0 or absent if it has no patches.
    pub expanded_lengths: Vec<u64>,
}

impl Patching {
    /// Continues the lengths of `parent` with that of a new delta.
    pub(crate) fn after(parent: Option<&Manifest>, deltas: Deltas, expanded_length: Option<u64>) -> Self {
        let earlier = parent.iter().flat_map(|parent| &parent.patching.expanded_lengths).take(MAX_LINKS);
        let mut expanded_lengths: Vec<u64> =
            [expanded_length.unwrap_or(0)].iter().chain(earlier).copied().collect();
        expanded_lengths
            .truncate(expanded_lengths.iter().rposition(|length| *length > 0).map_or(0, |last| last + 1));
        Self { deltas, expanded_lengths }
    }
}

impl Manifest {
    /// Tells whether the delta to `version`, which is this version or a linked one, has patches.
    pub(crate) fn has_patches_to(&self, version: Version) -> bool {
        let distance = self.version.0.checked_sub(version.0);
        distance
            .and_then(|at| self.patching.expanded_lengths.get(at as usize))
            .is_some_and(|length| *length > 0)
    }

    /// Lists the deltas after version `from`, newest first, by the work that they cause: a delta with patches counts like one with whole rows.
    ///
    /// `None` stands for a break.
    pub(crate) fn expanded_lengths_after(&self, from: Version) -> impl Iterator<Item = Option<u64>> {
        let own = self.delta.as_ref().map(|delta| delta.length);
        let linked = self.links.iter().map(|link| link.delta.map(|delta| delta.length));
        let expanded = self.patching.expanded_lengths.iter().copied().chain(std::iter::repeat(0));
        let lengths = std::iter::once(own).chain(linked).zip(expanded);
        lengths
            .map(|(stored, expanded)| Some(stored?.max(expanded)))
            .take(self.version.0.saturating_sub(from.0) as usize)
    }
}
