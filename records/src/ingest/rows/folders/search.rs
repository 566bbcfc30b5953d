//! Finds the files that paths, patterns and URLs stand for.

use std::collections::{BTreeSet, HashSet};
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use hollowcast::internal::store::{ForeignFiles, SETTING_PREFIX};
use hollowcast::{Dataset, Result};

use super::commits;
use super::error::FolderError;
use super::listing::{Listed, Listing};
use super::output::{self, SUCCESS, folders_of, is_hidden, is_parquet, is_part, name_of};
use super::parts::{is_numbered, is_of_databricks, transaction_of};
use super::pattern::{base_of, matches};
use super::tree::{Bucket, Entry, FOLDER_SUFFIX, Tree};
use crate::ingest::bytes::typed::TypedPath;
use crate::ingest::rows::decoded;

/// The files, folders, patterns and URLs of an input. Cheap to clone.
#[derive(Clone, Debug)]
pub struct FileSearch(Arc<Settings>);

#[derive(Debug)]
struct Settings {
    /// Each with the index of its bucket. A path has no URL in front.
    paths: Vec<(Option<usize>, TypedPath)>,
    buckets: Vec<Bucket>,
    marker: Option<String>,
    dataset: OsString,
    dataset_options: Vec<(String, String)>,
    /// The local paths that a search has found as they are. While one is missing, it must not turn into a pattern that matches other files.
    names: Mutex<HashSet<PathBuf>>,
}

impl FileSearch {
    /// Prepares a search for the input of `dataset`. With a `marker`, each folder needs a file of this name. Nothing is read yet.
    ///
    /// `options` are for the store of the dataset and for buckets of the same cloud. If the dataset is a local folder, they are for the buckets alone.
    pub fn new(
        paths: impl IntoIterator<Item = TypedPath>,
        marker: Option<String>,
        dataset: &OsStr,
        options: &[(&str, &str)],
    ) -> Result<Self> {
        let cloud_of =
            |url: &str| url.split_once("://").map(|(it, _)| it.to_owned()).filter(|it| it != "file");
        let own_cloud = dataset.to_str().and_then(cloud_of);
        let (mut located, mut buckets) = (Vec::new(), Vec::<Bucket>::new());
        for path in paths {
            let Some((url, value)) = split_url(&path.value) else {
                hollowcast::internal::store::refuse_foreign_path(&path.value)?;
                located.push((None, path));
                continue;
            };
            let known = buckets.iter().position(|bucket| bucket.url == url);
            located.push((known.or(Some(buckets.len())), TypedPath { type_name: path.type_name, value }));
            if known.is_none() {
                let cloud = cloud_of(&url);
                let is_shared = cloud.is_some() && (own_cloud.is_none() || own_cloud == cloud);
                let files = ForeignFiles::open(&format!("{url}/"), if is_shared { options } else { &[] })?;
                buckets.push(Bucket { url, files });
            }
        }
        let are_taken = own_cloud.is_none() && buckets.iter().any(|bucket| cloud_of(&bucket.url).is_some());
        let left = options.iter().filter(|(name, _)| !are_taken || name.starts_with(SETTING_PREFIX));
        let dataset_options = left.map(|&(name, value)| (name.to_owned(), value.to_owned())).collect();
        let dataset = dataset.to_owned();
        Ok(Self(Arc::new(Settings {
            paths: located,
            buckets,
            marker,
            dataset,
            dataset_options,
            names: Mutex::default(),
        })))
    }

    /// Opens the dataset with the options that are meant for it.
    pub fn open_dataset(&self) -> Result<Dataset> {
        let options = self.0.dataset_options.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        Dataset::open_with(&self.0.dataset, &options.collect::<Vec<_>>())
    }

    /// Whether a search sends requests to a store.
    #[must_use]
    pub fn has_buckets(&self) -> bool {
        !self.0.buckets.is_empty()
    }

    pub(super) fn buckets(&self) -> &[Bucket] {
        &self.0.buckets
    }

    /// Finds the files, in the order of the paths and then by name. Blocks.
    ///
    /// # Errors
    /// `Unavailable` if a folder cannot be listed. `Invalid` if it is empty, not complete, or a table of
    /// Delta, Iceberg or Hudi.
    pub fn list(&self) -> Result<Listing> {
        let (mut files, mut commits) = (Vec::new(), Vec::new());
        // What a shell has made of one pattern stands together.
        for paths in self.0.paths.chunk_by(|(first, _), (second, _)| first == second) {
            let bucket = paths[0].0;
            let tree = Tree::new(bucket.map(|at| &self.0.buckets[at]));
            let walk = Walk {
                bucket,
                marker: self.0.marker.as_deref(),
                ..Walk::new(tree, &self.0.names, &mut files)
            };
            commits.extend(walk.run(paths.iter().map(|(_, path)| path))?);
        }
        Ok(Listing { search: self.clone(), files, commits })
    }
}

