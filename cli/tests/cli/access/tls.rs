//! HTTPS.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::sync::Arc;

use rcgen::{Certificate, CertificateParams, KeyPair, date_time_ymd};
use rustls::crypto::aws_lc_rs;
use rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};

use super::{LOOKUP, Port, exchange, prices, replace, serve};
use crate::support::service::Service;
use crate::support::waiting::{WithDeadline, until};
use crate::support::{RunResult, Sandbox};

const ARGUMENTS: [&str; 3] = ["data/prices", "--tls-certificate=tls.crt", "--tls-key=tls.key"];

/// Returns a certificate for localhost that is valid until `year`, and its key as PEM.
fn certificate(year: i32) -> (Certificate, String) {
    let key = KeyPair::generate().unwrap();
    let mut parameters = CertificateParams::new(["localhost".to_owned()]).unwrap();
    parameters.not_after = date_time_ymd(year, 1, 1);
    (parameters.self_signed(&key).unwrap(), key.serialize_pem())
}

/// Connects as a client that trusts only `certificate`.
fn connect(
    port: &Port,
    certificate: &Certificate,
) -> Result<StreamOwned<ClientConnection, TcpStream>, String> {
    let mut roots = RootCertStore::empty();
    roots.add(certificate.der().clone()).unwrap();
    let builder = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()));
    let builder = builder.with_safe_default_protocol_versions().unwrap().with_root_certificates(roots);
    let client =
        ClientConnection::new(Arc::new(builder.with_no_client_auth()), "localhost".try_into().unwrap());
    let (mut client, mut socket) = (client.unwrap(), port.connect());
    client.complete_io(&mut socket).map_err(|error| error.to_string())?;
    Ok(StreamOwned::new(client, socket))
}

#[test]
fn a_certificate_is_renewed_file_by_file_without_a_failed_request() {
    let sandbox = prices();
    let ((old, old_key), (new, new_key)) = (certificate(3000), certificate(3000));
    sandbox.file("tls.crt", old.pem());
    sandbox.file("tls.key", old_key);
    let service = Service::spawn(&sandbox, "serve", &mut serve(&sandbox, &ARGUMENTS));
    let port = Port::of(&service, "listening on https://");
    let silent = port.connect();
    let get = |connection| exchange(connection, "GET", LOOKUP, "", "").body;
    until(|| {
        Some(get(connect(&port, &old).unwrap())).filter(|body| body.contains("Fresh")).ok_or_else(String::new)
    });

    let (mut plain, mut answer) = (port.connect(), Vec::new());
    plain.write_all(format!("GET {LOOKUP} HTTP/1.0\r\n\r\n").as_bytes()).unwrap();
    let _ = plain.read_to_end(&mut answer);
    assert!(!answer.starts_with(b"HTTP"));

    replace(&sandbox, "tls.crt", new.pem());
    service.logs("http.tls stays as it was: tls.key: expected the key of tls.crt");
    let earlier = connect(&port, &old).unwrap();
    replace(&sandbox, "tls.key", new_key);
    let later = until(|| connect(&port, &new));
    assert!(get(earlier).contains("Fresh") && get(later).contains("Fresh"));
    assert!(connect(&port, &old).is_err());
    drop((silent, plain));
    assert_eq!(service.terminate(), Some(0));
}

#[test]
fn wrong_files_are_refused() {
    let sandbox = Sandbox::new();
    let ((valid, key), (expired, expired_key)) = (certificate(3000), certificate(2001));
    let check = |certificate: &str, key: &str| {
        sandbox.file("tls.crt", certificate);
        sandbox.file("tls.key", key);
        RunResult::from(serve(&sandbox, &ARGUMENTS).arg("--check").run_to_end())
    };
    assert!(check(&valid.pem(), &key).succeeds().stdout.contains("listens on https://"));
    check(&key, &key).fails(2, &["tls.crt: expected certificates as PEM"]);
    check(&valid.pem(), &valid.pem()).fails(2, &["tls.key: expected a private key"]);
    check(&valid.pem(), &expired_key).fails(2, &["tls.key: expected the key of tls.crt"]);
    check(&expired.pem(), &expired_key).fails(2, &["tls.crt: the certificate has expired"]);
}
