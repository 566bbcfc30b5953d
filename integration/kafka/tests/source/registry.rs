//! The part of a schema registry's documented API that readers use, and the encoding of Avro as its specification has it.

use std::collections::HashMap;
use std::io::{BufRead, BufReader, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use anyhow::Result;
use serde_json::{Value, json};

/// `ann:secret` in Base64.
const LOGIN: &str = "authorization: Basic YW5uOnNlY3JldA==";

pub(crate) struct Registry {
    address: SocketAddr,
    answers: Arc<Mutex<HashMap<String, Value>>>,
    is_down: Arc<AtomicBool>,
}

impl Registry {
    /// Serves answers by their paths, until the tests end. A path with `?` serves only that query.
    pub(crate) fn start(answers: &[(&str, Value)]) -> Result<Self> {
        let mut answers: HashMap<_, _> =
            answers.iter().map(|(path, body)| ((*path).to_owned(), body.clone())).collect();
        answers.insert("/schemas/types".to_owned(), json!(["JSON", "PROTOBUF", "AVRO"]));
        let listener = TcpListener::bind("127.0.0.1:0")?;
        let answers = Arc::new(Mutex::new(answers));
        let registry =
            Self { address: listener.local_addr()?, answers: Arc::clone(&answers), is_down: Arc::default() };
        let is_down = Arc::clone(&registry.is_down);
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                // Its client may have been killed.
                let _ = answer(&stream, &answers, is_down.load(Ordering::Relaxed));
            }
        });
        Ok(registry)
    }

    /// Returns the lines for the table `[kafka]`.
    pub(crate) fn settings(&self) -> String {
        format!("format = 'avro'\nregistry = 'http://ann:secret@{}'\n", self.address)
    }

    pub(crate) fn learn(&self, path: &str, body: Value) {
        self.answers.lock().unwrap().insert(path.to_owned(), body);
    }

    pub(crate) fn set_down(&self, is_down: bool) {
        self.is_down.store(is_down, Ordering::Relaxed);
    }
}

fn answer(
    mut stream: &TcpStream,
    answers: &Mutex<HashMap<String, Value>>,
    is_down: bool,
) -> std::io::Result<()> {
    let head: Vec<_> =
        BufReader::new(stream).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    let path = head.first().and_then(|line| line.split(' ').nth(1)).unwrap_or_default();
    let ((path, query), answers) = (path.split_once('?').unwrap_or((path, "")), answers.lock().unwrap());
    let (status, body) = match answers.get(&format!("{path}?{query}")).or(answers.get(path)) {
        _ if is_down => (500, json!({"error_code": 50001, "message": "Error in the backend data store"})),
        _ if !head.iter().any(|line| line == LOGIN) => {
            (401, json!({"error_code": 401, "message": "Unauthorized"}))
        }
        Some(body) => (200, body.clone()),
        None => (404, json!({"error_code": 40403, "message": "Schema not found"})),
    };
    let (body, kind) = (body.to_string(), "application/vnd.schemaregistry.v1+json");
    let head = format!(
        "HTTP/1.1 {status} \r\nContent-Type: {kind}\r\nContent-Length: {}\r\nConnection: close",
        body.len()
    );
    stream.write_all(format!("{head}\r\n\r\n{body}").as_bytes())
}

pub(crate) fn registered(schema: &Value) -> Value {
    json!({"schema": schema.to_string()})
}

/// Puts the id of a schema before the parts of a value.
pub(crate) fn framed(id: u32, parts: &[Vec<u8>]) -> Vec<u8> {
    [&[0][..], &id.to_be_bytes(), &parts.concat()].concat()
}

/// Also an int, a count, and the index of a branch or symbol.
pub(crate) fn long(value: i64) -> Vec<u8> {
    let (mut rest, mut out) = (((value << 1) ^ (value >> 63)) as u64, Vec::new());
    while rest > 127 {
        out.push(128 + (rest % 128) as u8);
        rest /= 128;
    }
    [out, vec![rest as u8]].concat()
}

/// Also a string.
pub(crate) fn bytes(value: impl AsRef<[u8]>) -> Vec<u8> {
    [&long(value.as_ref().len() as i64), value.as_ref()].concat()
}
