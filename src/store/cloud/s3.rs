//! Amazon S3 and compatible servers.

use object_store::ClientConfigKey as Client;
use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey as Key};

use super::Bucket;
use super::ca_bundle::CaBundle;
use super::options::{Usual, once, refused};
use crate::store::error::StoreError;

const USUAL: Usual = Usual {
    cloud: "Amazon S3",
    advice: "use region, endpoint, access_key_id, secret_access_key, session_token, virtual_hosted_style_request, \
              server_side_encryption, sse_kms_key_id, proxy_url",
};

/// The bucket called `name`. Credentials come from the variables `AWS_*`, which include the web identity of a Kubernetes service account, or
/// from the metadata of the machine.
pub(super) fn open(name: &str, options: &[(&str, &str)]) -> Result<Bucket, StoreError> {
    // Objects are deleted one by one, and not every server or policy allows the request for several.
    configure(AmazonS3Builder::from_env().with_disable_bulk_delete(true), name, options)
}

fn configure(
    mut builder: AmazonS3Builder,
    name: &str,
    options: &[(&str, &str)],
) -> Result<Bucket, StoreError> {
    for (option, value) in options {
        let is_fixed = |key: &Key| matches!(key, Key::Bucket | Key::Client(Client::Timeout));
        let key = match USUAL.parse(option, is_fixed)? {
            // It precedes `Endpoint`, so that the environment cannot prevail over an option.
            Key::Endpoint => Key::S3Endpoint,
            key => key,
        };
        builder = builder.with_config(key, *value);
    }
    let endpoint = [Key::S3Endpoint, Key::Endpoint].iter().find_map(|key| builder.get_config_value(key));
    if endpoint.as_ref().is_some_and(|endpoint| endpoint.starts_with("http://")) {
        builder = builder.with_allow_http(true);
    }
    let builder = builder.with_bucket_name(name).with_retry(once());
    let client = CaBundle::read("AWS_CA_BUNDLE", std::env::var("AWS_CA_BUNDLE").ok().as_deref())
        .and_then(|connector| super::region::build(builder, connector))
        .map_err(|source| refused("s3", name, source))?;
    Bucket::new(name, endpoint.as_deref(), "https://s3.amazonaws.com", client)
}
