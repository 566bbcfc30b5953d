//! The ways between a cluster, files and datasets. These tests also need the program `hollowcast`.

mod feed;
mod load;
mod restore;
mod typed;

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use hollowcast::consumer::Memory;
use hollowcast::{Consumer, Dataset};
use hollowcast_kv_trials::{Cluster, Server, eventually, http_get};
use hollowcast_processes::built_program;
use serde_json::Value;
use tempfile::TempDir;

const QUICKLY: &[&str] = &["--interval", "50ms"];

/// Holds a dataset and input files.
struct Folder {
    path: TempDir,
    url: String,
}

impl Folder {
    fn beside(cluster: &Cluster) -> Result<Self> {
        let path = cluster.launcher.folder()?;
        Ok(Self { url: format!("{}/store/shop", path.path().display()), path })
    }

    /// Writes a file and returns its path.
    fn file(&self, name: &str, content: &str) -> Result<String> {
        let path = self.path.path().join(name);
        std::fs::write(&path, content)?;
        Ok(path.display().to_string())
    }

    /// Writes the schema of products with further fields.
    fn schema(&self, fields: &str) -> Result<String> {
        let head = r#"@0xd1f8a3b6c5e20749; using Hollowcast = import "/hollowcast.capnp";"#;
        let product = r#"struct Product $Hollowcast.key(["id"]) { id @0 :UInt32; name @1 :Text;"#;
        self.file("products.capnp", &format!("{head} {product} {fields} }}"))
    }

    /// Runs `namespace create` or `namespace update` for products with further fields.
    async fn products(&self, cluster: &Cluster, verb: &str, fields: &str) -> Result<String> {
        cluster.run(&["namespace", verb, "products", "--schema", &self.schema(fields)?]).await
    }

    /// Starts a consumer as soon as the dataset has a version.
    async fn consumer(&self) -> Result<Consumer> {
        eventually(async || self.run("schema", &[]).await).await?;
        let memory = Memory::Mapped(Some(self.path.path().join("state")));
        Ok(Consumer::builder(&Dataset::open(&self.url)?).memory(memory).start().await?)
    }

    /// Runs a command of `hollowcast` on the dataset, which must succeed.
    async fn run(&self, verb: &str, arguments: &[&str]) -> Result<String> {
        let mut command = tokio::process::Command::new(built_program("hollowcast", "hollowcast-cli")?);
        command
            .args(verb.split(' '))
            .arg(&self.url)
            .args(arguments)
            .env("HOLLOWCAST_STATE_DIR", self.path.path().join("state"));
        let output = command.output().await?;
        ensure!(output.status.success(), "{verb} failed: {}", String::from_utf8_lossy(&output.stderr));
        Ok(String::from_utf8(output.stdout)?)
    }

    /// Waits until the default namespace in the newest version equals a scan.
    async fn equals_scan(&self, cluster: &Cluster) -> Result<()> {
        eventually(async || {
            let export = self.run("export", &["--type", "DefaultEntry", "--version=latest"]).await?;
            let records =
                export.lines().map(|line| serde_json::from_str::<BTreeMap<String, String>>(line).unwrap());
            let exported: BTreeMap<_, _> =
                records.map(|record| (record["key"].clone(), record["value"].clone())).collect();
            let scanned = cluster.contents("default").await?;
            ensure!(exported == scanned, "{} records differ from {} keys", exported.len(), scanned.len());
            Ok(())
        })
        .await
    }
}

/// Waits until a page of a feed, such as `/readyz`, has a text.
async fn shows(feed: &Server, path: &str, text: &str) -> Result<()> {
    eventually(async || {
        let (_, page) = http_get(&format!("http://{}{path}", feed.address)).await?;
        ensure!(page.contains(text), "{path} lacks {text:?}: {page}");
        Ok(())
    })
    .await
}

async fn run_json(cluster: &Cluster, arguments: &[&str]) -> Result<Value> {
    Ok(serde_json::from_str(&cluster.run(&[arguments, &["--json"]].concat()).await?)?)
}

#[track_caller]
fn assert_has(text: impl std::fmt::Display, part: &str) {
    assert!(text.to_string().contains(part), "{part:?} is missing from: {text}");
}
