//! Access to the read service: tokens, TLS, hosts, the access log and the port for monitoring.

mod defaults;
mod draining;
mod options;
mod pages;
mod parts;
mod routes;
#[cfg(feature = "https")]
mod tls;
mod tokens;

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::Command;

use crate::support::service::Service;
use crate::support::waiting::{PATIENCE, WithDeadline, until};
use crate::support::{RunResult, Sandbox};

const LOOKUP: &str = "/api/prices/Item/apple";

/// Publishes the next version of a dataset below `data`.
fn publish(sandbox: &Sandbox, dataset: &str, rows: &str, message: &str) {
    let mut command = sandbox.program();
    command.arg("publish").arg(sandbox.folder().join("data").join(dataset));
    command.arg(sandbox.file("items.csv", format!("id,name\n{rows}")));
    RunResult::from(command.args(["--type=Item", "--key=id", "--message", message]).run_to_end()).succeeds();
}

/// Returns a sandbox with one version of the dataset `prices`.
fn prices() -> Sandbox {
    let sandbox = Sandbox::new();
    publish(&sandbox, "prices", "apple,Fresh\n", "first");
    sandbox
}

/// Returns the line of the file of tokens for the token `NAME-token`.
fn line(name: &str, rights: &str) -> String {
    // macOS has only the first program, and a small Linux only the second.
    let script = format!("printf %s {name}-token | (shasum -a 256 || sha256sum)");
    let printed = RunResult::from(Command::new("sh").args(["-c", &script]).run_to_end()).succeeds().stdout;
    format!("{name} = {{ sha256 = '{}', {rights} }}\n", &printed[..64])
}

/// Replaces a file in one step.
fn replace(sandbox: &Sandbox, name: &str, content: impl AsRef<[u8]>) {
    fs::rename(sandbox.file("new", content), sandbox.folder().join(name)).unwrap();
}

/// `hollowcast serve` in the folder of `sandbox`.
fn serve(sandbox: &Sandbox, arguments: &[&str]) -> Command {
    let mut command = sandbox.program();
    command.args(["serve", "--listen=127.0.0.1:0"]).args(arguments).current_dir(sandbox.folder());
    command
}

/// Starts a service, and returns it with its main port.
fn start(sandbox: &Sandbox, arguments: &[&str]) -> (Service, Port) {
    let service = Service::spawn(sandbox, "serve", &mut serve(sandbox, arguments));
    let port = Port::of(&service, "listening on http://");
    (service, port)
}

/// The address of a service.
struct Port(String);

#[derive(Debug, PartialEq)]
struct Answer {
    status: u16,
    /// In lower case, and without the date.
    head: String,
    body: String,
}

impl Answer {
    fn header(&self, name: &str) -> Option<&str> {
        self.head.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
    }
}

impl Port {
    /// Waits for the address that follows `words` in the log.
    fn of(service: &Service, words: &str) -> Self {
        until(|| {
            let log = service.log();
            let address = log.split_once(words).and_then(|(_, rest)| rest.split_once('\n'));
            address.map(|(address, _)| Self(address.to_owned())).ok_or_else(|| log.clone())
        })
    }

    fn connect(&self) -> TcpStream {
        let connection = TcpStream::connect(&self.0).unwrap();
        connection.set_read_timeout(Some(PATIENCE)).unwrap();
        connection
    }

    /// Sends a request with the token `NAME-token`, or without one if `name` is empty.
    fn get(&self, path: &str, name: &str) -> Answer {
        self.send("GET", path, &bearer(name), "")
    }

    /// Sends a request. Each of `headers` ends with a line break.
    fn send(&self, method: &str, path: &str, headers: &str, body: &str) -> Answer {
        exchange(self.connect(), method, path, headers, body)
    }

    /// Repeats a request until its answer has `status`.
    #[track_caller]
    fn awaits(&self, path: &str, name: &str, status: u16) -> Answer {
        until(|| match self.get(path, name) {
            answer if answer.status == status => Ok(answer),
            answer => Err(format!("{path} for {name:?}: {answer:?}")),
        })
    }
}

fn bearer(name: &str) -> String {
    if name.is_empty() { String::new() } else { format!("authorization: Bearer {name}-token\r\n") }
}

/// Sends a request and reads its answer; of a stream of events only the head.
fn exchange(
    mut connection: impl Read + Write,
    method: &str,
    path: &str,
    headers: &str,
    body: &str,
) -> Answer {
    let request =
        format!("{method} {path} HTTP/1.0\r\n{headers}content-length: {}\r\n\r\n{body}", body.len());
    connection.write_all(request.as_bytes()).unwrap();
    let mut answer = BufReader::new(connection);
    let lines = answer.by_ref().lines().map(|line| line.unwrap().to_lowercase() + "\n");
    let head: String =
        lines.take_while(|line| line != "\n").filter(|line| !line.starts_with("date:")).collect();
    let mut body = String::new();
    if !head.contains("text/event-stream") {
        answer.read_to_string(&mut body).unwrap();
    }
    Answer { status: head[9..12].parse().unwrap(), head, body }
}
