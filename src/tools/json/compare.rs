//! Finds the fields in which two records differ.

use super::compile::{MemberPlan, Scalar, StructPlan, ValuePlan};
use super::print::{Nans, active_member, holder};
use super::{JsonError, JsonPrinter};
use crate::schema::{Schema, StructIndex};
use crate::wire::StructReader;

/// A field in which two records differ.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FieldDifference {
    /// The dotted path of the field, with its names in files.
    pub path: String,
    /// The value in the older record as JSON; `None` for an inactive union member.
    pub older: Option<String>,
    /// The value in the newer record as JSON; `None` for an inactive union member.
    pub newer: Option<String>,
}

/// Compares records of two schemas field by field. The schemas can be the same.
///
/// Fields are matched by their names in files. Structs and groups are compared field by field, all other values as a whole. A field that only one
/// schema has is compared with its default. Floats are compared by their bits: `0.0` differs from `-0.0`, and two NaNs can differ although both are
/// shown as `"NaN"`.
pub struct FieldComparison {
    older: JsonPrinter,
    newer: JsonPrinter,
}

impl FieldComparison {
    /// Compiles both schemas.
    #[must_use]
    pub fn new(older: &Schema, newer: &Schema) -> Self {
        Self { older: JsonPrinter::new(older), newer: JsonPrinter::new(newer) }
    }

    /// Returns the printer for records of the older schema.
    #[must_use]
    pub fn older(&self) -> &JsonPrinter {
        &self.older
    }

    /// Returns the printer for records of the newer schema.
    #[must_use]
    pub fn newer(&self) -> &JsonPrinter {
        &self.newer
    }

    /// Returns the fields in which two records differ: in code order of the newer schema, then those that only the older schema has.
    ///
    /// # Errors
    /// A record cannot be printed, see [`JsonPrinter::print`].
    ///
    /// # Panics
    /// Panics if a schema has no such struct.
    pub fn differences(
        &self,
        (older_struct, older): (StructIndex, StructReader<'_>),
        (newer_struct, newer): (StructIndex, StructReader<'_>),
    ) -> Result<Vec<FieldDifference>, JsonError> {
        let [older_plan, newer_plan] = [older_struct, newer_struct].map(ValuePlan::Group);
        let older = Value { printer: &self.older, plan: &older_plan, reader: older };
        let newer = Value { printer: &self.newer, plan: &newer_plan, reader: newer };
        let mut found = Vec::new();
        // Printing whole records also checks their length and nesting, so the comparison itself needs no limits.
        if older.print(Nans::ByBits)? != newer.print(Nans::ByBits)? {
            compare("", Some(older), Some(newer), &mut found)?;
        }
        Ok(found)
    }
}

/// A value of a record.
#[derive(Clone, Copy)]
struct Value<'a> {
    printer: &'a JsonPrinter,
    plan: &'a ValuePlan,
    /// The struct that contains the value.
    reader: StructReader<'a>,
}

/// A struct or group of a record.
#[derive(Clone, Copy)]
struct Struct<'a> {
    printer: &'a JsonPrinter,
    plan: &'a StructPlan,
    reader: StructReader<'a>,
}

