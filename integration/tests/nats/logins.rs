//! Logins and certificates, also when they are rotated.

use std::fs;
use std::path::Path;

use anyhow::Result;
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use hollowcast_integration::{NatsServer, with_servers};
use nkeys::KeyPair;
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa};
use serde_json::{Value, json};

use super::Client;

#[test]
fn a_refused_token_replaces_the_earlier_cause() {
    with_servers(async {
        let mut server = NatsServer::configured("authorization { token: other }").await?;
        server.process.kill();
        let mut client = Client::open(&format!("nats://secret@{}", server.address()))?;
        client.reports("Connection refused").await?;
        server.process.restart().await?;
        client.reports("refuses the credentials").await?;
        client.cannot_announce("refuses the credentials").await?;
        server.reload("authorization { token: secret }").await?;
        client.connects().await
    });
}

#[test]
fn a_rotated_nkey_needs_no_restart() {
    with_servers(async {
        let (file, old, new) = (tempfile::NamedTempFile::new()?, KeyPair::new_user(), KeyPair::new_user());
        let allowing =
            |key: &KeyPair| format!("authorization {{ users: [{{ nkey: {} }}] }}", key.public_key());
        let server = NatsServer::configured(&allowing(&old)).await?;
        fs::write(&file, old.seed()?)?;
        let mut client = Client::open(&format!("{}?nkey={}", server.url(), file.path().display()))?;
        client.announce(1).await?;
        server.reload(&allowing(&new)).await?;
        client.reports("refuses the credentials").await?;
        fs::write(&file, "SUsecret")?;
        client.reports("the seed is damaged").await?;
        fs::write(&file, new.seed()?)?;
        client.connects().await
    });
}

/// Issues a JWT. An expiry of zero means never.
fn jwt(issuer: &KeyPair, subject: &KeyPair, expires_at: u64, mut claims: Value) -> Result<String> {
    claims["version"] = 2.into();
    let header = json!({ "typ": "JWT", "alg": "ed25519-nkey" });
    let body =
        json!({ "iss": issuer.public_key(), "sub": subject.public_key(), "exp": expires_at, "nats": claims });
    let signed = [header, body].map(|part| BASE64_URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    Ok(format!("{signed}.{}", BASE64_URL_SAFE_NO_PAD.encode(issuer.sign(signed.as_bytes())?)))
}

#[test]
fn expired_credentials_are_replaced_without_a_restart() {
    with_servers(async {
        let (operator, system, account) =
            (KeyPair::new_operator(), KeyPair::new_account(), KeyPair::new_account());
        let limits = json!({ "subs": -1, "payload": -1, "conn": -1, "disk_storage": -1, "streams": -1 });
        let configuration = json!({
            "operator": jwt(&operator, &operator, 0, json!({ "type": "operator" }))?,
            "system_account": system.public_key(),
            "resolver": "MEMORY",
            "resolver_preload": {
                system.public_key(): jwt(&operator, &system, 0, json!({ "type": "account" }))?,
                account.public_key(): jwt(&operator, &account, 0, json!({ "type": "account", "limits": limits }))?,
            },
        });
        let server = NatsServer::configured(&format!("{configuration:#}")).await?;
        let file = server.process.folder().join("user.creds");
        let issue = |expires_at| -> Result<()> {
            let user = KeyPair::new_user();
            let token =
                jwt(&account, &user, expires_at, json!({ "type": "user", "subs": -1, "payload": -1 }))?;
            let blocks = [("NATS USER JWT", token), ("USER NKEY SEED", user.seed()?)]
                .map(|(name, text)| format!("-----BEGIN {name}-----\r\n{text}\r\n------END {name}------"));
            Ok(fs::write(&file, blocks.join("\r\n"))?)
        };
        issue(1)?;
        let mut client = Client::open(&format!("{}?credentials={}", server.url(), file.display()))?;
        client.cannot_announce("refuses the credentials").await?;
        issue(0)?;
        client.connects().await?;
        client.announce(1).await
    });
}

/// Writes a new authority and a certificate for both sides. Returns the server's settings and the URL's parameters.
fn certificates(folder: &Path, options: &str) -> Result<(String, String)> {
    let mut authority = CertificateParams::default();
    authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    authority.distinguished_name.push(DnType::CommonName, "authority");
    let authority = CertifiedIssuer::self_signed(authority, rcgen::KeyPair::generate()?)?;
    let pair = rcgen::KeyPair::generate()?;
    let [ca, cert, key] = ["ca", "cert", "key"].map(|name| folder.join(name).display().to_string());
    fs::write(&ca, authority.pem())?;
    fs::write(&cert, CertificateParams::new(["127.0.0.1".to_owned()])?.signed_by(&pair, &authority)?.pem())?;
    fs::write(&key, pair.serialize_pem())?;
    let files = format!("ca_file: {ca:?}, cert_file: {cert:?}, key_file: {key:?}");
    Ok((format!("tls {{ {files}, timeout: 20, {options} }}"), format!("ca={ca}&cert={cert}&key={key}")))
}

#[test]
fn a_server_with_handshake_first_needs_tls_first() {
    with_servers(async {
        let folder = tempfile::tempdir()?;
        let (tls, files) = certificates(folder.path(), "handshake_first: true")?;
        let server = NatsServer::configured(&tls).await?;
        let url = format!("tls://{}?{files}", server.address());
        Client::open(&format!("{url}&tls_first=true"))?.announce(1).await?;
        Client::open(&url)?.reports("needs ?tls_first=true").await?;
        server.reload(&tls.replace("first: true", "first: false")).await?;
        Client::open(&format!("{url}&tls_first=true"))?.reports("remove tls_first").await
    });
}

#[test]
fn rotated_certificates_need_no_restart() {
    with_servers(async {
        let folder = tempfile::tempdir()?;
        let (tls, files) = certificates(folder.path(), "verify: true")?;
        let server = NatsServer::configured(&tls).await?;
        // A key whose line breaks were lost, which the PEM parser quotes.
        fs::write(folder.path().join("key"), "-----BEGIN PRIVATE KEY----- secret")?;
        let mut client = Client::open(&format!("tls://{}?{files}", server.address()))?;
        client.cannot_announce("the file for `key` is not valid").await?;
        certificates(folder.path(), "")?;
        client.reports("invalid peer certificate").await?;
        server.reload(&tls).await?;
        client.connects().await
    });
}
