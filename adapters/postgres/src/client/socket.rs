//! Opens a TCP or Unix socket.

use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Result, ensure};
use socket2::{SockRef, TcpKeepalive};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpStream, UnixStream};

use super::account;
use super::options::Host;
use super::parameters::Parameters;

pub(super) trait Socket: AsyncRead + AsyncWrite + Unpin + Send {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send> Socket for T {}

/// The defaults make a server that has vanished an error within a minute. Zero stands for the default of the system.
pub(super) struct TcpOptions {
    keepalive: Option<TcpKeepalive>,
    #[cfg_attr(not(target_os = "linux"), expect(dead_code))]
    user_timeout: Duration,
}

impl TcpOptions {
    pub(super) fn new(given: &Parameters) -> Result<Self> {
        let number = |name, default: i32| given.number(name, default).map(|number| number.max(0) as u32);
        let mut keepalive = TcpKeepalive::new();
        if let seconds @ 1.. = number("keepalives_idle", 30)? {
            keepalive = keepalive.with_time(Duration::from_secs(seconds.into()));
        }
        if let seconds @ 1.. = number("keepalives_interval", 10)? {
            keepalive = keepalive.with_interval(Duration::from_secs(seconds.into()));
        }
        if let count @ 1.. = number("keepalives_count", 3)? {
            keepalive = keepalive.with_retries(count);
        }
        Ok(Self {
            keepalive: (given.number("keepalives", 1)? != 0).then_some(keepalive),
            user_timeout: Duration::from_millis(number("tcp_user_timeout", 60_000)?.into()),
        })
    }

    pub(super) async fn open(&self, address: SocketAddr) -> Result<TcpStream> {
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        let socket = SockRef::from(&stream);
        let set = self.keepalive.as_ref().map_or(Ok(()), |keepalive| socket.set_tcp_keepalive(keepalive));
        #[cfg(target_os = "linux")]
        let set = set.and(socket.set_tcp_user_timeout(Some(self.user_timeout)));
        if let Err(error) = set {
            tracing::warn!("cannot set keepalives or tcp_user_timeout for {address}: {error}");
        }
        Ok(stream)
    }
}

/// Opens the socket of a server, which must run as the user `peer`.
pub(super) async fn open_unix(host: &Host, peer: Option<&str>) -> Result<UnixStream> {
    // `@` stands for the abstract namespace.
    let folder = host.name.strip_prefix('@').map_or_else(|| host.name.clone(), |name| format!("\0{name}"));
    let stream = UnixStream::connect(format!("{folder}/.s.PGSQL.{}", host.port)).await?;
    if let Some(peer) = peer {
        let uid = stream.peer_cred()?.uid();
        let found = account::name_of(uid);
        let shown = found.clone().unwrap_or_else(|| format!("user {uid}, who is not in /etc/passwd"));
        ensure!(found.as_deref() == Some(peer), "requirepeer names {peer}, but the server runs as {shown}");
    }
    Ok(stream)
}
