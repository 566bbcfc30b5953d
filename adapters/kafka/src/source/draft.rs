//! The next version: its schema, and the last change of each key.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use anyhow::{Result, anyhow};
use hollowcast::internal::unfilled::FieldsByType;
use hollowcast::producer::{ChangeWriter, Writer};
use hollowcast::schema::Type;
use hollowcast::schema::infer::{Inference, LabelChange};
use hollowcast::{ErrorKind, Schema, State};
use hollowcast_records::ingest::json_lines::JsonParser;
use hollowcast_records::ingest::{EncodeOptions, KeyParser};
use hollowcast_records::internal::ObjectEncoder;
use hollowcast_runtime::feed::CopyAgain;
use rayon::prelude::*;

use super::backlog::Backlog;
use super::columns;
use super::evolution::{Arrivals, Evolution};
use super::fitting::Fitting;
use super::journal::{Span, Window};
use super::message::{Body, Failure, Message, parse, refusal};
use super::position::Position;
use super::rejections::Rejections;
use super::rows::{Rows, Stored};
use super::setup::Setup;
use super::trail::Trail;

/// The work of a thread at a time.
const KEYS_PER_PAGE: usize = 16_384;

/// Some keys of a topic.
pub(super) struct Page {
    topic: usize,
    keys: Range<usize>,
}

