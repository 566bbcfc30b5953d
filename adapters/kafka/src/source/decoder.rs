//! Turns what Kafka delivers into a [`Message`].

use std::sync::Arc;

use anyhow::Result;
use hollowcast::schema::Logical;
use hollowcast::schema::infer::ColumnLabel;
use hollowcast_records::ingest::json_lines::{Document, JsonParser, Members, Value};
use rdkafka::Message as _;
use rdkafka::message::{BorrowedMessage, Headers};
use tokio::runtime::Handle;
use xxhash_rust::xxh3::xxh3_128;

use super::avro::AvroSchema;
use super::configuration::{Envelope, KeyFormat};
use super::conversion::{convert, convert_row, mentions_unavailable};
use super::debezium;
use super::formats::{Formats, Payload, Subject, after_prefix, integer, is_json};
use super::key::{self, KeyPart};
use super::kind::{Field, Kind};
use super::message::{Body, Failure, Message, member, parse, refusal};
use super::moves::other_key;
use super::protobuf::WriterCheck;
use super::registry::SchemaId;
use super::renaming::Renaming;
use super::resolution::Resolution;
use super::setup::{Setup, Topic};
use super::snapshots::Snapshots;

pub(super) struct Decoder<'s> {
    setup: &'s Setup,
    pub(super) formats: Formats<'s>,
    pub(super) snapshots: Snapshots,
    writers: WriterCheck<'s>,
    parser: JsonParser,
    /// For each topic, the kind that `source.columns` gives to Debezium's JSON without a schema.
    given: Vec<Kind>,
    /// The last schema of an envelope in each topic, and that of its rows.
    envelopes: Vec<Option<(Arc<Kind>, Arc<Kind>)>>,
    /// One for each topic.
    renamings: Vec<Renaming<'s>>,
}

impl<'s> Decoder<'s> {
    /// A decoder that `follows` a version does not see the earlier messages.
    pub(super) fn new(setup: &'s Setup, runtime: Handle, follows: bool) -> Self {
        let renaming = |type_name| {
            let renaming = setup.fill.renaming(type_name);
            if follows { renaming.after_unseen_messages() } else { renaming }
        };
        let given =
            |topic| if setup.envelope == Envelope::Debezium { given_kind(topic) } else { Kind::Unknown };
        Self {
            setup,
            formats: Formats::new(setup, runtime),
            snapshots: Snapshots::new(setup.topics.len()),
            writers: WriterCheck::new(setup),
            parser: JsonParser::default(),
            given: setup.topics.iter().map(given).collect(),
            renamings: setup.topics.iter().map(|topic| renaming(&topic.type_name)).collect(),
            envelopes: vec![None; setup.topics.len()],
        }
    }

    /// Fails only if the feed cannot go on. A wrong message gets the body [`Body::Invalid`].
    pub(super) fn decode(&mut self, topic: usize, received: &BorrowedMessage<'_>) -> Result<Message> {
        let mut message = Message {
            topic,
            partition: received.partition(),
            offset: received.offset(),
            timestamp_ms: received.timestamp().to_millis().unwrap_or(0),
            identity: 0,
            key: Vec::new(),
            other_key: Vec::new(),
            kinds: [None, None],
            body: Body::Deletion,
        };
        let has_framing = self.setup.registry.is_some() || self.setup.protobuf.is_some();
        let key_header = has_framing.then(|| last_header(received, "__key_schema_id")).flatten();
        let value_header = has_framing.then(|| last_header(received, "__value_schema_id")).flatten();
        let body = match received.payload() {
            Some(bytes) => {
                self.value(&mut message, value_header, bytes).and_then(|body| self.unmarked(&message, body))
            }
            None => Ok(Body::Deletion),
        };
        let key = match received.key() {
            Some(bytes) => self.key(&mut message, key_header, bytes),
            None => Err("there is none".into()),
        };
        // No record can have a key that cannot be read, unless the registry has lost its schema.
        let has_schema = || {
            self.setup.registry.is_some()
                && self.setup.key_format == KeyFormat::Auto
                && key_header.or(received.key()).and_then(SchemaId::split).is_some()
        };
        message.body = match (body, key) {
            (Err(Failure::Stop(error)), _) | (_, Err(Failure::Stop(error))) => return Err(error),
            (Ok(Body::Deletion), Err(_)) if !has_schema() => Body::Deletion,
            (_, Err(Failure::Invalid(reason))) => Body::Invalid(format!("the key cannot be read: {reason}")),
            (Err(Failure::Invalid(reason)), Ok(())) => Body::Invalid(reason),
            (Ok(body), Ok(())) => body,
        };
        if self.setup.envelope == Envelope::Debezium && matches!(message.body, Body::Deletion) {
            self.snapshots.note(&message, None);
        }
        let kind = message.kinds[0].as_deref().unwrap_or(&self.given[topic]);
        message.other_key = other_key(received, &message.body, kind, &mut self.parser).unwrap_or_default();
        self.renamings[topic].apply(&mut message, &mut self.parser);
        message.identity = match received.key() {
            _ if !message.key.is_empty() => key::identity(&message.key),
            Some(bytes) => !xxh3_128(bytes),
            None => !xxh3_128(message.place(self.setup).as_bytes()),
        };
        Ok(message)
    }

