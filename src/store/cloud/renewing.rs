//! Caches credentials, and renews them before they expire.

use std::fmt;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use arc_swap::ArcSwapOption;
use async_trait::async_trait;
use object_store::CredentialProvider;
use tokio::sync::Mutex;

use crate::store::login::LoginError;

/// How often keys in a file are read again.
pub(super) const RELOAD_FILE: Duration = Duration::from_secs(1);
/// How long before their expiry credentials are renewed. Metadata services have new ones by then.
const MARGIN: Duration = Duration::from_secs(240);
/// The shortest time between two renewals, also of credentials that have expired by the clock of this host.
const SHORTEST: Duration = Duration::from_millis(250);
/// The pause after a failed renewal, while the old credentials are still valid.
const PAUSE: Duration = Duration::from_secs(10);
/// The longest time of a login. An external program may wait for its user.
const LONGEST: Duration = Duration::from_secs(120);

/// How long credentials can be used. Times are those of the wall clock, which keeps running while a laptop sleeps.
#[derive(Clone, Copy)]
pub(super) enum Lifetime {
    Until(SystemTime),
    /// They state no expiry, but may be replaced at their source.
    Unknown {
        reload_after: Duration,
    },
}

/// A way to get credentials.
#[async_trait]
pub(super) trait Login: Send + Sync {
    type Credential: Send + Sync;

    async fn log_in(&self) -> Result<(Self::Credential, Lifetime), LoginError>;
}

/// Gives the credentials of a [`Login`] to all requests of a store.
pub(super) struct Renewing<L: Login> {
    login: L,
    /// Names the login in messages.
    source: String,
    cached: ArcSwapOption<Cached<L::Credential>>,
    /// Locked during a login. Requests that have waited for it share its error.
    last_failure: Mutex<Option<(Instant, LoginError)>>,
}

struct Cached<C> {
    credential: Arc<C>,
    lifetime: Lifetime,
    renewal: SystemTime,
}

impl<L: Login> Renewing<L> {
    pub(super) fn new(login: L, source: &str) -> Arc<Self> {
        let (cached, last_failure) = (ArcSwapOption::empty(), Mutex::new(None));
        Arc::new(Self { login, source: source.to_owned(), cached, last_failure })
    }

    /// Brings the next renewal forward, because the store has refused a request.
    #[cfg(feature = "s3")]
    pub(super) fn renew_early(&self) {
        /// A missing permission causes refusals too, and must not cause a login for each request.
        const DELAY: Duration = Duration::from_secs(30);
        self.cached.rcu(|cached| {
            let old = cached.as_ref()?;
            let renewal = old.renewal.min(SystemTime::now() + DELAY);
            Some(Arc::new(Cached {
                credential: Arc::clone(&old.credential),
                lifetime: old.lifetime,
                renewal,
            }))
        });
    }

    fn fresh(&self) -> Option<Arc<L::Credential>> {
        let cached = self.cached.load_full()?;
        (SystemTime::now() < cached.renewal).then(|| Arc::clone(&cached.credential))
    }

    fn unexpired(&self) -> Option<(Arc<L::Credential>, Lifetime)> {
        let cached = self.cached.load_full()?;
        let has_expired = matches!(cached.lifetime, Lifetime::Until(end) if end <= SystemTime::now());
        (!has_expired).then(|| (Arc::clone(&cached.credential), cached.lifetime))
    }

    async fn renew(&self) -> Result<Arc<L::Credential>, LoginError> {
        let issued = tokio::time::timeout(LONGEST, self.login.log_in()).await;
        let issued =
            issued.unwrap_or_else(|_| Err(LoginError::transient(format!("no answer in {LONGEST:?}"))));
        let ((credential, lifetime), longest) = match issued {
            Ok((credential, lifetime)) => ((Arc::new(credential), lifetime), Duration::MAX),
            Err(mut error) => {
                error.reason = format!("cannot get credentials from {}: {}", self.source, error.reason);
                let Some(old) = self.unexpired() else { return Err(error) };
                tracing::warn!("{error}; the previous credentials stay in use until they expire");
                (old, PAUSE)
            }
        };
        let now = SystemTime::now();
        let renewal = now + lifetime.time_to_renewal(now).min(longest);
        self.cached.store(Some(Arc::new(Cached { credential: Arc::clone(&credential), lifetime, renewal })));
        Ok(credential)
    }
}

impl Lifetime {
    fn time_to_renewal(self, now: SystemTime) -> Duration {
        match self {
            Self::Unknown { reload_after } => reload_after,
            Self::Until(end) => {
                let left = end.duration_since(now).unwrap_or_default();
                left.saturating_sub(MARGIN).max(left / 2).max(SHORTEST)
            }
        }
    }
}

#[async_trait]
impl<L: Login> CredentialProvider for Renewing<L> {
    type Credential = L::Credential;

    async fn get_credential(&self) -> object_store::Result<Arc<L::Credential>> {
        if let Some(fresh) = self.fresh() {
            return Ok(fresh);
        }
        let asked = Instant::now();
        let mut last_failure = match (self.last_failure.try_lock(), self.unexpired()) {
            (Ok(guard), _) => guard,
            (Err(_), Some((old, _))) => return Ok(old),
            (Err(_), None) => self.last_failure.lock().await,
        };
        if let Some(fresh) = self.fresh() {
            return Ok(fresh);
        }
        if let Some((_, error)) = last_failure.as_ref().filter(|(failed, _)| *failed > asked) {
            return Err(error.clone().into());
        }
        Ok(self.renew().await.inspect_err(|error| *last_failure = Some((Instant::now(), error.clone())))?)
    }
}

impl<L: Login> fmt::Debug for Renewing<L> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.source)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use futures::future::join_all;

    use super::*;

    /// Issues the number of each login, except that the first and the third fail.
    struct Counting(AtomicU32);

    #[async_trait]
    impl Login for Counting {
        type Credential = u32;

        async fn log_in(&self) -> Result<(u32, Lifetime), LoginError> {
            tokio::task::yield_now().await;
            match self.0.fetch_add(1, Ordering::SeqCst) + 1 {
                1 | 3 => Err(LoginError::new("refused")),
                number => Ok((number, Lifetime::Unknown { reload_after: Duration::ZERO })),
            }
        }
    }

    #[tokio::test]
    async fn requests_share_a_login_and_keep_valid_credentials_while_it_runs_or_fails() {
        let cache = Renewing::new(Counting(AtomicU32::new(0)), "a test");
        for expected in [&[None, None, None][..], &[Some(2)], &[Some(2)], &[Some(4), Some(2), Some(2)]] {
            let found = join_all(expected.iter().map(|_| cache.get_credential())).await;
            assert_eq!(
                found.iter().map(|found| found.as_deref().ok().copied()).collect::<Vec<_>>(),
                expected
            );
        }
    }

    #[test]
    fn short_lived_credentials_are_renewed_halfway() {
        let now = SystemTime::now();
        for (seconds, expected_ms) in [(3600, 3_360_000), (60, 30_000), (0, 250)] {
            let lifetime = Lifetime::Until(now + Duration::from_secs(seconds));
            assert_eq!(lifetime.time_to_renewal(now).as_millis(), expected_ms);
        }
    }
}
