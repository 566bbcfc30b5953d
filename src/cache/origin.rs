//! The id of the dataset at a URL. Without it, a consumer that starts without a network does not know which served state belongs to its dataset.
//!
//! A file in `origins/` is one line: the dataset id, a space, and the URL. An empty file with the extension `retired` marks a deleted dataset.
//! One with the extension `purged` has the id and the floor of the last complete purge. One with the extension `omitted` has
//! the columns that the dataset omits, so that a producer does not publish them if the dataset vanishes from its store.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::{fs, io};

use super::error::if_usable;
use super::signed::SIGNED;
use super::{CacheError, StateDirectory};
use crate::identifiers::{ContentHash, DatasetId, Version};
use crate::schema::FieldsByType;
use crate::store::{Dataset, Store};

impl StateDirectory {
    /// Returns the id of the dataset that was last seen at `url`.
    ///
    /// # Errors
    /// [`CacheError`] if this process cannot open another file. An unreadable file counts as missing.
    pub fn dataset_at(&self, url: &str) -> Result<Option<DatasetId>, CacheError> {
        let path = self.origin_path(url);
        let content = if_usable("read", &path, fs::read(&path))?;
        Ok(content.and_then(|content| parse(std::str::from_utf8(&content).ok()?, url)))
    }

    /// Records that `dataset` is at `url`.
    ///
    /// # Errors
    /// [`CacheError`] if the file cannot be written.
    pub fn note_dataset_at(&self, url: &str, dataset: DatasetId) -> Result<(), CacheError> {
        if self.dataset_at(url)? == Some(dataset) {
            return Ok(());
        }
        self.ensure_exists()?;
        self.write_file(&self.origin_path(url), content_of(dataset, url).as_bytes())
    }

    /// Returns the datasets directly below `store` that were served from this directory, and are not retired. Needs no network.
    #[must_use]
    pub fn datasets_in(&self, store: &Store) -> Vec<Dataset> {
        self.origins_in(store).into_iter().filter(|dataset| !self.is_retired(dataset)).collect()
    }

    /// Tells whether a reader of a `/*` has retired `dataset`, and none has found it in the store since.
    #[must_use]
    pub fn is_retired(&self, dataset: &Dataset) -> bool {
        self.retired_path(dataset).exists()
    }

    /// Records that `dataset` was deleted. A consumer that names it can still start from this directory.
    pub fn note_retired(&self, dataset: &Dataset) -> Result<(), CacheError> {
        self.ensure_exists()?;
        self.write_file(&self.retired_path(dataset), b"")
    }

    /// Records that a retired dataset was loaded from the store again.
    pub fn note_restored(&self, dataset: &Dataset) -> Result<(), CacheError> {
        remove_if_present(&self.retired_path(dataset))
    }

    /// Returns the columns that the dataset at `url` omitted when this host last published it.
    pub(crate) fn omissions_at(&self, url: &str) -> Result<FieldsByType, CacheError> {
        let path = self.omitted_path(url);
        let content = if_usable("read", &path, fs::read_to_string(&path))?;
        Ok(content.as_deref().and_then(FieldsByType::from_json).unwrap_or_default())
    }

    /// Records the columns that the dataset at `url` omits.
    pub(crate) fn note_omissions_at(&self, url: &str, columns: &FieldsByType) -> Result<(), CacheError> {
        let path = self.omitted_path(url);
        if !columns.has_fields() {
            return remove_if_present(&path);
        }
        if self.omissions_at(url)? == *columns {
            Ok(())
        } else {
            self.write_file(&path, columns.to_json().as_bytes())
        }
    }

    fn omitted_path(&self, url: &str) -> PathBuf {
        self.origin_path(url).with_extension("omitted")
    }

    /// Tells whether the versions of the dataset at `url` were purged up to `floor`.
    pub(crate) fn is_purged(&self, url: &str, dataset: DatasetId, floor: Version) -> bool {
        fs::read_to_string(self.purged_path(url)).is_ok_and(|content| content == purged(dataset, floor))
    }