    /// Turns a row that is marked as deleted into a deletion, and stops at an envelope that nobody has asked for.
    fn unmarked(&mut self, message: &Message, body: Body) -> Result<Body, Failure> {
        let (Body::Record { json, .. }, Envelope::None) = (&body, self.setup.envelope) else {
            return Ok(body);
        };
        // Invalid JSON is reported when its record is read.
        let json = str::from_utf8(json).unwrap_or_default();
        if self.setup.refuses_envelopes && debezium::is_envelope(json, &mut self.parser) {
            return Err(Failure::Stop(refusal(format!(
                "{}: the message looks like Debezium's envelope: to publish its row, set kafka.envelope = \"debezium\"; \
                 to publish the whole event, set kafka.envelope = \"none\"",
                message.place(self.setup)
            ))));
        }
        Ok(if debezium::is_deleted(json, &mut self.parser) { Body::Deletion } else { body })
    }

    /// Returns a key as JSON, or `None` for one that can only be plain text.
    fn key_payload(
        &mut self,
        message: &Message,
        header: Option<&[u8]>,
        bytes: &[u8],
    ) -> Result<Option<Payload>, Failure> {
        let topic = message.topic;
        if let Some(protobuf) = &self.setup.protobuf
            && let Some(payload) = protobuf.key(topic, bytes)?
        {
            self.writers.check(&mut self.formats, (message, true), header, bytes)?;
            return Ok(Some(payload));
        }
        if let Some(payload) = integer(self.setup.key_format, bytes)? {
            return Ok(Some(payload));
        }
        if let Some(payload) = self.formats.registered(Subject { topic, is_key: true }, header, bytes)? {
            return Ok(Some(payload));
        }
        if let Some(json) = after_prefix(bytes).filter(|json| is_json(json)) {
            return Ok(Some(Payload::new(json, None)));
        }
        let is_plain = || (bytes.starts_with(b"{") || bytes.starts_with(b"\"")) && is_json(bytes);
        Ok(self.formats.connect(bytes)?.or_else(|| is_plain().then(|| Payload::new(bytes, None))))
    }

    /// Reads a key in the format of the values, as an integer, or as plain JSON or text.
    fn key(&mut self, message: &mut Message, header: Option<&[u8]>, bytes: &[u8]) -> Result<(), Failure> {
        let Some(Payload { json, kind }) = self.key_payload(message, header, bytes)? else {
            message.key = vec![KeyPart::new("", Value::Text(self.plain_key(bytes)?))?];
            return Ok(());
        };
        let (document, mut converted) = (parse(&mut self.parser, &json)?, Vec::new());
        let (value, kind) = branch(only(&document), kind);
        let declared = kind.as_deref().unwrap_or(&self.given[message.topic]);
        convert(declared, value, &mut converted).map_err(|fault| fault.to_string())?;
        let converted = Payload::new(&converted, None).json;
        message.key = match only(&parse(&mut self.parser, &converted)?) {
            Value::Object(members) => KeyPart::all_of(members)?,
            value => vec![KeyPart::new("", value)?],
        };
        message.kinds[0] = kind;
        Ok(())
    }

