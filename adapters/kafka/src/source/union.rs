//! Avro's unions of several types. A value is stored as plain JSON, or as `{"BRANCH": value}` if two branches could give the same JSON.

use std::sync::{Arc, OnceLock};

use hollowcast::schema::{DeclaredType, Logical};
use hollowcast_records::ingest::json_lines::Value;

use super::kind::{Kind, Record};

/// Types that differ only below this level count as alike. This ends the comparison of recursive ones.
const COMPARED_LEVELS: usize = 8;

#[derive(Debug, PartialEq)]
pub(super) struct Union {
    /// In the order of the schema, including `null`.
    pub(super) branches: Vec<Branch>,
    /// For each branch, whether its values carry its name. This is known only once all recursive types are complete.
    named: OnceLock<Vec<bool>>,
}

#[derive(Debug, PartialEq)]
pub(super) struct Branch {
    /// As in Avro's JSON encoding: the full name of a named type, or else `long`, `array` and so on.
    pub(super) name: String,
    pub(super) kind: Arc<Kind>,
}

impl Union {
    pub(super) fn new(branches: Vec<Branch>) -> Self {
        Self { branches, named: OnceLock::new() }
    }

    /// Decides which branches are named. Once the `steps` are used up, all are.
    pub(super) fn settle(&self, steps: &mut usize) {
        let others = |at| self.branches.iter().enumerate().filter(move |(other, _)| *other != at);
        let mut named: Vec<_> = (self.branches.iter().enumerate())
            .map(|(at, own)| others(at).any(|(_, other)| overlap(&own.kind, &other.kind, 0, steps)))
            .collect();
        if named.contains(&true) {
            // An object with one member could pass for a named value.
            for (is_named, branch) in named.iter_mut().zip(&self.branches) {
                *is_named = *is_named
                    || matches!(*branch.kind, Kind::Map(_))
                    || branch.kind.record().is_some_and(|record| match &record.fields[..] {
                        [only] => self.branches.iter().any(|other| other.name == only.name),
                        _ => false,
                    });
            }
        }
        self.named.get_or_init(|| named);
    }

    pub(super) fn is_named(&self, at: usize) -> bool {
        self.named.get().is_some_and(|named| named[at])
    }

    /// Returns whether a decoded value needs the name of its branch. `NaN` and the infinities are texts in JSON.
    pub(super) fn names(&self, at: usize, value: Value<'_>) -> bool {
        let has_form = |branch: &Branch, wanted| form(&branch.kind) == wanted;
        self.is_named(at)
            || matches!(value, Value::Text(_))
                && has_form(&self.branches[at], Form::Fraction)
                && !matches!(*self.branches[at].kind, Kind::Decimal { .. })
                && self.branches.iter().any(|branch| has_form(branch, Form::Text))
    }

    /// Splits a decoded value, which is `[index, value]`.
    pub(super) fn split<'j>(&self, decoded: Value<'j>) -> Option<(usize, Value<'j>)> {
        let Value::List(parts) = decoded else { return None };
        let mut parts = parts.into_iter();
        let Value::Number(index) = parts.next()? else { return None };
        Some((index.text().parse().ok().filter(|at| *at < self.branches.len())?, parts.next()?))
    }

    /// Finds the branch of a converted value that carries a name, and returns the value without it.
    pub(super) fn find_named<'j>(&self, converted: Value<'j>) -> Option<(usize, Value<'j>)> {
        let Value::Object(members) = converted else { return None };
        let mut members = members.into_iter();
        let (name, value) = members.next().filter(|_| members.next().is_none())?;
        let at = self.branches.iter().position(|branch| branch.name == name)?;
        self.names(at, value).then_some((at, value))
    }

    /// Finds the branch of a converted value without a name.
    pub(super) fn find_plain(&self, converted: Value<'_>) -> Option<usize> {
        (0..self.branches.len()).find(|at| !self.is_named(*at) && fits(&self.branches[*at].kind, converted))
    }
}

/// What the JSON of a kind looks like.
#[derive(Clone, Copy, PartialEq)]
enum Form {
    Null,
    Bool,
    Integer,
    Fraction,
    Text,
    List,
    Object,
    Any,
}

