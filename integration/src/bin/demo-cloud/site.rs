//! The servers of the tour, and the command line that uses them.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::SystemTime;

use anyhow::{Context, Result, ensure};
use hollowcast::Dataset;
use hollowcast::internal::log::Tail;
use hollowcast_integration::{NatsServer, Proxy, S3Server, Toxiproxy};
use tempfile::TempDir;
use tokio::process::Command;

/// The dataset of the tour.
pub(super) const DATASET: &str = "s3://releases/airports";

/// The servers. They end with the tour.
pub(super) struct Site {
    pub(super) nats: NatsServer,
    /// The way to the S3 server.
    pub(super) network: Proxy,
    dataset: Dataset,
    environment: Vec<(String, String)>,
    program: PathBuf,
    folder: TempDir,
    _servers: (S3Server, Toxiproxy),
}

impl Site {
    /// Starts the servers and creates the bucket.
    pub(super) async fn start() -> Result<Self> {
        let (s3, nats, toxiproxy) =
            tokio::try_join!(S3Server::start(), NatsServer::start(), Toxiproxy::start())?;
        let network = toxiproxy.proxy(s3.address()).await?;
        let bucket = s3.create_bucket("releases")?.through(&network);
        let dataset = bucket.store()?.dataset("airports")?;
        let mut environment = bucket.environment();
        environment.push(("HOLLOWCAST_BUS".to_owned(), nats.url()));
        let program =
            std::env::current_exe()?.with_file_name(format!("hollowcast{}", std::env::consts::EXE_SUFFIX));
        ensure!(program.exists(), "{} is missing; run `make demo-cloud`", program.display());
        let folder = tempfile::Builder::new().prefix("hollowcast-demo-cloud-").tempdir()?;
        Ok(Self { nats, network, dataset, environment, program, folder, _servers: (s3, toxiproxy) })
    }

    /// Prints the settings with which all commands of the tour run.
    pub(super) fn explain(&self) {
        println!(
            "An S3 server and a NATS server run on this machine. Commands find them by the usual variables:"
        );
        for (name, value) in &self.environment {
            println!("  {name}={value}");
        }
    }

    /// Publishes a release of the airports. Returns the time at which its log entry was written.
    pub(super) async fn publish(&self, release: &str, options: &[&str]) -> Result<SystemTime> {
        let releases = Path::new(env!("CARGO_MANIFEST_DIR")).join("../cli/airports");
        let release = releases.canonicalize()?.join(release).display().to_string();
        let mut arguments = vec!["publish", DATASET, &release];
        arguments.extend(options);
        self.run(&arguments).await
    }

    /// Runs a command and prints it with its output. Returns the time at which its last log entry was written.
    pub(super) async fn run(&self, arguments: &[&str]) -> Result<SystemTime> {
        println!("$ hollowcast {}", arguments.join(" "));
        let output = self.command("operator", arguments).output().await?;
        print!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
        ensure!(output.status.success(), "`hollowcast {}` ended with {}", arguments[0], output.status);
        let mut log = Tail::new(self.dataset.clone());
        Ok(log.find().await?.context("the dataset has no log")?.entry.at)
    }

    /// A command that runs on `host`: it shares no files with those of other hosts.
    pub(super) fn command(&self, host: &str, arguments: &[&str]) -> Command {
        let mut command = Command::new(&self.program);
        let state: [OsString; 2] = ["--state-dir".into(), self.folder.path().join(host).into()];
        command.args(arguments).args(state).envs(self.environment.iter().cloned());
        command.stdin(Stdio::null()).kill_on_drop(true);
        command
    }
}
