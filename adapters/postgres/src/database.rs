//! Where the tables are, and how a session is set up.

use std::fmt;
use std::sync::Arc;

use anyhow::{Result, anyhow, ensure};
use hollowcast_runtime::configuration::ConfigurationError;

use crate::PostgresConfiguration;
use crate::client::{Hosts, Session};
use crate::exclusions::Exclusions;

/// Settings of server, database or role must not change the text of a value, hide rows, or end a copy.
///
/// The server ends a session that is silent for 30 s, and on Linux also a query whose client is gone. A database without an encoding sends its bytes
/// unchecked, so that our error can name the row.
const SETTINGS: &str = "
    SET statement_timeout = 0; SET lock_timeout = 0; SET idle_in_transaction_session_timeout = '30s'; SET idle_session_timeout = '30s';
    SET search_path = pg_catalog; SET wal_sender_timeout = '30s'; SET jit = off; SET row_security = off; SET quote_all_identifiers = off;
    SET TimeZone = 'UTC'; SET DateStyle = 'ISO'; SET IntervalStyle = 'iso_8601'; SET extra_float_digits = 3; SET bytea_output = 'hex';
    SET application_name = 'hollowcast'; SET lc_monetary FROM CURRENT;
    SELECT set_config('client_connection_check_interval', '1s', false) WHERE version() LIKE '%linux%';
    SELECT set_config('client_encoding', 'SQL_ASCII', false) WHERE current_setting('server_encoding') = 'SQL_ASCII';
    SELECT set_config('transaction_timeout', '0', false) WHERE current_setting('transaction_timeout', true) IS NOT NULL";

/// A publication in a database. It is displayed without the password.
#[derive(Clone)]
pub struct Database {
    hosts: Arc<Hosts>,
    pub(crate) publication: String,
    pub(crate) exclusions: Exclusions,
}

/// What a connection is for.
#[derive(Clone, Copy)]
pub(crate) enum Purpose {
    Queries,
    /// Also commands of the replication protocol. It takes one of the server's `max_wal_senders`.
    Replication,
}

impl Database {
    /// Checks the URL, the `PG…` variables and the publication, without connecting.
    pub fn new(configuration: &PostgresConfiguration) -> Result<Self, ConfigurationError> {
        let hosts = Hosts::new(&configuration.url)
            .map_err(|error| ConfigurationError::new("postgres.url", format!("{error:#}")))?;
        let publication = configuration.publication.clone();
        if publication.is_empty() || publication.contains(['\0', '\\']) {
            let reason = "name the publication whose tables are published, such as shop";
            return Err(ConfigurationError::new("postgres.publication", reason));
        }
        let exclusions = Exclusions(configuration.exclude_tables.clone());
        Ok(Self { hosts: Arc::new(hosts), publication, exclusions })
    }

    /// Opens a session. All that work at one time are on the same server.
    pub(crate) async fn connect(&self, purpose: Purpose) -> Result<Session> {
        let is_replication = matches!(purpose, Purpose::Replication);
        let mut session = self.hosts.connect(is_replication).await.map_err(|error| self.error(&error))?;
        let release = session.release();
        ensure!(release >= 15, "{self} runs PostgreSQL {release}; upgrade it to 15 or newer");
        let catalogue = include_str!("catalogue.sql").replace("$1", &literal(&self.publication));
        let setup = format!("{SETTINGS}; PREPARE catalogue AS {catalogue}");
        session.exec(&setup).await.map_err(|error| self.error(&error))?;
        Ok(session)
    }

    /// Words an error of a session in one line.
    pub(crate) fn error(&self, error: &anyhow::Error) -> anyhow::Error {
        anyhow!("{self}: {error:#}")
    }
}

impl fmt::Display for Database {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.hosts.fmt(out)
    }
}

/// Quotes a name for SQL.
pub(crate) fn identifier(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}

/// Quotes a text for SQL, whatever `standard_conforming_strings` is.
pub(crate) fn literal(text: &str) -> String {
    format!("E'{}'", text.replace('\\', "\\\\").replace('\'', "''"))
}
