//! Gives a record the defaults, field names and branch names of a newer schema.

use std::collections::BTreeMap;

use hollowcast::schema::Logical;
use hollowcast_records::ingest::json_lines::{JsonParser, MAX_LINE, Members, Value};
use serde::{Deserialize, Serialize};

use super::conversion::{Storage, convert_as, push_value};
use super::formats::Payload;
use super::key::cell;
use super::kind::{Field, Kind, Link, Record};
use super::message::{member, parse, push_comma, push_name};
use super::union::Union;

/// No value of Avro is deeper, and rules of this depth can be read from their JSON.
const MAX_LEVELS: usize = 32;

/// What a schema changes in records that were written with another one. Versions store it as JSON.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Resolution {
    #[serde(skip_serializing_if = "Option::is_none")]
    row: Option<Rule>,
    /// The rules of recursive types, by their names.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    recursive: BTreeMap<String, Option<Rule>>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Rule {
    /// For the elements of a list, or the values of a map.
    Each(Box<Rule>),
    /// Only the fields in which something can change.
    Fields(Vec<FieldRule>),
    Branches(Vec<BranchRule>),
    Recursive(String),
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct FieldRule {
    name: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    aliases: Vec<String>,
    /// As JSON.
    #[serde(skip_serializing_if = "Option::is_none")]
    default: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    rule: Option<Rule>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct BranchRule {
    name: String,
    is_named: bool,
    /// The result of [`type_names`].
    types: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    rule: Option<Rule>,
}

impl Resolution {
    /// Returns the rules of a schema. The columns of the `key` get no defaults, because the key of a message has their values.
    pub(super) fn of(row: &Kind, key: &[String]) -> Self {
        let mut links = Vec::new();
        let mut row = rule(row, Storage::Fields, 0, &mut links);
        if let Some(Rule::Fields(fields)) = &mut row {
            fields
                .iter_mut()
                .filter(|field| key.contains(&field.name))
                .for_each(|field| field.default = None);
            fields.retain(FieldRule::has_effect);
        }
        let mut recursive = BTreeMap::new();
        while let Some(link) = links.pop() {
            if !recursive.contains_key(&*link.name) {
                recursive.insert(link.name.to_string(), rule(&link.kind(), Storage::Json, 0, &mut links));
            }
        }
        Self { row: row.filter(|row| *row != Rule::Fields(Vec::new())), recursive }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.row.is_none()
    }

    /// Returns the kind that rows of the kind `written` have after [`Self::apply`], without the fields that get defaults.
    pub(super) fn kind(&self, written: &Kind) -> Kind {
        resolved_kind(self.row.as_ref(), written)
    }

    /// Resolves a converted row of the kind `written`.
    pub(super) fn apply(&self, written: &Kind, row: Members<'_>) -> Result<Vec<u8>, String> {
        let mut out = Vec::new();
        self.value(self.row.as_ref(), written, Value::Object(row), &mut out);
        if out.len() > MAX_LINE {
            return Err(format!("expected at most {MAX_LINE} bytes of JSON with the defaults, found more"));
        }
        Ok(out)
    }

    fn value(&self, rule: Option<&Rule>, written: &Kind, value: Value<'_>, out: &mut Vec<u8>) {
        match (rule, written, value) {
            _ if out.len() > MAX_LINE => {}
            (None, ..) | (.., Value::Null) => push_value(value, out),
            (Some(Rule::Recursive(name)), ..) => {
                let rule = self.recursive.get(name).and_then(Option::as_ref);
                self.value(rule.filter(|rule| matches!(rule, Rule::Fields(_))), written, value, out);
            }
            (_, Kind::Again(link), _) => self.value(rule, &link.kind(), value, out),
            (Some(Rule::Branches(rules)), Kind::Union(union), _) => self.branch(rules, union, value, out),
            (Some(Rule::Branches(rules)), ..) => match BranchRule::of_type(rules, written) {
                Some(rule) => self.wrapped(rule, rule.is_named, written, value, out),
                None => push_value(value, out),
            },
            (Some(Rule::Fields(rules)), Kind::Struct(record), Value::Object(members)) => {
                self.record(rules, record, members, out);
            }
            (Some(Rule::Each(rule)), Kind::List(kind) | Kind::Map(kind), Value::List(elements)) => {
                out.push(b'[');
                for element in elements {
                    push_comma(out);
                    match (written, element) {
                        (Kind::Map(_), Value::Object(entry)) => {
                            self.object(entry, |name| (name == "value").then_some(&**rule), kind, out);
                        }
                        _ => self.value(Some(rule), kind, element, out),
                    }
                }
                out.push(b']');
            }
            (Some(Rule::Each(rule)), Kind::Map(kind), Value::Object(members)) => {
                self.object(members, |_| Some(&**rule), kind, out);
            }
            _ => push_value(value, out),
        }
    }

    fn object<'r>(
        &self,
        members: Members<'_>,
        rule: impl Fn(&str) -> Option<&'r Rule>,
        kind: &Kind,
        out: &mut Vec<u8>,
    ) {
        out.push(b'{');
        for (name, value) in members {
            push_name(name, out);
            self.value(rule(name), kind, value, out);
        }
        out.push(b'}');
    }

    fn record(&self, rules: &[FieldRule], written: &Record, members: Members<'_>, out: &mut Vec<u8>) {
        let sources: Vec<_> = rules.iter().map(|rule| (rule, rule.source(written))).collect();
        out.push(b'{');
        for (name, value) in members {
            let found = sources.iter().find_map(|(rule, source)| {
                source.filter(|field| field.name == name).map(|field| (rule, field))
            });
            push_name(found.map_or(name, |(rule, _)| rule.name.as_str()), out);
            match found {
                Some((rule, field)) => self.value(rule.rule.as_ref(), &field.kind, value, out),
                None => push_value(value, out),
            }
        }
        for (rule, source) in sources {
            if let (Some(default), None) = (&rule.default, source)
                && member(members, &rule.name).is_none()
            {
                push_name(&rule.name, out);
                out.extend(default.bytes());
            }
        }
        out.push(b'}');
    }

    fn branch(&self, rules: &[BranchRule], written: &Union, value: Value<'_>, out: &mut Vec<u8>) {
        let found = written.find_named(value).or_else(|| Some((written.find_plain(value)?, value)));
        let Some((at, inner)) = found else { return push_value(value, out) };
        let own = &written.branches[at];
        let renamed = || own.kind.record().and_then(|_| BranchRule::of_type(rules, &own.kind));
        let Some(rule) = rules.iter().find(|rule| rule.name == own.name).or_else(renamed) else {
            return push_value(value, out);
        };
        let is_special = written.names(at, inner) && !written.is_named(at);
        self.wrapped(rule, rule.is_named || is_special, &own.kind, inner, out);
    }

    fn wrapped(
        &self,
        rule: &BranchRule,
        is_named: bool,
        written: &Kind,
        value: Value<'_>,
        out: &mut Vec<u8>,
    ) {
        if is_named {
            out.push(b'{');
            push_name(&rule.name, out);
        }
        self.value(rule.rule.as_ref(), written, value, out);
        out.extend(is_named.then_some(b'}'));
    }
}

