//! `batch` changes several keys at once.

use std::path::PathBuf;

use anyhow::{Result, bail, ensure};
use clap::Args;
use hollowcast_kv_client::{DEFAULT_NAMESPACE, Error, MAX_BATCH_BYTES, Operation};
use serde::Deserialize;
use serde_json::Deserializer;
use serde_json::value::RawValue;

use super::{edit, input};
use crate::arguments::Common;
use crate::notation::Notation;

/// A byte takes up to six in JSON, and the names of fields take some more.
const MAX_FILE_BYTES: usize = 7 * MAX_BATCH_BYTES;

/// Change several keys of one shard atomically
///
/// Each line is a JSON object with `key`, and with `value` or `"delete": true`. It can have `if_revision`, `"if_absent": true` and `namespace`.
/// Records are objects; keys and values of bytes are in Base64. Keys that begin with the same {tag} are always in one shard.
#[derive(Args, Debug)]
#[command(after_help = r#"Examples:
  hollowcast-kv batch <<END
  {"key": "{ada}plan", "value": "pro", "if_revision": "5f3a91c2:1:42"}
  {"key": "{ada}trial", "delete": true}
  END"#)]
pub(crate) struct Batch {
    /// The operations as JSON lines; - is standard input
    #[arg(default_value = "-")]
    file: PathBuf,
    /// The namespace of lines that name none
    #[arg(short, long, default_value = DEFAULT_NAMESPACE)]
    namespace: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with a key")]
struct Line {
    namespace: Option<String>,
    key: String,
    value: Option<Box<RawValue>>,
    #[serde(default)]
    delete: bool,
    #[serde(default, deserialize_with = "not_null")]
    if_revision: Option<String>,
    #[serde(default)]
    if_absent: bool,
}

/// A script that has found no revision must not write without a condition.
fn not_null<'de, D: serde::Deserializer<'de>>(revision: D) -> Result<Option<String>, D::Error> {
    String::deserialize(revision).map(Some)
}

impl Batch {
    pub(super) async fn run(self, common: &Common) -> Result<u8> {
        let (name, text) = (input::name_of(&self.file), input::read(&self.file, MAX_FILE_BYTES)?);
        let client = common.connect().await?;
        let mut operations = Vec::new();
        for (number, line) in (1..).zip(Deserializer::from_slice(&text).into_iter::<Line>()) {
            let line = line.map_err(|error| Error::invalid(format!("{name}: {error}")))?;
            let namespace = line.namespace.as_ref().unwrap_or(&self.namespace).clone();
            let operation = line.operation(&namespace, &Notation::of(&client, &namespace).await?);
            operations.push(
                operation.map_err(|error| Error::invalid(format!("{name}, operation {number}: {error}")))?,
            );
        }
        edit::write(&client, operations, common).await
    }
}

impl Line {
    fn operation(self, namespace: &str, notation: &Notation) -> Result<Operation> {
        let key = notation.parse_text(self.key)?;
        let operation = match (self.value, self.delete) {
            (Some(value), false) => Operation::set(namespace, key, notation.parse_value(&value)?),
            (None, true) => Operation::delete(namespace, key),
            _ => bail!("expected either a value or \"delete\": true"),
        };
        let revision = self.if_revision.map(|text| text.parse()).transpose()?;
        ensure!(revision.is_none() || !self.if_absent, "expected if_revision or if_absent, found both");
        Ok(Operation { expect: edit::expectation(revision, self.if_absent), ..operation })
    }
}
