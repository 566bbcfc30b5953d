//! Errors of the bus.

use hollowcast::ErrorKind;
use hollowcast::error::Classify;

/// An error of a [`KafkaBus`](crate::KafkaBus).
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum KafkaError {
    /// The URL is invalid.
    #[error(
        "invalid URL of a Kafka bus, {url}: {reason}; expected kafka://HOST[:PORT][,HOST[:PORT]…][/TOPIC][?PROPERTY=VALUE]"
    )]
    Url {
        /// The URL without user, password and properties.
        url: String,
        /// The invalid part.
        reason: String,
    },
    /// The client refuses its properties.
    #[error("the Kafka client refuses its properties: {reason}")]
    Properties {
        /// The property and what is wrong with it.
        reason: String,
    },
    /// The crate was built without TLS.
    #[error(
        "`{property}` needs OpenSSL, which this program was built without: build hollowcast-kafka with the feature `tls`, or the command line with `kafka-tls`"
    )]
    NoTls {
        /// The property that needs it.
        property: String,
    },
    /// No broker can be reached.
    #[error("Kafka cannot be reached: {cause}")]
    Unreachable {
        /// The broker and its error.
        cause: String,
    },
    /// The brokers refuse the login.
    #[error(
        "Kafka refused the credentials: {cause}; check the user and password or the token, and `sasl.mechanism`"
    )]
    Login {
        /// The broker and its answer.
        cause: String,
    },
    /// TLS failed, for example because the authority that signed the broker's certificate is unknown.
    #[error(
        "no TLS connection to Kafka: {cause}; check `ssl.ca.location`, and `ssl.certificate.location` if the brokers ask for a certificate"
    )]
    Tls {
        /// The broker and its error.
        cause: String,
    },
    /// The brokers forbid an operation.
    #[error(
        "Kafka refused the request: {cause}; producers need permission to write and describe the topic {topic}, and consumers to read and describe it"
    )]
    Refused {
        /// Name of the topic.
        topic: String,
        /// The answer of the broker.
        cause: String,
    },
    /// The topic is missing.
    #[error(
        "the Kafka topic {topic} does not exist and cannot be created: {cause}; create it with `kafka-topics.sh --bootstrap-server {brokers} --create --topic {topic} --partitions 1 --config cleanup.policy=compact`"
    )]
    NoTopic {
        /// The brokers.
        brokers: String,
        /// Name of the topic.
        topic: String,
        /// The answer of the broker.
        cause: String,
    },
    /// The file, command or endpoint gives no OAuth token.
    #[error("no OAuth token for Kafka: {cause}")]
    #[non_exhaustive]
    Token {
        /// The source of tokens and its error.
        cause: String,
    },
    /// The brokers answer, but have not confirmed an announcement.
    #[error(
        "Kafka did not confirm the announcement in time; if this lasts, check that the topic {topic} has a leader, and as many replicas in sync as `min.insync.replicas` requires"
    )]
    #[non_exhaustive]
    Unconfirmed {
        /// Name of the topic.
        topic: String,
    },
}

impl KafkaError {
    /// Whether the error lasts until somebody changes rights, credentials or settings.
    pub(crate) fn is_refusal(&self) -> bool {
        !matches!(self, Self::Unreachable { .. } | Self::Unconfirmed { .. })
    }

    pub(crate) fn no_answer(brokers: &str) -> Self {
        Self::Unreachable { cause: format!("{brokers} did not answer") }
    }
}

impl Classify for KafkaError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::Url { .. } | Self::Properties { .. } | Self::NoTls { .. } => ErrorKind::Invalid,
            _ => ErrorKind::Unavailable,
        }
    }
}