    /// Reads a key that is plain text. A Protobuf key is often valid UTF-8, but its tags and lengths are control
    /// characters.
    fn plain_key<'b>(&self, bytes: &'b [u8]) -> Result<&'b str, &'static str> {
        let text = str::from_utf8(bytes).ok();
        if self.setup.protobuf.is_some() {
            return text.filter(|text| !text.contains(|letter: char| letter.is_ascii_control())).ok_or(
                "it is binary, not text or JSON: for a Protobuf message, set kafka.key_messages; for an integer, set kafka.key_format",
            );
        }
        text.filter(|text| !text.contains('\0'))
            .ok_or("it is binary, not text or JSON: for an integer, set kafka.key_format")
    }

    fn value(&mut self, message: &mut Message, header: Option<&[u8]>, bytes: &[u8]) -> Result<Body, Failure> {
        if let Some(protobuf) = &self.setup.protobuf {
            let (json, kind) = protobuf.value(message.topic, bytes)?;
            self.writers.check(&mut self.formats, (message, false), header, bytes)?;
            message.kinds[1] = Some(kind);
            return Ok(Body::Record { json, unavailable: Vec::new() });
        }
        let prefixed = after_prefix(bytes).filter(|rest| rest.trim_ascii_start().starts_with(b"{"));
        let bytes = prefixed.filter(|_| self.setup.registry.is_none()).unwrap_or(bytes);
        let payload = match (&self.setup.registry, bytes.trim_ascii_start().first()) {
            (_, None) if header.is_none() => {
                return Err("the value is empty, but only a null value deletes".into());
            }
            (Some(_), _) => {
                let subject = Subject { topic: message.topic, is_key: false };
                Some(
                    self.formats
                        .registered(subject, header, bytes)?
                        .ok_or("the value has no id of a schema")?,
                )
            }
            (None, Some(b'{')) => self.formats.connect(bytes)?,
            (None, Some(0)) => {
                return Err("the value is no JSON, and may be Avro or Protobuf: check kafka.format".into());
            }
            (None, _) => return Err("the value is no JSON object".into()),
        };
        let Payload { json, kind } = match (payload, self.setup.envelope) {
            (Some(payload), _) => payload,
            // Debezium can send its rows without an envelope.
            (None, Envelope::None) if !mentions_unavailable(bytes) => {
                return Ok(Body::Record { json: bytes.to_vec(), unavailable: Vec::new() });
            }
            (None, _) => Payload::new(bytes, None),
        };
        let document = parse(&mut self.parser, &json)?;
        let (value, kind) = branch(only(&document), kind);
        let mut row = match value {
            Value::Object(members) => members,
            Value::Null => return Ok(Body::Deletion),
            other => return Err(format!("expected a record, found {}", other.describe()).into()),
        };
        message.kinds[1] = kind;
        if self.setup.envelope == Envelope::Debezium {
            let Some(after) = row_after(row, || message.place(self.setup))? else {
                return Ok(Body::Deletion);
            };
            self.snapshots.note(message, Some(row));
            row = after;
            let known = &mut self.envelopes[message.topic];
            message.kinds[1] = message.kinds[1].take().map(|envelope| kind_after(envelope, known));
            if message.kinds[1].is_none() {
                refuse_unclear(&self.setup.topics[message.topic], row)?;
            }
        }
        let (json, unavailable) =
            convert_row(message.kinds[1].as_deref().unwrap_or(&self.given[message.topic]), row)?;
        Ok(Body::Record { json, unavailable })
    }
}

/// Decodes a value by the last of `schemas`, for the fuzz target. Returns its JSON before and after the conversion.
///
/// # Panics
/// The defaults, aliases or unions of the schema change a value that was written with it.
pub fn decode_avro(schemas: &[String], bytes: &[u8]) -> Result<(Vec<u8>, Result<Vec<u8>, String>), String> {
    let (schema, mut json) = (AvroSchema::parse(schemas, None)?, Vec::new());
    schema.decode(bytes, &schema.kind, &mut json)?;
    let converted = parse(&mut JsonParser::default(), &Payload::new(&json, None).json).and_then(|document| {
        let mut converted = Vec::new();
        convert(&schema.kind, only(&document), &mut converted).map_err(|fault| fault.to_string())?;
        let mut parser = JsonParser::default();
        if let (Kind::Struct(_), Ok(row)) = (&*schema.kind, parse(&mut parser, &converted)) {
            let resolved = Resolution::of(&schema.kind, &[]).apply(&schema.kind, row.members())?;
            assert!(
                resolved == Value::Object(row.members()).json().as_bytes(),
                "a schema keeps its own values"
            );
        }
        Ok(converted)
    });
    Ok((json, converted))
}

