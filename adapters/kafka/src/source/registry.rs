//! Fetches schemas from a registry with the HTTP API of Confluent's.

use std::fmt;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail, ensure};
use hollowcast::error::without_secrets;
use hollowcast::internal::store::Proxy;
use hollowcast::schema::Logical;
use reqwest::{Client, StatusCode, Url};
use serde::Deserialize;
use serde::de::DeserializeOwned;

use super::avro::AvroSchema;
use super::message::Failure;
use super::protobuf::WriterSchema;
use crate::settings::Settings;

/// The longest wait for an answer.
const PATIENCE: Duration = Duration::from_secs(10);
const MAX_REFERENCES: usize = 256;
/// The `error_code` for an unknown schema. A status of 404 alone may come from a wrong URL.
const SCHEMA_NOT_FOUND: u64 = 40403;
/// The most unknown schemas that are asked for again.
const MAX_AWAITED: usize = 16;

/// The id of a schema with the subject of its messages. Each context of a registry has ids of its own, and the subject tells the context.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Wanted {
    pub(super) subject: String,
    pub(super) id: SchemaId,
}

/// What the id of a schema stands for.
pub(super) enum Encoding {
    Avro(AvroSchema),
    Json,
    Protobuf(Box<WriterSchema>),
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum SchemaId {
    Number(u32),
    Guid(i128),
}

impl SchemaId {
    /// Splits the id from the bytes that follow it.
    pub(super) fn split(bytes: &[u8]) -> Option<(Self, &[u8])> {
        match bytes.split_first()? {
            (0, rest) => {
                rest.split_first_chunk().map(|(id, rest)| (Self::Number(u32::from_be_bytes(*id)), rest))
            }
            (1, rest) => {
                rest.split_first_chunk().map(|(id, rest)| (Self::Guid(i128::from_be_bytes(*id)), rest))
            }
            _ => None,
        }
    }
}

impl fmt::Display for SchemaId {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Number(number) => number.fmt(out),
            Self::Guid(bits) => {
                let mut text = String::new();
                Logical::Uuid.spell(*bits, &mut text).map_err(|_| fmt::Error)?;
                out.write_str(&text)
            }
        }
    }
}

#[derive(Deserialize)]
struct Registered {
    schema: String,
    id: Option<u32>,
    subject: Option<String>,
    #[serde(rename = "schemaType")]
    schema_type: Option<String>,
    references: Option<Vec<Reference>>,
}

#[derive(Deserialize, PartialEq)]
struct Reference {
    subject: String,
    version: i64,
}

pub(super) struct Registry {
    /// Dropped after a failure, so that renewed certificates are read.
    client: Mutex<Option<Client>>,
    #[cfg_attr(not(feature = "tls"), expect(dead_code))]
    settings: Settings,
    url: Url,
    /// The unknown schemas of skipped messages. They outlast a reader.
    awaited: Mutex<Vec<Wanted>>,
}

impl Registry {
    pub(super) fn new(url: &str, settings: Settings) -> Result<Self> {
        let url = Url::parse(url).ok().filter(|url| ["http", "https"].contains(&url.scheme()));
        let url = url.context("kafka.registry: expected a URL such as http://HOST:8081")?;
        Ok(Self { client: Mutex::default(), settings, url, awaited: Mutex::default() })
    }

    fn client(&self) -> Result<Client> {
        let mut client = self.client.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(client) = &*client {
            return Ok(client.clone());
        }
        #[cfg(feature = "tls")]
        let builder = {
            let properties = self.settings.properties()?;
            crate::https::with_certificate(crate::https::client_for(&self.url, &properties)?, &properties)?
        };
        #[cfg(not(feature = "tls"))]
        let builder = Client::builder();
        Ok(client.insert(builder.timeout(PATIENCE).build()?).clone())
    }

    /// Fails unless a registry answers.
    pub(super) async fn check(&self) -> Result<()> {
        self.get::<Vec<String>>(&["schemas", "types"], &[]).await.map(drop)
    }

    /// Returns `None` if the registry does not know the schema.
    pub(super) async fn fetch(&self, wanted: &Wanted) -> Result<Option<Encoding>, Failure> {
        let (Some(found), id) = (self.find(wanted).await?, wanted.id) else { return Ok(None) };
        let is_avro = match found.schema_type.as_deref() {
            None | Some("AVRO") => true,
            Some("PROTOBUF") => false,
            Some("JSON") => return Ok(Some(Encoding::Json)),
            Some(other) => return Err(format!("schema {id} is {other}, not Avro, Protobuf or JSON").into()),
        };
        let number = if let SchemaId::Number(number) = id { Some(number) } else { found.id };
        let mut texts = Vec::new();
        self.collect(found, &mut Vec::new(), &mut texts).await?;
        let encoding = match is_avro {
            true => AvroSchema::parse(&texts, number).map(Encoding::Avro),
            false => WriterSchema::parse(&texts).map(|schema| Encoding::Protobuf(Box::new(schema))),
        };
        Ok(Some(encoding.map_err(|reason| format!("schema {id} cannot be used: {reason}"))?))
    }

