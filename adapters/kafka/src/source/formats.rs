//! Brings the bytes of a key or a value into JSON, and finds their schema.

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::{Arc, LazyLock};
use std::time::{Duration, Instant};

use hollowcast_runtime::feed::CopyAgain;
use serde::Deserialize;
use serde_json::value::RawValue;
use tokio::runtime::Handle;

use super::configuration::KeyFormat;
use super::kind::Kind;
use super::message::Failure;
use super::registry::{Encoding, Registry, SchemaId, Wanted};
use super::setup::Setup;

const MAX_CACHED_SCHEMAS: usize = 1024;
/// The time for which a message waits for a replica of the registry to learn its schema.
const LEARNING: Duration = Duration::from_secs(5);
const LEARNING_PAUSE: Duration = Duration::from_millis(500);
/// The shortest time between two such waits, which many lost schemas would otherwise add up.
const WAIT_EVERY: Duration = Duration::from_secs(60);
/// The time after which the registry is asked again for a schema that it did not know.
const ASK_EVERY: Duration = Duration::from_secs(5);

/// A value with what its schema declares.
pub(super) struct Payload {
    /// An object whose only member is the value, because the parser takes nothing but objects.
    pub(super) json: Vec<u8>,
    pub(super) kind: Option<Arc<Kind>>,
}

impl Payload {
    pub(super) fn new(value: &[u8], kind: Option<Arc<Kind>>) -> Self {
        Self { json: [b"{\"\":", value, b"}"].concat(), kind }
    }
}

/// What the JSON converter of Kafka Connect writes with `schemas.enable`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct WithSchema<'j> {
    #[serde(borrow)]
    schema: &'j RawValue,
    #[serde(borrow)]
    payload: &'j RawValue,
}

/// The keys or the values of a topic.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Subject {
    pub(super) topic: usize,
    pub(super) is_key: bool,
}

impl Subject {
    /// Returns its name in a registry.
    pub(super) fn name(self, setup: &Setup) -> String {
        format!("{}-{}", setup.topics[self.topic].name, if self.is_key { "key" } else { "value" })
    }
}

/// The answer of the registry for an id.
enum Answer {
    Known(Encoding),
    Unusable(String),
    Unknown { asked_at: Instant },
}

/// Reads all formats, and keeps their schemas.
pub(super) struct Formats<'s> {
    setup: &'s Setup,
    runtime: Handle,
    registered: HashMap<(Subject, SchemaId), Answer>,
    connect: HashMap<String, Arc<Kind>>,
    waited_at: Option<Instant>,
    looked_back_at: Instant,
}

impl<'s> Formats<'s> {
    pub(super) fn new(setup: &'s Setup, runtime: Handle) -> Self {
        let (registered, connect) = (HashMap::new(), HashMap::new());
        Self { setup, runtime, registered, connect, waited_at: None, looked_back_at: Instant::now() }
    }

    /// Decodes a value by a schema of the registry, whose id is in `header`, or else before the value. Returns `None` without a registry or an id.
    pub(super) fn registered(
        &mut self,
        subject: Subject,
        header: Option<&[u8]>,
        bytes: &[u8],
    ) -> Result<Option<Payload>, Failure> {
        let setup = self.setup;
        if setup.registry.is_none() {
            return Ok(None);
        }
        let in_header = header.and_then(SchemaId::split).map(|(id, _)| (id, bytes));
        let Some((id, bytes)) = in_header.or_else(|| SchemaId::split(bytes)) else { return Ok(None) };
        match self.encoding(subject, id)? {
            Encoding::Avro(schema) => {
                let (kind, mut json) = (setup.unconverted.kind(&schema.kind), Vec::new());
                schema.decode(bytes, &kind, &mut json)?;
                Ok(Some(Payload::new(&json, Some(kind))))
            }
            Encoding::Json if is_json(bytes) => Ok(Some(Payload::new(bytes, None))),
            Encoding::Json => Err(format!("schema {id} is for JSON, but no JSON follows").into()),
            Encoding::Protobuf(_) => {
                let setting = if setup.protobuf.is_some() { "key_messages" } else { "format" };
                Err(format!("schema {id} is for Protobuf: check kafka.{setting}").into())
            }
        }
    }

    /// Returns what an id stands for. The source must have a registry.
    pub(super) fn encoding(&mut self, subject: Subject, id: SchemaId) -> Result<&Encoding, Failure> {
        let registry = self.setup.registry.as_ref().expect("the source has a registry");
        let is_stale = |answer: &Answer| matches!(answer, Answer::Unknown { asked_at } if asked_at.elapsed() > ASK_EVERY);
        if self.registered.get(&(subject, id)).is_none_or(is_stale) {
            let answer = self.ask(registry, subject, id)?;
            remember(&mut self.registered, (subject, id), answer);
        }
        match &self.registered[&(subject, id)] {
            Answer::Known(encoding) => Ok(encoding),
            Answer::Unusable(reason) => Err(reason.clone().into()),
            // Small binary integers begin like this id, which no schema has.
            Answer::Unknown { .. } if subject.is_key && id == SchemaId::Number(0) => {
                Err(format!("{registry} has no schema 0: for an integer, set kafka.key_format").into())
            }
            Answer::Unknown { .. } => Err(format!("{registry} has no schema {id}").into()),
        }
    }

