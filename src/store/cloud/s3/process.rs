//! Runs the `credential_process` of a profile.
//!
//! The provider of `aws-config` quotes the command's messages, which may contain secrets, and leaves a command that hangs running.

use std::io::{IsTerminal, stdin};
use std::process::Stdio;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use aws_credential_types::Credentials;
use chrono::{DateTime, FixedOffset};
use serde_json::Value;
use tokio::process::Command;

use crate::store::cloud::login_client::member;
use crate::store::login::LoginError;

/// Returns the credentials that `command` prints.
pub(super) async fn run(command: &str) -> Result<Credentials, LoginError> {
    // The command may ask its user for a code, but must not consume data that is piped to this process.
    let input = if stdin().is_terminal() { Stdio::inherit() } else { Stdio::null() };
    let output = Command::new("sh").args(["-c", command]).stdin(input).kill_on_drop(true).output().await;
    let output = output.map_err(|error| LoginError::new(format!("`sh` cannot be started: {error}")))?;
    if !output.status.success() {
        let advice = match output.status.code() {
            Some(126 | 127) => "check that its program exists and is executable",
            _ => "run it yourself to see its messages, which may contain secrets",
        };
        return Err(LoginError::new(format!("it failed ({}); {advice}", output.status)));
    }
    let json: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
    let (id, secret) = (member(&json, "AccessKeyId")?, member(&json, "SecretAccessKey")?);
    if json["Version"] != 1 {
        return Err(LoginError::new("expected JSON whose `Version` is 1"));
    }
    let token = json["SessionToken"].as_str().map(str::to_owned);
    let expiry = (!json["Expiration"].is_null()).then(|| expiration(member(&json, "Expiration")?));
    Ok(Credentials::new(id, secret, token, expiry.transpose()?, "process"))
}

/// Parses RFC 3339, and the variants that `date +%FT%T%z` and Python's `str` print.
pub(super) fn expiration(text: &str) -> Result<SystemTime, LoginError> {
    let time: DateTime<FixedOffset> = text.parse().map_err(|_| {
        LoginError::new("`Expiration` must be a time with a time zone, such as 2030-01-31T12:00:00Z")
    })?;
    Ok(UNIX_EPOCH + Duration::from_secs(time.timestamp().try_into().unwrap_or_default()))
}
