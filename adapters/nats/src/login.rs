//! The login at the servers, and the files that it needs.

use std::fs::read_to_string;
use std::future::ready;
use std::io;
use std::path::{Path, PathBuf};

use async_nats::{Auth, AuthError, ConnectOptions};
use nkeys::KeyPair;

use crate::NatsError;

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Login {
    Password(String, String),
    Token(String),
    Credentials(PathBuf),
    NKey(PathBuf),
}

impl Login {
    /// Returns the login of a source, which may have only one.
    pub(crate) fn only(
        user: Option<(String, Option<String>)>,
        file: impl Fn(&str) -> Option<String>,
    ) -> Result<Option<Self>, String> {
        let user = user.map(|(user, password)| match password {
            Some(password) => Self::Password(user, password),
            None => Self::Token(user),
        });
        let credentials = file("credentials").map(|path| Self::Credentials(path.into()));
        let key = file("nkey").map(|path| Self::NKey(path.into()));
        let mut logins = [user, credentials, key].into_iter().flatten();
        match (logins.next(), logins.next()) {
            (login, None) => Ok(login),
            _ => Err("it has several kinds of credentials: choose between user, credentials file and NKey"
                .to_owned()),
        }
    }

    /// Checks the login's file, and returns options that read it again for each connection, since it may be renewed.
    pub(crate) fn options(self) -> Result<ConnectOptions, NatsError> {
        self.answer(&[])?;
        Ok(ConnectOptions::with_auth_callback(move |nonce| {
            ready(self.answer(&nonce).map_err(AuthError::new))
        }))
    }

    /// Answers the challenge of a server.
    fn answer(&self, nonce: &[u8]) -> Result<Auth, NatsError> {
        let mut auth = Auth::new();
        match self {
            Self::Password(user, password) => {
                (auth.username, auth.password) = (Some(user.clone()), Some(password.clone()));
            }
            Self::Token(token) => auth.token = Some(token.clone()),
            Self::Credentials(path) => with_file("credentials", path, |path| {
                let text = read_to_string(path)?;
                auth.jwt = Some(line(&text, "eyJ", "JWT")?.to_owned());
                auth.signature = Some(key(&text)?.sign(nonce).map_err(io::Error::other)?);
                Ok(())
            })?,
            Self::NKey(path) => with_file("nkey", path, |path| {
                let key = key(&read_to_string(path)?)?;
                auth.nkey = Some(key.public_key());
                auth.signature = Some(key.sign(nonce).map_err(io::Error::other)?);
                Ok(())
            })?,
        }
        Ok(auth)
    }
}

fn key(text: &str) -> io::Result<KeyPair> {
    KeyPair::from_seed(line(text, "SU", "seed")?).map_err(|_| invalid("the seed is damaged".to_owned()))
}

/// Finds a JWT or a seed among the comments that tools write around them.
fn line<'a>(text: &'a str, start: &str, what: &str) -> io::Result<&'a str> {
    let found = text.lines().map(str::trim).find(|line| line.starts_with(start));
    found.ok_or_else(|| invalid(format!("no line begins with {start}, like the {what} of a user")))
}

fn invalid(reason: String) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, reason)
}

/// Reads a file. The error omits a path that may be the secret itself, given in place of its file.
pub(crate) fn with_file<T>(
    parameter: &'static str,
    path: &Path,
    read: impl FnOnce(&Path) -> io::Result<T>,
) -> Result<T, NatsError> {
    read(path).map_err(|source| {
        let has_extension = |known: &&str| path.extension().is_some_and(|found| found == *known);
        let is_path = path.exists()
            || path.has_root()
            || ["creds", "nk", "pem", "crt", "key"].iter().any(has_extension);
        if is_path {
            return NatsError::File { parameter, path: path.to_owned(), source };
        }
        let reason = format!("{source}; pass the path of a file, not its content");
        NatsError::File { parameter, path: "…".into(), source: io::Error::new(source.kind(), reason) }
    })
}
