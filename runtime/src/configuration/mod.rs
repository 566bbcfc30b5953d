//! Configuration of a service: a TOML file, the environment, and defaults.
//!
//! The defaults of a service are a documented TOML file with all keys, so that the documentation cannot differ from the code. Each key is also an
//! environment variable: `http.listen` is `HOLLOWCAST_HTTP_LISTEN`. Variables prevail over the file. The command line prevails over both.

mod datasets;
mod error;
mod given;
mod log;
mod secret;
mod settings;

use std::path::Path;
use std::time::Duration;

use serde::de::value::StringDeserializer;
use serde::de::{DeserializeOwned, Error};
use serde::{Deserialize, Deserializer};

pub use error::ConfigurationError;
pub use given::GivenSettings;
pub use log::{LogConfiguration, LogFormat};
pub use secret::Secret;

/// The variable with the token of the HTTP server. It has no key, so that files contain no secret.
pub const TOKEN_VARIABLE: &str = "HOLLOWCAST_HTTP_TOKEN";

/// The configuration of a service. Its structs have no defaults, so that they agree with [`Configuration::DEFAULTS`].
pub trait Configuration: DeserializeOwned {
    /// The documented TOML file with all keys and their defaults.
    const DEFAULTS: &'static str;
    /// Begins the names of all variables.
    const PREFIX: &'static str = "HOLLOWCAST";
    /// Whether the service has the table `[store]`, and settings for its datasets: `trust`, `signing_key` or `[state]`.
    const OPENS_DATASETS: bool = false;

    /// Reads `file` and the variables of this process.
    ///
    /// In Hollowcast's services, the keys `trust` and `signing_key` and the table `[state]` apply to the datasets of this
    /// configuration, and not to those of another. They are added to the options in its field `store`. A dataset that a
    /// program opens without such options gets the first trust file and signing key that any configuration has named.
    /// [Defaults of the process](hollowcast::signing::set_defaults) that were set before prevail.
    ///
    /// # Errors
    /// The place of the first error, the value found, and the expected one.
    fn load(file: Option<&Path>) -> Result<Self, ConfigurationError> {
        GivenSettings::read::<Self>(file)?.parse()
    }
}

/// Reads an empty string as `None`.
///
/// # Errors
/// As those of `T`.
pub fn optional<'de, T: Deserialize<'de>, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<T>, D::Error> {
    let text = String::deserialize(deserializer)?;
    let is_set = !text.is_empty();
    is_set.then(|| T::deserialize(StringDeserializer::new(text))).transpose()
}

/// Reads `true` or `false`, and an empty string as `None`. A variable has the same words as a string.
///
/// # Errors
/// Any other value is refused.
pub fn optional_switch<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<bool>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum Switch {
        Bool(bool),
        Text(String),
    }
    let wrong = || D::Error::custom("expected true, false or \"\"");
    match Switch::deserialize(deserializer).map_err(|_| wrong())? {
        Switch::Bool(is_on) => Ok(Some(is_on)),
        Switch::Text(text) if text.is_empty() => Ok(None),
        Switch::Text(text) => text.parse().map(Some).map_err(|_| wrong()),
    }
}

/// Reads a time limit. Zero is refused, because nothing could be done within it.
pub fn time_limit<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Duration, D::Error> {
    let limit: Duration = humantime_serde::deserialize(deserializer)?;
    if limit.is_zero() { Err(D::Error::custom("expected a time above zero")) } else { Ok(limit) }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use humantime_serde::Serde;

    use super::*;

    #[derive(Debug, Deserialize, PartialEq)]
    #[serde(deny_unknown_fields)]
    struct Example {
        datasets: Vec<String>,
        store: BTreeMap<String, String>,
        http: Http,
    }

    #[derive(Debug, Deserialize, PartialEq)]
    #[serde(deny_unknown_fields)]
    struct Http {
        max_requests: u32,
        #[serde(deserialize_with = "optional")]
        timeout: Option<Serde<Duration>>,
    }

    impl Configuration for Example {
        const DEFAULTS: &'static str = "datasets = []\n[store]\n[http]\nmax_requests = 5\ntimeout = ''\n";
    }

    fn load(text: &str, variables: &[(&str, &str)]) -> Result<Example, String> {
        let variables = variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        let given = GivenSettings::new::<Example>(Some((Path::new("a.toml"), text)), &variables.collect());
        given.and_then(|given| given.parse()).map_err(|error| error.to_string())
    }

    #[test]
    fn variables_prevail_over_the_file_and_the_file_over_defaults() {
        let text = "datasets = ['a']\n[store]\nregion = 'here'\nallow_http = true\n[http]\ntimeout = '2m'";
        let variables = [
            ("HOLLOWCAST_DATASETS", "b,c"),
            ("HOLLOWCAST_STORE_REGION", "there"),
            ("HOLLOWCAST_HTTP_MAX_REQUESTS", "7"),
            ("HOLLOWCAST_PORT", "tcp://10.0.0.1:80"),
        ];
        let store = [("region", "there"), ("allow_http", "true")];
        let expected = Example {
            datasets: vec!["b".to_owned(), "c".to_owned()],
            store: store.map(|(name, value)| (name.to_owned(), value.to_owned())).into(),
            http: Http { max_requests: 7, timeout: Some(Duration::from_secs(120).into()) },
        };
        assert_eq!(load(text, &variables), Ok(expected));
        let defaults = Example {
            datasets: vec![],
            store: BTreeMap::new(),
            http: Http { max_requests: 5, timeout: None },
        };
        assert_eq!(load("", &[]), Ok(defaults));
    }

    #[test]
    fn errors_name_place_value_and_nearest_key() {
        let error = |text, variables: &[_]| load(text, variables).unwrap_err();
        assert_eq!(
            error("# comment\n[http]\nmax_request = 5", &[]),
            "a.toml, line 3: unknown key http.max_request; did you mean http.max_requests?"
        );
        assert_eq!(
            error("[http]\ndatasets = ['a']", &[]),
            "a.toml, line 2: unknown key http.datasets; did you mean datasets?"
        );
        assert_eq!(
            error("[http]\n\ntimeout = 'soon'", &[]),
            "a.toml, line 3: http.timeout = \"soon\": invalid value: string \"soon\", expected a duration"
        );
        assert_eq!(
            error("http = 3", &[]),
            "a.toml, line 1: http is a table: write [http] and its keys below"
        );
        assert_eq!(
            error("", &[("HOLLOWCAST_HTTP_MAX_REQUESTS", "many")]),
            "HOLLOWCAST_HTTP_MAX_REQUESTS: http.max_requests = \"many\": invalid type: string \"many\", expected u32"
        );
        assert_eq!(
            error("", &[("HOLLOWCAST_HTTP_TOKN", "x")]),
            "HOLLOWCAST_HTTP_TOKN: unknown variable; did you mean HOLLOWCAST_HTTP_TOKEN?"
        );
        let syntax = error("[store]\nsecret_access_key = hunter2", &[]);
        assert!(syntax.starts_with("a.toml, line 2: ") && !syntax.contains("hunter2"), "{syntax}");
    }
}
