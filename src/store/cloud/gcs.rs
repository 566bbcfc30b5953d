//! Google Cloud Storage.

mod key_file;
mod login;

use std::path::Path;
use std::sync::Arc;

use arc_swap::ArcSwapOption;
use object_store::gcp::{GoogleCloudStorageBuilder as Builder, GoogleConfigKey as Key};
use object_store::{ClientConfigKey as Client, ClientOptions};
use serde_json::Value;

use self::key_file::KeyFile;
use self::login::{GoogleLogin, read_json};
use super::Bucket;
use super::connector::Connector;
use super::login_client::LoginClient;
use super::options::{ANONYMOUS, Usual, once, refused};
use super::renewing::Renewing;
use super::settings::{Setting, Settings, keep_one_source, variables};
use crate::store::error::StoreError;
use crate::store::listing::Pages;
use crate::store::login::LoginError;

const USUAL: Usual = Usual {
    cloud: "Google Cloud Storage",
    advice: "use service_account, service_account_key, application_credentials, bearer_token, endpoint, skip_signature, proxy_url",
};
const CREDENTIALS: [Key; 4] =
    [Key::BearerToken, Key::ServiceAccount, Key::ServiceAccountKey, Key::ApplicationCredentials];

/// The bucket called `name`. Credentials come from the variables `GOOGLE_*`, the application default credentials of `gcloud`, or the metadata of
/// the machine.
pub(super) fn open(name: &str, options: &[(&str, &str)]) -> Result<Bucket, StoreError> {
    let mut settings = variables("GOOGLE_");
    // `object_store` reads this variable, but in a pod it usually holds the name of a Kubernetes account.
    if let Some(file) = Setting::variable("SERVICE_ACCOUNT")
        && read_json(&file).is_ok_and(|json| json["private_key"].is_string())
    {
        settings.entry(Key::ServiceAccount).or_insert(file);
    }
    let is_fixed = |key: &Key| matches!(key, Key::Bucket | Key::Client(Client::Timeout));
    for (option, value) in options {
        // The same name as for the other clouds.
        let key = if option.eq_ignore_ascii_case("endpoint") { "base_url" } else { option };
        settings.insert(USUAL.parse(key, is_fixed)?, Setting::option(option, value));
    }
    keep_one_source(&mut settings, &CREDENTIALS);
    connect(name, &settings).map_err(|source| refused("gs", name, &settings, source))
}

fn connect(name: &str, settings: &Settings<Key>) -> object_store::Result<Bucket> {
    // Objects are deleted one by one, and not every server has the request for several.
    let (mut builder, mut options) = (Builder::new().with_disable_bulk_delete(true), ClientOptions::new());
    for (key, setting) in settings.iter().filter(|(key, _)| !CREDENTIALS.contains(key)) {
        builder = builder.with_config(*key, &setting.value);
        if let Key::Client(key) = key {
            options = options.with_config(*key, &setting.value);
        }
    }
    let endpoint = settings.get(&Key::BaseUrl).map(Setting::endpoint).transpose()?;
    if let Some(endpoint) = endpoint {
        builder = builder.with_config(Key::BaseUrl, endpoint.trim_end_matches('/'));
    }
    let (builder, source) =
        with_credentials(builder, settings, LoginClient::new(options, Connector::default()))?;
    let client = builder
        .with_bucket_name(name)
        .with_http_connector(Connector::default())
        .with_retry(once())
        .build()?;
    let pages = Pages { client: Arc::new(client.clone()), has_offsets: true };
    Ok(Bucket::new(name, endpoint, "https://storage.googleapis.com", client, pages, source))
}

/// Gives `builder` its credentials, and describes their source.
fn with_credentials(
    builder: Builder,
    settings: &Settings<Key>,
    client: LoginClient,
) -> Result<(Builder, String), LoginError> {
    if settings.get(&Key::SkipSignature).is_some_and(Setting::is_true) {
        // Without a token, `object_store` would read the file of `gcloud`.
        return Ok((builder.with_bearer_token(""), ANONYMOUS.to_owned()));
    }
    let file = match CREDENTIALS.map(|key| settings.get(&key)) {
        [Some(token), ..] => return Ok((builder.with_bearer_token(token.word()?), token.origin.clone())),
        [_, Some(file), Some(key), _] => {
            return Err(file.error(&format!("and {} are both set; keep one", key.origin)));
        }
        [_, _, Some(key), _] => {
            return with_key(builder, &serde_json::from_str(&key.value).unwrap_or_default(), key);
        }
        [_, file, _, default] => file.or(default).cloned().or_else(file_of_gcloud),
    };
    let (source, login) = match file {
        None => (
            "the service account of the machine (metadata server)".to_owned(),
            GoogleLogin::Machine(client.for_metadata()),
        ),
        Some(file) => {
            let json = read_json(&file)?;
            let kind = json["type"].as_str().unwrap_or("service_account");
            let source = format!("{} ({kind})", file.origin);
            let login = match kind {
                // A pipe can be read only once.
                "service_account" if !Path::new(&file.value).is_file() => {
                    return with_key(builder, &json, &file);
                }
                "service_account" => {
                    let (builder, source) = with_key(builder, &json, &file)?;
                    return Ok((
                        builder.with_credentials(Renewing::new(KeyFile::open(file)?, &source)),
                        source,
                    ));
                }
                "authorized_user" | "external_account_authorized_user" => GoogleLogin::User { file, client },
                "external_account" | "impersonated_service_account" => {
                    GoogleLogin::Keyless { file, session: ArcSwapOption::empty() }
                }
                _ => {
                    return Err(file.error(&format!(
                        "has the unsupported type {kind:?}; pass a token in GOOGLE_BEARER_TOKEN instead"
                    )));
                }
            };
            (source, login)
        }
    };
    Ok((builder.with_credentials(Renewing::new(login, &source)), source))
}

fn with_key(builder: Builder, json: &Value, setting: &Setting) -> Result<(Builder, String), LoginError> {
    let [Some(account), Some(_), Some(_)] =
        ["client_email", "private_key", "private_key_id"].map(|name| json[name].as_str())
    else {
        return Err(setting.error("is not the key of a service account; expected JSON with client_email, private_key and private_key_id"));
    };
    Ok((builder.with_service_account_key(json.to_string()), format!("{} (key of {account})", setting.origin)))
}

/// The file that `gcloud auth application-default login` has written.
fn file_of_gcloud() -> Option<Setting> {
    let folder = Setting::variable("CLOUDSDK_CONFIG").map(|folder| folder.value.into());
    let folder = folder.or_else(|| Some(std::env::home_dir()?.join(".config/gcloud")))?;
    let path = Some(folder.join("application_default_credentials.json")).filter(|path| path.exists())?;
    Some(Setting::new(path.to_string_lossy(), &path.to_string_lossy()))
}