/// Finds the files of a path or a pattern in an archive.
pub(super) fn files_in(archive: Tree<'_>, pattern: PathBuf) -> Result<Vec<Listed>> {
    let mut files = Vec::new();
    Walk::new(archive, &Mutex::default(), &mut files)
        .run([TypedPath { type_name: None, value: pattern }].iter())?;
    Ok(files)
}

/// Splits a URL into that of its bucket and a path. Returns `None` for a path of this machine.
fn split_url(path: &Path) -> Option<(String, PathBuf)> {
    let (scheme, rest) = path.to_str()?.split_once("://")?;
    let (bucket, key) = match rest.split_once('/') {
        // A password may have a slash. The error that refuses the login can hide it only in the whole URL.
        Some((login, more)) if login.contains(':') && more.contains('@') => (rest, ""),
        parts => parts.unwrap_or((rest, "")),
    };
    let key = if scheme == "file" { decoded(key) } else { key.to_owned() };
    let is_scheme = !scheme.is_empty() && scheme.bytes().all(|byte| byte.is_ascii_alphanumeric());
    is_scheme.then(|| (format!("{scheme}://{bucket}"), Path::new("/").join(key)))
}

/// A path or a pattern.
struct Wanted {
    type_name: Option<String>,
    value: PathBuf,
    /// The path or pattern inside the archives that `value` stands for.
    member: Option<PathBuf>,
}

/// One search in one tree.
struct Walk<'s> {
    tree: Tree<'s>,
    bucket: Option<usize>,
    marker: Option<&'s str>,
    names: &'s Mutex<HashSet<PathBuf>>,
    files: &'s mut Vec<Listed>,
    /// The folders that a job may be writing.
    outputs: BTreeSet<PathBuf>,
    /// The folders above parts, each with the transaction that the name of a part states.
    transactions: BTreeSet<(PathBuf, Option<String>)>,
    /// The folders that may belong to a table of Delta, Iceberg or Hudi.
    tables: BTreeSet<PathBuf>,
    /// The first missing file. It is reported last, because the other refusals explain it.
    refusal: Option<FolderError>,
}

impl<'s> Walk<'s> {
    fn new(tree: Tree<'s>, names: &'s Mutex<HashSet<PathBuf>>, files: &'s mut Vec<Listed>) -> Self {
        let (outputs, transactions, tables) = Default::default();
        Self { tree, bucket: None, marker: None, names, files, outputs, transactions, tables, refusal: None }
    }

