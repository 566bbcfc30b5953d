//! Gets a token from a file, a command or a token endpoint.

use std::process::Stdio;
use std::time::{Duration, SystemTime};

use anyhow::{Context, Error, Result, bail, ensure};
use hollowcast::environment::backoff;
use hollowcast::internal::store::Proxy;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::Url;
use reqwest::redirect::Policy;
use serde_json::Value;
use tokio::io::AsyncReadExt;
use tokio::process::Command;
use tokio::time::{sleep, timeout};

use super::token::Token;
use crate::https;
use crate::settings::Properties;
use crate::settings::property::read_file;

const FILE: &str = "sasl.oauthbearer.token.file";
const COMMAND: &str = "sasl.oauthbearer.token.command";
const ENDPOINT: &str = "sasl.oauthbearer.token.endpoint.url";
/// The longest wait for a command or an endpoint.
const PATIENCE: Duration = Duration::from_secs(30);
/// The most bytes from a command or an endpoint.
const ANSWER_BYTES: usize = 1 << 20;
/// How often an endpoint is asked again after a server error, and the first pause before that.
const RETRIES: usize = 2;
const FIRST_PAUSE: Duration = Duration::from_millis(400);
/// The time after which a file is read again.
const REREAD: Duration = Duration::from_secs(5);

/// Where tokens come from.
pub(crate) enum TokenSource<'p> {
    File(&'p str),
    Command(&'p str),
    /// The client credentials grant.
    Endpoint {
        url: Url,
        id: &'p str,
        secret: &'p str,
    },
}

impl<'p> TokenSource<'p> {
    /// Returns `None` if the clients need no token.
    pub(crate) fn of(properties: &'p Properties) -> Result<Option<Self>, String> {
        let makes_its_own = properties.get("enable.sasl.oauthbearer.unsecure.jwt") == Some("true");
        if properties.mechanism() != Some("OAUTHBEARER") || makes_its_own {
            return Ok(None);
        }
        match [FILE, COMMAND, ENDPOINT].map(|name| properties.get(name)) {
            [Some(path), None, None] => Ok(Some(Self::File(path))),
            [None, Some(command), None] => Ok(Some(Self::Command(command))),
            [None, None, Some(url)] => Self::at(url, properties).map(Some),
            _ => Err(format!("OAUTHBEARER needs exactly one of `{ENDPOINT}`, `{FILE}` and `{COMMAND}`")),
        }
    }

    fn at(url: &'p str, properties: &'p Properties) -> Result<Self, String> {
        // This is how Java names a file with a token.
        if let Some(path) = url.strip_prefix("file://").or(url.strip_prefix("file:")) {
            return Ok(Self::File(path));
        }
        if properties.get("sasl.oauthbearer.grant.type").is_some_and(|grant| grant != "client_credentials") {
            return Err(format!(
                "`sasl.oauthbearer.grant.type` must be client_credentials; for others, use `{COMMAND}`"
            ));
        }
        let url = Url::parse(url).ok().filter(|url| ["http", "https"].contains(&url.scheme()));
        let needed = |name| properties.get(name).ok_or_else(|| format!("`{ENDPOINT}` needs `{name}`"));
        Ok(Self::Endpoint {
            url: url.ok_or_else(|| format!("`{ENDPOINT}` is not a URL such as https://HOST/token"))?,
            id: needed("sasl.oauthbearer.client.id")?,
            secret: needed("sasl.oauthbearer.client.secret")?,
        })
    }
}

/// Gets a new token. Blocks the thread.
pub(super) fn fetch(properties: &Properties) -> Result<Token> {
    let parse = |bytes: Vec<u8>| Token::parse(&bytes, SystemTime::now());
    let mut token =
        match TokenSource::of(properties).map_err(Error::msg)?.context("OAuth is no longer configured")? {
            TokenSource::File(path) => {
                let token =
                    parse(read_file(FILE, path).map_err(Error::msg)?).with_context(|| path.to_owned())?;
                Token { fresh_for: token.fresh_for.min(REREAD), ..token }
            }
            TokenSource::Command(command) => {
                wait_for(run(command)).and_then(parse).with_context(|| format!("`{COMMAND}`"))?
            }
            TokenSource::Endpoint { url, id, secret } => wait_for(request(&url, id, secret, properties))
                .and_then(parse)
                .with_context(|| format!("the token endpoint at {}", url.origin().ascii_serialization()))?,
        };
    let extensions =
        properties.get("sasl.oauthbearer.extensions").into_iter().flat_map(|list| list.split(','));
    token.extensions =
        extensions.flat_map(|pair| pair.splitn(2, '=')).map(|it| it.trim().to_owned()).collect();
    Ok(token)
}

fn wait_for(answer: impl Future<Output = Result<Vec<u8>>>) -> Result<Vec<u8>> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let answer = runtime.block_on(async { timeout(PATIENCE, answer).await });
    runtime.shutdown_background();
    answer.ok().with_context(|| format!("no answer within {PATIENCE:?}"))?
}

