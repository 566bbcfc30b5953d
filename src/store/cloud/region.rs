//! Finds the region of an S3 bucket: a server that refuses a request for another region names the right one.

use std::sync::{Arc, OnceLock};

use arc_swap::ArcSwapOption;
use async_trait::async_trait;
use object_store::ClientOptions;
use object_store::aws::{AmazonS3, AmazonS3Builder, AmazonS3ConfigKey, AwsAuthorizer, AwsCredentialProvider};
use object_store::client::{HttpClient, HttpConnector, HttpError, HttpRequest, HttpResponse, HttpService};

use super::connector::failed;
use super::s3::hosts;
use super::short_answer;
use crate::store::answer::{Answer, element};

/// Builds a client that follows its bucket to another region than the configured one.
pub(super) fn build(builder: AmazonS3Builder, inner: impl HttpConnector) -> object_store::Result<AmazonS3> {
    let configured = builder.get_config_value(&AmazonS3ConfigKey::Region).unwrap_or("us-east-1".to_owned());
    let signer = Arc::new(Signer { configured, credentials: OnceLock::new() });
    let client =
        builder.with_http_connector(RegionConnector { inner, signer: Arc::clone(&signer) }).build()?;
    signer.credentials.get_or_init(|| Arc::clone(client.credentials()));
    Ok(client)
}

#[derive(Debug)]
struct RegionConnector<C> {
    inner: C,
    signer: Arc<Signer>,
}

impl<C: HttpConnector> HttpConnector for RegionConnector<C> {
    fn connect(&self, options: &ClientOptions) -> object_store::Result<HttpClient> {
        let (inner, signer) = (self.inner.connect(options)?, Arc::clone(&self.signer));
        Ok(HttpClient::new(RegionService { inner, signer, found: ArcSwapOption::empty() }))
    }
}

#[derive(Debug)]
struct RegionService {
    inner: HttpClient,
    signer: Arc<Signer>,
    found: ArcSwapOption<String>,
}

#[async_trait]
impl HttpService for RegionService {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let found = self.found.load_full();
        let used = found.as_deref().unwrap_or(&self.signer.configured);
        let (mut answer, named) = named_region(self.send(request.clone(), used).await?).await?;
        let Some(region) = named else { return Ok(answer) };
        if region != *used {
            tracing::debug!(region, "the bucket is in another region");
            self.found.store(Some(Arc::new(region.clone())));
            answer = self.send(request, &region).await?;
        }
        if answer.status().is_redirection() {
            // `object_store` would drop the content of a redirect.
            let message = Some(format!("this endpoint does not serve the region {region}"));
            return Err(failed(Answer { status: answer.status().as_u16(), code: None, message }));
        }
        Ok(answer)
    }
}

impl RegionService {
    async fn send(&self, mut request: HttpRequest, region: &str) -> Result<HttpResponse, HttpError> {
        if region != self.signer.configured {
            self.signer.redirect(&mut request, region).await?;
        }
        self.inner.execute(request).await
    }
}

#[derive(Debug)]
struct Signer {
    /// The region for which `object_store` addresses and signs requests.
    configured: String,
    credentials: OnceLock<AwsCredentialProvider>,
}

impl Signer {
    /// Addresses and signs `request` for `region`. Only Amazon's own hosts change.
    async fn redirect(&self, request: &mut HttpRequest, region: &str) -> Result<(), HttpError> {
        let old = request.uri().host().unwrap_or_default();
        if let Some(new) = hosts::moved(old, &self.configured, region) {
            let uri = request.uri().to_string().replacen(old, &new, 1);
            *request.uri_mut() = uri.parse().map_err(failed)?;
        }
        if !request.headers().contains_key("authorization") {
            return Ok(());
        }
        let credentials = self.credentials.get().expect("the client is built before its first request");
        let credential = credentials.get_credential().await.map_err(failed)?;
        let digest = payload_digest(request);
        let authorizer = AwsAuthorizer::new(&credential, "s3", region).with_sign_payload(digest.is_some());
        authorizer.try_authorize(request, digest.as_deref()).map_err(failed)
    }
}

