//! Notices a kept version whose objects were deleted by hand or by a lifecycle rule.

use futures::future::{self, BoxFuture};
use futures::{FutureExt, StreamExt, TryStreamExt, stream};

use super::Chain;
use super::taken_back::unless_lost;
use crate::error::{Error, ErrorKind, Result};
use crate::format::ManifestReference;
use crate::loader::plan::plan;
use crate::store::objects::DatasetObjects;
use crate::store::{ObjectName, REQUESTS};

impl Chain {
    /// Warns if the store lacks an object on each route of a new host to a version. Costs a request for each
    /// blob of a route, and does not verify their content.
    pub(crate) fn warn_unless_stored(&self, reference: ManifestReference) -> BoxFuture<'_, Result<()>> {
        async move {
            let Some(object) = self.missing_object(reference).await? else { return Ok(()) };
            tracing::warn!(
                "a new host cannot load version {}, because {object} is missing from {}; restore the object, \
                 or pin another version; `hollowcast verify` lists the damage",
                reference.version,
                self.dataset
            );
            Ok(())
        }
        .boxed()
    }

    /// Returns an object that the shortest route lacks, unless another route is complete.
    async fn missing_object(&self, reference: ManifestReference) -> Result<Option<ObjectName>> {
        let Some(manifest) = unless_lost(self.manifest(&reference).await)? else {
            return self.first_missing(vec![reference.name()]).await;
        };
        let mut missing = Vec::new();
        for route in plan(None, None, &manifest, &self.entry.snapshots, self.entry.floor) {
            let names: Vec<_> = route.blobs().filter_map(|blob| ObjectName::parse(&blob.name)).collect();
            if names.iter().any(|name| missing.contains(name)) {
                continue;
            }
            let Some(name) = self.first_missing(names).await? else { return Ok(None) };
            missing.push(name);
        }
        Ok(missing.first().copied())
    }

    async fn first_missing(&self, names: Vec<ObjectName>) -> Result<Option<ObjectName>> {
        let probe = |name: ObjectName| async move {
            match self.dataset.length(&name).await.map_err(Error::from) {
                Err(error) if error.kind() == ErrorKind::NotFound => Ok(Some(name)),
                found => found.map(|_| None),
            }
        };
        stream::iter(names).map(probe).buffered(REQUESTS).try_filter_map(future::ok).try_next().await
    }
}
