//! Follows the newest schema of each topic: it resolves older messages, and may not lose columns of the dataset.
//!
//! Compaction can remove all messages of the newest schema, so the tags of a version keep what is needed of it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use anyhow::Result;
use hollowcast::internal::format::Tags;
use hollowcast::internal::prelude::*;
use hollowcast::internal::unfilled::{FieldsByType, Loss, NextVersion, refused_losses};
use hollowcast::{Error, ErrorKind, Schema, State};
use hollowcast_records::ingest::json_lines::JsonParser;
use hollowcast_runtime::feed::{CopyAgain, fill_advice};
use serde::{Deserialize, Serialize};

use super::backlog::Backlog;
use super::columns;
use super::configuration::Envelope;
use super::journal::{Span, Window};
use super::kind::Kind;
use super::long_tag;
use super::message::{Body, Message, parse};
use super::resolution::Resolution;
use super::setup::Setup;

/// Followed by a number. The values of these tags are the parts of one JSON text.
pub(super) const SCHEMAS_TAG: &str = "kafka.schemas.";

/// The newest schemas, by record type.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Evolution(BTreeMap<String, Vec<Newest>>);

/// The newest version of a schema. A topic has several schemas if its Avro records have different names.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Newest {
    /// The name and the aliases of the record; none for a row of Kafka Connect or Debezium.
    names: Vec<String>,
    stamp: Stamp,
    resolution: Resolution,
    /// The columns of the dataset that it lacks, and may lack.
    missing: BTreeSet<String>,
    /// Only if a message of the next version has it.
    #[serde(skip)]
    kind: Option<Arc<Kind>>,
}

/// Orders the schemas of messages.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
struct Stamp {
    id: Option<u32>,
    partition: i32,
    offset: i64,
    timestamp_ms: i64,
}

impl Stamp {
    /// Applications with old and new schemas write side by side, so their ids count. Kafka Connect writes each change after the one before.
    fn follows(&self, other: &Self) -> bool {
        match self.id.zip(other.id) {
            Some((own, other)) => own >= other,
            None => {
                self.timestamp_ms > other.timestamp_ms
                    || self.partition == other.partition && self.offset >= other.offset
            }
        }
    }
}

/// The messages of a topic for the next version.
pub(super) struct Arrivals<'d> {
    pub(super) setup: &'d Setup,
    pub(super) topic: usize,
    pub(super) key: &'d [String],
    pub(super) backlog: &'d Backlog,
    pub(super) last: &'d [Span],
    pub(super) is_replay: bool,
    /// For each partition, the first offset that the dataset has not seen; empty if that is unknown.
    pub(super) published: &'d [i64],
    /// The newest version, unless it is replaced.
    pub(super) parent: Option<&'d State>,
    /// The fields that it does not fill.
    pub(super) unfilled: &'d FieldsByType,
}

impl Evolution {
    /// Reads the tags of a version. A stored version may have none.
    pub(super) fn of(tags: &Tags) -> Self {
        serde_json::from_str(&long_tag::read(tags, SCHEMAS_TAG)).unwrap_or_default()
    }

    /// Returns the tags for a version with this schema.
    pub(super) fn tags(&self, schema: &Schema) -> Tags {
        let kept = self.0.iter().filter(|(name, all)| !all.is_empty() && schema.find_type(name).is_some());
        let kept: BTreeMap<_, _> = kept.collect();
        let json = serde_json::to_string(&kept).expect("all keys are texts");
        long_tag::parts(SCHEMAS_TAG, if kept.is_empty() { "" } else { &json })
    }

