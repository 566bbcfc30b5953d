//! Sends the requests of the clouds' clients: with time limits, and with retries of uploads in parts.

use std::time::Duration;

use async_trait::async_trait;
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse, HttpResponseBody,
    HttpService, ReqwestConnector,
};
use object_store::{ClientConfigKey, ClientOptions};
use reqwest::header::{ACCEPT_ENCODING, CONTENT_LENGTH, HeaderValue};

use super::proxied::Proxied;
use super::{foreign_names, listing_page};
use crate::digest::Digest;
use crate::environment::Environment;
use crate::store::clients::{Clients, SharedClient};
use crate::store::failure::tls_advice;
use crate::store::foreign::AcceptsGzip;
use crate::store::timeouts::Timeouts;
use crate::store::{Failure, Proxy, RetryOptions};
use crate::workers::Registry;

/// The longest silence of a store: until it answers a small request, and between two pieces of an answer.
/// Stores answer within 1 s, and users should hear of an outage within 5 s. It doubles after a timeout.
const SILENCE: Duration = Duration::from_secs(4);
/// The longest time in which a store puts the parts of an upload together. Some servers copy all parts.
const ASSEMBLY: Duration = Duration::from_secs(120);
/// The longest time of any request. It ends those that no other limit does.
const LONGEST: Duration = Duration::from_mins(30);
/// Larger requests have a time limit that grows with their size. Log entries and hints are smaller.
const SMALL_BYTES: usize = 64 << 10;
/// The slowest connection that can upload, in bytes a second: half of what each of 8 connections has on a link of 5 Mbit/s.
const SLOWEST_BYTES: usize = 40_000;

static CLIENTS: Registry<SharedClient<HttpClient>> = Registry::new();

/// Connects clients that notice a silent store within seconds, and have patience with slow uploads.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Connector {
    /// Identifies the further root certificates in the options. Stores share a client if this is equal and their
    /// options print alike.
    pub(super) ca_bundle: Option<Digest>,
}

impl HttpConnector for Connector {
    fn connect(&self, options: &ClientOptions) -> object_store::Result<HttpClient> {
        Proxy::check_variables()
            .map_err(|problem| object_store::Error::Generic { store: "HTTP", source: problem.into() })?;
        let service = Service::new(options, self.ca_bundle)?;
        // Invalid options fail here, before any request.
        service.client(1, false)?;
        Ok(HttpClient::new(Proxied::new(service, options)))
    }
}

#[derive(Debug)]
struct Service {
    quick: Clients<HttpClient>,
    /// For uploads. They have no read timeout, which would also cover the time in which a request is sent.
    patient: Clients<HttpClient>,
    options: ClientOptions,
    silence: Duration,
    timeouts: Timeouts,
}

#[async_trait]
impl HttpService for Service {
    async fn call(&self, mut request: HttpRequest) -> Result<HttpResponse, HttpError> {
        if request.extensions().get::<AcceptsGzip>().is_some() {
            request.headers_mut().insert(ACCEPT_ENCODING, HeaderValue::from_static("gzip"));
            return with_length(self.send(request).await?).await;
        }
        if has(&request, "comp=blocklist") {
            make_repeatable(&mut request).await?;
        }
        if is_of_parts(&request) { self.repeat(request).await } else { self.send(request).await }
    }
}

impl Service {
    fn new(options: &ClientOptions, ca_bundle: Option<Digest>) -> object_store::Result<Self> {
        let silence = duration(options, ClientConfigKey::ReadTimeout)?.unwrap_or(SILENCE);
        let (options, timeouts) =
            (options.clone().with_timeout(LONGEST), Timeouts::new(silence.min(SILENCE)));
        let [quick, patient] = ["quick", "patient"]
            .map(|kind| Clients::new(&CLIENTS, &format!("{kind} {ca_bundle:?} {options:?}")));
        Ok(Self { quick, patient, options, silence, timeouts })
    }

    /// Sends a request of an upload in parts until it succeeds. Its sender cannot repeat a part, only the whole upload.
    async fn repeat(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let mut delays = RetryOptions::default().delays(&Environment::system());
        loop {
            let answer = self.send(request.clone()).await;
            let is_transient = match &answer {
                Ok(answer) => {
                    let status = answer.status().as_u16();
                    matches!(status, 408 | 429 | 500..) && Failure::of_status(status).is_none()
                }
                Err(error) => tls_advice(error).is_none(),
            };
            match delays.next().filter(|_| is_transient) {
                Some(delay) => tokio::time::sleep(delay).await,
                None => return answer,
            }
        }
    }

