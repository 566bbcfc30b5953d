//! All properties of a client, from the defaults, the environment, a file and the URL.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use rdkafka::ClientConfig;
use rdkafka::config::RDKafkaLogLevel;

use super::java;
use super::property::{OWN, Property, read_file};
use super::url::Url;

/// Properties that a URL or a file may replace. Each client ignores those of the other one.
const DEFAULTS: [(&str, &str); 8] = [
    ("client.id", "hollowcast"),
    // A source needs a group to be assigned partitions, but nothing joins it.
    ("group.id", "hollowcast"),
    ("acks", "all"),
    ("linger.ms", "0"),
    // Keeps the order of a dataset's announcements.
    ("max.in.flight", "1"),
    // Announcements that wait for the brokers.
    ("queue.buffering.max.messages", "1000"),
    // By default, a client with a full queue rests for a second.
    ("fetch.queue.backoff.ms", "10"),
    ("socket.keepalive.enable", "true"),
];

/// The defaults for the first and the longest pause before a new connection.
const BACKOFF_MS: u64 = 500;
const LONGEST_BACKOFF_MS: u64 = 1000;
/// By default, a broker that no longer answers counts as lost after this time.
const SOCKET_TIMEOUT_MS: u64 = 10_000;
/// The limit of librdkafka for `socket.timeout.ms`.
const LONGEST_SOCKET_TIMEOUT_MS: u64 = 300_000;
/// The default of librdkafka for `fetch.wait.max.ms`.
const FETCH_WAIT_MS: u64 = 500;

/// Properties that the bus relies on.
const FIXED: [(&str, &str); 8] = [
    ("allow.auto.create.topics", "false"),
    ("auto.offset.reset", "earliest"),
    // Otherwise, no announcement would be confirmed.
    ("delivery.report.only.error", "false"),
    ("enable.auto.commit", "false"),
    ("enable.auto.offset.store", "false"),
    ("enable.partition.eof", "true"),
    // Only the log tells that a broker has closed a connection.
    ("log.connection.close", "true"),
    // Announcements wait until the brokers are back.
    ("message.timeout.ms", "0"),
];

pub(super) const MECHANISMS: &str =
    "`sasl.mechanism` must be PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER";
/// Properties that name files. OpenSSL would quote any value that it cannot open.
const FILES: [&str; 5] = [
    "ssl.ca.location",
    "ssl.certificate.location",
    "ssl.key.location",
    "ssl.crl.location",
    "https.ca.location",
];

/// Properties with the names of librdkafka. No value is empty.
pub(crate) struct Properties(BTreeMap<String, String>);

impl Properties {
    /// Reads the file that `url` names. The URL takes precedence over the file, and the file over the environment.
    pub(super) fn load(
        url: &Url,
        environment: &[Property],
        warn: &mut dyn FnMut(String),
    ) -> Result<Self, String> {
        let mut all = Self(BTreeMap::new());
        FIXED.iter().for_each(|(name, value)| all.fill(name, value));
        let from_file = url.file.as_ref().map(|path| java::read(path, warn)).transpose()?.unwrap_or_default();
        for given in from_file.iter().chain(&url.properties).rev() {
            // So a URL can replace a JKS truststore that a Java program needs in the same file.
            if given.name != "ssl.truststore.location" || all.get("ssl.ca.location").is_none() {
                java::translate(given)?.iter().for_each(|it| all.fill(&it.name, &it.value));
            }
        }
        let has_protocol = all.get("security.protocol").is_some();
        if all.0.keys().any(|name| name.starts_with("sasl.oauthbearer.token.")) {
            all.fill("security.protocol", "sasl_ssl");
            all.fill("sasl.mechanism", "OAUTHBEARER");
        }
        // Bus and source share the variables, so a file without a login must not get one from them.
        let takes_user = url.file.is_none() || all.uses("sasl");
        for variable in environment.iter().filter(|it| takes_user || it.name != "sasl.username") {
            all.fill(&variable.name, &variable.value);
        }
        if all.get("sasl.username").is_some() {
            all.fill("security.protocol", "sasl_plaintext");
            all.fill("sasl.mechanism", "PLAIN");
        }
        DEFAULTS.iter().for_each(|(name, value)| all.fill(name, value));
        all.fill_times();
        all.check_mechanism()?;
        for name in FILES {
            all.file(name)?;
        }
        let certificates = ["ssl.ca.location", "ssl.ca.pem", "ssl.key.location", "ssl.keystore.location"];
        if !has_protocol && !all.uses("ssl") && certificates.iter().any(|name| all.get(name).is_some()) {
            return Err("certificates are set, but Kafka would be used without TLS; set `security.protocol` to SSL or \
                        SASL_SSL, or to PLAINTEXT or SASL_PLAINTEXT if they are only for a schema registry"
                .to_owned());
        }
        if !has_protocol && all.get("sasl.mechanism") == Some("PLAIN") && all.uses("sasl_plaintext") {
            return Err(
                "the password would be sent without TLS; set `security.protocol` to SASL_SSL, or to \
                        SASL_PLAINTEXT if you trust the network"
                    .to_owned(),
            );
        }
        Ok(all)
    }

