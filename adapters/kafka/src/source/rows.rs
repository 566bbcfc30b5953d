//! Completes the record of a message: with its key, and with the values that Debezium has left out.

use std::collections::HashSet;

use anyhow::Result;
use hollowcast::State;
use hollowcast::internal::prelude::*;
use hollowcast::schema::StructIndex;
use hollowcast::state::Table;
use hollowcast::tools::json::JsonPrinter;
use hollowcast_records::ingest::KeyParser;
use hollowcast_records::ingest::json_lines::{Document, JsonParser};

use super::backlog::{Backlog, Entry};
use super::conversion::push_value;
use super::evolution::Resolver;
use super::journal::{Span, Window};
use super::key::{self, KeyPart};
use super::message::{Body, Failure, Message, member, parse, push_name};
use super::protobuf::is_unset;
use super::trail::Trail;

/// Reads the records of one topic.
pub(super) struct Rows<'d> {
    pub(super) backlog: &'d Backlog,
    /// The columns of the key.
    pub(super) key: &'d [String],
    pub(super) stored: Option<Stored<'d>>,
    pub(super) resolver: Resolver<'d>,
    /// What the newest version has seen of the messages.
    pub(super) seen: &'d Trail,
    pub(super) skips: bool,
    pub(super) parser: JsonParser,
    pub(super) window: Window,
}

/// The records of a type in the newest version.
pub(super) struct Stored<'d> {
    table: &'d Table,
    structure: StructIndex,
    /// The columns of the key.
    key: Vec<String>,
    keys: KeyParser,
    printer: JsonPrinter,
}

impl<'d> Stored<'d> {
    pub(super) fn of(newest: &'d State, type_name: &str) -> Option<Self> {
        let (schema, index) = (newest.schema(), newest.schema().find_type(type_name)?);
        Some(Self {
            table: newest.table(type_name)?,
            structure: schema.record_type(index).structure,
            key: schema.key_names(index),
            keys: KeyParser::new(schema, index).ok()?,
            printer: JsonPrinter::new(schema),
        })
    }
}

