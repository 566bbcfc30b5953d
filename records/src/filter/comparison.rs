//! A condition that is compiled for a schema.

use std::sync::Arc;

use hollowcast::State;
use hollowcast::internal::state::scan::{ColumnField, ColumnTest, ColumnValue, Member, Number, Ranks};
use hollowcast::internal::state::{ReferenceField, fold_case};
use hollowcast::internal::wire::{StructReader, WireError};
use hollowcast::schema::{Logical, RecordType, Schema, Type};

use super::ambiguity::check_base64;
use super::condition::has_form;
use super::following::Way;
use super::number::{WordTest, matching_ranks, ranks_beside_fraction};
use super::path::Path;
use super::route::{Route, Value};
use super::spelling::advice_after_misfit;
use super::{Condition, FilterError, Operator};
use crate::ingest::{Fault, KeyParser, bytes_of_base64, cell_bits, expected_duration, plain_duration};

/// Compares the values at a path with an operand.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts about the field")]
pub(super) struct Comparison {
    /// The dotted name of the field in files and output.
    pub(super) field: String,
    pub(super) operator: Operator,
    pub(super) operand: Operand,
    route: Route,
    /// Set if the field can have a column.
    column_field: Option<ColumnField>,
    /// The logical type of texts that are compared by value, and the sort key of the operand.
    by_value: Option<(Logical, Vec<u8>)>,
    /// The numbers that match.
    ranks: Ranks,
    matches_null: bool,
    /// Whether letter case is ignored. The operand is then folded.
    pub(super) ignores_case: bool,
    /// Whether an index that ignores letter case folds this field.
    pub(super) has_plain_texts: bool,
    /// Whether the field is one of other records.
    pub(super) follows_references: bool,
    /// The pointer of the record that leads to the field, unless that lies in the row.
    pointer: Option<u16>,
    /// Set if `route` does not begin in the tested record, or if there is a `composite` reference.
    way: Option<Arc<Way>>,
    /// The compared field, if the operand has the bytes of a whole key for it.
    composite: Option<Arc<ReferenceField>>,
}

/// The value of a condition, in the type of its field.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Operand {
    Null,
    /// A number, bool or enum.
    Number {
        bits: u64,
        text: String,
    },
    /// A number such as 2.5 for a field of integers, with the integers that match.
    Fraction {
        ranks: Ranks,
        text: String,
    },
    /// Text or data.
    Bytes(Vec<u8>),
}

/// A comparison of a number that lies in the row itself. It cannot fail, and has no branch that depends on the record.
#[derive(Clone, Copy, Debug)]
pub(super) struct RowComparison {
    /// Set for an optional number.
    member: Option<Member>,
    number: Number,
    ranks: Ranks,
    matches_null: bool,
}

impl Comparison {
    /// Returns the pointer of the record that leads to the field, unless that lies in the row.
    pub(super) fn pointer(&self) -> Option<u16> {
        self.pointer
    }

    /// Compiles a condition on a field of the record itself.
    pub(super) fn new(
        schema: &Schema,
        record: &RecordType,
        condition: &Condition,
    ) -> Result<Self, FilterError> {
        Self::at(&Path::find(schema, record, condition.compared(schema, record))?, record, condition)
    }

    /// Compiles a condition that may follow references, or compare a composite one with a key. The result is only for
    /// the records of `state`.
    pub(super) fn following(
        state: &State,
        record: &RecordType,
        condition: &Condition,
    ) -> Result<Self, FilterError> {
        let schema = state.schema();
        let path = Path::follow(schema, record, condition.compared(schema, record))?;
        let key = condition.value.as_ref().filter(|_| condition.operator == Operator::Equal);
        let own = match key.zip(path.composite_reference()) {
            Some((key, reference)) => Self::of_key(&path, record, condition, (reference, key))?,
            None => Self::at(&path, record, condition)?,
        };
        if path.crossed.is_empty() && own.composite.is_none() {
            return Ok(own);
        }
        let way = Some(Arc::new(Way::new(state, &path, own.pointer)?));
        let pointer = path.crossed.first().map_or(own.pointer, |first| first.pointer);
        Ok(Self { way, pointer, column_field: None, ..own })
    }

