//! The key-value bucket with the last announcement of each dataset.
//!
//! Watchers subscribe to the subject of their key instead of reading the bucket. An announcement then reaches them in one hop, also while the bucket is
//! missing or has no leader, and the servers keep no state for the many members of a fleet. The bucket only answers for the time before a subscription.

use std::error::Error as _;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use async_nats::jetstream::context::{
    CreateKeyValueError, CreateKeyValueErrorKind, CreateStreamError, CreateStreamErrorKind,
    GetStreamErrorKind,
};
use async_nats::jetstream::publish::PublishAck;
use async_nats::jetstream::response::Response;
use async_nats::jetstream::{self, ErrorCode, kv};
use async_nats::{Client, Message, Request, RequestErrorKind, Subscriber};
use bytes::Bytes;
use tokio::time::sleep;

use crate::NatsError;
use crate::link::{Link, SUBSCRIPTION_LIMIT};
use crate::settings::Settings;

/// The longest time that an announcement delays a producer.
pub(crate) const PATIENCE: Duration = Duration::from_secs(2);

/// The wait for a confirmation before a producer asks whether the bucket exists. It leaves time to create it.
const LATE: Duration = Duration::from_millis(500);

/// The longest wait for one answer.
pub(crate) const ANSWER: Duration = Duration::from_secs(3);

/// The sizes to try for a new bucket: unlimited, and two for accounts that require a limit.
const MAX_BYTES: [i64; 3] = [-1, 8 << 20, 1 << 20];

/// A bucket and the connection to it. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Bucket {
    name: String,
    client: Client,
    pub(crate) link: Arc<Link>,
}

/// Why a request to the bucket failed.
#[derive(Clone, Debug)]
pub(crate) enum Failure {
    NoAnswer,
    /// No server serves the bucket at the moment.
    NoResponders,
    Refused(String),
    NotCreated(String),
}

impl Bucket {
    /// Connects in the background, for as long as it takes.
    pub(crate) fn connect(settings: Settings) -> Result<Self, NatsError> {
        let (link, client) = Link::connect(&settings)?;
        Ok(Self { name: settings.bucket, client, link })
    }

    /// The subject for announcements of the dataset at `url`.
    pub(crate) fn subject(&self, url: &str) -> String {
        format!("$KV.{}.{}", self.name, key(url))
    }

    pub(crate) async fn subscribe(&self, subject: String) -> Option<Subscriber> {
        self.client.subscribe(subject).await.ok()
    }

    /// Reads the last value of `subject`, which is empty if there is none.
    pub(crate) async fn last(&self, subject: &str) -> Result<Bytes, Failure> {
        let get = format!("$JS.API.DIRECT.GET.KV_{}.{subject}", self.name);
        Ok(self.request(&get, Bytes::new()).await?.payload)
    }

    /// Sends `value` to all watchers of `subject` and stores it. Creates the bucket if it is missing.
    pub(crate) async fn store(&self, subject: &str, value: &Bytes) -> Result<(), Failure> {
        // If the bucket is missing but has watchers, the server reports no error, and there is just no answer.
        let probe = async {
            sleep(LATE).await;
            self.last(subject).await
        };
        let mut published = std::pin::pin!(self.publish(subject, value));
        tokio::select! {
            biased;
            result = &mut published => match result {
                Err(Failure::NoResponders) => self.create().await?,
                result => return result,
            },
            // A bucket that forbids direct reads also looks missing, but still confirms.
            Err(Failure::NoResponders) = probe => tokio::select! {
                biased;
                Ok(()) = published => return Ok(()),
                created = self.create() => created?,
            },
        }
        self.publish(subject, value).await
    }

    async fn publish(&self, subject: &str, value: &Bytes) -> Result<(), Failure> {
        let answer = self.request(subject, value.clone()).await?;
        match serde_json::from_slice::<Response<PublishAck>>(&answer.payload) {
            Ok(Response::Ok(_)) => Ok(()),
            Ok(Response::Err { error }) => Err(Failure::Refused(error.to_string())),
            Err(_) => Err(Failure::NoAnswer),
        }
    }

