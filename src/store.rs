//! Stores and the datasets in them.
//!
//! A dataset consists of objects in a [`Store`]: a local folder, a bucket in a cloud, memory, or any [`object_store::ObjectStore`]. This module is the only one that
//! knows the names of these objects. It names the object in every error and retries transient errors.
//!
//! ```text
//! <root>/log/00000000000000000017                        created once, never changed
//!        manifests/<version>-<attempt>                   unique name, plain put
//!        snapshots/<version>-<attempt>
//!        deltas/<from>-<to>-<attempt>
//!        reverse/<from>-<to>-<attempt>
//!        hints/announced  hints/heartbeat                plain overwrite
//!        hints/controller                                plain overwrite
//!        fleet/<consumer>  fleet/time                    plain overwrite
//!        refusals/<time>-<attempt>                       unique name, plain put
//!        staging/<version>-<epoch>-<attempt>             unique name, plain put, deleted after the commit
//!        mirror/00000000000000000001                     created once, never changed
//!        mirror/source                                   plain overwrite
//!        mirror/tail                                     plain overwrite
//!        omitted/columns                                 plain overwrite
//!        retention/policy                                plain overwrite
//!        probe/<attempt>                                 created and deleted by the test of a store
//! ```
//!
//! Versions have 20 decimal digits and attempts 16 hexadecimal ones, so that names sort as numbers do.
//!
//! A store must have two properties: exactly one of several racing creates of an object succeeds, and a LIST shows every completed
//! write. Writers test the stores that are not known to have both.

pub(crate) mod aborts;
mod answer;
mod body;
#[cfg(feature = "web")]
mod clients;
mod cloud;
pub mod conformance;
pub(crate) mod dataset;
pub(crate) mod datasets;
pub(crate) mod error;
mod failure;
pub(crate) mod faulty;
pub(crate) mod fitness;
pub(crate) mod foreign;
pub(crate) mod internals;
mod listing;
mod local;
mod login;
mod mirrored;
pub(crate) mod name;
pub(crate) mod objects;
mod outage;
#[cfg(feature = "__proxy")]
pub(crate) mod proxy;
mod read_ahead;
mod reference;
mod retry;
mod rules;
pub(crate) mod settings;
mod throttle;
#[cfg(feature = "web")]
mod timeouts;
mod traffic;
pub(crate) mod trust;
pub(crate) mod url;
pub(crate) mod web;

use std::ffi::OsStr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use object_store::ObjectStore;
use object_store::memory::InMemory;
use object_store::path::Path;

pub use aborts::uploads_aborted;
pub use answer::Cause;
pub use dataset::Dataset;
pub use error::StoreError;
pub(crate) use failure::Failure;
pub use fitness::Writers;
pub(crate) use fitness::ensure_supported;
pub(crate) use name::{ObjectKind, ObjectName};
pub(crate) use objects::{CreateOutcome, ListedObject};
#[cfg(feature = "web")]
pub(crate) use proxy::Proxy;
pub use reference::ManifestReference;
pub use retry::RetryOptions;

use crate::error::Result;
use crate::identity::variable;
use fitness::Fitness;
use listing::Pages;
use outage::Outage;
use settings::DatasetSettings;
use throttle::Throttle;
use url::Place;

/// Maximum number of small requests that are sent at the same time because none needs the answer of another.
pub(crate) const REQUESTS: usize = 16;

/// A place that holds datasets: a local folder, a bucket in a cloud, memory, or any object store. Cheap to clone.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct Store {
    /// Without a slash at its end.
    url: Arc<str>,
    /// The same, but different for any two stores.
    identity: Arc<str>,
    client: Arc<dyn ObjectStore>,
    /// The same client, if it is that of a cloud.
    pages: Option<Pages>,
    credential_source: Option<Arc<str>>,
    /// Path in the client below which the datasets lie.
    prefix: Path,
    is_local: bool,
    /// Whether it is read over HTTP.
    is_web: bool,
    /// Whether it is known to have the properties that the log needs.
    is_known: bool,
    fitness: Arc<Fitness>,
    /// Whether it is a bucket, and this process runs in Kubernetes.
    is_used_by_pod: bool,
    /// The shortest time between two writes of one object.
    pub(crate) write_interval: Duration,
    outage: Arc<Outage>,
    pub(crate) throttle: Arc<Throttle>,
    /// What a configuration has set for all datasets of the store.
    pub(crate) settings: Arc<DatasetSettings>,
}

impl Store {
    /// The datasets below `url`: a folder, `s3://bucket/path`, `gs://bucket/path`, `az://container/path` or `https://host/path`; see [`Dataset::open`].
    ///
    /// Region, endpoint and credentials come from the usual variables of each cloud. `options` prevail over them, for example
    /// `[("region", "eu-central-1")]`, or `[("endpoint", "http://127.0.0.1:9000")]` for another server with the same protocol. They have the names that
    /// [`object_store`] gives them; S3 also has `profile`, and Azure `connection_string`.
    /// A folder has none, and a web server only `bearer_token_file`. No request is sent yet.
    ///
    /// # Errors
    /// `Invalid` if `url` names no store, if the store does not know an option, or if the crate was built without the feature for it.
    pub fn open(url: impl AsRef<OsStr>, options: &[(&str, &str)]) -> Result<Self> {
        Self::at(Place::parse(url.as_ref())?, options)
    }

