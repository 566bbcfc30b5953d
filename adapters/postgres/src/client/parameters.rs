//! Collects libpq's parameters from a connection string, a service file and the variables, in this order.
//!
//! Errors quote no value, because a mistyped password can end up in any of them.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::str::FromStr;

use anyhow::{Context, Result, bail, ensure};
use percent_encoding::percent_decode_str;

use super::account;

const EXPECTED: &str = "expected postgres://USER@HOST[:PORT]/DATABASE, or host=HOST dbname=DATABASE; \
                        put the password into the variable PGPASSWORD, or percent-encode it";

/// The parameters that `Options` reads, with their variables.
const OBEYED: &[(&str, &str)] = &[
    ("channel_binding", "PGCHANNELBINDING"),
    ("connect_timeout", "PGCONNECT_TIMEOUT"),
    ("dbname", "PGDATABASE"),
    ("gssencmode", "PGGSSENCMODE"),
    ("host", "PGHOST"),
    ("hostaddr", "PGHOSTADDR"),
    ("keepalives", ""),
    ("keepalives_count", ""),
    ("keepalives_idle", ""),
    ("keepalives_interval", ""),
    ("min_protocol_version", "PGMINPROTOCOLVERSION"),
    ("options", "PGOPTIONS"),
    ("passfile", "PGPASSFILE"),
    ("password", "PGPASSWORD"),
    ("port", "PGPORT"),
    ("require_auth", "PGREQUIREAUTH"),
    ("requirepeer", "PGREQUIREPEER"),
    ("service", "PGSERVICE"),
    ("servicefile", "PGSERVICEFILE"),
    ("ssl_max_protocol_version", "PGSSLMAXPROTOCOLVERSION"),
    ("ssl_min_protocol_version", "PGSSLMINPROTOCOLVERSION"),
    ("sslcert", "PGSSLCERT"),
    ("sslcertmode", "PGSSLCERTMODE"),
    ("sslcrl", "PGSSLCRL"),
    ("sslcrldir", "PGSSLCRLDIR"),
    ("sslkey", "PGSSLKEY"),
    ("sslmode", "PGSSLMODE"),
    ("sslnegotiation", "PGSSLNEGOTIATION"),
    ("sslrootcert", "PGSSLROOTCERT"),
    ("sslsni", "PGSSLSNI"),
    ("target_session_attrs", "PGTARGETSESSIONATTRS"),
    ("tcp_user_timeout", ""),
    ("user", "PGUSER"),
];

/// The source sets these itself, or they belong to a feature that is refused where it is needed.
const WITHOUT_EFFECT: &[&str] = &[
    "application_name",
    "client_encoding",
    "fallback_application_name",
    "gssdelegation",
    "gsslib",
    "krbsrvname",
    "load_balance_hosts",
    "max_protocol_version",
    "replication",
    "sslcompression",
    "sslkeylogfile",
    "sslpassword",
];

const REFUSED: &[&str] = &[
    "oauth_client_id",
    "oauth_client_secret",
    "oauth_issuer",
    "oauth_scope",
    "scram_client_key",
    "scram_server_key",
];

/// The values of parameters, as text.
#[derive(Default)]
pub(super) struct Parameters {
    values: BTreeMap<&'static str, String>,
    /// The variables from which values came.
    variables: BTreeMap<&'static str, &'static str>,
    /// Whether the string is a URL with a host before its path.
    pub(super) has_url_host: bool,
}

