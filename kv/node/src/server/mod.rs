//! The services of gRPC, a file for each.
//!
//! Before a request reaches them, `listener` accepts its `connection` and `gate` identifies the caller. `rights` has the right that each request needs.

mod admin;
mod connection;
mod directory;
mod gate;
mod health;
mod kv;
mod listener;
mod peer;
mod rights;
mod shard;
mod unread;

use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};

use futures::stream::BoxStream;
use hollowcast_kv_client::internal::MAX_MESSAGE_BYTES;
use hollowcast_kv_client::proto::admin_server::AdminServer;
use hollowcast_kv_client::proto::directory_server::DirectoryServer;
use hollowcast_kv_client::proto::kv_server::KvServer;
use hollowcast_kv_client::proto::shard_server::ShardServer;
use hollowcast_kv_client::{Addressee, Client, Error, Result, Topology};
use tokio_util::sync::CancellationToken;
use tonic::service::interceptor::InterceptedService;
use tonic::service::{Interceptor, Routes};
use tonic::{Request, Response, Status};

use crate::node::Host;
use crate::proto::health_server::HealthServer;
use crate::proto::peer_server::PeerServer;
use crate::store::Store;
use crate::{Access, Settings};
use gate::Gate;
pub use health::status_with_problems;
use kv::Proxy;
pub(crate) use listener::Server;

type Reply<T> = Result<Response<T>, Status>;
type Messages<T> = BoxStream<'static, Result<T, Status>>;

/// The services of a node. They listen before the node is a member, because founders have to greet each other.
#[derive(Clone)]
pub(crate) struct Services {
    store: Arc<Store>,
    plan: Arc<Topology>,
    host: Arc<OnceLock<Arc<Host>>>,
    proxy: Proxy,
}

impl Services {
    pub(crate) fn new(store: Arc<Store>, plan: Topology) -> Self {
        let host = Arc::default();
        Self { store, plan: Arc::new(plan), proxy: Proxy::of_node(Arc::clone(&host)), host }
    }

    pub(crate) fn open(&self, host: Arc<Host>) {
        self.proxy.open(host.client.clone());
        self.host.get_or_init(|| host);
    }

    fn host(&self) -> Result<&Arc<Host>> {
        self.host.get().ok_or_else(starting)
    }

    /// An error names the version of the topology, so that a client notices when its own is old.
    fn reply<T>(&self, result: Result<T>) -> Reply<T> {
        match result {
            Ok(message) => Ok(Response::new(message)),
            Err(error) => Err(error.with_topology_version(self.host()?.client.topology().version).into()),
        }
    }
}

/// Refuses requests for another cluster.
impl Interceptor for Services {
    fn call(&mut self, request: Request<()>) -> Result<Request<()>, Status> {
        Addressee::require(self.host()?.client.topology().cluster, &request)?;
        Ok(request)
    }
}

impl Server {
    pub(crate) async fn of_node(settings: &Settings, services: Services) -> anyhow::Result<Self> {
        let peer = PeerServer::new(services.clone()).max_decoding_message_size(MAX_MESSAGE_BYTES);
        let shard = ShardServer::new(services.clone()).max_decoding_message_size(MAX_MESSAGE_BYTES);
        let routes =
            Routes::new(KvServer::new(services.proxy.clone()).max_decoding_message_size(MAX_MESSAGE_BYTES))
                .add_service(InterceptedService::new(shard, services.clone()))
                .add_service(InterceptedService::new(peer, rights::peers_only))
                .add_service(AdminServer::with_interceptor(services.clone(), services.clone()))
                .add_service(HealthServer::with_interceptor(services.clone(), services.clone()))
                .add_service(DirectoryServer::new(services));
        Self::start(settings.listen, Gate::new(&settings.channels, settings.access.clone())?, routes).await
    }
}

/// Serves clients that cannot route, until `shutdown`. If `client` has a certificate, the proxy demands those of its callers and applies `access`.
pub async fn serve_proxy(
    client: Client,
    listen: SocketAddr,
    access: Access,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    let gate = Gate::new(&client.options().channels, access)?;
    let mut server = Server::start(listen, gate, proxy_routes(client.clone())).await?;
    tokio::select! {
        error = server.failed() => return Err(error),
        _ = shutdown.run_until_cancelled(client.follow_topology()) => {}
    }
    server.close().await;
    Ok(())
}

fn proxy_routes(client: Client) -> Routes {
    let proxy = Proxy::default();
    proxy.open(client);
    Routes::new(KvServer::new(proxy.clone()).max_decoding_message_size(MAX_MESSAGE_BYTES))
        .add_service(DirectoryServer::new(proxy))
}

fn starting() -> Error {
    Error::unavailable("the node is starting, or waits for the other nodes of a new cluster")
}
