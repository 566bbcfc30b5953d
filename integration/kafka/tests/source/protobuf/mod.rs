//! Protobuf, as Confluent's serializer writes it and as Google's decoder reads it.

mod changes;
mod mistakes;
mod oracle;
mod values;
mod writers;

use anyhow::{Context, Result};
pub(crate) use changes::*;
use hollowcast_kafka_trials::Service;
pub(crate) use mistakes::*;
use serde_json::Value;
pub(crate) use values::*;
pub(crate) use writers::*;

const ITEM: &str = "shop.v1.Item";
pub(crate) const PROTOBUF: &str =
    "format = 'protobuf'\ndescriptor_set = 'shop.binpb'\nmessages = ['Item=shop.v1.Item']\n";

/// Returns a file of proto3 with these definitions.
pub(crate) fn file(definitions: &str) -> String {
    format!("syntax = \"proto3\";\npackage shop.v1;\n{definitions}\n")
}

fn newest_version(service: &Service) -> Result<u64> {
    let versions: Value = service.run(&["versions", "./data", "--json"])?.parse()?;
    let numbers = versions.as_array().into_iter().flatten().filter_map(|version| version["version"].as_u64());
    numbers.max().context("there is no version")
}
