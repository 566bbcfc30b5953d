//! Confluent's serializer and Google's decoder, in a Python process that runs `oracle.py`.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, ChildStdout, Stdio};

use anyhow::{Context, Result};
use hollowcast_kafka_trials::{Service, Topic, protoc, python_with_protobuf};
use rdkafka::message::{Header, OwnedHeaders};
use serde_json::{Value, from_value, json};

/// No prefix, a prefix with an id or a GUID, and the GUID in a header.
pub(super) const FRAMINGS: [&str; 4] = ["bare", "id", "guid", "header"];
/// Accepts both the id and the GUID that these framings have.
pub(super) const BOTH_IDS: &str = "accept_schemas = [1, '00000000-0000-0000-0000-000000000001']\n";

pub(super) struct Oracle {
    python: Child,
    answers: BufReader<ChildStdout>,
}

/// A key or a value.
#[derive(Default)]
pub(super) struct Written {
    pub(super) bytes: Vec<u8>,
    /// Without a prefix.
    pub(super) bare: Vec<u8>,
    headers: BTreeMap<String, Vec<u8>>,
}

impl Oracle {
    pub(super) fn start() -> Result<Self> {
        let mut command = python_with_protobuf()?;
        command.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/source/protobuf/oracle.py"));
        let mut python = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
        Ok(Self { answers: BufReader::new(python.stdout.take().context("no output")?), python })
    }

    /// Compiles `shop.proto` to the service's `shop.binpb`, and uses these types from now on.
    pub(super) fn compile(&mut self, service: &Service, source: &str) -> Result<()> {
        std::fs::write(service.folder().join("shop.proto"), source)?;
        protoc(service.folder(), &["--include_imports", "--descriptor_set_out=shop.binpb", "shop.proto"])?;
        self.load(&service.folder().join("shop.binpb"))
    }

    pub(super) fn load(&mut self, set: &Path) -> Result<()> {
        self.ask(&json!(["load", set])).map(drop)
    }

    /// Serializes a value in the text format, or a random value if `content` is a seed.
    pub(super) fn value(&mut self, name: &str, content: impl Into<Value>, framing: &str) -> Result<Written> {
        self.write(&json!(["write", name, content.into(), framing, "value"]))
    }

    pub(super) fn key(&mut self, name: &str, content: &str, framing: &str) -> Result<Written> {
        self.write(&json!(["write", name, content, framing, "key"]))
    }

    /// Returns the record that Google's decoder finds in a message, with its bytes if there is a `raw_field`.
    pub(super) fn read(&mut self, name: &str, bare: &[u8], raw_field: Option<&str>) -> Result<Value> {
        self.ask(&json!(["read", name, bare, raw_field]))
    }

    fn write(&mut self, request: &Value) -> Result<Written> {
        let mut answer = self.ask(request)?;
        let mut take = |name: &str| answer[name].take();
        let (bytes, bare, headers) = (take("bytes"), take("bare"), take("headers"));
        Ok(Written { bytes: from_value(bytes)?, bare: from_value(bare)?, headers: from_value(headers)? })
    }

    fn ask(&mut self, request: &Value) -> Result<Value> {
        self.python.stdin.as_ref().context("no input")?.write_all(format!("{request}\n").as_bytes())?;
        let mut line = String::new();
        self.answers.read_line(&mut line)?;
        line.parse().with_context(|| format!("oracle.py has failed at {request}"))
    }
}

impl Drop for Oracle {
    /// Python ends when this closes its input.
    fn drop(&mut self) {
        let _ = self.python.wait();
    }
}

impl Written {
    pub(super) fn plain(bytes: impl AsRef<[u8]>) -> Self {
        Self { bytes: bytes.as_ref().to_vec(), bare: bytes.as_ref().to_vec(), ..Self::default() }
    }
}

/// Writes a message with the headers of its key and value. Without a value, it is a tombstone.
pub(super) fn send(topic: &Topic, key: &Written, value: Option<&Written>) -> Result<()> {
    let headers = key.headers.iter().chain(value.into_iter().flat_map(|value| &value.headers));
    let headers =
        headers.fold(OwnedHeaders::new(), |all, (key, value)| all.insert(Header { key, value: Some(value) }));
    topic.queue(topic.message(&key.bytes, value.map(|value| &value.bytes[..])).headers(headers))?;
    topic.flush()
}
