//! Accepts connections, and ends them at a shutdown.

use std::future::ready;
use std::io;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::ConnectInfo;
use axum::response::Response;
use axum::serve::Listener;
use futures::TryFutureExt;
use futures::future::{BoxFuture, Either};
use hyper::Request;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service, service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::server::graceful::GracefulShutdown;
use hyper_util::service::TowerToHyperService;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::connections::Connections;
use crate::configuration::ConfigurationError;

/// Bounds the memory that clients can use.
const MAX_CONNECTIONS: usize = 4096;
/// The largest head of a request, and the size of the buffer of a connection.
const MAX_HEAD_BYTES: usize = 64 << 10;
/// The longest time until the head of the next request is complete. Load balancers must be the first to close idle connections, and Google's keeps them for 600 s.
const MAX_IDLE: Duration = Duration::from_secs(620);
/// The longest time in which a client accepts nothing of its answer.
#[cfg(target_os = "linux")]
const MAX_STALL: Duration = Duration::from_secs(30);
/// The longest time for the handshake of TLS.
const MAX_HANDSHAKE: Duration = Duration::from_secs(10);
/// The longest time after a shutdown in which idle connections stay open. To close one could cross a request, so its next answer closes it.
const MAX_DRAIN: Duration = Duration::from_secs(4);

/// Answers a request at once, or returns `None` if the router should.
pub type Shortcut = Box<dyn Fn(&Request<Incoming>) -> Option<Response> + Send + Sync>;

/// Turns a new connection into an encrypted one.
pub type Handshake =
    Box<dyn Fn(TcpStream) -> BoxFuture<'static, io::Result<Box<dyn Transport>>> + Send + Sync>;

/// A connection after its handshake.
pub trait Transport: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Transport for T {}

/// Answers HTTP requests.
pub struct Server {
    listener: TcpListener,
    address: SocketAddr,
    shortcut: Shortcut,
    max_connections: usize,
    handshake: Option<Handshake>,
    tells_peers: bool,
    /// Begins the line of the log that tells the address.
    purpose: &'static str,
}

impl Server {
    /// Starts to listen on `address`.
    ///
    /// # Errors
    /// The address is in use or does not belong to this machine.
    pub async fn bind(address: SocketAddr) -> Result<Self, ConfigurationError> {
        Self::bind_as("http.listen", "listening", address).await
    }

    /// As [`Server::bind`], for the second port of a service.
    pub async fn bind_for_monitoring(address: SocketAddr) -> Result<Self, ConfigurationError> {
        Self::bind_as("http.operations_listen", "monitoring", address).await
    }

    async fn bind_as(
        key: &str,
        purpose: &'static str,
        address: SocketAddr,
    ) -> Result<Self, ConfigurationError> {
        let refuse =
            |error| ConfigurationError::new(key, format_args!("cannot listen on {address}: {error}"));
        let listener = TcpListener::bind(address).await.map_err(refuse)?;
        let address = listener.local_addr().map_err(refuse)?;
        Ok(Self {
            listener,
            address,
            shortcut: Box::new(|_| None),
            max_connections: MAX_CONNECTIONS,
            handshake: None,
            tells_peers: false,
            purpose,
        })
    }

    /// Asks `shortcut` before the router. It must not wait.
    #[must_use]
    pub fn with_shortcut(self, shortcut: Shortcut) -> Self {
        Self { shortcut, ..self }
    }

    /// Begins each connection with `handshake`.
    #[must_use]
    pub fn with_handshake(self, handshake: Handshake) -> Self {
        Self { handshake: Some(handshake), ..self }
    }

    /// Gives each request the address of its client, as [`ConnectInfo`].
    #[must_use]
    pub fn with_peers(self) -> Self {
        Self { tells_peers: true, ..self }
    }