    async fn send(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let current = self.timeouts.begin();
        let is_upload = is_of_parts(&request) || request.body().content_length() > SMALL_BYTES;
        let client = self.client(current.factor, is_upload).map_err(failed)?;
        let answer = if is_upload {
            let limit = limit(&request, self.silence * current.factor);
            let answer = tokio::time::timeout(limit, client.execute(request)).await;
            answer.unwrap_or_else(|elapsed| Err(HttpError::new(HttpErrorKind::Timeout, elapsed)))
        } else {
            fetch(client, request).await
        };
        let has_timed_out = answer.as_ref().is_err_and(|error| error.kind() == HttpErrorKind::Timeout);
        self.timeouts.end(current, has_timed_out);
        if has_timed_out && current.factor > 1 {
            let text = "operation timed out; if the store is only slow, raise the option read_timeout";
            return Err(HttpError::new_boxed(HttpErrorKind::Timeout, text.into()));
        }
        answer
    }

    /// The client whose timeouts are `factor` times as long as usual.
    fn client(&self, factor: u32, is_upload: bool) -> object_store::Result<&HttpClient> {
        let clients = if is_upload { &self.patient } else { &self.quick };
        clients.get(factor, || {
            let connecting = duration(&self.options, ClientConfigKey::ConnectTimeout)?.unwrap_or(LONGEST);
            let options = self.options.clone().with_connect_timeout(connecting * factor);
            ReqwestConnector::default().connect(&match is_upload {
                true => options.with_read_timeout_disabled(),
                false => options.with_read_timeout(self.silence * factor),
            })
        })
    }
}

/// Sends a small request. Also reads the body of a listing or a small answer, so that a timeout in it makes the next try wait longer.
async fn fetch(client: &HttpClient, request: HttpRequest) -> Result<HttpResponse, HttpError> {
    let is_listing = has(&request, "list-type=") || has(&request, "comp=list");
    let bucket = is_listing.then(|| bucket_of(&request));
    let (head, mut body) = client.execute(request).await?.into_parts();
    let length = head.headers.get("content-length").and_then(|length| length.to_str().ok()?.parse().ok());
    if is_listing || length.is_some_and(|length: usize| length <= SMALL_BYTES) {
        let bytes = body.bytes().await?;
        body = match bucket {
            Some(bucket) if head.status.is_success() => {
                foreign_names::skip(&bucket, listing_page::checked(bytes)?).into()
            }
            _ => bytes.into(),
        };
    }
    Ok(HttpResponse::from_parts(head, body))
}

/// Gives a range that arrives in chunks the length that `object_store` demands. Google may send gzip in that way.
async fn with_length(answer: HttpResponse) -> Result<HttpResponse, HttpError> {
    if answer.status() != 206 || answer.headers().contains_key(CONTENT_LENGTH) {
        return Ok(answer);
    }
    let (mut head, body) = answer.into_parts();
    let bytes = body.bytes().await?;
    head.headers.insert(CONTENT_LENGTH, bytes.len().into());
    Ok(HttpResponse::from_parts(head, bytes.into()))
}

/// Names the bucket of a listing. The query is left out, because it may have a token.
fn bucket_of(listing: &HttpRequest) -> String {
    let uri = listing.uri();
    format!("{}{}", uri.host().unwrap_or_default(), uri.path().trim_end_matches('/'))
}

/// Lets Azure's Put Block List succeed again after its answer was lost.
///
/// `object_store` asks for uncommitted blocks, which the first request has committed. `Latest` finds both kinds.
/// Spaces keep the length of the body, which is signed.
async fn make_repeatable(request: &mut HttpRequest) -> Result<(), HttpError> {
    let list = HttpResponseBody::new(request.body().clone()).bytes().await?;
    let list = String::from_utf8_lossy(&list)
        .replace("<Uncommitted>", "     <Latest>")
        .replace("</Uncommitted>", "</Latest>     ");
    *request.body_mut() = list.into();
    Ok(())
}

