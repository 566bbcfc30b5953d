//! Versions that a request names by number, as `latest`, or by a time.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};

use hollowcast::internal::format::ManifestReference;
use hollowcast::internal::loader::{Chain, VersionName};
use hollowcast::{Dataset, ErrorKind, Version};
use serde::Deserialize;
use utoipa::openapi::schema::{ObjectBuilder, SchemaType};
use utoipa::openapi::{RefOr, Schema};
use utoipa::{PartialSchema, ToSchema};

use super::ReadError;

/// The largest number of times whose versions are cached for a dataset.
const CACHED_TIMES: usize = 64;

/// A version in a URL.
#[derive(Clone, Copy, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct VersionParameter(pub(super) VersionName);

impl TryFrom<String> for VersionParameter {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        // The `+` of a time zone arrives as a space unless the client has escaped it.
        let with_plus = || text.rsplit_once(' ').map(|(time, zone)| format!("{time}+{zone}"));
        text.parse().or_else(|error| with_plus().ok_or(error)?.parse()).map(Self)
    }
}

impl PartialSchema for VersionParameter {
    fn schema() -> RefOr<Schema> {
        // With `oneOf`, generators of clients would make a wrapper class for the parameter.
        let description = "A number, `latest`, or a time such as `2026-03-04T05:06:07Z` for the newest version that was published by then.";
        ObjectBuilder::new().schema_type(SchemaType::AnyValue).description(Some(description)).into()
    }
}

impl ToSchema for VersionParameter {}

/// Caches the versions of times until the next version is published, because a search reads many manifests.
#[derive(Default)]
pub(super) struct VersionsByTime(Mutex<HashMap<(Option<ManifestReference>, VersionName), Version>>);

impl VersionsByTime {
    pub(super) async fn resolve(&self, dataset: &Dataset, time: VersionName) -> Result<u64, ReadError> {
        let chain = Chain::open(dataset).await?;
        let (key, cache) =
            ((chain.entry().latest, time), || self.0.lock().unwrap_or_else(PoisonError::into_inner));
        // An unpin can move `previous` without a new version.
        let is_valid = |version: &Version| *version >= chain.entry().floor && time != VersionName::Previous;
        let cached = cache().get(&key).copied().filter(is_valid);
        if let Some(version) = cached {
            return Ok(version.0);
        }
        let version = chain.resolve(time).await.map_err(|error| match error.kind() {
            ErrorKind::NotFound | ErrorKind::Conflict => ReadError::NoVersionAtTime(error.to_string()),
            _ => error.into(),
        })?;
        let mut cache = cache();
        if cache.len() >= CACHED_TIMES {
            cache.clear();
        }
        cache.insert(key, version);
        Ok(version.0)
    }
}