impl FieldRule {
    fn has_effect(&self) -> bool {
        !self.aliases.is_empty() || self.default.is_some() || self.rule.is_some()
    }

    /// Returns the field that has the value for this one.
    fn source<'r>(&self, written: &'r Record) -> Option<&'r Field> {
        [&self.name].into_iter().chain(&self.aliases).find_map(|name| written.field(name))
    }
}

impl BranchRule {
    fn of_type<'r>(rules: &'r [Self], written: &Kind) -> Option<&'r Self> {
        let name = type_names(written).into_iter().next()?;
        rules.iter().find(|rule| rule.types.contains(&name))
    }
}

/// Returns the names by which a branch takes a type of another schema.
fn type_names(kind: &Kind) -> Vec<String> {
    match kind {
        Kind::Plain(plain) => vec![plain.to_string()],
        Kind::Labelled(label) | Kind::Decimal { label, .. } => vec![label.to_string()],
        Kind::Enum(_) => vec!["enum".to_owned()],
        Kind::List(_) => vec!["array".to_owned()],
        _ => kind.record().map_or_default(|record| record.names.clone()),
    }
}

/// Returns `None` if values stay as they are. Collects the `links` to recursive types.
fn rule(kind: &Kind, storage: Storage, level: usize, links: &mut Vec<Link>) -> Option<Rule> {
    match kind {
        _ if level > MAX_LEVELS => None,
        Kind::List(inner) | Kind::Map(inner) => {
            Some(Rule::Each(Box::new(rule(inner, storage, level + 1, links)?)))
        }
        Kind::Again(link) => {
            links.push(link.clone());
            Some(Rule::Recursive(link.name.to_string()))
        }
        Kind::Union(union) => {
            let branches = union.branches.iter().enumerate().map(|(at, branch)| BranchRule {
                name: branch.name.clone(),
                is_named: union.is_named(at),
                types: type_names(&branch.kind),
                rule: rule(&branch.kind, Storage::Json, level + 1, links),
            });
            Some(Rule::Branches(branches.collect()))
        }
        Kind::Struct(record) => {
            let fields = record.fields.iter().map(|field| FieldRule {
                name: field.name.clone(),
                aliases: field
                    .aliases
                    .iter()
                    .filter(|alias| record.field(alias).is_none())
                    .cloned()
                    .collect(),
                default: converted_default(field, storage),
                rule: rule(&field.kind, storage, level + 1, links),
            });
            let fields: Vec<_> = fields.filter(FieldRule::has_effect).collect();
            (!fields.is_empty()).then_some(Rule::Fields(fields))
        }
        _ => None,
    }
}

