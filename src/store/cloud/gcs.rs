//! Google Cloud Storage.

use object_store::ClientConfigKey as Client;
use object_store::gcp::{GoogleCloudStorageBuilder, GoogleConfigKey as Key};

use super::Bucket;
use super::connector::Connector;
use super::options::{Usual, once, refused};
use crate::store::error::StoreError;

const USUAL: Usual = Usual {
    cloud: "Google Cloud Storage",
    advice: "use service_account, service_account_key, application_credentials, endpoint, skip_signature, proxy_url",
};

/// The bucket called `name`. Credentials come from the variables `GOOGLE_*`, the application default credentials of `gcloud`, or the metadata of
/// the machine.
pub(super) fn open(name: &str, options: &[(&str, &str)]) -> Result<Bucket, StoreError> {
    configure(GoogleCloudStorageBuilder::from_env(), name, options)
}

fn configure(
    mut builder: GoogleCloudStorageBuilder,
    name: &str,
    options: &[(&str, &str)],
) -> Result<Bucket, StoreError> {
    for (option, value) in options {
        let is_fixed = |key: &Key| matches!(key, Key::Bucket | Key::Client(Client::Timeout));
        // The same name as for the other clouds.
        let option = if option.eq_ignore_ascii_case("endpoint") { "base_url" } else { option };
        builder = builder.with_config(USUAL.parse(option, is_fixed)?, *value);
    }
    let endpoint = builder.get_config_value(&Key::BaseUrl);
    let builder = builder.with_bucket_name(name).with_http_connector(Connector).with_retry(once());
    let client = builder.build().map_err(|source| refused("gs", name, source))?;
    Bucket::new(name, endpoint.as_deref(), "https://storage.googleapis.com", client)
}
