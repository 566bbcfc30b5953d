//! Accepts connections, and ends them at a shutdown.

use std::future::ready;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::response::Response;
use axum::serve::Listener;
use futures::future::Either;
use hyper::Request;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service, service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::server::graceful::GracefulShutdown;
use hyper_util::service::TowerToHyperService;
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;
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

/// Answers a request at once, or returns `None` if the router should.
pub type Shortcut = Box<dyn Fn(&Request<Incoming>) -> Option<Response> + Send + Sync>;

/// Answers HTTP requests.
pub struct Server {
    listener: TcpListener,
    address: SocketAddr,
    shortcut: Shortcut,
    max_connections: usize,
}

impl Server {
    /// Starts to listen on `address`.
    ///
    /// # Errors
    /// The address is in use or does not belong to this machine.
    pub async fn bind(address: SocketAddr) -> Result<Self, ConfigurationError> {
        let refuse = |error| {
            ConfigurationError::new("http.listen", format_args!("cannot listen on {address}: {error}"))
        };
        let listener = TcpListener::bind(address).await.map_err(refuse)?;
        let address = listener.local_addr().map_err(refuse)?;
        Ok(Self { listener, address, shortcut: Box::new(|_| None), max_connections: MAX_CONNECTIONS })
    }

    /// Asks `shortcut` before the router. It must not wait.
    #[must_use]
    pub fn with_shortcut(self, shortcut: Shortcut) -> Self {
        Self { shortcut, ..self }
    }

    /// Returns the address and the port, which the system has chosen for port 0.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Answers requests with `router` until `shutdown` is cancelled. Requests that are being answered have `grace` to end.
    pub async fn serve(mut self, router: Router, shutdown: CancellationToken, grace: Duration) {
        tracing::info!("listening on http://{}", self.address);
        let mut builder = http1::Builder::new();
        builder.timer(TokioTimer::new()).header_read_timeout(MAX_IDLE);
        builder.max_header_size(MAX_HEAD_BYTES).max_buf_size(MAX_HEAD_BYTES);
        let shortcut = Arc::new(self.shortcut);
        let graceful = GracefulShutdown::new();
        let mut connections = Connections::new(self.max_connections);
        loop {
            tokio::select! {
                (stream, _) = Listener::accept(&mut self.listener) => connections.spawn(|activity| {
                    prepare(&stream);
                    let (shortcut, router) = (Arc::clone(&shortcut), TowerToHyperService::new(router.clone()));
                    let service = service_fn(move |request| {
                        activity.renew();
                        match shortcut(&request) {
                            Some(answer) => Either::Left(ready(Ok(answer))),
                            None => Either::Right(router.call(request)),
                        }
                    });
                    graceful.watch(builder.serve_connection(TokioIo::new(stream), service))
                }),
                Some(()) = connections.ended() => {}
                () = shutdown.cancelled() => break,
            }
        }
        drop(self.listener);
        if timeout(grace, graceful.shutdown()).await.is_err() {
            let grace = humantime::format_duration(grace);
            tracing::warn!(
                "{} connections were closed before their answers ended, after {grace}",
                connections.count()
            );
        }
    }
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
