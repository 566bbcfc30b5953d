//! The URL of a bus, and the variables that complete it.
//!
//! Errors do not quote the invalid part, because it may be a misplaced password.

use std::collections::BTreeMap;
use std::fs::File;
use std::path::PathBuf;

use async_nats::{ConnectOptions, ServerAddr};
use hollowcast::error::without_secrets;
use percent_encoding::percent_decode_str;

use crate::NatsError;
use crate::login::{Login, with_file};

const DEFAULT_BUCKET: &str = "hollowcast";

/// Parameters of the URL, each with the variable that the command `nats` reads for it.
const PARAMETERS: [(&str, Option<&str>); 7] = [
    ("credentials", Some("NATS_CREDS")),
    ("nkey", Some("NATS_NKEY")),
    ("ca", Some("NATS_CA")),
    ("cert", Some("NATS_CERT")),
    ("key", Some("NATS_KEY")),
    ("tls_first", None),
    ("inbox_prefix", None),
];

/// The parts of a URL.
#[derive(Debug, PartialEq)]
pub(crate) struct Settings {
    pub(crate) servers: Vec<ServerAddr>,
    pub(crate) bucket: String,
    pub(crate) tls_first: bool,
    inbox_prefix: Option<String>,
    login: Option<Login>,
    ca: Option<PathBuf>,
    /// Certificate and private key of the client.
    certificate: Option<(PathBuf, PathBuf)>,
}

impl Settings {
    /// Parses a URL. `variable` reads an environment variable.
    pub(crate) fn parse(url: &str, variable: impl Fn(&str) -> Option<String>) -> Result<Self, NatsError> {
        // A secret that was made from a file often ends in a line break.
        let line = |value: String| value.trim_end_matches(['\r', '\n']).to_owned();
        Self::parts(url, |name| variable(name).map(line).filter(|value| !value.is_empty()))
            .map_err(|reason| NatsError::Url { url: without_secrets(url), reason })
    }

    fn parts(url: &str, variable: impl Fn(&str) -> Option<String>) -> Result<Self, String> {
        let (mut servers, mut user, mut bucket, mut query) = (Vec::new(), "", "", "");
        for url in urls(url) {
            let (scheme, rest) = split_scheme(url).ok_or("the scheme is neither nats nor tls")?;
            let (place, own_query) = rest.split_once('?').unwrap_or((rest, ""));
            if own_query.contains('@') {
                return Err(
                    "it has @ after ?; write ? as %3F in a password, and @ as %40 in the name of a file"
                        .to_owned(),
                );
            }
            let (own_user, place) = place.rsplit_once('@').unwrap_or(("", place));
            let (hosts, own_bucket) = place.split_once('/').unwrap_or((place, ""));
            user = shared("credentials", user, own_user)?;
            bucket = shared("buckets", bucket, own_bucket)?;
            query = shared("parameters", query, own_query)?;
            for host in hosts.split(',') {
                let number = servers.len() + 1;
                let invalid = || format!("server {number} is not HOST or HOST:PORT");
                servers.push(server(scheme, host.trim()).ok_or_else(invalid)?);
            }
        }
        let given = parameters(query)?;
        let user = (!user.is_empty()).then(|| user_and_password(user)).transpose()?;
        let login = Login::only(user, |name| given.get(name).cloned())?;
        let variable_of = |name: &str| {
            let (_, variable_name) = PARAMETERS.iter().find(|(parameter, _)| *parameter == name)?;
            variable_name.and_then(&variable)
        };
        let login = match login {
            None => {
                let user = variable("NATS_USER").map(|user| (user, variable("NATS_PASSWORD")));
                let token = variable("NATS_TOKEN").map(|token| Login::Token(token.trim().to_owned()));
                Login::only(user, variable_of)?.or(token)
            }
            login => login,
        };
        let file = |name| given.get(name).cloned().or_else(|| variable_of(name)).map(PathBuf::from);
        Ok(Self {
            servers,
            bucket: bucket_name(bucket)?,
            tls_first: given
                .get("tls_first")
                .map_or(Ok(false), |value| value.parse())
                .map_err(|_| "`tls_first` is neither true nor false")?,
            inbox_prefix: given.get("inbox_prefix").map(|prefix| inbox_prefix(prefix)).transpose()?,
            login,
            ca: file("ca"),
            certificate: match (file("cert"), file("key")) {
                (Some(certificate), Some(key)) => Some((certificate, key)),
                (None, None) => None,
                _ => return Err("`cert` and `key` need each other".to_owned()),
            },
        })
    }