    /// Adds the files with records, and returns the commit files of Databricks beside them.
    fn run<'p>(mut self, given: impl Iterator<Item = &'p TypedPath>) -> Result<Vec<Listed>> {
        let given = given.map(|pattern| self.split_at_archive(pattern)).collect::<Result<Vec<_>>>()?;
        let earlier = self.files.len();
        self.add_all(&given)?;
        output::refuse_lake_tables(&mut self.tree, &self.tables)?;
        output::refuse_unfinished(&mut self.tree, &self.outputs)?;
        for (folder, transaction) in &self.transactions {
            output::refuse_uncommitted(&mut self.tree, folder, transaction.as_deref())?;
        }
        for file in self.files[earlier..].iter_mut().filter(|file| is_of_databricks(&file.path)) {
            let is_listed = file.path.parent().is_some_and(|folder| self.tree.knows(folder));
            file.is_unchecked_part = !is_listed || matches!(file.entry, Entry::Member { .. });
        }
        match self.refusal {
            Some(refusal) => Err(refusal.into()),
            None => self.commit_files(),
        }
    }

    fn commit_files(&mut self) -> Result<Vec<Listed>> {
        let mut files = Vec::new();
        for path in commits::find(&mut self.tree, &self.transactions)? {
            if let entry @ (Entry::File { .. } | Entry::Object(_)) = self.tree.entry(&path)? {
                files.push(Listed {
                    type_name: None,
                    bucket: self.bucket,
                    member: None,
                    named: path.clone(),
                    name: self.tree.name(&path),
                    path,
                    entry,
                    is_output: true,
                    is_unchecked_part: false,
                });
            }
        }
        Ok(files)
    }

    /// Finds the archive in a path such as `feed.zip/stops.txt`.
    fn split_at_archive(&mut self, given: &TypedPath) -> Result<Wanted> {
        let wanted = |value: &Path, member| Wanted {
            type_name: given.type_name.clone(),
            value: value.to_owned(),
            member,
        };
        for outer in given.value.ancestors().skip(1) {
            let mut is_archive = self.tree.is_local() && outer.is_file();
            if !is_archive && outer.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("zip"))
            {
                let paths = matches(&mut self.tree, outer)?;
                is_archive = paths
                    .iter()
                    .all(|path| matches!(self.tree.entry(path), Ok(Entry::File { .. } | Entry::Object(_))));
            }
            if is_archive {
                return Ok(wanted(outer, given.value.strip_prefix(outer).ok().map(Path::to_owned)));
            }
        }
        Ok(wanted(&given.value, None))
    }

    fn add_all(&mut self, given: &[Wanted]) -> Result<()> {
        let mut found = Vec::new();
        for pattern in given {
            for path in self.paths_of(&pattern.value)? {
                let is_input = self.tree.is_local() && path == Path::new("-");
                let entry = if is_input { Entry::Other } else { self.tree.entry(&path)? };
                found.push((pattern, path, entry));
            }
        }
        let paths: Vec<_> =
            found.iter().map(|(_, path, it)| (path.as_path(), *it == Entry::Folder)).collect();
        let (notes, mut walked) = (output::notes_among(&paths), HashSet::<&Path>::new());
        for (pattern, path, entry) in &found {
            let is_match = *path != pattern.value;
            // `**` matches a folder and what is in it.
            let is_known = is_match && path.ancestors().any(|folder| walked.contains(folder));
            // A shell passes an owner file beside its workbook.
            let is_owner = (is_match || found.len() > 1) && output::is_owner_file(path, entry);
            if is_known || is_owner || notes.contains(path) || self.is_marker(path) {
                continue;
            }
            if *entry != Entry::Folder {
                self.add_file(pattern, path, entry.clone(), is_match || is_part(path))?;
                continue;
            }
            let before = self.files.len();
            self.add_folder(pattern, path)?;
            walked.extend(is_match.then_some(path.as_path()));
            // A shell also passes the folders of empty partitions.
            if self.files.len() == before && !output::is_partition(path) {
                self.refusal.get_or_insert(FolderError::Empty(self.tree.name(path)));
            }
        }
        let types: HashSet<_> = self.files.iter().map(|file| &file.type_name).collect();
        if let Some((_, path, _)) = found.iter().find(|(pattern, ..)| !types.contains(&pattern.type_name)) {
            self.refusal.get_or_insert(FolderError::Empty(self.tree.name(path)));
        }
        Ok(())
    }

    fn paths_of(&mut self, pattern: &Path) -> Result<Vec<PathBuf>> {
        let mut names = self.names.lock().unwrap_or_else(PoisonError::into_inner);
        if self.tree.is_local() && pattern.exists() {
            names.insert(pattern.to_owned());
        }
        if names.contains(pattern) { Ok(vec![pattern.to_owned()]) } else { matches(&mut self.tree, pattern) }
    }

    fn add_folder(&mut self, pattern: &Wanted, folder: &Path) -> Result<()> {
        self.outputs.insert(folder.to_owned());
        self.tables.insert(folder.to_owned());
        for name in self.tree.names(folder)? {
            let path = folder.join(name);
            if is_hidden(&path) || self.is_marker(&path) {
                continue;
            }
            if self.tree.is_folder(&path)? {
                self.add_folder(pattern, &path)?;
            } else {
                let entry = self.tree.entry(&path)?;
                if !output::is_owner_file(&path, &entry) {
                    self.add_file(pattern, &path, entry, true)?;
                }
            }
        }
        Ok(())
    }

    /// `is_output` tells that the file is one of a set, which must be complete as a whole.
    fn add_file(&mut self, pattern: &Wanted, path: &Path, entry: Entry, is_output: bool) -> Result<()> {
        let (folders, name) = (folders_of(path, &base_of(&pattern.value)), self.tree.name(path));
        let owned = || folders.iter().map(|folder| folder.to_path_buf());
        if is_output {
            self.outputs.extend(owned());
            self.transactions.extend(owned().map(|folder| (folder, transaction_of(path))));
        }
        if is_parquet(path) {
            self.tables.extend(owned());
        }
        if let Some(marker) = self.marker
            && !self.has_beside(&folders, marker)
        {
            let marker = folders.last().map_or_else(|| PathBuf::from(marker), |table| table.join(marker));
            self.refusal.get_or_insert(FolderError::NoMarker(self.tree.name(&marker)));
        }
        if self.bucket.is_some() && entry == Entry::Other {
            return Err(FolderError::Missing(name).into());
        }
        // Opening a pipe waits for a writer, which may never come.
        if entry == Entry::Other && path != pattern.value && path.exists() {
            return Err(FolderError::NoFile(name).into());
        }
        // Spark and warehouses write an empty file of CSV or JSON for a task without rows.
        if entry.is_empty_file()
            && (is_part(path) || is_numbered(path))
            && self.has_beside(&folders, self.marker.unwrap_or(SUCCESS))
        {
            return Ok(());
        }
        self.files.push(Listed {
            type_name: pattern.type_name.clone(),
            bucket: self.bucket,
            path: path.to_owned(),
            member: pattern.member.clone(),
            named: if path.starts_with(&pattern.value) {
                pattern.value.clone()
            } else {
                base_of(&pattern.value)
            },
            name,
            entry,
            is_output: is_output || self.marker.is_some(),
            is_unchecked_part: false,
        });
        Ok(())
    }

    fn has_beside(&mut self, folders: &[&Path], name: &str) -> bool {
        folders.iter().rev().any(|folder| self.tree.has(&folder.join(name)).unwrap_or(false))
    }

    /// Whether a file only marks a complete output, or a folder.
    fn is_marker(&self, path: &Path) -> bool {
        let name = name_of(path);
        name.ends_with(FOLDER_SUFFIX) || self.marker.is_some_and(|marker| name == marker)
    }
}
