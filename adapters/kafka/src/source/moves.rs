//! Rows whose primary key has changed. Debezium sends a deletion and a new record, and names the other key in a header of each.

use std::collections::HashSet;

use hollowcast_records::ingest::json_lines::{JsonParser, Value};
use rdkafka::Message as _;
use rdkafka::message::{BorrowedMessage, Headers};

use super::conversion::convert;
use super::formats::Payload;
use super::key::{self, KeyPart};
use super::kind::Kind;
use super::message::{Body, Message, member, parse};

/// Returns the new key of a deleted row, or the old key of a new one. Headers are JSON, also beside Avro; `kind` is that of the message's key.
pub(super) fn other_key(
    received: &BorrowedMessage<'_>,
    body: &Body,
    kind: &Kind,
    parser: &mut JsonParser,
) -> Option<Vec<KeyPart>> {
    let name = if matches!(body, Body::Deletion) { "__debezium.newkey" } else { "__debezium.oldkey" };
    let header = received.headers()?.iter().find(|header| header.key == name)?.value?;
    let (document, mut converted) = (parse(parser, header).ok()?, Vec::new());
    let payload = member(document.members(), "schema").and(member(document.members(), "payload"));
    convert(kind, payload.unwrap_or(Value::Object(document.members())), &mut converted).ok()?;
    let converted = Payload::new(&converted, None).json;
    match member(parse(parser, &converted).ok()?.members(), "")? {
        Value::Object(members) => KeyPart::all_of(members).ok(),
        _ => None,
    }
}

/// The changes of keys of which only one message has arrived.
#[derive(Default)]
pub(super) struct Halves {
    /// The topic, the old key and the new key.
    departures: HashSet<(usize, u128, u128)>,
    arrivals: HashSet<(usize, u128, u128)>,
}

impl Halves {
    pub(super) fn note(&mut self, message: &Message) {
        if message.other_key.is_empty() {
            return;
        }
        let (own, other) = (message.identity, key::identity(&message.other_key));
        match message.body {
            Body::Deletion => self.departures.insert((message.topic, own, other)),
            _ => self.arrivals.insert((message.topic, other, own)),
        };
    }

    /// Tells whether a version without further messages would lose a row that lives on under another key.
    pub(super) fn lacks_arrival(&self) -> bool {
        !self.departures.is_subset(&self.arrivals)
    }
}
