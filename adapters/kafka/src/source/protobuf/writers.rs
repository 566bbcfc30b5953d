//! Checks that a message with Confluent's framing was written with a schema that the descriptor set can decode.
//!
//! The decoder cannot tell, because a message has only numbers and bits. With a registry, each schema is compared with
//! the descriptor set. Without one, the first schema of a topic is trusted, and the tags remember it.

use std::collections::{BTreeMap, HashSet};
use std::sync::{Mutex, MutexGuard, PoisonError};

use hollowcast::internal::format::Tags;
use prost_reflect::MessageDescriptor;

use super::super::formats::{Formats, Subject};
use super::super::long_tag;
use super::super::message::{Failure, Message, refusal};
use super::super::registry::Encoding;
use super::super::setup::Setup;
use super::framing::Framing;

/// Followed by a number. The values of these tags are the parts of one JSON text.
const FRAMINGS_TAG: &str = "kafka.framings.";
const MAX_CACHED_PREFIXES: usize = 1024;

/// For each subject, such as `products-value`, its schema ids with their message indexes. The first id is trusted.
type BySubject = BTreeMap<String, Vec<(String, Vec<u64>)>>;

/// The framings that the topics have had. Only a source without a registry needs them.
#[derive(Default)]
pub(in super::super) struct Framings(Mutex<BySubject>);

/// Checks the messages of one reader.
pub(in super::super) struct WriterCheck<'s> {
    setup: &'s Setup,
    /// For each topic, the prefixes that have passed for its values, and for its keys.
    passed: Vec<[HashSet<Vec<u8>>; 2]>,
}

impl Framings {
    /// Takes the tags of the version that is continued, if any.
    pub(in super::super) fn continue_from(&self, tags: Option<&Tags>) {
        let stored = tags.and_then(|tags| serde_json::from_str(&long_tag::read(tags, FRAMINGS_TAG)).ok());
        *self.subjects() = stored.unwrap_or_default();
    }

    pub(in super::super) fn state(&self, tags: &mut Tags) {
        let subjects = self.subjects();
        if !subjects.is_empty() {
            let json = serde_json::to_string(&*subjects).expect("all keys are texts");
            tags.extend(long_tag::parts(FRAMINGS_TAG, &json));
        }
    }

    /// Fails with the reason and the ways on if a subject gets a second schema, or a second type of one schema.
    fn admit(&self, subject: String, framing: &Framing<'_>, is_listed: bool) -> Result<(), String> {
        let (id, indexes, mut subjects) = (framing.id.to_string(), framing.indexes(), self.subjects());
        let known = subjects.entry(subject).or_default();
        if let Some((first, _)) = known.first().filter(|(first, _)| *first != id && !is_listed) {
            return Err(format!(
                "has the schema id {id}, but earlier messages have {first}, so its fields may mean something else: \
                 set kafka.registry to have each schema checked, or add \"{id}\" to kafka.accept_schemas if \
                 kafka.descriptor_set fits that schema too"
            ));
        }
        match known.iter().find(|(known, _)| *known == id) {
            Some((_, earlier)) if *earlier != indexes => {
                return Err(format!(
                    "has the message indexes {indexes:?} in schema {id}, but earlier messages have {earlier:?}, so the \
                     topic has two message types, which kafka.accept_schemas cannot tell apart: set kafka.registry, so \
                     that messages of the other type count as invalid"
                ));
            }
            Some(_) => {}
            None => known.push((id, indexes)),
        }
        Ok(())
    }

    fn subjects(&self) -> MutexGuard<'_, BySubject> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<'s> WriterCheck<'s> {
    pub(in super::super) fn new(setup: &'s Setup) -> Self {
        Self { setup, passed: vec![Default::default(); setup.topics.len()] }
    }

    /// Checks the key or the value of a message, which is Protobuf. `header` has the framing if `bytes` have no prefix.
    pub(in super::super) fn check(
        &mut self,
        formats: &mut Formats<'_>,
        (message, is_key): (&Message, bool),
        header: Option<&[u8]>,
        bytes: &[u8],
    ) -> Result<(), Failure> {
        let Some(protobuf) = &self.setup.protobuf else { return Ok(()) };
        let framing = match Framing::split(bytes)?.0 {
            None => Framing::split(header.unwrap_or_default())?.0,
            prefix => prefix,
        };
        let passed = &mut self.passed[message.topic][usize::from(is_key)];
        let Some(framing) = framing.filter(|framing| !passed.contains(framing.bytes)) else { return Ok(()) };
        let (subject, types) = (Subject { topic: message.topic, is_key }, &protobuf.topics[message.topic]);
        let is_listed = protobuf.accepted.contains(&framing.id.to_string());
        if self.setup.registry.is_some() {
            let ours = types.key.as_ref().filter(|_| is_key).unwrap_or(&types.value);
            compare(formats.encoding(subject, framing.id), &framing, &ours.message, is_listed)?;
        } else if let Err(reason) = protobuf.framings.admit(subject.name(self.setup), &framing, is_listed) {
            let (place, part) = (message.place(self.setup), if is_key { "key" } else { "value" });
            return Err(Failure::Stop(refusal(format!("{place}: the {part} {reason}"))));
        }
        if passed.len() < MAX_CACHED_PREFIXES {
            passed.insert(framing.bytes.to_vec());
        }
        Ok(())
    }
}

/// Compares the registry's answer for a framing with our message type.
fn compare(
    answer: Result<&Encoding, Failure>,
    framing: &Framing<'_>,
    ours: &MessageDescriptor,
    is_listed: bool,
) -> Result<(), Failure> {
    let id = framing.id;
    match answer {
        Ok(Encoding::Protobuf(schema)) => schema
            .compare(&framing.indexes(), ours, is_listed)
            .map_err(|misfit| format!("schema {id} does not fit kafka.descriptor_set: {misfit}").into()),
        Ok(_) => Err(format!("schema {id} is not for Protobuf").into()),
        // The user vouches for a schema that the registry has lost, or that we cannot read.
        Err(Failure::Invalid(_)) if is_listed => Ok(()),
        Err(failure) => Err(failure),
    }
}
