//! `namespace` creates, extends and shows namespaces.

use std::path::PathBuf;

use anyhow::Result;
use clap::{Args, Subcommand};
use hollowcast::Schema;
use hollowcast::advice::Message;
use hollowcast_cli_common::schema_file::read_schema;
use hollowcast_kv_client::internal::listed;
use hollowcast_kv_client::{Client, Content, Error, ErrorKind, Namespace, Topology};
use hollowcast_kv_datasets::{Mapping, typed_namespace};
use hollowcast_records::ingest::{Delimiter, Source, TextOptions};
use hollowcast_records::publication::{ColumnType, Input, InputOptions, Typed, TypedKey};
use hollowcast_runtime::output::{message, print_json, print_table};
use hollowcast_runtime::progress::bars;
use serde::Serialize;
use serde_json::json;

use crate::arguments::Common;
use crate::exit::{self, Usage};
use crate::wording::namespaces;

/// Create, extend and show namespaces of text, bytes or typed records
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast-kv namespace create flags
  hollowcast-kv namespace create images --bytes
  hollowcast-kv namespace create products --schema products.capnp
  hollowcast-kv namespace create airports --like airports.csv --type Airport --key icao
  hollowcast-kv namespace update products --schema products.capnp
  hollowcast-kv namespace list")]
pub(crate) struct Namespaces {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Create a namespace, by default of text; it is no error if it exists in this form
    Create(Create),
    /// Schema evolution: add fields or enum values to a namespace
    Update(Update),
    /// List the namespaces with their types and the datasets that carry them
    List,
    /// Print the Cap'n Proto schema of the records of a namespace
    Schema {
        /// The namespace
        name: String,
    },
}

#[derive(Args, Debug)]
#[command(mut_arg("like", |like| like.requires("type_name").requires("key")))]
struct Create {
    /// Lowercase letters, digits, - and _
    name: String,
    /// Hold any bytes instead of text
    #[arg(long, conflicts_with = "typed")]
    bytes: bool,
    /// The type of the records; required with --like, and if the schema has several
    #[arg(long = "type", value_name = "TYPE", requires = "typed")]
    type_name: Option<String>,
    /// Key columns of --like, in key order
    #[arg(long, value_name = "COLUMN,...", requires = "like", conflicts_with = "schema")]
    key: Option<TypedKey>,
    #[command(flatten)]
    source: SchemaSource,
}

#[derive(Args, Debug)]
struct Update {
    /// The namespace
    #[arg(requires = "typed")]
    name: String,
    #[command(flatten)]
    source: SchemaSource,
}

#[derive(Args, Debug)]
struct SchemaSource {
    /// Hold JSON objects that fit this schema: Cap'n Proto text, or the output of `capnp compile -o-`
    #[arg(long, value_name = "FILE", group = "typed")]
    schema: Option<PathBuf>,
    /// Infer the fields from the records in this file; the rules are those of `hollowcast publish`
    #[arg(long, value_name = "FILE", group = "typed")]
    like: Option<PathBuf>,
    /// Type of a column of --like instead of the inferred one, such as zip=Text; can be repeated
    #[arg(long, value_name = "COLUMN=KIND", requires = "like", conflicts_with = "schema")]
    column: Vec<ColumnType>,
    /// A cell of --like that stands for null, such as NA; can be repeated
    #[arg(long, value_name = "CELL", requires = "like", conflicts_with = "schema")]
    null: Vec<String>,
    /// Character between the cells of --like, or `tab` [default: a comma, semicolon, tab or | is detected]
    #[arg(long, value_name = "CHARACTER", requires = "like", conflicts_with = "schema")]
    delimiter: Option<Delimiter>,
    #[command(flatten, next_help_heading = "Tables")]
    text: TextOptions,
}

/// A namespace as the user sees it.
#[derive(Serialize)]
struct Summary {
    name: String,
    content: String,
    r#type: String,
    datasets: Vec<String>,
}

impl Namespaces {
    pub(super) async fn run(self, common: &Common) -> Result<u8> {
        let client = common.connect().await?;
        let topology = client.current_topology().await?;
        match self.action {
            Action::Create(create) => put(&client, &create.namespace(&topology)?, common).await,
            Action::Update(update) => put(&client, &update.namespace(&topology)?, common).await,
            Action::List => list(&topology, common),
            Action::Schema { name } => {
                let text = Mapping::new(topology.namespace(&name)?)?.schema().to_text();
                common.report(text.trim_end(), json!({ "schema": text }))
            }
        }
    }
}