    /// Compares a composite reference with the text of a key. Conditions on its fields could match different elements
    /// of a list.
    fn of_key(
        path: &Path<'_>,
        record: &RecordType,
        condition: &Condition,
        (reference, key): (ReferenceField, &str),
    ) -> Result<Self, FilterError> {
        let (schema, target) = (path.schema, reference.target);
        let key = KeyParser::new(schema, target).and_then(|keys| keys.parse(key)).map_err(|_| {
            FilterError::Misfit {
                condition: condition.clone(),
                value_type: path.type_name(),
                expected: format!(
                    "null, or a key of {} in the form {}",
                    schema.record_type(target).name,
                    schema.key_names(target).join(",")
                ),
            }
        })?;
        let of_struct = Self::at(path, record, &Condition { value: None, ..condition.clone() })?;
        Ok(Self { operand: Operand::Bytes(key), composite: Some(Arc::new(reference)), ..of_struct })
    }

    /// Compiles a condition on the field at `path`, which begins in `record`.
    fn at(path: &Path<'_>, record: &RecordType, condition: &Condition) -> Result<Self, FilterError> {
        let schema = path.schema;
        let (value_type, operator) = (path.value_type(), condition.operator);
        if !matches!(operator, Operator::Equal | Operator::NotEqual) {
            check_base64(path)?;
        }
        let label = path.text_label();
        let (ignores_case, has_plain_texts) =
            (condition.ignores_case(schema, record), path.has_plain_texts());
        let misfit = |expected: String| FilterError::Misfit {
            condition: condition.clone(),
            value_type: path.type_name(),
            expected: expected + &advice_after_misfit(schema, record, condition).unwrap_or_default(),
        };
        let in_units = match (path.label(), &condition.value) {
            (Some(Logical::Duration(unit)), Some(text)) if text.contains([':', 'P']) => {
                let count = plain_duration(text, *unit).ok_or_else(|| misfit(expected_duration(*unit)))?;
                Some(Condition { value: Some(count), ..condition.clone() })
            }
            _ => None,
        };
        let operand = match &condition.value {
            Some(text) if ignores_case && has_plain_texts => {
                Ok(Operand::Bytes(fold_case(text).as_bytes().into()))
            }
            // The values of other logical types are equal in any spelling.
            _ if ignores_case && (value_type != Type::Text || label == Some(Logical::Json)) => {
                Err("=, because ~= is for text".to_owned())
            }
            _ => Operand::new(schema, (&value_type, label.as_ref()), in_units.as_ref().unwrap_or(condition)),
        };
        let operand = operand.map_err(misfit)?;
        let route = Route::new(path);
        let column_field = route.column_field(label.as_ref());
        let by_value = match (label, &operand) {
            (Some(label), Operand::Bytes(text)) => Some((label.clone(), label.sort_key(text).into_owned())),
            _ => None,
        };
        let is_negated = operator == Operator::NotEqual;
        let ranks = match operand {
            Operand::Number { bits, .. } => matching_ranks(&value_type, operator, bits),
            Operand::Fraction { ranks, .. } => ranks,
            _ if is_negated => Ranks::ALL,
            _ => Ranks::NONE,
        };
        let matches_null = (operand == Operand::Null) != is_negated;
        Ok(Self {
            field: path.name(),
            operator,
            operand,
            follows_references: !path.crossed.is_empty(),
            pointer: route.pointer(),
            way: None,
            composite: None,
            route,
            column_field,
            by_value,
            ranks,
            matches_null,
            ignores_case: ignores_case && has_plain_texts,
            has_plain_texts,
        })
    }

    /// Lets null match too, as the open end of an interval does.
    pub(super) fn or_null(self) -> Self {
        Self { matches_null: true, ..self }
    }

    /// Whether this asks for the beginning of texts that have the order of their letters.
    pub(super) fn is_plain_beginning(&self) -> bool {
        self.operator == Operator::BeginsWith && self.has_plain_texts
    }

    /// Returns the bounds of the texts with a [plain beginning](Self::is_plain_beginning), or else this comparison.
    pub(super) fn as_range(&self) -> Vec<Self> {
        let (Operand::Bytes(beginning), true) = (&self.operand, self.is_plain_beginning()) else {
            return vec![self.clone()];
        };
        let bound =
            |operator, text| Self { operator, operand: Operand::Bytes(text), by_value: None, ..self.clone() };
        let end =
            text_after(&String::from_utf8_lossy(beginning)).map(|end| bound(Operator::Less, end.into()));
        [bound(Operator::AtLeast, beginning.clone())].into_iter().chain(end).collect()
    }