impl Parameters {
    pub(super) fn read(text: &str, variable: impl Fn(&str) -> Option<String>) -> Result<Self> {
        let variable = |name: &str| variable(name).filter(|value| !value.is_empty());
        let mut all = Self::parse(text.trim())?;
        let given = |name, other| all.get(name).map(str::to_owned).or_else(|| variable(other));
        if let Some(service) = given("service", "PGSERVICE") {
            let own = given("servicefile", "PGSERVICEFILE").map(PathBuf::from);
            let folder = variable("PGSYSCONFDIR").unwrap_or_else(|| "/etc/postgresql-common".to_owned());
            let common = Some(PathBuf::from(folder).join("pg_service.conf")).filter(|path| path.exists());
            let files = own.or_else(|| account::in_home(".pg_service.conf")).into_iter().chain(common);
            for (name, value) in Self::of_service(&service, files)?.values {
                all.values.entry(name).or_insert(value);
            }
        }
        let old = variable("PGREQUIRESSL").filter(|value| value.starts_with('1'));
        let found = OBEYED.iter().filter(|(_, from)| !from.is_empty());
        let found = found.filter_map(|&(name, from)| Some((name, from, variable(from)?)));
        for (name, from, value) in found.chain(old.map(|_| ("sslmode", "PGREQUIRESSL", "require".to_owned())))
        {
            if !all.values.contains_key(name) {
                all.variables.insert(name, from);
                all.values.insert(name, value);
            }
        }
        Ok(all)
    }