impl Create {
    fn namespace(self, topology: &Topology) -> Result<Namespace> {
        let content = if self.bytes { Content::Bytes } else { Content::Text };
        let namespace = match self.source.read(self.type_name.clone(), self.key, None)? {
            Some(schema) => {
                typed_namespace(&self.name, &schema, &self.type_name.map_or_else(|| only_type(&schema), Ok)?)?
            }
            None => Namespace { name: self.name, content: content.into(), ..Namespace::default() },
        };
        if topology.namespaces.get(&namespace.name).is_some_and(|existing| *existing != namespace) {
            let advice = "choose another name, or add fields with `hollowcast-kv namespace update`";
            return Err(Error::new(
                ErrorKind::Conflict,
                format!("namespace {} exists in another form; {advice}", namespace.name),
            )
            .into());
        }
        Ok(namespace)
    }
}

impl Update {
    fn namespace(self, topology: &Topology) -> Result<Namespace> {
        let old = topology.namespace(&self.name)?;
        if old.content() != Content::Records {
            return Err(Error::invalid(format!(
                "namespace {} has no schema; create another one for records",
                self.name
            ))
            .into());
        }
        let schema = self.source.read(None, None, Some(Mapping::new(old)?.schema()))?;
        Ok(typed_namespace(&self.name, &schema.expect("the parser requires a schema"), &old.record_type)?)
    }
}

impl SchemaSource {
    /// Reads or infers a schema, if the user has asked for one. An inferred schema extends `old`.
    fn read(
        self,
        type_name: Option<String>,
        key: Option<TypedKey>,
        old: Option<&Schema>,
    ) -> hollowcast::Result<Option<Schema>> {
        let Some(path) = self.like else { return Ok(self.schema.as_deref().map(read_schema).transpose()?) };
        let (keys, columns, nulls) = (Vec::from_iter(key), self.column, self.null);
        let options =
            InputOptions { type_name, keys, columns, nulls, allow_missing: true, ..InputOptions::default() };
        let source = Source::open(&path, None)?.delimited_by(self.delimiter).with_options(&self.text);
        infer(vec![source], &options, old).map(Some)
    }
}

pub(super) fn infer(
    sources: Vec<Source>,
    options: &InputOptions,
    old: Option<&Schema>,
) -> hollowcast::Result<Schema> {
    let sources = sources.into_iter().map(|value| Typed { type_name: None, value }).collect();
    let input = Input { sources, deletes: Vec::new() };
    let notice = |notice: Message| message(notice.worded(namespaces));
    let records = input.prepare_with_advice(options, old, &*bars(), &notice);
    Ok(records.map_err(|error| error.worded(namespaces))?.schema().clone())
}

pub(super) fn only_type(schema: &Schema) -> Result<String, Usage> {
    match schema.types() {
        [only] => Ok(only.name.clone()),
        all => Err(Usage(format!(
            "the schema has several types ({}); pass --type",
            listed(all.iter().map(|each| &each.name))
        ))),
    }
}

async fn put(client: &Client, namespace: &Namespace, common: &Common) -> Result<u8> {
    client.put_namespace(namespace).await?;
    let summary = summary(namespace, &client.topology())?;
    let Summary { name, content, r#type: type_name, .. } = &summary;
    common.report(format!("namespace {name} holds {content}; its type in a dataset is {type_name}"), &summary)
}

fn list(topology: &Topology, common: &Common) -> Result<u8> {
    let all = topology.namespaces.values().map(|each| summary(each, topology)).collect::<Result<Vec<_>>>()?;
    if common.json {
        print_json(&all)?;
    } else {
        let rows =
            all.into_iter().map(|each| vec![each.name, each.content, each.r#type, listed(each.datasets)]);
        print_table(&["namespace", "content", "type", "datasets"], &[], rows.collect())?;
    }
    Ok(exit::DONE)
}

fn summary(namespace: &Namespace, topology: &Topology) -> Result<Summary> {
    let feeds = topology.feeds.values().filter(|feed| feed.namespaces.contains(&namespace.name));
    Ok(Summary {
        name: namespace.name.clone(),
        content: namespace.content().as_str_name().to_lowercase(),
        r#type: Mapping::new(namespace)?.type_name().to_owned(),
        datasets: feeds.map(|feed| feed.dataset.clone()).collect(),
    })
}
