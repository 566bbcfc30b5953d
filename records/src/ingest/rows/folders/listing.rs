//! The files that a search has found.

use std::collections::HashMap;
use std::fs::File;
use std::path::PathBuf;

use hollowcast::Result;

use super::error::FolderError;
use super::output::name_of;
use super::tree::Entry;
use super::{FileSearch, commits, members};
use crate::ingest::bytes::Format;
use crate::ingest::bytes::typed::Typed;
use crate::ingest::rows::{PartitionColumn, Source, open_file};

/// Bounds the open files, because each partition can have many commit files.
const COMMITS_AT_ONCE: usize = 64;

/// The files of an input at one time. Two listings differ if a file was added, written to, replaced or removed.
#[derive(Clone, Debug)]
pub struct Listing {
    pub(super) search: FileSearch,
    pub(super) files: Vec<Listed>,
    /// The commit files of Databricks. They are read with the others, so that polling downloads nothing.
    pub(super) commits: Vec<Listed>,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Listed {
    pub(super) type_name: Option<String>,
    /// The index of its bucket in the search.
    pub(super) bucket: Option<usize>,
    pub(super) path: PathBuf,
    /// The path or pattern inside the file, which is then an archive.
    pub(super) member: Option<PathBuf>,
    /// The beginning of the path that the user has spelled out.
    pub(super) named: PathBuf,
    /// The path or URL, for messages.
    pub(super) name: String,
    pub(super) entry: Entry,
    /// Whether it is one of a set. A file on its own may be replaced while it is open.
    pub(super) is_output: bool,
    /// See [`Origin::is_unchecked_part`].
    pub(super) is_unchecked_part: bool,
}

/// What a source knows from the search that found it.
#[derive(Debug, Default)]
pub(crate) struct Origin {
    pub(crate) partition: Vec<PartitionColumn>,
    /// Names the skipped files of an archive. Only its first source has it.
    pub(crate) note: Option<String>,
    /// Tells how to read one of several files of an archive. Only its first source has it.
    /// The name of a file completes it.
    pub(crate) archive_advice: Option<String>,
    /// Whether the file is named like a part of Databricks, but the commit files that may remove it were not read.
    pub(crate) is_unchecked_part: bool,
    /// Only the first source of a listing has it.
    listing: Option<Listing>,
}

impl Origin {
    /// Searches again, and fails if the files are not the listed ones. Blocks.
    pub(crate) fn ensure_unchanged(&self) -> Result<()> {
        let Some(before) = &self.listing else { return Ok(()) };
        let now = before.search.list()?;
        match before.first_not_in(&now).or_else(|| now.first_not_in(before)) {
            Some(file) => Err(FolderError::Changed(file.name.clone()).into()),
            None => Ok(()),
        }
    }
}

impl PartialEq for Listing {
    fn eq(&self, other: &Self) -> bool {
        self.files == other.files
    }
}

impl Listing {
    /// Returns the names of the files, without their folders.
    #[must_use]
    pub fn names(&self) -> Vec<String> {
        self.files.iter().map(|file| name_of(&file.path).into_owned()).collect()
    }

    /// Returns the latest modification time of the files, in milliseconds since 1970.
    #[must_use]
    pub fn modified_ms(&self) -> Option<i64> {
        let times = self.files.iter().filter_map(|file| match &file.entry {
            Entry::File { modified: (seconds, nanos), .. } => {
                Some(seconds.saturating_mul(1000).saturating_add(nanos / 1_000_000))
            }
            Entry::Object(object) => Some(object.modified_ms()),
            _ => None,
        });
        times.max()
    }

    /// Opens the files, with the columns that their paths state. Those in buckets are downloaded. Blocks.
    ///
    /// A publication of these sources fails if the listing has changed by the time that all of them are read.
    pub fn open(&self, format: Option<Format>) -> Result<Vec<Typed<Source>>> {
        self.refuse_overwritten_parts()?;
        let mut sources = Vec::new();
        self.open_each(&self.files, |file, name, content| {
            for mut value in members::open(name, content, file.member.as_deref(), format)? {
                let mut outer = PartitionColumn::all_of(&file.path, &file.named);
                outer.retain(|column| value.origin.partition.iter().all(|inner| inner.name != column.name));
                value.origin.partition.splice(..0, outer);
                value.origin.is_unchecked_part |= file.is_unchecked_part;
                value.origin.listing = sources.is_empty().then(|| self.clone());
                sources.push(Typed { type_name: file.type_name.clone(), value });
            }
            Ok(())
        })?;
        let mut types = HashMap::<_, Vec<_>>::new();
        for Typed { type_name, value } in &mut sources {
            types.entry(&*type_name).or_default().push(&mut value.origin.partition);
        }
        types.into_values().for_each(|mut files| PartitionColumn::find_matches(&mut files));
        Ok(sources)
    }

    fn refuse_overwritten_parts(&self) -> Result<()> {
        let parts: HashMap<_, _> =
            self.files.iter().map(|file| ((file.bucket, file.path.clone()), &file.name)).collect();
        let check = |commit: &Listed, name: String, content| {
            let removed = commits::removed_parts(&commit.path, content)
                .map_err(|reason| FolderError::UnreadCommit { name: name.clone(), reason })?;
            for path in removed {
                if let Some(&part) = parts.get(&(commit.bucket, path)) {
                    return Err(FolderError::Overwritten { part: part.clone(), commit: name }.into());
                }
            }
            Ok(())
        };
        self.commits.chunks(COMMITS_AT_ONCE).try_for_each(|commits| self.open_each(commits, check))
    }

    /// Passes each of the `files` to `read`, with its name and its content.
    fn open_each(
        &self,
        files: &[Listed],
        mut read: impl FnMut(&Listed, String, File) -> Result<()>,
    ) -> Result<()> {
        for files in files.chunk_by(|first, second| first.bucket == second.bucket) {
            let mut copies = self.download(files)?.into_iter();
            for file in files {
                let (name, content) = match copies.next() {
                    None => open_file(&file.path)?,
                    Some(Some(copy)) => (file.name.clone(), copy),
                    Some(None) => return Err(FolderError::Changed(file.name.clone()).into()),
                };
                read(file, name, content)?;
            }
        }
        Ok(())
    }

    /// Copies files of one bucket. Files of this machine need no copies.
    fn download(&self, files: &[Listed]) -> Result<Vec<Option<File>>> {
        let Some(bucket) = files[0].bucket else { return Ok(Vec::new()) };
        let objects = files.iter().map(|file| match &file.entry {
            Entry::Object(object) => object.clone(),
            _ => unreachable!("the files of a bucket are objects"),
        });
        self.search.buckets()[bucket].files.download(objects.collect())
    }

    fn first_not_in(&self, other: &Self) -> Option<&Listed> {
        let others: HashMap<_, _> =
            other.files.iter().map(|file| (file.name.as_str(), &file.entry)).collect();
        self.files.iter().find(|file| file.is_output && others.get(file.name.as_str()) != Some(&&file.entry))
    }
}
