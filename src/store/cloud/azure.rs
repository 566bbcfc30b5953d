//! Azure Blob Storage.

use object_store::ClientConfigKey as Client;
use object_store::azure::{AzureConfigKey as Key, MicrosoftAzureBuilder};

use super::Bucket;
use super::connector::Connector;
use super::options::{Usual, once, refused};
use crate::store::error::StoreError;

const USUAL: Usual = Usual {
    cloud: "Azure Blob Storage",
    advice: "use account_name, account_key, sas_token, client_id, client_secret, tenant_id, use_azure_cli, endpoint, \
              use_emulator, proxy_url",
};

/// The container called `name`. Account and credentials come from the variables `AZURE_*`, which include the workload identity of Kubernetes, or
/// from the managed identity of the machine.
pub(super) fn open(name: &str, options: &[(&str, &str)]) -> Result<Bucket, StoreError> {
    let mut builder = MicrosoftAzureBuilder::from_env();
    // The names that Azure's own command line reads.
    for (variable, key) in
        [("AZURE_STORAGE_ACCOUNT", Key::AccountName), ("AZURE_STORAGE_KEY", Key::AccessKey)]
    {
        if let (None, Ok(value)) = (builder.get_config_value(&key), std::env::var(variable)) {
            builder = builder.with_config(key, value);
        }
    }
    configure(builder, name, options)
}

fn configure(
    mut builder: MicrosoftAzureBuilder,
    name: &str,
    options: &[(&str, &str)],
) -> Result<Bucket, StoreError> {
    for (option, value) in options {
        let is_fixed = |key: &Key| matches!(key, Key::ContainerName | Key::Client(Client::Timeout));
        builder = builder.with_config(USUAL.parse(option, is_fixed)?, *value);
    }
    let is_emulator = builder.get_config_value(&Key::UseEmulator).is_some_and(|value| is_true(&value));
    let account = builder.get_config_value(&Key::AccountName);
    let Some(account) = account.or_else(|| is_emulator.then(|| "devstoreaccount1".to_owned())) else {
        return Err(StoreError::url(
            format!("az://{name}"),
            "the storage account is missing; set AZURE_STORAGE_ACCOUNT_NAME or the option account_name",
        ));
    };
    let endpoint = match is_emulator {
        true => {
            Some(std::env::var("AZURITE_BLOB_STORAGE_URL").unwrap_or("http://127.0.0.1:10000".to_owned()))
        }
        false => builder.get_config_value(&Key::Endpoint),
    };
    if endpoint.as_ref().is_some_and(|endpoint| endpoint.starts_with("http://")) {
        builder = builder.with_allow_http(true);
    }
    let builder = builder.with_container_name(name).with_http_connector(Connector).with_retry(once());
    let client = builder.build().map_err(|source| refused("az", name, source))?;
    // A custom endpoint can serve several accounts.
    let endpoint = endpoint.map(|endpoint| format!("{}/{account}", endpoint.trim_end_matches('/')));
    Bucket::new(name, endpoint.as_deref(), &format!("https://{account}.blob.core.windows.net"), client)
}

/// Reads a switch as `object_store` does.
fn is_true(value: &str) -> bool {
    ["1", "true", "on", "yes", "y"].iter().any(|word| value.eq_ignore_ascii_case(word))
}
