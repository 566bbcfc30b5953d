//! Commands on a mirror behind a web server.

mod server;

use std::collections::BTreeSet;
use std::fs;

use serde_json::json;

use crate::support::airports::{FIRST, SECOND, two_versions};
use crate::support::service::Service;
use crate::support::waiting::{WithDeadline, until};
use crate::support::{RunResult, Sandbox};
use server::{Answer, Request, Server};

const PAGE: &str = "\n<!DOCTYPE html><title>Sign in</title>";

/// A dataset, and a server with its mirror.
struct Site {
    sandbox: Sandbox,
    server: Server,
}

impl Site {
    fn of(sandbox: Sandbox) -> Self {
        let site = Self { server: Server::start(sandbox.folder().join("www")), sandbox };
        site.mirror();
        site
    }

    fn mirror(&self) {
        let to = self.sandbox.folder().join("www/airports");
        self.sandbox.run("mirror", &[to.to_str().unwrap()]).succeeds();
    }

    /// Runs a command on the URL of the server, on a host that has no data yet.
    fn run(&self, verb: &str, rest: &[&str]) -> RunResult {
        let host = Sandbox::new();
        host.program().args(verb.split(' ')).arg(self.server.url()).args(rest).run_to_end().into()
    }

    fn serve(&self, rest: &[&str]) -> Service {
        let mut command = self.sandbox.program();
        command.args(["serve", &self.server.url(), "--listen=127.0.0.1:0"]).args(rest);
        command.env("HOLLOWCAST_FLEET", self.sandbox.folder().join("reports"));
        Service::spawn(&self.sandbox, "serve", &mut command)
    }
}

#[test]
fn commands_that_read_print_the_same_as_for_the_source() {
    let site = Site::of(two_versions());
    for (verb, rest) in [
        ("get", &["EDDF"][..]),
        ("get", &["LFPG", "--version", "1"]),
        ("find", &["name=Haneda"]),
        ("export", &[]),
        ("diff", &["1", "2"]),
        ("history", &["EDDF"]),
        ("versions", &[]),
        ("schema", &[]),
        ("stats", &[]),
    ] {
        let (found, expected) = (site.run(verb, rest).succeeds(), site.sandbox.run(verb, rest).succeeds());
        assert_eq!((found.stdout, found.stderr), (expected.stdout, expected.stderr), "{verb}");
    }
    let checked = site.run("check", &["--read-only"]).succeeds().stdout;
    assert!(checked.contains("granted") && checked.contains("HOLLOWCAST_FLEET"), "{checked}");
    for Request { path, .. } in site.server.take_requests() {
        let file = site.sandbox.folder().join(path.replace("/my%20files", "www"));
        assert!(file.is_file() && !path.contains("/log/") && !path.contains("/hints/"), "{path}");
    }
}

#[test]
fn commands_that_list_or_write_say_why_they_refuse() {
    let site = Site::of(two_versions());
    for verb in ["ls", "log", "verify", "rules"] {
        site.run(verb, &[]).fails(3, &["needs a list of files", "use the URL of the bucket or folder"]);
    }
    let copy = site.sandbox.folder().join("copy/airports");
    site.run("mirror", &[copy.to_str().unwrap()]).fails(3, &["needs a list of files"]);
    site.sandbox.run("mirror", &[&site.server.url()]).fails(3, &["is read-only"]);
    site.run("mirror", &["--promote"]).fails(3, &["needs a list of files"]);
    site.run("fleet", &[]).fails(3, &["HOLLOWCAST_FLEET"]);
    let file = site.sandbox.file("3.csv", FIRST);
    for (verb, rest) in [
        ("publish", &[file.to_str().unwrap()][..]),
        ("delete", &["EDDF"]),
        ("pin", &["1"]),
        ("unpin", &[]),
        ("rollback", &["1"]),
        ("rollout start", &[]),
        ("retain", &[]),
        ("snapshot", &[]),
        ("check", &[]),
    ] {
        site.run(verb, rest).fails(3, &["is read-only", "the dataset that the mirror copies"]);
    }
    let run = |arguments: &[&str]| RunResult::from(site.sandbox.program().args(arguments).run_to_end());
    run(&["serve", &format!("{}/*", site.server.origin)]).fails(2, &["does not list its datasets"]);
    site.sandbox.run("publish", &[&format!("{}/3.csv", site.server.origin)]).fails(3, &["download them"]);
}

#[test]
fn a_url_with_a_secret_is_refused_without_showing_it() {
    let site = Site::of(two_versions());
    let url = site.server.url();
    for url in [url.replace("://", "://ada:hunter2@"), format!("{url}?token=hunter2")] {
        let result: RunResult = site.sandbox.program().args(["get", &url, "EDDF"]).run_to_end().into();
        result.fails(3, &["HOLLOWCAST_BEARER_TOKEN_FILE"]);
        assert!(!result.stderr.contains("hunter2"), "{result:?}");
    }
    site.run("get", &["EDDF", "--store-option=region=eu"]).fails(3, &["bearer_token_file"]);
    assert!(site.server.take_requests().is_empty());
}

