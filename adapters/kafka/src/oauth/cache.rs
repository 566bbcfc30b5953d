//! Decides when a new token is needed.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, SystemTime};

use anyhow::{Result, anyhow};

use super::token::Token;

/// The time between two requests for a token while they fail, or the brokers refuse the tokens.
const RETRY: Duration = Duration::from_secs(5);

/// The token that all clients of a bus or a source share.
#[derive(Default)]
pub(crate) struct TokenCache {
    state: Mutex<State>,
    is_refused: AtomicBool,
}

#[derive(Default)]
struct State {
    token: Option<Arc<Token>>,
    asked_at: Option<SystemTime>,
    /// Why the last request has failed.
    failure: Option<String>,
}

impl TokenCache {
    /// Notes that a broker has refused the login.
    pub(crate) fn invalidate(&self) {
        self.is_refused.store(true, Ordering::Relaxed);
    }

    /// Returns the current token, and calls `fetch` if a new one is due. If that fails, the old one serves until it expires.
    pub(super) fn get(&self, now: SystemTime, fetch: impl FnOnce() -> Result<Token>) -> Result<Arc<Token>> {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        let is_refused = self.is_refused.load(Ordering::Relaxed);
        let pause = match &state.token {
            Some(token) if state.failure.is_none() && is_refused => token.fresh_for.min(RETRY),
            Some(token) if state.failure.is_none() => token.fresh_for,
            _ => RETRY,
        };
        if state.asked_at.is_none_or(|at| now.duration_since(at).unwrap_or_default() >= pause) {
            state.asked_at = Some(now);
            match fetch() {
                Ok(token) => {
                    (state.token, state.failure) = (Some(Arc::new(token)), None);
                    self.is_refused.store(false, Ordering::Relaxed);
                }
                Err(error) => {
                    if state.failure.replace(format!("{error:#}")).is_none() && state.token.is_some() {
                        tracing::warn!(
                            "the OAuth token for Kafka cannot be renewed, trying again: {error:#}"
                        );
                    }
                }
            }
        }
        match (&state.token, &state.failure) {
            (Some(token), None) => Ok(Arc::clone(token)),
            (Some(token), _) if !is_refused && token.expires_at.is_none_or(|at| now < at) => {
                Ok(Arc::clone(token))
            }
            (_, failure) => Err(anyhow!(failure.clone().unwrap_or_default())),
        }
    }
}

#[cfg(test)]
mod tests {
    use anyhow::Context;

    use super::*;

    /// Returns the token or the error at a time when the issuer has `offered`, which lasts 100 seconds.
    fn get(cache: &TokenCache, seconds: u64, offered: Option<&str>) -> String {
        let now = SystemTime::UNIX_EPOCH + Duration::from_secs(seconds);
        let answer = offered.map(|token| format!(r#"{{"access_token":"{token}","expires_in":100}}"#));
        let token = cache.get(now, || Token::parse(answer.context("down")?.as_bytes(), now));
        token.map_or_else(|error| error.to_string(), |token| token.value.clone())
    }

    #[test]
    fn a_token_is_renewed_early_and_outlasts_an_outage_of_its_issuer() {
        let cache = TokenCache::default();
        for (seconds, offered, expected) in [
            (0, Some("a"), "a"),
            (49, Some("b"), "a"),
            (50, Some("b"), "b"),
            (140, None, "b"),
            (150, None, "down"),
            (151, Some("c"), "down"),
            (155, Some("c"), "c"),
        ] {
            assert_eq!(get(&cache, seconds, offered), expected, "after {seconds} s");
        }
    }

    #[test]
    fn a_refused_token_is_replaced_once() {
        let cache = TokenCache::default();
        get(&cache, 0, Some("a"));
        cache.invalidate();
        assert_eq!(get(&cache, 1, Some("b")), "a");
        assert_eq!(get(&cache, 5, Some("b")), "b");
        assert_eq!(get(&cache, 15, Some("c")), "b");
    }
}