    /// Returns the options of the client, after reading the files.
    pub(crate) fn options(&self) -> Result<ConnectOptions, NatsError> {
        let options = self.login.clone().map(Login::options).transpose()?;
        let mut options = options.unwrap_or_default().name("hollowcast");
        if self.tls_first {
            options = options.tls_first();
        }
        if let Some(prefix) = &self.inbox_prefix {
            options = options.custom_inbox_prefix(prefix);
        }
        // The client opens these files for each connection, and its errors do not name them.
        if let Some(ca) = &self.ca {
            with_file("ca", ca, |path| File::open(path))?;
            options = options.add_root_certificates(ca.clone());
        }
        if let Some((certificate, key)) = &self.certificate {
            with_file("cert", certificate, |path| File::open(path))?;
            with_file("key", key, |path| File::open(path))?;
            options = options.add_client_certificate(certificate.clone(), key.clone());
        }
        Ok(options)
    }
}

/// Splits a list of URLs. Commas that no scheme follows separate hosts, or belong to a password.
fn urls(list: &str) -> Vec<&str> {
    let (mut urls, mut start) = (Vec::new(), 0);
    for (comma, _) in list.match_indices(',') {
        if split_scheme(&list[comma + 1..]).is_some() {
            urls.push(&list[start..comma]);
            start = comma + 1;
        }
    }
    urls.push(&list[start..]);
    urls
}

fn split_scheme(url: &str) -> Option<(&str, &str)> {
    url.trim().split_once("://").filter(|(scheme, _)| ["nats", "tls"].contains(scheme))
}

/// Returns a part that applies to all URLs of a list. Each of them may repeat it or leave it out.
fn shared<'a>(what: &str, earlier: &'a str, own: &'a str) -> Result<&'a str, String> {
    match (earlier, own) {
        ("", part) | (part, "") => Ok(part),
        _ if earlier == own => Ok(own),
        _ => Err(format!("the URLs of the list have different {what}")),
    }
}

fn parameters(query: &str) -> Result<BTreeMap<&str, String>, String> {
    let pairs = query.split('&').filter(|pair| !pair.is_empty());
    let parameter = |(pair, number): (_, u32)| {
        let (name, value) = str::split_once(pair, '=').unwrap_or((pair, ""));
        if !PARAMETERS.iter().any(|(known, _)| *known == name) {
            let known = PARAMETERS.map(|(known, _)| known).join(", ");
            // Any other may be a token, or the rest of a password with an &.
            let is_name = number == 1 && !value.trim_matches('=').is_empty();
            let name = if is_name { format!("`{name}`") } else { format!("at position {number}") };
            return Err(format!("the parameter {name} does not exist, only {known}"));
        }
        if value.is_empty() { Err(format!("`{name}` has no value")) } else { Ok((name, decoded(value)?)) }
    };
    pairs.zip(1..).map(parameter).collect()
}

fn user_and_password(text: &str) -> Result<(String, Option<String>), String> {
    let (user, password) =
        text.split_once(':').map_or((text, None), |(user, password)| (user, Some(password)));
    Ok((decoded(user)?, password.map(decoded).transpose()?))
}

fn decoded(text: &str) -> Result<String, String> {
    let decoded = percent_decode_str(text).decode_utf8();
    Ok(decoded.map_err(|_| "the bytes after a % are not UTF-8".to_owned())?.into_owned())
}

