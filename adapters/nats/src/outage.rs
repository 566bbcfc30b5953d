//! Explains why no server accepts a connection.

use std::time::Duration;

use async_nats::{Server, ServerAddr};

use crate::NatsError;

// The client keeps its errors only as text. These are their beginnings.
const LOGIN_REFUSED: &str = "authorization violation";
const LOGIN_UNREADABLE: &str = "failed signing nonce: ";
const TIMED_OUT: &str = "timed out";

/// The failures of all servers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Outage {
    causes: Vec<String>,
    /// Whether the servers refuse the client, as opposed to being slow.
    pub(crate) is_refusal: bool,
}

impl Outage {
    /// Returns the outage after some failed rounds through `servers`, or `None` if a server has yet to be tried.
    pub(crate) fn after(rounds: usize, servers: &[Server], tls_first: bool) -> Option<Self> {
        let any = |start: &str| {
            servers
                .iter()
                .filter_map(|server| server.last_error.as_ref())
                .any(|error| error.starts_with(start))
        };
        // A failed login ends a round, and the next one begins with another server.
        let login_failed = any(LOGIN_REFUSED) || any(LOGIN_UNREADABLE);
        if rounds < if login_failed { servers.len() } else { 1 } {
            return None;
        }
        let cause = |server: &Server| {
            let cause = match &server.last_error {
                Some(error) => explained(error, tls_first),
                // The client skips a discovered server if it has no name to check the certificate against.
                None if server.is_discovered => return None,
                // This is the only error that the client does not keep.
                None => "the name of the server cannot be resolved".to_owned(),
            };
            Some(format!("{}: {cause}", place(&server.addr)))
        };
        Some(Self {
            causes: servers.iter().filter_map(cause).collect(),
            is_refusal: login_failed || !any(TIMED_OUT),
        })
    }

    /// Returns the outage of servers that have not answered yet.
    pub(crate) fn silence(address: &str, waited: Duration, tls_first: bool) -> Self {
        let cause =
            format!("{address}: no answer within {} s{}", waited.as_secs(), handshake_hint(tls_first));
        Self { causes: vec![cause], is_refusal: false }
    }

    pub(crate) fn cause(&self) -> String {
        self.causes.join("; ")
    }

    pub(crate) fn error(&self) -> NatsError {
        NatsError::Unreachable { cause: self.cause() }
    }

    /// The causes without their numbers, such as the seconds since a certificate expired.
    pub(crate) fn kinds(&self) -> impl Iterator<Item = String> {
        self.causes.iter().map(|cause| cause.replace(char::is_numeric, ""))
    }
}

/// Adds the remedy to errors of the client that users can mend.
fn explained(error: &str, tls_first: bool) -> String {
    // The rest advises functions of the client.
    let error = error.split_once("; tls_").map_or(error, |(error, _)| error);
    let has = |part: &str| error.contains(part);
    if has(LOGIN_REFUSED) {
        "the server refuses the credentials; pass valid credentials in the URL, or in NATS_CREDS, NATS_NKEY, NATS_TOKEN, or NATS_USER and NATS_PASSWORD".to_owned()
    } else if error == TIMED_OUT {
        format!("{error}{}", handshake_hint(tls_first))
    } else if has("UnknownIssuer") {
        format!("{error}; pass the certificate of its issuer as ?ca=FILE in the URL, or in NATS_CA")
    } else if has("CertificateRequired") {
        format!(
            "{error}; pass a client certificate as ?cert=FILE&key=FILE in the URL, or in NATS_CERT and NATS_KEY"
        )
    } else if has("InvalidContentType") && tls_first {
        "the server does not begin with the TLS handshake; remove tls_first from the URL".to_owned()
    } else if has("could not load private key") || has("could not load certificates") {
        // The client quotes the invalid line, which may be a key.
        let file = if has("private key") { "`key`" } else { "`ca` or `cert`" };
        format!("the file for {file} is not valid unencrypted PEM")
    } else {
        error.trim_start_matches(LOGIN_UNREADABLE).to_owned()
    }
}

fn handshake_hint(tls_first: bool) -> &'static str {
    if tls_first { "" } else { " (a server with handshake_first needs ?tls_first=true in the URL)" }
}

pub(crate) fn place(server: &ServerAddr) -> String {
    format!("{}:{}", server.host(), server.port())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn server(host: &str, error: Option<&str>) -> Server {
        Server {
            addr: host.parse().unwrap(),
            failed_attempts: 0,
            did_connect: false,
            is_discovered: host == "discovered",
            last_error: error.map(str::to_owned),
        }
    }

    #[test]
    fn servers_without_an_error_do_not_hide_an_outage() {
        let servers = [server("a", Some("refused")), server("b", None), server("discovered", None)];
        assert_eq!(Outage::after(0, &servers, false), None);
        let outage = Outage::after(1, &servers, false).unwrap();
        assert_eq!(outage.cause(), "a:4222: refused; b:4222: the name of the server cannot be resolved");
        assert!(outage.is_refusal);
    }

    #[test]
    fn each_server_may_accept_a_login_that_another_refused() {
        assert_eq!(Outage::after(1, &[server("a", Some(LOGIN_REFUSED)), server("b", None)], false), None);
    }

    #[test]
    fn a_slow_server_is_worth_waiting_for_unless_the_login_is_wrong() {
        for (other, is_refusal) in [("refused", false), (LOGIN_REFUSED, true)] {
            let servers = [server("a", Some(TIMED_OUT)), server("b", Some(other))];
            assert_eq!(Outage::after(2, &servers, false).unwrap().is_refusal, is_refusal);
        }
    }

    #[test]
    fn causes_that_differ_only_in_numbers_are_of_one_kind() {
        let kind = |error| Outage::after(1, &[server("a", Some(error))], false).unwrap().kinds().next();
        assert_eq!(kind("expired 9 seconds ago"), kind("expired 11 seconds ago"));
        assert_ne!(kind("refused"), kind(LOGIN_REFUSED));
    }
}