    /// Records a purge, so that the next start need not repeat it.
    pub(crate) fn note_purged(
        &self,
        url: &str,
        dataset: DatasetId,
        floor: Version,
    ) -> Result<(), CacheError> {
        self.ensure_exists()?;
        self.write_file(&self.purged_path(url), purged(dataset, floor).as_bytes())
    }

    fn purged_path(&self, url: &str) -> PathBuf {
        self.origin_path(url).with_extension("purged")
    }

    fn retired_path(&self, dataset: &Dataset) -> PathBuf {
        self.origin_path(&dataset.identity()).with_extension("retired")
    }

    fn origins_in(&self, store: &Store) -> Vec<Dataset> {
        let dataset_of = |file: fs::DirEntry| {
            let content = fs::read_to_string(file.path()).ok()?;
            store.dataset_by_identity(content.strip_suffix('\n')?.split_once(' ')?.1)
        };
        let folders = [self.path().join("origins"), self.path().join(SIGNED).join("origins")];
        let files = folders.iter().flat_map(fs::read_dir).flatten().flatten();
        let mut datasets: Vec<_> = files.filter_map(dataset_of).collect();
        datasets.sort_by(|left, right| left.name().cmp(right.name()));
        datasets.dedup_by(|left, right| left.name() == right.name());
        datasets
    }

    /// Tells whether another dataset has taken the place of `dataset` at the URL whose hash is `url_hash`.
    pub(super) fn is_replaced_at(&self, url_hash: &OsStr, dataset: DatasetId) -> bool {
        let content = fs::read_to_string(self.path().join("origins").join(url_hash)).unwrap_or_default();
        let line = content.strip_suffix('\n').and_then(|line| line.split_once(' '));
        line.and_then(|(_, url)| parse(&content, url)).is_some_and(|current| current != dataset)
    }

    fn origin_path(&self, url: &str) -> PathBuf {
        self.path().join("origins").join(ContentHash::of(url.as_bytes()).to_string())
    }
}

fn remove_if_present(path: &Path) -> Result<(), CacheError> {
    match fs::remove_file(path) {
        Err(source) if source.kind() != io::ErrorKind::NotFound => {
            Err(CacheError::io("remove", path, source))
        }
        _ => Ok(()),
    }
}

fn purged(dataset: DatasetId, floor: Version) -> String {
    format!("{dataset}:{}\n", floor.0)
}

fn content_of(dataset: DatasetId, url: &str) -> String {
    format!("{dataset} {url}\n")
}

/// Returns `None` for an incomplete file: a power failure can truncate it.
fn parse(content: &str, url: &str) -> Option<DatasetId> {
    let digits = content.split(' ').next()?;
    let dataset = DatasetId(u128::from_str_radix(digits, 16).ok()?.to_be_bytes());
    (content == content_of(dataset, url)).then_some(dataset)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cache::StateDirectoryOptions;
    use crate::environment::Environment;

    #[test]
    fn a_dataset_is_found_by_url() {
        let folder = tempfile::tempdir().unwrap();
        let open = || {
            StateDirectory::open(folder.path(), StateDirectoryOptions::default(), Environment::system())
                .unwrap()
        };
        let (movies, actors) = ("memory://1/movies", "memory://1/actors");
        assert_eq!(open().dataset_at(movies).unwrap(), None);
        open().note_dataset_at(movies, DatasetId([1; 16])).unwrap();
        open().note_dataset_at(actors, DatasetId([2; 16])).unwrap();
        open().note_dataset_at(movies, DatasetId([3; 16])).unwrap();
        assert_eq!(open().dataset_at(movies).unwrap(), Some(DatasetId([3; 16])));
        assert_eq!(open().dataset_at(actors).unwrap(), Some(DatasetId([2; 16])));
    }

    #[test]
    fn an_incomplete_file_names_no_dataset() {
        let (url, dataset) = ("memory://1/movies", DatasetId([0x31; 16]));
        let whole = content_of(dataset, url);
        assert_eq!(parse(&whole, url), Some(dataset));
        for end in 0..whole.len() {
            assert_eq!(parse(&whole[..end], url), None, "{end} bytes");
        }
        assert_eq!(parse(&(whole + "\n"), url), None);
    }
}