    /// Returns the address and the port, which the system has chosen for port 0.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Answers requests with `router` until `shutdown` is cancelled, and then for at most `grace`.
    ///
    /// After the shutdown, each answer has `Connection: close`. The server ends as soon as it has no connection. It closes idle ones after four
    /// seconds or half of `grace`, and accepts new ones for three quarters of that time.
    pub async fn serve(mut self, router: Router, shutdown: CancellationToken, grace: Duration) {
        let scheme = if self.handshake.is_some() { "https" } else { "http" };
        tracing::info!("{} on {scheme}://{}", self.purpose, self.address);
        let mut builder = http1::Builder::new();
        builder.timer(TokioTimer::new()).header_read_timeout(MAX_IDLE);
        builder.max_header_size(MAX_HEAD_BYTES).max_buf_size(MAX_HEAD_BYTES);
        let (shortcut, tells_peers) = (Arc::new(self.shortcut), self.tells_peers);
        let graceful = GracefulShutdown::new();
        let mut connections = Connections::new(self.max_connections);
        let (drain, drained) = (MAX_DRAIN.min(grace / 2), CancellationToken::new());
        // The last connection needs time for its request.
        let without_listener = drain / 4;
        let mut listening = pin!(async {
            shutdown.cancelled().await;
            sleep(drain.saturating_sub(without_listener)).await;
        });
        loop {
            tokio::select! {
                biased;
                () = shutdown.cancelled(), if !connections.is_draining() => connections.drain(),
                () = &mut listening => break,
                Some(()) = connections.ended() => {}
                (stream, peer) = Listener::accept(&mut self.listener) => connections.spawn(|connection| {
                    prepare(&stream);
                    let (shortcut, router) = (Arc::clone(&shortcut), TowerToHyperService::new(router.clone()));
                    let service = service_fn(move |mut request: Request<Incoming>| {
                        connection.renew();
                        if tells_peers {
                            request.extensions_mut().insert(ConnectInfo(peer));
                        }
                        let version = request.version();
                        if let Some(answer) = shortcut(&request) {
                            return Either::Left(ready(Ok(connection.complete(answer, version))));
                        }
                        let connection = Arc::clone(&connection);
                        Either::Right(router.call(request).map_ok(move |answer| connection.complete(answer, version)))
                    });
                    let Some(handshake) = &self.handshake else {
                        return Either::Left(graceful.watch(builder.serve_connection(TokioIo::new(stream), service)));
                    };
                    // The handshake runs in the task of the connection, where a silent client holds up nobody else.
                    let secured = secured(handshake(stream), peer, drained.clone());
                    let (builder, watcher) = (builder.clone(), graceful.watcher());
                    Either::Right(async move {
                        let Some(stream) = secured.await else { return Ok(()) };
                        watcher.watch(builder.serve_connection(TokioIo::new(stream), service)).await
                    })
                }),
                () = ready(()), if connections.is_draining() && connections.count() == 0 => break,
            }
        }
        drop(self.listener);
        let _ = timeout(without_listener, async { while connections.ended().await.is_some() {} }).await;
        drained.cancel();
        if timeout(grace.saturating_sub(drain), graceful.shutdown()).await.is_err() {
            let grace = humantime::format_duration(grace);
            tracing::warn!(
                "{} connections were closed before their answers ended, after {grace}",
                connections.count()
            );
        }
    }
}

/// Waits for a handshake. Returns `None` if it fails, takes too long, or the server ends.
async fn secured<T>(
    handshake: BoxFuture<'static, io::Result<T>>,
    peer: SocketAddr,
    shutdown: CancellationToken,
) -> Option<T> {
    let ended = shutdown.run_until_cancelled(timeout(MAX_HANDSHAKE, handshake)).await?;
    let stream = ended.unwrap_or_else(|elapsed| Err(elapsed.into()));
    stream.inspect_err(|error| tracing::debug!("no TLS with {peer}: {error}")).ok()
}

/// Sets the options of a connection. A connection without them still works.
fn prepare(stream: &TcpStream) {
    let _ = stream.set_nodelay(true);
    #[cfg(target_os = "linux")]
    let _ = rustix::net::sockopt::set_tcp_user_timeout(stream, MAX_STALL.as_millis() as u32);
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    /// Sends a request, or its rest, and returns whether the server answers.
    async fn is_answered(stream: &mut TcpStream, request: &str) -> bool {
        let _ = stream.write_all(request.as_bytes()).await;
        let answer = timeout(Duration::from_secs(60), stream.read(&mut [0; 1000])).await;
        answer.expect("the server answers or closes").is_ok_and(|length| length > 0)
    }

    #[tokio::test(start_paused = true)]
    async fn a_handshake_that_never_ends_is_given_up() {
        let (silent, peer) =
            (Box::pin(std::future::pending::<io::Result<()>>()), "127.0.0.1:1".parse().unwrap());
        assert_eq!(
            timeout(Duration::from_secs(60), secured(silent, peer, CancellationToken::new())).await,
            Ok(None)
        );
    }

    #[tokio::test]
    async fn a_new_client_replaces_the_one_without_a_request_for_the_longest_time() {
        const REQUEST: &str = "GET / HTTP/1.1\r\n\r\n";
        let server = Server::bind("127.0.0.1:0".parse().unwrap()).await.unwrap();
        let (address, server) = (server.address(), Server { max_connections: 3, ..server });
        tokio::spawn(server.serve(Router::new(), CancellationToken::new(), Duration::ZERO));
        let connect = async || TcpStream::connect(address).await.unwrap();
        let (mut busy, mut slow, mut idle) = (connect().await, connect().await, connect().await);
        slow.write_all(b"GET / HT").await.unwrap();
        assert!(is_answered(&mut idle, REQUEST).await && is_answered(&mut busy, REQUEST).await);

        assert!(is_answered(&mut connect().await, REQUEST).await);
        assert!(!is_answered(&mut slow, "TP/1.1\r\n\r\n").await);
        assert!(is_answered(&mut busy, REQUEST).await && is_answered(&mut idle, REQUEST).await);
    }
}
