//! The pods of the Helm chart as processes, with the arguments, variables, files and probes that the chart renders.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result};
use hollowcast_integration::{NatsServer, S3Server, Service, Services, folder_of, output_of, with_servers};
use serde_json::{Value, json};

#[test]
fn the_reader_of_the_chart_serves_the_records_of_its_producer() {
    with_servers(async {
        let (s3, nats) = tokio::try_join!(S3Server::start(), NatsServer::start())?;
        let services = Services::new(&s3.create_bucket("acme-data")?, &nats)?;
        let command = r#"echo '{"icao": "BIKF", "name": "Keflavík <&>"}'"#;
        let source = json!({ "command": command, "type": "Airport", "key": ["icao"] });
        let objects = render(&json!({
            "url": "s3://acme-data/airports",
            "image": "hollowcast",
            "bus": nats.url(),
            "reader": { "allowAnonymous": true },
            "producer": { "enabled": true, "config": { "source": source } },
        }))?;
        let folder = tempfile::tempdir()?;
        let _producer = start_pod(&services, &objects, "hollowcast-producer", folder.path()).await?;
        let reader = start_pod(&services, &objects, "hollowcast-reader", folder.path()).await?;
        let answer = reqwest::get(format!("{}/api/airports/Airport/BIKF", reader.url())).await?;
        assert_eq!(answer.json::<Value>().await?, json!({ "icao": "BIKF", "name": "Keflavík <&>" }));
        Ok(())
    });
}

/// Returns the objects of the chart.
fn render(values: &Value) -> Result<Vec<Value>> {
    let mut helm = Command::new(folder_of("helm")?.join("helm"));
    let chart = concat!(env!("CARGO_MANIFEST_DIR"), "/../helm/hollowcast");
    helm.args(["template", "hollowcast", chart, "--kube-version=1.30", "--values=-"]);
    let yaml = output_of(&mut helm, values.to_string().as_bytes())?;
    let mut python = Command::new("python3");
    python.env("PYTHONPATH", folder_of("kubernetes-validate")?);
    python.args(["-c", "import json, sys, yaml; print(json.dumps(list(yaml.safe_load_all(sys.stdin))))"]);
    Ok(serde_json::from_slice(&output_of(&mut python, &yaml)?)?)
}

/// Starts the container of a Deployment, with all its paths below `folder`, and waits until it is ready.
async fn start_pod(services: &Services, objects: &[Value], name: &str, folder: &Path) -> Result<Service> {
    let object = |kind: &str| {
        let found =
            objects.iter().find(|object| object["kind"] == kind && object["metadata"]["name"] == name);
        found.with_context(|| format!("the chart has no {kind} {name}"))
    };
    let relocate = |value: &Value| match text(value).strip_prefix('/') {
        Some(path) => folder.join(name).join(path).display().to_string(),
        None => text(value).to_owned(),
    };
    let container = &object("Deployment")?["spec"]["template"]["spec"]["containers"][0];
    let mount = list(&container["volumeMounts"]).find(|mount| mount["name"] == "configuration");
    let mount = relocate(&mount.context("the configuration is not mounted")?["mountPath"]);
    fs::create_dir_all(&mount)?;
    for (file, content) in object("ConfigMap")?["data"].as_object().context("the ConfigMap is empty")? {
        fs::write(Path::new(&mount).join(file), text(content))?;
    }
    let arguments: Vec<_> = list(&container["args"]).map(relocate).collect();
    let value = |set: &Value| match set["valueFrom"]["fieldRef"]["fieldPath"].as_str() {
        Some("spec.nodeName") => "node-1".to_owned(),
        Some("metadata.name") => "pod-1".to_owned(),
        _ => relocate(&set["value"]),
    };
    let variables: Vec<_> = list(&container["env"]).map(|set| (text(&set["name"]), value(set))).collect();
    let probe = |name: &str| text(&container[name]["httpGet"]["path"]);
    let service = services.start(&arguments, probe("readinessProbe"), &variables).await?;
    reqwest::get(service.url() + probe("livenessProbe")).await?.error_for_status()?;
    Ok(service)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("expected text, found {value}"))
}

fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}
