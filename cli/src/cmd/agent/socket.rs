//! The socket of an agent. It lies in the state directory, which anybody may empty.

use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result};
use hollowcast::environment::Environment;
use hollowcast::internal::cache::{Memory, StateDirectoryOptions};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{UnixListener, UnixStream};
use tokio::time::{sleep, timeout};

use crate::exit::Usage;
use crate::output::message;

/// The pause after a connection could not be accepted, mostly for lack of file descriptors.
const ACCEPT_RETRY: Duration = Duration::from_millis(100);
/// The time between two looks at the file of the socket.
const LOOK: Duration = Duration::from_secs(1);
/// How long a check waits for the agent. The probes of the chart allow 5 s.
const ANSWER: Duration = Duration::from_secs(4);

/// Listens at a path. Dropping it removes the file.
pub(super) struct Socket {
    path: PathBuf,
    memory: Memory,
    listener: UnixListener,
    inode: u64,
}

impl Socket {
    /// Creates the state directory of `memory`, and the socket at `path` in it.
    pub(super) async fn bind(path: PathBuf, memory: Memory) -> Result<Self> {
        memory.open(StateDirectoryOptions::default(), &Environment::default())?;
        let shown = path.display();
        if UnixStream::connect(&path).await.is_ok() {
            return Err(Usage(format!(
                "another agent listens on {shown}: end it, or pass another --state-dir"
            ))
            .into());
        }
        let _ = fs::remove_file(&path);
        let listener = UnixListener::bind(&path).with_context(|| format!("cannot listen on {shown}"))?;
        fs::set_permissions(&path, fs::Permissions::from_mode(0o660))?;
        let inode = path.metadata()?.ino();
        message(format_args!("listening on {shown}"));
        Ok(Self { path, memory, listener, inode })
    }

    /// Waits for a reader. Meanwhile, it creates the socket again if that was deleted.
    pub(super) async fn accept(&mut self) -> UnixStream {
        let mut has_warned = false;
        loop {
            match timeout(LOOK, self.listener.accept()).await {
                Ok(Ok((stream, _))) => return stream,
                Ok(Err(_)) => sleep(ACCEPT_RETRY).await,
                Err(_) if self.is_in_place() => (),
                Err(_) => match Self::bind(self.path.clone(), self.memory.clone()).await {
                    Ok(socket) => (*self, has_warned) = (socket, false),
                    Err(_) if has_warned => (),
                    Err(error) => {
                        message(format_args!(
                            "warning: the socket was deleted, and new programs cannot connect: {error:#}"
                        ));
                        has_warned = true;
                    }
                },
            }
        }
    }

    /// A listener keeps its inode in use, so no other file can have that number.
    fn is_in_place(&self) -> bool {
        self.path.metadata().is_ok_and(|file| file.ino() == self.inode)
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        if self.is_in_place() {
            let _ = fs::remove_file(&self.path);
        }
    }
}

/// Fails unless an agent answers at `path`.
pub(super) async fn check(path: &Path) -> Result<()> {
    let shown = path.display();
    let mut stream =
        UnixStream::connect(path).await.with_context(|| format!("no agent listens on {shown}"))?;
    let answer = async {
        stream.write_all(b"ping\n").await?;
        stream.read_u8().await
    };
    let answered = timeout(ANSWER, answer).await.is_ok_and(|answer| answer.is_ok());
    anyhow::ensure!(answered, "the agent on {shown} does not answer within {ANSWER:?}: restart it");
    Ok(())
}
