//! The rights of certificates, by their names.

use hollowcast_kv_client::internal::listed;
use hollowcast_kv_client::{Error, ErrorKind, Result};
use serde::Deserialize;

/// Stands for all namespaces, also for future ones.
pub(crate) const ALL: &str = "*";

/// The rights of certificates, by their names. With TLS, everything else is denied.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Access {
    /// The names of nodes and proxies, which have all rights.
    pub peers: Vec<String>,
    /// The rights of other names.
    pub clients: Vec<Grant>,
}

/// The rights of one name, each with its namespaces or with `*`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Grant {
    /// A DNS name or a URI of the certificate.
    pub name: String,
    /// Gets, scans and watches.
    #[serde(default)]
    pub read: Vec<String>,
    /// Reads, sets and deletes.
    #[serde(default)]
    pub write: Vec<String>,
    /// Reads, and records feeds.
    #[serde(default)]
    pub feed: Vec<String>,
    /// Has the other rights, and creates or extends the namespaces. With `*`, it also changes the cluster.
    #[serde(default)]
    pub administer: Vec<String>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Right {
    Read,
    Write,
    Feed,
    Administer,
}

/// The other end of a connection.
pub(crate) enum Caller {
    /// A node, a proxy, or anybody if the server has no TLS.
    Peer,
    /// Has the grants of all names of its certificate, and at least one.
    Client(Vec<Grant>),
}

impl Access {
    /// Looks up the names of a verified certificate.
    pub(crate) fn caller(&self, names: &[String]) -> Result<Caller> {
        if self.peers.iter().any(|peer| names.contains(peer)) {
            return Ok(Caller::Peer);
        }
        let grants: Vec<_> =
            self.clients.iter().filter(|grant| names.contains(&grant.name)).cloned().collect();
        if grants.is_empty() {
            return Err(denied(format!(
                "the certificate has no permissions; add one of its DNS names or URIs {names:?} to `[access]` of nodes and proxies"
            )));
        }
        Ok(Caller::Client(grants))
    }
}

impl Grant {
    fn allows(&self, right: Right, namespace: &str) -> bool {
        let has = |namespaces: &[String]| namespaces.iter().any(|each| each == ALL || each == namespace);
        has(&self.administer)
            || match right {
                Right::Read => has(&self.read) || has(&self.write) || has(&self.feed),
                Right::Write => has(&self.write),
                Right::Feed => has(&self.feed),
                Right::Administer => false,
            }
    }
}

impl Caller {
    pub(crate) fn require(&self, right: Right, namespace: &str) -> Result<()> {
        let Self::Client(grants) = self else { return Ok(()) };
        if grants.iter().any(|grant| grant.allows(right, namespace)) {
            return Ok(());
        }
        let (name, right) = (&grants[0].name, format!("{right:?}").to_lowercase());
        let object = if namespace == ALL {
            "the whole cluster".to_owned()
        } else {
            format!("the namespace {namespace:?}")
        };
        Err(denied(format!(
            "{name} may not {right} {object}; that needs `{right} = [{namespace:?}]` in `[access]` of nodes and proxies"
        )))
    }

    pub(crate) fn require_peer(&self) -> Result<()> {
        let Self::Client(grants) = self else { return Ok(()) };
        let names = listed(grants.iter().map(|grant| &grant.name));
        Err(denied(format!("{names} is no peer; a node needs a name from `access.peers` in its certificate")))
    }
}

pub(crate) fn denied(message: impl ToString) -> Error {
    Error::new(ErrorKind::Denied, message)
}
