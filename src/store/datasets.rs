//! Lists the datasets of a store.

use futures::{StreamExt, TryStreamExt, future, stream};
use object_store::ObjectMeta;

use super::{Dataset, ObjectKind, REQUESTS, Store, StoreError};
use crate::error::{Classify, ErrorKind, Result};

/// The number of names among which a log must have an entry. It is one page of a listing.
const FIRST_NAMES: usize = 1000;

impl Store {
    /// Lists the datasets in this store, in ascending order of their names. Datasets in deeper folders are not found.
    ///
    /// Costs a request for the names, and one for each folder. Folders that this process may not read are left out.
    ///
    /// # Errors
    /// `Invalid` or `Unavailable` if the store cannot be listed. A folder that does not exist has no datasets.
    pub async fn datasets(&self) -> Result<Vec<Dataset>> {
        let datasets = self.folders().await?.into_iter().map(|folder| async move {
            match folder.exists().await {
                Err(error) if error.kind() == ErrorKind::Invalid => {
                    tracing::debug!(dataset = %folder, %error, "a folder without access is left out");
                    Ok(None)
                }
                exists => Ok::<_, StoreError>(exists?.then_some(folder)),
            }
        });
        let found = stream::iter(datasets.collect::<Vec<_>>()).buffered(REQUESTS);
        Ok(found.try_filter_map(future::ok).try_collect().await?)
    }
}

/// Methods of [`Store`] that only Hollowcast's own crates use.
pub trait StoreFolders {
    /// Lists the folders of this store as if each were a dataset, sorted by name.
    async fn folders(&self) -> Result<Vec<Dataset>, StoreError>;
}

impl StoreFolders for Store {
    async fn folders(&self) -> Result<Vec<Dataset>, StoreError> {
        // Retries belong to datasets, so the store is taken for one.
        let whole = Dataset::new(self.clone(), self.prefix.clone());
        let listed = whole.list_children(&self.prefix).await?;
        let mut folders: Vec<_> =
            listed.folders.into_iter().map(|folder| Dataset::new(self.clone(), folder)).collect();
        folders.sort_unstable_by(|left, right| left.name().cmp(right.name()));
        Ok(folders)
    }
}

impl Dataset {
    /// Tells whether the dataset has a log. Costs one request, however long the log is.
    pub async fn exists(&self) -> Result<bool, StoreError> {
        self.has_any(ObjectKind::Log).await
    }

    /// Tells whether the folder has a manifest, with or without a log. Costs one request.
    #[doc(hidden)]
    pub async fn has_manifests(&self) -> Result<bool, StoreError> {
        self.has_any(ObjectKind::Manifests).await
    }

    async fn has_any(&self, kind: ObjectKind) -> Result<bool, StoreError> {
        let folder = self.folder(kind);
        // Other names can come first, such as the empty object that some programs write for each folder.
        let is_object = |object: ObjectMeta| future::ready(self.name_of(&object.location).is_some());
        self.retry(&folder, || self.store().client().list(Some(&folder)).take(FIRST_NAMES).try_any(is_object))
            .await
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use bytes::Bytes;

    use super::*;
    use crate::identifiers::Sequence;
    use crate::store::ObjectName;
    use crate::store::objects::DatasetObjects;

    async fn names(store: &Store) -> Vec<String> {
        store.datasets().await.expect("lists").iter().map(|dataset| dataset.name().to_owned()).collect()
    }

    async fn assert_lists_datasets(store: &Store) {
        assert_eq!(names(store).await, Vec::<String>::new());
        let entry = ObjectName::LogEntry(Sequence(7));
        let entries = [("movies", entry), ("Flughäfen", entry), ("a%20b", entry), ("deep/er", entry)];
        for (name, object) in entries.into_iter().chain([("hints only", ObjectName::AnnouncedHint)]) {
            let dataset = store.dataset(name).expect("a name");
            dataset.put(&object, Bytes::from_static(b"x")).await.expect("puts");
        }
        assert_eq!(names(store).await, ["Flughäfen", "a%20b", "movies"]);
        for dataset in store.datasets().await.expect("lists") {
            assert_eq!(dataset.url(), store.dataset(dataset.name()).expect("a name").url());
            assert_eq!(dataset.get(&entry, 9).await.expect("reads"), "x");
        }
    }

    #[tokio::test]
    async fn a_store_in_memory_lists_its_datasets() {
        assert_lists_datasets(&Store::memory()).await;
    }

    #[tokio::test]
    async fn a_folder_lists_its_datasets() {
        let parent = tempfile::tempdir().expect("a temporary folder");
        let store = Store::local(parent.path().join("sets")).expect("a path");
        assert_lists_datasets(&store).await;
        fs::create_dir_all(parent.path().join("sets/service/log")).expect("creates");
        fs::write(parent.path().join("sets/service/log/today.txt"), b"x").expect("writes");
        fs::write(parent.path().join("sets/readme"), b"x").expect("writes");
        assert_eq!(names(&store).await.len(), 3);
    }
}
