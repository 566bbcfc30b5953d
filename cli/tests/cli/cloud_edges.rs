//! Foreign names, long listings, lasting errors and encoded files in the clouds.

#![cfg(all(target_os = "linux", feature = "s3", feature = "gcs", feature = "azure", feature = "services"))]

use std::io::Write;
use std::sync::mpsc::channel;

use crate::support::cloud::Cloud;
use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox};

fn run(cloud: &Cloud, sandbox: &Sandbox, arguments: &[&str]) -> RunResult {
    cloud.program(sandbox).args(arguments).run_to_end().into()
}

/// Publishes the files at `url` to the dataset of the sandbox.
fn publish_from(cloud: &Cloud, sandbox: &Sandbox, url: &str) -> RunResult {
    run(cloud, sandbox, &["publish", sandbox.dataset().to_str().unwrap(), url, "--type=Item", "--key=id"])
}

fn ids(sandbox: &Sandbox) -> Vec<u64> {
    let records = sandbox.run("export", &[]).succeeds().lines();
    let mut ids: Vec<_> = records.iter().map(|record| record["id"].as_u64().unwrap()).collect();
    ids.sort_unstable();
    ids
}

#[test]
fn input_files_with_foreign_names_are_skipped_with_one_warning() {
    for url in ["s3://b/in", "gs://b/in"] {
        let (sandbox, cloud) = (Sandbox::new(), Cloud::start(|_| None));
        for (name, id) in [("in/a.csv", 1), ("in/../b.csv", 2), ("in//c.csv", 3), ("in/d\t.csv", 4)] {
            cloud.put(name, format!("id\n{id}\n"));
        }
        let published = publish_from(&cloud, &sandbox, url).succeeds();
        assert_eq!(published.stderr.matches("skips the names").count(), 1, "{published:?}");
        assert_eq!(ids(&sandbox), [1]);
    }
}

#[test]
fn foreign_names_in_a_log_do_not_hide_its_dataset() {
    let folders = "<List><CommonPrefixes><Prefix>sets/./</Prefix></CommonPrefixes>\
        <CommonPrefixes><Prefix>sets/items/</Prefix></CommonPrefixes></List>";
    let cloud = Cloud::start(|request| request.contains("delimiter=").then(|| (200, folders.to_owned())));
    let sandbox = Sandbox::new();
    let file = sandbox.file("items.csv", "id\n1\n");
    let publish = ["publish", "s3://b/sets/items", file.to_str().unwrap(), "--type=Item", "--key=id"];
    run(&cloud, &sandbox, &publish).succeeds();
    for name in ["sets/items/log/", "sets/items/log/.DS_Store", "sets/items/log//notes"] {
        cloud.put(name, "");
    }
    let listed = run(&cloud, &sandbox, &["ls", "s3://b/sets"]).succeeds();
    assert!(listed.stdout.contains("items"), "{listed:?}");
    sandbox.file("items.csv", "id\n2\n");
    run(&cloud, &sandbox, &publish).succeeds();
    run(&cloud, &sandbox, &["get", "s3://b/sets/items", "2"]).succeeds();
}

#[test]
fn only_the_refused_page_of_input_files_is_requested_again() {
    let page = |name: &str, next: &str| {
        let time = "<LastModified>2026-01-01T00:00:00Z</LastModified>";
        (200, format!("<List><Contents><Key>{name}</Key><Size>5</Size>{time}</Contents>{next}</List>"))
    };
    let ((requests, requested), mut refusals) = (channel(), 0..2);
    let cloud = Cloud::start(move |request| {
        if !request.contains("list-type=") {
            return None;
        }
        let is_first = !request.contains("continuation-token=");
        requests.send(if is_first { 1 } else { 2 }).unwrap();
        Some(match is_first {
            true => page("in/a.csv", "<NextContinuationToken>more</NextContinuationToken>"),
            false if refusals.next().is_some() => (503, "<Error><Code>SlowDown</Code></Error>".to_owned()),
            false => page("in/b.csv", ""),
        })
    });
    cloud.put("in/a.csv", "id\n1\n");
    cloud.put("in/b.csv", "id\n2\n");
    let sandbox = Sandbox::new();
    publish_from(&cloud, &sandbox, "s3://b/in").succeeds();
    assert_eq!(requested.try_iter().take(4).collect::<Vec<_>>(), [1, 2, 2, 2]);
    assert_eq!(ids(&sandbox), [1, 2]);
}