fn server(scheme: &str, host: &str) -> Option<ServerAddr> {
    // The client would take `host&token=…` for a name, which messages show.
    let is_plain = host.chars().all(|character| character.is_alphanumeric() || ".-_:[]".contains(character));
    let server = format!("{scheme}://{host}").parse::<ServerAddr>();
    server.ok().filter(|server| is_plain && !server.host().is_empty())
}

fn bucket_name(name: &str) -> Result<String, String> {
    let is_valid = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_';
    match name {
        "" => Ok(DEFAULT_BUCKET.to_owned()),
        name if name.bytes().all(is_valid) => Ok(name.to_owned()),
        _ => Err("the bucket has characters other than letters, digits, - and _".to_owned()),
    }
}

fn inbox_prefix(prefix: &str) -> Result<String, &'static str> {
    let is_valid = |byte: u8| byte.is_ascii_graphic() && !b"*>\"\\".contains(&byte);
    let is_subject = prefix.split('.').all(|token| !token.is_empty() && token.bytes().all(is_valid));
    is_subject
        .then(|| prefix.to_owned())
        .ok_or("`inbox_prefix` is not a subject without wildcards, such as _INBOX_shop")
}

#[cfg(test)]
mod tests {

    use super::*;

    fn parse(url: &str, environment: &[(&str, &str)]) -> Result<Settings, NatsError> {
        let value = |name: &str| environment.iter().find(|(known, _)| *known == name);
        Settings::parse(url, |name| value(name).map(|(_, value)| (*value).to_owned()))
    }

    fn servers(url: &str) -> Vec<(String, u16)> {
        let settings = parse(url, &[]).expect("a valid URL");
        settings.servers.iter().map(|server| (server.host().to_owned(), server.port())).collect()
    }

    fn login(url: &str, environment: &[(&str, &str)]) -> Option<Login> {
        parse(url, environment).expect("a valid URL").login
    }

    #[test]
    fn a_url_has_servers_and_a_bucket() {
        assert_eq!(servers("nats://localhost"), [("localhost".to_owned(), 4222)]);
        let three = ["a", "b", "::1"].map(str::to_owned).into_iter().zip([4222, 4333, 4444]);
        assert_eq!(servers("tls://a,b:4333,[::1]:4444/prices"), three.collect::<Vec<_>>());
        assert_eq!(parse("nats://a", &[]).unwrap().bucket, "hollowcast");
        assert_eq!(parse("nats://a/", &[]).unwrap().bucket, "hollowcast");
        assert_eq!(parse("nats://a/my_prices-2", &[]).unwrap().bucket, "my_prices-2");
    }

    #[test]
    fn a_login_in_the_url_replaces_those_of_the_environment() {
        let password = |user: &str, password: &str| Some(Login::Password(user.into(), password.into()));
        let everything = [("NATS_CREDS", "/c"), ("NATS_NKEY", "/n"), ("NATS_USER", "u")];
        assert_eq!(login("nats://ann:p%40ss/+w@a/b", &everything), password("ann", "p@ss/+w"));
        assert_eq!(login("nats://secret@a", &everything), Some(Login::Token("secret".into())));
        assert_eq!(
            login("nats://a?credentials=/x/y+z", &everything),
            Some(Login::Credentials("/x/y+z".into()))
        );
        assert_eq!(login("nats://a?nkey=k", &everything), Some(Login::NKey("k".into())));
        assert_eq!(login("nats://a", &everything[..1]), Some(Login::Credentials("/c".into())));
        assert_eq!(login("nats://a", &[("NATS_USER", "u"), ("NATS_PASSWORD", "p")]), password("u", "p"));
        assert_eq!(
            login("nats://a", &[("NATS_USER", "u\n"), ("NATS_PASSWORD", "p \r\n")]),
            password("u", "p ")
        );
        assert_eq!(login("nats://a", &[("NATS_USER", "")]), None);
    }