    /// Finds the newest schemas of a topic. Refuses one that loses a column of `stored`, and asks for a replay if stored records change.
    pub(super) fn advance(&mut self, arrivals: &Arrivals<'_>, stored: &Schema) -> Result<()> {
        let Arrivals { setup, key, backlog, is_replay, .. } = *arrivals;
        let topic = &setup.topics[arrivals.topic];
        let (type_name, mut window) = (&topic.type_name, Window::default());
        let newest = self.0.entry(type_name.clone()).or_default();
        let known = newest.len();
        for span in arrivals.last.iter().take_while(|_| backlog.has_schemas()) {
            learn(newest, &backlog.read(*span, &mut window)?.message, setup);
        }
        for (at, newest) in newest.iter_mut().enumerate() {
            let Some(kind) = newest.kind.clone() else { continue };
            let mut lacking = columns::lacking(stored, type_name, &kind);
            lacking.retain(|it| !key.contains(&it.column));
            // Each schema of a topic has its own losses, because another one may still have the column.
            let mut accepted = newest.missing.clone();
            if at >= known && !lacking.is_empty() && setup.protobuf.is_none() {
                if !is_replay {
                    return Err(CopyAgain(format!("the earlier schemas of {type_name} are unknown")).into());
                }
                let before = arrivals.published_kind(&newest.names)?.unwrap_or_else(|| Arc::clone(&kind));
                accepted.extend(columns::lacking(stored, type_name, &before).into_iter().map(|it| it.column));
            }
            let dropped: Vec<_> =
                lacking.into_iter().filter(|it| !it.is_renamed).map(|it| it.column).collect();
            arrivals.refuse_losses(stored, &kind, &dropped, &accepted, newest.stamp)?;
            let resolution = Resolution::of(&kind, key);
            if resolution != newest.resolution && !is_replay && stored.find_type(type_name).is_some() {
                let reason =
                    format!("the newest schema of {type_name} has other defaults, aliases or unions");
                return Err(CopyAgain(reason).into());
            }
            newest.resolution = resolution;
        }
        Ok(())
    }

    /// Notes the columns that the newest schemas lack in the next version, which has `schema` and these `new` columns.
    pub(super) fn accept(&mut self, type_name: &str, schema: &Schema, new: &[String]) {
        for newest in self.0.get_mut(type_name).into_iter().flatten() {
            match &newest.kind {
                Some(kind) => {
                    let lacking = columns::lacking(schema, type_name, kind);
                    newest.missing = lacking.into_iter().map(|it| it.column).collect();
                }
                None => newest.missing.extend(new.iter().cloned()),
            }
        }
    }

    /// Returns the columns that all newest schemas of a type lack; `None` if its messages have no schema.
    pub(super) fn lacking_columns(&self, type_name: &str) -> Option<Vec<String>> {
        let all = self.0.get(type_name).filter(|all| !all.is_empty())?;
        let is_lacking = |column: &&String| {
            all.iter().all(|newest| newest.missing.iter().any(|outer| columns::is_within(column, outer)))
        };
        Some(all.iter().flat_map(|newest| &newest.missing).filter(is_lacking).cloned().collect())
    }

    /// Returns whether a message of the next version has the newest schema.
    pub(super) fn declares(&self, type_name: &str) -> bool {
        self.0.get(type_name).into_iter().flatten().any(|newest| newest.kind.is_some())
    }

    pub(super) fn resolver<'d>(&'d self, type_name: &str, key: &'d [String]) -> Resolver<'d> {
        Resolver { newest: self.0.get(type_name).map_or(&[][..], Vec::as_slice), key, known: Vec::new() }
    }
}

impl Arrivals<'_> {
    /// Refuses the schema `kind` at `stamp` if it has `dropped` columns whose loss was never accepted.
    fn refuse_losses(
        &self,
        stored: &Schema,
        kind: &Kind,
        dropped: &[String],
        accepted: &BTreeSet<String>,
        Stamp { partition, offset, .. }: Stamp,
    ) -> Result<()> {
        let Some(parent) = self.parent.filter(|_| !dropped.is_empty()) else { return Ok(()) };
        let (name, type_name) =
            (&self.setup.topics[self.topic].name, &self.setup.topics[self.topic].type_name);
        let fields = columns::field_names(stored, type_name);
        let field = |column: &String| fields.get(column).cloned();
        let lacking = FieldsByType::of_type(type_name, dropped.iter().filter_map(field));
        let mut unfilled = FieldsByType::of_type(type_name, accepted.iter().filter_map(field));
        unfilled.merge(self.unfilled.clone());
        let next = NextVersion { schema: stored, lacking: &lacking, is_complete: self.is_replay };
        let lost = Loss::fields(&refused_losses(parent, &unfilled, next, &self.setup.allow_missing));
        if !lost.has_fields() {
            return Ok(());
        }
        let is_lost =
            |column: &&String| fields.get(*column).is_some_and(|field| lost.contains(type_name, field));
        let gone: Vec<_> = dropped.iter().filter(is_lost).map(String::as_str).collect();
        let reason = if let Some(protobuf) = &self.setup.protobuf {
            format!("topic {name}: {}", protobuf.describe_loss(self.topic, type_name, &gone, parent.tags()))
        } else {
            // A new column of the row cannot fill a field within an object.
            let is_new =
                |column: &&str| !fields.contains_key(*column) && !gone.iter().any(|it| it.contains('.'));
            let new: Vec<_> =
                kind.members().iter().map(|column| column.name.as_str()).filter(is_new).collect();
            let (columns, advice) = (gone.join(", "), fill_advice(type_name, &gone, &new));
            format!(
                "topic {name}, partition {partition}, offset {offset}: the schema lacks the column {columns}, which {type_name} \
                 has: {advice}; otherwise restore it, or set source.allow_missing = {gone:?}"
            )
        };
        Err(Error::new(ErrorKind::Invalid, reason).losing(lost).into())
    }

    /// Returns the newest kind with one of these names among the messages that the dataset has seen.
    fn published_kind(&self, names: &[String]) -> Result<Option<Arc<Kind>>> {
        let (mut newest, mut window) = (Vec::new(), Window::default());
        for last in self.last {
            let mut next = Some(*last);
            while let Some(span) = next {
                let entry = self.backlog.read(span, &mut window)?;
                let Message { partition, offset, .. } = entry.message;
                if self.published.get(partition as usize).is_some_and(|end| offset < *end) {
                    learn(&mut newest, &entry.message, self.setup);
                }
                next = entry.earlier;
            }
        }
        Ok(newest.into_iter().find(|newest| newest.continues(names)).and_then(|newest| newest.kind))
    }
}

