//! Finds the signs that Debezium or Kafka Connect loses data, in the messages that `--check` reads.
//!
//! A correct connector can show the same signs, and the messages are published as they are. So only `--check` names
//! them.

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

pub(super) struct Hazards {
    setup: Arc<Setup>,
    topics: Vec<Signs>,
}

/// What the sample of a topic has shown.
#[derive(Clone, Default)]
struct Signs {
    /// Whether a column with a default was null, which proves that the converter keeps nulls.
    keeps_nulls: bool,
    /// An optional column that had its default.
    defaulted: Option<String>,
    /// A decimal column whose scale only `source.columns` states.
    unscaled: Option<String>,
}

impl Hazards {
    pub(super) fn new(setup: &Arc<Setup>) -> Self {
        let topics = vec![Signs::default(); setup.topics.len()];
        Self { setup: Arc::clone(setup), topics }
    }

    pub(super) fn examine(&mut self, messages: &[Message]) {
        let mut parser = JsonParser::default();
        for message in messages {
            if let Body::Record { json, .. } = &message.body
                && let Ok(row) = parse(&mut parser, json)
            {
                self.topics[message.topic].examine(&self.setup, message, row.members());
            }
        }
    }

    pub(super) fn warnings(&self) -> impl Iterator<Item = String> {
        self.topics.iter().zip(&self.setup.topics).flat_map(|(signs, topic)| {
            let warnings = signs.warnings().into_iter().flatten();
            warnings.map(|warning| format!("topic {}: {}", topic.name, escaped(&warning)))
        })
    }
}

impl Signs {
    fn examine(&mut self, setup: &Setup, message: &Message, row: Members<'_>) {
        let has_envelope = setup.envelope == Envelope::Debezium;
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

    fn warnings(&self) -> [Option<String>; 2] {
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
        [defaulted, unscaled]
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