    /// Returns a value unless it is empty.
    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.values.get(name).map(String::as_str).filter(|value| !value.is_empty())
    }

    /// Returns the value, which must be one of `allowed`. The first of those is the default.
    pub(super) fn choice(&self, name: &str, allowed: &[&'static str]) -> Result<&'static str> {
        let Some(value) = self.values.get(name) else { return Ok(allowed[0]) };
        let found = allowed.iter().copied().find(|known| known.eq_ignore_ascii_case(value));
        found.with_context(|| format!("{} supports only {}", self.origin(name), allowed.join(", ")))
    }

    pub(super) fn number<T: FromStr>(&self, name: &str, default: T) -> Result<T> {
        let number = self.get(name).map_or(Some(default), |text| text.trim().parse().ok());
        number.with_context(|| format!("{} must be a whole number", self.origin(name)))
    }

    pub(super) fn is_from_variable(&self, name: &str) -> bool {
        self.variables.contains_key(name)
    }

    /// Names a parameter for an error.
    pub(super) fn origin(&self, name: &str) -> String {
        self.variables.get(name).map_or_else(|| name.to_owned(), |variable| format!("{name} ({variable})"))
    }

    /// Reads only the connection string.
    pub(super) fn parse(text: &str) -> Result<Self> {
        let is_ours = |scheme: &str| matches!(&*scheme.to_ascii_lowercase(), "postgres" | "postgresql");
        let url = text.split_once("://").filter(|(scheme, _)| is_ours(scheme));
        let pairs = match url {
            Some((_, rest)) => pairs_of_url(rest),
            None if text.is_empty() || text.contains('=') => pairs_of_keywords(text),
            None => (!text.contains([':', '@', '/'])).then(|| vec![("dbname".to_owned(), text.to_owned())]),
        };
        let host = url.and_then(|(_, rest)| rest.split(['/', '?']).next()?.rsplit('@').next());
        let mut all = Self { has_url_host: host.is_some_and(|host| !host.is_empty()), ..Self::default() };
        let may_be_secret =
            text.contains("password") || text.rsplit('?').next().is_some_and(|end| end.contains('@'));
        for (name, value) in pairs.context(EXPECTED)? {
            if !all.set(&name, value)? {
                let is_shown =
                    !may_be_secret && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
                ensure!(!is_shown, "PostgreSQL has no connection parameter {name}");
                bail!("a parameter is unknown; {EXPECTED}");
            }
        }
        Ok(all)
    }

    /// Returns whether the name is known.
    fn set(&mut self, name: &str, value: String) -> Result<bool> {
        ensure!(!REFUSED.contains(&name), "{name} is not supported; log in with a password or a certificate");
        let (name, value) = match (name, &*value) {
            ("ssl", "true") => ("sslmode", "require".to_owned()),
            ("requiressl", _) => {
                ("sslmode", if value.starts_with('1') { "require" } else { "prefer" }.to_owned())
            }
            _ => (name, value),
        };
        let Some((name, _)) = OBEYED.iter().find(|(known, _)| *known == name) else {
            return Ok(WITHOUT_EFFECT.contains(&name));
        };
        self.values.insert(name, value);
        Ok(true)
    }

    /// Reads the section of a service from the first file that has it.
    fn of_service(service: &str, files: impl Iterator<Item = PathBuf>) -> Result<Self> {
        let heading = format!("[{service}]");
        for path in files {
            let content = account::read("service file", &path)?;
            let content = String::from_utf8_lossy(&content);
            let mut lines = content.lines().map(str::trim).zip(1..);
            if !lines.any(|(line, _)| line.starts_with(&heading)) {
                continue;
            }
            let lines = lines.filter(|(line, _)| !line.is_empty() && !line.starts_with('#'));
            let lines: Vec<_> = lines.take_while(|(line, _)| !line.starts_with('[')).collect();
            let mut all = Self::default();
            // Here the first of two values holds.
            for (line, number) in lines.into_iter().rev() {
                let is_known = match line.split_once('=') {
                    None | Some(("service" | "servicefile", _)) => false,
                    Some((name, value)) => all.set(name, value.to_owned())?,
                };
                ensure!(is_known, "expected PARAMETER=VALUE in line {number} of {}", path.display());
            }
            return Ok(all);
        }
        bail!(
            "the service is not defined; check service or PGSERVICE, and ~/.pg_service.conf or PGSERVICEFILE"
        )
    }
}

/// Reads what follows the scheme.
fn pairs_of_url(text: &str) -> Option<Vec<(String, String)>> {
    let (login, rest) = match text.split('/').next()?.rfind('@') {
        Some(at) => (&text[..at], &text[at + 1..]),
        None => ("", text),
    };
    let (rest, query) = rest.split_once('?').unwrap_or((rest, ""));
    let (places, database) = rest.split_once('/').unwrap_or((rest, ""));
    // A bare `/` or `@` in a password moves the end of the login, and its parts would be taken for host and database.
    if database.contains('@') || login.split_once('?').is_some_and(|(_, after)| after.contains('=')) {
        return None;
    }
    let (mut hosts, mut ports) = (Vec::new(), Vec::new());
    for place in places.split(',') {
        let (host, port) = match place.strip_prefix('[') {
            Some(address) => match address.split_once(']')? {
                (host, "") => (host, ""),
                (host, port) => (host, port.strip_prefix(':')?),
            },
            None => place.split_once(':').unwrap_or((place, "")),
        };
        hosts.push(host);
        ports.push(port);
    }
    let (user, password) = login.split_once(':').unwrap_or((login, ""));
    let (hosts, ports) = (hosts.join(","), ports.join(","));
    let parts =
        [("user", user), ("password", password), ("host", &hosts), ("port", &ports), ("dbname", database)];
    let parts = parts.into_iter().filter(|(_, value)| !value.is_empty()).map(Some);
    let query = query.split('&').filter(|pair| !pair.is_empty()).map(|pair| pair.split_once('='));
    let decoded = |text: &str| percent_decode_str(text).decode_utf8_lossy().into_owned();
    parts.chain(query).map(|pair| pair.map(|(name, value)| (decoded(name), decoded(value)))).collect()
}

/// Reads `name=value name = 'a value'`.
fn pairs_of_keywords(mut text: &str) -> Option<Vec<(String, String)>> {
    let mut pairs = Vec::new();
    while !text.is_empty() {
        let (name, rest) = text.split_once('=')?;
        let quoted = rest.trim_start().strip_prefix('\'');
        let (mut letters, mut value) = (quoted.unwrap_or(rest.trim_start()).chars(), String::new());
        loop {
            match (letters.next(), quoted) {
                (None, Some(_)) => return None,
                (None, None) | (Some('\''), Some(_)) => break,
                (Some(letter), None) if letter.is_ascii_whitespace() => break,
                (Some('\\'), _) => value.extend(letters.next()),
                (Some(letter), _) => value.push(letter),
            }
        }
        pairs.push((name.trim_end().to_owned(), value));
        text = letters.as_str().trim_start();
    }
    Some(pairs)
}