impl Newest {
    fn continues(&self, names: &[String]) -> bool {
        self.names.is_empty() || names.is_empty() || names.iter().any(|name| self.names.contains(name))
    }
}

/// Takes the schema of a message, if it is the newest so far.
fn learn(all: &mut Vec<Newest>, message: &Message, setup: &Setup) {
    let (Body::Record { .. }, Some(kind)) = (&message.body, &message.kinds[1]) else { return };
    let Kind::Struct(record) = &**kind else { return };
    let (names, id) =
        if setup.envelope == Envelope::None { (&record.names[..], record.id) } else { (&[][..], None) };
    let Message { partition, offset, timestamp_ms, .. } = *message;
    let stamp = Stamp { id, partition, offset, timestamp_ms };
    let at = all.iter().position(|newest| newest.continues(names)).unwrap_or_else(|| {
        all.push(Newest { stamp, ..Newest::default() });
        all.len() - 1
    });
    // The descriptor set decodes all messages, however old they are, so it is the only schema.
    let is_only = setup.protobuf.is_some();
    if is_only {
        all.truncate(1);
    }
    let newest = &mut all[at];
    if is_only || stamp.follows(&newest.stamp) {
        (newest.stamp, newest.kind) = (stamp, Some(Arc::clone(kind)));
        for name in names {
            if !newest.names.contains(name) {
                newest.names.push(name.clone());
            }
        }
    }
}

/// Resolves the messages of a topic by its newest schemas.
pub(super) struct Resolver<'d> {
    newest: &'d [Newest],
    key: &'d [String],
    /// The kinds so far, each with its resolution if it needs one.
    known: Vec<(Arc<Kind>, Option<&'d Resolution>)>,
}

impl<'d> Resolver<'d> {
    /// Returns the resolved row of a message, or `None` if it stays as it is.
    pub(super) fn row(
        &mut self,
        message: &Message,
        json: &[u8],
        parser: &mut JsonParser,
    ) -> Result<Option<Vec<u8>>, String> {
        let Some(written) = &message.kinds[1] else { return Ok(None) };
        let Some(resolution) = self.resolution(written) else { return Ok(None) };
        resolution.apply(written, parse(parser, json)?.members()).map(Some)
    }

    /// Returns the kind of the resolved rows.
    pub(super) fn kind(&mut self, written: &Arc<Kind>) -> Kind {
        self.resolution(written).map_or_else(|| Kind::clone(written), |resolution| resolution.kind(written))
    }

    fn resolution(&mut self, written: &Arc<Kind>) -> Option<&'d Resolution> {
        if let Some((_, resolution)) = self.known.iter().find(|(known, _)| Arc::ptr_eq(known, written)) {
            return *resolution;
        }
        let newest =
            written.record().and_then(|record| self.newest.iter().find(|it| it.continues(&record.names)));
        let resolution = newest.map(|newest| &newest.resolution);
        let resolution = resolution.filter(|it| !it.is_empty() && **it != Resolution::of(written, self.key));
        self.known.push((Arc::clone(written), resolution));
        resolution
    }
}
