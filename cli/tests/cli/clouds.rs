//! The habits of the clouds' stores and credential services, as their documentation describes them.

#![cfg(all(target_os = "linux", feature = "s3", feature = "gcs", feature = "azure", feature = "services"))]

use std::collections::HashMap;
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant};

use hollowcast::announce::Announcement;

use crate::support::cloud::{Answer, Cloud};
use crate::support::service::Service;
use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox};

fn error(status: u16, code: &str) -> Answer {
    (status, format!("<Error><Code>{code}</Code></Error>"))
}

/// Gives `answer` to the first two requests that contain `part`. Google's client asks twice in each try.
fn failing_at_first(part: &'static str, answer: Answer) -> Cloud {
    let mut answers = vec![answer; 2];
    Cloud::start(move |request| request.contains(part).then(|| answers.pop()).flatten())
}

fn check(cloud: &Cloud, url: &str, variables: &[(&str, &str)]) -> RunResult {
    let sandbox = Sandbox::new();
    let mut command = cloud.program(&sandbox);
    command.args(["check", url, "--read-only"]).envs(variables.iter().copied()).run_to_end().into()
}

/// Lists the versions of a dataset that does not exist, which ends with status 4 once the store answers.
fn versions(cloud: &Cloud, url: &str, pod: &str) -> RunResult {
    let sandbox = Sandbox::new();
    cloud.program(&sandbox).args(["versions", url]).env("KUBERNETES_SERVICE_HOST", pod).run_to_end().into()
}

#[test]
fn a_new_pod_waits_for_its_credentials_and_other_machines_say_that_they_have_none() {
    for (url, service, status, remedy) in [
        ("gs://b/d", "/computeMetadata/", 403, "gcloud"),
        ("s3://b/d", "/latest/meta-data/", 404, "AWS_ACCESS_KEY_ID"),
        ("az://b/d", "/metadata/identity/", 400, "AZURE_STORAGE_ACCOUNT_KEY"),
    ] {
        let cloud = || failing_at_first(service, (status, String::new()));
        versions(&cloud(), url, "127.0.0.1").fails(4, &[]);
        versions(&cloud(), url, "").fails(3, &["there are no credentials", remedy]);
    }
}

