//! The numbered objects in `rules/` and `mirror/`. They have no [`ObjectName`](super::ObjectName), so no retention lists them.

use bytes::Bytes;
use object_store::path::Path;
use object_store::{Attributes, ObjectMeta, ObjectStoreExt};

use super::{Dataset, StoreError};

const FOLDER: &str = "rules";

impl Dataset {
    pub(crate) fn path_of_numbered(&self, folder: &str, number: u64) -> Path {
        self.path_of(&format!("{folder}/{number:020}"))
    }

    pub(crate) fn path_of_rules(&self, number: u64) -> Path {
        self.path_of_numbered(FOLDER, number)
    }

    /// The place of a revision, for messages.
    pub(crate) fn place_of_rules(&self, number: u64) -> String {
        self.store().describe(&self.path_of_rules(number))
    }

    /// Lists the revisions in ascending order.
    pub(crate) async fn list_rules(&self) -> Result<Vec<(u64, ObjectMeta)>, StoreError> {
        self.list_numbered(FOLDER).await
    }

    /// Lists the numbered objects of the folder called `name` in ascending order.
    pub(crate) async fn list_numbered(&self, name: &str) -> Result<Vec<(u64, ObjectMeta)>, StoreError> {
        let objects = self.list_objects(&self.path_of(name)).await?;
        let numbered = objects.into_iter().filter_map(|object| {
            let number = object.location.filename()?.parse().ok()?;
            (object.location == self.path_of_numbered(name, number)).then_some((number, object))
        });
        let mut numbered: Vec<_> = numbered.collect();
        numbered.sort_unstable_by_key(|(number, _)| *number);
        Ok(numbered)
    }

    /// Reads a revision, or returns `None` if it does not exist.
    pub(crate) async fn find_rules(&self, number: u64, limit: u64) -> Result<Option<Bytes>, StoreError> {
        self.find_at(&self.path_of_rules(number), limit).await
    }

    /// Creates a revision if it does not exist. Returns whether the stored one is this one.
    pub(crate) async fn create_rules(
        &self,
        number: u64,
        bytes: Bytes,
        limit: u64,
    ) -> Result<bool, StoreError> {
        self.create_at(&self.path_of_rules(number), bytes, limit, Attributes::new()).await
    }

    pub(super) async fn create_at(
        &self,
        path: &Path,
        bytes: Bytes,
        limit: u64,
        attributes: Attributes,
    ) -> Result<bool, StoreError> {
        let client = self.store().client();
        let create = || async {
            match self.send_create(path, bytes.clone().into(), attributes.clone()).await {
                Ok(()) => Ok(true),
                Err(error) => client.head(path).await.map(|_| false).map_err(|_| error),
            }
        };
        // A try may have succeeded without an answer.
        Ok(self.retry(path, create).await? || self.get_at(path, limit).await? == bytes)
    }
}
