//! Retries of failed requests, with growing, jittered delays.

use std::sync::Arc;
use std::time::Duration;

use backon::{BackoffBuilder, ExponentialBuilder};
use object_store::path::Path;

use super::Dataset;
use super::error::StoreError;
use super::failure::Failure;
use crate::environment::Environment;
use crate::store::dataset::DatasetInternals;
use crate::store::error::NewStoreError;

/// Retries of transient errors of a store (keeps semantics 20).
#[derive(Clone, Debug)]
pub struct RetryOptions {
    /// The time after the first failure in which a request is repeated. Default: 30 s.
    /// That covers a busy store, and a restart of its server.
    pub limit: Duration,
    /// The delay before the second try. It doubles with each further try, and a random part is added. Default: 50 ms.
    pub first_delay: Duration,
    /// The longest delay, without the random part. Default: 2 s.
    pub longest_delay: Duration,
}

impl Default for RetryOptions {
    fn default() -> Self {
        Self {
            limit: Duration::from_secs(30),
            first_delay: Duration::from_millis(50),
            longest_delay: Duration::from_secs(2),
        }
    }
}

impl RetryOptions {
    /// The delays between tries. They end when the next one would exceed [`RetryOptions::limit`], counted from the first failure.
    pub(crate) fn delays(&self, environment: &Environment) -> impl Iterator<Item = Duration> + Send + use<> {
        let (clock, limit, mut failing_since) = (Arc::clone(&environment.clock), self.limit, None);
        let delays =
            ExponentialBuilder::new().with_min_delay(self.first_delay).with_max_delay(self.longest_delay);
        let delays = delays.without_max_times().with_jitter().with_jitter_seed(environment.random.next_u64());
        delays.build().take_while(move |delay| {
            let now = clock.monotonic();
            now.saturating_sub(*failing_since.get_or_insert(now)) + *delay <= limit
        })
    }
}

impl Dataset {
    /// Whether a request that failed like this can succeed a moment later.
    pub(crate) fn is_transient(&self, failure: Failure) -> bool {
        match failure {
            // A request that creates nothing fails with `Exists` only on S3: another one for the object is under way.
            Failure::Transient | Failure::Exists => true,
            // The service that issues credentials does not know a new pod yet, or it is interrupted.
            Failure::NoCredentials(_) => self.store().is_used_by_pod || self.store().outage.has_served(),
            // A server that has worked has an outage until its certificate is renewed.
            _ => failure.is_of_tls() && self.store().outage.has_served(),
        }
    }

    /// Runs `operation` on the object or folder at `path` until it succeeds, fails permanently, or has failed for too long.
    pub(crate) async fn retry<T, F>(
        &self,
        path: &Path,
        mut operation: impl FnMut() -> F,
    ) -> Result<T, StoreError>
    where
        F: Future<Output = Result<T, object_store::Error>>,
    {
        self.report_hung_mount();
        let clock = &self.environment().clock;
        let begun = clock.monotonic();
        let mut delays = self.retries().delays(self.environment());
        let (mut tries, _request) = (0, self.traffic.open_request());
        loop {
            tries += 1;
            let error = match operation().await {
                Ok(value) => {
                    self.report_success();
                    self.traffic.note_arrival();
                    return Ok(value);
                }
                Err(error) => error,
            };
            let failure = Failure::of(&error);
            let is_transient = self.is_transient(failure);
            let delay = if is_transient { delays.next() } else { None };
            let Some(delay) = delay else {
                let object = self.store().describe(path);
                return Err(match is_transient && failure.is_of_tls() {
                    true => StoreError::Unavailable { object, tries, source: error.into() },
                    false => StoreError::new(object, tries, error),
                });
            };
            tracing::debug!(%path, tries, ?delay, %error, "request failed, trying again");
            self.report_failure(begun, &error);
            clock.sleep(delay).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;
    use crate::environment::SeededRandom;
    use crate::store::dataset::DatasetInternals;
    use crate::store::objects::DatasetObjects;
    use crate::store::{ObjectName, Store};

    #[tokio::test]
    async fn credentials_that_were_there_before_will_be_there_again_semantics_20() {
        let dataset = Store::memory().dataset("movies").expect("a name");
        let missing = Failure::NoCredentials("log in");
        assert!(!dataset.is_transient(missing));
        dataset.put(&ObjectName::HeartbeatHint, Bytes::new()).await.expect("puts");
        assert!(dataset.is_transient(missing));
    }

    #[test]
    fn delays_double_and_have_a_random_part_of_up_to_their_own_length() {
        let environment = Environment { random: Arc::new(SeededRandom::new(1)), ..Environment::system() };
        let options = RetryOptions { limit: Duration::MAX, ..RetryOptions::default() };
        let delays = || options.delays(&environment).take(8).map(|delay| delay.as_millis()).collect();
        let (one, other): (Vec<_>, Vec<_>) = (delays(), delays());
        assert_ne!(one, other);
        let again = Environment { random: Arc::new(SeededRandom::new(1)), ..Environment::system() };
        assert!(options.delays(&again).take(8).map(|delay| delay.as_millis()).eq(one.iter().copied()));
        for (delay, least) in one.iter().zip([50, 100, 200, 400, 800, 1600, 2000, 2000]) {
            assert!((least..=2 * least).contains(delay), "{one:?}");
        }
    }

    #[test]
    fn the_largest_limit_retries_without_end() {
        let environment = Environment::system();
        std::thread::sleep(Duration::from_millis(1));
        let options = RetryOptions { limit: Duration::MAX, ..RetryOptions::default() };
        assert_eq!(options.delays(&environment).take(100).count(), 100);
    }

    #[tokio::test(start_paused = true)]
    async fn a_wrong_certificate_fails_at_once_unless_the_server_has_worked() {
        let dataset =
            Store::memory().dataset("movies").unwrap().with_environment(crate::store::faulty::environment(1));
        let request = || async {
            let source = "invalid peer certificate: UnknownIssuer".into();
            Err::<(), _>(object_store::Error::Generic { store: "S3", source })
        };
        assert!(matches!(dataset.retry(dataset.root(), request).await, Err(StoreError::Refused { .. })));
        dataset.report_success();
        assert!(matches!(
            dataset.retry(dataset.root(), request).await,
            Err(StoreError::Unavailable { tries: 2.., .. })
        ));
    }
}
