//! Decodes Avro to the JSON that Kafka Connect would write, so that both formats are converted alike.

use std::collections::HashMap;
use std::sync::Arc;

use apache_avro::Schema;
use apache_avro::reader::datum::GenericDatumReader;
use apache_avro::types::Value as Avro;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;

use super::kind::Kind;
use super::message::{push_comma, push_name, push_text};

/// A named type counts each time it is used, so a short schema could otherwise fill the memory.
const MAX_TYPES: usize = 100_000;
/// A field counts as one more type for each so many bytes of its name, which each use of its type repeats.
const NAME_BYTES: usize = 64;
/// The most types within each other. A chain of named types could otherwise overflow the stack.
const MAX_LEVELS: usize = 128;
/// The stack for parsing so many levels. Without optimisation, the library needs more than the default of 2 MiB.
pub(super) const STACK_BYTES: usize = 8 << 20;

/// A schema from the registry.
pub(super) struct AvroSchema {
    /// The schemas that it refers to, and last itself. They lack their logical types, which `kind` has.
    schemas: Vec<Schema>,
    pub(super) kind: Arc<Kind>,
}

impl AvroSchema {
    /// Parses the last of `texts`. Each may refer to those before it.
    pub(super) fn parse(texts: &[String]) -> Result<Self, String> {
        let (mut names, mut kind, mut plain) = (Names::default(), Kind::Unknown, Vec::new());
        for text in texts {
            let mut json: Value = serde_json::from_str(text).map_err(|error| error.to_string())?;
            // The library panics if the name of a referenced schema is not that of its type.
            if plain.len() + 1 < texts.len() && json["type"]["name"].is_string() {
                return Err(
                    "a referenced schema has a named type in place of record, enum or fixed".to_owned()
                );
            }
            kind = names.kind(&json, "", 1)?;
            strip(&mut json);
            plain.push(json.to_string());
        }
        let own = plain.pop().unwrap_or_default();
        let (own, mut schemas) =
            Schema::parse_str_with_list(&own, &plain).map_err(|error| error.to_string())?;
        schemas.push(own);
        Ok(Self { schemas, kind: Arc::new(kind) })
    }

    /// Appends a value as JSON.
    pub(super) fn decode(&self, mut bytes: &[u8], out: &mut Vec<u8>) -> Result<(), String> {
        let reader = GenericDatumReader::builder(self.schemas.last().expect("there is a schema"));
        let value = reader
            .writer_schemata(self.schemas.iter().collect())
            .and_then(|reader| reader.build()?.read_value(&mut bytes));
        let value = value.map_err(|error| format!("invalid Avro: {error}"))?;
        if !bytes.is_empty() {
            return Err(format!("invalid Avro: {} bytes follow the value", bytes.len()));
        }
        push_json(&value, out);
        Ok(())
    }
}

/// Removes what only hinders decoding: the library refuses some defaults that other writers accept.
fn strip(schema: &mut Value) {
    match schema {
        Value::Array(elements) => elements.iter_mut().for_each(strip),
        Value::Object(members) => {
            members.retain(|name, _| name != "logicalType" && name != "default");
            members.values_mut().for_each(strip);
        }
        _ => {}
    }
}

fn push_json(value: &Avro, out: &mut Vec<u8>) {
    match value {
        Avro::Null => out.extend(b"null"),
        Avro::Boolean(value) => out.extend(value.to_string().bytes()),
        Avro::Int(value) => out.extend(value.to_string().bytes()),
        Avro::Long(value) => out.extend(value.to_string().bytes()),
        Avro::Float(value) => push_float(&format!("{value:?}"), out),
        Avro::Double(value) => push_float(&format!("{value:?}"), out),
        Avro::Bytes(bytes) | Avro::Fixed(_, bytes) => push_text(&STANDARD.encode(bytes), out),
        Avro::String(text) | Avro::Enum(_, text) => push_text(text, out),
        Avro::Union(_, value) => push_json(value, out),
        Avro::Array(elements) => {
            out.push(b'[');
            for element in elements {
                push_comma(out);
                push_json(element, out);
            }
            out.push(b']');
        }
        Avro::Map(entries) => {
            let mut entries: Vec<_> = entries.iter().collect();
            entries.sort_unstable_by_key(|(key, _)| *key);
            push_object(entries.into_iter(), out);
        }
        Avro::Record(fields) => push_object(fields.iter().map(|(name, value)| (name, value)), out),
        _ => unreachable!("the schema has no logical types"),
    }
}

fn push_object<'v>(members: impl Iterator<Item = (&'v String, &'v Avro)>, out: &mut Vec<u8>) {
    out.push(b'{');
    for (name, value) in members {
        push_name(name, out);
        push_json(value, out);
    }
    out.push(b'}');
}

fn push_float(text: &str, out: &mut Vec<u8>) {
    match text {
        "NaN" => push_text(text, out),
        "inf" | "-inf" => push_text(&text.replace("inf", "Infinity"), out),
        number => out.extend(number.bytes()),
    }
}

