//! Chooses the server among the hosts, and keeps all sessions on that one.

use std::fmt;
use std::net::SocketAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};

use anyhow::{Context, Result, anyhow, bail, ensure};
use tokio::net::lookup_host;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::login::Login;
use super::options::{Host, Options};
use super::parameters::Parameters;
use super::session::{ServerError, Session};
use super::tls::reworded;
use super::{password, socket};

/// The SQLSTATE of a login that `pg_hba.conf` does not allow.
const REJECTED: &str = "28000";
const WRONG_PASSWORD: &str = "28P01";

/// The hosts of a connection string.
pub(crate) struct Hosts {
    options: Options,
    chosen: Mutex<Chosen>,
}

/// The server of the newest session. It is tried first.
#[derive(Default)]
struct Chosen {
    host: usize,
    address: Option<SocketAddr>,
    /// Tells servers apart, also behind one address.
    started_at: Option<String>,
    superseded: CancellationToken,
}

impl Hosts {
    /// Reads a URL or a string of keywords, the service that it names, and the variables.
    pub(crate) fn new(text: &str) -> Result<Self> {
        let variable = |name: &str| std::env::var_os(name).map(|value| value.to_string_lossy().into_owned());
        Ok(Self { options: Options::new(&Parameters::read(text, variable)?)?, chosen: Mutex::default() })
    }

    /// Opens a session on the primary. If that is another server than before, all older sessions fail from now on, so
    /// that no copy or stream mixes the answers of two servers.
    pub(crate) async fn connect(&self, is_replication: bool) -> Result<Session> {
        let hosts = &self.options.hosts;
        let (first_host, first_address) = {
            let chosen = self.chosen();
            (chosen.host, chosen.address)
        };
        let mut order: Vec<_> = hosts.iter().enumerate().collect();
        order.sort_by_key(|(at, _)| *at != first_host);
        let (mut failures, mut standby) = (Vec::new(), None);
        for (at, host) in order {
            let login = Login { options: &self.options, host, is_replication };
            let mut fail = |error: anyhow::Error| {
                failures.push(if hosts.len() > 1 {
                    format!("{host}: {error:#}")
                } else {
                    format!("{error:#}")
                });
            };
            let mut addresses = self.in_time(addresses(host)).await.map_err(&mut fail).unwrap_or_default();
            addresses.sort_by_key(|address| *address != first_address);
            for address in addresses {
                match self.in_time(self.open(&login, address)).await {
                    Ok((session, started_at)) if session.setting("in_hot_standby") != "on" => {
                        return Ok(self
                            .choose(session, Chosen { host: at, address, started_at, ..Chosen::default() }));
                    }
                    // With a single host, the caller says what is wrong with a standby.
                    Ok((session, started_at)) if hosts.len() == 1 => {
                        standby = Some((session, Chosen { started_at, ..Chosen::default() }));
                    }
                    Ok(_) => fail(anyhow!("it is a standby, not the primary")),
                    Err(error) => fail(error),
                }
            }
        }
        failures.dedup();
        standby.map(|(session, server)| self.choose(session, server)).with_context(|| failures.join("; "))
    }

    fn choose(&self, mut session: Session, server: Chosen) -> Session {
        let mut chosen = self.chosen();
        if chosen.started_at == server.started_at {
            (chosen.host, chosen.address) = (server.host, server.address);
        } else {
            std::mem::replace(&mut *chosen, server).superseded.cancel();
        }
        session.superseded = chosen.superseded.clone();
        session
    }

    fn chosen(&self) -> MutexGuard<'_, Chosen> {
        self.chosen.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn in_time<T>(&self, work: impl Future<Output = Result<T>>) -> Result<T> {
        let limit = self.options.timeout;
        timeout(limit, work)
            .await
            .map_err(|_| anyhow!("no answer within the connect_timeout of {limit:?}"))?
    }

