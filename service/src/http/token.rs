//! The tokens that requests must have.

use std::env;
use std::path::PathBuf;

use axum::http::header::{AUTHORIZATION, CACHE_CONTROL, VARY};
use axum::http::{HeaderMap, HeaderValue};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use subtle::ConstantTimeEq;

use super::reload::{Reloaded, Reloader, WhileInvalid};
use super::{Grant, HttpConfiguration, TokensFile};
use crate::configuration::{ConfigurationError, Secret, TOKEN_VARIABLE};

/// The token that requests must have, if any. A changed file counts after a second.
#[derive(Clone)]
pub struct Token {
    single: Option<Reloaded<Option<Secret>>>,
    named: Option<Reloaded<TokensFile>>,
}

impl Token {
    /// Reads the token of `configuration`, and the named ones in `tokens_file`.
    pub(crate) fn open(
        configuration: &HttpConfiguration,
        tokens_file: Option<PathBuf>,
        reloader: &Reloader,
    ) -> Result<Self, ConfigurationError> {
        // The variable prevails over the file.
        let file = configuration.token_file.clone().filter(|_| env::var(TOKEN_VARIABLE).is_err());
        let configuration = configuration.clone();
        // This file is invalid only if it is empty or cannot be read.
        let revoke = WhileInvalid::Revoke(Box::new(|_| None));
        let single = reloader
            .follow("http.token_file", Vec::from_iter(file), revoke, move || configuration.token())?;
        let has_single = single.load().is_some();
        let named = tokens_file.map(|file| {
            let path = file.clone();
            let revoke = WhileInvalid::Revoke(Box::new(move |last: &TokensFile| last.still_in(&path)));
            reloader.follow("http.tokens_file", vec![file.clone()], revoke, move || TokensFile::load(&file))
        });
        Ok(Self { single: has_single.then_some(single), named: named.transpose()? })
    }

    pub(crate) fn is_needed(&self) -> bool {
        self.single.is_some() || self.named.is_some()
    }

    /// Returns the rights of a request; `None` if it has no valid token. A token that is in both files has the rights of its name.
    ///
    /// A token comes as a bearer token, or as the password of any user, which browsers ask for.
    pub(crate) fn grant(&self, headers: &HeaderMap) -> Option<Grant> {
        if !self.is_needed() {
            return Some(Grant::Anybody);
        }
        let given = given(headers.get(AUTHORIZATION)?.to_str().ok()?)?;
        if let Some(named) = self.named.as_ref().and_then(|file| file.load().find(&given)) {
            return Some(Grant::Named(named));
        }
        let single = self.single.as_ref()?.load();
        // The time of the comparison does not depend on the number of equal characters.
        let is_equal = given.as_slice().ct_eq(Option::as_ref(&single)?.expose().as_bytes());
        bool::from(is_equal).then_some(Grant::Single)
    }

    /// Keeps caches from giving an answer to the holder of another token, or after a revocation. The files that pages load are the same for all.
    pub(crate) fn keep_private(&self, answer: &mut HeaderMap) {
        if self.named.is_some() && answer.get(CACHE_CONTROL).is_none_or(|caching| caching == "no-cache") {
            answer.insert(CACHE_CONTROL, HeaderValue::from_static("private, no-cache"));
            answer.append(VARY, HeaderValue::from_static("authorization"));
        }
    }
}

/// Returns the token in the value of the header `Authorization`.
fn given(value: &str) -> Option<Vec<u8>> {
    let (scheme, value) = value.split_once(' ')?;
    if scheme.eq_ignore_ascii_case("Bearer") {
        return Some(value.trim().as_bytes().to_vec());
    }
    let login = scheme.eq_ignore_ascii_case("Basic").then(|| STANDARD.decode(value.trim()).ok())??;
    let colon = login.iter().position(|byte| *byte == b':')?;
    Some(login[colon + 1..].to_vec())
}
