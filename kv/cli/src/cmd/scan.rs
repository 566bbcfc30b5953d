//! `scan` prints the keys of a namespace.

use std::ffi::OsString;

use anyhow::Result;
use clap::Args;
use futures::StreamExt;
use hollowcast_runtime::output::{counted, message};

use super::input::KeyOptions;
use crate::arguments::Common;
use crate::exit;
use crate::notation::Notation;
use crate::spool::Spool;

/// Print the keys and values of a namespace, in no particular order
///
/// A tab separates key and value; control characters are escaped, and bytes are in Base64. Programs should read --json.
/// At the end, standard error gets the position at which `watch --after` continues.
/// If the reader of the output is slow, the rest waits in a temporary file in TMPDIR.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast-kv scan | sort
  hollowcast-kv scan -n prices eu/ --json")]
pub(crate) struct Scan {
    /// Only keys that begin with this
    prefix: Option<OsString>,
    #[command(flatten)]
    keys: KeyOptions,
}

impl Scan {
    pub(super) async fn run(self, common: &Common) -> Result<u8> {
        let client = common.connect().await?;
        let notation = Notation::of(&client, &self.keys.namespace).await?;
        let mut scan = client.scan(self.keys.selection(self.prefix.as_deref())?).await?;
        let (mut spool, mut count) = (Spool::start(), 0);
        while let Some(page) = scan.pages.next().await {
            let entries = match page {
                Ok(entries) => entries,
                Err(error) => {
                    // The output must not end within a line.
                    spool.finish().await?;
                    return Err(error.into());
                }
            };
            count += entries.len() as u64;
            let lines = entries.iter().map(|entry| match common.json {
                true => notation.json_line(&entry.key, Some(&entry.value), entry.revision()),
                false => {
                    Ok(format!("{}\t{}\n", notation.column(&entry.key), notation.column(&entry.value)).into())
                }
            });
            if !spool.print(lines.collect::<Result<Vec<_>>>()?.concat()).await? {
                break;
            }
        }
        if spool.finish().await? {
            message(format_args!("{} at position {}", counted(count, "key", "keys"), scan.position));
        }
        Ok(exit::DONE)
    }
}