#[test]
fn servers_with_other_habits_deliver_the_same_records() {
    // Values that hardly compress, so that the snapshot needs a range which does not begin at its start.
    let row = |row: u64| {
        let words = (1..=8).map(|word| (row * 8 + word).pow(3).wrapping_mul(0x9e37_79b9_7f4a_7c15));
        format!("A{row},x{}\n", words.map(|word| format!("{word:016x}")).collect::<String>())
    };
    let (sandbox, csv) = (Sandbox::new(), format!("icao,name\n{}", (0..2000).map(row).collect::<String>()));
    sandbox.publish("1.csv", &csv, &["--type", "Airport", "--key", "icao"]).succeeds();
    let site = Site::of(sandbox);
    let habits: [(&str, fn(&Request, Answer, &[u8]) -> Answer); 5] = [
        ("ranges", |_, answer, _| answer),
        ("no ranges", |_, _, file| Answer::new(200, &[], file)),
        ("no ranges or lengths", |_, _, file| Answer::new(200, &[], file).without_length()),
        ("all is HTML", |_, _, file| Answer::new(200, &["Content-Type: text/html"], file)),
        ("wider ranges", |request, answer, file| match request.header("range") {
            None => answer,
            Some(_) => {
                let place = format!("Content-Range: bytes 0-{}/*", file.len() - 1);
                Answer::new(206, &[&place], file)
            }
        }),
    ];
    for (name, habit) in habits {
        site.server.script(habit);
        let exported = site.run("export", &["--format", "csv", "--type", "Airport"]).succeeds().stdout;
        assert!(exported.lines().collect::<BTreeSet<_>>() == csv.lines().collect(), "{name}");
        let requests = site.server.take_requests();
        let mut ranges = requests.iter().filter_map(|request| request.header("range"));
        assert!(ranges.any(|range| !range.starts_with("bytes=0-")), "{requests:?}");
    }
}

#[test]
fn a_bad_first_answer_for_each_file_only_delays_a_consumer() {
    let site = Site::of(two_versions());
    let faults: [fn(Answer) -> Answer; 7] = [
        |_| Answer::new(403, &[], "<Error><Code>AccessDenied</Code></Error>"),
        |_| Answer::new(404, &[], ""),
        |_| Answer::new(502, &[], ""),
        |_| Answer::new(200, &["Content-Type: text/html; charset=utf-8"], PAGE),
        |answer| Answer { body: answer.body[..20].to_vec(), ..answer },
        |answer| Answer { body: answer.body[..20].to_vec(), ..answer }.without_length(),
        |answer| Answer::new(206, &[], answer.body),
    ];
    std::thread::scope(|scope| {
        for fault in faults {
            let server = Server::start(site.sandbox.folder().join("www"));
            let mut known = BTreeSet::new();
            server.script(
                move |request, answer, _| {
                    if known.insert(request.path.clone()) { fault(answer) } else { answer }
                },
            );
            scope.spawn(move || {
                let host = Sandbox::new();
                let watched =
                    host.program().args(["watch", &server.url(), "--until=2", "--json"]).run_to_end();
                assert_eq!(RunResult::from(watched).succeeds().lines().last().unwrap()["records"], json!(3));
            });
        }
    });
}

#[test]
fn a_server_that_cannot_be_used_is_explained() {
    let site = Site::of(two_versions());
    for (status, header, code, text) in [
        (403, "Server: test", 4, "has no mirror at"),
        (401, "Server: test", 3, "wants a valid token"),
        (200, "Content-Encoding: gzip", 3, "turn compression off"),
        (302, "Location: /again", 3, "redirects in a circle"),
        (302, "Location: file:///airports", 3, "to no valid URL"),
    ] {
        site.server.script(move |_, answer, _| Answer::new(status, &[header], answer.body));
        site.run("get", &["EDDF"]).fails(code, &[text]);
    }
    let requests = site.server.take_requests();
    assert!(requests.iter().all(|request| request.header("accept-encoding") == Some("identity")));
}