impl Rows<'_> {
    pub(super) fn entry(&mut self, span: Span) -> Result<Entry> {
        self.backlog.read(span, &mut self.window)
    }

    /// Passes the complete record of a message to `take`. Returns `false` for a deletion.
    pub(super) fn read(
        &mut self,
        entry: &Entry,
        take: impl FnOnce(&Document<'_>) -> Result<(), String>,
    ) -> Result<bool, Failure> {
        let (json, unavailable) = match &entry.message.body {
            Body::Record { json, unavailable } => (json, unavailable),
            Body::Deletion => return Ok(false),
            Body::Invalid(reason) => return Err(reason.clone().into()),
        };
        let resolved = self.resolver.row(&entry.message, json, &mut self.parser)?;
        let json = resolved.as_ref().unwrap_or(json);
        let mut whole = vec![b'{'];
        for name in unavailable {
            push_name(name, &mut whole);
            whole.extend(self.earlier_value(entry, name)?.bytes());
        }
        let (document, mut unset) = (parse(&mut self.parser, json)?, Vec::new());
        for (column, part) in self.key.iter().zip(key::arranged(&entry.message.key, self.key)?) {
            match member(document.members(), column) {
                Some(value) if key::cell(value) == Some(&part.cell) => {}
                // Protobuf has given a default to a key column that the value leaves out.
                Some(value)
                    if entry.message.kinds[1].as_ref().is_some_and(|row| is_unset(row, column, value)) =>
                {
                    unset.push(column.as_str());
                }
                Some(value) => {
                    let (found, cell) = (value.describe(), &part.cell);
                    return Err(
                        format!("field {column} is {found}, but the key of the message is {cell:?}").into()
                    );
                }
                None => {
                    push_name(column, &mut whole);
                    part.push_json(&mut whole);
                }
            }
        }
        if !unset.is_empty() {
            let key = key::arranged(&entry.message.key, self.key)?;
            for (name, value) in document.members() {
                push_name(name, &mut whole);
                match self.key.iter().position(|column| column == name && unset.contains(&name)) {
                    Some(at) => key[at].push_json(&mut whole),
                    None => push_value(value, &mut whole),
                }
            }
            whole.push(b'}');
            take(&parse(&mut self.parser, &whole)?)?;
        } else if whole.len() == 1 {
            take(&document)?;
        } else {
            whole.extend(document.members().into_iter().next().map(|_| b','));
            whole.extend(&json.trim_ascii_start()[1..]);
            take(&parse(&mut self.parser, &whole)?)?;
        }
        Ok(true)
    }

    /// Returns the JSON of a member that `entry` leaves out.
    fn earlier_value(&mut self, entry: &Entry, name: &str) -> Result<String, Failure> {
        self.search(entry, name)?.ok_or_else(|| {
            Failure::Invalid(format!(
                "field {name}: Debezium has left out its value, and no earlier message has it: give the table REPLICA IDENTITY FULL, and write the row again"
            ))
        })
    }

    /// Goes back through the messages of a row, also under its old keys, and at last asks the newest version.
    fn search(&mut self, entry: &Entry, name: &str) -> Result<Option<String>> {
        let (mut before, mut departures, mut is_current) = (None::<Entry>, HashSet::new(), true);
        let mut stored = None;
        loop {
            let Entry { message, earlier } = before.as_ref().unwrap_or(entry);
            // Compaction may have left an outdated message under other bytes of the key.
            if stored.is_none() && is_current && self.seen.has_seen(message) {
                stored = self.stored_value(&message.key, name)?;
            }
            let (mut key, mut earlier) = (&message.key, *earlier);
            match &message.body {
                Body::Record { json, unavailable } if !unavailable.iter().any(|known| known == name) => {
                    // A stored map is printed as an object, but messages have it as a list.
                    let is_map =
                        |sent: &String| sent.starts_with('[') && stored.iter().all(|it| it.starts_with('{'));
                    let sent = self.value(json, name);
                    return Ok(if sent.as_ref().is_some_and(is_map) { sent } else { stored.or(sent) });
                }
                Body::Record { .. } if !message.other_key.is_empty() => {
                    key = &message.other_key;
                    (earlier, is_current) = self.departure(message)?;
                    if earlier.is_some_and(|span| !departures.insert(span)) {
                        return Ok(stored);
                    }
                }
                Body::Record { .. } => {}
                Body::Invalid(_) if self.skips => {}
                Body::Invalid(_) | Body::Deletion => return Ok(stored),
            }
            match earlier {
                Some(span) => before = Some(self.entry(span)?),
                None if stored.is_none() && is_current => return self.stored_value(key, name),
                None => return Ok(stored),
            }
        }
    }

    /// Returns the last record of the old key before a row got the key of `arrival`, and whether the newest version still has that row.
    ///
    /// The old key may be in another partition, and other rows may have had it since.
    fn departure(&mut self, arrival: &Message) -> Result<(Option<Span>, bool)> {
        let order = |message: &Message| match message.partition == arrival.partition {
            true => message.offset.cmp(&arrival.offset),
            false => message.timestamp_ms.cmp(&arrival.timestamp_ms),
        };
        let (mut next, new_key) = (self.backlog.last_of_old_key(arrival), key::identity(&arrival.key));
        // From the newest message to the oldest. A deletion that names the new key counts even if its clock is ahead.
        let (mut found, mut has_left, mut is_current) = (None, false, true);
        while let Some(span) = next {
            let Entry { message, earlier } = self.entry(span)?;
            next = earlier;
            if matches!(message.body, Body::Deletion) {
                let is_departure = match message.other_key.as_slice() {
                    [] => order(&message).is_le(),
                    named => key::identity(named) == new_key,
                };
                if is_departure {
                    (found, has_left, is_current) = (None, true, !self.seen.has_seen(&message));
                }
            } else if order(&message).is_lt() || (has_left && order(&message).is_eq()) {
                return Ok((Some(span), is_current));
            } else if std::mem::take(&mut has_left) {
                found = Some(span);
            }
        }
        Ok((found, is_current))
    }

    fn value(&mut self, json: &[u8], name: &str) -> Option<String> {
        Some(member(parse(&mut self.parser, json).ok()?.members(), name)?.json())
    }

    fn stored_value(&mut self, key: &[KeyPart], name: &str) -> Result<Option<String>> {
        Ok(self.stored_json(key)?.and_then(|json| self.value(&json, name)))
    }

    /// Tells whether the newest version has seen a message, and the deletion of its key afterwards.
    pub(super) fn is_outdated(&self, message: &Message) -> bool {
        let is_missing = |Stored { table, key, keys, .. }: &Stored<'_>| {
            key == self.key
                && self.key_bytes(keys, &message.key).is_some_and(|key| table.get_bytes(&key).is_none())
        };
        !matches!(message.body, Body::Deletion)
            && !message.key.is_empty()
            && self.seen.has_seen(message)
            && self.stored.as_ref().is_none_or(is_missing)
    }

    /// Returns the record with this key in the newest version.
    pub(super) fn stored_json(&self, key: &[KeyPart]) -> Result<Option<Vec<u8>>> {
        let Some(Stored { table, structure, keys, printer, .. }) = &self.stored else { return Ok(None) };
        let Some(row) = self.key_bytes(keys, key).and_then(|key| table.get_bytes(&key)) else {
            return Ok(None);
        };
        let mut json = Vec::new();
        row.with_whole(|record| printer.print(*structure, record, &mut json))?;
        Ok(Some(json))
    }

    /// Returns `None` for a key that no record of the type can have.
    pub(super) fn key_bytes(&self, keys: &KeyParser, key: &[KeyPart]) -> Option<Vec<u8>> {
        keys.parse(&key::text(&key::arranged(key, self.key).ok()?)).ok()
    }
}
