//! The certificates for a token endpoint or a schema registry, and their answers.

use anyhow::{Context, Error, Result, ensure};
use hollowcast::internal::store::Proxy;
use reqwest::{Certificate, Client, ClientBuilder, Response, Url};

use crate::settings::Properties;

/// Prepares a client for `url` that trusts the authorities of the system, of the brokers and of `https.ca.location`.
pub(crate) fn client_for(url: &Url, properties: &Properties) -> Result<ClientBuilder> {
    Proxy::check_variables().map_err(Error::msg)?;
    if url.scheme() == "http" {
        // The system may have no root certificates.
        return Ok(Client::builder().tls_certs_only([]));
    }
    let mut builder = Client::builder();
    for name in ["ssl.ca", "https.ca"] {
        if let Some(pem) = pem(properties, name)? {
            let roots = Certificate::from_pem_bundle(&pem).ok().filter(|roots| !roots.is_empty());
            builder = builder
                .tls_certs_merge(roots.with_context(|| format!("`{name}.location` has no PEM certificate"))?);
        }
    }
    Ok(builder)
}

/// Adds the client certificate for the brokers, if it and its key are unencrypted PEM.
#[cfg(feature = "source")]
pub(crate) fn with_certificate(builder: ClientBuilder, properties: &Properties) -> Result<ClientBuilder> {
    let mut parts: Vec<_> =
        pem(properties, "ssl.certificate")?.into_iter().chain(pem(properties, "ssl.key")?).collect();
    // One file may have both.
    parts.dedup();
    Ok(match reqwest::Identity::from_pem(&parts.join(&b'\n')) {
        Ok(identity) => builder.identity(identity),
        Err(_) => builder,
    })
}

/// Describes a request to `url` that got no answer. It names the proxy, but not the URL, which may have a
/// login.
pub(crate) fn unanswered(error: reqwest::Error, url: &Url) -> Error {
    Error::msg(Proxy::add_to(&format!("{:#}", Error::from(error.without_url())), url.as_str()))
}

/// Reads the body of an answer, and fails as soon as it has more than `limit` bytes.
pub(crate) async fn body_of(mut answer: Response, limit: usize) -> Result<Vec<u8>> {
    let mut body = Vec::new();
    while let Some(piece) = answer.chunk().await.map_err(reqwest::Error::without_url)? {
        ensure!(
            body.len() + piece.len() <= limit,
            "its answer has more than {} MiB; check the URL",
            limit >> 20
        );
        body.extend_from_slice(&piece);
    }
    Ok(body)
}

/// Reads `NAME.location`, or else `NAME.pem`.
fn pem(properties: &Properties, name: &str) -> Result<Option<Vec<u8>>> {
    let file = properties.file(&format!("{name}.location")).map_err(Error::msg)?;
    Ok(file.or_else(|| properties.get(&format!("{name}.pem")).map(Vec::from)))
}
