//! Where the tables are, and how a session is set up.

use std::fmt;

use anyhow::{Result, anyhow, ensure};
use hollowcast_runtime::configuration::ConfigurationError;
use pg_walstream::{PgReplicationConnection, ReplicationError};
use url::Url;

use crate::PostgresConfiguration;

/// Make a server that has vanished an error within a minute. Parameters of the URL prevail.
const TIME_LIMITS: &str = "connect_timeout=10&keepalives_idle=30&tcp_user_timeout=60000";

/// Settings of server, database or role must not change the text of a value, hide rows, or end a copy.
///
/// The server ends a session that is silent for 30 s, and on Linux also a query whose client is gone. A database without an encoding sends its bytes
/// unchecked, so that our error can name the row.
const SETTINGS: &str = "
    SET statement_timeout = 0; SET lock_timeout = 0; SET idle_in_transaction_session_timeout = '30s'; SET idle_session_timeout = '30s';
    SET search_path = pg_catalog; SET wal_sender_timeout = '30s'; SET jit = off; SET row_security = off; SET quote_all_identifiers = off;
    SET TimeZone = 'UTC'; SET DateStyle = 'ISO'; SET IntervalStyle = 'iso_8601'; SET extra_float_digits = 3; SET bytea_output = 'hex';
    SET application_name = 'hollowcast';
    SELECT set_config('client_connection_check_interval', '1s', false) WHERE version() LIKE '%linux%';
    SELECT set_config('client_encoding', 'SQL_ASCII', false) WHERE current_setting('server_encoding') = 'SQL_ASCII';
    SELECT set_config('transaction_timeout', '0', false) WHERE current_setting('transaction_timeout', true) IS NOT NULL";

/// A publication in a database. It is displayed without the password.
#[derive(Clone)]
pub struct Database {
    url: Url,
    pub(crate) publication: String,
}

/// What a connection is for.
#[derive(Clone, Copy)]
pub(crate) enum Purpose {
    Queries,
    /// Also commands of the replication protocol. It takes one of the server's `max_wal_senders`.
    Replication,
}

impl Database {
    /// Checks URL and publication, without connecting.
    pub fn new(configuration: &PostgresConfiguration) -> Result<Self, ConfigurationError> {
        let url =
            parse(&configuration.url).map_err(|reason| ConfigurationError::new("postgres.url", reason))?;
        let publication = configuration.publication.clone();
        if publication.is_empty() || publication.contains(['\0', '\\']) {
            let reason = "name the publication whose tables are published, such as shop";
            return Err(ConfigurationError::new("postgres.publication", reason));
        }
        Ok(Self { url, publication })
    }

    /// Opens a session. This blocks, like all its queries.
    pub(crate) fn connect(&self, purpose: Purpose) -> Result<PgReplicationConnection> {
        let replication = match purpose {
            Purpose::Queries => "false",
            Purpose::Replication => "database",
        };
        let mut url = self.url.clone();
        let given = self.url.query().unwrap_or_default();
        url.set_query(Some(&format!("{TIME_LIMITS}&{given}&replication={replication}")));
        let mut session =
            PgReplicationConnection::connect(url.as_str()).map_err(|error| self.error(&error))?;
        let release = session.server_version() / 10_000;
        ensure!(release >= 15, "{self} runs PostgreSQL {release}; upgrade it to 15 or newer");
        let catalogue = include_str!("catalogue.sql").replace("$1", &literal(&self.publication));
        let setup = format!("{SETTINGS}; PREPARE catalogue AS {catalogue}");
        session.exec(&setup).map_err(|error| self.error(&error))?;
        Ok(session)
    }

    /// Words an error in one line, without the client's categories and the server's source file.
    pub(crate) fn error(&self, error: &ReplicationError) -> anyhow::Error {
        let text = error.to_string();
        let of_server = ["ERROR: ", "FATAL: "].iter().find_map(|severity| text.split_once(severity));
        let reason = of_server.or_else(|| text.split_once(": ")).map_or(&*text, |(_, reason)| reason);
        let lines: Vec<_> = reason.lines().filter(|line| !line.starts_with("ROUTINE: ")).collect();
        let advice = match error {
            ReplicationError::Authentication(_) if reason.to_lowercase().contains("password") => {
                "; put the password of the role into the variable PGPASSWORD"
            }
            _ => "",
        };
        anyhow!("{self}: {}{advice}", lines.join("; "))
    }
}

impl fmt::Display for Database {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (host, port) = (self.url.host_str().unwrap_or_default(), self.url.port().unwrap_or(5432));
        write!(out, "postgres://{host}:{port}{}", self.url.path())
    }
}

/// Reads a URL. The error quotes no part of it.
fn parse(text: &str) -> Result<Url, &'static str> {
    let expected = "expected postgres://USER@HOST[:PORT]/DATABASE; put the password into the variable PGPASSWORD, or percent-encode it";
    let mut url = Url::parse(text).map_err(|_| expected)?;
    // A password with a bare `/`, `?` or `#` ends the login early, and its parts would be taken for host and database.
    let is_cut = url.path().contains('@') || url.query().is_some_and(|query| query.contains('@'));
    if !matches!(url.scheme(), "postgres" | "postgresql")
        || !url.has_host()
        || is_cut
        || url.fragment().is_some()
    {
        return Err(expected);
    }
    for (name, _) in url.query_pairs() {
        match &*name {
            "password" => return Err("put the password into the variable PGPASSWORD, or before the host"),
            "sslcert" | "sslkey" => return Err("client certificates are not supported; use a password"),
            _ => {}
        }
    }
    // libpq verifies the server in this case, and `pg_walstream` would not.
    let value = |wanted: &str| {
        url.query_pairs().filter(|(name, _)| name == wanted).last().map(|(_, value)| value.into_owned())
    };
    if value("sslmode").is_some_and(|mode| mode == "require") && value("sslrootcert").is_some() {
        url.set_query(Some(&format!("{}&sslmode=verify-ca", url.query().unwrap_or_default())));
    }
    Ok(url)
}

/// Quotes a name for SQL.
pub(crate) fn identifier(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}

/// Quotes a text for SQL, whatever `standard_conforming_strings` is.
pub(crate) fn literal(text: &str) -> String {
    format!("E'{}'", text.replace('\\', "\\\\").replace('\'', "''"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_part_of_a_password_is_taken_for_something_else() {
        for password in ["12/secret", "12?secret", "12#secret", "se/cret"] {
            assert!(parse(&format!("postgres://app:{password}@db/shop")).is_err(), "{password}");
        }
        assert!(parse("postgres://db/shop?password=se&cret").is_err());
        assert!(parse("host=db password=secret").is_err());
        assert_eq!(
            parse("postgres://app:se@cret@db/shop").unwrap().as_str(),
            "postgres://app:se%40cret@db/shop"
        );
    }
}