    async fn find(&self, Wanted { subject, id }: &Wanted) -> Result<Option<Registered>> {
        let SchemaId::Number(number) = id else {
            return self.get(&["schemas", "guids", &id.to_string()], &[]).await;
        };
        let path = ["schemas", "ids", &number.to_string()];
        match self.get(&path, &[("subject", subject)]).await {
            Err(error) if !error.is::<Denied>() => Err(error),
            Ok(Some(found)) => Ok(Some(found)),
            // The subject may be named after the record instead of the topic.
            _ => self.get(&path, &[]).await,
        }
    }

    /// Notes that a message is skipped because its schema is unknown.
    pub(super) fn await_schema(&self, wanted: Wanted) {
        let mut awaited = self.awaited();
        awaited.retain(|known| *known != wanted);
        awaited.insert(0, wanted);
        awaited.truncate(MAX_AWAITED);
    }

    /// Returns an awaited schema that the registry knows by now, and forgets all of them.
    pub(super) async fn arrival(&self) -> Option<SchemaId> {
        let awaited = self.awaited().clone();
        for wanted in awaited {
            if self.find(&wanted).await.ok()?.is_some() {
                self.awaited().clear();
                return Some(wanted.id);
            }
        }
        None
    }

    fn awaited(&self) -> MutexGuard<'_, Vec<Wanted>> {
        self.awaited.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Appends the schemas that `found` refers to, and then itself.
    async fn collect(
        &self,
        found: Registered,
        seen: &mut Vec<Reference>,
        texts: &mut Vec<String>,
    ) -> Result<()> {
        // A subject in a context is spelled `:.CONTEXT:SUBJECT`. A reference without one means that of its schema.
        let context =
            found.subject.as_deref().and_then(|subject| subject.strip_prefix(":.")?.split_once(':'));
        for mut reference in found.references.into_iter().flatten() {
            if let Some((context, _)) = context.filter(|_| !reference.subject.starts_with(":.")) {
                reference.subject = format!(":.{context}:{}", reference.subject);
            }
            if !seen.contains(&reference) {
                ensure!(seen.len() < MAX_REFERENCES, "a schema has more than {MAX_REFERENCES} references");
                let (subject, version) = (reference.subject.clone(), reference.version.to_string());
                seen.push(reference);
                // Old messages still need a version that was soft-deleted.
                let referred =
                    self.get(&["subjects", &subject, "versions", &version], &[("deleted", "true")]).await?;
                let referred =
                    referred.with_context(|| format!("{self} lacks version {version} of {subject}"))?;
                Box::pin(self.collect(referred, seen, texts)).await?;
            }
        }
        texts.push(found.schema);
        Ok(())
    }

    /// Returns `None` for an unknown schema.
    async fn get<T: DeserializeOwned>(&self, path: &[&str], query: &[(&str, &str)]) -> Result<Option<T>> {
        let mut url = self.url.clone();
        url.path_segments_mut().expect("an HTTP URL has a path").pop_if_empty().extend(path);
        if !query.is_empty() {
            url.query_pairs_mut().extend_pairs(query);
        }
        let variable = |name| std::env::var(name).ok().filter(|value| !value.is_empty());
        let request = match variable("KAFKA_REGISTRY_USER").filter(|_| url.username().is_empty()) {
            Some(user) => self.client()?.get(url).basic_auth(user, variable("KAFKA_REGISTRY_PASSWORD")),
            None => self.client()?.get(url),
        };
        let failed = |error: reqwest::Error| {
            *self.client.lock().unwrap_or_else(PoisonError::into_inner) = None;
            anyhow!("{self} does not answer: {:#}", anyhow!(error.without_url()))
        };
        let answer = request.send().await.map_err(failed)?;
        let status = answer.status();
        if status.is_success() {
            return answer.json().await.map(Some).map_err(failed);
        }
        let details: serde_json::Value = answer.json().await.unwrap_or_default();
        match status {
            StatusCode::NOT_FOUND if details["error_code"] == SCHEMA_NOT_FOUND => Ok(None),
            StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => {
                bail!(Denied(format!(
                    "{self} answers {status}: check KAFKA_REGISTRY_USER and KAFKA_REGISTRY_PASSWORD"
                )))
            }
            _ if status.is_client_error() && status != StatusCode::TOO_MANY_REQUESTS => {
                bail!(Denied(format!("{self} answers {status} for /{}", path.join("/"))))
            }
            _ => bail!("{self} answers {status} for /{}", path.join("/")),
        }
    }
}

/// The registry works, but does not serve this request.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct Denied(String);

impl fmt::Display for Registry {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let url = self.url.as_str();
        write!(out, "the schema registry {}", Proxy::add_to(&without_secrets(url), url))
    }
}
