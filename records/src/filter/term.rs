//! The keys of an index that some comparisons ask for.

use std::ops::Bound::{self, Excluded, Included};

use hollowcast::schema::Type;
use hollowcast::state::{Index, IndexField, IndexKind, IndexValue, Search};

use super::Operator::{self, AtLeast, AtMost, BeginsWith, Equal, Greater, Less};
use super::comparison::{Comparison, Operand};

/// The keys of one index that all matches of the `used` comparisons have.
pub(super) struct Term<'s, 'c> {
    pub(super) index: &'s Index,
    /// The values of the leading fields.
    pub(super) equal: Vec<IndexValue<'c>>,
    pub(super) next: Next<'c>,
    pub(super) used: Vec<&'c Comparison>,
}

/// The values of the field after those that are equal.
pub(super) enum Next<'c> {
    Any,
    Beginning(IndexValue<'c>),
    /// The first and the last key, with their leading fields.
    Range([Bound<Vec<IndexValue<'c>>>; 2]),
}

impl<'s, 'c> Term<'s, 'c> {
    /// Takes the values of the leading fields, and a range or a beginning of the next one. Of several comparisons of a
    /// field, the first counts. Returns `None` if none concerns the index.
    pub(super) fn new(
        index: &'s Index,
        comparisons: impl Iterator<Item = &'c Comparison> + Clone,
    ) -> Option<Self> {
        let mut used = Vec::new();
        let mut take = |field: &IndexField, operators: &[Operator]| {
            let found = comparisons.clone().find(|known| {
                known.field == field.name()
                    && known.follows_references == index.follows_references()
                    && operators.contains(&known.operator)
                    && known.suits_index(index.ignores_case())
            })?;
            let value = index_value(field, &found.operand)?;
            used.push(found);
            Some((found.operator, value))
        };
        // A key pairs the values of the same element, but two conditions can match different elements.
        let second_list = index.fields().iter().enumerate().filter(|(_, field)| field.is_in_list()).nth(1);
        let fields = second_list.map_or(index.fields(), |(at, _)| &index.fields()[..at]);
        let equal: Vec<_> = fields.iter().map_while(|field| Some(take(field, &[Equal])?.1)).collect();
        let mut next = Next::Any;
        if let Some(field) = fields.get(equal.len()).filter(|_| index.definition().kind == IndexKind::Sorted)
        {
            next = if let Some((_, beginning)) = take(field, &[BeginsWith]) {
                Next::Beginning(beginning)
            } else {
                let from = take(field, &[Greater, AtLeast]);
                let to =
                    if from.is_some() && field.is_in_list() { None } else { take(field, &[Less, AtMost]) };
                Next::between(&equal, from, to)
            };
        }
        (!used.is_empty()).then_some(Self { index, equal, next, used })
    }

    /// Adds this term to a search. Returns `None` if the index refuses it, as a hash index does without all its fields.
    pub(super) fn add_to(&self, search: Search<'s>) -> Option<Search<'s>> {
        let name = &self.index.definition().name;
        let added = match &self.next {
            Next::Any => search.equal(name, &self.equal[..]),
            Next::Beginning(beginning) => {
                search.starting_with(name, &[&self.equal[..], &[*beginning]].concat()[..])
            }
            Next::Range([from, to]) => {
                search.range::<&[IndexValue<'_>]>(name, (borrowed(from), borrowed(to)))
            }
        };
        added.ok()
    }

    /// Whether the index has the rows of this term side by side, so that combining it with others costs almost nothing.
    pub(super) fn is_one_key(&self) -> bool {
        self.equal.len() == self.index.fields().len() && !self.index.follows_references()
    }

    /// Whether `comparison` holds for all records of this term. A range of floats may still end with NaN.
    pub(super) fn implies(&self, comparison: &Comparison) -> bool {
        let Some(at) = self.used.iter().position(|used| std::ptr::eq(*used, comparison)) else {
            return false;
        };
        let field = &self.index.fields()[at.min(self.equal.len())];
        // An empty list has the key null.
        let has_other_nulls = comparison.operand == Operand::Null && field.is_in_list();
        let is_spelling = comparison.operator == BeginsWith && !comparison.has_plain_texts;
        comparison.ignores_case == (self.index.ignores_case() && comparison.has_plain_texts)
            && !has_other_nulls
            && !is_spelling
    }

    /// Whether the keys may include NaN, which an index has after all numbers, but which matches no range.
    pub(super) fn may_reach_nan(&self) -> bool {
        let is_float = |field: &IndexField| matches!(field.value_type(), Type::Float32 | Type::Float64);
        matches!(self.next, Next::Range(_)) && is_float(&self.index.fields()[self.equal.len()])
    }

    pub(super) fn is_same(&self, other: &Self) -> bool {
        let addresses =
            |term: &Self| term.used.iter().map(|used| std::ptr::from_ref(*used)).collect::<Vec<_>>();
        std::ptr::eq(self.index, other.index) && addresses(self) == addresses(other)
    }
}

impl<'c> Next<'c> {
    /// Returns the keys between two bounds, without nulls.
    fn between(
        equal: &[IndexValue<'c>],
        from: Option<(Operator, IndexValue<'c>)>,
        to: Option<(Operator, IndexValue<'c>)>,
    ) -> Self {
        if from.is_none() && to.is_none() {
            return Self::Any;
        }
        let bound = |(operator, value)| {
            let key = [equal, &[value]].concat();
            if matches!(operator, Less | Greater) { Excluded(key) } else { Included(key) }
        };
        let from = bound(from.unwrap_or((Greater, IndexValue::Null)));
        Self::Range([from, to.map_or_else(|| Included(equal.to_vec()), bound)])
    }
}

pub(super) fn borrowed<T>(bound: &Bound<Vec<T>>) -> Bound<&[T]> {
    bound.as_ref().map(Vec::as_slice)
}

pub(super) fn index_value<'c>(field: &IndexField, operand: &'c Operand) -> Option<IndexValue<'c>> {
    Some(match operand {
        Operand::Null => IndexValue::Null,
        Operand::Number { text, .. } | Operand::Fraction { text, .. } => IndexValue::Text(text),
        Operand::Bytes(bytes) if *field.value_type() == Type::Data => IndexValue::Data(bytes),
        Operand::Bytes(bytes) => IndexValue::Text(str::from_utf8(bytes).ok()?),
    })
}
