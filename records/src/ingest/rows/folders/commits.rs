//! The files in which Databricks lists the parts that a transaction has added and removed.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, BufReader, Seek};
use std::path::{Path, PathBuf};

use hollowcast::Result;
use serde::Deserialize;
use serde_json::Deserializer;

use super::parts::is_number;
use super::tree::Tree;

/// The beginning of the name of such a file. The transaction follows.
pub(super) const COMMITTED: &str = "_committed_";

#[derive(Default, Deserialize)]
#[serde(default)]
struct Commit {
    removed: Vec<PathBuf>,
}

/// Returns the commit files that may remove parts of these transactions. A bucket is not listed only for them.
///
/// Fails if a folder with parts of Databricks cannot be listed. Other files need no right to list their folder.
pub(super) fn find(
    tree: &mut Tree<'_>,
    transactions: &BTreeSet<(PathBuf, Option<String>)>,
) -> Result<Vec<PathBuf>> {
    let (transactions, mut found) = (Vec::from_iter(transactions), Vec::new());
    for in_folder in transactions.chunk_by(|first, second| first.0 == second.0) {
        let folder = &in_folder[0].0;
        if !tree.knows(folder) {
            continue;
        }
        let is_of_databricks = in_folder.iter().any(|(_, transaction)| transaction.is_some());
        let names = match tree.names(folder) {
            Err(error) if is_of_databricks && tree.has(folder)? => return Err(error),
            names => names.unwrap_or_default(),
        };
        for name in names {
            let id = name.to_str().and_then(|name| name.strip_prefix(COMMITTED));
            // No transaction removes its own parts.
            if id.is_some_and(is_number) && in_folder.iter().any(|(_, other)| other.as_deref() != id) {
                found.push(folder.join(name));
            }
        }
    }
    Ok(found)
}

/// Returns the paths of the parts that the commit file at `path` removes. An empty file lists none.
pub(super) fn removed_parts(path: &Path, mut content: File) -> io::Result<Vec<PathBuf>> {
    // A download leaves the position at the end.
    content.rewind()?;
    let mut documents = Deserializer::from_reader(BufReader::new(content)).into_iter::<Commit>();
    let commit = documents.next().transpose()?.unwrap_or_default();
    Ok(commit.removed.iter().map(|part| path.with_file_name(part)).collect())
}
