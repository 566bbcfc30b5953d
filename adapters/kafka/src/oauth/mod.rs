//! SASL OAUTHBEARER: gets tokens, and gives them to the clients.
//!
//! The token callback of the crate `rdkafka` does not suffice. It never runs for an admin client or while a request
//! blocks, and it cannot send the SASL extensions that Confluent Cloud requires.

mod cache;
mod source;
mod token;

use std::ffi::CString;
use std::sync::Arc;
use std::thread;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Result, ensure};
use hollowcast::internal::tasks;
use rdkafka::bindings::rd_kafka_oauthbearer_set_token;
use rdkafka::types::RDKafkaRespErr;

use crate::KafkaError;
use crate::client::KafkaClient;
use crate::settings::Settings;
pub(crate) use cache::TokenCache;
pub(crate) use source::TokenSource;
use token::Token;

/// Time between looks for a newer token.
const PAUSE: Duration = Duration::from_millis(500);
/// The lifetime that librdkafka is told. It only schedules the unused callback.
const LIFETIME: Duration = Duration::from_hours(24);

/// Gives `client` its first token, and starts a thread that renews it until the client is dropped.
pub(crate) fn supply_tokens(client: &Arc<impl KafkaClient>, settings: Settings) -> Result<(), KafkaError> {
    let failed = |error: anyhow::Error| KafkaError::Token { cause: format!("{error:#}") };
    let current = move || settings.tokens.get(SystemTime::now(), || source::fetch(&settings.properties()?));
    let mut given = current().map_err(failed)?;
    set_token(&**client, &given).map_err(failed)?;
    let client = Arc::downgrade(client);
    let renew = move || {
        while client.strong_count() > 0 {
            // Without a new token, open connections still work. The next client reports the cause.
            if let Ok(token) = current()
                && !Arc::ptr_eq(&token, &given)
                && client.upgrade().is_some_and(|client| set_token(&*client, &token).is_ok())
            {
                given = token;
            }
            thread::sleep(PAUSE);
        }
    };
    tasks::spawn_thread("kafka-tokens", renew).map_err(|error| failed(error.into()))
}

#[allow(unsafe_code)]
fn set_token(client: &impl KafkaClient, token: &Token) -> Result<()> {
    let value = CString::new(token.value.as_str())?;
    let extensions =
        token.extensions.iter().map(|it| CString::new(it.as_str())).collect::<Result<Vec<_>, _>>()?;
    let mut pointers: Vec<_> = extensions.iter().map(|it| it.as_ptr()).collect();
    let expiry_ms = (SystemTime::now() + LIFETIME).duration_since(UNIX_EPOCH)?.as_millis() as i64;
    let mut message = [0; 256];
    // SAFETY: The borrow keeps the client alive, and librdkafka allows this call on any thread. All strings end with NUL
    // and outlive the call, which copies them. Both arrays are passed with their lengths.
    let code = unsafe {
        rd_kafka_oauthbearer_set_token(
            client.base().native_ptr(),
            value.as_ptr(),
            expiry_ms,
            c"hollowcast".as_ptr(),
            pointers.as_mut_ptr(),
            pointers.len(),
            message.as_mut_ptr(),
            message.len(),
        )
    };
    // The message would quote the value.
    ensure!(
        code == RDKafkaRespErr::RD_KAFKA_RESP_ERR_NO_ERROR,
        "`sasl.oauthbearer.extensions` must be NAME=VALUE,… with only letters in each name"
    );
    Ok(())
}
