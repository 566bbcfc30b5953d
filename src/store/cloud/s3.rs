//! Amazon S3 and compatible servers.

pub(super) mod hosts;
mod login;
mod profile;
mod revocation;
mod sdk;

use std::sync::Arc;

use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey as Key};
use object_store::{Certificate, ClientConfigKey as Client, ClientOptions, StaticCredentialProvider};

use self::hosts::Address;
use self::login::{AwsLogin, Source};
use self::profile::Profile;
use self::revocation::RefusalConnector;
use super::Bucket;
use super::connector::Connector;
use super::login_client::LoginClient;
use super::options::{ANONYMOUS, Usual, once, refused};
use super::renewing::Renewing;
use super::settings::{Setting, Settings, keep_one_source, variables};
use crate::digest::Digest;
use crate::store::error::StoreError;
use crate::store::listing::Pages;
use crate::store::login::LoginError;

const USUAL: Usual = Usual {
    cloud: "Amazon S3",
    advice: "use region, endpoint, profile, access_key_id, secret_access_key, session_token, ca_bundle, \
              virtual_hosted_style_request, server_side_encryption, sse_kms_key_id, proxy_url",
};
const KEYS: [Key; 3] = [Key::AccessKeyId, Key::SecretAccessKey, Key::Token];
/// Options of `object_store` that would have no effect. The SDK takes the settings of a container only from variables.
const REFUSED: [Key; 6] = [
    Key::Bucket,
    Key::Client(Client::Timeout),
    Key::ImdsV1Fallback,
    Key::ContainerCredentialsRelativeUri,
    Key::ContainerCredentialsFullUri,
    Key::ContainerAuthorizationTokenFile,
];

/// The bucket called `name`. Options override the variables `AWS_*`, and these override the profile.
pub(super) fn open(name: &str, options: &[(&str, &str)]) -> Result<Bucket, StoreError> {
    let mut settings = variables("AWS_");
    // `object_store` would also take `AWS_TOKEN`, which no tool of AWS sets.
    settings.remove(&Key::Token);
    let token = ["AWS_SESSION_TOKEN", "AWS_SECURITY_TOKEN"].into_iter().find_map(Setting::variable);
    settings.extend(token.map(|token| (Key::Token, token)));
    let mut named = ["AWS_DEFAULT_PROFILE", "AWS_PROFILE"].into_iter().find_map(Setting::variable);
    let mut ca_bundle = None;
    for (option, value) in options {
        let setting = Setting::option(option, value);
        match option.to_ascii_lowercase().trim_start_matches("aws_") {
            "profile" => named = Some(setting),
            "ca_bundle" => ca_bundle = Some(setting),
            // It precedes `Endpoint`, so that the environment cannot prevail over an option.
            "endpoint" | "endpoint_url" => _ = settings.insert(Key::S3Endpoint, setting),
            _ => _ = settings.insert(USUAL.parse(option, |key| REFUSED.contains(key))?, setting),
        }
    }
    keep_one_source(&mut settings, &KEYS);
    connect(name, &mut settings, named, ca_bundle).map_err(|source| refused("s3", name, &settings, source))
}

