//! Names the sections that a later process needs although no recorded state has them.
//!
//! A **reservation** is a file with one section name on each line. It only keeps its sections from being
//! [trimmed](super::trim). The budget, a full disk and a purge ignore it. A reservation
//! that is lost or damaged therefore costs a download or a computation at most.

use std::fmt::Write;
use std::fs::{self, File};
use std::path::PathBuf;

use super::error::if_usable;
use super::served::choice_of;
use super::{CacheError, SectionName, StateDirectory, old_names};
use crate::identifiers::ContentHash;
use crate::schema::TypeFilter;

const RESERVED: &str = "reserved";
/// Downloads have their own folder, because each refresh lists it.
const DOWNLOADS: &str = "downloads";
const PREVIOUS: &str = "previous";
const PRODUCER: &str = "producer";

/// What sections are reserved for. A reservation replaces the last one with the same purpose.
#[derive(Clone, Debug)]
pub(crate) enum Purpose {
    /// The version that was recorded for this ring before the current version.
    Previous { ring: String },
    /// The indexes of the consumers with this name.
    Indexes { name: String },
    /// The version to which a consumer with this name has pinned itself, and its indexes.
    Pinned { name: String },
    /// The version on which a producer builds the next version.
    Producer,
    /// A snapshot whose download has begun.
    Snapshot,
    /// The delta with this name, whose download has begun.
    Delta { blob: String },
}

/// The reservations of the processes that load the same types from the same URL.
pub(crate) struct Reservations {
    directory: StateDirectory,
    /// The beginning of the names of their files.
    prefix: String,
}

impl Reservations {
    pub(crate) fn of(directory: &StateDirectory, url: &str, filter: &TypeFilter) -> Self {
        let prefix = ContentHash::of(choice_of(url, filter).as_bytes()).to_string();
        Self { directory: directory.clone(), prefix }
    }

    /// Reserves `sections`, unless there are none. A failure is only logged.
    pub(crate) fn write(&self, purpose: &Purpose, sections: impl IntoIterator<Item = SectionName>) {
        let mut text = String::new();
        for name in sections {
            let _ = writeln!(text, "{name}");
        }
        if text.is_empty() {
            return;
        }
        let (directory, (folder, file)) = (&self.directory, self.place_of(purpose));
        let path = folder.join(file);
        if fs::read(&path).is_ok_and(|known| known == text.as_bytes()) {
            return File::open(&path).iter().for_each(old_names::renew);
        }
        let written =
            directory.create_folder(&folder).and_then(|()| directory.write_file(&path, text.as_bytes()));
        if let Err(error) = written {
            tracing::info!(%error, "cannot reserve sections; they may be evicted before their next use");
        }
    }

    /// Ends the reservations of all downloads, because a version was loaded.
    pub(crate) fn end_downloads(&self) {
        for file in fs::read_dir(self.directory.path().join(DOWNLOADS)).into_iter().flatten().flatten() {
            if file.file_name().to_string_lossy().starts_with(&self.prefix) {
                let _ = fs::remove_file(file.path());
            }
        }
    }

    /// Returns the folder and the name of a file.
    fn place_of(&self, purpose: &Purpose) -> (PathBuf, String) {
        let (folder, owner, extension) = match purpose {
            Purpose::Previous { ring } => (RESERVED, ring.as_str(), PREVIOUS),
            Purpose::Indexes { name } => (RESERVED, name.as_str(), "indexes"),
            Purpose::Pinned { name } => (RESERVED, name.as_str(), "pinned"),
            Purpose::Producer => (RESERVED, "", PRODUCER),
            Purpose::Snapshot => (DOWNLOADS, "", "snapshot"),
            Purpose::Delta { blob } => (DOWNLOADS, blob.as_str(), "delta"),
        };
        let file = format!("{}-{}.{extension}", self.prefix, ContentHash::of(owner.as_bytes()));
        (self.directory.path().join(folder), file)
    }
}

impl StateDirectory {
    /// Returns the reserved sections of all datasets, and deletes the reservations that have expired.
    ///
    /// A previous version and the base of a producer do not expire, just as a recorded state does not.
    pub(super) fn reserved_sections(&self) -> Result<Vec<SectionName>, CacheError> {
        let mut sections = Vec::new();
        for folder in [RESERVED, DOWNLOADS].map(|name| self.path().join(name)) {
            for path in old_names::old_files(&folder) {
                if path.extension().is_none_or(|kind| kind != PREVIOUS && kind != PRODUCER) {
                    let _ = fs::remove_file(path);
                }
            }
            let files = if_usable("list", &folder, fs::read_dir(&folder))?;
            for path in files.into_iter().flatten().flatten().map(|file| file.path()) {
                let bytes = if_usable("read", &path, fs::read(&path))?.unwrap_or_default();
                sections.extend(String::from_utf8_lossy(&bytes).lines().filter_map(SectionName::parse));
            }
        }
        Ok(sections)
    }
}
