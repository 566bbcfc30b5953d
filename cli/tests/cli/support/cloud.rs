//! A server on this machine that stands for the stores and the credential services of all three clouds.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::process::Command;
use std::sync::{Arc, Mutex};

use super::Sandbox;
use super::waiting::PATIENCE;

/// A status and a body.
pub(crate) type Answer = (u16, String);
type Script = Box<dyn FnMut(&str) -> Option<Answer> + Send>;

const TOKEN: &str = r#"{"access_token":"t","expires_in":3600,"expires_on":"4102444800",
    "AccessKeyId":"a","SecretAccessKey":"s","Token":"t","Expiration":"2100-01-01T00:00:00Z"}"#;
const HEADERS: &str = "connection: close\r\netag: \"1\"\r\nlast-modified: Thu, 01 Jan 2026 00:00:00 GMT";

/// Has the bucket `b`. It lists objects only in the protocol of S3 and Google.
///
/// The objects below `encoded/` have `Content-Encoding: gzip`.
pub(crate) struct Cloud {
    address: SocketAddr,
    state: Arc<Mutex<State>>,
}

struct State {
    script: Script,
    objects: BTreeMap<String, Vec<u8>>,
}

impl Cloud {
    /// `script` sees each request as `METHOD /path?query`, and can answer it instead of the server.
    pub(crate) fn start(script: impl FnMut(&str) -> Option<Answer> + Send + 'static) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let state = Arc::new(Mutex::new(State { script: Box::new(script), objects: BTreeMap::new() }));
        let cloud = Self { address: listener.local_addr().unwrap(), state: Arc::clone(&state) };
        std::thread::spawn(move || {
            for connection in listener.incoming().flatten() {
                let state = Arc::clone(&state);
                std::thread::spawn(move || serve(&connection, &state));
            }
        });
        cloud
    }

    pub(crate) fn script(&self, script: impl FnMut(&str) -> Option<Answer> + Send + 'static) {
        self.state.lock().unwrap().script = Box::new(script);
    }

    pub(crate) fn put(&self, name: &str, content: impl Into<Vec<u8>>) {
        self.state.lock().unwrap().objects.insert(name.to_owned(), content.into());
    }

    pub(crate) fn objects(&self) -> BTreeMap<String, Vec<u8>> {
        self.state.lock().unwrap().objects.clone()
    }

    /// The program without credentials. Every address that it could ask for them is this server.
    pub(crate) fn program(&self, sandbox: &Sandbox) -> Command {
        let (mut command, url) = (sandbox.program(), format!("http://{}", self.address));
        command
            .env_clear()
            .env("HOME", sandbox.folder())
            .env("HOLLOWCAST_STATE_DIR", sandbox.state_directory());
        command.envs(std::env::var_os("LLVM_PROFILE_FILE").map(|file| ("LLVM_PROFILE_FILE", file)));
        command.envs(["GCE_METADATA_HOST", "GCE_METADATA_IP"].map(|name| (name, self.address.to_string())));
        let amazon = ["AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_STS", "AWS_METADATA_ENDPOINT"];
        let others = ["GOOGLE_BASE_URL", "AZURE_STORAGE_ENDPOINT", "AZURE_AUTHORITY_HOST"];
        command.envs(amazon.iter().chain(&others).map(|name| (name, &url)));
        command.env("AZURE_MSI_ENDPOINT", format!("{url}/metadata/identity/oauth2/token"));
        command.env("AZURE_STORAGE_ACCOUNT_NAME", "account").env("PATH", std::env::var_os("PATH").unwrap());
        command
    }
}

fn serve(mut connection: &TcpStream, state: &Mutex<State>) -> Option<()> {
    connection.set_read_timeout(Some(PATIENCE)).ok()?;
    let mut reader = BufReader::new(connection);
    let head: Vec<_> =
        reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    let header = |name: &str| head.iter().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "));
    let mut body = vec![0; header("content-length").map_or(0, |length| length.parse().unwrap())];
    reader.read_exact(&mut body).ok()?;
    let request = head.first()?.strip_suffix(" HTTP/1.1")?;
    let request = request.replace("%2F", "/").replace("%2D", "-").replace("%2E", ".");
    let is_create = header("if-none-match").or(header("x-goog-if-generation-match")).is_some();
    let (mut status, mut body) = state.lock().unwrap().answer(&request, is_create, body);
    let mut headers = HEADERS.to_owned();
    if let Some(seconds) = header("x-aws-ec2-metadata-token-ttl-seconds") {
        headers += &format!("\r\nx-aws-ec2-metadata-token-ttl-seconds: {seconds}");
    }
    if status == 200 && request.contains(" /b/encoded/") && header("accept-encoding") != Some("gzip") {
        // Google would unpack the object, and send it without a length.
        return connection.write_all(format!("HTTP/1.1 200 OK\r\n{headers}\r\n\r\n").as_bytes()).ok();
    }
    if let Some(range) = header("range").filter(|_| status == 200) {
        let (first, last) = range.strip_prefix("bytes=")?.split_once('-')?;
        let (first, last) = (first.parse().ok()?, last.parse::<usize>().ok()?.min(body.len() - 1));
        headers += &format!("\r\ncontent-range: bytes {first}-{last}/{}", body.len());
        (status, body) = (206, body[first..=last].to_vec());
    }
    let head = format!("HTTP/1.1 {status} Status\r\n{headers}\r\ncontent-length: {}\r\n\r\n", body.len());
    if request.starts_with("HEAD ") {
        body.clear();
    }
    connection.write_all(&[head.as_bytes(), &body].concat()).ok()
}

impl State {
    fn answer(&mut self, request: &str, is_create: bool, body: Vec<u8>) -> (u16, Vec<u8>) {
        let (method, target) = request.split_once(' ').unwrap();
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        let name = path.strip_prefix("/b/").unwrap_or_default();
        if is_create && self.objects.contains_key(name) {
            return (412, Vec::new());
        }
        if let Some((status, text)) = (self.script)(request) {
            return (status, text.into());
        }
        match method {
            _ if !path.starts_with("/b") => (
                200,
                if path.starts_with("/latest") && !path.ends_with("role") { "role" } else { TOKEN }.into(),
            ),
            "GET" if name.is_empty() => (200, self.list(query).into()),
            "GET" | "HEAD" => self.objects.get(name).map_or((404, Vec::new()), |found| (200, found.clone())),
            "PUT" => {
                self.objects.insert(name.to_owned(), body);
                (200, Vec::new())
            }
            "DELETE" => (self.objects.remove(name).map_or(404, |_| 204), Vec::new()),
            _ => (501, Vec::new()),
        }
    }

    fn list(&self, query: &str) -> String {
        let parameter = |name| query.split('&').find_map(|pair| pair.strip_prefix(name)).unwrap_or_default();
        let (prefix, after) = (parameter("prefix="), parameter("start-after="));
        let found = self.objects.iter().filter(|(name, _)| name.starts_with(prefix) && name.as_str() > after);
        let entries = found.map(|(name, content)| {
            let time = "<LastModified>2026-01-01T00:00:00Z</LastModified>";
            format!("<Contents><Key>{name}</Key><Size>{}</Size>{time}</Contents>", content.len())
        });
        format!("<List>{}<Blobs></Blobs></List>", entries.collect::<Vec<_>>().concat())
    }
}
