//! Reads the declaration of an index from words, for configurations, rules and other languages.

use super::error::Problem;
use super::{IndexDefinition, IndexError, IntervalDefinition};

/// Follows the last field of an interval whose end is excluded.
pub const EXCLUSIVE: &str = ":exclusive";

/// An index of any kind, for [`ConsumerSettings`](crate::consumer::ConsumerSettings).
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum DeclaredIndex {
    /// A unique, hash or sorted index.
    Ordinary(IndexDefinition),
    /// The same, but case-insensitive.
    IgnoringCase(IndexDefinition),
    /// An index of intervals.
    Intervals(IntervalDefinition),
}

impl DeclaredIndex {
    /// Reads an index of the kind `hash`, `unique`, `sorted` or `interval`.
    pub fn parse(
        name: &str,
        kind: &str,
        type_name: &str,
        fields: &[String],
        ignores_case: bool,
    ) -> Result<Self, IndexError> {
        let index = match kind {
            "hash" => IndexDefinition::hash(name, type_name, fields),
            "unique" => IndexDefinition::unique(name, type_name, fields),
            "sorted" => IndexDefinition::sorted(name, type_name, fields),
            "interval" => {
                let index = IntervalDefinition::parse(name, type_name, fields)?;
                return Ok(Self::Intervals(if ignores_case { index.ignoring_case() } else { index }));
            }
            _ => return Err(Problem::Kind(kind.to_owned()).of(name)),
        };
        Ok(if ignores_case { Self::IgnoringCase(index) } else { Self::Ordinary(index) })
    }
}

impl IntervalDefinition {
    /// Reads the fields that must be equal, followed by `FIRST LAST`, `FIRST LAST:exclusive`, `FIELD:network` or `FIELD:prefix`.
    ///
    /// A single field is a network or a prefix even without a suffix.
    #[doc(hidden)]
    pub fn parse(name: &str, type_name: &str, fields: &[String]) -> Result<Self, IndexError> {
        let (last, before) = fields.split_last().ok_or_else(|| Problem::Fields(0).of(name))?;
        if let Some(only) = last.strip_suffix(":network").or(last.strip_suffix(":prefix")) {
            return Ok(Self::of(name, type_name, only).per(before));
        }
        match (before, last.strip_suffix(EXCLUSIVE)) {
            ([], None) => Ok(Self::of(name, type_name, last)),
            ([], Some(_)) => Err(Problem::NoEnd.of(name)),
            ([equal @ .., first], None) => Ok(Self::between(name, type_name, first, last).per(equal)),
            ([equal @ .., first], Some(last)) => {
                Ok(Self::between(name, type_name, first, last).per(equal).excluding_end())
            }
        }
    }
}
