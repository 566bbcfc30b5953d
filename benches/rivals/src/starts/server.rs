//! A process of `hollowcast serve` on a new host, which any release can run.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf, absolute};
use std::process::Command;
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use hollowcast_processes::{Process, Ready, free_address};
use serde_json::Value;

use crate::cost::{self, Times};
use crate::form::Form;

/// The time between two attempts of a lookup. More of them would take the server's time.
const TICK: Duration = Duration::from_millis(2);
const PATIENCE: Duration = Duration::from_secs(120);

/// A program, and the dataset that it serves.
pub(super) struct Host<'p> {
    pub(super) program: &'p Path,
    pub(super) form: Form,
    pub(super) dataset: PathBuf,
}

/// The lookup that ends a start.
pub(super) struct Lookup {
    pub(super) type_name: &'static str,
    /// The field of the server's hash index.
    pub(super) indexed: Option<String>,
    pub(super) key: String,
    /// Members that the record must have.
    pub(super) expected: Value,
}

pub(super) struct Server {
    process: Process,
    address: SocketAddr,
    connection: Option<BufReader<TcpStream>>,
    dataset: String,
}

impl Server {
    /// Starts a server with an empty state directory, and returns the times until `lookup` succeeded.
    pub(super) fn start(host: &Host<'_>, lookup: &Lookup) -> Result<Times> {
        let dataset = host.dataset.file_name().context("the dataset has no name")?.display().to_string();
        let (folder, address, mut command) =
            (tempfile::tempdir()?, free_address(), Command::new(absolute(host.program)?));
        command.arg("serve").arg(absolute(&host.dataset)?).args(["--state-dir", "state", "--name", ""]);
        command.args(["--listen", &address.to_string(), "--poll", "1h"]);
        command.arg(format!("--packed={}", host.form.is_packed())).env_remove("HOLLOWCAST_BUS");
        if let Some(field) = &lookup.indexed {
            command.env("HOLLOWCAST_INDEXES_HASH", format!("{dataset}/{}/{field}", lookup.type_name));
        }
        let log = folder.path().join("server.log");
        let process = Process::new("hollowcast serve", folder, command, Ready::Listens(address), log)?;
        let (mut server, begun) = (Self { process, address, connection: None, dataset }, Instant::now());
        server.process.spawn()?;
        server.wait_for(lookup)?;
        Ok(Times { elapsed: begun.elapsed(), cpu: server.cpu_time() })
    }

    /// Returns zero where the system does not tell it.
    fn cpu_time(&self) -> Duration {
        self.process.id().and_then(|id| cost::cpu_time_of(id.as_raw_nonzero().get())).unwrap_or_default()
    }

    fn wait_for(&mut self, lookup: &Lookup) -> Result<()> {
        let key: String = lookup.key.bytes().map(|byte| format!("%{byte:02X}")).collect();
        let (path, begun) = (format!("/api/{}/{}/{key}", self.dataset, lookup.type_name), Instant::now());
        loop {
            if let Some(record) = self.get(&path)? {
                let expected = lookup.expected.as_object().context("a record is no object")?;
                let is_right = expected.iter().all(|(name, value)| record[name] == *value);
                ensure!(is_right, "expected {}, found {record}", lookup.expected);
                return Ok(());
            }
            if self.process.exit_status()?.is_some() || begun.elapsed() > PATIENCE {
                bail!("the service does not serve the key {}:\n{}", lookup.key, self.process.log()?);
            }
            sleep(TICK);
        }
    }

    /// Returns `None` while the server does not listen, is loading, or lacks the record.
    fn get(&mut self, path: &str) -> Result<Option<Value>> {
        let connection = match &mut self.connection {
            Some(connection) => connection,
            none => {
                let Ok(stream) = TcpStream::connect(self.address) else { return Ok(None) };
                stream.set_read_timeout(Some(PATIENCE))?;
                none.insert(BufReader::new(stream))
            }
        };
        connection
            .get_mut()
            .write_all(format!("GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n").as_bytes())?;
        let mut head = String::new();
        while connection.read_line(&mut head)? > "\r\n".len() {}
        let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
        let mut body = vec![0; length.with_context(|| format!("the service answered {head:?}"))?.parse()?];
        connection.read_exact(&mut body)?;
        match head.split(' ').nth(1) {
            Some("200") => Ok(Some(serde_json::from_slice(&body)?)),
            Some("404" | "503") => Ok(None),
            _ => bail!("the service answered {head}{}", String::from_utf8_lossy(&body)),
        }
    }
}