    /// Whether both compare with the same value.
    pub(super) fn has_operand_of(&self, other: &Self) -> bool {
        match (&self.by_value, &other.by_value, &self.operand, &other.operand) {
            (Some((_, own)), Some((_, other)), ..) => own == other,
            (
                ..,
                Operand::Number { text: own, .. } | Operand::Fraction { text: own, .. },
                Operand::Number { text: other, .. } | Operand::Fraction { text: other, .. },
            ) => own == other,
            (.., own, other) => own == other,
        }
    }

    /// Whether an index of keys finds all matches. Its keys may not begin like their texts, its ranges lack null, and folding changes the order.
    pub(super) fn suits_index(&self, index_ignores_case: bool) -> bool {
        let is_order = !matches!(self.operator, Operator::Equal | Operator::BeginsWith);
        match (&self.by_value, &self.operand, self.operator) {
            _ if self.ignores_case => index_ignores_case,
            _ if is_order && (self.matches_null || index_ignores_case && self.has_plain_texts) => false,
            (Some((_, key)), Operand::Bytes(text), Operator::BeginsWith) => text.starts_with(key),
            _ => true,
        }
    }

    /// Returns the faster form of this comparison, if it has one.
    pub(super) fn within_row(&self) -> Option<RowComparison> {
        RowComparison::new(&self.route, self.ranks, self.matches_null).filter(|_| self.way.is_none())
    }

    /// Returns the form of this comparison that a column answers, if it has one.
    pub(super) fn for_column(&self) -> Option<(ColumnField, ColumnTest)> {
        let field = self.column_field.clone()?;
        let test = match (&field.value, &self.operand, self.operator) {
            (ColumnValue::Number(_), ..) | (_, Operand::Null, _) => {
                ColumnTest::of_ranks(self.ranks, self.matches_null)
            }
            (_, Operand::Bytes(text), Operator::Equal | Operator::NotEqual) if !self.ignores_case => {
                let sort_key = self.by_value.as_ref().map_or(text, |(_, key)| key);
                ColumnTest::of_text(sort_key, self.operator == Operator::Equal, self.matches_null)
            }
            _ => return None,
        };
        Some((field, test))
    }

    #[inline]
    pub(super) fn holds(&self, record: StructReader<'_>) -> Result<bool, WireError> {
        match &self.way {
            Some(way) => self.holds_along(way, record),
            None => self.holds_here(record),
        }
    }

    #[inline]
    fn holds_here(&self, record: StructReader<'_>) -> Result<bool, WireError> {
        self.route.any(record, &mut |value| self.matches(value))
    }

    #[inline(never)]
    fn holds_along(&self, way: &Way, record: StructReader<'_>) -> Result<bool, WireError> {
        way.any(record, &|end| match (&self.composite, &self.operand) {
            (Some(reference), Operand::Bytes(key)) => way.has_key(reference, end, key),
            _ => self.holds_here(end),
        })
    }

    /// Whether all values at the path match. An empty list has none that does not.
    pub(super) fn holds_for_all(&self, record: StructReader<'_>) -> Result<bool, WireError> {
        Ok(!self.route.any(record, &mut |value| !self.matches(value))?)
    }

    #[inline(always)]
    fn matches(&self, value: Value<'_>) -> bool {
        match value {
            Value::Rank(rank) => self.ranks.contains(rank),
            Value::Bytes(bytes) => self.matches_bytes(bytes),
            Value::Null => self.matches_null,
        }
    }

    #[inline(always)]
    fn matches_bytes(&self, bytes: &[u8]) -> bool {
        let Operand::Bytes(operand) = &self.operand else { return !self.matches_null };
        match &self.by_value {
            _ if self.ignores_case => equals_folded(bytes, operand),
            Some((label, key)) if self.operator != Operator::BeginsWith => {
                self.compare(&label.sort_key(bytes), key)
            }
            _ => self.compare(bytes, operand),
        }
    }

    #[inline(always)]
    fn compare(&self, bytes: &[u8], operand: &[u8]) -> bool {
        match self.operator {
            Operator::Equal => bytes == operand,
            Operator::NotEqual => bytes != operand,
            Operator::Less => bytes < operand,
            Operator::AtMost => bytes <= operand,
            Operator::Greater => bytes > operand,
            Operator::AtLeast => bytes >= operand,
            Operator::BeginsWith => bytes.starts_with(operand),
        }
    }
}

