//! Reads the keys of an index from records.

use std::sync::Arc;

use super::axis::Axis;
use super::definition::MAX_FIELDS;
use super::direct::DirectField;
use super::error::Problem;
use super::field::Step;
use super::path::IndexedPaths;
use super::references::ReferenceKeys;
use super::words::words;
use super::{IndexDefinition, IndexField, IndexKind, IndexValue, IntervalDefinition};
use crate::format::sections::index::KeyOrder;
use crate::format::sections::packed::Wanted;
use crate::identifiers::{ContentHash, KeySeed};
use crate::schema::{Logical, Schema, StructIndex, TypeIndex, base64_problem};
use crate::state::Row;
use crate::state::packed::PackedRow;
use crate::wire::{DynamicStruct, DynamicValue, StructReader, prefetch_value};

/// The most keys of one record. Fields of different lists multiply their number.
pub(super) const MAX_RECORD_KEYS: u32 = 1 << 22;
/// Is raised when the encoding of keys or runs changes, so that releases on one host do not share their runs.
const FORMAT: u32 = 1;

/// The definition of an index, compiled for one schema.
#[derive(Clone, Debug)]
pub(super) struct Plan {
    pub(super) schema: Arc<Schema>,
    /// The type whose rows have the keys. That is where a path ends.
    pub(super) record_type: TypeIndex,
    pub(super) structure: StructIndex,
    pub(super) fields: Vec<IndexField>,
    pub(super) order: KeyOrder,
    /// Whether a field has a label, or is folded.
    pub(super) has_labels: bool,
    pub(super) ignores_case: bool,
    /// Whether a row can have several keys.
    pub(super) is_repeated: bool,
    /// The references that lead from the declared type to `record_type`.
    pub(super) crossed: Vec<ReferenceKeys>,
    /// Is present in a reference index, which has no `fields`.
    pub(super) references: Option<Box<ReferenceKeys>>,
    /// Is present if the keys are intervals.
    pub(super) axis: Option<Axis>,
    /// Is present if the key is one field that can be read directly.
    pub(super) direct: Option<DirectField>,
    /// The pointers of a packed row that lead to the fields.
    pub(super) wanted: Wanted,
}

/// What the keys of an index are made of.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Keys<'d> {
    Values,
    Intervals(&'d IntervalDefinition),
}

impl Plan {
    /// Compiles a definition whose type is in `schema`.
    pub(super) fn new(
        schema: &Arc<Schema>,
        seed: KeySeed,
        definition: &IndexDefinition,
        keys: Keys<'_>,
        ignores_case: bool,
    ) -> Result<Self, Problem> {
        if !(1..=MAX_FIELDS).contains(&definition.fields.len()) {
            return Err(Problem::Fields(definition.fields.len()));
        }
        let schema = Arc::clone(schema);
        let IndexedPaths { crossed, record_type, mut fields } =
            IndexedPaths::new(&schema, definition, keys != Keys::Values)?;
        let structure = schema.record_type(record_type).structure;
        let ignores_case = ignores_case || fields[0].has_words;
        if ignores_case {
            fields.iter_mut().for_each(IndexField::ignore_case);
        }
        let axis = match keys {
            Keys::Intervals(definition) => Some(Axis::new(&schema, definition, &fields)?),
            Keys::Values => None,
        };
        let mut ordered = fields.iter().skip(axis.as_ref().map_or(0, |axis| axis.equal.len()));
        if definition.kind == IndexKind::Sorted
            && let Some(field) = ordered.find(|field| matches!(field.label, Some(Logical::Bytes(_))))
        {
            return Err(Problem::TextOrder(base64_problem(&field.column)));
        }
        let has_labels = fields.iter().any(IndexField::rewrites_texts);
        let order = match definition.kind {
            IndexKind::Unique | IndexKind::Hash => KeyOrder::Hashed(seed),
            IndexKind::Sorted => KeyOrder::Sorted,
        };
        let direct = match (&fields[..], &axis) {
            ([field], None) => DirectField::new(&schema, structure, field),
            _ => None,
        };
        let wanted = Wanted::only(Self::pointers(&fields));
        let is_repeated = fields.iter().any(IndexField::is_repeated);
        Ok(Self {
            schema,
            record_type,
            structure,
            fields,
            order,
            has_labels,
            ignores_case,
            is_repeated,
            crossed,
            references: None,
            axis,
            direct,
            wanted,
        })
    }