    fn ask(&mut self, registry: &Registry, subject: Subject, id: SchemaId) -> anyhow::Result<Answer> {
        let (wanted, begun) = (Wanted { subject: subject.name(self.setup), id }, Instant::now());
        let may_wait = !self.registered.contains_key(&(subject, id))
            && self.waited_at.is_none_or(|at| at.elapsed() > WAIT_EVERY);
        loop {
            match self.runtime.block_on(registry.fetch(&wanted)) {
                Ok(Some(encoding)) => return Ok(Answer::Known(encoding)),
                Ok(None) if may_wait && begun.elapsed() < LEARNING => {
                    self.waited_at = Some(begun);
                    std::thread::sleep(LEARNING_PAUSE);
                }
                Ok(None) => break,
                Err(Failure::Invalid(reason)) => return Ok(Answer::Unusable(reason)),
                Err(Failure::Stop(outage)) => return Err(outage),
            }
        }
        // The feed itself replays the topics while a message holds versions back.
        if self.setup.skips {
            registry.await_schema(wanted);
        }
        Ok(Answer::Unknown { asked_at: Instant::now() })
    }

    /// Fails with [`CopyAgain`] once the registry has learned the schema of a message that was skipped for the lack of it.
    pub(super) fn look_back(&mut self) -> anyhow::Result<()> {
        let is_due = self.looked_back_at.elapsed() > ASK_EVERY;
        let Some(registry) = self.setup.registry.as_ref().filter(|_| is_due) else { return Ok(()) };
        let arrival = self.runtime.block_on(registry.arrival());
        self.looked_back_at = Instant::now();
        arrival.map_or(Ok(()), |id| Err(CopyAgain(format!("{registry} has learned schema {id}")).into()))
    }

    /// Unwraps JSON that has a schema of Kafka Connect. Returns `None` for anything else.
    pub(super) fn connect(&mut self, bytes: &[u8]) -> Result<Option<Payload>, String> {
        let first = bytes.trim_ascii_start().strip_prefix(b"{").unwrap_or_default().trim_ascii_start();
        let may_be_wrapped = first.starts_with(b"\"schema\"") || first.starts_with(b"\"payload\"");
        let Some(Ok(WithSchema { schema, payload })) = may_be_wrapped.then(|| serde_json::from_slice(bytes))
        else {
            return Ok(None);
        };
        let (schema, payload) = (schema.get(), payload.get().as_bytes());
        if !self.connect.contains_key(schema) {
            let json: serde_json::Value = serde_json::from_str(schema).map_err(|error| error.to_string())?;
            if !json["type"].is_string() {
                return Ok(json.is_null().then(|| Payload::new(payload, None)));
            }
            remember(&mut self.connect, schema.to_owned(), Arc::new(Kind::of_connect(&json)?));
        }
        Ok(Some(Payload::new(
            payload,
            self.connect.get(schema).map(|kind| self.setup.unconverted.kind(kind)),
        )))
    }
}

/// Reads a key of Kafka's `IntegerSerializer` or `LongSerializer`. Returns `None` if keys have another format.
pub(super) fn integer(format: KeyFormat, bytes: &[u8]) -> Result<Option<Payload>, String> {
    static KINDS: LazyLock<[Option<Arc<Kind>>; 2]> =
        LazyLock::new(|| ["int", "long"].map(|name| Kind::primitive(name).map(Arc::new)));
    let (number, length, kind) = match format {
        KeyFormat::Auto => return Ok(None),
        KeyFormat::Int => (bytes.try_into().map(|bytes| i64::from(i32::from_be_bytes(bytes))), 4, &KINDS[0]),
        KeyFormat::Long => (bytes.try_into().map(i64::from_be_bytes), 8, &KINDS[1]),
    };
    let number = number
        .map_err(|_| format!("expected {length} bytes, as kafka.key_format says, found {}", bytes.len()))?;
    Ok(Some(Payload::new(number.to_string().as_bytes(), kind.clone())))
}

/// Returns what follows the prefix that serializers for JSON Schema write. No schema has the id 0, with which small binary integers begin.
pub(super) fn after_prefix(bytes: &[u8]) -> Option<&[u8]> {
    SchemaId::split(bytes).filter(|(id, _)| *id != SchemaId::Number(0)).map(|(_, rest)| rest)
}

pub(super) fn is_json(bytes: &[u8]) -> bool {
    serde_json::from_slice::<serde::de::IgnoredAny>(bytes).is_ok()
}

fn remember<K: Hash + Eq, V>(cache: &mut HashMap<K, V>, key: K, value: V) {
    if cache.len() == MAX_CACHED_SCHEMAS {
        cache.clear();
    }
    cache.insert(key, value);
}
