//! Connections to nodes.

use std::collections::HashMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use tonic::service::Interceptor;
use tonic::service::interceptor::InterceptedService;
use tonic::transport::{self, Endpoint};
use tonic::{Request, Status};
use tower::service_fn;

use crate::tls::Credentials;
use crate::{Error, Result, Tls};

/// The limit of a message of gRPC.
pub const MAX_MESSAGE_BYTES: usize = 16 << 20;
/// The flow control window of a connection. It is far larger than that of a stream, so that unread streams do not block the others.
pub const CONNECTION_WINDOW: u32 = 1 << 30;

/// The limit of one attempt to connect, with its TLS handshake.
pub(crate) const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// The header with the id of the cluster that a request is meant for.
const CLUSTER_HEADER: &str = "hollowcast-cluster";

/// A connection for the generated clients of gRPC.
pub type Channel = InterceptedService<transport::Channel, Addressee>;

/// The cluster that requests are meant for. A node of another one can have taken over an address, and must not answer them.
#[derive(Clone, Copy, Debug)]
pub struct Addressee(Option<u32>);

impl Addressee {
    /// Fails if `request` is meant for another cluster. The error is transient, so that the client asks another node.
    pub fn require(cluster: u32, request: &Request<()>) -> Result<()> {
        let meant =
            request.metadata().get(CLUSTER_HEADER).and_then(|id| id.to_str().ok()?.parse::<u32>().ok());
        match meant.filter(|meant| *meant != cluster) {
            Some(meant) => Err(Error::unavailable(format!(
                "the node at this address belongs to cluster {cluster:08x}, not to {meant:08x}"
            ))),
            None => Ok(()),
        }
    }
}

impl Interceptor for Addressee {
    fn call(&mut self, mut request: Request<()>) -> Result<Request<()>, Status> {
        if let Some(cluster) = self.0 {
            request.metadata_mut().insert(CLUSTER_HEADER, cluster.into());
        }
        Ok(request)
    }
}

/// A connection to each address, which is opened on demand and again after a failure. Clones share them.
///
/// The default uses no TLS.
#[derive(Clone, Debug, Default)]
pub struct Channels {
    /// A renewal replaces a connection, because a server ends it when its certificate expires.
    open: Arc<Mutex<HashMap<String, (transport::Channel, Weak<Credentials>)>>>,
    tls: Option<Tls>,
}

impl Channels {
    /// Connects by mutual TLS.
    #[must_use]
    pub fn with_tls(tls: Tls) -> Self {
        Self { tls: Some(tls), ..Self::default() }
    }

    /// The certificate of the connections.
    #[must_use]
    pub fn tls(&self) -> Option<&Tls> {
        self.tls.as_ref()
    }

    /// Returns the connection to `host:port`.
    pub fn to(&self, address: &str) -> Result<Channel> {
        Ok(Channel::new(self.open(address)?, Addressee(None)))
    }

    /// Returns the connection to a node that refuses the requests unless it belongs to `cluster`.
    pub(crate) fn to_member(&self, address: &str, cluster: u32) -> Result<Channel> {
        Ok(Channel::new(self.open(address)?, Addressee(Some(cluster))))
    }

    fn open(&self, address: &str) -> Result<transport::Channel> {
        let credentials = self.tls().map_or_default(|tls| Arc::downgrade(&tls.credentials()));
        let mut open = self.open.lock();
        if let Some((channel, _)) = open.get(address).filter(|(_, used)| used.ptr_eq(&credentials)) {
            return Ok(channel.clone());
        }
        let endpoint = endpoint(address)?;
        let channel = match self.tls.clone() {
            Some(tls) => {
                endpoint.connect_with_connector_lazy(service_fn(move |uri| tls.clone().connect(uri)))
            }
            None => endpoint.connect_lazy(),
        };
        open.insert(address.to_owned(), (channel.clone(), credentials));
        Ok(channel)
    }
}

fn endpoint(address: &str) -> Result<Endpoint> {
    let endpoint = Endpoint::from_shared(format!("http://{address}")).ok();
    let endpoint = endpoint.filter(|endpoint| endpoint.uri().port().is_some() && !address.contains('/'));
    let endpoint = endpoint.ok_or_else(|| {
        Error::invalid(format!("expected an address such as 10.0.0.1:7400, found {address:?}"))
    })?;
    Ok(endpoint
        .connect_timeout(CONNECT_TIMEOUT)
        .initial_connection_window_size(CONNECTION_WINDOW)
        .http2_keep_alive_interval(Duration::from_secs(2))
        .keep_alive_timeout(Duration::from_secs(4))
        .keep_alive_while_idle(true))
}
