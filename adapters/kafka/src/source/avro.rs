//! Decodes Avro to the JSON that Kafka Connect would write, so that both formats are converted alike.

use std::sync::{Arc, Once};

use apache_avro::error::Details;
use apache_avro::reader::datum::GenericDatumReader;
use apache_avro::types::Value as Avro;
use apache_avro::{AvroResult, Schema, validator};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;

use super::avro_types::AvroTypes;
use super::kind::Kind;
use super::message::{push_comma, push_float, push_name, push_text};

/// The stack for parsing the deepest schema. Without optimisation, the library needs more than the default of 2 MiB.
pub(super) const STACK_BYTES: usize = 8 << 20;

/// A schema from the registry.
pub(super) struct AvroSchema {
    /// The schemas that it refers to, and last itself. They lack their logical types, which `kind` has.
    schemas: Vec<Schema>,
    pub(super) kind: Arc<Kind>,
    /// Keeps the records to which recursive types link.
    _named: Vec<Kind>,
}

impl AvroSchema {
    /// Parses the last of `texts`. Each may refer to those before it. `id` is its number in the registry.
    pub(super) fn parse(texts: &[String], id: Option<u32>) -> Result<Self, String> {
        AnyName::install();
        let (mut types, mut kind, mut plain) = (AvroTypes::new(id), Kind::Unknown, Vec::new());
        for (at, text) in texts.iter().enumerate() {
            let is_referenced = at + 1 < texts.len();
            let parts = match serde_json::from_str(text).map_err(|error| error.to_string())? {
                // A file of shared types is a union of them, but the library refers only to schemas with a name.
                Value::Array(all) if is_referenced => {
                    all.into_iter().filter(|part| part["name"].is_string()).collect()
                }
                json => vec![json],
            };
            for mut json in parts {
                // The library panics if the name of a referenced schema is not that of its type.
                if is_referenced && json["type"]["name"].is_string() {
                    return Err(
                        "a referenced schema has a named type in place of record, enum or fixed".to_owned()
                    );
                }
                kind = types.read(&json)?;
                strip(&mut json);
                plain.push(json.to_string());
            }
        }
        let own = plain.pop().unwrap_or_default();
        let (own, mut schemas) =
            Schema::parse_str_with_list(&own, &plain).map_err(|error| error.to_string())?;
        schemas.push(own);
        Ok(Self { schemas, kind: Arc::new(kind), _named: types.finish() })
    }

    /// Appends a value as JSON. Only the unions in `kind` keep the index of their branch.
    pub(super) fn decode(&self, mut bytes: &[u8], kind: &Kind, out: &mut Vec<u8>) -> Result<(), String> {
        let reader = GenericDatumReader::builder(self.schemas.last().expect("there is a schema"));
        let value = reader
            .writer_schemata(self.schemas.iter().collect())
            .and_then(|reader| reader.build()?.read_value(&mut bytes));
        let value = value.map_err(|error| format!("invalid Avro: {error}"))?;
        if !bytes.is_empty() {
            return Err(format!("invalid Avro: {} bytes follow the value", bytes.len()));
        }
        push_json(&value, kind, out);
        Ok(())
    }
}

/// Removes what only hinders decoding: the library refuses some defaults and aliases that other writers accept.
fn strip(schema: &mut Value) {
    match schema {
        Value::Array(elements) => elements.iter_mut().for_each(strip),
        Value::Object(members) => {
            members.retain(|name, _| !["logicalType", "default", "aliases"].contains(&name.as_str()));
            members.values_mut().for_each(strip);
        }
        _ => {}
    }
}

