//! Tests one field of a derived struct in the stored record, without reading the struct.

use std::cmp::Ordering::{Equal, Greater, Less};
use std::ops::Bound;

use super::binder::is_number;
use super::condition::{Amount, Asked};
use super::plan::{Form, Node, Plan};
use super::private::{Description, Mapped, Shape};
use super::scalar::{expected, problem, within};
use crate::schema::{DefaultValue, Schema, Type};
use crate::wire::column_field::{ColumnField, ColumnTest, ColumnValue};
use crate::wire::rank::{Member, Number, Ranks, Scale, partition_point};
use crate::wire::{StructReader, data_bits};

/// A condition on a field, compiled for the schema of a plan.
pub(crate) struct FieldFilter<'p> {
    plan: &'p Plan,
    /// The position of the field in the struct.
    position: usize,
    /// The test for the stored field, and one for each of its aliases.
    tests: Vec<Test>,
    /// The pointers that the tests read.
    pub(crate) tested: Vec<u16>,
}

/// The values of a stored field that match.
enum Test {
    Never,
    Number(Number, Ranks),
    /// Has the sort key of the text.
    Text(Vec<u8>),
}

/// What a field of a struct can be compared with.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Number { is_f32: bool },
    Text,
    Bool,
}

impl<'p> FieldFilter<'p> {
    /// Compiles a condition on the field `name` of `own`. The struct decides whether it fits, so that it is also
    /// checked while a version lacks the field.
    pub(crate) fn new(plan: &'p Plan, own: &Description, name: &str, asked: Asked<'_>) -> Mapped<Self> {
        let members = (own.fields)().members;
        let Some(position) = members.iter().position(|member| member.name == name) else {
            let names: Vec<_> = members.iter().map(|member| member.name).collect();
            return Err(within(
                problem(format_args!("the struct has only the fields {names:?}; check the name")),
                name,
            ));
        };
        let compiled = Self::at(plan, position, (members[position].shape)(), asked);
        compiled.map_err(|error| within(error, name))
    }

    fn at(plan: &'p Plan, position: usize, shape: Shape, asked: Asked<'_>) -> Mapped<Self> {
        let kind = Kind::of(shape)?;
        kind.check(asked)?;
        let node = &plan.members[0][position];
        let nodes = std::iter::once(node).chain(&node.aliases);
        let tests =
            nodes.clone().map(|node| Test::new(&plan.schema, node, kind, asked)).collect::<Mapped<_>>()?;
        let pointers =
            nodes.filter(|node| data_bits(&node.value_type).is_none()).map(|node| node.offset as u16);
        Ok(Self { plan, position, tests, tested: pointers.collect() })
    }

    /// Tells whether any record can match. None does if the version lacks the field.
    pub(crate) fn can_match(&self) -> bool {
        self.tests.iter().any(|test| !matches!(test, Test::Never))
    }

    /// Returns the form of the condition that a column answers, if it has one.
    pub(crate) fn for_column(&self) -> Option<(ColumnField, ColumnTest)> {
        let node = &self.plan.members[0][self.position];
        let (value, test) = match &self.tests[..] {
            _ if node.arm.is_some() && node.some.is_some() || node.unfilled_width.is_some() => return None,
            [Test::Number(number, ranks)] => {
                (ColumnValue::Number(*number), ColumnTest::of_ranks(*ranks, false))
            }
            [Test::Text(sort_key)] if node.default == DefaultValue::Zero => (
                ColumnValue::Text { pointer: node.offset.try_into().ok()?, label: node.label.clone() },
                ColumnTest::of_text(sort_key, true, false),
            ),
            _ => return None,
        };
        let member = node.arm.or(node.some).map(|(offset, discriminant)| Member { offset, discriminant });
        Some((ColumnField { member, value }, test))
    }

    /// Tests a record that has at least the [tested](FieldFilter::tested) pointers.
    #[inline(always)]
    pub(crate) fn holds(&self, record: StructReader<'_>) -> Mapped<bool> {
        let fields = self.plan.fields(record);
        let (mut from, mut test) = (fields.at(self.position), &self.tests[0]);
        if self.tests.len() > 1 {
            let aliases = &from.node.aliases;
            from = fields.aliased(self.position)?;
            test = aliases
                .iter()
                .position(|alias| std::ptr::eq(alias, from.node))
                .map_or(test, |at| &self.tests[1 + at]);
        }
        Ok(match test {
            Test::Never => false,
            Test::Number(number, ranks) => ranks.contains(number.rank(record)) && from.is_selected(),
            Test::Text(sort_key) => from.text_bytes()?.is_some_and(|text| match &from.node.label {
                Some(label) => *label.sort_key(text) == **sort_key,
                None => text == sort_key,
            }),
        })
    }
}

