//! The conventions of jobs that write a table as a folder of files.

use std::borrow::Cow;
use std::collections::{BTreeSet, HashSet};
use std::path::{Path, PathBuf};

use hollowcast::Result;

use super::commits::COMMITTED;
use super::error::FolderError;
use super::parts::is_number;
use super::tree::{Entry, Tree};
use crate::ingest::rows::PartitionColumn;

/// The file that Hadoop and Spark write last.
pub(super) const SUCCESS: &str = "_SUCCESS";

/// The folder in which they write files that are not complete.
const TEMPORARY: &str = "_temporary";

/// The beginning of the name of the file that Databricks writes before the parts of a transaction.
const STARTED: &str = "_started_";

/// What Hudi keeps in the folder of a table, and in that of each partition.
const HUDI: [&str; 2] = [".hoodie", ".hoodie_partition_metadata"];

pub(super) fn name_of(path: &Path) -> Cow<'_, str> {
    path.file_name().unwrap_or_default().to_string_lossy()
}

/// Whether a name is that of a job's own notes. `_id=7` is a partition.
pub(super) fn is_hidden(path: &Path) -> bool {
    let name = name_of(path);
    name.starts_with('.') || name.starts_with('_') && !name.contains('=')
}

/// Whether a spreadsheet program keeps a file to tell others who has opened a table.
pub(super) fn is_owner_file(path: &Path, entry: &Entry) -> bool {
    /// Excel writes 165 bytes, and no workbook is so small.
    const MAX_BYTES: u64 = 512;
    let name = name_of(path).to_ascii_lowercase();
    let is_small = match entry {
        Entry::File { bytes, .. } => *bytes <= MAX_BYTES,
        Entry::Object(object) => object.bytes() <= MAX_BYTES,
        // Only the name is known of a file in an archive, or of one that has gone since the folder was listed.
        Entry::Other | Entry::Member { .. } => true,
        Entry::Folder => false,
    };
    let is_of_excel =
        name.starts_with("~$") && name.rsplit_once('.').is_some_and(|(_, end)| end.starts_with("xl"));
    is_small && (is_of_excel || name.starts_with(".~lock.") && name.ends_with('#'))
}

pub(super) fn is_partition(folder: &Path) -> bool {
    PartitionColumn::of_folder(&name_of(folder)).is_some()
}

/// Whether the path of a file shows that a job wrote it as one of many.
pub(super) fn is_part(file: &Path) -> bool {
    name_of(file).starts_with("part-") || file.ancestors().skip(1).any(is_partition)
}

pub(super) fn is_parquet(file: &Path) -> bool {
    file.extension().is_some_and(|extension| extension == "parquet")
}

/// Returns the folders from that of a file up to that of its table: `base`, or the one above the partitions.
pub(super) fn folders_of<'f>(file: &'f Path, base: &Path) -> Vec<&'f Path> {
    let mut folders: Vec<_> = file.ancestors().skip(1).collect();
    let above_partitions = folders.iter().rposition(|folder| is_partition(folder)).map(|at| at + 1);
    let named = folders.iter().position(|folder| *folder == base);
    folders.truncate(above_partitions.max(named).unwrap_or(0) + 1);
    folders
}

/// Takes out what `spark/*` matches besides the data: hidden names beside folders, parts or Parquet. `_b.parquet` beside `a.parquet` is data.
pub(super) fn notes_among(paths: &[(&Path, bool)]) -> HashSet<PathBuf> {
    let plain = || paths.iter().filter(|(path, _)| !is_hidden(path));
    let outputs = plain().filter(|(path, is_folder)| *is_folder || is_part(path) || is_parquet(path));
    let outputs: HashSet<_> = outputs.map(|(path, _)| path.parent()).collect();
    let extensions: HashSet<_> = plain().filter_map(|(path, _)| path.extension()).collect();
    let is_note = |path: &Path, is_folder: bool| match path.extension() {
        _ if name_of(path) == SUCCESS => paths.len() > 1,
        Some(extension) if !is_folder && extensions.contains(extension) => false,
        _ => is_hidden(path) && outputs.contains(&path.parent()),
    };
    let notes = paths.iter().filter(|(path, is_folder)| is_note(path, *is_folder));
    notes.map(|(path, _)| path.to_path_buf()).collect()
}

/// Refuses folders that a job is writing. Above the given paths, there may be no right to look.
pub(super) fn refuse_unfinished(tree: &mut Tree<'_>, folders: &BTreeSet<PathBuf>) -> Result<()> {
    for folder in folders {
        let inside = folder.ancestors().find(|folder| name_of(folder) == TEMPORARY);
        let temporary = inside.map_or_else(|| folder.join(TEMPORARY), Path::to_owned);
        if tree.has(&temporary).unwrap_or(false) {
            return Err(FolderError::Temporary(tree.name(&temporary)).into());
        }
        if tree.has(&folder.join("_spark_metadata")).unwrap_or(false) {
            return Err(FolderError::Stream(tree.name(folder)).into());
        }
    }
    Ok(())
}

/// Refuses the parts in a folder if Databricks has started their transaction, but not committed it.
///
/// Parts that name no `transaction` may belong to any. A bucket is not listed only for them.
pub(super) fn refuse_uncommitted(
    tree: &mut Tree<'_>,
    folder: &Path,
    transaction: Option<&str>,
) -> Result<()> {
    let names = match transaction {
        Some(id) => vec![format!("{STARTED}{id}").into()],
        None if tree.knows(folder) => tree.names(folder).unwrap_or_default(),
        None => Vec::new(),
    };
    for id in names.iter().filter_map(|name| name.to_str()?.strip_prefix(STARTED)).filter(|id| is_number(id))
    {
        let (started, committed) = (folder.join(format!("{STARTED}{id}")), format!("{COMMITTED}{id}"));
        if tree.has(&started).unwrap_or(false) && !tree.has(&folder.join(&committed))? {
            return Err(FolderError::Uncommitted { started: tree.name(&started), committed }.into());
        }
    }
    Ok(())
}

/// Refuses tables whose log decides which files and rows count.
pub(super) fn refuse_lake_tables(tree: &mut Tree<'_>, folders: &BTreeSet<PathBuf>) -> Result<()> {
    for folder in folders {
        if tree.has(&folder.join("_delta_log")).unwrap_or(false) {
            return Err(FolderError::Delta(tree.name(folder)).into());
        }
        if HUDI.iter().any(|name| tree.has(&folder.join(name)).unwrap_or(false)) {
            return Err(FolderError::Hudi(tree.name(folder)).into());
        }
        // Iceberg has the folders `data` and `metadata`.
        let table = folder.parent().filter(|_| name_of(folder) == "data").unwrap_or(folder);
        let names = tree.names(&table.join("metadata")).unwrap_or_default();
        if names.iter().any(|name| name.to_string_lossy().contains(".metadata.json")) {
            return Err(FolderError::Iceberg(tree.name(table)).into());
        }
    }
    Ok(())
}