#[test]
fn the_token_follows_redirects_only_on_its_own_server() {
    let site = Site::of(two_versions());
    let other = Server::start(site.sandbox.folder().join("www"));
    let redirect = |to: String| Answer::new(307, &[&format!("Location: {to}")], "");
    let origin = other.origin.clone();
    site.server.script(move |request, _, _| match request.path.strip_prefix("/moved") {
        None => redirect(format!("/moved{}", request.path)),
        Some(path) => redirect(format!("{origin}/edge{path}")),
    });
    other.script(move |request, answer, _| {
        request.path.strip_prefix("/edge").map_or(answer, |path| redirect(path.to_owned()))
    });
    let option =
        format!("--store-option=bearer_token_file={}", site.sandbox.file("token", "sesame\n").display());
    assert_eq!(site.run("get", &["RJTT", &option]).json()["name"], "Haneda");
    let tokens = |server: &Server| -> BTreeSet<_> {
        server
            .take_requests()
            .iter()
            .map(|request| request.header("authorization").map(str::to_owned))
            .collect()
    };
    assert_eq!(tokens(&site.server), [Some("bearer sesame".to_owned())].into());
    assert_eq!(tokens(&other), [None].into());
}

#[test]
fn serve_follows_with_a_token_that_changes_and_reports_to_another_store() {
    let site = Site::of(two_versions());
    let demand = |token: &'static str| {
        site.server.script(move |request, answer, _| match request.header("authorization") {
            Some(found) if found == token => answer,
            _ => Answer::new(401, &[], ""),
        });
    };
    demand("bearer sesame");
    let token = site.sandbox.file("token", "sesame");
    let service =
        site.serve(&["--poll=50ms", &format!("--store-option=bearer_token_file={}", token.display())]);
    service.answers("/api/airports/Airport/RJTT", "Haneda");
    demand("bearer barley");
    site.sandbox.publish("3.csv", FIRST, &[]).succeeds();
    site.mirror();
    fs::write(token, "barley\n").unwrap();
    service.answers("/api/airports/Airport/LFPG", "Paris");
    service.answers("/airports", "200 OK");
    until(|| {
        let mut command = site.sandbox.command("fleet");
        let fleet = command.env("HOLLOWCAST_FLEET", site.sandbox.folder().join("reports")).run_to_end();
        let fleet = RunResult::from(fleet).stdout;
        if fleet.contains("serve") { Ok(()) } else { Err(fleet) }
    });
    let log = service.log();
    assert!(!log.contains("sesame") && !log.contains("barley") && !log.contains("list of files"), "{log}");
}

#[test]
fn serve_keeps_its_pace_but_obeys_a_pin() {
    let site = Site::of(two_versions());
    let config = site.sandbox.file("serve.toml", "[refresh]\npoll = '50ms'\npace = '1h'\n");
    let service = site.serve(&["--config", config.to_str().unwrap()]);
    service.answers("/api/airports/Airport/RJTT", "Haneda");
    site.sandbox.publish("3.csv", FIRST, &[]).succeeds();
    site.sandbox.publish("4.csv", SECOND, &[]).succeeds();
    site.mirror();
    service.answers("/metrics", "hollowcast_dataset_newest_version{dataset=\"airports\"} 4");
    service.answers("/metrics", "hollowcast_dataset_target_version{dataset=\"airports\"} 2");
    service.measures("hollowcast_dataset_version{dataset=\"airports\"} 2");
    site.sandbox.run("pin", &["3"]).succeeds();
    site.mirror();
    service.answers("/api/airports/Airport/LFPG", "Paris");

    for (settings, text) in [
        ("refresh.poll = '0s'", "above zero"),
        ("refresh.poll_log = '10m'\nready.max_unconfirmed = '5m'", "at least 20m"),
    ] {
        let config = site.sandbox.file("wrong.toml", settings);
        site.sandbox.run("serve", &["--check", "--config", config.to_str().unwrap()]).fails(2, &[text]);
    }
}

#[test]
fn check_fails_if_the_server_lacks_what_a_new_host_needs() {
    let site = Site::of(two_versions());
    assert_eq!(site.run("check", &["--read-only", "--json"]).succeeds().json()["mirror"]["can_start"], true);
    for folder in ["snapshots", "manifests"] {
        fs::remove_dir_all(site.sandbox.folder().join("www/airports").join(folder)).unwrap();
        let checked = site.run("check", &["--read-only", "--json"]);
        assert_eq!((checked.code, &checked.json()["mirror"]["can_start"]), (7, &json!(false)));
        assert!(checked.stderr.contains(folder), "{checked:?}");
    }
}

#[test]
fn status_names_a_stale_mirror_and_a_pin_with_commands_that_work_there() {
    let site = Site::of(two_versions());
    assert!(site.run("status", &[]).succeeds().stdout.contains("not checked: consumers"));
    site.sandbox.run("pin", &["1"]).succeeds();
    site.mirror();
    crate::status::age_mirror(&site.sandbox.folder().join("www/airports"));
    let status = site.run("status", &["--json"]).json();
    for (at, kind) in ["mirror_stale", "pinned"].into_iter().enumerate() {
        assert_eq!(status["findings"][at]["kind"], kind);
        let words = status["findings"][at]["next"].as_str().unwrap().replace('\'', "");
        RunResult::from(site.sandbox.program().args(words.split(' ').skip(1)).run_to_end()).succeeds();
    }
}
