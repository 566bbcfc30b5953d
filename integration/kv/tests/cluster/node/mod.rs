//! The promises of nodes, above all on bad days.

mod disks;
#[cfg(target_os = "linux")]
mod filled;
mod health;
mod members;
mod moves;
mod power;
mod requests;
mod salvage;
mod space;

use std::collections::BTreeMap;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use hollowcast_kv_client::{DEFAULT_NAMESPACE as DEFAULT, Entry, Error, ErrorKind, Token};
use hollowcast_kv_trials::{Cluster, Node, eventually, text};

/// No disk has that much room.
const FULL: &str = "min_free_bytes = 1_000_000_000_000_000_000";

#[track_caller]
fn assert_says(message: &str, parts: &[&str]) {
    assert!(parts.iter().all(|part| message.contains(part)), "expected {parts:?} in: {message}");
}

#[track_caller]
fn assert_refused<T>(result: Result<T, impl Into<Error>>, kind: ErrorKind, parts: &[&str]) {
    let error: Error = result.err().expect("the request is refused").into();
    assert_eq!(error.kind(), kind, "{error}");
    assert_says(&error.to_string(), parts);
}

fn value(entry: Option<Entry>) -> String {
    text(&entry.expect("the key exists").value)
}

/// Sets a key, and repeats that through elections.
async fn set(cluster: &Cluster, key: &str, value: &str) -> Result<Token> {
    eventually(async || Ok(cluster.client.set(DEFAULT, key, value).await?)).await
}

async fn wait_for_log(node: &Node, parts: &[&str]) -> Result<()> {
    eventually(async || {
        let log = node.process.recent_log()?;
        ensure!(
            log.lines().any(|line| parts.iter().all(|part| line.contains(part))),
            "expected {parts:?} in: {log}"
        );
        Ok(())
    })
    .await
}

/// Returns the files below a folder with their contents, except for the zeros at the end of a journal.
fn files_below(folder: &Path) -> Result<BTreeMap<PathBuf, Vec<u8>>> {
    let mut files = BTreeMap::new();
    for child in folder.read_dir()? {
        let path = child?.path();
        if path.is_dir() {
            files.extend(files_below(&path)?);
        } else {
            files.insert(path.clone(), without_padding(&path)?);
        }
    }
    Ok(files)
}

fn without_padding(file: &Path) -> Result<Vec<u8>> {
    let mut bytes = std::fs::read(file)?;
    while bytes.ends_with(&[0; 4096]) {
        bytes.truncate(bytes.len() - 4096);
    }
    Ok(bytes)
}

/// Returns the offset of the last occurrence of a text in a file.
fn last_offset(file: &Path, text: &str) -> Result<usize> {
    let offset = without_padding(file)?.windows(text.len()).rposition(|bytes| bytes == text.as_bytes());
    offset.with_context(|| format!("{} lacks {text:?}", file.display()))
}

fn write_zeros(file: &Path, offset: usize, length: usize) -> Result<()> {
    Ok(std::fs::File::options().write(true).open(file)?.write_all_at(&vec![0; length], offset as u64)?)
}

/// Writes until all replicas of shard 1 have purged the entries that they have now.
async fn outlive_log(cluster: &Cluster) -> Result<()> {
    let last = cluster.replicas(1).await.values().map(|replica| replica.last_entry).max();
    eventually(async || {
        set(cluster, "filler", "").await?;
        ensure!(cluster.replicas(1).await.values().all(|replica| Some(replica.purged_entry) > last));
        Ok(())
    })
    .await
}

/// Lets the system refuse writes beyond this length of a file, until the node restarts.
#[cfg(target_os = "linux")]
fn limit_files(node: &Node, bytes: u64) -> Result<()> {
    use rustix::process::{Resource, Rlimit, prlimit};

    let process = node.process.id().expect("the node runs");
    prlimit(Some(process), Resource::Fsize, Rlimit { current: Some(bytes), maximum: Some(bytes) })?;
    Ok(())
}
