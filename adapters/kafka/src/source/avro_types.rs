//! Finds the kinds in Avro's schemas. The library drops the attributes of primitive types, in which Debezium states their meaning.

use std::collections::HashMap;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hollowcast::schema::{DeclaredType, Logical};
use serde_json::Value;

use super::kind::{Field, Kind, Link, Record, texts};
use super::message::{push_comma, push_name, push_text};
use super::union::{Branch, Union};

/// A named type counts each time it is used, so a short schema could otherwise fill the memory.
pub(super) const MAX_TYPES: usize = 100_000;
/// Names and defaults count as one more type for each so many bytes, because each use of their type repeats them.
pub(super) const NAME_BYTES: usize = 64;
/// The most types within each other. A chain of named types could otherwise overflow the stack.
pub(super) const MAX_LEVELS: usize = 128;
/// A longer default is ignored. It includes those of its fields, so a short one can stand for much.
const MAX_DEFAULT_BYTES: usize = 64 << 10;
/// Bounds the work of trying branches for the defaults of a schema, and that of comparing branches with each other.
const MAX_STEPS: usize = 1_000_000;

/// The types of a schema and of those that it refers to.
#[derive(Default)]
pub(super) struct AvroTypes {
    /// The number of the schema in the registry.
    id: Option<u32>,
    /// By full name, with the number of types and of levels in each.
    known: HashMap<String, (Kind, usize, usize)>,
    unions: Vec<Arc<Union>>,
    /// The work that defaults may still take.
    steps: usize,
    types: usize,
    /// The deepest level so far in the type that is being defined.
    deepest: usize,
}

impl AvroTypes {
    pub(super) fn new(id: Option<u32>) -> Self {
        Self { id, steps: MAX_STEPS, ..Self::default() }
    }

    /// Reads a schema, which may use the types of those before it.
    pub(super) fn read(&mut self, schema: &Value) -> Result<Kind, String> {
        self.kind(schema, "", 1)
    }