/// The writer of a replay, or that of changes.
#[derive(Clone, Copy)]
pub(super) enum Sink<'w> {
    All(&'w Writer),
    Changes(&'w ChangeWriter),
}

pub(super) struct Draft {
    setup: Arc<Setup>,
    backlog: Backlog,
    /// For each topic, the last message of each key.
    last: Vec<Vec<Span>>,
    /// For each topic, the columns of its key.
    keys: Vec<Vec<String>>,
    parent: Option<State>,
    /// For each topic, what the parent has seen of the messages.
    pub(super) seen: Vec<Trail>,
    /// The same for this version.
    pub(super) trails: Vec<Trail>,
    pub(super) is_replay: bool,
    pub(super) position: Position,
    pub(super) schema: Schema,
    /// The fields of `schema` that the messages no longer have.
    pub(super) lacking: FieldsByType,
    pub(super) evolution: Evolution,
    pub(super) rejections: Rejections,
}

impl Draft {
    pub(super) fn new(setup: &Arc<Setup>, mut backlog: Backlog, position: Position, is_replay: bool) -> Self {
        Self {
            setup: Arc::clone(setup),
            last: backlog.finish(),
            backlog,
            keys: vec![Vec::new(); setup.topics.len()],
            parent: None,
            seen: vec![Trail::default(); setup.topics.len()],
            trails: vec![Trail::default(); setup.topics.len()],
            is_replay,
            position,
            schema: Schema::default(),
            lacking: FieldsByType::default(),
            evolution: Evolution::default(),
            rejections: Rejections::new(setup),
        }
    }

    pub(super) fn pages(&self) -> Vec<Page> {
        let pages = self.last.iter().enumerate().flat_map(|(topic, spans)| {
            let starts = (0..spans.len()).step_by(KEYS_PER_PAGE);
            starts.map(move |start| Page { topic, keys: start..spans.len().min(start + KEYS_PER_PAGE) })
        });
        pages.collect()
    }

    /// Finds the schema, which extends that of `parent`. `unfilled` has the fields that `parent` does not fill.
    pub(super) fn build_on(&mut self, parent: Option<&State>, unfilled: &FieldsByType) -> Result<()> {
        let setup = Arc::clone(&self.setup);
        if let Some(parent) = parent {
            let names = parent.schema().types().iter().map(|known| known.name.clone());
            let gone: Vec<_> =
                names.filter(|name| setup.topics.iter().all(|topic| topic.type_name != *name)).collect();
            self.schema = if gone.is_empty() {
                Schema::clone(parent.schema())
            } else {
                parent.schema().without_types(&gone)?
            };
        }
        self.parent = parent.cloned();
        self.evolution = parent.map_or_default(|parent| Evolution::of(parent.tags()));
        let published = parent.and_then(|parent| Position::of(parent.tags(), &setup.topics));
        let mut absent = vec![Vec::new(); setup.topics.len()];
        for (at, topic) in setup.topics.iter().enumerate() {
            if self.last[at].is_empty() {
                continue;
            }
            self.keys[at] = self.key_columns(at)?;
            self.drop_outdated(at)?;
            if self.last[at].is_empty() {
                continue;
            }
            let arrivals = Arrivals {
                setup: &setup,
                topic: at,
                key: &self.keys[at],
                backlog: &self.backlog,
                last: &self.last[at],
                is_replay: self.is_replay,
                published: published.as_ref().map_or(&[][..], |position| &position.offsets[at]),
                parent,
                unfilled,
            };
            self.evolution.advance(&arrivals, &self.schema)?;
            let fitting = Fitting::new(topic, self.rows(at), &self.schema, &self.rejections);
            let Some(inference) = fitting.fit(&self.last[at])? else { continue };
            let is_relabelled =
                inference.label_changes.iter().any(|(.., change)| *change == LabelChange::Added);
            if !self.is_replay && (is_relabelled || !inference.widened_columns.is_empty()) {
                return Err(CopyAgain(format!("a field of {} gets another type", topic.type_name)).into());
            }
            if !self.is_replay
                && !self.evolution.declares(&topic.type_name)
                && adds_container(&inference, &topic.type_name)
            {
                let reason = format!(
                    "{} gets a list or struct, which may be empty in earlier messages",
                    topic.type_name
                );
                return Err(CopyAgain(reason).into());
            }
            self.evolution.accept(&topic.type_name, &inference.schema, &inference.new_columns);
            for column in &inference.new_columns {
                tracing::info!("new member {column:?} of {} becomes a field", topic.type_name);
            }
            // Without a schema, only all messages together show that a column is gone.
            if self.is_replay {
                absent[at] = inference.missing_columns;
            }
            self.schema = inference.schema;
        }
        let mut types = setup.topics.iter().zip(absent);
        types.try_for_each(|(topic, absent)| self.find_lacking(&topic.type_name, absent, unfilled))
    }

    /// Lists the fields that the newest schemas of a type lack, or else those of the `absent` columns.
    ///
    /// Asks for a replay if an `unfilled` field has a column again, because changes take no field off that list.
    fn find_lacking(&mut self, type_name: &str, absent: Vec<String>, unfilled: &FieldsByType) -> Result<()> {
        let Some(index) = self.schema.find_type(type_name) else { return Ok(()) };
        let (key, fields) = (self.schema.key_names(index), columns::field_names(&self.schema, type_name));
        let columns = self.evolution.lacking_columns(type_name).unwrap_or(absent);
        let lacking = columns.iter().filter(|column| !key.contains(column)).filter_map(|it| fields.get(it));
        let lacking: BTreeSet<_> = lacking.cloned().collect();
        if !self.is_replay
            && self.evolution.declares(type_name)
            && let Some(field) = unfilled.get(type_name).and_then(|listed| listed.difference(&lacking).next())
        {
            return Err(CopyAgain(format!("the field {field} has a column again")).into());
        }
        self.lacking.0.insert(type_name.to_owned(), lacking);
        Ok(())
    }

    /// Leaves out the keys whose tombstones are gone, although an older message is still there.
    fn drop_outdated(&mut self, at: usize) -> Result<()> {
        if self.seen[at].offsets.is_empty() {
            return Ok(());
        }
        let outdated = self.last[at].par_chunks(KEYS_PER_PAGE).map(|spans| {
            let (mut rows, mut outdated) = (self.rows(at), Vec::new());
            for span in spans {
                let message = rows.entry(*span)?.message;
                outdated.extend(rows.is_outdated(&message).then_some(*span));
            }
            Ok(outdated)
        });
        let outdated = outdated.collect::<Result<Vec<_>>>()?.concat();
        let Some(first) = outdated.first() else { return Ok(()) };
        tracing::warn!(
            "{}: this key stays deleted ({} in all), but a new dataset would have it: write a tombstone with the same bytes to that partition",
            self.rows(at).entry(*first)?.message.place(&self.setup),
            outdated.len()
        );
        self.last[at].retain(|span| outdated.binary_search(span).is_err());
        Ok(())
    }

    /// Returns the key from the settings, or else from the dataset, or else from the messages.
    fn key_columns(&self, at: usize) -> Result<Vec<String>> {
        let topic = &self.setup.topics[at];
        if !topic.key.is_empty() {
            return Ok(topic.key.clone());
        }
        if let Some(index) = self.schema.find_type(&topic.type_name) {
            return Ok(self.schema.key_names(index));
        }
        let (mut has_records, mut window) = (false, Window::default());
        for span in &self.last[at] {
            let message = self.backlog.read(*span, &mut window)?.message;
            if matches!(message.body, Body::Record { .. }) {
                if message.key.iter().all(|part| !part.name.is_empty()) {
                    return Ok(message.key.into_iter().map(|part| part.name).collect());
                }
                has_records = true;
            }
        }
        if has_records {
            let (name, type_name) = (&topic.name, &topic.type_name);
            return Err(refusal(format!(
                "the keys of the topic {name} are single values: name their field, as in source.key = [\"{type_name}=id\"]"
            )));
        }
        Ok(Vec::new())
    }

    fn rows(&self, at: usize) -> Rows<'_> {
        Rows {
            backlog: &self.backlog,
            key: &self.keys[at],
            stored: self
                .parent
                .as_ref()
                .and_then(|parent| Stored::of(parent, &self.setup.topics[at].type_name)),
            resolver: self.evolution.resolver(&self.setup.topics[at].type_name, &self.keys[at]),
            seen: &self.seen[at],
            skips: self.setup.skips,
            parser: JsonParser::default(),
            window: Window::default(),
        }
    }

    /// Writes the last valid change of each key in a page.
    pub(super) fn write(&self, Page { topic, keys }: &Page, sink: Sink<'_>) -> Result<()> {
        let type_name = &self.setup.topics[*topic].type_name;
        let Some(own) = self.schema.find_type(type_name) else { return Ok(()) };
        // Inference has refused the values that a text field is not meant to take.
        let options = EncodeOptions { converts_to_text: true, ..EncodeOptions::default() };
        let (mut encoder, parser) =
            (ObjectEncoder::new(&self.schema, own, options), KeyParser::new(&self.schema, own)?);
        let mut rows = self.rows(*topic);
        let index = match sink {
            Sink::All(writer) => writer.type_index(type_name)?,
            Sink::Changes(writer) => writer.type_index(type_name)?,
        };
        // The pages of a replay are cut before its outdated keys are dropped.
        for last in self.last[*topic].iter().take(keys.end).skip(keys.start) {
            let (message, change) = self.encode(*last, &mut rows, &mut encoder)?;
            let written = match (change, sink) {
                (Change::Record, Sink::All(writer)) => writer.add_words(index, encoder.words()),
                (Change::Record, Sink::Changes(writer)) => writer.upsert_words(index, encoder.words()),
                (Change::Deletion, Sink::Changes(writer)) => rows
                    .key_bytes(&parser, &message.key)
                    .map_or(Ok(()), |key| writer.delete_bytes(index, &key)),
                (Change::Deletion, Sink::All(_)) | (Change::Nothing, _) => Ok(()),
            };
            written.map_err(|error| match error.kind() {
                ErrorKind::Invalid => {
                    let report = format!("{}: {error}", message.place(&self.setup));
                    refusal(self.setup.omitted.storable(report, &message, &self.setup))
                }
                _ => error.into(),
            })?;
        }
        Ok(())
    }

    /// Encodes the last valid message of a key. If all are skipped, the key keeps its stored record.
    fn encode(
        &self,
        mut span: Span,
        rows: &mut Rows<'_>,
        encoder: &mut ObjectEncoder<'_>,
    ) -> Result<(Message, Change)> {
        let message = loop {
            let entry = rows.entry(span)?;
            if !self.rejections.contains(span) {
                match rows
                    .read(&entry, |document| encoder.encode(document).map_err(|fault| fault.to_string()))
                {
                    Ok(true) => return Ok((entry.message, Change::Record)),
                    Ok(false) => return Ok((entry.message, Change::Deletion)),
                    Err(Failure::Invalid(reason)) => self.rejections.reject(span, &entry.message, &reason)?,
                    Err(Failure::Stop(error)) => return Err(error),
                }
            }
            let Some(earlier) = entry.earlier else { break entry.message };
            span = earlier;
            let before = rows.entry(span)?.message;
            if rows.is_outdated(&before) {
                return Ok((before, Change::Deletion));
            }
        };
        let Some(json) = rows.stored_json(&message.key)?.filter(|_| self.is_replay) else {
            return Ok((message, Change::Nothing));
        };
        let kept = parse(&mut rows.parser, &json)
            .and_then(|stored| encoder.encode(&stored).map_err(|fault| fault.to_string()));
        kept.map_err(|reason| {
            anyhow!("{}: the stored record cannot be kept: {reason}", message.place(&self.setup))
        })?;
        Ok((message, Change::Record))
    }
}

/// Returns whether a new column has lists or structs. Without a schema, `[]` and `{}` are dropped until their column has a field.
fn adds_container(Inference { schema, new_columns, .. }: &Inference, type_name: &str) -> bool {
    !new_columns.is_empty()
        && columns::all(schema, type_name).iter().any(|(column, value_type)| {
            new_columns.contains(column) && matches!(value_type, Some(Type::List(_) | Type::Struct(_)))
        })
}

enum Change {
    Record,
    Deletion,
    Nothing,
}
