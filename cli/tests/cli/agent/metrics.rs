//! The metrics of a reader are those of the read service.

use std::collections::BTreeMap;
use std::fs;
use std::sync::Arc;

use hollowcast::consumer::Memory;
use hollowcast::internal::consumer::Meter;
use hollowcast::{Consumer, Dataset};

use super::{Reader, publish_next, published};
use crate::support::service::Service;

/// Talks until a request has its result. Returns the samples of the last block of metrics, if there is one.
fn samples(reader: &mut Reader) -> Option<Vec<String>> {
    let mut block = None;
    loop {
        let line = reader.line();
        match line.split(' ').next().unwrap() {
            "view" => {
                reader.view_from(&line);
                reader.say("ok");
            }
            "metrics" => block = Some(Vec::new()),
            "family" => assert_eq!(line.split(' ').count(), 4, "{line}"),
            "sample" => block.as_mut().unwrap().push(line["sample hollowcast_".len()..].to_owned()),
            "end" => (),
            _ => return block,
        }
    }
}

#[track_caller]
fn assert_has(samples: &[String], expected: &[&str]) {
    for sample in expected {
        assert!(samples.iter().any(|found| found == sample), "{sample} is missing in {samples:#?}");
    }
}

#[test]
fn a_reader_that_asks_gets_the_metrics_of_each_refresh() {
    let sandbox = published();
    assert_eq!(samples(&mut Reader::of_child(&sandbox, "")), None);
    // This is a restart, which needs no manifest for its state.
    let mut reader = Reader::of_child(&sandbox, "metrics all%20ports");
    let mut first = samples(&mut reader).unwrap();
    reader.say("refresh");
    first = samples(&mut reader).unwrap_or(first);
    assert_has(
        &first,
        &["dataset_version 1 dataset all%20ports", "dataset_records 2 dataset all%20ports type Airport"],
    );
    assert!(
        first.iter().any(|sample| sample.starts_with("dataset_created_timestamp_seconds 1")),
        "{first:#?}"
    );

    let mut reader = Reader::of_child(&sandbox, "metrics");
    samples(&mut reader);
    publish_next(&sandbox, "Rhein-Main");
    reader.say("refresh");
    assert_has(
        &samples(&mut reader).unwrap(),
        &[
            "dataset_version 2 dataset airports",
            "refresh_failing 0 dataset airports",
            "refresh_duration_seconds_bucket 1 dataset airports le 300",
            "refresh_duration_seconds_count 1 dataset airports",
        ],
    );
    fs::rename(sandbox.dataset(), sandbox.folder().join("aside")).unwrap();
    reader.say("refresh");
    let failed = samples(&mut reader).unwrap();
    assert_has(&failed, &["dataset_version 2 dataset airports", "refresh_failing 1 dataset airports"]);
    assert!(failed.iter().any(|sample| sample.starts_with("refresh_failures_total ")), "{failed:#?}");
}

/// The series and comments of a text, with their values.
fn series(text: &str) -> BTreeMap<String, &str> {
    let of_services = ["hollowcast_http_", "hollowcast_log_", "hollowcast_task_"];
    let lines = text.lines().filter(|line| {
        line.contains("hollowcast_") && !of_services.iter().any(|prefix| line.contains(prefix))
    });
    let parse = |line| match line {
        comment if str::starts_with(comment, '#') => (comment.to_owned(), ""),
        sample => {
            let (series, value) = sample.rsplit_once(' ').unwrap();
            let mut parts: Vec<_> = series.split(['{', ',', '}']).collect();
            parts[1..].sort_unstable();
            (parts.join(" "), value)
        }
    };
    lines.map(parse).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_meter_has_the_series_and_values_of_the_read_service() {
    let sandbox = published();
    publish_next(&sandbox, "Rhein-Main");
    sandbox.run("pin", &["1"]).succeeds();
    let mut command = sandbox.command("serve");
    command
        .env("HOLLOWCAST_HTTP_LISTEN", "127.0.0.1:0")
        .env("HOLLOWCAST_STATE_DIR", sandbox.folder().join("serve"));
    let service = Service::spawn(&sandbox, "serve", &mut command);
    service.answers("/metrics", "reason=\"pinned\"");
    service.answers("/metrics", "hollowcast_dataset_created_timestamp_seconds{");
    let served = service.get("/metrics");

    let (meter, memory) = (Meter::new(None), Memory::Mapped(Some(sandbox.folder().join("own"))));
    let builder = Consumer::builder(&Dataset::open(sandbox.dataset()).unwrap()).memory(memory).packed(true);
    let consumer = Box::pin(builder.listener(Arc::clone(&meter) as _).start()).await.unwrap();
    let text = Meter::text(meter.families(&consumer));
    let (own, served) = (series(&text), series(&served));
    assert_eq!(own.keys().collect::<Vec<_>>(), served.keys().collect::<Vec<_>>());
    let varies =
        |name: &str| ["confirmed", "duration", "directory_bytes"].iter().any(|part| name.contains(part));
    for (name, value) in own.iter().filter(|(name, _)| !varies(name) && !name.starts_with('#')) {
        let [own, served] = [value, &served[name]].map(|value| value.parse::<f64>().unwrap());
        assert!((own - served).abs() < 0.001, "{name}: {own} and {served}");
    }

    let others = [Meter::new(None), Meter::new(Some("a\"b\\c\n"))].map(|other| other.families(&consumer));
    let merged = Meter::text(meter.families(&consumer).into_iter().chain(others.into_iter().flatten()));
    assert_eq!(merged.matches("\nhollowcast_build_info{").count(), 1);
    let versions = "gauge\nhollowcast_dataset_version{dataset=\"airports\"} 1\nhollowcast_dataset_version{dataset=\"a\\\"b\\\\c\\n\"} 1\n#";
    assert!(merged.contains(versions), "{merged}");
}

#[test]
fn the_service_counts_failures_before_its_first_version_with_the_documented_labels() {
    let sandbox = published();
    let aside = sandbox.folder().join("aside");
    fs::rename(sandbox.dataset(), &aside).unwrap();
    let mut command = sandbox.command("serve");
    let service = Service::spawn(&sandbox, "serve", command.env("HOLLOWCAST_HTTP_LISTEN", "127.0.0.1:0"));
    service.answers("/metrics", "hollowcast_refresh_failures_total{dataset=\"airports\",kind=");
    let failing = service.get("/metrics");
    assert!(failing.contains("\nhollowcast_refresh_failing{dataset=\"airports\"} 1\n"), "{failing}");
    assert!(failing.contains("\nhollowcast_state_directory_bytes "), "{failing}");
    assert!(!failing.contains("hollowcast_dataset_version"), "{failing}");
    fs::rename(&aside, sandbox.dataset()).unwrap();
    service.answers("/metrics", "hollowcast_dataset_version{dataset=\"airports\"} 1");

    let (page, served) = (include_str!("../../../../docs/metrics.md"), service.get("/metrics"));
    assert!(served.contains("hollowcast_refresh_failures_total{"), "{served}");
    let samples =
        served.lines().filter(|line| line.starts_with("hollowcast_") && !line.contains("_duration_"));
    for (name, labels) in samples.filter_map(|line| line.split_once('{')) {
        let labels: Vec<_> =
            labels.split(',').map(|label| format!("`{}`", label.split('=').next().unwrap())).collect();
        let row = page.lines().find(|row| row.starts_with(&format!("| `{name}` |"))).expect(name);
        assert_eq!(row.split(" | ").nth(2), Some(&*labels.join(", ")), "{name}");
    }
}
