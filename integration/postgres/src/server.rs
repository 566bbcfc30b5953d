//! A PostgreSQL server.

use std::os::unix::fs::chown;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use hollowcast_processes::{Process, Ready, Signal, folder_of, free_address};
use tokio::sync::Mutex;

use crate::{PATIENCE, Session};

/// The user and group `nobody`. PostgreSQL refuses to run as root.
const NOBODY: u32 = 65534;
/// Only the role on the page needs its password, because SCRAM is slow in a build without optimisation.
const ACCESS: &str = "host all hollowcast 127.0.0.1/32 scram-sha-256\nhost all all 127.0.0.1/32 trust\n";
const SETTINGS: [&str; 9] = [
    "dynamic_shared_memory_type=mmap",
    "listen_addresses=127.0.0.1",
    "unix_socket_directories=",
    "wal_level=logical",
    "fsync=off",
    "shared_buffers=64MB",
    "max_connections=400",
    "max_wal_senders=100",
    "max_replication_slots=100",
];

/// A server with a cluster of its own, on loopback.
pub struct Server {
    process: Process,
    port: u16,
    programs: PathBuf,
}

impl Server {
    /// Creates a cluster and starts it. `settings`, such as `wal_level=replica`, prevail over the usual ones.
    pub async fn start(settings: &[&str]) -> Result<Self> {
        Self::start_installed("postgres", settings).await
    }

    /// Runs [`Server::start`] with the server that has this name in `scripts/servers.sh`, such as `postgres-18`.
    pub async fn start_installed(name: &'static str, settings: &[&str]) -> Result<Self> {
        let programs = folder_of(name)?.join("bin").canonicalize()?;
        let (folder, port) = (tempfile::tempdir()?, free_address().port());
        hand_over(folder.path())?;
        let mut create = unprivileged(&programs.join("initdb"));
        create.args([
            "--no-sync",
            "--username=postgres",
            "--auth=trust",
            "--encoding=UTF8",
            "--locale=C",
            "data",
        ]);
        let created = create.current_dir(&folder).output();
        let created = created
            .with_context(|| format!("cannot run initdb; can all users reach {}?", programs.display()))?;
        ensure!(created.status.success(), "initdb failed: {}", String::from_utf8_lossy(&created.stderr));
        std::fs::write(folder.path().join("data/pg_hba.conf"), ACCESS)?;
        let lines = SETTINGS.iter().chain(settings).filter_map(|setting| setting.split_once('='));
        let lines: String = lines.map(|(name, value)| format!("{name} = '{value}'\n")).collect();
        std::fs::write(folder.path().join("data/postgresql.conf"), lines)?;
        let mut command = unprivileged(&programs.join("postgres"));
        command.args(["-D", "data", "-p", &port.to_string()]);
        let ready = Ready::Prints("ready to accept connections");
        Ok(Self { process: Process::start("postgres", folder, command, ready).await?, port, programs })
    }

    /// Returns the server that the running tests share. It ends with the last of them.
    pub async fn shared() -> Result<Arc<Self>> {
        static SHARED: Mutex<Weak<Server>> = Mutex::const_new(Weak::new());
        let mut shared = SHARED.lock().await;
        let server = match shared.upgrade() {
            Some(server) => server,
            None => Arc::new(Self::start(&[]).await?),
        };
        *shared = Arc::downgrade(&server);
        Ok(server)
    }

    /// Returns the port.
    #[must_use]
    pub fn port(&self) -> u16 {
        self.port
    }

    /// Runs statements as the superuser.
    pub fn sql(&self, sql: &str) -> Result<String> {
        Session::open(&format!("postgres://postgres@127.0.0.1:{}/postgres", self.port))?.run(sql)
    }

    /// Writes a file into the cluster's folder, and returns its path.
    pub fn put(&self, name: &str, content: &[u8]) -> Result<PathBuf> {
        let path = self.process.folder().join("data").join(name);
        std::fs::write(&path, content)?;
        std::fs::set_permissions(&path, std::os::unix::fs::PermissionsExt::from_mode(0o600))?;
        hand_over(&path).map(|()| path)
    }

    /// Returns the folder of the cluster.
    #[must_use]
    pub fn data(&self) -> PathBuf {
        self.process.folder().join("data")
    }

    /// Prepares a run of a client such as `pg_dump`, as the superuser.
    pub fn client(&self, name: &str) -> Result<Command> {
        let mut command = Command::new(self.programs.join(name));
        command.args(["--host=127.0.0.1", "--username=postgres", &format!("--port={}", self.port)]);
        Ok(command)
    }

    /// Shuts the server down in order.
    pub async fn stop(&mut self) -> Result<()> {
        self.process.signal(Signal::INT)?;
        self.process.ended().await.map(drop)
    }

    /// Ends all processes at once, so that the next start recovers from the WAL.
    pub async fn crash(&mut self) -> Result<()> {
        self.process.signal(Signal::QUIT)?;
        self.process.ended().await.map(drop)
    }

    /// Starts the server again.
    pub async fn restart(&mut self) -> Result<()> {
        self.process.restart().await
    }

    /// Starts the server again, as a standby without a primary.
    pub async fn restart_as_standby(&mut self) -> Result<()> {
        self.put("standby.signal", b"")?;
        self.process.spawn()?;
        crate::until("the standby answers", async || Ok(self.sql("SELECT 1").is_ok())).await
    }
}

impl Drop for Server {
    /// A killed server would leave its shared memory behind.
    fn drop(&mut self) {
        let (is_running, begun) = (self.process.signal(Signal::QUIT).is_ok(), Instant::now());
        while is_running && matches!(self.process.exit_status(), Ok(None)) && begun.elapsed() < PATIENCE {
            std::thread::sleep(Duration::from_millis(5));
        }
    }
}

fn unprivileged(program: &Path) -> Command {
    let mut command = Command::new(program);
    if rustix::process::geteuid().is_root() {
        command.uid(NOBODY).gid(NOBODY);
    }
    command
}

fn hand_over(path: &Path) -> Result<()> {
    if rustix::process::geteuid().is_root() {
        chown(path, Some(NOBODY), Some(NOBODY))?;
    }
    Ok(())
}
