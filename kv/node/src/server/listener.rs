//! Accepts connections, and closes them without losing an answer.

use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context, anyhow};
use async_stream::stream;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, Stream, StreamExt};
use hollowcast_kv_client::internal::CONNECTION_WINDOW;
use tokio::net::{TcpListener, TcpStream};
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;
use tonic::service::Routes;

use super::connection::Connection;
use super::gate::Gate;
use crate::panic::catch;

/// The time for running requests at the end. Watches never end by themselves.
const GRACE: Duration = Duration::from_secs(2);
/// Further connections wait, so that strangers cannot use up the file descriptors.
const MAX_HANDSHAKES: usize = 512;

/// A running server.
pub(crate) struct Server {
    closing: CancellationToken,
    task: AbortOnDropHandle<anyhow::Result<()>>,
}

impl Server {
    pub(super) async fn start(address: SocketAddr, gate: Gate, routes: Routes) -> anyhow::Result<Self> {
        let listener = TcpListener::bind(address).await;
        let listener = listener
            .with_context(|| format!("cannot listen on {address}; choose another address for `listen`"))?;
        tracing::info!("listening for gRPC on {}", listener.local_addr()?);
        Ok(Self::serve(listener, gate, routes))
    }

    fn serve(listener: TcpListener, gate: Gate, routes: Routes) -> Self {
        let closing = CancellationToken::new();
        let server = tonic::transport::Server::builder()
            .initial_connection_window_size(CONNECTION_WINDOW)
            .http2_keepalive_interval(Some(Duration::from_secs(10)))
            .add_routes(routes)
            .serve_with_incoming_shutdown(
                connections(listener, gate, closing.clone()),
                std::future::pending(),
            );
        let server = catch("gRPC server", server).map(|served| Ok(served??));
        Self { closing, task: AbortOnDropHandle::new(tokio::spawn(server)) }
    }

    /// Waits until the server ends by itself. It must not be closed afterwards.
    pub(crate) async fn failed(&mut self) -> anyhow::Error {
        match (&mut self.task).await {
            Ok(Err(error)) => error,
            _ => anyhow!("the gRPC server has stopped"),
        }
    }

    pub(crate) async fn close(self) {
        self.closing.cancel();
        let _ = tokio::time::timeout(GRACE, self.task).await;
    }
}

/// Closes the port at the end, so that clients know that their next write was not sent.
fn connections(
    listener: TcpListener,
    gate: Gate,
    closing: CancellationToken,
) -> impl Stream<Item = std::io::Result<Connection>> {
    stream! {
        let mut handshakes = FuturesUnordered::new();
        loop {
            tokio::select! {
                (socket, from) = accept(&listener), if handshakes.len() < MAX_HANDSHAKES => {
                    handshakes.push(gate.admit(socket, from));
                }
                Some(admitted) = handshakes.next() => if let Some(connection) = admitted {
                    yield Ok(connection);
                },
                () = closing.cancelled() => break,
            }
        }
        drop(listener);
    }
}

async fn accept(listener: &TcpListener) -> (TcpStream, SocketAddr) {
    loop {
        match listener.accept().await {
            Ok(accepted) => return accepted,
            Err(error) => tracing::warn!(%error, "cannot accept a connection"),
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}
