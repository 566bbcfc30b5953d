//! The targets. Each has a folder of the same name in `corpus/`.

mod agent;
mod avro;
mod conversion;
mod distributed;
mod files;
mod http;
mod kv;
mod logical;
mod mirror;
mod objects;
mod packed;
mod patches;
mod postgres;
mod protobuf;
mod publication;
mod rules;
mod schema;
mod sections;
mod state_directory;
mod trust;

use anyhow::{Context, Result};

/// Parses an input and uses the result. An error means that the input was refused, which is no failure.
pub(crate) type Target = Box<dyn FnMut(&[u8]) -> Result<()>>;

pub(crate) const TARGETS: [(&str, fn() -> Result<Target>); 33] = [
    ("agent", || Ok(Box::new(agent::conversation))),
    ("announcement", || Ok(Box::new(objects::announcement))),
    ("avro", || Ok(avro::start())),
    ("blob", || Ok(Box::new(objects::blob))),
    ("conversion", conversion::start),
    ("csv", || files::start("input.csv")),
    ("dialect", files::dialects),
    ("http", http::start),
    ("json", || files::start("input.json")),
    ("kv-entry", kv::entries),
    ("kv-request", kv::requests),
    ("log-entry", || Ok(Box::new(objects::log_entry))),
    ("logical", || Ok(Box::new(logical::value))),
    ("manifest", || Ok(Box::new(objects::manifest))),
    ("mirror", || Ok(Box::new(mirror::object))),
    ("notes", || Ok(Box::new(objects::notes))),
    ("options", || Ok(Box::new(publication::options))),
    ("packed", || Ok(Box::new(packed::section))),
    ("parquet", || files::start("input.parquet")),
    ("partitions", || Ok(Box::new(publication::partitions))),
    ("patches", patches::start),
    ("plan", distributed::plans),
    ("postgres", postgres::start),
    ("postgres-client", || Ok(Box::new(postgres::client))),
    ("protobuf", || Ok(Box::new(protobuf::message))),
    ("receipt", distributed::receipts),
    ("report", || Ok(Box::new(objects::report))),
    ("rules", || Ok(Box::new(rules::revision))),
    ("schema", schema::start),
    ("sections", sections::start),
    ("state-directory", || Ok(Box::new(state_directory::restart))),
    ("trust-file", trust::start),
    ("workbook", || files::start("input.xlsx")),
];

/// Splits off the first line, which tells a target what the rest is.
fn labelled(input: &[u8]) -> Result<(&str, &[u8])> {
    let end = memchr::memchr(b'\n', input).context("no label")?;
    Ok((str::from_utf8(&input[..end])?, &input[end + 1..]))
}