/// Finds the kinds in schemas. The library drops the attributes of primitive types, in which Debezium states their meaning.
#[derive(Default)]
struct Names {
    /// By full name, with the number of types and of levels in each.
    known: HashMap<String, (Kind, usize, usize)>,
    types: usize,
    /// The deepest level so far in the type that is being defined.
    deepest: usize,
}

impl Names {
    /// Counts types, the deepest of which is on this level.
    fn count(&mut self, types: usize, level: usize) -> Result<(), String> {
        (self.types, self.deepest) = (self.types + types, self.deepest.max(level));
        if self.types > MAX_TYPES {
            return Err(format!("it has more than {MAX_TYPES} types"));
        }
        if level > MAX_LEVELS {
            return Err(format!("it has more than {MAX_LEVELS} levels"));
        }
        Ok(())
    }

    fn kind(&mut self, schema: &Value, namespace: &str, level: usize) -> Result<Kind, String> {
        self.count(1, level)?;
        match schema {
            Value::String(name) => {
                Kind::primitive(name).map_or_else(|| self.look_up(name, namespace, level), Ok)
            }
            Value::Array(branches) => {
                let kinds = branches
                    .iter()
                    .filter(|branch| *branch != "null")
                    .map(|branch| self.kind(branch, namespace, level + 1));
                Ok(<[Kind; 1]>::try_from(kinds.collect::<Result<Vec<_>, _>>()?)
                    .map_or(Kind::Any, |[only]| only))
            }
            Value::Object(_) => self.define(schema, namespace, level),
            other => Err(format!("{other} is no type")),
        }
    }

    fn look_up(&mut self, name: &str, namespace: &str, level: usize) -> Result<Kind, String> {
        let found = self.known.get(&full_name(name, namespace)).or_else(|| self.known.get(name));
        let (kind, types, levels) = found.cloned().ok_or_else(|| format!("the type {name} is unknown"))?;
        self.count(types, level + levels)?;
        Ok(kind)
    }

    fn define(&mut self, schema: &Value, namespace: &str, level: usize) -> Result<Kind, String> {
        let name = schema["name"]
            .as_str()
            .map(|name| full_name(name, schema["namespace"].as_str().unwrap_or(namespace)));
        let namespace = name
            .as_ref()
            .map_or(namespace, |name| name.rsplit_once('.').map_or("", |(namespace, _)| namespace));
        let (before, deepest_before) = (self.types, std::mem::replace(&mut self.deepest, level));
        // Where a type contains itself, it is stored as JSON.
        self.known.extend(name.clone().map(|name| (name, (Kind::Any, 0, 0))));
        let stored = match schema["type"].as_str() {
            Some("array") => Kind::List(Box::new(self.kind(&schema["items"], namespace, level + 1)?)),
            Some("map") => Kind::Map(Box::new(self.kind(&schema["values"], namespace, level + 1)?)),
            Some("record") => {
                let fields = schema["fields"].as_array().into_iter().flatten().map(|field| {
                    let name = field["name"].as_str().unwrap_or_default();
                    self.count(name.len() / NAME_BYTES, level)?;
                    Ok((name.to_owned(), self.kind(&field["type"], namespace, level + 1)?))
                });
                Kind::Struct(fields.collect::<Result<_, String>>()?)
            }
            _ => self.kind(&schema["type"], namespace, level + 1)?,
        };
        let parameters = &schema["connect.parameters"];
        let connect = || {
            Kind::named(
                schema["connect.name"].as_str()?,
                &parameters["connect.decimal.precision"],
                &parameters["scale"],
            )
        };
        // Avro ignores `decimal` on a string, whose digits could pass for Base64.
        let logical_type =
            schema["logicalType"].as_str().filter(|name| *name != "decimal" || schema["type"] != "string");
        let logical = || Kind::named(logical_type?, &schema["precision"], &schema["scale"]);
        let narrow = || Kind::primitive(schema["connect.type"].as_str()?);
        let kind = connect().or_else(logical).or_else(narrow).unwrap_or(stored);
        self.known.extend(name.map(|name| (name, (kind.clone(), self.types - before, self.deepest - level))));
        self.deepest = self.deepest.max(deepest_before);
        Ok(kind)
    }
}

fn full_name(name: &str, namespace: &str) -> String {
    if name.contains('.') || namespace.is_empty() { name.to_owned() } else { format!("{namespace}.{name}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_string_is_no_decimal() {
        let text = r#"{"type": "string", "logicalType": "decimal", "precision": 9, "scale": 0}"#;
        let schema = AvroSchema::parse(&[text.to_owned()]).unwrap();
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
            thread.spawn(move || AvroSchema::parse(&texts).err()).unwrap().join().unwrap()
        };
        assert_eq!(chain(MAX_LEVELS - 1, 1), None);
        for (records, levels_each) in [(MAX_LEVELS, 1), (38, 120)] {
            assert_eq!(chain(records, levels_each).as_deref(), Some("it has more than 128 levels"));
        }
    }
}
