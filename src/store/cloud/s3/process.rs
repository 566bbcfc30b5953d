//! Runs the `credential_process` of a profile.
//!
//! The provider of `aws-config` quotes the command's messages, which may contain secrets, and leaves a command that hangs running.

use std::io::{self, IsTerminal, stdin};
use std::process::Stdio;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use aws_credential_types::Credentials;
use chrono::{DateTime, FixedOffset};
use serde_json::Value;
use tokio::io::AsyncReadExt;
use tokio::process::Command;

use crate::store::cloud::login_client::member;
use crate::store::cloud::short_answer::SHORT_ANSWER_BYTES;
use crate::store::login::LoginError;

/// Returns the credentials that `command` prints.
pub(super) async fn run(command: &str) -> Result<Credentials, LoginError> {
    let json: Value = serde_json::from_slice(&output_of(command).await?).unwrap_or_default();
    let (id, secret) = (member(&json, "AccessKeyId")?, member(&json, "SecretAccessKey")?);
    if json["Version"] != 1 {
        return Err(LoginError::new("expected JSON whose `Version` is 1"));
    }
    let token = json["SessionToken"].as_str().map(str::to_owned);
    let expiry = (!json["Expiration"].is_null()).then(|| expiration(member(&json, "Expiration")?));
    Ok(Credentials::new(id, secret, token, expiry.transpose()?, "process"))
}

/// Returns what `command` prints. It is ended as soon as that is too much.
async fn output_of(command: &str) -> Result<Vec<u8>, LoginError> {
    // The command may ask its user for a code, but must not consume data that is piped to this process.
    let input = if stdin().is_terminal() { Stdio::inherit() } else { Stdio::null() };
    let mut shell = Command::new("sh");
    shell.args(["-c", command]).stdin(input).stdout(Stdio::piped()).stderr(Stdio::null()).kill_on_drop(true);
    let failed = |error: io::Error| LoginError::new(format!("`sh` cannot be started: {error}"));
    let mut child = shell.spawn().map_err(failed)?;
    let (pipe, mut output) = (child.stdout.take().expect("the output is a pipe"), Vec::new());
    pipe.take(SHORT_ANSWER_BYTES as u64 + 1).read_to_end(&mut output).await.map_err(failed)?;
    if output.len() > SHORT_ANSWER_BYTES {
        let limit = SHORT_ANSWER_BYTES >> 20;
        return Err(LoginError::new(format!(
            "it prints more than {limit} MiB; it must print only the credentials"
        )));
    }
    let status = child.wait().await.map_err(failed)?;
    let advice = match status.code() {
        Some(0) => return Ok(output),
        Some(126 | 127) => "check that its program exists and is executable",
        _ => "run it yourself to see its messages, which may contain secrets",
    };
    Err(LoginError::new(format!("it failed ({status}); {advice}")))
}

/// Parses RFC 3339, and the variants that `date +%FT%T%z` and Python's `str` print.
pub(super) fn expiration(text: &str) -> Result<SystemTime, LoginError> {
    let time: DateTime<FixedOffset> = text.parse().map_err(|_| {
        LoginError::new("`Expiration` must be a time with a time zone, such as 2030-01-31T12:00:00Z")
    })?;
    Ok(UNIX_EPOCH + Duration::from_secs(time.timestamp().try_into().unwrap_or_default()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::waiting::PATIENCE;

    #[tokio::test]
    async fn a_command_that_prints_without_end_is_stopped() {
        let error = tokio::time::timeout(PATIENCE, run("yes")).await.unwrap().unwrap_err();
        assert!(error.reason.contains("more than 1 MiB"), "{}", error.reason);
    }
}
