//! An S3 server that enforces policies and its region.

use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;

use anyhow::Result;
use hollowcast_processes::{Process, Ready, folder_of, free_address, output_of};

use crate::bucket::Bucket;

const ROOT: &str = "hollowcast";
const SECRET: &str = "hollowcast-secret";

/// The S3 server `minio`. It is in the region `eu-west-3`, which its clients have to find out.
#[derive(Debug)]
pub struct Minio {
    /// The server.
    pub process: Process,
    scheme: &'static str,
    address: SocketAddr,
}

impl Minio {
    /// Starts a server without buckets. It uses TLS if `certificates` is a folder with `public.crt` and `private.key`.
    pub async fn start(certificates: Option<&Path>) -> Result<Self> {
        let (address, folder) = (free_address(), tempfile::tempdir()?);
        let mut command = Command::new(folder_of("minio")?.join("minio"));
        command.args(["server", "data", "--address", &address.to_string(), "--certs-dir"]);
        command.arg(certificates.unwrap_or(Path::new("certificates"))).env("HOME", folder.path());
        command.env("MINIO_ROOT_USER", ROOT).env("MINIO_ROOT_PASSWORD", SECRET);
        command.envs([("MINIO_BROWSER", "off"), ("MINIO_UPDATE", "off"), ("MINIO_SITE_REGION", "eu-west-3")]);
        let process = Process::start("minio", folder, command, Ready::Prints("Docs:")).await?;
        Ok(Self { process, scheme: if certificates.is_some() { "https" } else { "http" }, address })
    }

    /// Creates a bucket, and returns it with all rights.
    pub fn create_bucket(&self, name: &str) -> Result<Bucket> {
        self.administer(&["mb", "--region=eu-west-3", &format!("server/{name}")])?;
        Ok(self.bucket(name, ROOT))
    }

    /// Creates a user with an IAM `policy`. Returns the bucket called `bucket` with that user's keys.
    pub fn create_user(&self, user: &str, policy: &str, bucket: &str) -> Result<Bucket> {
        std::fs::write(self.process.folder().join("policy.json"), policy)?;
        self.administer(&["admin", "user", "add", "server", user, SECRET])?;
        self.administer(&["admin", "policy", "create", "server", user, "policy.json"])?;
        self.administer(&["admin", "policy", "attach", "server", user, "--user", user])?;
        Ok(self.bucket(bucket, user))
    }

    fn bucket(&self, name: &str, user: &str) -> Bucket {
        Bucket::on_s3(name, &format!("{}://{}", self.scheme, self.address), user, SECRET)
    }

    fn administer(&self, arguments: &[&str]) -> Result<()> {
        let mut command = Command::new(folder_of("minio")?.join("mc"));
        command.args(["--config-dir=mc", "--insecure"]).args(arguments).current_dir(self.process.folder());
        command.env("MC_HOST_server", format!("{}://{ROOT}:{SECRET}@{}", self.scheme, self.address));
        output_of(&mut command, b"").map(drop)
    }
}