fn converted_default(field: &Field, storage: Storage) -> Option<String> {
    // Within JSON, a missing member differs from a null one.
    let null = (storage == Storage::Json && field.is_nullable).then_some(&b"null"[..]);
    let json = Payload::new(field.default.as_deref().or(null)?, None).json;
    let (mut parser, mut out) = (JsonParser::default(), Vec::new());
    let document = parse(&mut parser, &json).ok()?;
    convert_as(&field.kind, member(document.members(), "")?, storage, &mut out).ok()?;
    let converted = Payload::new(&out, None).json;
    let is_valid = storage == Storage::Json
        || suits(&field.kind, member(parse(&mut parser, &converted).ok()?.members(), "")?);
    String::from_utf8(out).ok().filter(|_| is_valid)
}

/// Returns whether the fields for a kind can take a converted default. Writers accept any text for a UUID, and any bytes for a decimal.
fn suits(kind: &Kind, value: Value<'_>) -> bool {
    match (kind, value) {
        (Kind::Labelled(Logical::Json), _) => true,
        (Kind::Labelled(label) | Kind::Decimal { label, .. }, _) => {
            cell(value).is_none_or(|text| label.normalized(text).is_ok())
        }
        (Kind::List(kind), Value::List(elements)) => elements.into_iter().all(|it| suits(kind, it)),
        (Kind::Map(kind), Value::List(entries)) => entries.into_iter().all(|entry| match entry {
            Value::Object(entry) => member(entry, "value").is_none_or(|it| suits(kind, it)),
            _ => true,
        }),
        (Kind::Struct(_), Value::Object(members)) => {
            members.into_iter().all(|(name, it)| kind.member(0, name).is_none_or(|kind| suits(kind, it)))
        }
        _ => true,
    }
}

fn resolved_kind(rule: Option<&Rule>, written: &Kind) -> Kind {
    match (rule, written) {
        (Some(Rule::Branches(_) | Rule::Recursive(_)), _) => Kind::Any,
        (Some(Rule::Each(rule)), Kind::List(kind)) => Kind::List(Box::new(resolved_kind(Some(rule), kind))),
        (Some(Rule::Each(rule)), Kind::Map(kind)) => Kind::Map(Box::new(resolved_kind(Some(rule), kind))),
        (Some(Rule::Fields(rules)), Kind::Struct(record)) => {
            let fields = record.fields.iter().map(|field| {
                let rule =
                    rules.iter().find(|rule| rule.source(record).is_some_and(|it| it.name == field.name));
                let (name, aliases) =
                    rule.map_or((&field.name, &field.aliases), |it| (&it.name, &it.aliases));
                let kind = resolved_kind(rule.and_then(|rule| rule.rule.as_ref()), &field.kind);
                Field { aliases: aliases.clone(), ..Field::new(name, kind) }
            });
            Kind::of_fields(fields.collect())
        }
        _ => written.clone(),
    }
}
