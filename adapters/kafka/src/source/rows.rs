//! Completes the record of a message: with its key, and with the values that Debezium has left out.

use anyhow::Result;
use hollowcast::State;
use hollowcast::schema::StructIndex;
use hollowcast::state::Table;
use hollowcast::tools::json::JsonPrinter;
use hollowcast_records::ingest::KeyParser;
use hollowcast_records::ingest::json_lines::{Document, JsonParser};

use super::backlog::{Backlog, Entry};
use super::evolution::Resolver;
use super::journal::{Span, Window};
use super::key::{self, KeyPart};
use super::message::{Body, Failure, member, parse, push_name};

/// Reads the records of one topic.
pub(super) struct Rows<'d> {
    pub(super) backlog: &'d Backlog,
    /// The columns of the key.
    pub(super) key: &'d [String],
    pub(super) stored: Option<Stored<'d>>,
    pub(super) resolver: Resolver<'d>,
    pub(super) skips: bool,
    pub(super) parser: JsonParser,
    pub(super) window: Window,
}

/// The records of a type in the newest version.
pub(super) struct Stored<'d> {
    table: &'d Table,
    structure: StructIndex,
    keys: KeyParser,
    printer: JsonPrinter,
}

impl<'d> Stored<'d> {
    pub(super) fn of(newest: &'d State, type_name: &str) -> Option<Self> {
        let (schema, index) = (newest.schema(), newest.schema().find_type(type_name)?);
        Some(Self {
            table: newest.table(type_name)?,
            structure: schema.record_type(index).structure,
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
        let document = parse(&mut self.parser, json)?;
        for (column, part) in self.key.iter().zip(key::arranged(&entry.message.key, self.key)?) {
            match member(document.members(), column) {
                Some(value) if key::cell(value) == Some(&part.cell) => {}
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
        if whole.len() == 1 {
            take(&document)?;
        } else {
            whole.extend(document.members().into_iter().next().map(|_| b','));
            whole.extend(&json.trim_ascii_start()[1..]);
            take(&parse(&mut self.parser, &whole)?)?;
        }
        Ok(true)
    }

    /// Returns the JSON of a member in the last message before `entry` that has it, or else in the newest version.
    fn earlier_value(&mut self, entry: &Entry, name: &str) -> Result<String, Failure> {
        let mut earlier = entry.earlier;
        let json = loop {
            let Some(span) = earlier else { break self.stored_json(&entry.message.key)? };
            let before = self.entry(span)?;
            earlier = before.earlier;
            match before.message.body {
                Body::Record { unavailable, .. } if unavailable.iter().any(|known| known == name) => {}
                Body::Record { json, .. } => break Some(json),
                Body::Invalid(_) if self.skips => {}
                Body::Invalid(_) | Body::Deletion => break None,
            }
        };
        let value =
            json.and_then(|json| Some(member(parse(&mut self.parser, &json).ok()?.members(), name)?.json()));
        value.ok_or_else(|| {
            Failure::Invalid(format!(
                "field {name}: Debezium has left out its value, and no earlier message has it: give the table REPLICA IDENTITY FULL, and write the row again"
            ))
        })
    }

    /// Returns the record with this key in the newest version.
    pub(super) fn stored_json(&self, key: &[KeyPart]) -> Result<Option<Vec<u8>>> {
        let Some(Stored { table, structure, keys, printer }) = &self.stored else { return Ok(None) };
        let Some(row) = self.key_bytes(keys, key).and_then(|key| table.get_bytes(&key)) else {
            return Ok(None);
        };
        let mut json = Vec::new();
        printer.print(*structure, row.reader(), &mut json)?;
        Ok(Some(json))
    }

    /// Returns `None` for a key that no record of the type can have.
    pub(super) fn key_bytes(&self, keys: &KeyParser, key: &[KeyPart]) -> Option<Vec<u8>> {
        keys.parse(&key::text(&key::arranged(key, self.key).ok()?)).ok()
    }
}