    /// Creates the bucket unless it exists, with three replicas if there are enough servers.
    async fn create(&self) -> Result<(), Failure> {
        let (jetstream, server) = (jetstream::new(self.client.clone()), self.client.server_info());
        // A single leaf node reports its own name as that of its cluster.
        let is_leaf = server.cluster.as_ref() == Some(&server.server_name) && server.connect_urls.is_empty();
        let is_clustered = server.cluster.is_some() && !is_leaf;
        // In a cluster, a bucket without a leader looks missing.
        let unknown = |reason| if is_clustered { Failure::NoResponders } else { Failure::NotCreated(reason) };
        let stream = format!("KV_{}", self.name);
        match self.answer(&["\"$JS.API.STREAM.INFO."], jetstream.get_stream(&stream)).await {
            Ok(Ok(_)) => return Ok(()),
            Err(Failure::NoAnswer) => return Err(Failure::NoAnswer),
            _ if is_leaf => {
                return Err(Failure::Refused(format!(
                    "this leaf node has no bucket {}, and does not pass announcements to or from its hub; connect to the hub, or create the bucket here if all consumers are on this node",
                    self.name
                )));
            }
            Ok(Err(error)) => match error.kind() {
                GetStreamErrorKind::JetStream(error) if error.kind() == ErrorCode::STREAM_NOT_FOUND => (),
                _ => return Err(unknown(format!("JetStream is not available ({error})"))),
            },
            Err(Failure::Refused(reason)) => return Err(unknown(reason)),
            Err(failure) => return Err(failure),
        }
        let mut reason = String::new();
        for &num_replicas in if is_clustered { &[3, 1][..] } else { &[1] } {
            for max_bytes in MAX_BYTES {
                let bucket = self.name.clone();
                let config = kv::Config { bucket, history: 1, num_replicas, max_bytes, ..Default::default() };
                let creating = Box::pin(jetstream.create_key_value(config));
                match self.answer(&["\"$JS.API.INFO", "\"$JS.API.STREAM.CREATE."], creating).await {
                    Ok(Ok(_)) => return Ok(()),
                    // A bucket keeps its number of replicas, so a passing problem must not lower it.
                    Ok(Err(error)) if is_clustered && is_passing(&error) => {
                        return Err(Failure::NoResponders);
                    }
                    Ok(Err(error)) => reason = error.to_string(),
                    Err(Failure::Refused(reason)) => return Err(Failure::NotCreated(reason)),
                    Err(failure) => return Err(failure),
                }
            }
        }
        Err(Failure::NotCreated(reason))
    }

    async fn request(&self, subject: &str, payload: Bytes) -> Result<Message, Failure> {
        // The client's shared inbox would stay closed after a refusal, even once the right is granted.
        let inbox = format!("{}.answer", self.client.new_inbox());
        let request = Request::new().inbox(inbox.clone()).payload(payload);
        let sent = self.client.send_request(subject.to_owned(), request);
        match self.answer(&[&format!("Publish to \"{subject}\""), &inbox, SUBSCRIPTION_LIMIT], sent).await {
            Ok(Ok(message)) => Ok(message),
            Ok(Err(error)) if error.kind() == RequestErrorKind::NoResponders => Err(Failure::NoResponders),
            Ok(Err(_)) => Err(Failure::NoAnswer),
            Err(Failure::Refused(reason)) if reason.contains(&inbox) => Err(Failure::Refused(
                "the user may not subscribe to its inbox; allow _INBOX.>, or pass the user's own prefix as ?inbox_prefix=PREFIX in the URL".to_owned(),
            )),
            Err(failure) => Err(failure),
        }
    }

