//! Keeps the producer from being a synchronous standby. Commits would wait for its versions, and would seem safe although no standby has them.

use anyhow::{Context, Result, anyhow};
use serde::Deserialize;

use crate::connection::Connection;
use crate::database::identifier;
use crate::problems::Problem;

/// The `application_name` of our sessions.
const OWN_NAME: &str = "hollowcast";
const SETTING: &str = "current_setting('synchronous_standby_names') AS setting";
/// Only physical standbys have no database.
const CONNECTED: &str = "ARRAY(
    SELECT DISTINCT application_name FROM pg_stat_replication JOIN pg_stat_activity USING (pid, application_name)
    WHERE datid IS NULL AND application_name NOT IN ('', 'pg_basebackup') ORDER BY 1) AS connected";

/// The standbys that commits wait for.
#[derive(Default, Deserialize)]
pub(crate) struct Standbys {
    setting: String,
    #[serde(default)]
    connected: Vec<String>,
}

impl Standbys {
    pub(crate) async fn read(connection: &Connection) -> Result<Self> {
        let read = async |sql: String| -> Result<Self> {
            connection.rows(&sql).await?.pop().context("PostgreSQL does not show its settings")
        };
        let standbys = read(format!("SELECT {SETTING}")).await?;
        match standbys.problem() {
            None => Ok(standbys),
            Some(_) => read(format!("SELECT {SETTING}, {CONNECTED}")).await,
        }
    }

    /// Fails if the producer is among them. The error is no refusal, because no copy would help.
    pub(crate) async fn exclude_us(connection: &Connection) -> Result<()> {
        Self::read(connection).await?.problem().map_or(Ok(()), |problem| Err(anyhow!("{problem}")))
    }

    pub(crate) fn problem(&self) -> Option<Problem> {
        // The setting is `NAME, …` or `[FIRST | ANY] NUMBER (NAME, …)`.
        let parts = split(&self.setting, '(');
        let (method, list) = match parts[..] {
            [method, list] => (Some(method), list.trim_end().strip_suffix(')')?),
            _ => (None, self.setting.as_str()),
        };
        let listed: Vec<_> = split(list, ',').into_iter().map(str::trim).collect();
        let is = |written: &str, name: &str| written.trim_matches('"').eq_ignore_ascii_case(name);
        let others = listed.iter().filter(|name| !is(name, "*") && !is(name, OWN_NAME));
        let mut names: Vec<_> = others.map(ToString::to_string).collect();
        if names.len() == listed.len() {
            return None;
        }
        if listed.iter().any(|name| is(name, "*")) {
            let is_new =
                |name: &&String| !is(name, OWN_NAME) && !listed.iter().any(|listed| is(listed, name));
            names.extend(self.connected.iter().filter(is_new).map(|name| identifier(name)));
            if names.is_empty() {
                names.push("STANDBY_NAME".to_owned());
            }
        }
        let mended = match method {
            Some(method) if !names.is_empty() => format!("{method}({})", names.join(", ")),
            _ => names.join(", "),
        };
        Some(Problem {
            fact: format!(
                "synchronous_standby_names = '{}' matches the producer, so commits may wait for the producer: list only the real standbys",
                self.setting
            ),
            sql: format!(
                "ALTER SYSTEM SET synchronous_standby_names = '{}';\nSELECT pg_reload_conf();",
                mended.replace('\'', "''")
            ),
        })
    }
}

/// Splits a text at each separator outside of double quotes.
fn split(text: &str, separator: char) -> Vec<&str> {
    let mut is_quoted = false;
    let parts = text.split(|letter| {
        is_quoted ^= letter == '"';
        letter == separator && !is_quoted
    });
    parts.collect()
}