    /// Completes the unions. Returns the named types, which the links in recursive ones need.
    pub(super) fn finish(self) -> Vec<Kind> {
        let mut steps = MAX_STEPS;
        self.unions.iter().for_each(|union| union.settle(&mut steps));
        self.known.into_values().map(|(kind, ..)| kind).collect()
    }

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
            Value::Array(branches) => self.union(branches, namespace, level),
            Value::Object(_) => self.define(schema, namespace, level),
            other => Err(format!("{other} is no type")),
        }
    }

    fn union(&mut self, schemas: &[Value], namespace: &str, level: usize) -> Result<Kind, String> {
        let mut others = schemas.iter().filter(|branch| *branch != "null");
        match (others.next(), others.next()) {
            (None, _) => return Ok(Kind::Any),
            (Some(only), None) => return self.kind(only, namespace, level + 1),
            _ => {}
        }
        let branches = schemas.iter().map(|schema| {
            let kind =
                if schema == "null" { Kind::Unknown } else { self.kind(schema, namespace, level + 1)? };
            let name = self.branch_name(schema, namespace);
            self.count(name.len() / NAME_BYTES, level)?;
            Ok(Branch { name, kind: Arc::new(kind) })
        });
        let union = Arc::new(Union::new(branches.collect::<Result<_, String>>()?));
        self.unions.push(Arc::clone(&union));
        Ok(Kind::Union(union))
    }

    fn branch_name(&self, schema: &Value, namespace: &str) -> String {
        match schema {
            Value::String(name) => Some(full_name(name, namespace))
                .filter(|full| Kind::primitive(name).is_none() && self.known.contains_key(full))
                .unwrap_or_else(|| name.clone()),
            Value::Object(_) => {
                own_name(schema, namespace).unwrap_or_else(|| self.branch_name(&schema["type"], namespace))
            }
            _ => String::new(),
        }
    }

    fn look_up(&mut self, name: &str, namespace: &str, level: usize) -> Result<Kind, String> {
        let found = self.known.get(&full_name(name, namespace)).or_else(|| self.known.get(name));
        let (kind, types, levels) = found.cloned().ok_or_else(|| format!("the type {name} is unknown"))?;
        self.count(types, level + levels)?;
        Ok(kind)
    }

    fn define(&mut self, schema: &Value, namespace: &str, level: usize) -> Result<Kind, String> {
        let name = own_name(schema, namespace);
        let namespace = name
            .as_ref()
            .map_or(namespace, |name| name.rsplit_once('.').map_or("", |(namespace, _)| namespace));
        let (before, deepest_before) = (self.types, std::mem::replace(&mut self.deepest, level));
        let link = Link::new(name.as_deref().unwrap_or_default());
        self.known.extend(name.clone().map(|name| (name, (Kind::Again(link.clone()), 0, 0))));
        let stored = match schema["type"].as_str() {
            Some("array") => Kind::List(Box::new(self.kind(&schema["items"], namespace, level + 1)?)),
            Some("map") => Kind::Map(Box::new(self.kind(&schema["values"], namespace, level + 1)?)),
            Some("record") => Kind::Struct(Arc::new(self.record(schema, namespace, level)?)),
            Some("enum") => {
                self.count(1, level + 1)?;
                Kind::Enum(texts(&schema["symbols"]).into())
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
        link.lead_to(&kind);
        self.known.extend(name.map(|name| (name, (kind.clone(), self.types - before, self.deepest - level))));
        self.deepest = self.deepest.max(deepest_before);
        Ok(kind)
    }

    fn record(&mut self, schema: &Value, namespace: &str, level: usize) -> Result<Record, String> {
        let fields = schema["fields"].as_array().into_iter().flatten().map(|field| {
            let (name, written) = (field["name"].as_str().unwrap_or_default(), &field["type"]);
            let (kind, aliases) = (self.kind(written, namespace, level + 1)?, texts(&field["aliases"]));
            let is_null =
                |branch: &Value| branch == "null" || branch.get("type").is_some_and(|it| it == "null");
            let is_nullable =
                is_null(written) || written.as_array().is_some_and(|all| all.iter().any(is_null));
            let mut json = Vec::new();
            let default = Some(&field["default"]).filter(|default| !default.is_null());
            let default = default
                .and_then(|default| push_default(&kind, default, &mut json, &mut self.steps))
                .map(|()| json);
            let bytes = name.len() + aliases.concat().len() + default.as_ref().map_or(0, Vec::len);
            self.count(bytes / NAME_BYTES, level)?;
            Ok(Field {
                name: name.to_owned(),
                kind,
                is_nullable,
                aliases,
                default,
                number: None,
                encoding: None,
            })
        });
        let fields = fields.collect::<Result<_, String>>()?;
        let names = schema["name"].as_str().map(str::to_owned).into_iter().chain(texts(&schema["aliases"]));
        Ok(Record {
            original: None,
            names: names.filter_map(|name| name.rsplit('.').next().map(str::to_owned)).collect(),
            // Kafka Connect returns to an earlier id when a column that was added is dropped again.
            id: self.id.filter(|_| schema["connect.name"].is_null()),
            fields,
        })
    }
}

fn own_name(schema: &Value, namespace: &str) -> Option<String> {
    Some(full_name(schema["name"].as_str()?, schema["namespace"].as_str().unwrap_or(namespace)))
}

fn full_name(name: &str, namespace: &str) -> String {
    if name.contains('.') || namespace.is_empty() { name.to_owned() } else { format!("{namespace}.{name}") }
}

/// Appends a default as its value would be decoded. Returns `None` if it does not suit its type, which not all writers check.
fn push_default(kind: &Kind, default: &Value, out: &mut Vec<u8>, steps: &mut usize) -> Option<()> {
    *steps = steps.checked_sub(1)?;
    let is_text =
        |label: &Logical| matches!(label, Logical::Uuid | Logical::Json | Logical::Timestamp { .. });
    let is_integer = |label: &Logical| !matches!(label, Logical::Uuid | Logical::Json | Logical::Bytes(_));
    match (kind, default) {
        (_, Value::Null) | (Kind::Plain(DeclaredType::Bool), Value::Bool(_)) => {
            out.extend(default.to_string().bytes());
        }
        (Kind::Union(union), _) => {
            let start = out.len();
            union.branches.iter().enumerate().find_map(|(at, branch)| {
                out.truncate(start);
                out.extend(format!("[{at},").bytes());
                push_default(&branch.kind, default, out, steps)
            })?;
            out.push(b']');
        }
        (Kind::Plain(DeclaredType::Float64) | Kind::Labelled(Logical::Float(_)), _) => match default.as_str()
        {
            Some(word @ ("NaN" | "Infinity" | "-Infinity")) => push_text(word, out),
            _ => out.extend(format!("{:?}", default.as_f64()?).bytes()),
        },
        (Kind::Plain(DeclaredType::Int64), _) => out.extend(default.as_i64()?.to_string().bytes()),
        (Kind::Labelled(label), Value::Number(count)) if is_integer(label) => {
            out.extend(count.as_i64()?.to_string().bytes());
        }
        (Kind::Labelled(Logical::Uuid), Value::String(bytes)) if bytes.chars().count() == 16 => {
            push_bytes(bytes, out)?;
        }
        (Kind::Labelled(Logical::Bytes(_)) | Kind::Decimal { scale: Some(_), .. }, Value::String(bytes)) => {
            push_bytes(bytes, out)?;
        }
        (Kind::Decimal { scale: None, .. }, Value::Object(_)) => {
            out.extend(format!("{{\"scale\":{},\"value\":", default["scale"].as_i64()?).bytes());
            push_bytes(default["value"].as_str()?, out)?;
            out.push(b'}');
        }
        (Kind::Plain(DeclaredType::Text), Value::String(text)) => push_text(text, out),
        (Kind::Labelled(label), Value::String(text)) if is_text(label) => push_text(text, out),
        (Kind::Enum(symbols), Value::String(symbol)) if symbols.contains(symbol) => push_text(symbol, out),
        (Kind::List(kind), Value::Array(elements)) => {
            out.push(b'[');
            for element in elements {
                push_comma(out);
                push_default(kind, element, out, steps)?;
            }
            out.push(b']');
        }
        (Kind::Map(kind), Value::Object(entries)) => {
            out.push(b'{');
            for (key, value) in entries {
                push_name(key, out);
                push_default(kind, value, out, steps)?;
            }
            out.push(b'}');
        }
        (Kind::Struct(_) | Kind::Again(_), Value::Object(members)) => {
            out.push(b'{');
            for field in &kind.record()?.fields {
                *steps = steps.checked_sub(1 + field.default.as_ref().map_or(0, Vec::len) / NAME_BYTES)?;
                push_name(&field.name, out);
                match members.get(&field.name) {
                    Some(value) => push_default(&field.kind, value, out, steps)?,
                    None => {
                        out.extend(field.default.as_deref().or(field.is_nullable.then_some(&b"null"[..]))?);
                    }
                }
            }
            out.push(b'}');
        }
        _ => return None,
    }
    (out.len() <= MAX_DEFAULT_BYTES).then_some(())
}

/// In a default, each character stands for a byte.
fn push_bytes(text: &str, out: &mut Vec<u8>) -> Option<()> {
    let bytes = text.chars().map(|letter| u8::try_from(letter).ok()).collect::<Option<Vec<_>>>()?;
    push_text(&STANDARD.encode(bytes), out);
    Some(())
}
