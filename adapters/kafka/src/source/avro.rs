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
            kind = names.kind(&json, "")?;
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
    /// By full name, with the number of types in each.
    known: HashMap<String, (Kind, usize)>,
    types: usize,
}

impl Names {
    fn kind(&mut self, schema: &Value, namespace: &str) -> Result<Kind, String> {
        self.types += 1;
        if self.types > MAX_TYPES {
            return Err(format!("it has more than {MAX_TYPES} types"));
        }
        match schema {
            Value::String(name) => Kind::primitive(name).map_or_else(|| self.look_up(name, namespace), Ok),
            Value::Array(branches) => {
                let kinds = branches
                    .iter()
                    .filter(|branch| *branch != "null")
                    .map(|branch| self.kind(branch, namespace));
                Ok(<[Kind; 1]>::try_from(kinds.collect::<Result<Vec<_>, _>>()?)
                    .map_or(Kind::Any, |[only]| only))
            }
            Value::Object(_) => self.define(schema, namespace),
            other => Err(format!("{other} is no type")),
        }
    }

    fn look_up(&mut self, name: &str, namespace: &str) -> Result<Kind, String> {
        let found = self.known.get(&full_name(name, namespace)).or_else(|| self.known.get(name));
        let (kind, types) = found.ok_or_else(|| format!("the type {name} is unknown"))?;
        self.types += types;
        Ok(kind.clone())
    }

    fn define(&mut self, schema: &Value, namespace: &str) -> Result<Kind, String> {
        let name = schema["name"]
            .as_str()
            .map(|name| full_name(name, schema["namespace"].as_str().unwrap_or(namespace)));
        let namespace = name
            .as_ref()
            .map_or(namespace, |name| name.rsplit_once('.').map_or("", |(namespace, _)| namespace));
        let before = self.types;
        // Where a type contains itself, it is stored as JSON.
        self.known.extend(name.clone().map(|name| (name, (Kind::Any, 0))));
        let stored = match schema["type"].as_str() {
            Some("array") => Kind::List(Box::new(self.kind(&schema["items"], namespace)?)),
            Some("map") => Kind::Map(Box::new(self.kind(&schema["values"], namespace)?)),
            Some("record") => {
                let fields = schema["fields"].as_array().into_iter().flatten().map(|field| {
                    Ok((
                        field["name"].as_str().unwrap_or_default().to_owned(),
                        self.kind(&field["type"], namespace)?,
                    ))
                });
                Kind::Struct(fields.collect::<Result<_, String>>()?)
            }
            _ => self.kind(&schema["type"], namespace)?,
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
        self.known.extend(name.map(|name| (name, (kind.clone(), self.types - before))));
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
}
