//! Remembers what each field number means, in the tags of a version.
//!
//! Messages carry only numbers and bits, while the dataset has names and values. If a descriptor set gave a number
//! another name, type or enum value, a replay would silently rewrite the records of all older messages.

use std::collections::{BTreeMap, HashMap, HashSet};

use hollowcast::internal::format::Tags;
use hollowcast_runtime::feed::fill_advice;
use prost_reflect::EnumDescriptor;
use prost_reflect::prost::Message as _;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use super::super::kind::{Field, Kind};
use super::super::long_tag;
use super::encoding::{Encoding, keeps_values};
use super::scalars::symbol;

/// Followed by a number. The values of these tags are the parts of one JSON text.
const NUMBERS_TAG: &str = "kafka.numbers.";

/// By record type.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Numbers(BTreeMap<String, TypeNumbers>);

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct TypeNumbers {
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    key: Columns,
    value: Columns,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    enums: Enums,
}

/// By the dotted names of the columns.
type Columns = BTreeMap<String, Column>;
/// The name of each number, by the hash of its enum. Many columns can share one long enum.
type Enums = BTreeMap<u64, BTreeMap<i32, String>>;

/// The number of a field, the description of its [`Encoding`], and the hash of its enum.
#[derive(Serialize, Deserialize)]
struct Column(u32, String, #[serde(default, skip_serializing_if = "Option::is_none")] Option<u64>);

/// Compares the fields of a key or a value with the remembered columns, and updates those columns.
struct Comparison<'n> {
    type_name: &'n str,
    columns: &'n mut Columns,
    enums: &'n mut Enums,
    /// The remembered name for the path of a message and a number in it.
    owners: HashMap<(String, u32), String>,
}

impl Numbers {
    pub(super) fn of(tags: &Tags) -> Self {
        serde_json::from_str(&long_tag::read(tags, NUMBERS_TAG)).unwrap_or_default()
    }

    pub(super) fn tags(&self) -> Tags {
        long_tag::parts(NUMBERS_TAG, &serde_json::to_string(self).expect("all keys are texts or integers"))
    }

    /// Adds a type with the kinds of its keys and values. It keeps what `earlier` has for removed columns, because
    /// older messages still contain them. Fails with the change and its remedy if a number has changed its meaning.
    pub(super) fn add(
        &mut self,
        type_name: &str,
        (key, value): (Option<&Kind>, &Kind),
        earlier: &mut Self,
    ) -> Result<(), String> {
        let mut numbers = earlier.0.remove(type_name).unwrap_or_default();
        if let Some(key) = key {
            Comparison::new(type_name, &mut numbers.key, &mut numbers.enums)
                .kind(key, "")
                .map_err(|change| format!("in the key of {type_name}, {change}"))?;
        }
        Comparison::new(type_name, &mut numbers.value, &mut numbers.enums)
            .kind(value, "")
            .map_err(|change| format!("in {type_name}, {change}"))?;
        let used: HashSet<_> =
            numbers.key.values().chain(numbers.value.values()).filter_map(|column| column.2).collect();
        numbers.enums.retain(|hash, _| used.contains(hash));
        self.0.insert(type_name.to_owned(), numbers);
        Ok(())
    }
}

impl<'n> Comparison<'n> {
    fn new(type_name: &'n str, columns: &'n mut Columns, enums: &'n mut Enums) -> Self {
        let mut owners = HashMap::new();
        for (column, Column(number, ..)) in &*columns {
            let (path, name) = column.rsplit_once('.').unwrap_or(("", column.as_str()));
            owners.insert((path.to_owned(), *number), name.to_owned());
        }
        Self { type_name, columns, enums, owners }
    }

    fn kind(&mut self, kind: &Kind, path: &str) -> Result<(), String> {
        match kind {
            Kind::List(element) => self.kind(element, &format!("{path}[]")),
            Kind::Map(values) => self.kind(values, &format!("{path}[].value")),
            _ => self.message(kind.members(), path),
        }
    }

    fn message(&mut self, fields: &[Field], path: &str) -> Result<(), String> {
        let column_of = |name: &str| if path.is_empty() { name.to_owned() } else { format!("{path}.{name}") };
        for field in fields {
            let (Some(number), Some(encoding)) = (field.number, &field.encoding) else { continue };
            let column = column_of(&field.name);
            // An owner that is still there has another number now, which is refused in its turn.
            let is_gone = |owner: &&String| fields.iter().all(|it| it.name != **owner);
            if let Some(known) = self.columns.get(&column) {
                self.refuse_change(&column, known, number, encoding)?;
            } else if let Some(owner) = self.owners.get(&(path.to_owned(), number)).filter(is_gone) {
                return Err(self.reuse(&column_of(owner), &column, number));
            }
            let hash = encoding.symbols.as_ref().map(|symbols| {
                let names =
                    || symbols.values().map(|it| (it.number(), symbol(symbols, it.number()))).collect();
                let hash = hash_of(symbols);
                self.enums.entry(hash).or_insert_with(names);
                hash
            });
            self.columns.insert(column.clone(), Column(number, encoding.description.clone(), hash));
            self.kind(&field.kind, &column)?;
        }
        Ok(())
    }

    fn refuse_change(
        &self,
        column: &str,
        known: &Column,
        number: u32,
        encoding: &Encoding,
    ) -> Result<(), String> {
        let (Column(old_number, old, old_hash), new) = (known, &encoding.description);
        if *old_number != number {
            return Err(format!(
                "the field {column} has changed its number from {old_number} to {number}, so older messages would give \
                 it wrong values: restore the number"
            ));
        }
        if !keeps_values(old, new) {
            return Err(format!(
                "the field {column} has changed its type from {old} to {new}, so older messages would be invalid or \
                 give it other values: restore the type, and add a field with an unused number for the new type"
            ));
        }
        match (old_hash, &encoding.symbols) {
            (Some(hash), Some(symbols)) if *hash != hash_of(symbols) => {
                let mut old_values = self.enums.get(hash).into_iter().flatten();
                old_values.try_for_each(|(number, name)| refuse_enum_change(column, *number, name, symbols))
            }
            _ => Ok(()),
        }
    }

    /// Describes a new column that has the number of a column that is gone. Only the user knows if that is a rename.
    fn reuse(&self, gone: &str, column: &str, number: u32) -> String {
        let advice = fill_advice(self.type_name, &[gone], &[column]);
        format!(
            "the message type lacks the field {gone}, and the field {column} has taken its number {number}, so older \
             messages would give {column} the values of {gone}: {advice}; otherwise give {column} an unused number"
        )
    }
}

fn hash_of(symbols: &EnumDescriptor) -> u64 {
    xxh3_64(&symbols.enum_descriptor_proto().encode_to_vec())
}

fn refuse_enum_change(column: &str, number: i32, old: &str, symbols: &EnumDescriptor) -> Result<(), String> {
    let new = symbol(symbols, number);
    if new == old {
        return Ok(());
    }
    Err(format!(
        "the enum of the field {column} has changed, so {old} in older messages would become {new}: restore \
         {old} = {number}, and give new values unused numbers"
    ))
}
