//! The token endpoint of an OAuth server.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::time::UNIX_EPOCH;

use anyhow::{Context, Result};
use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use serde_json::json;

/// `app:sesame` in Base64.
const LOGIN: &str = "authorization: Basic YXBwOnNlc2FtZQ==";
pub(crate) const LIFETIME_SECONDS: i64 = 20;

/// Returns an unsigned JWT, which the broker's default validator accepts.
pub(crate) fn token(user: &str, seconds: i64) -> String {
    let expiry = UNIX_EPOCH.elapsed().unwrap().as_secs() as i64 + seconds;
    [json!({"alg": "none"}), json!({"sub": user, "exp": expiry})]
        .map(|part| BASE64_URL_SAFE_NO_PAD.encode(part.to_string()) + ".")
        .concat()
}

/// Serves tokens until the tests end. Returns the URL.
pub(crate) fn start() -> Result<String> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let url = format!("http://{}/token", listener.local_addr()?);
    // A client may have been killed.
    std::thread::spawn(move || listener.incoming().flatten().for_each(|stream| drop(answer(&stream))));
    Ok(url)
}

fn answer(mut stream: &TcpStream) -> Result<()> {
    let mut reader = BufReader::new(stream);
    let head: Vec<_> =
        reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    let length = head.iter().find_map(|line| line.strip_prefix("content-length: ")).context("no body")?;
    let form = std::io::read_to_string(reader.take(length.parse()?))?;
    let (status, body) = match form.as_str() {
        _ if !head.iter().any(|line| line == LOGIN) => {
            (401, json!({"error": "invalid_client", "error_description": "old-sesame has expired"}))
        }
        "grant_type=client_credentials&scope=read+write" => {
            (200, json!({"access_token": token("app", LIFETIME_SECONDS)}))
        }
        _ => (400, json!({"error": "invalid_scope"})),
    };
    Ok(write!(stream, "HTTP/1.1 {status} \r\nconnection: close\r\n\r\n{body}")?)
}
