//! The files of this machine, of a bucket or of an archive, behind the same questions.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

use hollowcast::Result;
use hollowcast::internal::store::{ForeignFile, ForeignFiles};

use super::error::FolderError;

/// The end of the name of a file that EMR and Hadoop write in place of a folder.
pub(super) const FOLDER_SUFFIX: &str = "_$folder$";

/// What a path leads to. A file has what changes when it is written to or replaced.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Entry {
    Folder,
    File {
        device: u64,
        inode: u64,
        bytes: u64,
        modified: (i64, i64),
        /// The time of the last change of status. Unlike the modification time, a program cannot set it.
        changed: (i64, i64),
    },
    Object(ForeignFile),
    /// A file in an archive.
    Member {
        index: usize,
        is_empty: bool,
    },
    /// Something that only opening can tell more about: a pipe, or a file that is missing or out of reach.
    Other,
}

impl Entry {
    pub(super) fn is_empty_file(&self) -> bool {
        match self {
            Self::File { bytes, .. } => *bytes == 0,
            Self::Object(object) => object.bytes() == 0,
            Self::Member { is_empty, .. } => *is_empty,
            _ => false,
        }
    }
}

/// A bucket, whose paths begin with a slash.
#[derive(Clone, Debug)]
pub(super) struct Bucket {
    /// Without a slash at its end.
    pub(super) url: String,
    pub(super) files: ForeignFiles,
}

/// Files and folders during one search.
#[derive(Default)]
pub(super) struct Tree<'b> {
    /// The name of the bucket or archive; `None` for the files of this machine.
    root: Option<&'b str>,
    bucket: Option<&'b Bucket>,
    /// The paths of the bucket that were listed, each with everything below it.
    listed: Vec<PathBuf>,
    entries: BTreeMap<PathBuf, Entry>,
}

impl<'b> Tree<'b> {
    pub(super) fn new(bucket: Option<&'b Bucket>) -> Self {
        Self { root: bucket.map(|bucket| bucket.url.as_str()), bucket, ..Self::default() }
    }

    pub(super) fn of_archive(name: &'b str, entries: BTreeMap<PathBuf, Entry>) -> Self {
        Self { root: Some(name), entries, ..Self::default() }
    }

    pub(super) fn is_local(&self) -> bool {
        self.root.is_none()
    }

    /// Returns a path for messages.
    pub(super) fn name(&self, path: &Path) -> String {
        format!("{}{}", self.root.unwrap_or_default(), or_current(path).display())
    }

    /// Whether there is anything at `path`, if only a link that leads nowhere.
    pub(super) fn has(&mut self, path: &Path) -> Result<bool> {
        if !self.is_local() {
            return Ok(self.entry(path)? != Entry::Other);
        }
        match fs::symlink_metadata(or_current(path)) {
            Ok(_) => Ok(true),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
            Err(error) => Err(self.unlisted(path.parent().unwrap_or(path), error)),
        }
    }

    pub(super) fn entry(&mut self, path: &Path) -> Result<Entry> {
        if !self.is_local() {
            self.list(path)?;
            return Ok(self.entries.get(path).cloned().unwrap_or(Entry::Other));
        }
        Ok(match fs::metadata(or_current(path)) {
            Ok(folder) if folder.is_dir() => Entry::Folder,
            Ok(file) if file.is_file() => Entry::File {
                device: file.dev(),
                inode: file.ino(),
                bytes: file.len(),
                modified: (file.mtime(), file.mtime_nsec()),
                changed: (file.ctime(), file.ctime_nsec()),
            },
            _ => Entry::Other,
        })
    }

    /// Fails for a link that leads nowhere, such as one to a volume that is not mounted.
    pub(super) fn is_folder(&mut self, path: &Path) -> Result<bool> {
        match self.root {
            Some(_) => Ok(self.entry(path)? == Entry::Folder),
            None => Ok(fs::metadata(or_current(path)).map_err(|error| self.unlisted(path, error))?.is_dir()),
        }
    }

    /// Returns the names in a folder, sorted: of several errors, each search then reports the same one.
    pub(super) fn names(&mut self, folder: &Path) -> Result<Vec<OsString>> {
        if !self.is_local() {
            self.list(folder)?;
            let after = self.entries.range(folder.to_owned()..).map(|(path, _)| path);
            let below = after.take_while(|path| path.starts_with(folder));
            let inside = below.filter(|path| path.parent() == Some(folder));
            return Ok(inside.filter_map(|path| Some(path.file_name()?.to_owned())).collect());
        }
        let read = || -> io::Result<Vec<OsString>> {
            fs::read_dir(or_current(folder))?.map(|entry| entry.map(|entry| entry.file_name())).collect()
        };
        let mut names = read().map_err(|error| self.unlisted(folder, error))?;
        // Many volumes have this folder, which only root can list.
        names.retain(|name| name != "lost+found");
        names.sort();
        Ok(names)
    }

    /// Whether questions about `path` need no further request.
    pub(super) fn knows(&self, path: &Path) -> bool {
        self.bucket.is_none() || self.listed.iter().any(|listed| path.starts_with(listed))
    }

    /// Lists all of the bucket below `path`, unless that is known.
    fn list(&mut self, path: &Path) -> Result<()> {
        let Some(bucket) = self.bucket.filter(|_| !self.knows(path)) else { return Ok(()) };
        let key: PathBuf = path.components().collect();
        for (key, file) in bucket.files.list(&key.to_string_lossy())? {
            // Some programs write an empty object for a folder: with its name, or with this suffix.
            let (key, file) = match key.strip_suffix(FOLDER_SUFFIX) {
                Some(folder) => (folder, None),
                None => (key.as_str(), file),
            };
            let found = Path::new("/").join(key);
            for folder in found.ancestors().skip(usize::from(file.is_some())) {
                self.entries.insert(folder.to_owned(), Entry::Folder);
            }
            let is_partition = key.rsplit('/').next().is_some_and(|name| name.contains('='));
            match file {
                Some(file) if is_partition && file.bytes() == 0 => {
                    self.entries.insert(found, Entry::Folder);
                }
                Some(file) => _ = self.entries.entry(found).or_insert(Entry::Object(file)),
                None => {}
            }
        }
        self.listed.push(path.to_owned());
        Ok(())
    }

    fn unlisted(&self, folder: &Path, reason: io::Error) -> hollowcast::Error {
        FolderError::Unlisted { folder: self.name(folder), reason }.into()
    }
}

fn or_current(folder: &Path) -> &Path {
    if folder.as_os_str().is_empty() { Path::new(".") } else { folder }
}
