//! A bucket on the S3 server versitygw, behind a slow link.

use std::path::PathBuf;
use std::process::Command;
use std::sync::Arc;

use anyhow::Result;
use hollowcast::{Dataset, Store};
use hollowcast_processes::{Process, Ready, folder_of, free_address};
use object_store::aws::AmazonS3Builder;

use super::download::Client;
use super::link::Link;

const NAME: &str = "rivals";
/// The access key and its secret.
const KEY: &str = "dummy";

pub(super) struct Bucket {
    /// The server keeps each object as a file in this folder.
    pub(super) folder: PathBuf,
    pub(super) link: Arc<Link>,
    endpoint: String,
    _server: Process,
}

impl Bucket {
    pub(super) async fn start() -> Result<Self> {
        let (root, address) = (tempfile::tempdir()?, free_address());
        let folder = root.path().join(NAME);
        std::fs::create_dir(&folder)?;
        let mut command = Command::new(folder_of("versitygw")?.join("versitygw"));
        command.args(["--port", &address.to_string(), "--keep-alive", "--quiet", "posix"]).arg(root.path());
        command.env("ROOT_ACCESS_KEY_ID", KEY).env("ROOT_SECRET_ACCESS_KEY", KEY);
        let server = Process::start("versitygw", root, command, Ready::Listens(address)).await?;
        let link = Link::start(address)?;
        Ok(Self { folder, endpoint: format!("http://{}", link.address), link, _server: server })
    }

    /// Returns the dataset `name` behind the link, and as a folder.
    pub(super) fn stores(&self, name: &str) -> Result<[Dataset; 2]> {
        let remote = Store::open(format!("s3://{NAME}").as_str(), &self.options())?.dataset(name)?;
        Ok([remote, Dataset::open(self.folder.join(name))?])
    }

    /// Returns the URL and the options with which a program `hollowcast` finds the dataset `name`.
    pub(super) fn location(&self, name: &str) -> (PathBuf, Vec<String>) {
        let options = self.options().map(|(key, value)| format!("--store-option={key}={value}"));
        (format!("s3://{NAME}/{name}").into(), options.into())
    }

    /// Returns a client of the library that Hollowcast uses too.
    pub(super) fn client(&self) -> Result<Client> {
        let mut builder = AmazonS3Builder::new().with_bucket_name(NAME).with_allow_http(true);
        for (name, value) in self.options() {
            builder = builder.with_config(name.parse()?, value);
        }
        Ok(Arc::new(builder.build()?))
    }

    fn options(&self) -> [(&str, &str); 4] {
        [
            ("endpoint", &self.endpoint),
            ("region", "us-east-1"),
            ("access_key_id", KEY),
            ("secret_access_key", KEY),
        ]
    }
}
