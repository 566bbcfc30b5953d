//! Describes a cluster that does not exist yet, for `analyze`.

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::{Result, bail};
use clap::{Args, value_parser};
use hollowcast::Schema;
use hollowcast_cli_common::schema_file::read_schema;
use hollowcast_kv_client::proto::Group;
use hollowcast_kv_client::{Content, DEFAULT_NAMESPACE, Error, Namespace, SLOTS, Topology};
use hollowcast_kv_datasets::{NamespaceRules, typed_namespace};
use hollowcast_records::publication::{InputOptions, TypedKey};

use super::load::Files;
use super::namespace::{infer, only_type};
use crate::exit::Usage;

#[derive(Args, Debug)]
#[command(next_help_heading = "Without a cluster")]
pub(super) struct FutureCluster {
    /// Plan for a new cluster with the shards 1 to N, and ask no node
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(1..=i64::from(SLOTS)))]
    shards: Option<u32>,
    /// The namespace will hold records with these key columns; their fields are inferred from the files
    #[arg(long, value_name = "COLUMN,...", group = "content", requires = "shards")]
    key: Option<TypedKey>,
    /// The namespace will hold records of this schema: Cap'n Proto text, or the output of `capnp compile -o-`
    #[arg(long, value_name = "FILE", group = "content", requires = "shards")]
    schema: Option<PathBuf>,
    /// The type of the records, if the schema has several
    #[arg(long = "type", value_name = "TYPE", requires = "content", conflicts_with = "bytes")]
    type_name: Option<String>,
    /// The namespace will hold any bytes instead of text
    #[arg(long, group = "content", requires = "shards")]
    bytes: bool,
}

impl FutureCluster {
    /// Returns the shards and slots with which the cluster will begin; `None` without `--shards`.
    pub(super) fn topology(&self) -> Option<Topology> {
        let shards = self.shards?;
        Some(Topology {
            groups: (1..=shards).map(|shard| (shard, Group::default())).collect(),
            slots: (0..SLOTS).map(|slot| 1 + slot * shards / SLOTS).collect(),
            ..Topology::default()
        })
    }

    /// Returns the namespace that `namespace create` would make for `files`.
    pub(super) fn namespace(&self, files: &Files) -> Result<Namespace> {
        let name = &files.namespace;
        if name == DEFAULT_NAMESPACE && (self.bytes || self.key.is_some() || self.schema.is_some()) {
            bail!(Usage(format!(
                "the namespace {name} holds text, and the slot of a key depends on its namespace; pass --namespace"
            )));
        }
        let namespace = match self.read_schema(files)? {
            Some(schema) => typed_namespace(
                name,
                &schema,
                &self.type_name.clone().map_or_else(|| only_type(&schema), Ok)?,
            )?,
            None => {
                let content = if self.bytes { Content::Bytes } else { Content::Text };
                Namespace { name: name.clone(), content: content.into(), ..Namespace::default() }
            }
        };
        NamespaceRules::default().check_namespace(&namespace, &BTreeMap::new()).map_err(Error::invalid)?;
        Ok(namespace)
    }

    fn read_schema(&self, files: &Files) -> Result<Option<Schema>> {
        let Some(key) = &self.key else { return Ok(self.schema.as_deref().map(read_schema).transpose()?) };
        if files.files.iter().any(|path| path.as_os_str() == "-" || path.exists() && !path.is_file()) {
            bail!(Usage(
                "--key reads the records twice; pass files instead of a stream, or pass --schema".to_owned()
            ));
        }
        let options = InputOptions {
            type_name: Some(self.type_name.clone().unwrap_or_else(|| "Record".to_owned())),
            keys: vec![key.clone()],
            columns: files.column.clone(),
            nulls: files.null.clone(),
            allow_missing: true,
            ..InputOptions::default()
        };
        Ok(Some(infer(files.open()?, &options, None)?))
    }
}
