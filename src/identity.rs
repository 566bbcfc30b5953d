//! The name under which this process writes to datasets, for people who read the log or a list of versions.

use crate::environment::{Random, SystemRandom};

/// The beginning of a random name of a host. Sixteen hex digits follow.
const RANDOM_HOST: &str = "localhost-";

/// Returns user and host of this process, such as `importer@jobs-2`; only the host if the system names no user, as in many containers.
///
/// The variable `HOLLOWCAST_HOST` replaces the name of the host, which says little in a container.
#[must_use]
pub fn user_and_host() -> String {
    name(variable, host())
}

/// Returns the value of an environment variable, unless it is empty.
pub(crate) fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

fn name(variable: impl Fn(&str) -> Option<String>, system_host: String) -> String {
    let first_of =
        |names: &[&str]| names.iter().filter_map(|name| variable(name)).find(|value| !value.is_empty());
    let host = first_of(&["HOLLOWCAST_HOST"]).unwrap_or(system_host);
    match first_of(&["USER", "LOGNAME", "USERNAME"]) {
        Some(user) => format!("{user}@{host}"),
        None => host,
    }
}

/// Returns a new name for a host that has none of its own.
pub(crate) fn random_host() -> String {
    format!("{RANDOM_HOST}{:016x}", SystemRandom.next_u64())
}

/// Tells whether [`random_host`] could have returned `name`.
pub(crate) fn is_random_host(name: &str) -> bool {
    let digits = name.strip_prefix(RANDOM_HOST).unwrap_or_default();
    digits.len() == 16 && digits.bytes().all(|digit| digit.is_ascii_hexdigit())
}

/// Returns the first 85 bytes of the name that the system gives to this host.
#[cfg(unix)]
pub(crate) fn host() -> String {
    let name = rustix::system::uname();
    let name = name.nodename().to_bytes();
    String::from_utf8_lossy(&name[..name.len().min(85)]).into_owned()
}

#[cfg(not(unix))]
pub(crate) fn host() -> String {
    std::env::var("COMPUTERNAME").unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_writer_is_named_by_user_and_host() {
        let named = |variables: &[(&str, &str)]| {
            let value = |name: &str| {
                let found = variables.iter().find(|(variable, _)| *variable == name);
                found.map(|(_, value)| (*value).to_owned())
            };
            name(value, "a1b2".to_owned())
        };
        assert_eq!(named(&[("USER", "importer")]), "importer@a1b2");
        assert_eq!(named(&[("USER", ""), ("LOGNAME", "cron")]), "cron@a1b2");
        assert_eq!(named(&[("HOLLOWCAST_HOST", "")]), "a1b2");
        assert_eq!(named(&[("HOLLOWCAST_HOST", "jobs-2"), ("USER", "importer")]), "importer@jobs-2");
    }
}