    #[test]
    fn certificates_come_from_the_url_or_the_environment() {
        let environment = [("NATS_CA", "/ca"), ("NATS_CERT", "/cert"), ("NATS_KEY", "/key")];
        let settings = parse("tls://a?ca=/other", &environment).unwrap();
        assert_eq!(settings.ca, Some("/other".into()));
        assert_eq!(settings.certificate, Some(("/cert".into(), "/key".into())));
    }

    #[test]
    fn errors_name_the_invalid_part_and_hide_passwords() {
        let cases = [
            ("http://a", "scheme"),
            ("nats://", "HOST:PORT"),
            ("nats://a,b:port", "server 2"),
            ("nats://a/b/c", "the bucket"),
            ("nats://ann:secret", "server 1"),
            ("nats://a&token=secret", "server 1"),
            ("nats://a/b&token=secret", "the bucket"),
            ("nats://a?secret==", "position 1"),
            ("nats://a?nkey=x&secret=y", "position 2"),
            ("nats://a?tls_first=secret", "neither true nor false"),
            ("nats://a?inbox_prefix=secret.>", "wildcards"),
            ("nats://ann:secret@a,nats://bo:secret@b", "different credentials"),
            ("nats://a/x,nats://b/y", "different buckets"),
            ("nats://a?credential=x", "`credential` does not exist, only credentials, nkey, ca, cert, key"),
            ("nats://a?ca=", "`ca` has no value"),
            ("nats://a?cert=x", "`cert` and `key`"),
            ("nats://ann:secret@a?nkey=x", "several kinds of credentials"),
            ("nats://ann:secret@a:b", "server 1"),
            ("ann:secret@a", "scheme"),
            ("nats://ann:secret?x@a", "expected nats://"),
            ("nats://a?password=secret", "`password` does not exist"),
        ];
        for (url, part) in cases {
            let error = parse(url, &[]).expect_err(url).to_string();
            assert!(error.contains(part), "{url}: {error}");
            assert!(!error.contains("secret"), "{url}: {error}");
        }
    }

    #[test]
    fn a_list_of_urls_equals_a_list_of_hosts() {
        let expected = parse("tls://ann:p,w@a,b:1/prices?ca=x", &[]).unwrap();
        assert_eq!(expected.login, Some(Login::Password("ann".into(), "p,w".into())));
        for list in [
            "tls://ann:p,w@a,tls://b:1/prices?ca=x",
            "tls://ann:p,w@a/, tls://ann:p,w@b:1/prices?ca=x\n",
            "tls://a/prices?ca=x,tls://ann:p,w@b:1/prices?ca=x",
        ] {
            assert_eq!(parse(list, &[]).unwrap(), expected, "{list}");
        }
    }

    #[test]
    fn the_token_of_the_environment_comes_last() {
        let environment = [("NATS_TOKEN", "t\n"), ("NATS_CREDS", "/c")];
        assert_eq!(login("nats://a", &environment[..1]), Some(Login::Token("t".into())));
        assert_eq!(login("nats://u@a", &environment[..1]), Some(Login::Token("u".into())));
        assert_eq!(login("nats://a", &environment), Some(Login::Credentials("/c".into())));
    }

    #[test]
    fn a_secret_in_place_of_its_file_is_not_shown() {
        for variable in ["NATS_CREDS", "NATS_NKEY", "NATS_CA"] {
            for value in ["SUAsecret", "-----BEGIN X-----\nsecret/a.b\n-----END X-----", "eyJ.secret.c"] {
                let error = parse("nats://a", &[(variable, value)]).unwrap().options().unwrap_err();
                let shown = format!("{error} {error:?}");
                assert!(shown.contains("not its content") && !shown.contains("secret"), "{shown}");
            }
        }
    }

    #[test]
    fn a_missing_file_is_named() {
        for parameter in ["credentials", "nkey", "ca"] {
            let settings = parse(&format!("nats://a?{parameter}=/no/such/file"), &[]).unwrap();
            let error = settings.options().expect_err("no such file").to_string();
            assert!(error.contains("/no/such/file") && error.contains(parameter), "{error}");
        }
    }
}
