//! Host names, the port for monitoring, and the access log.

use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::process::{Command, Stdio};
use std::thread;

use serde_json::{Value, json};

use super::{LOOKUP, Port, line, prices, serve, start};
use crate::support::service::Service;
use crate::support::waiting::{WithDeadline, until};
use crate::support::{RunResult, Sandbox};

#[test]
fn wrong_settings_are_refused() {
    let sandbox = Sandbox::new();
    let tls = if cfg!(feature = "https") { "set both" } else { "the feature `https`" };
    for (argument, reason) in [
        ("--hosts=data.example:8080", "http.hosts: expected a name"),
        ("--hosts=*.example", "http.hosts: expected a name"),
        ("--access-log=missing/access.log", "http.access_log: cannot write missing/access.log"),
        ("--tls-certificate=tls.crt", tls),
        ("--tls-key=tls.key", tls),
    ] {
        RunResult::from(serve(&sandbox, &["data/prices", argument]).run_to_end()).fails(1, &[reason]);
    }
}

/// The ids are those of the example in W3C Trace Context.
#[test]
fn the_access_log_has_the_trace_id_of_a_valid_traceparent() {
    let (trace, parent) = ("4bf92f3577b34da6a3ce929d0e0e4736", "00f067aa0ba902b7");
    let cases = [
        (format!("00-{trace}-{parent}-01"), true),
        (format!("cc-{trace}-{parent}-00-later"), true),
        (format!("00-{trace}-{parent}-01-later"), false),
        (format!("ff-{trace}-{parent}-01"), false),
        (format!("00-{trace}-{parent}"), false),
        (format!("00-{trace}0-{parent}-01"), false),
        (format!("00-{}-{parent}-01", trace.to_uppercase()), false),
        (format!("00-{:032}-{parent}-01", 0), false),
        (format!("00-{trace}-{:016}-01", 0), false),
        (format!("00-{trace}-{parent}-01\r\ntraceparent: 00-{trace}-{parent}-01"), false),
    ];
    let (sandbox, mut expected) = (prices(), Vec::new());
    let (service, port) = start(&sandbox, &["data/prices", "--access-log=access.log"]);
    port.awaits("/readyz", "", 200);
    for (value, is_valid) in cases {
        for path in [LOOKUP, "/api/prices"] {
            port.send("GET", path, &format!("traceparent: {value}\r\n"), "");
            expected.push(is_valid.then(|| json!(trace)));
        }
    }
    assert_eq!(service.terminate(), Some(0));
    let text = fs::read_to_string(sandbox.folder().join("access.log")).unwrap();
    let lines = text.lines().filter(|line| line.contains("/api/"));
    let found: Vec<_> = lines.map(|line| line.parse::<Value>().unwrap().get("trace_id").cloned()).collect();
    assert_eq!(found, expected);
}