/// `named` is the option or variable that selects a profile.
fn connect(
    name: &str,
    settings: &mut Settings<Key>,
    named: Option<Setting>,
    ca_bundle: Option<Setting>,
) -> object_store::Result<Bucket> {
    let is_anonymous = settings.get(&Key::SkipSignature).is_some_and(Setting::is_true);
    // A profile in an option outranks keys in variables.
    let is_option = named.as_ref().is_some_and(|named| named.is_option);
    let counts = |found: &&Setting| !is_anonymous && (found.is_option || !is_option);
    let keys = login::keys(|name| settings.get(&name.parse::<Key>().ok()?).filter(counts).cloned())?;
    let profile = match Profile::read(named.as_ref()) {
        Err(error) if (is_anonymous || keys.is_some()) && !is_option => {
            tracing::warn!("no AWS profile is used: {error}");
            Profile::default()
        }
        profile => profile?,
    };
    let region = settings.remove(&Key::Region).or_else(|| settings.remove(&Key::DefaultRegion));
    if let Some(region) = region.or_else(|| profile.get("region")) {
        region.word()?;
        settings.insert(Key::Region, region);
    }
    let endpoint = settings
        .remove(&Key::S3Endpoint)
        .or(settings.remove(&Key::Endpoint))
        .or_else(|| profile.endpoint("s3"));
    if let (Some(used), Some(own)) = (&endpoint, profile.get("endpoint_url"))
        && is_option
        && used.origin.starts_with("AWS_")
        && used.value != own.value
    {
        tracing::warn!(
            "{} takes precedence over {}; unset it, or pass the option endpoint",
            used.origin,
            own.origin
        );
    }
    let endpoint = endpoint.as_ref().map(Setting::endpoint).transpose()?;
    let ca_bundle = ca_bundle.or_else(|| profile.get_or_variable("ca_bundle"));
    let (options, connector) = client_options(settings, ca_bundle)?;

    // Objects are deleted one by one, and not every server or policy allows the request for several.
    let mut builder =
        AmazonS3Builder::new().with_disable_bulk_delete(true).with_client_options(options.clone());
    for (key, setting) in settings.iter().filter(|(key, _)| !KEYS.contains(key)) {
        builder = builder.with_config(*key, &setting.value);
    }
    let is_express = match settings.get(&Key::S3Express) {
        Some(switch) => switch.is_true(),
        None => endpoint.is_none() && hosts::is_directory_bucket(name),
    };
    builder = match endpoint {
        // It prevails over the settings for FIPS and IPv6.
        Some(endpoint) if endpoint.starts_with("http://") => {
            builder.with_endpoint(endpoint).with_allow_http(true)
        }
        Some(endpoint) => builder.with_endpoint(endpoint),
        None if is_express => {
            hosts::ensure_plain_host_is_allowed(&profile)?;
            builder.with_s3_express(true)
        }
        None => at_amazon(builder, name, settings, &profile)?,
    };
    let (mut source, mut renewing) = (ANONYMOUS.to_owned(), None);
    if let Some((keys, origin)) = keys {
        source = origin;
        builder = builder.with_credentials(Arc::new(StaticCredentialProvider::new(keys)));
    } else if !is_anonymous {
        let chosen = Source::choose(settings, &profile, named.as_ref())?;
        source = chosen.to_string();
        let (settings, client) = (settings.clone(), LoginClient::new(options, connector));
        let metadata = client.for_metadata();
        let login = AwsLogin { source: chosen, settings, named, profile, client, metadata };
        builder = builder.with_credentials(renewing.insert(Renewing::new(login, &source)).clone());
    }
    let connector = RefusalConnector { inner: connector, login: renewing };
    let client = super::region::build(builder.with_bucket_name(name).with_retry(once()), connector)?;
    let pages = Pages { client: Arc::new(client.clone()), has_offsets: !is_express };
    let own_address = format!("https://s3.{}", hosts::domain(hosts::region(settings)));
    Ok(Bucket::new(name, endpoint, &own_address, client, pages, source))
}

/// Sends the requests to Amazon's host for the bucket.
fn at_amazon(
    builder: AmazonS3Builder,
    bucket: &str,
    settings: &Settings<Key>,
    profile: &Profile,
) -> Result<AmazonS3Builder, LoginError> {
    let Address { endpoint, is_virtual } = Address::of(bucket, settings, profile)?;
    tracing::debug!("the endpoint of s3://{bucket} is {endpoint}");
    let builder = builder.with_endpoint(endpoint);
    // Otherwise the option stays as it is, so that the builder refuses an invalid value.
    Ok(if is_virtual { builder.with_virtual_hosted_style_request(true) } else { builder })
}

/// The options of all HTTP clients: for the store, and for the services that issue credentials.
fn client_options(
    settings: &Settings<Key>,
    ca_bundle: Option<Setting>,
) -> Result<(ClientOptions, Connector), LoginError> {
    let options = settings.iter().fold(ClientOptions::new(), |options, (key, setting)| match key {
        Key::Client(key) => options.with_config(*key, &setting.value),
        _ => options,
    });
    let Some(file) = ca_bundle.filter(|file| !file.value.is_empty()) else {
        return Ok((options, Connector::default()));
    };
    let bundle = file.read()?;
    let certificates = Certificate::from_pem_bundle(bundle.as_bytes()).unwrap_or_default();
    if certificates.is_empty() {
        return Err(
            file.error(&format!("names {}, which has no valid certificate in PEM format", file.value))
        );
    }
    let connector = Connector { ca_bundle: Some(Digest::of(bundle.as_bytes())) };
    Ok((certificates.into_iter().fold(options, ClientOptions::with_root_certificate), connector))
}
