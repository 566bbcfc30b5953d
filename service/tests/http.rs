//! The read service as its clients and its attackers see it.

#![allow(missing_docs)]

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::time::{Duration, Instant};

use hollowcast_measure::dataset::Setup;
use hollowcast_measure::generator::Movie;
use hollowcast_service::configuration::Configuration;
use hollowcast_service::http::Server;
use hollowcast_service::metrics::Metrics;
use hollowcast_service::read::{Datasets, Options, Source};
use hollowcast_service::serve::{ServeSettings, answer};
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::task::{JoinHandle, spawn_blocking};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use waiting::{PATIENCE, Polling, until};

#[path = "../src/waiting.rs"]
mod waiting;

/// A service with a dataset of 100 movies.
struct Service {
    address: SocketAddr,
    shutdown: CancellationToken,
    running: JoinHandle<()>,
    setup: Setup<Movie>,
    _folder: TempDir,
}

impl Service {
    async fn start(adjust: impl FnOnce(&mut ServeSettings, &Path)) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let mut setup = Setup::<Movie>::new(100, folder.path(), 1).await.unwrap();
        setup.full().await.unwrap();
        let mut configuration = ServeSettings::load(None).unwrap();
        adjust(&mut configuration, folder.path());
        let datasets = Datasets::start(Options {
            sources: vec![Source::Dataset(setup.dataset.clone())],
            state_directory: Some(folder.path().join("state")),
            ..Options::default()
        });
        let datasets = datasets.unwrap();
        until(|| datasets.find("movies").unwrap().current().is_ok()).await;
        let shutdown = CancellationToken::new();
        let server = Server::bind("127.0.0.1:0".parse().unwrap()).await.unwrap();
        let address = server.address();
        let ended = shutdown.clone();
        let running = tokio::spawn(async move {
            answer(server, datasets, &configuration, &Metrics::new(), ended).await.unwrap();
        });
        Self { address, shutdown, running, setup, _folder: folder }
    }

    /// Sends a request with `headers`, which end with line breaks, and returns status, head and body of the answer.
    async fn get(&self, path: &str, headers: &str) -> (u16, String, String) {
        self.send(format!("GET {path} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n{headers}\r\n"))
            .await
    }

    /// Sends `request` as it is.
    async fn send(&self, request: String) -> (u16, String, String) {
        let address = self.address;
        let answer = spawn_blocking(move || {
            let mut stream = connect(address);
            // The server can refuse a request before it has read all of it.
            let _ = stream.write_all(request.as_bytes());
            let mut answer = Vec::new();
            let _ = stream.read_to_end(&mut answer);
            String::from_utf8(answer).unwrap()
        });
        let answer = answer.await.unwrap();
        let (head, body) = answer.split_once("\r\n\r\n").unwrap_or((&answer, ""));
        let status = head.get(9..12).expect("the server answers").parse().unwrap();
        (status, head.to_lowercase(), body.to_owned())
    }

    async fn post(&self, path: &str, body: &str) -> (u16, String, String) {
        let length = body.len();
        let headers = format!("content-type: application/json\r\ncontent-length: {length}");
        self.send(format!(
            "POST {path} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n{headers}\r\n\r\n{body}"
        ))
        .await
    }
}

fn connect(address: SocketAddr) -> TcpStream {
    let stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    stream
}

/// The lines of a stream of events. They have a deadline of their own, because the service keeps the stream alive.
fn lines(events: impl Read) -> impl Iterator<Item = String> {
    let begun = Instant::now();
    let lines = BufReader::new(events).lines().map(Result::unwrap);
    lines.inspect(move |_| assert!(begun.elapsed() < PATIENCE, "the awaited event does not come"))
}

fn parse(text: &str) -> Value {
    serde_json::from_str(text).unwrap_or_else(|error| panic!("{error}: {text}"))
}