/// The SHA-256 of the body from the first signature, unless the body is not signed.
fn payload_digest(request: &HttpRequest) -> Option<Vec<u8>> {
    let hex = request.headers().get("x-amz-content-sha256")?.to_str().ok()?;
    (0..64).step_by(2).map(|at| u8::from_str_radix(hex.get(at..at + 2)?, 16).ok()).collect()
}

/// Returns `answer` with the region that it names, if a wrong region can be its cause.
async fn named_region(answer: HttpResponse) -> Result<(HttpResponse, Option<String>), HttpError> {
    if !matches!(answer.status().as_u16(), 301 | 307 | 400) {
        return Ok((answer, None));
    }
    let (head, body) = answer.into_parts();
    let body = short_answer::read(body).await?;
    let header = head.headers.get("x-amz-bucket-region").and_then(|region| region.to_str().ok());
    let region = header.map(str::to_owned).or_else(|| element(&String::from_utf8_lossy(&body), "Region"));
    // It becomes a part of a host name.
    let is_valid = |region: &String| {
        !region.is_empty() && region.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
    };
    Ok((HttpResponse::from_parts(head, body.into()), region.filter(is_valid)))
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use object_store::ObjectStoreExt;

    use super::*;
    use crate::store::StoreError;
    use crate::store::cloud::options::once;
    use crate::store::error::NewStoreError;

    /// Redirects each request whose host lacks the region, and records the hosts. It opens no connection.
    #[derive(Clone, Debug)]
    struct Amazon(&'static str, Arc<Mutex<Vec<String>>>);

    impl HttpConnector for Amazon {
        fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
            Ok(HttpClient::new(self.clone()))
        }
    }

    #[async_trait]
    impl HttpService for Amazon {
        async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
            let host = request.uri().host().unwrap();
            self.1.lock().unwrap().push(host.to_owned());
            let mut answer = HttpResponse::new(String::new().into());
            answer.headers_mut().insert("etag", "1".parse().unwrap());
            answer.headers_mut().insert("x-amz-bucket-region", self.0.parse().unwrap());
            let login = request.headers().get("authorization").map(|login| login.to_str().unwrap());
            if !host.contains(self.0) || login.is_some_and(|login| !login.contains(self.0)) {
                *answer.status_mut() = 301.try_into().unwrap();
            }
            Ok(answer)
        }
    }

    /// Writes twice. Returns the hosts of the requests, and the last error.
    async fn write(region: &'static str, option: &str, value: &str) -> (Vec<String>, Option<String>) {
        let builder = AmazonS3Builder::new().with_access_key_id("a").with_secret_access_key("s");
        let builder =
            builder.with_bucket_name("b").with_retry(once()).with_config(option.parse().unwrap(), value);
        let amazon = Amazon(region, Arc::default());
        let client = build(builder, amazon.clone()).unwrap();
        _ = client.put(&"one".into(), "1".into()).await;
        let error = client.put(&"two".into(), "2".into()).await.err();
        let hosts = amazon.1.lock().unwrap().clone();
        (hosts, error.map(|error| StoreError::new("two".to_owned(), 1, error).to_string()))
    }

    #[tokio::test]
    async fn only_the_first_request_goes_to_the_wrong_region() {
        for (option, value, first, later) in [
            ("region", "us-west-2", "s3.us-west-2", "s3.eu-west-3"),
            ("skip_signature", "true", "s3.us-east-1", "s3.eu-west-3"),
            ("virtual_hosted_style_request", "true", "b.s3.us-east-1", "b.s3.eu-west-3"),
        ] {
            let hosts = [first, later, later].map(|host| format!("{host}.amazonaws.com"));
            assert_eq!(write("eu-west-3", option, value).await, (hosts.into(), None));
        }
    }

    #[tokio::test]
    async fn an_answer_cannot_lead_to_a_foreign_host() {
        let (hosts, error) = write("eu-west-3", "endpoint", "https://store.invalid").await;
        assert_eq!(hosts, ["store.invalid"; 3]);
        assert!(error.as_ref().unwrap().contains("does not serve the region eu-west-3"), "{error:?}");
        let (hosts, _) = write("other.invalid/", "region", "us-west-2").await;
        assert_eq!(hosts, ["s3.us-west-2.amazonaws.com"; 2]);
    }
}
