//! Finds the password of a login.

use anyhow::{Context, Result};

use super::account;
use super::options::{Host, Options, SOCKET_FOLDERS};

pub(super) const ADVICE: &str =
    "put the password of the role into the variable PGPASSWORD, or into a passfile";

/// Returns the password for a host. A file is read each time, because it may hold a token that expires.
pub(super) fn find(options: &Options, host: &Host) -> Result<Vec<u8>> {
    if let Some(password) = &options.password {
        return Ok(password.clone().into_bytes());
    }
    let path = options.passfile.clone().or_else(|| account::in_home(".pgpass"));
    let path = path.with_context(|| format!("the server asks for a password; {ADVICE}"))?;
    let content = account::read_private("passfile", &path)?;
    let (port, is_local) = (host.port.to_string(), SOCKET_FOLDERS.contains(&&*host.name));
    let mut names = is_local.then_some("localhost").into_iter().chain([&*host.name]);
    let found = names.find_map(|name| look_up(&content, [name, &port, &options.database, &options.user]));
    found.with_context(|| {
        let Options { database, user, .. } = options;
        format!("the passfile {} has no password for {host}:{database}:{user}", path.display())
    })
}

/// Returns the password in the first line `host:port:database:user:password` that matches.
pub(super) fn look_up(content: &[u8], wanted: [&str; 4]) -> Option<Vec<u8>> {
    content.split(|byte| *byte == b'\n').filter(|line| !line.starts_with(b"#")).find_map(|line| {
        let mut rest = line.strip_suffix(b"\r").unwrap_or(line);
        for value in wanted {
            rest = rest.strip_prefix(b"*:").or_else(|| after_field(rest, value))?;
        }
        Some(letters(rest).take_while(|letter| *letter != b":").filter_map(<[u8]>::last).copied().collect())
    })
}

/// Returns what follows a field with this value. The colons of an IPv6 address need no backslash.
fn after_field<'l>(mut line: &'l [u8], value: &str) -> Option<&'l [u8]> {
    for byte in value.bytes() {
        let letter = letters(line).next().filter(|letter| letter.ends_with(&[byte]))?;
        line = &line[letter.len()..];
    }
    line.strip_prefix(b":")
}

/// Returns each byte, with the backslash that escapes it.
fn letters(mut text: &[u8]) -> impl Iterator<Item = &[u8]> {
    std::iter::from_fn(move || {
        let letter;
        (letter, text) = text.split_at_checked(if matches!(text, [b'\\', _, ..]) { 2 } else { 1 })?;
        Some(letter)
    })
}
