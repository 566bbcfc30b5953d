//! Gives the columns of each message the names of the fields that they fill under `source.fill`.
//!
//! This is the last step of decoding, so all later ones see the same names in old and new messages.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hollowcast::internal::format::Tags;
use hollowcast::{Schema, State};
use hollowcast_records::ingest::json_lines::{JsonParser, Members, Value};
use hollowcast_runtime::feed::{CopyAgain, Fill, TypeFills};
use xxhash_rust::xxh3::xxh3_64;

use super::conversion::push_value;
use super::key::KeyPart;
use super::kind::{Field, Kind, Record};
use super::message::{Body, Message, member, parse, push_comma, push_name};
use super::switches::{Moment, Switches};

/// Has a hash of `source.fill`, unless that is empty.
const FILL_TAG: &str = "kafka.fill";
const MAX_CACHED_KINDS: usize = 64;

/// `source.fill`, and the schema of the dataset that it applies to.
pub(super) struct FillSetting {
    fills: Vec<Fill>,
    stored: Mutex<Arc<Schema>>,
    switches: Mutex<Switches>,
    /// Whether a switch was found only after a later message had been renamed without it.
    has_late_switch: AtomicBool,
}

impl FillSetting {
    pub(super) fn new(fills: Vec<Fill>) -> Self {
        Self {
            fills,
            stored: Mutex::default(),
            switches: Mutex::default(),
            has_late_switch: AtomicBool::default(),
        }
    }

    /// Takes the schema and the switches of the version that is continued, if any.
    pub(super) fn continue_from(&self, continued: Option<&State>) {
        let schema = continued.map(State::schema).cloned().unwrap_or_default();
        *self.stored.lock().unwrap_or_else(PoisonError::into_inner) = schema;
        let is_set = |field: &str, column: &str| {
            self.fills.iter().any(|fill| fill.field == field && (fill.column == column || field == column))
        };
        continued.into_iter().for_each(|state| self.switches().learn(state.tags(), is_set));
    }

    pub(super) fn renaming(&self, type_name: &str) -> Renaming<'_> {
        let stored = self.stored.lock().unwrap_or_else(PoisonError::into_inner);
        let (fills, type_name) = (TypeFills::new(&self.fills, type_name, &stored), type_name.to_owned());
        Renaming { setting: self, type_name, fills, last_with_both: None, kinds: Vec::new() }
    }

    pub(super) fn state(&self, tags: &mut Tags) {
        tags.extend(self.hash().map(|hash| (FILL_TAG.to_owned(), hash)));
        self.switches().state(tags);
    }

    /// Asks for a replay if messages were renamed wrongly since the last call. Partitions are not read in the order of
    /// time.
    pub(super) fn ensure_in_order(&self) -> Result<(), CopyAgain> {
        match self.has_late_switch.swap(false, Ordering::Relaxed) {
            true => Err(CopyAgain(
                "a field of source.fill has switched before messages that were read".to_owned(),
            )),
            false => Ok(()),
        }
    }

    fn switches(&self) -> MutexGuard<'_, Switches> {
        self.switches.lock().unwrap_or_else(PoisonError::into_inner)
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
pub(super) struct Renaming<'s> {
    setting: &'s FillSetting,
    type_name: String,
    /// Its switches are those of the current message.
    fills: TypeFills,
    /// The latest message so far that had several columns for one field.
    last_with_both: Option<Moment>,
    /// Later steps recognise a kind by its address.
    kinds: Vec<RenamedKind>,
}

struct RenamedKind {
    written: Arc<Kind>,
    switched: Vec<(String, String)>,
    renamed: Arc<Kind>,
}

impl Renaming<'_> {
    /// Assumes that any message until now may have had both columns, so that an earlier switch causes a replay.
    pub(super) fn after_unseen_messages(self) -> Self {
        Self { last_with_both: Some(Moment::now()), ..self }
    }

    pub(super) fn apply(&mut self, message: &mut Message, parser: &mut JsonParser) {
        if !self.reaches("") {
            return;
        }
        // Each part of a key needs a field, so a key knows no switch.
        self.fills.switched.clear();
        self.rename_key(&mut message.key);
        self.rename_key(&mut message.other_key);
        message.kinds[0] = message.kinds[0].take().map(|kind| self.cached_kind(&kind));
        // Invalid JSON is reported when its record is read.
        if let Body::Record { json, unavailable } = &message.body
            && let Ok(body) =
                parse(parser, json).map(|row| self.row(row.members(), unavailable, Moment::of(message)))
        {
            message.body = body;
        }
        message.kinds[1] = message.kinds[1].take().map(|kind| self.cached_kind(&kind));
    }

    /// Notes which columns an object at `prefix` offers for its fields. Returns whether one field has several.
    fn note_switches(&self, prefix: &str, members: Members<'_>, columns: &[&str], moment: Moment) -> bool {
        let mut has_both = false;
        for (field, other) in self.fills.within(prefix).filter(|(field, other)| field != other) {
            let candidates = self.fills.candidates(prefix, field, columns);
            has_both |= candidates.len() > 1;
            // If both names have fields, the entry may also fill a new field in older messages. The own column then
            // counts as a switch too.
            let is_mutual = || self.fills.within(prefix).any(|(known, _)| known == other);
            let Some(&column) = candidates.first().filter(|it| **it == other || **it == field && is_mutual())
            else {
                continue;
            };
            // Without a schema, a writer may leave out the old column because the value is null.
            if matches!(member(members, column), Some(Value::Null)) {
                continue;
            }
            let (field, column) = (format!("{prefix}{field}"), format!("{prefix}{column}"));
            if self.setting.switches().note(&self.type_name, &field, &column, moment)
                && self.last_with_both.is_some_and(|last| last.follows(moment))
            {
                self.setting.has_late_switch.store(true, Ordering::Relaxed);
            }
        }
        for (column, value) in members {
            for field in self.fills.fields_of(prefix, column, columns) {
                has_both |= self.note_switches_within(&format!("{prefix}{field}"), value, moment);
            }
        }
        has_both
    }

    fn note_switches_within(&self, path: &str, value: Value<'_>, moment: Moment) -> bool {
        match value {
            Value::Object(members) if self.reaches(path) => {
                self.note_switches(&format!("{path}."), members, &names(members), moment)
            }
            Value::List(elements) if self.reaches(path) => {
                let path = format!("{path}[]");
                elements
                    .into_iter()
                    .fold(false, |found, it| self.note_switches_within(&path, it, moment) | found)
            }
            _ => false,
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

    fn row(&mut self, members: Members<'_>, unavailable: &[String], moment: Moment) -> Body {
        let mut columns = names(members);
        columns.extend(unavailable.iter().map(String::as_str));
        if self.note_switches("", members, &columns, moment) {
            self.last_with_both = self.last_with_both.max(Some(moment));
            self.fills.switched = self.setting.switches().at(&self.type_name, moment);
        }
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
        let switched = &self.fills.switched;
        if let Some(known) =
            self.kinds.iter().find(|it| Arc::ptr_eq(&it.written, written) && it.switched == *switched)
        {
            return Arc::clone(&known.renamed);
        }
        if self.kinds.len() == MAX_CACHED_KINDS {
            self.kinds.clear();
        }
        let renamed = Arc::new(self.kind("", written));
        let (written, switched) = (Arc::clone(written), switched.clone());
        self.kinds.push(RenamedKind { written, switched, renamed: Arc::clone(&renamed) });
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
