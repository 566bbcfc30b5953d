//! The record types of a random dataset, and when each field and type is added.

use hollowcast::Schema;
use hollowcast::schema::{
    DeclaredType, DefaultValue, EnumDeclaration, MemberDeclaration, SchemaDeclaration, TypeDeclaration,
};

use super::choices::Choices;
use super::kind::{Growth, Kind, PART, colors};
use super::record::{KeyShape, Record};
use super::value::Value;
use crate::support::declarations::{field, structure};

/// All types that the dataset has in the end.
#[derive(Debug)]
pub(crate) struct DatasetShape {
    pub(crate) types: Vec<TypeShape>,
}

/// A record type: its key fields, then the others in the order in which they are added.
#[derive(Debug)]
pub(crate) struct TypeShape {
    pub(crate) name: String,
    pub(crate) since: Growth,
    pub(crate) key: KeyShape,
    /// Number of different keys.
    pub(crate) keys: u32,
    pub(crate) fields: Vec<FieldShape>,
}

/// A field.
#[derive(Debug)]
pub(crate) struct FieldShape {
    pub(crate) name: String,
    pub(crate) since: Growth,
    pub(crate) kind: Kind,
    /// Declared default of a `UInt32`.
    pub(crate) default: u64,
}

impl DatasetShape {
    /// A random dataset of one to four types. At least one of them exists from the start.
    pub(crate) fn random(choices: &mut Choices) -> Self {
        let types = 1 + choices.below(4);
        let keys = *choices.pick(&[3, 12, 40, 150, 300]);
        let mut keys_left = keys;
        let types = (0..types).map(|number| {
            let own = if choices.chance(60) { keys_left / 2 } else { keys_left };
            keys_left -= own;
            TypeShape::random(choices, number, own.max(2) as u32)
        });
        Self { types: types.collect() }
    }

    /// A dataset whose schemas are breaks before and after those of `other`, because its fields have other names.
    ///
    /// The keys stay, since a running consumer refuses another one.
    pub(crate) fn breaking(choices: &mut Choices, other: &Self) -> Self {
        let mut shape = Self::random(choices);
        for (own, other) in shape.types.iter_mut().zip(&other.types) {
            own.key = other.key;
            own.fields.iter_mut().for_each(|field| field.name = field.name.replace("field", "other"));
        }
        shape
    }

    /// The schema of a producer of this growth.
    pub(crate) fn schema(&self, growth: Growth) -> Schema {
        let mut declaration = SchemaDeclaration::default();
        let part = PART.iter().filter(|(_, _, since)| *since <= growth);
        let part =
            part.zip(0..).map(|((name, kind, _), ordinal)| member(name, ordinal, kind, DefaultValue::Zero));
        declaration.structs.push(structure("Part", part.collect()));
        declaration.enums.push(EnumDeclaration {
            id: None,
            name: "Color".into(),
            enumerants: (0..colors(growth)).map(|number| format!("color{number}")).collect(),
        });
        for record_type in self.types.iter().filter(|record_type| record_type.since <= growth) {
            declaration.types.push(TypeDeclaration {
                name: record_type.name.clone(),
                key: record_type.key.fields().iter().map(|(name, _)| (*name).to_owned()).collect(),
            });
            declaration.structs.push(structure(&record_type.name, record_type.members(growth)));
        }
        Schema::from_declaration(&declaration).expect("a valid schema")
    }

    /// The number of the type `name`.
    pub(crate) fn find(&self, name: &str) -> usize {
        self.types.iter().position(|record_type| record_type.name == name).expect("a type of the test")
    }
}