    /// Sets the default times so that they fit those that the user has set.
    fn fill_times(&mut self) {
        let backoff = BACKOFF_MS.min(self.number("reconnect.backoff.max.ms").unwrap_or(BACKOFF_MS));
        let longest = LONGEST_BACKOFF_MS.max(self.number("reconnect.backoff.ms").unwrap_or_default());
        // Other requests wait behind a fetch.
        let timeout = LONGEST_SOCKET_TIMEOUT_MS.min(SOCKET_TIMEOUT_MS + self.extra_fetch_wait_ms());
        self.fill("reconnect.backoff.ms", &backoff.to_string());
        self.fill("reconnect.backoff.max.ms", &longest.to_string());
        self.fill("socket.timeout.ms", &timeout.to_string());
    }

    /// Lets a consumer close its connections to the brokers that it does not read from.
    pub(crate) fn closing_idle_connections(mut self) -> Self {
        // A fetch from a frozen broker must time out before its connection counts as idle.
        const MARGIN_MS: u64 = 5000;
        let timeout = self.number("socket.timeout.ms").unwrap_or(SOCKET_TIMEOUT_MS);
        let idle = timeout + self.extra_fetch_wait_ms() + MARGIN_MS;
        self.fill("connections.max.idle.ms", &idle.to_string());
        self
    }

    /// How much longer than usual a broker holds back its answer to a fetch from an idle topic.
    pub(crate) fn extra_fetch_wait(&self) -> Duration {
        Duration::from_millis(self.extra_fetch_wait_ms())
    }

    fn extra_fetch_wait_ms(&self) -> u64 {
        self.number("fetch.wait.max.ms").unwrap_or_default().saturating_sub(FETCH_WAIT_MS)
    }

    /// Returns `None` also for an invalid value, which librdkafka reports.
    fn number(&self, name: &str) -> Option<u64> {
        self.get(name)?.parse::<u32>().ok().map(u64::from)
    }

    /// Sets a property unless it has a value.
    fn fill(&mut self, name: &str, value: &str) {
        if !value.is_empty() {
            self.0.entry(name.to_owned()).or_insert_with(|| value.to_owned());
        }
    }

    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    /// Reads the file that a property names. Returns `None` for a folder of certificates, or those of the system.
    pub(crate) fn file(&self, name: &str) -> Result<Option<Vec<u8>>, String> {
        let path = self.get(name).filter(|path| *path != "probe" && !Path::new(path).is_dir());
        path.map(|path| read_file(name, path)).transpose()
    }

    /// Whether the security protocol has the part `sasl` or `ssl`.
    fn uses(&self, part: &str) -> bool {
        self.get("security.protocol").is_some_and(|protocol| protocol.to_ascii_lowercase().contains(part))
    }

    /// Returns the SASL mechanism, if the client logs in with one.
    pub(crate) fn mechanism(&self) -> Option<&str> {
        self.get("sasl.mechanism").filter(|_| self.uses("sasl"))
    }

    fn check_mechanism(&self) -> Result<(), &'static str> {
        match self.mechanism() {
            // A Rust program may have built librdkafka with Kerberos.
            None | Some("PLAIN" | "SCRAM-SHA-256" | "SCRAM-SHA-512" | "OAUTHBEARER" | "GSSAPI") => Ok(()),
            Some("AWS_MSK_IAM") => Err(
                "for IAM on Amazon MSK, set `sasl.mechanism=OAUTHBEARER` and `sasl.oauthbearer.token.command`",
            ),
            Some(_) => Err(MECHANISMS),
        }
    }

    /// Returns the properties that are meant for librdkafka, without the brokers.
    pub(super) fn for_client(&self) -> ClientConfig {
        let mut config: ClientConfig =
            self.0.clone().into_iter().filter(|(name, _)| !OWN.contains(&name.as_str())).collect();
        // An OpenSSL that is compiled into the program does not know where this system keeps its root certificates.
        let names_roots = self.get("ssl.ca.location").or(self.get("ssl.ca.pem")).is_some()
            || ["SSL_CERT_FILE", "SSL_CERT_DIR"]
                .iter()
                .filter_map(std::env::var_os)
                .any(|path| !path.is_empty());
        if cfg!(feature = "tls-vendored") && !names_roots {
            config.set("ssl.ca.location", "probe");
        }
        // Some failures are only in the log.
        config.remove("bootstrap.servers").set_log_level(RDKafkaLogLevel::Debug);
        config
    }

    /// Returns a property that needs OpenSSL, because the messages of librdkafka do not say what to do.
    pub(super) fn needing_tls(&self) -> Option<&str> {
        self.0.keys().map(String::as_str).find(|name| match *name {
            "security.protocol" => self.uses("ssl"),
            "sasl.mechanism" => {
                self.mechanism().is_some_and(|it| it.starts_with("SCRAM") || it == "OAUTHBEARER")
            }
            name => name.starts_with("ssl."),
        })
    }
}