    /// Returns a session, and the time at which its server has started.
    async fn open(
        &self,
        login: &Login<'_>,
        address: Option<SocketAddr>,
    ) -> Result<(Session, Option<String>)> {
        let opened = match address {
            Some(address) => self.open_tcp(login, address).await,
            None => {
                let socket = socket::open_unix(login.host, self.options.peer.as_deref()).await?;
                login.run(Session::new(Box::new(socket)), None).await
            }
        };
        let mut session = opened.map_err(|error| match code_of(&error) {
            Some(WRONG_PASSWORD) => anyhow!("{error}; {}", password::ADVICE),
            _ => error,
        })?;
        let is_read_only = ["default_transaction_read_only", "in_hot_standby"]
            .iter()
            .any(|name| session.setting(name) == "on");
        ensure!(
            self.options.read_only.is_none_or(|wanted| wanted == is_read_only),
            "the session is {}, against target_session_attrs",
            if is_read_only { "read-only" } else { "not read-only" }
        );
        let started_at =
            session.exec("SELECT EXTRACT(epoch FROM pg_catalog.pg_postmaster_start_time())").await?;
        Ok((session, started_at.get_value(0, 0)))
    }

    /// Tries with and without TLS, as far as `sslmode` allows.
    async fn open_tcp(&self, login: &Login<'_>, address: SocketAddr) -> Result<Session> {
        let Options { tcp, tls, peer, .. } = &self.options;
        ensure!(peer.is_none(), "requirepeer (PGREQUIREPEER) works only on a Unix socket");
        let plain = async |stream| login.run(Session::new(Box::new(stream)), None).await;
        let is_rejected = |error: &anyhow::Error| code_of(error) == Some(REJECTED);
        // Named files must be usable even if the server has no TLS. Those in ~/.postgresql may be meant for another one.
        let files = tls.names_files().then(|| tls.read_files()).transpose()?;
        let mut rejection = None;
        if matches!(tls.mode, "disable" | "allow") {
            match plain(tcp.open(address).await?).await {
                Err(error) if tls.mode == "allow" && is_rejected(&error) => rejection = Some(error),
                ended => return ended,
            }
        }
        let mut stream = tcp.open(address).await?;
        if !tls.is_offered(&mut stream).await? {
            return match rejection {
                Some(error) => Err(error),
                None if tls.mode == "prefer" => plain(stream).await,
                None => bail!("the server has no TLS, but {} is {}", tls.mode_origin, tls.mode),
            };
        }
        let files = files.map_or_else(|| tls.read_files(), Ok)?;
        let failure = match tls.start(stream, &login.host.name, files).await {
            Ok((socket, channel)) => {
                let has_sent_certificate = channel.has_sent_certificate;
                match login.run(Session::new(socket), Some(channel)).await {
                    // With TLS 1.3, the server refuses a client certificate only after the handshake.
                    Err(error) if is_rejected(&error) || error.is::<std::io::Error>() => {
                        reworded(error, has_sent_certificate)
                    }
                    ended => return ended,
                }
            }
            Err(error) => error,
        };
        if tls.mode != "prefer" {
            return Err(failure);
        }
        let opened = plain(tcp.open(address).await?).await;
        let session = opened.map_err(|error| anyhow!("{failure:#}; without TLS: {error:#}"))?;
        tracing::warn!("connected to {} without TLS, as sslmode=prefer allows: {failure:#}", login.host);
        Ok(session)
    }
}

/// Returns the addresses of a host; `None` stands for its Unix socket.
async fn addresses(host: &Host) -> Result<Vec<Option<SocketAddr>>> {
    Ok(match host.address {
        Some(address) => vec![Some((address, host.port).into())],
        None if host.is_socket() => vec![None],
        None => lookup_host((&*host.name, host.port)).await?.map(Some).collect(),
    })
}

fn code_of(error: &anyhow::Error) -> Option<&str> {
    error.downcast_ref::<ServerError>().map(|error| &*error.code)
}

impl fmt::Display for Hosts {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hosts: Vec<_> =
            self.options.hosts.iter().map(|host| host.to_string().replace('/', "%2F")).collect();
        write!(out, "postgres://{}/{}", hosts.join(","), self.options.database)
    }
}
