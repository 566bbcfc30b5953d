//! Runs the shell commands of users within a time limit.

use std::io;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process_group, test_kill_process_group};
use tokio::process::Command;
use tokio::time::{sleep, timeout};

/// The time between SIGTERM and SIGKILL.
const GRACE: Duration = Duration::from_secs(5);

/// The time between two looks at processes that were told to end.
const LOOK: Duration = Duration::from_millis(20);

/// Runs its argument with `pipefail`. With `xpg_echo`, `echo` expands backslashes as in `dash`, which is the usual `sh`
/// without that option.
const WITH_PIPEFAIL: &str = r#"
(set -o pipefail) 2>/dev/null && exec sh -o pipefail -c "$1"
command -v bash >/dev/null && exec bash -o pipefail -O xpg_echo -c "$1"
echo 'the command has a pipe, but sh lacks pipefail, so a failed stage would go unnoticed: install bash' >&2
exit 2"#;

/// Returns the command that runs `line` in a shell, without input. It fails if any stage of a pipe fails.
pub(crate) fn command(line: &str) -> Command {
    let mut command = Command::new("sh");
    command.arg("-c");
    if line.replace("||", "").contains('|') {
        command.args([WITH_PIPEFAIL, "sh"]);
    }
    command.arg(line).stdin(Stdio::null());
    command
}

/// Runs a command. After `limit`, ends all its processes and returns `None`.
///
/// Must not run on the main thread, whose children the command line takes for orphans.
pub(crate) async fn run(mut command: Command, limit: Duration) -> io::Result<Option<ExitStatus>> {
    // The group contains all processes of a pipe.
    let mut shell = command.process_group(0).spawn()?;
    let mut group = Group(shell.id().and_then(|id| Pid::from_raw(id as i32)));
    let status = timeout(limit, shell.wait()).await.ok().transpose()?;
    if status.is_none() {
        group.signal(Signal::TERM);
        let ended = async {
            let _ = shell.wait().await;
            while group.exists() {
                sleep(LOOK).await;
            }
        };
        if timeout(GRACE, ended).await.is_err() {
            // Tokio collects the shell in the background. It may hang in the kernel for long.
            group.signal(Signal::KILL);
        }
    }
    group.0 = None;
    Ok(status)
}

/// The processes of a running command, which are told to end when this is dropped.
struct Group(Option<Pid>);

impl Group {
    fn exists(&self) -> bool {
        self.0.is_some_and(|group| test_kill_process_group(group).is_ok())
    }

    fn signal(&self, signal: Signal) {
        if let Some(group) = self.0 {
            // Fails if they have just ended.
            let _ = kill_process_group(group, signal);
        }
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        self.signal(Signal::TERM);
    }
}

#[cfg(test)]
mod tests {
    use std::os::fd::OwnedFd;
    use std::os::unix::net::UnixStream;

    use tokio::io::{AsyncBufReadExt, AsyncReadExt, BufReader};

    use super::*;
    use crate::waiting::PATIENCE;

    /// Lets the time of `line` run out after its first line of output. Returns the rest, which ends with its last process.
    async fn output_after_the_limit(line: &str) -> String {
        const LIMIT: Duration = Duration::from_secs(3600);
        let (reader, writer) = UnixStream::pair().unwrap();
        reader.set_nonblocking(true).unwrap();
        let mut reader = BufReader::new(tokio::net::UnixStream::from_std(reader).unwrap());
        let mut command = command(line);
        command.stdout(OwnedFd::from(writer));
        let running = tokio::spawn(run(command, LIMIT));
        timeout(PATIENCE, reader.read_line(&mut String::new())).await.unwrap().unwrap();
        tokio::time::pause();
        tokio::time::advance(LIMIT).await;
        tokio::time::resume();
        assert_eq!(timeout(PATIENCE, running).await.unwrap().unwrap().unwrap(), None);
        let mut rest = String::new();
        timeout(PATIENCE, reader.read_to_string(&mut rest)).await.expect("all processes end").unwrap();
        rest
    }

    /// The status of a pipe was that of its last stage, so the output of a failed export counted as complete.
    #[tokio::test]
    async fn a_failed_stage_fails_the_pipe() {
        let failed = command("(echo half; exit 7) | cat").output().await.unwrap();
        assert_eq!(failed.status.code(), Some(7));
        let passed = command(r#"printf '%s\n' "it's" | cat"#).output().await.unwrap();
        assert_eq!((passed.status.code(), &passed.stdout[..]), (Some(0), &b"it's\n"[..]));
    }

    #[tokio::test]
    async fn a_pipe_never_runs_unchecked_without_bash() {
        let folder = tempfile::tempdir().unwrap();
        std::os::unix::fs::symlink("/bin/sh", folder.path().join("sh")).unwrap();
        let run = |line| command(line).env("PATH", folder.path()).output();
        let piped = run("(exit 7) | :").await.unwrap();
        let is_refused = String::from_utf8_lossy(&piped.stderr).contains("install bash");
        assert_eq!(piped.status.code(), Some(if is_refused { 2 } else { 7 }));
        assert!(run("false || true").await.unwrap().status.success());
    }

    mod busy {
        use super::*;

        #[tokio::test]
        async fn a_slow_command_can_clean_up() {
            let line =
                "(trap 'echo cleaned; exit' TERM; echo begun; for _ in $(seq 100); do sleep 1; done) & wait";
            assert_eq!(output_after_the_limit(line).await, "cleaned\n");
        }

        #[tokio::test]
        async fn a_process_that_ignores_sigterm_is_killed_although_its_shell_has_ended() {
            let line = "(trap '' TERM; echo begun; sleep 100; echo survived) & wait";
            assert_eq!(output_after_the_limit(line).await, "");
        }
    }
}
