//! The schemas that a dataset goes through, and the comparison of states with the expected content.

use std::collections::{BTreeMap, BTreeSet};

use hollowcast::State;
use hollowcast::dynamic::DynamicStruct;
use hollowcast::internal::unfilled::FieldsByType;
use hollowcast::state::{Row, Table};

use super::choices::Choices;
use super::content::{Content, KnownVersion};
use super::encoding::Encoder;
use super::kind::{Growth, PART};
use super::record::{KeyShape, Record};
use super::shape::{DatasetShape, TypeShape};
use super::value::Value;

/// Identifies a schema. Schemas of one edition differ only by their growth. Schemas of different editions are breaks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SchemaForm {
    pub(crate) edition: usize,
    pub(crate) growth: Growth,
}

/// Number of editions.
pub(crate) const EDITIONS: usize = 2;

/// All editions of a chain's dataset.
pub(crate) struct Editions([Edition; EDITIONS]);

/// The record types of one edition, and every key that a record ever had.
pub(crate) struct Edition {
    pub(crate) shape: DatasetShape,
    encoders: Vec<Encoder>,
    /// For each type, the lookup bytes of each identity.
    lookups: Vec<BTreeMap<Vec<u8>, Vec<u8>>>,
}

/// Keys of each type that never have a record.
const STRANGERS: u32 = 3;

impl Editions {
    /// Random editions.
    pub(crate) fn random(choices: &mut Choices) -> Self {
        let first = DatasetShape::random(choices);
        let second = DatasetShape::breaking(choices, &first);
        Self([first, second].map(Edition::new))
    }

    /// The edition of a schema.
    pub(crate) fn edition(&self, form: SchemaForm) -> &Edition {
        &self.0[form.edition]
    }

    /// Encodes records as a producer with this schema does.
    pub(crate) fn encoder(&self, form: SchemaForm) -> &Encoder {
        &self.edition(form).encoders[usize::from(form.growth.0)]
    }

    /// Remembers the records without a key in `content`, to look them up in every later check.
    pub(crate) fn remember(&mut self, form: SchemaForm, content: &Content) {
        self.0[form.edition].remember(content);
    }

    /// Compares `state` with the expected version, by a scan and by lookups of all keys that ever had a record.
    pub(crate) fn check(&self, state: &State, expected: &KnownVersion, route: &str) {
        self.check_types(state, expected, route, None);
        assert_eq!(state.fingerprint(), expected.fingerprint, "version {} by {route}", expected.number);
    }

    /// The same for a state that has only these types.
    pub(crate) fn check_types(
        &self,
        state: &State,
        expected: &KnownVersion,
        route: &str,
        types: Option<&BTreeSet<String>>,
    ) {
        self.edition(expected.form).check_types(state, expected, route, types);
    }
}

impl Edition {
    fn new(shape: DatasetShape) -> Self {
        let encoders = (0..=Growth::FULL.0).map(|growth| Encoder::new(shape.schema(Growth(growth))));
        let encoders = encoders.collect();
        let lookups = shape.types.iter().map(|record_type| {
            let keyed = record_type.key != KeyShape::Keyless;
            let keys = if keyed { 0..record_type.keys + STRANGERS } else { 0..0 };
            let bytes = keys.map(|key| record_type.key.identity(&Record(record_type.key.values(key))));
            bytes.map(|bytes| (bytes.clone(), bytes)).collect()
        });
        let lookups = lookups.collect();
        Self { shape, encoders, lookups }
    }

    /// Names of the types, by number.
    pub(crate) fn names(&self) -> Vec<String> {
        self.shape.types.iter().map(|record_type| record_type.name.clone()).collect()
    }

    /// No records.
    pub(crate) fn without_records(&self) -> Content {
        Content(vec![BTreeMap::new(); self.shape.types.len()])
    }

    fn remember(&mut self, content: &Content) {
        let encoder = &self.encoders[usize::from(Growth::FULL.0)];
        let types = self.shape.types.iter().zip(&content.0).zip(&mut self.lookups);
        for ((record_type, records), lookups) in types {
            if record_type.key != KeyShape::Keyless {
                continue;
            }
            for (identity, record) in records {
                lookups.entry(identity.clone()).or_insert_with(|| {
                    encoder.message_bytes(&record_type.name, &record_type.padded(record, Growth::FULL))
                });
            }
        }
    }

