//! Prometheus collects the metrics of the services, with the alerts and the dashboard of the chart.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use hollowcast_integration::{
    NatsServer, Polling, Prometheus, S3Server, Service, Services, folder_of, output_of, with_servers,
};
use serde_json::Value;
use tokio::time::timeout;

/// Much longer than anything takes that the test waits for, also on a busy machine.
const PATIENCE: Duration = Duration::from_secs(90);
const POLLING: Polling = Polling::every_ms(100).for_at_most(PATIENCE);

fn repository() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

/// The alerts of the chart, which fire at once instead of after minutes.
fn quick_alerts() -> Result<String> {
    let alerts = fs::read_to_string(repository().join("helm/hollowcast/files/alerts.yml"))?;
    let lines = alerts.lines().filter(|line| !line.trim_start().starts_with("for: "));
    Ok(lines.collect::<Vec<_>>().join("\n"))
}

/// The queries of the dashboard, for all datasets.
fn dashboard() -> Result<Vec<String>> {
    let dashboard = fs::read_to_string(repository().join("helm/hollowcast/files/dashboard.json"))?;
    let dashboard: Value = serde_json::from_str(&dashboard)?;
    let panels = dashboard["panels"].as_array().context("the dashboard has no panels")?;
    let targets = panels.iter().filter_map(|panel| panel["targets"].as_array()).flatten();
    let queries = targets.filter_map(|target| target["expr"].as_str());
    let queries = queries.map(|query| query.replace("$cluster", ".*").replace("$namespace", ".*"));
    Ok(queries.map(|query| query.replace("$dataset", ".+").replace("$__rate_interval", "1m")).collect())
}

#[test]
fn alerts_fire_and_resolve_and_the_dashboard_has_data() {
    with_servers(async {
        let (s3, nats) = tokio::try_join!(S3Server::start(), NatsServer::start())?;
        let services = Services::new(&s3.create_bucket("reference")?, &nats)?;
        let folder = tempfile::tempdir()?;
        let file = folder.path().join("airports.csv");
        let write = |airports: usize| {
            let rows = (0..airports).map(|number| format!("{number:04},Airport {number}\n"));
            fs::write(&file, format!("icao,name\n{}", rows.collect::<String>()))
        };
        write(100)?;
        let source = [("HOLLOWCAST_SOURCE_FILES", file.display().to_string())];
        let producer = services.producer(&source).await?;
        let mut standby = services.producer(&source).await?;
        let reader = services.reader(&[]).await?;
        let targets = [&producer, &standby, &reader].map(Service::address);
        let prometheus = Prometheus::start(&targets, &quick_alerts()?).await?;

        // A check refuses a version that removes most records.
        write(10)?;
        fires(&prometheus, "HollowcastPublishRefused", true).await?;
        write(101)?;
        fires(&prometheus, "HollowcastPublishRefused", false).await?;

        standby.process.kill();
        fires(&prometheus, "HollowcastNoStandby", true).await?;
        standby.process.restart().await?;
        fires(&prometheus, "HollowcastNoStandby", false).await?;

        services.run(&["pin", "s3://reference/airports", "1", "--message", "wrong runways"]).await?;
        fires(&prometheus, "HollowcastReadersHeld", true).await?;
        // Some panels show only what is wrong.
        let queries = dashboard()?;
        ensure!(queries.len() > 10, "the dashboard has {} queries", queries.len());
        reqwest::get(format!("{}/api/airports/Airport/0001", reader.url())).await?.error_for_status()?;
        for query in &queries {
            // A refresh has failed only if the reader found the dataset before its first version.
            // No key-value store runs here.
            if query.contains("hollowcast_refresh_failures_total") || query.contains("hollowcast_kv_") {
                prometheus.query(query).await?;
                continue;
            }
            let has_data = POLLING.until(async || {
                ensure!(
                    !prometheus.query(query).await?.is_empty(),
                    "a query of the dashboard finds nothing: {query}"
                );
                Ok(())
            });
            has_data.await?;
        }
        for service in [&producer, &standby, &reader] {
            check_metrics(service).await?;
        }
        services.run(&["unpin", "s3://reference/airports", "latest"]).await?;
        fires(&prometheus, "HollowcastReadersHeld", false).await?;

        drop((producer, standby));
        write(150)?;
        a_query_takes_a_version_back(&services, &prometheus, &file).await
    });
}

/// Rolls out a file of 150 records, with limits for the records that the reader has.
async fn a_query_takes_a_version_back(
    services: &Services,
    prometheus: &Prometheus,
    file: &Path,
) -> Result<()> {
    let (dataset, configuration) =
        ("s3://reference/airports", file.with_extension("toml").display().to_string());
    let query = r#"max_over_time(hollowcast_dataset_records{dataset="$dataset"}[$waited]) and on (instance) hollowcast_dataset_version == $version"#;
    let control = async |query: &str, max: u32| {
        let check = format!("name = 'size'\nurl = '{}'\nquery = '{query}'\nmax = {max}", prometheus.url);
        fs::write(&configuration, format!("[[rollout.prometheus]]\n{check}"))?;
        let arguments =
            ["rollout", "run", dataset, "--until-done", "--poll=100ms", "--config", &configuration];
        timeout(PATIENCE, services.run(&arguments)).await?
    };
    let file = file.display().to_string();
    services.run(&["publish", dataset, &file, "--take-over", "--plan=100%:100ms", "--checks=size"]).await?;
    let error = control(query, 149).await.unwrap_err().to_string();
    ensure!(error.contains("exit status: 8"), "{error}");
    services.run(&["rollout", "start", dataset]).await?;
    control(&format!("scalar({query})"), 150).await
}

/// Lets `promtool` judge the names, units and descriptions of the metrics of a service.
async fn check_metrics(service: &Service) -> Result<()> {
    let metrics = reqwest::get(format!("{}/metrics", service.url())).await?.bytes().await?;
    let mut promtool = Command::new(folder_of("prometheus")?.join("promtool"));
    output_of(promtool.args(["check", "metrics"]), &metrics).map(drop)
}

/// Waits until an alert fires, or until it does not.
async fn fires(prometheus: &Prometheus, alert: &str, expected: bool) -> Result<()> {
    let state = if expected { "does not fire" } else { "still fires" };
    let is_as_expected = async || {
        ensure!(prometheus.firing().await?.contains(alert) == expected, "{alert} {state} after {PATIENCE:?}");
        Ok(())
    };
    POLLING.until(is_as_expected).await
}