impl Kind {
    fn of(shape: Shape) -> Mapped<Self> {
        match shape {
            Shape::Optional(inner) => Self::of(inner()),
            Shape::Scalar(Type::Bool, _) => Ok(Self::Bool),
            Shape::Scalar(Type::Text, _) => Ok(Self::Text),
            Shape::Scalar(own, None) if is_number(&own) => {
                Ok(Self::Number { is_f32: matches!(own, Type::Float32) })
            }
            Shape::Enum(_) if shape.is_plain_text() => Ok(Self::Text),
            _ => Err(expected(
                "a number, a string, a bool or an enum without data",
                format_args!("{}; filter the records of `State::all`", shape.name()),
            )),
        }
    }

    fn check(self, asked: Asked<'_>) -> Mapped {
        let is_nan = |bound: Bound<Amount>| match bound {
            Bound::Included(end) | Bound::Excluded(end) => end.compare(end).is_none(),
            Bound::Unbounded => false,
        };
        let found = match asked {
            Asked::Numbers(start, end) if is_nan(start) || is_nan(end) => "a range with NaN",
            Asked::Numbers(..) if !matches!(self, Self::Number { .. }) => "a range of numbers",
            Asked::Text(_) if self != Self::Text => "a string",
            Asked::Bool(_) if self != Self::Bool => "a bool",
            _ => return Ok(()),
        };
        let fitting = match self {
            Self::Number { .. } => "a range of numbers as the condition, such as 10..20 or 7..=7",
            Self::Text => "a string as the condition",
            Self::Bool => "true or false as the condition",
        };
        Err(expected(fitting, found))
    }
}

impl Test {
    fn new(schema: &Schema, node: &Node, kind: Kind, asked: Asked<'_>) -> Mapped<Self> {
        let (stored, scale) = (&node.value_type, Scale::of(&node.value_type));
        let number = Number::new(node.offset, data_bits(stored).unwrap_or(0), node.default.bits(), scale);
        let only = |rank: i128| Self::Number(number, Ranks::between(rank, rank));
        Ok(match (asked, stored) {
            _ if matches!(node.form, Form::Missing | Form::Unreadable(_)) => Self::Never,
            (Asked::Numbers(start, end), _) if is_number(stored) => {
                Self::Number(number, ranks_within(number, start, end, kind == Kind::Number { is_f32: true }))
            }
            (Asked::Bool(value), Type::Bool) => only(value.into()),
            (Asked::Text(name), Type::Enum(index)) => {
                let enumerants = &schema.enumeration(*index).enumerants;
                enumerants.iter().position(|known| known == name).map_or(Self::Never, |at| only(at as i128))
            }
            (Asked::Text(text), Type::Text) => Self::Text(match &node.label {
                Some(label) => label.sort_key(label.searched(text).map_err(problem)?.as_bytes()).into_owned(),
                None => text.into(),
            }),
            _ => {
                return Err(problem(format_args!(
                    "the dataset stores {}, which this condition cannot be compared with; filter the records of \
                     `State::all`",
                    node.type_name(schema)
                )));
            }
        })
    }
}

/// Returns the ranks of the stored values that the struct reads as numbers within the bounds.
///
/// For a field of `f32`, a float in the bounds is rounded too, so that `..=0.3` includes its 0.3.
fn ranks_within(number: Number, start: Bound<Amount>, end: Bound<Amount>, is_f32: bool) -> Ranks {
    let Number { scale, mask, .. } = number;
    let as_read = |amount| match amount {
        Amount::Float(value) if is_f32 => Amount::Float((value as f32).into()),
        other => other,
    };
    let compare = |rank: u64, bound: Amount| {
        let value = match (scale.has_floats(), i128::from(rank) - i128::from(scale.sign)) {
            (true, _) => Amount::Float(scale.float(rank)),
            (false, integer) if is_f32 => Amount::Float(integer as f64),
            (false, integer) => Amount::Integer(integer),
        };
        as_read(value).compare(as_read(bound))
    };
    let (lowest, highest) = scale.ends();
    let all = i128::from(lowest)..i128::from(highest.min(mask)) + 1;
    let first = partition_point(all.clone(), |rank| match start {
        Bound::Included(start) => compare(rank, start) == Some(Less),
        Bound::Excluded(start) => matches!(compare(rank, start), Some(Less | Equal)),
        Bound::Unbounded => false,
    });
    let beyond = partition_point(all, |rank| match end {
        Bound::Included(end) => compare(rank, end) != Some(Greater),
        Bound::Excluded(end) => compare(rank, end) == Some(Less),
        Bound::Unbounded => true,
    });
    Ranks::between(first, beyond - 1)
}