/// Reads a timeout from the options.
fn duration(options: &ClientOptions, key: ClientConfigKey) -> object_store::Result<Option<Duration>> {
    let Some(text) = options.get_config_value(&key) else { return Ok(None) };
    match humantime::parse_duration(&text) {
        Ok(duration) if !duration.is_zero() => Ok(Some(duration.min(LONGEST))),
        _ => {
            let source = format!("{} is {text:?}, expected a duration such as 60s", key.as_ref()).into();
            Err(object_store::Error::Generic { store: "HTTP", source })
        }
    }
}

/// The error for a request that could not be prepared.
pub(super) fn failed(error: impl std::error::Error + Send + Sync + 'static) -> HttpError {
    HttpError::new(HttpErrorKind::Unknown, error)
}

/// Whether the query of `request` has a parameter that begins with `text`.
fn has(request: &HttpRequest, text: &str) -> bool {
    request.uri().query().is_some_and(|query| query.split('&').any(|parameter| parameter.starts_with(text)))
}

/// Whether `request` belongs to an upload in parts: on S3 and Google Cloud Storage, or on Azure.
fn is_of_parts(request: &HttpRequest) -> bool {
    ["uploads", "uploadId=", "comp=block"].iter().any(|text| has(request, text))
}

/// The time until the store must have answered.
fn limit(request: &HttpRequest, silence: Duration) -> Duration {
    let completes = request.method() == "POST" && has(request, "uploadId=") || has(request, "comp=blocklist");
    let sending = Duration::from_secs((request.body().content_length() / SLOWEST_BYTES) as u64);
    if completes { ASSEMBLY.max(silence) } else { silence + sending }
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::net::{TcpListener, TcpStream};
    use std::sync::atomic::{AtomicUsize, Ordering};
    use std::thread;

    use super::*;

    fn request(method: &str, query: &str, length: usize) -> HttpRequest {
        let mut request = HttpRequest::new(vec![0; length].into());
        *request.method_mut() = method.parse().expect("a method");
        *request.uri_mut() = format!("http://store/b/d?{query}").parse().expect("a URL");
        request
    }

    #[test]
    fn the_limit_of_an_upload_grows_with_its_size() {
        let limit = |request: &HttpRequest| limit(request, SILENCE);
        assert_eq!(limit(&request("PUT", "", 2000)), SILENCE);
        assert_eq!(limit(&request("POST", "uploads=", 0)), SILENCE);
        assert_eq!(limit(&request("POST", "uploadId=x", 9000)), ASSEMBLY);
        assert_eq!(limit(&request("PUT", "comp=blocklist", 9000)), ASSEMBLY);
        let part = limit(&request("PUT", "partNumber=3&uploadId=x", 8 << 20));
        // Eight parts share 5 Mbit/s.
        assert!(part > Duration::from_secs(8 * (8 << 20) * 8 / 5_000_000), "{part:?}");
        assert!(part < Duration::from_secs(300), "{part:?}");
    }

    #[tokio::test]
    async fn only_stores_with_equal_options_share_a_client() {
        let proxy = |user: &str| ClientOptions::new().with_proxy_url(format!("http://{user}@127.0.0.1:1"));
        let stores = [("a:1", None), ("a:1", None), ("a:2", None), ("a:1", Some(b"1")), ("a:1", Some(b"2"))];
        let services =
            stores.map(|(user, bundle)| Service::new(&proxy(user), bundle.map(|it| Digest::of(it))).unwrap());
        let clients = services.each_ref().map(|service| service.client(1, false).unwrap());
        let first =
            clients.map(|client| clients.iter().position(|other| std::ptr::eq(client, *other)).unwrap());
        assert_eq!(first, [0, 0, 2, 3, 4]);
    }

    /// Answers the first requests with `503`.
    #[derive(Debug)]
    struct Busy(AtomicUsize);

    #[async_trait]
    impl HttpService for Busy {
        async fn call(&self, _: HttpRequest) -> Result<HttpResponse, HttpError> {
            let mut answer = HttpResponse::new(HttpResponseBody::from(String::new()));
            if self.0.try_update(Ordering::SeqCst, Ordering::SeqCst, |left| left.checked_sub(1)).is_ok() {
                *answer.status_mut() = 503.try_into().expect("a status");
            }
            Ok(answer)
        }
    }

    #[tokio::test]
    async fn only_the_requests_of_an_upload_in_parts_are_repeated_here() {
        for (method, query, expected) in [
            ("POST", "uploads=", 200),
            ("PUT", "partNumber=3&uploadId=x", 200),
            ("PUT", "comp=block&blockid=x", 200),
            ("PUT", "", 503),
            ("GET", "list-type=2&prefix=uploads", 503),
        ] {
            let busy = HttpClient::new(Busy(AtomicUsize::new(2)));
            let service = Service::new(&ClientOptions::default(), None).expect("valid options");
            for clients in [&service.quick, &service.patient] {
                clients.get(1, || Ok::<_, ()>(busy.clone())).expect("a client");
            }
            let answer = service.call(request(method, query, 10)).await.expect("an answer");
            assert_eq!(answer.status().as_u16(), expected, "{method} {query}");
        }
    }

    /// Commits the blocks of the first list, but loses its answer, as Put Block List can. Refuses a part for lack of space.
    #[derive(Debug)]
    struct Azure(AtomicUsize);

    #[async_trait]
    impl HttpService for Azure {
        async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
            let is_first = self.0.fetch_add(1, Ordering::SeqCst) == 0;
            let body = HttpResponseBody::new(request.body().clone()).bytes().await?;
            let status = match has(&request, "comp=blocklist") {
                true if is_first => return Err(failed(std::io::Error::other("lost"))),
                true if String::from_utf8_lossy(&body).contains("Uncommitted") => 400,
                false if is_first => 507,
                _ => 201,
            };
            let mut answer = HttpResponse::new(body.into());
            *answer.status_mut() = status.try_into().expect("a status");
            Ok(answer)
        }
    }

    async fn send_to_azure(request: HttpRequest) -> HttpResponse {
        let service = Service::new(&ClientOptions::default(), None).expect("valid options");
        service
            .patient
            .get(1, || Ok::<_, ()>(HttpClient::new(Azure(AtomicUsize::new(0)))))
            .expect("a client");
        service.call(request).await.expect("an answer")
    }

    #[tokio::test]
    async fn a_list_of_blocks_can_be_sent_again_with_its_signed_length() {
        let list = "<BlockList><Uncommitted>YQ==</Uncommitted><Uncommitted>Yg==</Uncommitted></BlockList>";
        let mut request = request("PUT", "comp=blocklist", 0);
        *request.body_mut() = object_store::PutPayload::from(list).into();
        let answer = send_to_azure(request).await;
        assert_eq!(answer.status().as_u16(), 201);
        let sent = String::from_utf8(answer.into_body().bytes().await.unwrap().into()).unwrap();
        assert_eq!(sent.len(), list.len());
        assert_eq!(
            sent.replace(' ', ""),
            "<BlockList><Latest>YQ==</Latest><Latest>Yg==</Latest></BlockList>"
        );
    }

    #[tokio::test]
    async fn a_part_is_not_sent_again_to_a_full_store() {
        assert_eq!(send_to_azure(request("PUT", "comp=block", 10)).await.status().as_u16(), 507);
    }

    #[tokio::test]
    async fn a_range_in_chunks_gets_its_length() {
        let mut answer = HttpResponse::new(HttpResponseBody::from("seven b".to_owned()));
        *answer.status_mut() = 206.try_into().expect("a status");
        assert_eq!(with_length(answer).await.unwrap().headers()[CONTENT_LENGTH], "7");
    }

    #[tokio::test]
    async fn a_later_try_waits_for_a_slow_head_or_body() {
        const ANSWER: &[u8] = b"HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: 2\r\n\r\nok";
        for pause_at in [0, ANSWER.len() - 1] {
            let listener = TcpListener::bind("127.0.0.1:0").unwrap();
            let mut request = request("GET", "", 0);
            *request.uri_mut() = format!("http://{}/", listener.local_addr().unwrap()).parse().unwrap();
            let answer = move |mut connection: TcpStream| {
                _ = connection.read(&mut [0; 4096]);
                _ = connection.write_all(&ANSWER[..pause_at]);
                thread::sleep(Duration::from_millis(500));
                _ = connection.write_all(&ANSWER[pause_at..]);
            };
            thread::spawn(move || {
                for next in listener.incoming().flatten() {
                    thread::spawn(move || answer(next));
                }
            });
            let options =
                ClientOptions::new().with_allow_http(true).with_read_timeout(Duration::from_millis(200));
            let (client, mut tries) = (Connector::default().connect(&options).unwrap(), 0);
            while let Err(error) =
                async { client.execute(request.clone()).await?.into_body().bytes().await }.await
            {
                tries += 1;
                assert!(tries < 20, "{error}");
            }
        }
    }
}