fn last_header<'m>(received: &'m BorrowedMessage<'_>, name: &str) -> Option<&'m [u8]> {
    received.headers()?.iter().filter(|header| header.key == name).last()?.value
}

/// Returns the value in the JSON of a [`Payload`].
fn only<'j>(document: &'j Document<'_>) -> Value<'j> {
    member(document.members(), "").unwrap_or(Value::Null)
}

/// Unwraps a whole key or value that is a union. It is a key or a row like any other, so its branch has no name.
fn branch(value: Value<'_>, kind: Option<Arc<Kind>>) -> (Value<'_>, Option<Arc<Kind>>) {
    if let Some(Kind::Union(union)) = kind.as_deref()
        && let Some((at, value)) = union.split(value)
    {
        return (value, Some(Arc::clone(&union.branches[at].kind)));
    }
    (value, kind)
}

/// Returns the row after one of Debezium's changes, or `None` if that has deleted it.
fn row_after(envelope: Members<'_>, place: impl Fn() -> String) -> Result<Option<Members<'_>>, Failure> {
    match (member(envelope, "op"), member(envelope, "after")) {
        (Some(Value::Text("c" | "u" | "r")), Some(Value::Object(after))) => Ok(Some(after)),
        (Some(Value::Text("d")), _) => Ok(None),
        (Some(Value::Text("t")), _) => Err(Failure::Stop(refusal(format!(
            "{}: the table was truncated, but the topic keeps its rows: create the topic anew, and let Debezium take a snapshot",
            place()
        )))),
        _ => Err("expected Debezium's envelope, with `op` and a row in `after`: check kafka.envelope".into()),
    }
}

/// Returns the kind of the rows in an envelope.
fn kind_after(envelope: Arc<Kind>, known: &mut Option<(Arc<Kind>, Arc<Kind>)>) -> Arc<Kind> {
    known.take_if(|(known, _)| !Arc::ptr_eq(known, &envelope));
    let row = || Arc::new(envelope.member(1, "after").cloned().unwrap_or(Kind::Unknown));
    Arc::clone(&known.get_or_insert_with(|| (Arc::clone(&envelope), row())).1)
}

fn given_kind(topic: &Topic) -> Kind {
    let kinds = topic.labels_of_columns.iter().map(|(column, label)| match label.logical().clone() {
        label @ Logical::Decimal { scale, .. } => {
            Field::new(column, Kind::Decimal { label, scale: Some(scale.into()) })
        }
        label @ Logical::AnyDecimal => Field::new(column, Kind::Decimal { label, scale: None }),
        label => Field::new(column, Kind::Labelled(label)),
    });
    Kind::of_fields(kinds.collect())
}

/// Refuses a row without a schema whose values `source.columns` does not explain.
fn refuse_unclear(topic: &Topic, row: Members<'_>) -> Result<(), String> {
    const SCHEMAS: &str = "set schemas.enable=true for Debezium's converters";
    if topic.options.columns.is_empty() {
        return Err(format!(
            "without a schema, decimals look like text and times like numbers: {SCHEMAS}, or name their types in source.columns"
        ));
    }
    for (column, label) in &topic.labels_of_columns {
        match (label.logical(), member(row, column)) {
            (_, Some(Value::Number(_))) if *label != ColumnLabel::from(label.logical().clone()) => {
                return Err(format!(
                    "field {column}: the unit of the number is unknown: state it in source.columns, as in timestamp(us)"
                ));
            }
            (Logical::Decimal { scale: 0, .. }, Some(Value::Text(text)))
                if text.len() % 4 == 0 && text.bytes().all(|byte| byte.is_ascii_digit()) =>
            {
                return Err(format!("field {column}: {text:?} may be digits or Base64: {SCHEMAS}"));
            }
            _ => {}
        }
    }
    Ok(())
}
