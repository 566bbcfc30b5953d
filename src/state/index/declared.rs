//! Reads the declaration of an index from words, for configurations, rules and other languages.

use super::error::Problem;
use super::{IndexDefinition, IndexError, IntervalDefinition};

/// Follows the first or the last field of an interval that excludes that value.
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

/// Methods of [`IntervalDefinition`] that only Hollowcast's own crates use.
pub trait ParseInterval: Sized {
    /// Reads the fields that must be equal, followed by `FIRST LAST`, `FIELD:network` or `FIELD:prefix`.
    ///
    /// `:exclusive` may follow `FIRST`, `LAST` or both. A single field is a network or a prefix even without a suffix.
    fn parse(name: &str, type_name: &str, fields: &[String]) -> Result<Self, IndexError>;
}

impl ParseInterval for IntervalDefinition {
    fn parse(name: &str, type_name: &str, fields: &[String]) -> Result<Self, IndexError> {
        let (last, before) = fields.split_last().ok_or_else(|| Problem::Fields(0).of(name))?;
        if let Some(only) = last.strip_suffix(":network").or(last.strip_suffix(":prefix")) {
            return Ok(Self::of(name, type_name, only).per(before));
        }
        let excluded_end = last.strip_suffix(EXCLUSIVE);
        let Some((first, equal)) = before.split_last() else {
            return match excluded_end {
                Some(_) => Err(Problem::NoEnd.of(name)),
                None => Ok(Self::of(name, type_name, last)),
            };
        };
        let excluded_start = first.strip_suffix(EXCLUSIVE);
        let (first, last) = (excluded_start.unwrap_or(first), excluded_end.unwrap_or(last));
        let mut intervals = Self::between(name, type_name, first, last).per(equal);
        if excluded_start.is_some() {
            intervals = intervals.excluding_start();
        }
        if excluded_end.is_some() {
            intervals = intervals.excluding_end();
        }
        Ok(intervals)
    }
}