impl<'a> Value<'a> {
    /// Returns the value as a struct or group; `None` for other values and absent structs.
    fn structure(self) -> Result<Option<Struct<'a>>, JsonError> {
        let (index, reader) = match self.plan {
            ValuePlan::Group(group) => (group, Some(self.reader)),
            ValuePlan::Struct { pointer, structure } => (structure, self.reader.structure(*pointer)?),
            ValuePlan::Defaulted { pointer, message, value } => {
                let reader = holder(self.reader, *pointer, message)?;
                return Value { plan: value, reader, ..self }.structure();
            }
            ValuePlan::Optional { discriminant_offset, value }
                if self.reader.u16(*discriminant_offset) == 1 =>
            {
                return Value { plan: value, ..self }.structure();
            }
            _ => return Ok(None),
        };
        let (printer, plan) = (self.printer, &self.printer.structs[index.0 as usize]);
        Ok(reader.map(|reader| Struct { printer, plan, reader }))
    }

    /// Whether both are the same text or number. Finds this out faster than by printing them, but not for all types.
    fn is_same(self, other: Self) -> bool {
        match (self.plan, other.plan) {
            (ValuePlan::Text { pointer }, ValuePlan::Text { pointer: other_pointer }) => {
                let texts = (self.reader.text_bytes(*pointer), other.reader.text_bytes(*other_pointer));
                matches!(texts, (Ok(text), Ok(other)) if text == other)
            }
            (
                ValuePlan::Data { offset, width, scalar, default },
                ValuePlan::Data {
                    offset: other_offset, scalar: other_scalar, default: other_default, ..
                },
            ) => {
                // Two schemas can have different names for the same number of an enum.
                let is_comparable = scalar == other_scalar && !matches!(scalar, Scalar::Enum(_));
                let bits = self.reader.bits(*offset, *width) ^ default;
                is_comparable && bits == other.reader.bits(*other_offset, *width) ^ other_default
            }
            _ => false,
        }
    }

    fn print(self, nans: Nans) -> Result<String, JsonError> {
        let mut out = Vec::new();
        self.printer.print_value(self.plan, self.reader, nans, &mut out)?;
        Ok(String::from_utf8(out).expect("JSON is text"))
    }
}