    /// Waits for the answer to `request`, or for a refusal that contains one of `marks`.
    async fn answer<T>(&self, marks: &[&str], request: impl Future<Output = T>) -> Result<T, Failure> {
        let (mut refusals, mut changes) = (self.link.refusals(), self.link.changes());
        let refused = async {
            loop {
                match refusals.recv().await {
                    Ok(reason) if marks.iter().any(|mark| reason.contains(mark)) => return reason,
                    _ => (),
                }
            }
        };
        let received = || self.client.statistics().in_bytes.load(Ordering::Relaxed);
        let before = received();
        tokio::select! {
            biased;
            answer = request => return Ok(answer),
            reason = refused => return Err(Failure::Refused(reason)),
            _ = changes.changed() => (),
            // A server that sends nothing at all may be frozen.
            () = sleep(ANSWER) => if received() == before {
                self.link.reconnect(&self.client);
            },
        }
        Err(Failure::NoAnswer)
    }

    pub(crate) fn error(&self, failure: Failure) -> NatsError {
        let (address, bucket) = (self.link.address.clone(), self.name.clone());
        match failure {
            Failure::NoAnswer => NatsError::Unconfirmed { address, seconds: PATIENCE.as_secs() },
            Failure::NoResponders => NatsError::BucketUnavailable { address, bucket },
            Failure::Refused(reason) => NatsError::Refused { reason },
            Failure::NotCreated(reason) => NatsError::NoBucket { bucket, reason },
        }
    }
}

/// Tells whether a cluster has refused a bucket only because it waits for a server or for an election.
fn is_passing(error: &CreateKeyValueError) -> bool {
    let source = error.source().and_then(|source| source.downcast_ref::<CreateStreamError>());
    match source.map(CreateStreamError::kind) {
        // These reasons stand for a server that has not reported yet. A cluster that is too small gives none.
        Some(CreateStreamErrorKind::JetStream(error)) if error.kind() == ErrorCode::CLUSTER_NO_PEERS => {
            ["peer offline", "miscellaneous issue"].iter().any(|reason| error.to_string().contains(reason))
        }
        Some(CreateStreamErrorKind::JetStream(error)) => error.kind() == ErrorCode::CLUSTER_NOT_AVAILABLE,
        Some(kind) => kind == CreateStreamErrorKind::JetStreamUnavailable,
        // The client asks for the account's limits first.
        None => error.kind() == CreateKeyValueErrorKind::JetStream,
    }
}

/// The key for the dataset at `url`: `s3/bucket/prefix/airports` for `s3://bucket/prefix/airports`.
///
/// Other bytes than letters, digits, `-`, `_` and `/` are written as `=2E`, also dots, so that each key is one token of a subject. Different URLs have different keys.
fn key(url: &str) -> String {
    let escaped = |byte: u8| match byte {
        b'-' | b'_' | b'/' => char::from(byte).to_string(),
        _ if byte.is_ascii_alphanumeric() => char::from(byte).to_string(),
        _ => format!("={byte:02X}"),
    };
    url.replacen("://", "/", 1).bytes().map(escaped).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn keys_are_readable() {
        let keys = [
            ("s3://bucket/prefix/airports", "s3/bucket/prefix/airports"),
            ("file:///data/x", "file//data/x"),
            ("gs://a.b/ä=1", "gs/a=2Eb/=C3=A4=3D1"),
        ];
        for (url, expected) in keys {
            assert_eq!(key(url), expected);
        }
    }

    proptest! {
        #[test]
        fn different_urls_have_different_valid_keys(
            one in "(s3|file|memory)://[a/.=:2E é]{0,6}",
            other in "(s3|file|memory)://[a/.=:2E é]{0,6}",
        ) {
            prop_assert_eq!(key(&one) == key(&other), one == other);
            let allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-/_=".contains(&byte);
            prop_assert!(key(&one).bytes().all(allowed));
        }
    }
}
