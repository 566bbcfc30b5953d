//! The keys of an index, computed from plain values.

use std::collections::BTreeSet;

use hollowcast::internal::unfilled::FieldsByType;
use hollowcast::state::{IndexDefinition, IndexKind, IndexValue};

use super::choices::Choices;
use super::kind::{Growth, Kind, PART};
use super::shape::{FieldShape, TypeShape};
use super::value::Value;

/// The floats of the test in the order of an index. A key has the place of a float.
const FLOATS: [f64; 3] = [0.0, 1.5, f64::NAN];

/// A path that can be indexed.
#[derive(Clone)]
pub(crate) struct Column {
    path: String,
    /// Place of the field in the record.
    field: usize,
    /// Place of the field in `Part`, if the path leads into it.
    member: Option<usize>,
    kind: Kind,
    /// The stored value that reads as null, if the version does not fill the field.
    null: Option<Value>,
}

impl Column {
    /// All columns of a type in a schema of this growth.
    fn all(shape: &TypeShape, growth: Growth, unfilled: &FieldsByType) -> Vec<Self> {
        let is_unfilled = |holder: &str, name: &str| unfilled.names().contains(&*format!("{holder}.{name}"));
        let key = shape.key.fields().iter().map(|(name, kind)| (*name, kind));
        let fields = key.chain(shape.fields.iter().map(|field| (field.name.as_str(), &field.kind)));
        let mut columns = Vec::new();
        for (field, (name, mut kind)) in fields.take(shape.width(growth)).enumerate() {
            while let Kind::List(inner) | Kind::Optional(inner) = kind {
                kind = inner;
            }
            if !matches!(kind, Kind::Part) {
                let own = shape.fields.iter().find(|own| own.name == name && is_unfilled(&shape.name, name));
                let null = own.map(FieldShape::absent);
                columns.push(Self { path: name.to_owned(), field, member: None, kind: kind.clone(), null });
                continue;
            }
            for (at, (member, kind, _)) in
                PART.into_iter().filter(|(_, _, since)| *since <= growth).enumerate()
            {
                let null = is_unfilled("Part", member).then(|| kind.zero());
                columns.push(Self { path: format!("{name}.{member}"), field, member: Some(at), kind, null });
            }
        }
        columns
    }

    /// The columns of an index, if the type has them all.
    pub(crate) fn of(
        index: &IndexDefinition,
        shape: &TypeShape,
        growth: Growth,
        unfilled: &FieldsByType,
    ) -> Option<Vec<Self>> {
        let all = Self::all(shape, growth, unfilled);
        let find = |path: &String| all.iter().find(|column| column.path == *path).cloned();
        index.fields.iter().map(find).collect()
    }

    /// A random value to search for.
    pub(crate) fn any_value(&self, choices: &mut Choices) -> Value {
        if choices.chance(10) { Value::Null } else { ordered(self.kind.value(choices, Growth::FULL)) }
    }

    /// The value of this column in a field that is no list.
    fn read(&self, field: &Value) -> Value {
        let stored = match (field, self.member) {
            (Value::Struct(members), Some(at)) => members.get(at).cloned().unwrap_or(self.kind.zero()),
            _ => field.clone(),
        };
        if self.null.as_ref() == Some(&stored) { Value::Null } else { ordered(stored) }
    }
}

/// An index of one to three random columns.
pub(crate) fn any_index(
    kind: IndexKind,
    shape: &TypeShape,
    growth: Growth,
    choices: &mut Choices,
) -> IndexDefinition {
    let columns = Column::all(shape, growth, &FieldsByType::default());
    let fields = (0..=choices.below(3)).map(|_| choices.pick(&columns).path.clone()).collect();
    IndexDefinition { name: kind.to_string(), kind, type_name: shape.name.clone(), fields }
}

/// The keys of a record: it is copied for each element of a list until no column leads through a list.
pub(crate) fn keys(columns: &[Column], record: &[&Value]) -> BTreeSet<Vec<Value>> {
    for column in columns {
        if let Value::List(elements) = record[column.field] {
            let elements = if elements.is_empty() { &[Value::Null] } else { &elements[..] };
            let copy = |element| [&record[..column.field], &[element], &record[column.field + 1..]].concat();
            return elements.iter().flat_map(|element| keys(columns, &copy(element))).collect();
        }
    }
    [columns.iter().map(|column| column.read(record[column.field])).collect()].into()
}

fn ordered(value: Value) -> Value {
    let Value::Float(bits) = value else { return value };
    Value::Float(FLOATS.iter().position(|float| *float >= f64::from_bits(bits)).unwrap_or(2) as u64)
}

/// The arguments of a search for `key`.
pub(crate) fn arguments(key: &[Value]) -> Vec<IndexValue<'_>> {
    let arguments = key.iter().map(|value| match value {
        Value::Null => IndexValue::Null,
        Value::Bool(value) => (*value).into(),
        Value::Int(value) => (*value).into(),
        Value::UInt(value) => (*value).into(),
        Value::Enum(value) => (*value).into(),
        Value::Float(place) => FLOATS[*place as usize].into(),
        Value::Text(text) => IndexValue::Text(text),
        Value::Data(data) => IndexValue::Data(data),
        Value::Struct(_) | Value::List(_) => unreachable!("a key has single values"),
    });
    arguments.collect()
}