impl<'a> Struct<'a> {
    /// Finds a member by its name. `likely` is its position if both records have the same schema.
    fn member(self, name: &str, likely: usize) -> Option<&'a MemberPlan> {
        let StructPlan { members, positions, .. } = self.plan;
        members.get(likely).filter(|member| &*member.name == name).or_else(|| {
            let positions =
                positions.get_or_init(|| members.iter().map(|it| it.name.clone()).zip(0..).collect());
            Some(&members[*positions.get(name)?])
        })
    }

    /// Returns the value of a member, or `None` for an inactive union member.
    fn value(self, member: &'a MemberPlan) -> Result<Option<Value<'a>>, JsonError> {
        let active = active_member(self.plan, self.reader)?;
        let is_active = member.discriminant.is_none() || member.discriminant == active;
        Ok(is_active.then_some(Value { printer: self.printer, plan: &member.value, reader: self.reader }))
    }

    /// Returns what a member reads as in a record whose schema lacks it.
    fn default_of(self, member: &'a MemberPlan) -> Option<Value<'a>> {
        let reader = StructReader::within(&[], 0, 0);
        member.discriminant.is_none().then_some(Value { printer: self.printer, plan: &member.value, reader })
    }
}

/// Adds the differences between two values to `found`.
fn compare<'a>(
    path: &str,
    older: Option<Value<'a>>,
    newer: Option<Value<'a>>,
    found: &mut Vec<FieldDifference>,
) -> Result<(), JsonError> {
    let structure = |value: Option<Value<'a>>| value.map_or(Ok(None), Value::structure);
    if let (Some(older), Some(newer)) = (structure(older)?, structure(newer)?) {
        let mut compare_member = |name: &str, before: Option<Value<'a>>, after: Option<Value<'a>>| {
            if before.zip(after).is_some_and(|(before, after)| before.is_same(after)) {
                return Ok(());
            }
            let path = if path.is_empty() { name.to_owned() } else { format!("{path}.{name}") };
            compare(&path, before, after, found)
        };
        for (at, member) in newer.plan.members.iter().enumerate() {
            let before = match older.member(&member.name, at) {
                Some(same) => older.value(same)?,
                None => newer.default_of(member),
            };
            compare_member(&member.name, before, newer.value(member)?)?;
        }
        for (at, member) in older.plan.members.iter().enumerate() {
            if newer.member(&member.name, at).is_none() {
                compare_member(&member.name, older.value(member)?, older.default_of(member))?;
            }
        }
        return Ok(());
    }
    let print = |value: Option<Value<'_>>, nans| value.map(|value| value.print(nans)).transpose();
    if print(older, Nans::ByBits)? != print(newer, Nans::ByBits)? {
        let (older, newer) = (print(older, Nans::Alike)?, print(newer, Nans::Alike)?);
        found.push(FieldDifference { path: path.to_owned(), older, newer });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::Value as Json;

    use super::*;
    use crate::schema::testing::{field, union, with_default};
    use crate::schema::{DeclaredType as T, DefaultValue, MemberDeclaration, SchemaDeclaration};
    use crate::wire::RecordBuilder;
    use crate::wire::tests::random::{Dice, RECORD, Scribe, random_record, random_schema};

    /// Compares two JSON trees by the documented rules.
    fn expected_differences(
        path: &str,
        older: Option<&Json>,
        newer: Option<&Json>,
        found: &mut Vec<(String, String, String)>,
    ) {
        let text = |value: Option<&Json>| value.map_or_else(|| "unset".to_owned(), Json::to_string);
        match (older, newer) {
            (Some(Json::Object(before)), Some(Json::Object(after))) => {
                let names: std::collections::BTreeSet<&String> = before.keys().chain(after.keys()).collect();
                for name in names {
                    let path = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
                    expected_differences(&path, before.get(name), after.get(name), found);
                }
            }
            (older, newer) if text(older) == text(newer) => {}
            (older, newer) => found.push((path.to_owned(), text(older), text(newer))),
        }
    }

    /// Returns two random records with about half of their fields in common.
    fn random_pair(dice: &Dice, schema: &Schema) -> [RecordBuilder; 2] {
        let structure = schema.record_type(RECORD).structure;
        let first = random_record(dice, schema, structure);
        let mut second = random_record(dice, schema, structure);
        for (index, value) in &mut second {
            if let Some((_, kept)) = first.iter().find(|(other, _)| other == index && dice.one_in(2)) {
                *value = kept.clone();
            }
        }
        [first, second].map(|record| {
            let mut builder = RecordBuilder::new();
            Scribe { schema, leftovers: None }.record(&mut builder, structure, &record);
            builder
        })
    }

    proptest! {
        #[test]
        fn fields_differ_if_their_json_does(seed in any::<u64>()) {
            let dice = Dice::new(seed);
            let schema = random_schema(&dice);
            let structure = schema.record_type(RECORD).structure;
            let records = random_pair(&dice, &schema);
            let [older, newer] = records.each_ref().map(|record| (structure, record.reader()));
            let comparison = FieldComparison::new(&schema, &schema);
            let found = comparison.differences(older, newer).unwrap();
            let [before, after] = [older, newer].map(|(structure, reader)| {
                let mut out = Vec::new();
                comparison.newer().print(structure, reader, &mut out).unwrap();
                serde_json::from_slice::<Json>(&out).unwrap()
            });
            let mut expected = Vec::new();
            expected_differences("", Some(&before), Some(&after), &mut expected);
            // `serde_json` formats numbers in its own way.
            let shown = |value: Option<String>| {
                value.map_or_else(|| "unset".to_owned(), |text| serde_json::from_str::<Json>(&text).unwrap().to_string())
            };
            let mut found: Vec<_> =
                found.into_iter().map(|field| (field.path, shown(field.older), shown(field.newer))).collect();
            // NaNs with different bits have the same JSON.
            found.retain(|(_, older, newer)| older != newer || !older.contains("NaN"));
            found.sort();
            expected.sort();
            prop_assert_eq!(found, expected);
        }
    }

    fn schema(members: Vec<MemberDeclaration>) -> Schema {
        let mut declaration = SchemaDeclaration::default();
        declaration.add_type("Record", &[], members);
        Schema::from_declaration(&declaration).unwrap()
    }

    /// Returns path, older value and newer value of the fields in which records with these data words differ.
    fn differences(older: (&Schema, &[u64]), newer: (&Schema, &[u64])) -> Vec<(String, String, String)> {
        let records = [older.1, newer.1].map(|words| {
            let mut builder = RecordBuilder::new();
            let root = builder.root(words.len() as u16, 0).unwrap();
            (0..).zip(words).for_each(|(index, word)| builder.set_bits_at(root, index, 64, *word));
            builder
        });
        let structure = |schema: &Schema| schema.types()[0].structure;
        let found = FieldComparison::new(older.0, newer.0).differences(
            (structure(older.0), records[0].reader()),
            (structure(newer.0), records[1].reader()),
        );
        let shown = |value: Option<String>| value.unwrap_or_else(|| "unset".to_owned());
        found.unwrap().into_iter().map(|field| (field.path, shown(field.older), shown(field.newer))).collect()
    }

    fn difference(path: &str, older: &str, newer: &str) -> (String, String, String) {
        (path.to_owned(), older.to_owned(), newer.to_owned())
    }

    #[test]
    fn floats_are_compared_by_their_bits() {
        let schema = schema(vec![field("x", 0, T::Float64)]);
        let of_bits = |older: u64, newer: u64| differences((&schema, &[older]), (&schema, &[newer]));
        let nan = f64::NAN.to_bits();
        assert_eq!(of_bits(nan, nan), []);
        assert_eq!(of_bits(nan, nan | 1), [difference("x", "\"NaN\"", "\"NaN\"")]);
        assert_eq!(of_bits(0, (-0.0_f64).to_bits()), [difference("x", "0.0", "-0.0")]);
    }

    #[test]
    fn a_field_of_only_one_schema_is_compared_with_its_default() {
        let seven = with_default("b", 1, T::UInt64, DefaultValue::Bits(7));
        let [small, large] =
            [vec![field("a", 0, T::UInt64)], vec![field("a", 0, T::UInt64), seven]].map(schema);
        // Stored bits are combined with the default by XOR: 0 is 7, and 7 is 0.
        assert_eq!(differences((&small, &[1]), (&large, &[1, 0])), []);
        let both = [difference("a", "1", "2"), difference("b", "7", "0")];
        assert_eq!(differences((&small, &[1]), (&large, &[2, 7])), both);
        assert_eq!(differences((&large, &[1, 7]), (&small, &[1])), [difference("b", "0", "7")]);
        let other_type = schema(vec![field("a", 0, T::Float64)]);
        let one = 1.0_f64.to_bits();
        assert_eq!(differences((&small, &[1]), (&other_type, &[one])), [difference("a", "1", "1.0")]);
    }

    #[test]
    fn fields_are_matched_by_name_wherever_they_are() {
        let [one, other] = [["a", "b", "c"], ["c", "a", "d"]].map(|names| {
            schema(names.iter().zip(0..).map(|(name, at)| field(name, at, T::UInt64)).collect())
        });
        let expected = [difference("a", "1", "9"), difference("d", "0", "4"), difference("b", "2", "0")];
        assert_eq!(differences((&one, &[1, 2, 3]), (&other, &[3, 9, 4])), expected);
    }

    #[test]
    fn inactive_union_members_are_unset() {
        let members = vec![field("nothing", 0, T::Void), field("void", 1, T::Void), field("n", 2, T::UInt32)];
        let schema = schema(vec![union(members)]);
        let offset = schema.structure(schema.types()[0].structure).discriminant_offset.unwrap();
        let between = |older: u64, newer: u64| {
            differences((&schema, &[older << (16 * offset)]), (&schema, &[newer << (16 * offset)]))
        };
        assert_eq!(
            between(0, 1),
            [difference("nothing", "null", "unset"), difference("void", "unset", "null")]
        );
        assert_eq!(between(1, 2), [difference("void", "null", "unset"), difference("n", "unset", "0")]);
    }

    #[test]
    fn a_record_that_contains_itself_is_refused() {
        let schema = schema(vec![field("next", 0, T::Struct("Record".to_owned()))]);
        // The pointer in the root struct leads back to the root struct.
        let words = [0x0001_0000_0000_0000, 0x0001_0000_ffff_fffc];
        let record = (schema.types()[0].structure, StructReader::root(&words).unwrap());
        let refused = FieldComparison::new(&schema, &schema).differences(record, record);
        assert_eq!(refused, Err(JsonError::TooDeep));
    }
}
