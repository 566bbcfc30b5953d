//! What the parameters mean. All that needs no server is checked here.

use std::fmt;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, ensure};

use super::account;
use super::login::Demands;
use super::parameters::Parameters;
use super::socket::TcpOptions;
use super::tls::TlsOptions;

/// Where Debian and Red Hat have the sockets, and where PostgreSQL's own builds have them.
pub(super) const SOCKET_FOLDERS: [&str; 2] = ["/var/run/postgresql", "/tmp"];

pub(super) struct Options {
    pub(super) hosts: Vec<Host>,
    pub(super) user: String,
    pub(super) database: String,
    pub(super) password: Option<String>,
    pub(super) passfile: Option<PathBuf>,
    /// The parameter `options`.
    pub(super) switches: Option<String>,
    /// Whether sessions must be read-only, or must not.
    pub(super) read_only: Option<bool>,
    /// The time for each address, up to the end of the login.
    pub(super) timeout: Duration,
    pub(super) peer: Option<String>,
    pub(super) tcp: TcpOptions,
    pub(super) tls: TlsOptions,
    pub(super) demands: Demands,
}

pub(super) struct Host {
    /// A name, an IP address, or the folder of a socket.
    pub(super) name: String,
    /// Takes the place of a lookup of the name.
    pub(super) address: Option<IpAddr>,
    pub(super) port: u16,
}

impl Options {
    pub(super) fn new(given: &Parameters) -> Result<Self> {
        given.choice("gssencmode", &["prefer", "disable"])?;
        given.choice("min_protocol_version", &["3.0"])?;
        // These are shown in errors, so they must not have swallowed a password.
        for name in ["host", "dbname", "user"] {
            let is_mistaken =
                given.get(name).is_some_and(|value| value.contains("://") || value.contains("password="));
            ensure!(!is_mistaken, "{} contains a URL or another parameter", given.origin(name));
        }
        let text = |name| given.get(name).map(str::to_owned);
        // Deployments rely on this default of a URL, which libpq does not have.
        let default_user =
            || if given.has_url_host { Some("postgres".to_owned()) } else { account::own_name() };
        let user = text("user").or_else(default_user).context("name the role, with user or PGUSER")?;
        let kinds = ["any", "primary", "read-write", "read-only", "prefer-standby"];
        let kind = given.choice("target_session_attrs", &kinds)?;
        let seconds = u64::try_from(given.number::<i32>("connect_timeout", 10)?).unwrap_or(0);
        Ok(Self {
            hosts: hosts(given)?,
            database: text("dbname").unwrap_or_else(|| user.clone()),
            user,
            password: text("password"),
            passfile: given.get("passfile").map(PathBuf::from),
            switches: text("options"),
            read_only: kind.starts_with("read-").then_some(kind == "read-only"),
            timeout: if seconds == 0 { Duration::MAX } else { Duration::from_secs(seconds) },
            peer: text("requirepeer"),
            tcp: TcpOptions::new(given)?,
            tls: TlsOptions::new(given)?,
            demands: Demands::new(given)?,
        })
    }
}

fn hosts(given: &Parameters) -> Result<Vec<Host>> {
    let list = |name| given.get(name).map_or_else(Vec::new, |list| list.split(',').map(str::trim).collect());
    let (names, addresses, ports): (Vec<&str>, _, _) = (list("host"), list("hostaddr"), list("port"));
    let count = names.len().max(addresses.len()).max(1);
    let fit = [0, count].contains(&names.len()) && [0, count].contains(&addresses.len());
    ensure!(fit, "{} and {} must list equally many", given.origin("host"), given.origin("hostaddr"));
    ensure!(
        [0, 1, count].contains(&ports.len()),
        "{} must list one port, or one for each host",
        given.origin("port")
    );
    let host = |at: usize| {
        let [name, address, port] = [names.get(at), addresses.get(at), ports.get(at).or(ports.first())]
            .map(|entry| entry.copied().filter(|entry| !entry.is_empty()));
        let port = port.map_or(Some(5432), |port| port.parse().ok().filter(|port| *port > 0));
        let port = port.with_context(|| {
            format!(
                "{} must be a number from 1 to 65535; in a password, percent-encode /",
                given.origin("port")
            )
        })?;
        let has_socket = |folder: &&str| Path::new(&format!("{folder}/.s.PGSQL.{port}")).exists();
        let folder = || SOCKET_FOLDERS.into_iter().find(has_socket).unwrap_or(SOCKET_FOLDERS[0]);
        // Unlike libpq, this accepts a name as `hostaddr`.
        let parsed = address.and_then(|address| address.parse().ok());
        let name = if parsed.is_some() { name.or(address) } else { address.or(name) };
        Ok(Host { name: name.unwrap_or_else(folder).to_owned(), address: parsed, port })
    };
    (0..count).map(host).collect()
}

impl Host {
    pub(super) fn is_socket(&self) -> bool {
        self.address.is_none() && self.name.starts_with(['/', '@'])
    }
}

impl fmt::Display for Host {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { name, port, .. } = self;
        if name.contains(':') { write!(out, "[{name}]:{port}") } else { write!(out, "{name}:{port}") }
    }
}