#[test]
fn the_buckets_of_requests_resolve_a_lookup() {
    let sandbox = prices();
    let (_service, port) = start(&sandbox, &["data/prices"]);
    let metrics = port.awaits("/metrics", "", 200).body;
    for limit in ["0.000025", "0.00005", "0.001", "300"] {
        assert!(metrics.contains(&format!(r#"/{{key}}",le="{limit}"}}"#)), "{limit} is missing in {metrics}");
    }
}

mod busy {
    use super::*;

    #[test]
    fn only_the_listed_hosts_addresses_and_localhost_are_answered() {
        let sandbox = prices();
        let mut command = serve(&sandbox, &["data/prices"]);
        let service =
            Service::spawn(&sandbox, "serve", command.env("HOLLOWCAST_HTTP_HOSTS", "data.example,reader"));
        let port = Port::of(&service, "listening on http://");
        port.awaits("/readyz", "", 200);
        for path in [LOOKUP, "/api", "/prices", "/metrics", "/readyz"] {
            let status = |host| port.send("GET", path, &format!("host: {host}\r\n"), "").status;
            for host in
                ["data.example", "DATA.example.:8080", "reader", "localhost:1", "127.0.0.1:80", "[::1]:80"]
            {
                assert_eq!(status(host), 200, "{host}{path}");
            }
            for host in
                ["other.example", "data.example.other", "a.localhost", "127.0.0.1.example", "a@reader", ""]
            {
                assert_eq!(status(host), 421, "{host}{path}");
            }
            assert_eq!(status("reader\r\nhost: other.example"), 421);
            assert_eq!(
                port.send("GET", &format!("http://other.example{path}"), "host: reader\r\n", "").status,
                421
            );
        }
        assert_eq!(
            port.send("GET", "/api/no/such/address/at/all", "host: other.example\r\n", "").status,
            421
        );
    }

    #[test]
    fn only_the_port_for_monitoring_names_all_datasets() {
        let sandbox = prices();
        sandbox.file("tokens.toml", line("shop", "read = ['prices']"));
        let arguments = ["data/prices", "data/salaries", "--tokens-file=tokens.toml", "--hosts=reader"];
        let (service, port) = start(&sandbox, &arguments);
        let unready = port.get("/readyz", "");
        assert!(unready.status == 503 && !unready.body.contains("salaries"), "{unready:?}");
        assert_eq!(port.get("/healthz", "").status, 200);
        drop(service);

        let (service, port) =
            start(&sandbox, &[&arguments[..], &["--operations-listen=127.0.0.1:0"]].concat());
        let monitoring = Port::of(&service, "monitoring on http://");
        port.awaits(LOOKUP, "shop", 200);
        for (path, text) in
            [("/readyz", "salaries has no version"), ("/metrics", "\"salaries\""), ("/healthz", "alive")]
        {
            assert!(monitoring.get(path, "").body.contains(text), "{path}");
            assert_eq!(["", "shop"].map(|name| port.get(path, name).status), [401, 404], "{path}");
            assert_eq!(monitoring.send("GET", path, "host: other.example\r\n", "").status, 421);
        }
        assert_eq!(monitoring.get(LOOKUP, "shop").status, 404);
        let mut second = serve(&sandbox, &["data/prices", "--operations-listen", &monitoring.0]);
        RunResult::from(second.run_to_end()).fails(1, &["http.operations_listen: cannot listen"]);
        assert_eq!(service.terminate(), Some(0));
    }

    #[test]
    fn the_access_log_tells_who_read_what_but_no_tokens_keys_or_queries() {
        let sandbox = prices();
        sandbox.file("tokens.toml", line("shop", "read = ['prices']") + &line("other", "read = []"));
        let (service, port) =
            start(&sandbox, &["data/prices", "--tokens-file=tokens.toml", "--access-log=access.log"]);
        port.awaits("/readyz", "", 200);
        let lookup = "/api/{dataset}/{type}/{key}";
        let requests = [
            (LOOKUP, "shop", json!(["shop", "prices", lookup, 1, 200])),
            (
                "/api/pric%65s/Item?q=apple",
                "shop",
                json!(["shop", "prices", "/api/{dataset}/{type}", 1, 200]),
            ),
            ("/prices/Item/apple", "shop", json!(["shop", "prices", "/{dataset}/{type}/{key}", 1, 200])),
            (LOOKUP, "other", json!(["other", "prices", lookup, null, 404])),
            (LOOKUP, "wrong", json!([null, "prices", lookup, null, 401])),
            ("/api/apple", "shop", json!(["shop", null, "/api/{dataset}", null, 404])),
            ("/apple/a/b/c/d/e", "shop", json!(["shop", null, "unknown", null, 404])),
        ];
        for (path, name, _) in &requests {
            port.get(path, name);
        }
        let (log, rotated) = (sandbox.folder().join("access.log"), sandbox.folder().join("access.log.1"));
        let read = |file| fs::read_to_string(file).unwrap_or_default();
        let text =
            until(|| Some(read(&log)).filter(|text| text.contains("unknown")).ok_or_else(|| read(&log)));
        assert!(!text.contains("apple") && !text.contains("-token"), "{text}");
        let lines = text.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        let lines: Vec<_> = lines.filter(|line| line["route"] != "/readyz").collect();
        assert_eq!(lines.len(), requests.len(), "{text}");
        for (line, (_, _, expected)) in lines.iter().zip(&requests) {
            assert_eq!(
                &json!(["token", "dataset", "route", "version", "status"].map(|name| &line[name])),
                expected
            );
            assert!(
                line["peer"].as_str().unwrap().starts_with("127.0.0.1:") && line["duration_seconds"].is_f64()
            );
            humantime::parse_rfc3339(line["time"].as_str().unwrap()).unwrap();
        }

        fs::rename(&log, rotated).unwrap();
        until(|| {
            (port.get(LOOKUP, "shop").status == 200 && log.exists()).then_some(()).ok_or_else(String::new)
        });
        port.get("/api/prices/schema", "shop");
        assert_eq!(service.terminate(), Some(0));
        assert!(read(&log).contains("/api/{dataset}/schema"), "the last line is written before the end");
    }

    #[test]
    fn an_access_log_in_a_named_pipe_without_a_reader_blocks_neither_start_nor_shutdown() {
        let sandbox = prices();
        let pipe = sandbox.folder().join("pipe");
        assert!(Command::new("mkfifo").arg(&pipe).run_to_end().status.success());
        for is_read_later in [false, true] {
            let (service, port) = start(&sandbox, &["data/prices", "--access-log=pipe"]);
            service.logs("has no reader yet");
            port.awaits(LOOKUP, "", 200);
            if is_read_later {
                let first = RunResult::from(Command::new("head").arg("-n1").arg(&pipe).run_to_end());
                assert_eq!(first.json()["route"], "/api/{dataset}/{type}/{key}");
            }
            assert_eq!(service.terminate(), Some(0));
        }
    }

    #[test]
    fn an_access_log_that_nobody_reads_drops_lines_and_delays_no_answer() {
        // More than the queue, a batch and the pipe hold.
        const REQUESTS: usize = 10_500;
        let sandbox = prices();
        let mut command = serve(&sandbox, &["data/prices", "--access-log=-"]);
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).start();
        let mut log = BufReader::new(child.stderr.take().unwrap()).lines().map(Result::unwrap);
        let port =
            Port(log.find_map(|line| Some(line.split_once("listening on http://")?.1.to_owned())).unwrap());
        port.awaits(LOOKUP, "", 200);
        let connection = port.connect();
        let requests = format!("GET {LOOKUP} HTTP/1.1\r\n\r\n").repeat(REQUESTS);
        thread::scope(|scope| {
            scope.spawn(|| (&connection).write_all(requests.as_bytes()).unwrap());
            let lines = BufReader::new(&connection).lines().map(Result::unwrap);
            assert_eq!(lines.filter(|line| line.ends_with("200 OK")).take(REQUESTS).count(), REQUESTS);
        });
        let metrics = port.get("/metrics", "").body;
        let dropped =
            metrics.lines().find_map(|line| line.strip_prefix("hollowcast_http_access_log_dropped_total "));
        assert!(dropped.is_some_and(|dropped| dropped != "0"), "{dropped:?}");
    }
}
