//! An S3 server.

use std::net::SocketAddr;
use std::process::Command;

use anyhow::Context;
use hollowcast_processes::{Process, Ready, folder_of, free_address};

use crate::bucket::Bucket;

const KEY: &str = "hollowcast";
const SECRET: &str = "hollowcast-secret";
const DATA: &str = "data";

/// An S3 server: versitygw, which keeps each object in a file.
#[derive(Debug)]
pub struct S3Server {
    /// The server.
    pub process: Process,
    address: SocketAddr,
}

impl S3Server {
    /// Starts a server without buckets.
    pub async fn start() -> anyhow::Result<Self> {
        let (program, address) = (folder_of("versitygw")?.join("versitygw"), free_address());
        let folder = tempfile::tempdir()?;
        std::fs::create_dir(folder.path().join(DATA))?;
        let mut command = Command::new(program);
        command.args(["--port", &address.to_string(), "--health", "/health", "--keep-alive", "--quiet"]);
        command.args(["posix", DATA]);
        command.env("ROOT_ACCESS_KEY_ID", KEY).env("ROOT_SECRET_ACCESS_KEY", SECRET);
        let ready = Ready::Answers(format!("http://{address}/health"));
        Ok(Self { process: Process::start("versitygw", folder, command, ready).await?, address })
    }

    /// The address of the server.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Creates a bucket.
    pub fn create_bucket(&self, name: &str) -> anyhow::Result<Bucket> {
        // The server offers each folder as a bucket.
        let folder = self.process.folder().join(DATA).join(name);
        std::fs::create_dir(&folder)
            .with_context(|| format!("cannot create the bucket {}", folder.display()))?;
        Ok(Bucket::on_s3(name, &format!("http://{}", self.address), KEY, SECRET))
    }
}