    fn at(place: Place, options: &[(&str, &str)]) -> Result<Self> {
        let (settings, options) = DatasetSettings::split(options);
        Ok(Self { settings: Arc::new(settings), ..Self::with_client_options(place, &options)? })
    }

    fn with_client_options(place: Place, options: &[(&str, &str)]) -> Result<Self> {
        let (cloud, name, prefix) = match (place, options.first()) {
            (Place::Bucket { cloud, bucket, path }, _) => (cloud, bucket, path),
            (Place::Web { origin, path }, _) => return Ok(Self::on_web(&origin, path, options)?),
            (Place::Folder(folder), None) => return Ok(Self::local(folder)?),
            (Place::Folder(_), Some((option, _))) => return Err(StoreError::no_options(option).into()),
        };
        let bucket = cloud.open(&name, options)?;
        Ok(Self {
            url: join(&format!("{}://{name}", cloud.scheme()), &prefix).into(),
            identity: join(&bucket.identity, &prefix).into(),
            pages: Some(bucket.pages),
            is_known: bucket.is_own,
            fitness: Fitness::of_bucket(&bucket.identity),
            throttle: Throttle::of(&bucket.identity),
            credential_source: Some(bucket.credential_source.into()),
            is_used_by_pod: variable("KUBERNETES_SERVICE_HOST").is_some(),
            write_interval: cloud.write_interval(),
            prefix,
            ..Self::new("", bucket.client)
        })
    }

    /// A store in memory. It lives as long as its last clone: for tests, examples and datasets within one process.
    #[must_use]
    pub fn memory() -> Self {
        static STORES: AtomicU64 = AtomicU64::new(0);
        let number = STORES.fetch_add(1, Ordering::Relaxed);
        let store = Self::new(format!("memory://{}-{number}", std::process::id()), Arc::new(InMemory::new()));
        Self { is_known: true, ..store }
    }

    /// The store behind `client`, which should not retry failed requests itself.
    ///
    /// `url` names the store in messages, in announcements, and in the state directory of a host: two stores that hold different datasets need
    /// different URLs, also if they are buckets of the same name at two endpoints.
    #[must_use]
    pub fn new(url: impl Into<String>, client: Arc<dyn ObjectStore>) -> Self {
        let url: String = url.into();
        let url: Arc<str> = url.trim_end_matches('/').into();
        Self {
            identity: Arc::clone(&url),
            url,
            client,
            pages: None,
            credential_source: None,
            prefix: Path::default(),
            is_local: false,
            is_web: false,
            is_known: false,
            fitness: Arc::default(),
            is_used_by_pod: false,
            write_interval: Duration::ZERO,
            outage: Arc::default(),
            throttle: Arc::default(),
            settings: Arc::default(),
        }
    }

    /// The canonical URL.
    #[must_use]
    pub fn url(&self) -> &str {
        &self.url
    }

    /// The client that sends the requests.
    #[must_use]
    pub fn client(&self) -> &Arc<dyn ObjectStore> {
        &self.client
    }

    /// The dataset called `name`, there or yet to be made. A name with slashes is a path.
    ///
    /// # Errors
    /// `Invalid` if `name` cannot be a path in a store.
    pub fn dataset(&self, name: impl AsRef<str>) -> Result<Dataset> {
        let name = name.as_ref();
        let path = Path::parse(name)
            .map_err(|source| StoreError::DatasetPath { dataset: name.to_owned(), source })?;
        let root = self.prefix.parts().chain(path.parts()).collect();
        Ok(Dataset::new(self.clone(), root))
    }

    /// The dataset directly in this store that has this identity.
    pub(crate) fn dataset_by_identity(&self, identity: &str) -> Option<Dataset> {
        let name = identity.rsplit('/').next()?;
        let name = if self.is_local { Path::from_url_path(name) } else { Path::parse(name) };
        self.dataset(name.ok()?).ok().filter(|dataset| dataset.identity() == identity)
    }

    /// The canonical URL of `path` in the client.
    fn url_of(&self, path: &Path) -> String {
        if self.is_local {
            return url::of_path(&self.describe(path));
        }
        self.join(&self.url, path)
    }

    /// The identity of `path` in the client.
    fn identity_of(&self, path: &Path) -> String {
        if self.is_local { self.url_of(path) } else { self.join(&self.identity, path) }
    }

    /// The place of `path` in the client, for messages: a path for a local folder, otherwise the URL.
    fn describe(&self, path: &Path) -> String {
        if self.is_local { format!("/{path}") } else { self.url_of(path) }
    }

    /// `base`, which stands for this store, followed by the part of `path` within it.
    fn join(&self, base: &str, path: &Path) -> String {
        join(base, &path.prefix_match(&self.prefix).into_iter().flatten().collect())
    }
}

fn join(base: &str, path: &Path) -> String {
    path.parts().fold(base.to_owned(), |url, part| format!("{url}/{}", part.as_ref()))
}