/// Amazon's service for tokens needs TLS, so the store sends its codes. They are read in the same way.
#[test]
fn passing_failures_of_credential_services_are_retried() {
    for code in ["Throttling", "ThrottlingException", "IDPCommunicationError", "InvalidIdentityToken"] {
        versions(&failing_at_first("GET /b", error(400, code)), "s3://b/d", "").fails(4, &[]);
    }
    let unavailable = (400, r#"{"error":"temporarily_unavailable"}"#.to_owned());
    versions(&failing_at_first("GET /b", unavailable), "az://b/d", "").fails(4, &[]);
    versions(&failing_at_first("/metadata/", (410, String::new())), "az://b/d", "").fails(4, &[]);
    versions(&failing_at_first("GET /b", error(400, "InvalidToken")), "s3://b/d", "")
        .fails(3, &["not valid"]);
}

#[test]
fn s3_express_refuses_the_setting_for_fips() {
    let sandbox = Sandbox::new();
    let mut command = sandbox.program();
    // The invalid option would stop the program before any request, too.
    command.args(["versions", "s3://acme--use1-az4--x-s3/d", "--store-option=checksum_algorithm=x"]);
    command.envs([("AWS_USE_FIPS_ENDPOINT", "true"), ("AWS_REGION", "us-east-1")]);
    command.envs([("AWS_ACCESS_KEY_ID", "a"), ("AWS_SECRET_ACCESS_KEY", "s")]);
    RunResult::from(command.run_to_end()).fails(3, &["AWS_USE_FIPS_ENDPOINT is set", "S3 Express"]);
}

#[test]
fn a_report_is_deleted_by_a_request_of_its_own() {
    // The server refuses the requests for several objects.
    for url in ["s3://b/d", "az://b/d"] {
        let cloud = Cloud::start(|_| None);
        let checked = check(&cloud, url, &[]).succeeds();
        assert_eq!(checked.stdout.matches("granted").count(), 4, "{checked:?}");
        assert!(cloud.objects().is_empty());
    }
}

#[test]
fn a_denied_deletion_on_azure_is_a_missing_right() {
    let denied = || error(403, "AuthorizationPermissionMismatch");
    let cloud = Cloud::start(move |request| request.starts_with("DELETE /b/reports/").then(denied));
    let checked = check(&cloud, "az://b/d", &[("HOLLOWCAST_FLEET", "az://b/reports")]);
    checked.fails(3, &[]);
    let remedy = "missing: grant the role Storage Blob Data Contributor for az://b/reports/d/fleet/";
    let row = checked.stdout.lines().find(|line| line.contains("delete reports"));
    assert!(row.is_some_and(|row| row.contains(remedy)), "{checked:?}");
}

/// Refuses to write an object twice within a second. Also returns the refused requests.
fn google() -> (Cloud, Receiver<String>) {
    let (mut written, (refusals, refused)) = (HashMap::<String, Instant>::new(), channel());
    let cloud = Cloud::start(move |request| {
        if written.get(request).is_some_and(|at| at.elapsed() < Duration::from_secs(1)) {
            refusals.send(request.to_owned()).unwrap();
            return Some(error(429, "SlowDown"));
        }
        written.extend(request.starts_with("PUT").then(|| (request.to_owned(), Instant::now())));
        None
    });
    (cloud, refused)
}

fn hinted(cloud: &Cloud) -> u64 {
    Announcement::decode(&cloud.objects()["d/hints/announced"]).unwrap().target.0
}

/// Starts a producer service whose source differs in each run.
fn produce(cloud: &Cloud, sandbox: &Sandbox, name: &str, url: &str, every: &str) -> Service {
    let source =
        format!("command = 'echo id,run; echo 1,p$$'\nevery = '{every}'\ntype = 'Limit'\nkey = ['id']");
    let configuration = format!("dataset = '{url}'\n[http]\nlisten = '127.0.0.1:0'\n[source]\n{source}\n");
    let mut command = cloud.program(sandbox);
    command.args(["produce", "--config"]).arg(sandbox.file(&format!("{name}.toml"), configuration));
    Service::spawn(sandbox, name, &mut command)
}

#[test]
fn a_short_publication_keeps_to_one_write_a_second_and_leaves_its_hint() {
    let (sandbox, (cloud, refused)) = (Sandbox::new(), google());
    let mut publish = cloud.program(&sandbox);
    publish
        .args(["publish", "gs://b/d", "--type=Limit", "--key=id"])
        .arg(sandbox.file("limits.csv", "id\n1\n"));
    RunResult::from(publish.run_to_end()).succeeds();
    assert_eq!((hinted(&cloud), refused.try_recv().ok()), (1, None));
}

#[test]
fn frequent_versions_keep_to_one_write_a_second_and_the_last_one_is_announced() {
    let (sandbox, (cloud, refused)) = (Sandbox::new(), google());
    let service = produce(&cloud, &sandbox, "producer", "gs://b/d", "50ms");
    service.logs("published version 5");
    assert_eq!(service.terminate(), Some(0));
    let mut get = cloud.program(&sandbox);
    let versions = RunResult::from(get.args(["versions", "gs://b/d", "--json"]).run_to_end()).json();
    assert_eq!((Some(hinted(&cloud)), refused.try_recv().ok()), (versions[0]["version"].as_u64(), None));
}

#[test]
fn a_standby_is_ready_only_when_it_may_write() {
    let (sandbox, cloud) = (Sandbox::new(), Cloud::start(|_| None));
    let active = produce(&cloud, &sandbox, "active", "s3://b/d", "1h");
    active.logs("published version 1");
    active.answers("/readyz", "HTTP/1.1 200");
    cloud.script(|request| request.starts_with("PUT /b/d/probe/").then(|| error(403, "AccessDenied")));
    let standby = produce(&cloud, &sandbox, "standby", "s3://b/d", "1h");
    standby.answers("/readyz", "permission denied");
    assert!(standby.get("/readyz").starts_with("HTTP/1.1 503"));
    cloud.script(|_| None);
    standby.answers("/readyz", "HTTP/1.1 200");
    standby.measures("hollowcast_producer_active{dataset=\"d\"} 0");
    assert!(cloud.objects().keys().all(|name| !name.contains("probe")));
}