impl TypeShape {
    fn random(choices: &mut Choices, number: usize, keys: u32) -> Self {
        let since =
            if number > 0 && choices.chance(30) { Growth(1 + choices.below(3) as u8) } else { Growth::NONE };
        let key = *choices.pick(&KeyShape::ALL);
        let mut growths: Vec<_> = (0..=choices.below(6)).map(|_| choices.below(4) as u8).collect();
        // A type needs at least one field from the start.
        growths.push(since.0);
        growths.sort_unstable();
        let fields = growths
            .into_iter()
            .enumerate()
            .map(|(at, growth)| FieldShape::random(choices, at, Growth(growth)));
        Self { name: format!("Type{number}"), since, key, keys, fields: fields.collect() }
    }

    /// Number of values of a record in a schema of this growth, key fields included.
    pub(crate) fn width(&self, growth: Growth) -> usize {
        self.key.fields().len() + self.fields.iter().filter(|field| field.since <= growth).count()
    }

    /// A random record in a schema of this growth, with the key of this number.
    pub(crate) fn record(&self, choices: &mut Choices, key: u32, growth: Growth) -> Record {
        let others = self.fields.iter().filter(|field| field.since <= growth);
        let others: Vec<_> = others.map(|field| field.kind.value(choices, growth)).collect();
        self.trimmed(self.key.values(key).into_iter().chain(others).collect())
    }

    /// The record that remains when a producer with a schema of this growth writes `record`.
    pub(crate) fn narrowed(&self, record: &Record, growth: Growth) -> Record {
        let key = self.key.fields().len();
        let values = record.0.iter().take(self.width(growth)).enumerate();
        let narrowed = values.map(|(at, value)| match at.checked_sub(key) {
            Some(at) => self.fields[at].kind.narrowed(value, growth),
            None => value.clone(),
        });
        self.trimmed(narrowed.collect())
    }

    /// The record with these values, without defaults at the end: records then look the same in a schema with more fields.
    pub(crate) fn trimmed(&self, mut values: Vec<Value>) -> Record {
        let key = self.key.fields().len();
        while values.len() > key && values.last() == Some(&self.fields[values.len() - 1 - key].absent()) {
            values.pop();
        }
        Record(values)
    }

    /// All values of a record in a schema of this growth.
    pub(crate) fn padded(&self, record: &Record, growth: Growth) -> Vec<Value> {
        let key = self.key.fields().len();
        let missing = record.0.len()..self.width(growth);
        record.0.iter().cloned().chain(missing.map(|at| self.fields[at - key].absent())).collect()
    }

    fn members(&self, growth: Growth) -> Vec<MemberDeclaration> {
        let mut members = Vec::new();
        let mut ordinal = 0;
        for (name, kind) in self.key.fields() {
            members.push(member(name, ordinal, kind, DefaultValue::Zero));
            ordinal += 1;
        }
        for field in self.fields.iter().filter(|field| field.since <= growth) {
            let default =
                if field.default == 0 { DefaultValue::Zero } else { DefaultValue::Bits(field.default) };
            members.push(member(&field.name, ordinal, &field.kind, default));
            ordinal += if matches!(field.kind, Kind::Optional(_)) { 2 } else { 1 };
        }
        members
    }
}

impl FieldShape {
    fn random(choices: &mut Choices, at: usize, since: Growth) -> Self {
        let kind = Kind::random(choices);
        let default = if matches!(kind, Kind::UInt32) { *choices.pick(&[0, 77]) } else { 0 };
        Self { name: format!("field{at}"), since, kind, default }
    }

    /// The value of this field in a record that does not set it.
    pub(crate) fn absent(&self) -> Value {
        if self.default == 0 { self.kind.zero() } else { Value::UInt(self.default) }
    }
}

fn member(name: &str, ordinal: u16, kind: &Kind, default: DefaultValue) -> MemberDeclaration {
    let Kind::Optional(value) = kind else { return field(name, ordinal, kind.declared(), default) };
    let arms = vec![
        field("none", ordinal, DeclaredType::Void, DefaultValue::Zero),
        field("value", ordinal + 1, value.declared(), DefaultValue::Zero),
    ];
    let union = MemberDeclaration::Union { members: arms };
    MemberDeclaration::Group { name: name.to_owned(), original_name: None, members: vec![union] }
}
