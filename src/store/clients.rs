//! HTTP clients, which all stores with the same settings for connections share.
//!
//! Building a client reads all certificates of the system. A client has no credentials: each store signs its own requests.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use tokio::runtime::{Handle, Id};

use super::timeouts::DOUBLINGS;
use crate::digest::Digest;
use crate::workers::Registry;

/// A client with its connection pool.
#[derive(Debug)]
pub(super) struct SharedClient<C> {
    client: C,
    /// The only runtime that may use it. A connection works only while the runtime that opened it runs.
    runtime: OnceLock<Id>,
}

/// The clients of one store: one for each factor of the timeouts, because those of a client are fixed. Each is built when it is needed.
#[derive(Debug)]
pub(super) struct Clients<C: 'static> {
    registry: &'static Registry<SharedClient<C>>,
    settings: Digest,
    shared: [OnceLock<Arc<SharedClient<C>>>; DOUBLINGS + 1],
    /// For other runtimes than that of the shared client.
    own: [OnceLock<C>; DOUBLINGS + 1],
}

impl<C> Clients<C> {
    /// `settings` describes all that the clients are built from, except for environment variables.
    pub(super) fn new(registry: &'static Registry<SharedClient<C>>, settings: &str) -> Self {
        let (shared, own) = Default::default();
        Self { registry, settings: Digest::of(settings.as_bytes()), shared, own }
    }

    pub(super) fn get<E>(&self, factor: u32, build: impl Fn() -> Result<C, E>) -> Result<&C, E> {
        let (at, runtime) = (factor.ilog2() as usize, Handle::try_current().ok().map(|handle| handle.id()));
        let shared = get_or_build(&self.shared[at], || {
            let name = format!("{} {} {factor} {runtime:?}", self.settings, environment());
            let share =
                |client| self.registry.share(&name, SharedClient { client, runtime: OnceLock::new() });
            self.registry.get(&name).map_or_else(|| build().map(share), Ok)
        })?;
        if runtime.is_none_or(|runtime| *shared.runtime.get_or_init(|| runtime) == runtime) {
            return Ok(&shared.client);
        }
        get_or_build(&self.own[at], build)
    }
}

fn get_or_build<T, E>(slot: &OnceLock<T>, build: impl FnOnce() -> Result<T, E>) -> Result<&T, E> {
    slot.get().map_or_else(|| build().map(|built| slot.get_or_init(|| built)), Ok)
}

/// Identifies the proxies and certificates that a new client would take from environment variables.
fn environment() -> Digest {
    let variables = std::env::vars_os().filter(|(name, _)| {
        let name = name.to_string_lossy().to_ascii_uppercase();
        name.ends_with("_PROXY") || name.starts_with("SSL_CERT_")
    });
    let version = |path| std::fs::metadata(path).ok().map(|file| (file.len(), file.modified().ok()));
    let variables: BTreeMap<_, _> =
        variables.map(|(name, value)| (name, (value.clone(), version(value)))).collect();
    Digest::of(format!("{variables:?}").as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    static REGISTRY: Registry<SharedClient<u32>> = Registry::new();

    /// Returns the client, which is `new` if it has to be built.
    fn client(clients: &Clients<u32>, factor: u32, new: u32) -> u32 {
        *clients.get(factor, || Ok::<_, ()>(new)).unwrap()
    }

    #[tokio::test]
    async fn stores_with_equal_settings_build_one_client() {
        let [one, same, other] = ["a", "a", "b"].map(|settings| Clients::new(&REGISTRY, settings));
        assert!(one.get(1, || Err(())).is_err());
        assert_eq!(
            [client(&one, 1, 1), client(&same, 1, 2), client(&other, 1, 3), client(&same, 2, 4)],
            [1, 1, 3, 4]
        );
    }

    #[test]
    fn a_shared_client_serves_one_runtime() {
        let [one, other] = ["c", "c"].map(|settings| Clients::new(&REGISTRY, settings));
        assert_eq!([client(&one, 1, 1), client(&other, 1, 2)], [1, 1]);
        let [first, second] =
            [(); 2].map(|()| tokio::runtime::Builder::new_current_thread().build().unwrap());
        assert_eq!(first.block_on(async { client(&one, 1, 3) }), 1);
        assert_eq!(second.block_on(async { client(&other, 1, 4) }), 4);
        assert_eq!(first.block_on(async { client(&other, 1, 5) }), 1);
    }
}
