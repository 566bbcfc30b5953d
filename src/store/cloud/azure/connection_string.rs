//! Connection strings, as the Azure portal shows them.

use std::collections::HashMap;

use object_store::azure::AzureConfigKey as Key;

use crate::store::cloud::settings::{Setting, Settings};
use crate::store::login::LoginError;

/// The account, endpoint and credentials that `text` states.
pub(super) fn parse(text: &Setting) -> Result<Settings<Key>, LoginError> {
    let invalid = || {
        text.error("is not a connection string; expected AccountName=…;AccountKey=… or BlobEndpoint=…;SharedAccessSignature=…")
    };
    let parts = text.value.trim_matches(['"', '\'']).split(';').filter(|part| !part.trim().is_empty());
    let parts = parts.map(|part| {
        part.split_once('=').map(|(name, value)| (name.trim().to_ascii_lowercase(), value.trim()))
    });
    let parts: HashMap<_, _> = parts.collect::<Option<_>>().ok_or_else(invalid)?;
    let get = |name: &str| parts.get(name).copied().filter(|value| !value.is_empty());
    let setting = |value: &str| Setting { value: value.to_owned(), ..text.clone() };
    if let Some(switch) = get("usedevelopmentstorage").map(setting).filter(Setting::is_true) {
        return Ok([(Key::UseEmulator, switch)].into());
    }
    let account = get("accountname").or_else(|| account_of(get("blobendpoint")?)).ok_or_else(invalid)?;
    let (protocol, suffix) = (
        get("defaultendpointsprotocol").unwrap_or("https"),
        get("endpointsuffix").unwrap_or("core.windows.net"),
    );
    let derived = format!("{protocol}://{account}.blob.{suffix}");
    let endpoint = get("blobendpoint").unwrap_or(&derived).trim_end_matches('/');
    let credential = match (get("accountkey"), get("sharedaccesssignature")) {
        (Some(key), _) => (Key::AccessKey, setting(key)),
        (None, token) => (Key::SasKey, setting(token.ok_or_else(invalid)?)),
    };
    let mut settings = Settings::from([(Key::AccountName, setting(account)), credential]);
    // A dataset must keep its identity, however a process logs in.
    if endpoint != super::own_address(account) {
        settings.insert(Key::Endpoint, setting(endpoint));
    }
    Ok(settings)
}

/// Emulators have the account in the path, and Azure in the host name.
fn account_of(endpoint: &str) -> Option<&str> {
    let (_, place) = endpoint.trim_end_matches('/').split_once("://")?;
    place.split('/').nth(1).or_else(|| place.split(['.', ':']).next())
}