/// The thread of a request prints 33 records itself, most of 512, and none of 513.
#[tokio::test(flavor = "multi_thread")]
async fn a_batch_of_any_size_has_the_answers_of_single_lookups() {
    let service = Service::start(|_, _| {}).await;
    let mut answers = Vec::new();
    for id in 95..102 {
        let (status, _, body) = service.get(&format!("/api/movies/Movie/{id}"), "").await;
        answers.push((id.to_string(), if status == 200 { body } else { "null".to_owned() }));
    }
    for count in [1, 32, 33, 512, 513] {
        let (keys, records): (Vec<_>, Vec<_>) = answers.iter().cloned().cycle().take(count).unzip();
        let (status, _, body) = service.post("/api/movies/Movie", &format!("[{}]", keys.join(","))).await;
        assert!(status == 200 && body == format!("[{}]", records.join(",")), "{count} keys: {body}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn errors_are_json_and_tell_the_reason() {
    let service = Service::start(|_, _| {}).await;
    for (path, status, reason) in [
        ("/api/films", 404, "movies"),
        ("/api/movies/Film/7", 404, "Movie"),
        ("/api/movies/Movie/4000", 404, "4000"),
        ("/api/movies/Movie/seven", 400, "seven"),
        ("/api/movies/Movie/7?vesion=1", 400, "vesion"),
        ("/api/movies/Movie/7?version=9", 404, "9"),
        ("/api/movies/Movie?limit=100000", 400, "1000"),
        ("/api/movies/Movie/%ff%fe", 400, "UTF-8"),
        ("/api/movies/Movie/%3Cscript%3E%0D%0Aset-cookie:a=b", 400, "<script>"),
        ("/api/../../../etc/passwd", 404, "openapi"),
        ("/api/movies/Movie/7/history/of/everything", 404, "openapi"),
    ] {
        let (found, head, body) = service.get(path, "").await;
        let error = parse(&body)["error"].as_str().unwrap_or_default().to_owned();
        assert!(found == status && error.contains(reason), "{path}: {found} {body}");
        assert!(!head.contains("set-cookie") && head.contains("content-type: application/json"), "{head}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_requests_with_the_token_are_answered() {
    let service = Service::start(|configuration, folder| {
        let file = folder.join("token");
        std::fs::write(&file, "secret:word\n").unwrap();
        configuration.http.server.token_file = Some(file);
    });
    let service = service.await;
    // "anybody:secret:word", "secret:word" and "anybody:secret:wor" in Base64.
    for (headers, status) in [
        ("", 401),
        ("authorization: Bearer secret:word\r\n", 200),
        ("authorization: Basic YW55Ym9keTpzZWNyZXQ6d29yZA==\r\n", 200),
        ("authorization: Bearer secret:wor\r\n", 401),
        ("authorization: Bearer \r\n", 401),
        ("authorization: Basic c2VjcmV0OndvcmQ=\r\n", 401),
        ("authorization: Basic YW55Ym9keTpzZWNyZXQ6d29y\r\n", 401),
    ] {
        assert_eq!(service.get("/api/movies/Movie/7", headers).await.0, status, "{headers}");
        assert_eq!(service.get("/api/unknown/path/of/some/length", headers).await.0 == 401, status == 401);
    }
    assert!(service.get("/api", "").await.1.contains("www-authenticate: basic"));
    for (path, format) in [("/api", "application/json"), ("/apiary", "text/plain")] {
        assert!(service.get(path, "").await.1.contains(format), "{path}");
    }
    for path in ["/healthz", "/readyz", "/metrics"] {
        assert_eq!(service.get(path, "").await.0, 200, "{path}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn requests_have_limits() {
    let service = Service::start(|configuration, _| {
        configuration.http.server.max_request_bytes = 1000.try_into().unwrap();
    })
    .await;
    assert_eq!(service.post("/api/movies/Movie", &format!("[{}1]", "1,".repeat(600))).await.0, 413);
    let long = "a".repeat(100_000);
    assert_eq!(service.get("/api", &format!("x: {long}\r\n")).await.0, 431);
    assert!([414, 431].contains(&service.get(&format!("/api/{long}"), "").await.0));
    assert_eq!(service.get("/api/movies", "").await.0, 200);

    let metrics = service.get("/metrics", "").await.2;
    let line = "hollowcast_http_requests_total{route=\"/api/{dataset}\",status=\"200\"} 1\n";
    assert!(
        metrics.contains(line)
            && metrics.contains("hollowcast_dataset_records{dataset=\"movies\",type=\"Movie\"} 100")
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lookup_is_refused_at_the_limit_of_concurrent_requests() {
    let one = 1.try_into().unwrap();
    let service =
        Service::start(|configuration, _| configuration.http.server.max_concurrent_requests = one).await;
    assert_eq!(service.get("/api/movies/Movie/7", "").await.0, 200);

    let mut slow = TcpStream::connect(service.address).unwrap();
    slow.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
    let headers = "content-type: application/json\r\ncontent-length: 3\r\nexpect: 100-continue";
    write!(slow, "POST /api/movies/Movie HTTP/1.1\r\nhost: localhost\r\n{headers}\r\n\r\n").unwrap();
    // The service asks for the body when the request has its place.
    let mut status = [0; 12];
    slow.read_exact(&mut status).unwrap();
    assert_eq!(&status, b"HTTP/1.1 100");
    let (status, head, _) = service.get("/api/movies/Movie/7", "").await;
    assert!(status == 503 && head.contains("retry-after: 1"), "{head}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_client_that_reconnects_learns_of_the_version_that_it_missed() {
    let service = Service::start(|_, _| {}).await;
    let mut events = connect(service.address);
    events
        .write_all(b"GET /api/movies/events HTTP/1.1\r\nhost: localhost\r\nlast-event-id: 5\r\n\r\n")
        .unwrap();
    let event = lines(events).find_map(|line| line.strip_prefix("data:").map(parse)).unwrap();
    assert_eq!([&event["from"], &event["version"]], [5, 1]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_description_covers_the_api() {
    let service = Service::start(|_, _| {}).await;
    let description = parse(&service.get("/api/openapi.json", "").await.2);
    let paths: Vec<&String> = description["paths"].as_object().unwrap().keys().collect();
    assert_eq!(paths.len(), 9, "{paths:?}");
    let record = &description["paths"]["/api/{dataset}/{type}/{key}"]["get"];
    let names: Vec<&Value> =
        record["parameters"].as_array().unwrap().iter().map(|each| &each["name"]).collect();
    assert_eq!(
        names,
        [&json!("dataset"), &json!("type"), &json!("key"), &json!("version"), &json!("at_least")]
    );
    for status in ["200", "304", "400", "401", "404", "503", "504"] {
        assert!(!record["responses"][status].is_null(), "{status} is missing");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_examples_of_filters_have_the_fields_of_the_type_and_find_records() {
    let service = Service::start(|_, _| {}).await;
    // With records, without any, and after a mistake.
    for search in ["", "?q=year%3D1", "?q=country%3DIS"] {
        let (_, _, page) = service.get(&format!("/movies/Movie{search}"), "").await;
        let hint = page.split_once("such as").unwrap().1.split_once("</small>").unwrap().0;
        let examples = hint.split("<code>").skip(1).map(|code| code.trim_end().trim_end_matches("</code>"));
        let examples: Vec<_> =
            examples.map(|text| text.replace("&gt;", ">").replace("&quot;", "\"")).collect();
        assert!(examples.last().is_some_and(|last| last.starts_with("year>=")), "{examples:?}");
        let escaped: Vec<_> = examples.join(" ").bytes().map(|byte| format!("%{byte:02x}")).collect();
        let (_, _, found) = service.get(&format!("/api/movies/Movie?q={}", escaped.concat()), "").await;
        assert!(parse(&found)["matches"].as_u64() > Some(0), "{examples:?}: {found}");
    }
}

mod busy {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn an_upload_that_stops_gives_its_memory_to_the_next() {
        let service = Service::start(|configuration, _| {
            configuration.http.server.max_request_bytes = (30 << 20).try_into().unwrap();
            configuration.http.server.request_timeout = Duration::from_secs(3600);
        });
        let service = service.await;
        // Only one such body fits into the 32 MiB for all of them.
        let (body, mut idle) = (format!("[7]{}", " ".repeat(20 << 20)), connect(service.address));
        let head = format!(
            "POST /api/movies/Movie HTTP/1.1\r\nhost: localhost\r\ncontent-length: {}",
            body.len() + 1
        );
        write!(idle, "{head}\r\n\r\n{body}").unwrap();
        let answered = Polling::every_ms(500).until(async || {
            let (status, head, _) = service.post("/api/movies/Movie", &body).await;
            assert!(status == 200 || status == 503 && head.contains("retry-after: 5"), "{head}");
            if status == 200 { Ok(()) } else { Err("the idle client keeps the memory") }
        });
        answered.await.unwrap();
        let mut status = [0; 12];
        let rest = idle.write_all(b" ").and_then(|()| idle.read_exact(&mut status));
        assert!(rest.is_err() || status.ends_with(b"503"), "both bodies were in memory");
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn records_are_read_by_key_in_any_version() {
        let mut service = Service::start(|_, _| {}).await;
        let title = |version| Movie::new(7, version).title;
        let (status, head, body) = service.get("/api/movies/Movie/7", "").await;
        assert_eq!((status, parse(&body)["title"].as_str()), (200, Some(title(0).as_str())));
        assert!(head.contains("etag: \"1-") && head.contains("x-content-type-options: nosniff"), "{head}");
        let tag = head.lines().find_map(|line| line.strip_prefix("etag: ")).unwrap();
        let known = &format!("if-none-match: W/\"3\", {tag}\r\n");
        assert_eq!(service.get("/api/movies/Movie/7", known).await.0, 304);

        let (_, _, body) = service.post("/api/movies/Movie", "[3, \"7\", 4000]").await;
        assert_eq!(parse(&body)[0]["id"], 3);
        assert_eq!(parse(&body)[1]["id"], 7);
        assert_eq!(parse(&body)[2], Value::Null);

        service.setup.live.change(1.0);
        service.setup.full().await.unwrap();
        let followed =
            Polling::every_ms(50).until(async || match service.get("/api/movies/Movie/7", known).await.0 {
                304 => Err("the service does not follow"),
                _ => Ok(()),
            });
        followed.await.unwrap();
        let (_, _, body) = service.get("/api/movies/Movie/7?version=1", "").await;
        assert_eq!(parse(&body)["title"].as_str(), Some(title(0).as_str()));
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_shutdown_ends_streams_and_idle_connections() {
        // A service that waits for these connections does not end within the test.
        let mut service =
            Service::start(|configuration, _| configuration.shutdown_timeout = Duration::from_secs(3600))
                .await;
        let _idle = connect(service.address);
        let mut events = connect(service.address);
        events.write_all(b"GET /api/movies/events HTTP/1.1\r\nhost: localhost\r\n\r\n").unwrap();
        events.read_exact(&mut [0; 12]).unwrap();
        service.setup.live.change(0.1);
        service.setup.full().await.unwrap();
        let events = spawn_blocking(move || {
            let (mut text, mut lines) = (String::new(), lines(events.try_clone().unwrap()));
            while !text.contains("\"version\":2") {
                text += &(lines.next().unwrap_or_else(|| panic!("no event in {text}")) + "\n");
            }
            (events, text)
        });
        let (mut events, text) = events.await.unwrap();
        assert!(text.contains("event: refreshed\n") || text.contains("event:refreshed\n"), "{text}");
        service.shutdown.cancel();
        timeout(PATIENCE, service.running).await.expect("the service ends").unwrap();
        events.read_to_end(&mut Vec::new()).unwrap();
    }
}
