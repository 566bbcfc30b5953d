//! Buckets of the servers.

use std::net::SocketAddr;

use hollowcast::Store;

use crate::Proxy;

/// A bucket or container of a test server, with what a user has to know to open it.
#[derive(Clone, Debug)]
pub struct Bucket {
    /// The URL, such as `s3://movies`.
    pub url: String,
    /// The options of the store: address and credentials of the server.
    pub options: Vec<(&'static str, String)>,
}

impl Bucket {
    /// The bucket called `name` on an S3 server, for a client whose region is `us-east-1`.
    pub(crate) fn on_s3(name: &str, endpoint: &str, key: &str, secret: &str) -> Self {
        let options = [
            ("endpoint", endpoint),
            ("region", "us-east-1"),
            ("access_key_id", key),
            ("secret_access_key", secret),
        ];
        Self {
            url: format!("s3://{name}"),
            options: options.map(|(name, value)| (name, value.to_owned())).into(),
        }
    }

    /// The same bucket, with all requests through `proxy`.
    #[must_use]
    pub fn through(self, proxy: &Proxy) -> Self {
        self.through_address(proxy.server(), proxy.address())
    }

    /// The same bucket, with all requests to `address` instead of `server`.
    #[must_use]
    pub fn through_address(mut self, server: SocketAddr, address: SocketAddr) -> Self {
        let (server, address) = (server.to_string(), address.to_string());
        for (_, value) in &mut self.options {
            *value = value.replace(&server, &address);
        }
        self
    }

    /// Opens the store.
    pub fn store(&self) -> hollowcast::Result<Store> {
        let options: Vec<_> = self.options.iter().map(|(name, value)| (*name, value.as_str())).collect();
        Store::open(&self.url, &options)
    }

    /// The options as variables of the environment, in which every command finds them.
    #[must_use]
    pub fn environment(&self) -> Vec<(String, String)> {
        let prefix = match self.url.split_once(':') {
            Some(("s3", _)) => "AWS",
            Some(("gs", _)) => "GOOGLE",
            _ => "AZURE_STORAGE",
        };
        let variable = |name: &str| format!("{prefix}_{}", name.to_uppercase());
        self.options.iter().map(|(name, value)| (variable(name), value.clone())).collect()
    }
}
