//! `get` prints a value.

use std::ffi::OsString;

use anyhow::Result;
use clap::Args;
use hollowcast_kv_client::internal::quoted;
use hollowcast_kv_client::{Content, Error, Level, Token};
use hollowcast_kv_datasets::Mapping;
use hollowcast_runtime::output::print;

use super::input::KeyOptions;
use crate::arguments::Common;
use crate::exit::{self, NotFound};
use crate::notation::Notation;

/// Print the value of a key; with --json also its revision
///
/// The value reflects every write that was acknowledged before, so the read needs a majority. A line break follows it, except in a namespace of bytes. For a missing key,
/// the exit status is 4.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast-kv get checkout --json
  hollowcast-kv get checkout --stale
  hollowcast-kv get checkout --at-least 5f3a91c2:1:42
  hollowcast-kv get -n images logo > logo.png")]
pub(crate) struct Get {
    /// The key
    key: OsString,
    /// Let any replica answer, also without a majority; the value may be old, or deleted
    #[arg(long, conflicts_with_all = ["linearizable", "at_least"])]
    stale: bool,
    /// See every write that was acknowledged before, which is the default
    #[arg(long)]
    linearizable: bool,
    /// See at least the write with this token
    #[arg(long, value_name = "TOKEN", conflicts_with = "linearizable")]
    at_least: Option<Token>,
    #[command(flatten)]
    keys: KeyOptions,
}

impl Get {
    pub(super) async fn run(self, common: &Common) -> Result<u8> {
        let (namespace, key) = (&self.keys.namespace, self.keys.bytes(&self.key)?);
        let client = common.connect().await?;
        let notation = Notation::of(&client, namespace).await?;
        let entry = client.get(namespace, &key, self.level()).await?;
        if entry.is_none() && notation.0 == Content::Records {
            // A key that cannot exist is an error, as in a write.
            let mapping = Mapping::new(client.topology().namespace(namespace)?)?;
            mapping.key_bytes(&key).map_err(Error::invalid)?;
        }
        let entry = entry
            .ok_or_else(|| NotFound(format!("the namespace {namespace} has no key {}", quoted(&key))))?;
        match notation.0 {
            _ if common.json => print(&notation.json_line(&key, Some(&entry.value), entry.revision())?)?,
            Content::Bytes => print(&entry.value)?,
            Content::Text | Content::Records => print(&[&entry.value[..], b"\n"].concat())?,
        }
        Ok(exit::DONE)
    }

    fn level(&self) -> Level {
        match self.at_least {
            Some(token) => Level::AtLeast(token),
            None if self.stale => Level::Eventual,
            None => Level::Linearizable,
        }
    }
}