fn push_json(value: &Avro, kind: &Kind, out: &mut Vec<u8>) {
    if let Kind::Again(link) = kind {
        return push_json(value, &link.kind(), out);
    }
    let inner = if let Kind::List(inner) | Kind::Map(inner) = kind { &**inner } else { &Kind::Unknown };
    match value {
        Avro::Null => out.extend(b"null"),
        Avro::Boolean(value) => out.extend(value.to_string().bytes()),
        Avro::Int(value) => out.extend(value.to_string().bytes()),
        Avro::Long(value) => out.extend(value.to_string().bytes()),
        Avro::Float(value) => push_float(*value, out),
        Avro::Double(value) => push_float(*value, out),
        Avro::Bytes(bytes) | Avro::Fixed(_, bytes) => push_text(&STANDARD.encode(bytes), out),
        Avro::String(text) | Avro::Enum(_, text) => push_text(text, out),
        Avro::Union(index, value) => match kind {
            Kind::Union(union) if **value != Avro::Null => {
                out.extend(format!("[{index},").bytes());
                let branch = union.branches.get(*index as usize);
                push_json(value, branch.map_or(&Kind::Unknown, |branch| &*branch.kind), out);
                out.push(b']');
            }
            _ => push_json(value, kind, out),
        },
        Avro::Array(elements) => {
            out.push(b'[');
            for element in elements {
                push_comma(out);
                push_json(element, inner, out);
            }
            out.push(b']');
        }
        Avro::Map(entries) => {
            let mut entries: Vec<_> = entries.iter().collect();
            entries.sort_unstable_by_key(|(key, _)| *key);
            push_object(entries.into_iter().map(|(key, value)| (key, value, inner)), out);
        }
        Avro::Record(fields) => {
            let kind = |at: usize| kind.members().get(at).map_or(&Kind::Unknown, |field| &field.kind);
            push_object(fields.iter().enumerate().map(|(at, (name, value))| (name, value, kind(at))), out);
        }
        _ => unreachable!("the schema has no logical types"),
    }
}

fn push_object<'v>(members: impl Iterator<Item = (&'v String, &'v Avro, &'v Kind)>, out: &mut Vec<u8>) {
    out.push(b'{');
    for (name, value, kind) in members {
        push_name(name, out);
        push_json(value, kind, out);
    }
    out.push(b'}');
}

/// Accepts names that the specification forbids, as Confluent's clients do. Debezium makes them from topics and columns.
struct AnyName;

impl AnyName {
    /// The library has one set of rules for the process. A program that has used it before keeps its own.
    fn install() {
        static ONCE: Once = Once::new();
        ONCE.call_once(|| {
            drop(validator::set_schema_name_validator(Box::new(Self)));
            drop(validator::set_schema_namespace_validator(Box::new(Self)));
            drop(validator::set_enum_symbol_name_validator(Box::new(Self)));
            drop(validator::set_record_field_name_validator(Box::new(Self)));
        });
    }
}

impl validator::SchemaNameValidator for AnyName {
    /// Returns where the name begins after its namespace.
    fn validate(&self, name: &str) -> AvroResult<usize> {
        let start = name.rfind('.').map_or(0, |dot| dot + 1);
        if start == name.len() {
            return Err(Details::InvalidSchemaName(name.to_owned(), "[^.]$").into());
        }
        Ok(start)
    }
}

impl validator::SchemaNamespaceValidator for AnyName {
    fn validate(&self, _: &str) -> AvroResult<()> {
        Ok(())
    }
}

impl validator::EnumSymbolNameValidator for AnyName {
    fn validate(&self, _: &str) -> AvroResult<()> {
        Ok(())
    }
}

impl validator::RecordFieldNameValidator for AnyName {
    fn validate(&self, _: &str) -> AvroResult<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::avro_types::MAX_LEVELS;
    use super::*;

    #[test]
    fn a_string_is_no_decimal() {
        let text = r#"{"type": "string", "logicalType": "decimal", "precision": 9, "scale": 0}"#;
        let schema = AvroSchema::parse(&[text.to_owned()], None).unwrap();
        assert_eq!(Some(&*schema.kind), Kind::primitive("string").as_ref());
    }

    /// Chains of references overflowed the stack, because only the levels within each text were limited.
    #[test]
    fn the_levels_of_named_types_add_up() {
        let chain = |records: usize, levels_each: usize| {
            let text = |record: usize| {
                let mut inner =
                    if record == 0 { r#""int""#.to_owned() } else { format!(r#""R{}""#, record - 1) };
                for _ in 1..levels_each {
                    inner = format!(r#"{{"type": "array", "items": {inner}}}"#);
                }
                format!(
                    r#"{{"type": "record", "name": "R{record}", "fields": [{{"name": "f", "type": {inner}}}]}}"#
                )
            };
            let texts: Vec<_> = (0..records).map(text).collect();
            let thread = std::thread::Builder::new().stack_size(STACK_BYTES);
            thread.spawn(move || AvroSchema::parse(&texts, None).err()).unwrap().join().unwrap()
        };
        assert_eq!(chain(MAX_LEVELS - 1, 1), None);
        for (records, levels_each) in [(MAX_LEVELS, 1), (38, 120)] {
            assert_eq!(chain(records, levels_each).as_deref(), Some("it has more than 128 levels"));
        }
    }
}
