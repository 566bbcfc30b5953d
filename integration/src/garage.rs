//! An S3 server that ignores conditional writes.

use std::net::SocketAddr;
use std::process::Command;

use anyhow::Result;
use hollowcast_processes::{Process, Ready, folder_of, free_address, output_of};

use crate::bucket::Bucket;

const KEY: &str = "GK000000000000000000000001";

/// The S3 server Garage. It is in the region `garage`, which its clients have to find out.
#[derive(Debug)]
pub struct Garage {
    /// The server.
    pub process: Process,
    address: SocketAddr,
}

impl Garage {
    /// Starts a cluster of one node, without buckets.
    pub async fn start() -> Result<Self> {
        let (address, rpc, folder, secret) = (free_address(), free_address(), tempfile::tempdir()?, secret());
        let configuration = format!(
            "metadata_dir = 'meta'\ndata_dir = 'data'\nreplication_factor = 1\n\
             rpc_bind_addr = '{rpc}'\nrpc_public_addr = '{rpc}'\nrpc_secret = '{secret}'\n\
             [s3_api]\ns3_region = 'garage'\napi_bind_addr = '{address}'\n"
        );
        std::fs::write(folder.path().join("garage.toml"), configuration)?;
        let process = Process::start("garage", folder, command("server")?, Ready::Listens(address)).await?;
        let server = Self { process, address };
        let node = server.administer("node id --quiet")?;
        server.administer(&format!("layout assign --zone a --capacity 1G {node:.16}"))?;
        server.administer("layout apply --version 1")?;
        server.administer(&format!("key import --yes {KEY} {secret}"))?;
        Ok(server)
    }

    /// Creates a bucket.
    pub fn create_bucket(&self, name: &str) -> Result<Bucket> {
        self.administer(&format!("bucket create {name}"))?;
        self.administer(&format!("bucket allow --read --write --key {KEY} {name}"))?;
        Ok(Bucket::on_s3(name, &format!("http://{}", self.address), KEY, &secret()))
    }

    fn administer(&self, arguments: &str) -> Result<String> {
        Ok(String::from_utf8(output_of(command(arguments)?.current_dir(self.process.folder()), b"")?)?)
    }
}

fn command(arguments: &str) -> Result<Command> {
    let mut command = Command::new(folder_of("garage")?.join("garage"));
    command.args(["--config", "garage.toml"]).args(arguments.split(' '));
    Ok(command)
}

fn secret() -> String {
    "1".repeat(64)
}