    fn check_types(
        &self,
        state: &State,
        expected: &KnownVersion,
        route: &str,
        types: Option<&BTreeSet<String>>,
    ) {
        let place = format!("version {} by {route}", expected.number);
        assert_eq!(state.version().0, expected.number, "{place}");
        assert_eq!(*state.tags(), expected.tags, "{place}");
        let present = self.shape.types.iter().zip(&expected.growths).filter(|(_, growth)| growth.is_some());
        let names = present.map(|(record_type, _)| record_type.name.as_str());
        let loaded: BTreeSet<&str> =
            names.filter(|name| types.is_none_or(|types| types.contains(*name))).collect();
        assert_eq!(
            state.tables().iter().map(|table| table.name()).collect::<BTreeSet<_>>(),
            loaded,
            "{place}"
        );
        for (number, record_type) in self.shape.types.iter().enumerate() {
            let Some(table) = state.table(&record_type.name) else { continue };
            let place = format!("{} of {place}", record_type.name);
            let growth = expected.growths[number].expect("a type");
            let reader = RecordReader::new(state, record_type, growth, &expected.unfilled);
            let records = &expected.content.0[number];
            assert_eq!(table.len(), records.len() as u64, "number of records, {place}");
            assert_eq!(table.fingerprint(), expected.type_fingerprints[number], "fingerprint of {place}");
            check_scan(table, &reader, records, &place);
            for (identity, bytes) in &self.lookups[number] {
                let found = table.get_bytes(bytes).map(|row| reader.read(row));
                assert_eq!(found.as_ref(), records.get(identity), "lookup of {identity:02x?}, {place}");
            }
            let lookups = &self.lookups[number];
            let found = table.get_many_bytes(lookups.values());
            let found = found.map(|row| row.map(|row| reader.read(row)));
            let expected = lookups.keys().map(|identity| records.get(identity).cloned());
            assert!(found.eq(expected), "lookups of many keys, {place}");
        }
    }
}

fn check_scan(table: &Table, reader: &RecordReader<'_>, records: &BTreeMap<Vec<u8>, Record>, place: &str) {
    let mut scanned = BTreeMap::new();
    for row in table.rows() {
        let record = reader.read(row);
        let identity = reader.shape.key.identity(&record);
        assert_eq!(scanned.insert(identity, record), None, "scanned twice, {place}");
    }
    assert_eq!(scanned, *records, "scan, {place}");
}

/// Reads the rows of one type as plain records.
struct RecordReader<'s> {
    state: &'s State,
    shape: &'s TypeShape,
    structure: hollowcast::schema::StructIndex,
    width: usize,
    unfilled: &'s FieldsByType,
}

impl<'s> RecordReader<'s> {
    fn new(state: &'s State, shape: &'s TypeShape, growth: Growth, unfilled: &'s FieldsByType) -> Self {
        let schema = state.schema();
        let index = schema.find_type(&shape.name).expect("a table has a type");
        let structure = schema.record_type(index).structure;
        Self { state, shape, structure, width: shape.width(growth), unfilled }
    }

    fn read(&self, row: Row<'_>) -> Record {
        let mut buffer = hollowcast::state::RowBuffer::new();
        let record = DynamicStruct::new(self.state.schema(), self.structure, buffer.read(row));
        let mut values = Value::fields(record).expect("a row of a state can be read");
        assert_eq!(values.len(), self.width, "fields of {}", self.shape.name);
        // The model keeps what is stored, and an unfilled field stores its default for null.
        for (field, value) in self.shape.fields.iter().zip(&mut values[self.shape.key.fields().len()..]) {
            let name = &self.shape.name;
            if *value == Value::Null && self.unfilled.contains(name, &format!("{name}.{}", field.name)) {
                *value = field.absent();
            }
            self.restore_zeros(value);
        }
        self.shape.trimmed(values)
    }

    /// Gives the unfilled members of each `Part` in `value` the zeros that they store.
    fn restore_zeros(&self, value: &mut Value) {
        match value {
            Value::List(elements) => elements.iter_mut().for_each(|element| self.restore_zeros(element)),
            Value::Struct(members) => {
                for (member, (name, kind, _)) in members.iter_mut().zip(PART) {
                    if *member == Value::Null
                        && self.unfilled.contains(&self.shape.name, &format!("Part.{name}"))
                    {
                        *member = kind.zero();
                    }
                }
            }
            _ => {}
        }
    }
}
