//! Options of stores, which `object_store` would ignore if it does not know them.

use std::str::FromStr;

use object_store::{ClientConfigKey, RetryConfig};

use super::settings::{Settings, with_origin};
use crate::store::error::StoreError;

/// Options that bypass all proxies, which would answer a request for metadata with their own identity. `object_store` ignores the
/// variables for proxies only if it has a proxy of its own, so it gets one that excludes every host.
pub(super) const NO_PROXY: [(ClientConfigKey, &str); 2] = [
    (ClientConfigKey::ProxyUrl, "http://unused.invalid"),
    (ClientConfigKey::ProxyExcludes, "*,0.0.0.0/0,::/0"),
];

/// The source of credentials with the option `skip_signature`.
pub(super) const ANONYMOUS: &str = "none (skip_signature)";

/// The options that a user may want, for messages. All others of `object_store` are accepted too.
pub(super) struct Usual {
    pub(super) cloud: &'static str,
    pub(super) advice: &'static str,
}

impl Usual {
    /// Reads the name of an option. `is_fixed` recognises the name of the bucket, which is in the URL, and the time limits, which follow from the
    /// sizes of requests.
    pub(super) fn parse<K: FromStr>(
        &self,
        name: &str,
        is_fixed: impl Fn(&K) -> bool,
    ) -> Result<K, StoreError> {
        let key = name.to_ascii_lowercase().parse().ok().filter(|key| !is_fixed(key));
        key.ok_or_else(|| StoreError::Option {
            // In `account_key:VALUE==`, the name includes the secret.
            option: name.split_inclusive([':', ' ']).next().unwrap_or_default().to_owned(),
            cloud: self.cloud,
            advice: self.advice,
        })
    }
}

/// No retries: they are [`RetryOptions`](crate::store::RetryOptions).
pub(super) fn once() -> RetryConfig {
    RetryConfig { max_retries: 0, ..RetryConfig::default() }
}

/// The error for a bucket whose client refuses its settings.
pub(super) fn refused<K>(
    scheme: &str,
    name: &str,
    settings: &Settings<K>,
    source: object_store::Error,
) -> StoreError {
    StoreError::Settings { url: format!("{scheme}://{name}"), source: with_origin(settings, source).into() }
}
