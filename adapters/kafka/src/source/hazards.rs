//! Finds the signs that Debezium or Kafka Connect loses data, in a sample of the messages.
//!
//! It also passes on the warnings about unknown fields and other types of Protobuf, which the decoder finds.

use std::sync::Arc;

use hollowcast::advice::escaped;
use hollowcast::schema::Logical;
use hollowcast_records::ingest::json_lines::{JsonParser, Members, Value};

use super::configuration::Envelope;
use super::conversion::convert;
use super::formats::Payload;
use super::kind::Field;
use super::message::{Body, Message, member, parse};
use super::setup::Setup;

/// The sample of a topic has its first records, and some of each later reading.
const FIRST_RECORDS: usize = 1000;
const RECORDS_PER_READING: usize = 8;

pub(super) struct Hazards {
    setup: Arc<Setup>,
    topics: Vec<Signs>,
}

/// What the sample of a topic has shown.
#[derive(Clone, Default)]
struct Signs {
    /// The number of records that may still be examined.
    credit: usize,
    /// Whether a column with a default was null, which proves that the converter keeps nulls.
    keeps_nulls: bool,
    /// An optional column that had its default.
    defaulted: Option<String>,
    /// A decimal column whose scale only `source.columns` states.
    unscaled: Option<String>,
    marks_deletions: bool,
    /// For each kind of warning, whether it was given.
    warned: [bool; 3],
}

impl Hazards {
    pub(super) fn new(setup: &Arc<Setup>) -> Self {
        let topics = vec![Signs { credit: FIRST_RECORDS, ..Signs::default() }; setup.topics.len()];
        Self { setup: Arc::clone(setup), topics }
    }

    /// Returns the warnings to which these messages lead. Each is returned only once.
    pub(super) fn find(&mut self, messages: &[Message]) -> Vec<String> {
        let mut parser = JsonParser::default();
        for message in messages {
            let signs = &mut self.topics[message.topic];
            if let (1.., Body::Record { json, .. }) = (signs.credit, &message.body) {
                signs.credit -= 1;
                if let Ok(row) = parse(&mut parser, json) {
                    signs.examine(&self.setup, message, row.members());
                }
            }
        }
        let mut warnings = Vec::new();
        for (signs, topic) in self.topics.iter_mut().zip(&self.setup.topics) {
            signs.credit = signs.credit.max(RECORDS_PER_READING);
            for (warning, warned) in signs.warnings().into_iter().zip(&mut signs.warned) {
                if let Some(warning) = warning.filter(|_| !std::mem::replace(warned, true)) {
                    warnings.push(format!("topic {}: {}", topic.name, escaped(&warning)));
                }
            }
        }
        if let Some(protobuf) = &self.setup.protobuf {
            for (at, topic) in self.setup.topics.iter().enumerate() {
                let unknown = protobuf.take_warnings(at).into_iter();
                warnings
                    .extend(unknown.map(|warning| format!("topic {}: {}", topic.name, escaped(&warning))));
            }
        }
        warnings
    }
}

impl Signs {
    fn examine(&mut self, setup: &Setup, message: &Message, row: Members<'_>) {
        let has_envelope = setup.envelope == Envelope::Debezium;
        self.marks_deletions |= !has_envelope && member(row, "__deleted").is_some();
        let Some(kind) = &message.kinds[1] else {
            // Base64 has become a number by now. A decimal that was sent as text still is one.
            let unscaled = setup.topics[message.topic].labels.iter().find(|(column, label)| {
                matches!(label.logical(), Logical::Decimal { .. })
                    && matches!(member(row, column), Some(Value::Number(_)))
            });
            if let Some((column, _)) = unscaled.filter(|_| has_envelope) {
                self.unscaled = Some(column.clone());
            }
            return;
        };
        // Plain Avro does not come from a converter.
        if setup.registry.is_some() && !has_envelope {
            return;
        }
        for field in kind.members().iter().filter(|field| field.is_nullable && field.default.is_some()) {
            match member(row, &field.name) {
                Some(Value::Null) => self.keeps_nulls = true,
                Some(value) if self.defaulted.is_none() && default_of(field) == Some(value.json()) => {
                    self.defaulted = Some(field.name.clone());
                }
                _ => {}
            }
        }
    }

    fn warnings(&self) -> [Option<String>; 3] {
        let defaulted = self.defaulted.as_ref().filter(|_| !self.keeps_nulls).map(|column| {
            format!(
                "column {column} has its default, which Kafka Connect also writes in place of NULL: \
                 make sure that the connector has value.converter.replace.null.with.default=false"
            )
        });
        let unscaled = self.unscaled.as_ref().map(|column| {
            format!(
                "the decimals in column {column} arrive without their scale, so a change of it would falsify them: \
                 set value.converter.schemas.enable=true or decimal.handling.mode=string for the connector"
            )
        });
        let marked = self.marks_deletions.then(|| {
            "the rows have the field __deleted, but only a tombstone deletes a record: \
             set delete.tombstone.handling.mode=tombstone for ExtractNewRecordState"
                .to_owned()
        });
        [defaulted, unscaled, marked]
    }
}

/// Returns the JSON that the default of a field has in a converted row.
fn default_of(field: &Field) -> Option<String> {
    let (mut parser, mut converted) = (JsonParser::default(), Vec::new());
    let sent = Payload::new(field.default.as_ref()?, None).json;
    convert(&field.kind, member(parse(&mut parser, &sent).ok()?.members(), "")?, &mut converted).ok()?;
    let converted = Payload::new(&converted, None).json;
    Some(member(parse(&mut parser, &converted).ok()?.members(), "")?.json())
}
