//! Gives the columns of each message the names of the fields that they fill under `source.fill`.
//!
//! This is the last step of decoding, so all later ones see the same names in old and new messages.

use std::sync::{Arc, Mutex, PoisonError};

use hollowcast::Schema;
use hollowcast::internal::format::Tags;
use hollowcast_records::ingest::json_lines::{JsonParser, Members, Value};
use hollowcast_runtime::feed::{Fill, TypeFills};
use xxhash_rust::xxh3::xxh3_64;

use super::conversion::push_value;
use super::key::KeyPart;
use super::kind::{Field, Kind, Record};
use super::message::{Body, Message, parse, push_comma, push_name};

/// Has a hash of `source.fill`, unless that is empty.
const FILL_TAG: &str = "kafka.fill";
const MAX_CACHED_KINDS: usize = 64;

/// `source.fill`, and the schema of the dataset that it applies to.
pub(super) struct FillSetting {
    fills: Vec<Fill>,
    stored: Mutex<Arc<Schema>>,
}

impl FillSetting {
    pub(super) fn new(fills: Vec<Fill>) -> Self {
        Self { fills, stored: Mutex::default() }
    }

    /// Takes the schema of the version that is continued, if any.
    pub(super) fn continue_from(&self, schema: Option<&Arc<Schema>>) {
        *self.stored.lock().unwrap_or_else(PoisonError::into_inner) = schema.cloned().unwrap_or_default();
    }

    pub(super) fn renaming(&self, type_name: &str) -> Renaming {
        let stored = self.stored.lock().unwrap_or_else(PoisonError::into_inner);
        Renaming { fills: TypeFills::new(&self.fills, type_name, &stored), kinds: Vec::new() }
    }

    pub(super) fn state(&self, tags: &mut Tags) {
        tags.extend(self.hash().map(|hash| (FILL_TAG.to_owned(), hash)));
    }

    /// Tells whether a version had the same setting. Otherwise only a replay gives its records the right values.
    pub(super) fn is_stated_in(&self, tags: &Tags) -> bool {
        tags.get(FILL_TAG) == self.hash().as_ref()
    }

    fn hash(&self) -> Option<String> {
        let entries: Vec<_> = self.fills.iter().map(Fill::to_string).collect();
        (!entries.is_empty()).then(|| format!("{:016x}", xxh3_64(entries.join("\n").as_bytes())))
    }
}

/// Renames the columns in the messages of one topic.
pub(super) struct Renaming {
    fills: TypeFills,
    /// Kinds before and after. Later steps recognise a kind by its address.
    kinds: Vec<(Arc<Kind>, Arc<Kind>)>,
}

impl Renaming {
    pub(super) fn apply(&mut self, message: &mut Message, parser: &mut JsonParser) {
        if !self.reaches("") {
            return;
        }
        self.rename_key(&mut message.key);
        self.rename_key(&mut message.other_key);
        for kind in message.kinds.iter_mut().flatten() {
            *kind = self.cached_kind(kind);
        }
        // Invalid JSON is reported when its record is read.
        if let Body::Record { json, unavailable } = &message.body
            && let Ok(body) = parse(parser, json).map(|row| self.row(row.members(), unavailable))
        {
            message.body = body;
        }
    }

    /// Tells whether anything below `path` may be renamed.
    fn reaches(&self, path: &str) -> bool {
        self.fills.within(path).next().is_some()
    }

    fn rename_key(&self, key: &mut [KeyPart]) {
        let columns: Vec<_> = key.iter().map(|part| part.name.as_str()).collect();
        let fields: Vec<_> =
            columns.iter().map(|column| self.fills.key_field_of(column, &columns).to_owned()).collect();
        for (part, field) in key.iter_mut().zip(fields) {
            part.name = field;
        }
    }

    fn row(&self, members: Members<'_>, unavailable: &[String]) -> Body {
        let mut columns = names(members);
        columns.extend(unavailable.iter().map(String::as_str));
        let mut json = Vec::new();
        self.push_object("", members, &columns, &mut json);
        let fields = unavailable.iter().flat_map(|column| self.fills.fields_of("", column, &columns));
        Body::Record { json, unavailable: fields.map(str::to_owned).collect() }
    }

    fn push_object(&self, prefix: &str, members: Members<'_>, columns: &[&str], out: &mut Vec<u8>) {
        out.push(b'{');
        for (column, value) in members {
            for field in self.fills.fields_of(prefix, column, columns) {
                push_name(field, out);
                self.push_renamed(&format!("{prefix}{field}"), value, out);
            }
        }
        out.push(b'}');
    }

    fn push_renamed(&self, path: &str, value: Value<'_>, out: &mut Vec<u8>) {
        match value {
            Value::Object(members) if self.reaches(path) => {
                self.push_object(&format!("{path}."), members, &names(members), out);
            }
            Value::List(elements) if self.reaches(path) => {
                let path = format!("{path}[]");
                out.push(b'[');
                for element in elements {
                    push_comma(out);
                    self.push_renamed(&path, element, out);
                }
                out.push(b']');
            }
            _ => push_value(value, out),
        }
    }

    fn cached_kind(&mut self, written: &Arc<Kind>) -> Arc<Kind> {
        if let Some((_, renamed)) = self.kinds.iter().find(|(known, _)| Arc::ptr_eq(known, written)) {
            return Arc::clone(renamed);
        }
        if self.kinds.len() == MAX_CACHED_KINDS {
            self.kinds.clear();
        }
        let renamed = Arc::new(self.kind("", written));
        self.kinds.push((Arc::clone(written), Arc::clone(&renamed)));
        renamed
    }

    /// Returns the kind that the column at `path` has after the renaming. The path of a whole row is empty.
    pub(super) fn kind(&self, path: &str, written: &Kind) -> Kind {
        match written {
            Kind::List(element) => Kind::List(Box::new(self.kind(&format!("{path}[]"), element))),
            Kind::Map(values) => Kind::Map(Box::new(self.kind(&format!("{path}[].value"), values))),
            Kind::Struct(record) if self.reaches(path) => {
                let prefix = if path.is_empty() { String::new() } else { format!("{path}.") };
                let columns: Vec<_> = record.fields.iter().map(|column| column.name.as_str()).collect();
                let mut fields = Vec::new();
                for column in &record.fields {
                    for name in self.fills.fields_of(&prefix, &column.name, &columns) {
                        let kind = self.kind(&format!("{prefix}{name}"), &column.kind);
                        fields.push(Field { name: name.to_owned(), kind, ..column.clone() });
                    }
                }
                let (names, original) = (record.names.clone(), Some(Arc::clone(record)));
                Kind::Struct(Arc::new(Record { names, id: record.id, fields, original }))
            }
            _ => written.clone(),
        }
    }
}

fn names(members: Members<'_>) -> Vec<&str> {
    members.into_iter().map(|(name, _)| name).collect()
}