/// Publishes two files. Each is on a page of its own, and `page` makes the rest of the answer for a number.
fn publish_pages(mut page: impl FnMut(u8, String) -> String + Send + 'static) -> (Sandbox, RunResult) {
    let cloud = Cloud::start(move |request| {
        let number = if request.contains("continuation-token=") { 2 } else { 1 };
        let time = "<LastModified>2026-01-01T00:00:00Z</LastModified>";
        let file = format!("<Contents><Key>in/{number}.csv</Key><Size>5</Size>{time}</Contents>");
        request.contains("list-type=").then(|| (200, page(number, file)))
    });
    cloud.put("in/1.csv", "id\n1\n");
    cloud.put("in/2.csv", "id\n2\n");
    let sandbox = Sandbox::new();
    let published = publish_from(&cloud, &sandbox, "s3://b/in");
    (sandbox, published)
}

const TOKEN: &str = "<NextContinuationToken>more</NextContinuationToken>";

#[test]
fn a_listing_that_cannot_be_completed_publishes_nothing() {
    let (_, cut) = publish_pages(|_, file| format!("<List><IsTruncated>true</IsTruncated>{file}</List>"));
    cut.fails(3, &["without a continuation token"]);
    let (_, endless) = publish_pages(|_, file| format!("<List>{file}{TOKEN}</List>"));
    endless.fails(3, &["repeats a page"]);
}

#[test]
fn a_listing_outlasts_error_pages_and_ends_where_it_says() {
    let mut failures = vec!["", "<!DOCTYPE html><html></html>", "<?xml version=\"1.0\"?><Error></Error>"];
    let (sandbox, published) = publish_pages(move |number, file| {
        let failure = if number == 2 { failures.pop() } else { None };
        let page = format!("<List><IsTruncated>{}</IsTruncated>{file}{TOKEN}</List>", number == 1);
        failure.map_or(page, str::to_owned)
    });
    published.succeeds();
    assert_eq!(ids(&sandbox), [1, 2]);
}

#[test]
fn a_lasting_refusal_is_not_repeated() {
    for (status, code, remedy) in [(409, "BlobArchived", "restore it"), (414, "UriTooLong", "endpoint")] {
        let (requests, requested) = channel();
        let cloud = Cloud::start(move |request| {
            request.starts_with("GET /b/in/a.csv").then(|| {
                requests.send(()).unwrap();
                (status, format!("<Error><Code>{code}</Code></Error>"))
            })
        });
        cloud.put("in/a.csv", "id\n1\n");
        publish_from(&cloud, &Sandbox::new(), "s3://b/in").fails(3, &[code, remedy]);
        assert_eq!(requested.try_iter().count(), 1);
    }
}

#[test]
fn a_named_file_that_google_would_unpack_is_read() {
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    gzip.write_all(b"id\n7\n8\n").unwrap();
    let (sandbox, cloud) = (Sandbox::new(), Cloud::start(|_| None));
    cloud.put("encoded/items.csv", gzip.finish().unwrap());
    publish_from(&cloud, &sandbox, "gs://b/encoded/items.csv").succeeds();
    assert_eq!(ids(&sandbox), [7, 8]);
    // Requests in the protocol of S3 do not accept gzip.
    publish_from(&cloud, &sandbox, "s3://b/encoded/items.csv").fails(3, &["Content-Encoding"]);
}

#[test]
fn a_store_that_does_not_implement_conditional_writes_is_refused() {
    let cloud = Cloud::start(|request| {
        request.starts_with("PUT ").then(|| (501, "<Error><Code>NotImplemented</Code></Error>".to_owned()))
    });
    let sandbox = Sandbox::new();
    let file = sandbox.file("items.csv", "id\n1\n");
    run(&cloud, &sandbox, &["publish", "s3://b/items", file.to_str().unwrap(), "--type=Item", "--key=id"])
        .fails(3, &["the server refuses the condition If-None-Match"]);
}