    /// Compiles the plan of a reference index.
    pub(super) fn of_references(schema: &Arc<Schema>, seed: KeySeed, keys: &ReferenceKeys) -> Self {
        Self {
            schema: Arc::clone(schema),
            record_type: keys.source,
            structure: schema.record_type(keys.source).structure,
            fields: Vec::new(),
            order: KeyOrder::Hashed(seed),
            has_labels: false,
            ignores_case: false,
            is_repeated: keys.is_repeated,
            crossed: Vec::new(),
            references: Some(Box::new(keys.clone())),
            axis: None,
            direct: None,
            wanted: Wanted::only(keys.plan.pointers(schema)),
        }
    }

    /// Returns the name of the type whose rows have the keys.
    pub(super) fn type_name(&self) -> &str {
        &self.schema.record_type(self.record_type).name
    }

    /// Iterates over the pointers of a record that lead to `fields`.
    fn pointers(fields: &[IndexField]) -> impl Iterator<Item = u16> {
        fields.iter().filter_map(|field| Some(field.pointer? as u16))
    }

    /// Tells whether `key` is the key of `row`, for a plan whose runs may have cells.
    #[inline(always)]
    pub(super) fn has_key(&self, row: Row<'_>, key: &[u8]) -> bool {
        let Some(direct) = &self.direct else { return false };
        row.with_pointers(&self.wanted, |record| direct.has_key(record, key) || record.is_damaged())
    }

    /// Names the result of this plan for `input`. Other fields of the schema and the name of the index do not count.
    pub(super) fn recipe(&self, input: &str) -> ContentHash {
        let layouts: Vec<_> = self.fields.iter().map(|field| &field.layout).collect();
        let shape = self.axis.as_ref().map_or_default(|axis| format!("{:?} ", axis.shape));
        let shape = self.references.as_ref().map_or(shape, |keys| keys.layout.clone());
        // The recipe says that a sorted run has a guide.
        let (order, guide) = (self.order, if self.order == KeyOrder::Sorted { "guided " } else { "" });
        ContentHash::of(format!("index {FORMAT} {guide}{shape}{order:?} {layouts:?} {input}").as_bytes())
    }

    /// Lists the fields for a message: `title (Text), year (UInt16)`.
    pub(super) fn fields_text(&self) -> String {
        let text =
            |field: &IndexField| format!("{} ({})", field.name(), self.schema.type_name(field.value_type()));
        self.fields.iter().map(text).collect::<Vec<_>>().join(", ")
    }

    /// Starts to load the values that the keys of `row` consist of into the cache.
    #[inline]
    pub(super) fn prefetch(&self, row: Row<'_>) {
        if !row.is_packed() {
            let pointers = self.fields.iter().filter_map(|field| field.pointer);
            pointers.for_each(|pointer| prefetch_value(row.reader(), pointer));
        }
    }

    pub(super) fn key_reader(&self) -> KeyReader<'_> {
        KeyReader {
            plan: self,
            key: Vec::new(),
            nulls: 0,
            equal_bytes: 0,
            elements: Vec::new(),
            keys_left: 0,
        }
    }
}

/// Reads the keys of records: one for each combination of list elements. Fields in the same list are read from the same element.
pub(super) struct KeyReader<'p> {
    plan: &'p Plan,
    /// The fields that were read so far, encoded.
    key: Vec<u8>,
    /// The number of nulls among them.
    nulls: u8,
    /// The length of those that precede an interval.
    equal_bytes: usize,
    /// The path and the current element of each list that they lead through.
    elements: Vec<(&'p [Step], u32)>,
    keys_left: u32,
}