async fn run(command: &str) -> Result<Vec<u8>> {
    let mut shell = Command::new("sh");
    shell.args(["-c", command]).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut child = shell.kill_on_drop(true).spawn()?;
    let (pipe, mut output) = (child.stdout.take().expect("the output is a pipe"), Vec::new());
    pipe.take(ANSWER_BYTES as u64 + 1).read_to_end(&mut output).await?;
    ensure!(
        output.len() <= ANSWER_BYTES,
        "it prints more than {} MiB; it must print only the token",
        ANSWER_BYTES >> 20
    );
    let status = child.wait().await?;
    ensure!(
        status.success(),
        "it failed ({status}); run it yourself to see its messages, which may contain secrets"
    );
    Ok(output)
}

async fn request(url: &Url, id: &str, secret: &str, properties: &Properties) -> Result<Vec<u8>> {
    let client = https::client_for(url, properties)?.redirect(Policy::none()).build()?;
    let mut form = vec![("grant_type", "client_credentials")];
    for name in ["scope", "audience"] {
        form.extend(properties.get(&format!("sasl.oauthbearer.{name}")).map(|value| (name, value)));
    }
    let [sent_id, sent_secret] = [id, secret].map(|text| for_header(text, properties));
    let send = || {
        client
            .post(url.clone())
            .basic_auth(&sent_id, Some(&sent_secret))
            .header("Accept", "application/json")
            .form(&form)
            .send()
    };
    let mut answer = send().await;
    for pause in backoff(FIRST_PAUSE, PATIENCE).take(RETRIES) {
        if answer.as_ref().is_ok_and(|answer| answer.status().is_server_error()) {
            sleep(pause).await;
            answer = send().await;
        }
    }
    let answer = answer.map_err(|error| https::unanswered(error, url))?;
    let (status, body) = (answer.status(), https::body_of(answer, ANSWER_BYTES).await?);
    if status.is_success() {
        return Ok(body);
    }
    let details: Value = serde_json::from_slice(&body).unwrap_or_default();
    let lines =
        ["error", "error_description"].into_iter().filter_map(|name| details[name].as_str()?.lines().next());
    // Some issuers quote the id, which is the secret if the two were swapped.
    let mut secrets = [id, secret, sent_id.as_str(), sent_secret.as_str()];
    secrets.sort_by_key(|text| text.len());
    let hide = |line: &str| secrets.iter().rfold(line.to_owned(), |line, text| line.replace(*text, "…"));
    let reason: String = lines.map(|line| format!(": {}", hide(line))).collect();
    bail!("it answers {}{reason}", Proxy::add_to(&status.to_string(), url.as_str()))
}

/// Some issuers URL-decode the client's id and secret, as RFC 6749 demands, and others do not.
fn for_header(text: &str, properties: &Properties) -> String {
    const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'*');
    match properties.get("sasl.oauthbearer.header.urlencode") {
        Some(switch) if switch.eq_ignore_ascii_case("true") => utf8_percent_encode(text, ENCODED).to_string(),
        _ => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::settings::Settings;

    #[test]
    fn a_command_that_prints_without_end_is_stopped() {
        let error = wait_for(run("yes")).unwrap_err().to_string();
        assert!(error.contains("more than 1 MiB"), "{error}");
        assert_eq!(wait_for(run("echo token; echo noise >&2")).unwrap(), b"token\n");
    }

    #[test]
    fn a_secret_is_url_encoded_on_request() {
        for (query, expected) in
            [("", "a-b+c:%"), ("?sasl.oauthbearer.header.urlencode=true", "a-b%2Bc%3A%25")]
        {
            let settings = Settings::parse(&format!("kafka://a{query}"), |_| None).unwrap();
            assert_eq!(for_header("a-b+c:%", &settings.properties().unwrap()), expected);
        }
    }
}
