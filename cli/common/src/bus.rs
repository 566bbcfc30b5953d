//! Opens a message bus by its URL.

use std::sync::Arc;

use anyhow::Result;
use hollowcast::announce::Bus;
use hollowcast_runtime::exit::Usage;

/// Opens the bus at `url`.
pub fn open_url(url: &str) -> Result<Arc<dyn Bus>> {
    match url.split_once("://").map_or("", |(scheme, _)| scheme) {
        "nats" | "tls" => nats(url),
        "kafka" => kafka(url),
        scheme if !scheme.chars().all(char::is_alphanumeric) => {
            Err(Usage("the URL of --bus must begin with nats://, tls:// or kafka://".to_owned()).into())
        }
        // The rest of the URL may contain a password.
        scheme => {
            Err(Usage(format!("the URL of --bus has the scheme {scheme:?}: expected nats, tls or kafka"))
                .into())
        }
    }
}

#[cfg(feature = "nats")]
fn nats(url: &str) -> Result<Arc<dyn Bus>> {
    shared(hollowcast_nats::NatsBus::open(url))
}

#[cfg(not(feature = "nats"))]
fn nats(_url: &str) -> Result<Arc<dyn Bus>> {
    Err(without("nats"))
}

#[cfg(feature = "kafka")]
fn kafka(url: &str) -> Result<Arc<dyn Bus>> {
    shared(hollowcast_kafka::KafkaBus::open(url))
}

#[cfg(not(feature = "kafka"))]
fn kafka(_url: &str) -> Result<Arc<dyn Bus>> {
    Err(without("kafka"))
}

#[cfg(any(feature = "nats", feature = "kafka"))]
fn shared(bus: Result<impl Bus + 'static, impl std::fmt::Display>) -> Result<Arc<dyn Bus>> {
    Ok(Arc::new(bus.map_err(|error| Usage(format!("--bus: {error}")))?))
}

#[cfg(not(all(feature = "nats", feature = "kafka")))]
fn without(feature: &str) -> anyhow::Error {
    Usage(format!("this program was built without the feature `{feature}`, which --bus needs: build it with --features {feature}")).into()
}