impl KeyReader<'_> {
    /// Calls `each` with every key of `row`, and tells it whether the key contains a null. A key can be repeated.
    pub(super) fn visit(&mut self, row: Row<'_>, each: impl FnMut(&[u8], bool)) -> Result<(), Problem> {
        let plan = self.plan;
        row.with_pointers(&plan.wanted, |record| self.visit_record(record, each))
    }

    /// As [`KeyReader::visit`], for a record that has at least the wanted pointers of the plan.
    #[inline(always)]
    pub(super) fn visit_record(
        &mut self,
        record: StructReader<'_>,
        mut each: impl FnMut(&[u8], bool),
    ) -> Result<(), Problem> {
        let (plan, record) = (self.plan, record.undamaged()?);
        if let Some(direct) = &plan.direct {
            return Ok(direct.visit(record, &mut self.key, each)?);
        }
        if let Some(keys) = &plan.references {
            return Ok(keys.visit(&plan.schema, record, |key| each(key, false))?);
        }
        self.keys_left = MAX_RECORD_KEYS;
        let record = DynamicStruct::new(&plan.schema, plan.structure, record);
        self.follow(record, (0, 0), DynamicValue::Struct(record), &mut each)
    }

    /// Continues with a step of a field from `value`.
    fn follow(
        &mut self,
        record: DynamicStruct<'_>,
        (field, step): (usize, usize),
        value: DynamicValue<'_>,
        each: &mut impl FnMut(&[u8], bool),
    ) -> Result<(), Problem> {
        let (steps, next) = (&self.plan.fields[field].steps, (field, step + 1));
        match (steps.get(step), value) {
            (Some(Step::Field(at)), DynamicValue::Struct(parent)) => {
                self.follow(record, next, parent.value(&parent.definition().fields[*at])?, each)
            }
            (Some(Step::Elements), DynamicValue::List(list)) if !list.is_empty() => {
                let current = self.elements.iter().find(|(path, _)| *path == &steps[..step]);
                for element in current.map_or(0..list.len(), |(_, element)| *element..element + 1) {
                    self.elements.push((&steps[..step], element));
                    self.follow(record, next, list.get(element)?, each)?;
                    self.elements.pop();
                }
                Ok(())
            }
            // An empty list has no interval, and not an open one.
            _ if self.plan.axis.is_some() && steps[step..].contains(&Step::Elements) => Ok(()),
            (_, DynamicValue::Text(text)) if self.plan.fields[field].has_words => {
                words(text).try_for_each(|word| self.append(record, field, word.into(), each))
            }
            _ if self.plan.fields[field].has_words => Ok(()),
            _ => self.append(record, field, IndexValue::of(value), each),
        }
    }

    /// Appends the value of a field to the key, and continues with the next field.
    fn append(
        &mut self,
        record: DynamicStruct<'_>,
        field: usize,
        value: IndexValue<'_>,
        each: &mut impl FnMut(&[u8], bool),
    ) -> Result<(), Problem> {
        let (length, nulls, is_last) = (self.key.len(), self.nulls, field + 1 == self.plan.fields.len());
        if let Some(axis) = self.plan.axis.as_ref().filter(|axis| field >= axis.equal.len()) {
            if field == axis.equal.len() {
                self.equal_bytes = length;
            }
            if axis.append(value, self.equal_bytes, &mut self.key).is_none() {
                self.key.truncate(length);
                return Ok(());
            }
        } else {
            self.plan.fields[field]
                .encode_stored(value, is_last, &mut |bytes| self.key.extend_from_slice(bytes));
        }
        self.nulls += u8::from(value == IndexValue::Null);
        if !is_last {
            self.follow(record, (field + 1, 0), DynamicValue::Struct(record), each)?;
        } else if self.keys_left == 0 {
            return Err(Problem::TooManyKeys);
        } else {
            self.keys_left -= 1;
            each(&self.key, self.nulls > 0);
        }
        self.key.truncate(length);
        self.nulls = nulls;
        Ok(())
    }
}