/// Whether a text is a year, a month or an hour, such as `2026-03`. No date or timestamp equals it.
fn is_period(text: &str) -> bool {
    matches!(text.len(), 4 | 7 | 13) && has_form(text, &"0000-00-00T00"[..text.len()])
}

/// Returns the first text after all those with a `beginning`, if there is one.
fn text_after(beginning: &str) -> Option<String> {
    let mut text = beginning.trim_end_matches(char::MAX).to_owned();
    let next = (text.pop()?..=char::MAX).nth(1)?;
    text.push(next);
    Some(text)
}

/// Whether folding a text gives `folded`.
fn equals_folded(text: &[u8], folded: &[u8]) -> bool {
    if text.is_ascii() {
        return text.eq_ignore_ascii_case(folded);
    }
    str::from_utf8(text).is_ok_and(|text| fold_case(text).as_bytes() == folded)
}

impl RowComparison {
    /// Returns a comparison, if `route` leads to a number in the row itself.
    pub(super) fn new(route: &Route, ranks: Ranks, matches_null: bool) -> Option<Self> {
        let (member, route) = route.within_member();
        let Route::Number(number) = *route else { return None };
        Some(Self { member, number, ranks, matches_null })
    }

    /// Returns the form of this comparison that a column answers.
    pub(super) fn for_column(self) -> ColumnTest {
        ColumnTest::of_ranks(self.ranks, self.matches_null)
    }

    /// Returns the fastest form of this comparison, if it has one.
    pub(super) fn word_test(self) -> Option<WordTest> {
        WordTest::new(self.number, self.ranks).filter(|_| self.member.is_none())
    }

    #[inline(always)]
    pub(super) fn holds(&self, record: StructReader<'_>) -> bool {
        let matches = self.ranks.contains(self.number.rank(record));
        self.member.map_or(matches, |member| {
            std::hint::select_unpredictable(member.is_active(record), matches, self.matches_null)
        })
    }
}

impl Operand {
    /// Reads the value of a condition. The error describes the values or operators that would fit.
    fn new(
        schema: &Schema,
        (value_type, label): (&Type, Option<&Logical>),
        condition: &Condition,
    ) -> Result<Self, String> {
        let Condition { field, operator, value, .. } = condition;
        let is_equality = matches!(operator, Operator::Equal | Operator::NotEqual);
        let Some(text) = value else {
            return if is_equality { Ok(Self::Null) } else { Err("= or != before null".to_owned()) };
        };
        match label.filter(|_| *operator != Operator::BeginsWith) {
            Some(Logical::Json) if !is_equality => {
                return Err("one of = != ^=, because JSON has no order".to_owned());
            }
            Some(Logical::Date | Logical::Timestamp { .. }) if is_equality && is_period(text) => {
                return Err(format!("a complete value, or {field}^={text} for all that begin like this"));
            }
            Some(label) => {
                return label
                    .searched(text)
                    .map(|text| Self::Bytes(text.as_bytes().into()))
                    .map_err(|error| error.expected);
            }
            None => {}
        }
        if let Some(ranks) = ranks_beside_fraction(value_type, *operator, text) {
            return Ok(Self::Fraction { ranks, text: text.clone() });
        }
        let number = |bits| Self::Number { bits, text: text.clone() };
        let operand = match value_type {
            Type::Text => Ok(Self::Bytes(text.clone().into_bytes())),
            Type::Data => bytes_of_base64(text).map(Self::Bytes),
            Type::Struct(inner) => {
                let example = schema.structure(*inner).fields.first().map_or("", |first| first.shown_name());
                return Err(format!("null, or a condition on one of its fields, such as {field}.{example}"));
            }
            _ if *operator == Operator::BeginsWith => {
                return Err("one of = != < <= > >=, because ^= is for text".to_owned());
            }
            _ if text.is_empty() => return Err("a value or null directly after the operator".to_owned()),
            Type::Float32 | Type::Float64 if !is_equality && text.parse::<f64>().is_ok_and(f64::is_nan) => {
                return Err("= or != before NaN, which is neither less nor greater than a number".to_owned());
            }
            Type::Enum(index) => {
                cell_bits(value_type, &schema.enumeration(*index).enumerants, text).map(number)
            }
            _ => cell_bits(value_type, &[], text).map(number),
        };
        operand.map_err(|fault| match fault {
            Fault::Value { expected, .. } => expected.into_owned(),
            other => unreachable!("a cell can only have a wrong value: {other:?}"),
        })
    }
}