fn form(kind: &Kind) -> Form {
    match kind {
        Kind::Unknown => Form::Null,
        Kind::Plain(DeclaredType::Bool) => Form::Bool,
        Kind::Plain(DeclaredType::Int64)
        | Kind::Labelled(Logical::Int(_) | Logical::Duration(_))
        | Kind::Decimal { scale: Some(..=0), .. } => Form::Integer,
        Kind::Plain(DeclaredType::Float64)
        | Kind::Labelled(Logical::Float(_))
        | Kind::Decimal { scale: Some(_), .. } => Form::Fraction,
        Kind::Labelled(Logical::Json) | Kind::Decimal { .. } | Kind::Any | Kind::Union(_) => Form::Any,
        Kind::Plain(_) | Kind::Labelled(_) | Kind::Enum(_) => Form::Text,
        Kind::List(_) => Form::List,
        Kind::Map(_) | Kind::Struct(_) | Kind::Again(_) => Form::Object,
    }
}

/// Returns whether values of two kinds, other than null, can have the same JSON.
fn overlap(one: &Kind, other: &Kind, level: usize, steps: &mut usize) -> bool {
    *steps = steps.saturating_sub(1);
    if *one == Kind::Unknown || *other == Kind::Unknown {
        return *steps == 0;
    }
    if *steps == 0 || level > COMPARED_LEVELS {
        return true;
    }
    let is_time =
        |label: &Logical| matches!(label, Logical::Timestamp { .. } | Logical::Date | Logical::Time(_));
    match (one, other, one.record(), other.record()) {
        (Kind::Union(union), other, ..) | (other, Kind::Union(union), ..) => {
            union.branches.iter().any(|branch| overlap(&branch.kind, other, level + 1, steps))
        }
        (.., Some(one), Some(other)) => records_overlap(&one, &other, level + 1, steps),
        // The values of a map may be null.
        (Kind::Map(values), _, _, Some(record)) | (_, Kind::Map(values), Some(record), _) => record
            .fields
            .iter()
            .all(|field| field.is_nullable || overlap(&field.kind, values, level + 1, steps)),
        (Kind::Enum(one), Kind::Enum(other), ..) => {
            *steps = steps.saturating_sub(one.len() * other.len());
            *steps == 0 || one.iter().any(|symbol| other.contains(symbol))
        }
        (Kind::Labelled(one), Kind::Labelled(other), ..) if is_time(one) && is_time(other) => {
            std::mem::discriminant(one) == std::mem::discriminant(other)
        }
        (Kind::Labelled(label), Kind::Enum(_), ..) | (Kind::Enum(_), Kind::Labelled(label), ..)
            if is_time(label) || *label == Logical::Uuid =>
        {
            false
        }
        _ => form(one) == form(other) || form(one) == Form::Any || form(other) == Form::Any,
    }
}

fn records_overlap(one: &Record, other: &Record, level: usize, steps: &mut usize) -> bool {
    one.fields.len() == other.fields.len()
        && one.fields.iter().all(|field| {
            *steps = steps.saturating_sub(other.fields.len());
            *steps == 0
                || other.field(&field.name).is_some_and(|twin| {
                    field.is_nullable && twin.is_nullable || overlap(&field.kind, &twin.kind, level, steps)
                })
        })
}

/// Returns whether a converted value can be of this kind.
fn fits(kind: &Kind, value: Value<'_>) -> bool {
    match (kind, value) {
        (Kind::Union(union), _) => union.find_named(value).is_some() || union.find_plain(value).is_some(),
        (Kind::Enum(symbols), Value::Text(text)) => symbols.iter().any(|symbol| symbol == text),
        (Kind::Labelled(label), Value::Text(text)) if form(kind) == Form::Text => {
            label.normalized(text).is_ok()
        }
        (Kind::Map(values), Value::Object(members)) => {
            members.into_iter().all(|(_, value)| matches!(value, Value::Null) || fits(values, value))
        }
        (Kind::Struct(_) | Kind::Again(_), Value::Object(members)) => kind.record().is_some_and(|record| {
            members.into_iter().count() == record.fields.len()
                && record.fields.iter().zip(members).all(|(field, (name, value))| {
                    field.name == name
                        && if matches!(value, Value::Null) {
                            field.is_nullable
                        } else {
                            fits(&field.kind, value)
                        }
                })
        }),
        _ => match (form(kind), value) {
            (Form::Integer, Value::Number(number)) => number.is_integer(),
            (Form::Fraction, Value::Number(number)) => !number.is_integer(),
            (Form::Fraction, Value::Text(text)) => matches!(text, "NaN" | "Infinity" | "-Infinity"),
            (Form::Any, _)
            | (Form::Bool, Value::Bool(_))
            | (Form::Text, Value::Text(_))
            | (Form::List, Value::List(_)) => true,
            _ => false,
        },
    }
}
