//! Gets AWS credentials from their [`Source`].

use std::time::{Duration, SystemTime};

use async_trait::async_trait;
use aws_config::provider_config::ProviderConfig;
use aws_config::retry::RetryConfig;
use aws_config::{BehaviorVersion, Region};
use aws_credential_types::Credentials;
use aws_credential_types::provider::{ProvideCredentials, SharedCredentialsProvider};
use futures::future::BoxFuture;
use object_store::aws::{AmazonS3ConfigKey as Key, AwsCredential};

use super::hosts;
use super::instance::MetadataService;
use super::process::{self, expiration};
use super::profiles::{Profile, Profiles};
use super::sdk::{check_sso_variables, http_client, login_error};
use super::source::{Origin, Source};
use crate::advice::command_line::quoted;
use crate::store::Failure;
use crate::store::cloud::login_client::{LoginClient, member};
use crate::store::cloud::renewing::{Lifetime, Login, RELOAD_FILE};
use crate::store::cloud::settings::{Setting, Settings};
use crate::store::login::LoginError;

/// How often a `credential_process` is run again if it states no expiry.
const RELOAD_PROCESS: Duration = Duration::from_secs(900);

/// The login of one store.
pub(super) struct AwsLogin {
    pub(super) settings: Settings<Key>,
    /// The option or variable that selects a profile.
    pub(super) named: Option<Setting>,
    /// The source that was chosen when the store was opened.
    pub(super) origin: Origin,
    /// The files at that time.
    pub(super) files: Profiles,
    pub(super) client: LoginClient,
    pub(super) metadata: LoginClient,
}

#[async_trait]
impl Login for AwsLogin {
    type Credential = AwsCredential;

    async fn log_in(&self) -> Result<(AwsCredential, Lifetime), LoginError> {
        let files = Profiles::read_for(self.named.as_ref());
        let choose = |files| {
            Source::choose(&self.settings, Profile::selected(files, self.named.as_ref()), self.named.as_ref())
        };
        // Rotated keys are picked up, but a file that appears or is half written must not lead to another source.
        let current = files.as_ref().ok().and_then(|files| choose(files).ok());
        let source = match current.filter(|source| source.origin() == self.origin) {
            Some(source) => source,
            None => match choose(&self.files)? {
                Source::Keys { .. } => {
                    return Err(LoginError::transient(
                        "its keys are missing; restore them, or restart".to_owned(),
                    ));
                }
                first => first,
            },
        };
        let reload_after = if matches!(source, Source::Keys { .. }) { RELOAD_FILE } else { RELOAD_PROCESS };
        let keys = self.fetch(source).await?;
        let lifetime = keys.expiry().map_or(Lifetime::Unknown { reload_after }, Lifetime::Until);
        Ok((credential(&keys)?, lifetime))
    }
}

impl AwsLogin {
    fn profile(&self) -> Profile<'_> {
        Profile::selected(&self.files, self.named.as_ref())
    }

    fn fetch(&self, source: Source) -> BoxFuture<'_, Result<Credentials, LoginError>> {
        Box::pin(async move {
            match source {
                Source::Keys { keys, .. } => Ok(keys),
                Source::WebIdentity { role, token_file } => {
                    let request = self
                        .sts(None)?
                        .assume_role_with_web_identity()
                        .web_identity_token(token_file.read()?);
                    let request = request.role_arn(role.arn.value).role_session_name(role.session_name);
                    of_sts(
                        Box::pin(request.set_duration_seconds(role.seconds).send())
                            .await
                            .map_err(login_error)?
                            .credentials,
                    )
                }
                Source::AssumedRole { role, source } => {
                    let keys = self.fetch(*source).await?;
                    let request = self.sts(Some(keys))?.assume_role().set_external_id(role.external_id);
                    let request = request.role_arn(role.arn.value).role_session_name(role.session_name);
                    of_sts(
                        Box::pin(request.set_duration_seconds(role.seconds).send())
                            .await
                            .map_err(login_error)?
                            .credentials,
                    )
                }
                Source::Sso { provider, profile } => {
                    check_sso_variables()?;
                    if self.profile().endpoint("sso").is_none() {
                        hosts::warn_of_variants(self.profile(), "SSO");
                    }
                    let config = ProviderConfig::without_region()
                        .with_http_client(http_client(&self.client, self.profile()));
                    let provider =
                        provider.configure(&config.with_retry_config(RetryConfig::disabled())).build();
                    provider.provide_credentials().await.map_err(|error| match login_error(error) {
                        error if error.failure == Failure::Transient => error,
                        error => LoginError {
                            reason: format!("{error}; run `aws sso login --profile {}`", quoted(&profile)),
                            ..error
                        },
                    })
                }
                Source::Process(command) => process::run(&command.value).await,
                Source::Container(url) => self.of_container(&url).await,
                Source::Instance => {
                    let service = MetadataService::new(&self.settings, self.profile(), &self.metadata)?;
                    of_json(&service.credentials().await?)
                }
            }
        })
    }

    fn sts(&self, keys: Option<Credentials>) -> Result<aws_sdk_sts::Client, LoginError> {
        let endpoint =
            self.settings.get(&Key::StsEndpoint).cloned().or_else(|| self.profile().endpoint("sts"));
        let mut config = aws_sdk_sts::Config::builder()
            .behavior_version(BehaviorVersion::latest())
            .region(Region::new(hosts::region(&self.settings).to_owned()))
            // The SDK refuses these together with an endpoint. In boto3, the endpoint prevails.
            .use_fips(endpoint.is_none() && hosts::fips(self.profile()).is_some())
            .use_dual_stack(endpoint.is_none() && self.profile().is_on("use_dualstack_endpoint"))
            .retry_config(RetryConfig::disabled())
            .stalled_stream_protection(aws_sdk_sts::config::StalledStreamProtectionConfig::disabled())
            .http_client(http_client(&self.client, self.profile()));
        config.set_endpoint_url(endpoint.as_ref().map(Setting::endpoint).transpose()?.map(str::to_owned));
        config.set_credentials_provider(keys.map(SharedCredentialsProvider::new));
        Ok(aws_sdk_sts::Client::from_conf(config.build()))
    }

    /// The SDK's provider cannot take options, and logs a token that ends in a line break.
    async fn of_container(&self, url: &Setting) -> Result<Credentials, LoginError> {
        let token =
            self.settings.get(&Key::ContainerAuthorizationTokenFile).map(Setting::read).transpose()?;
        let token = token.or_else(|| Some(Setting::variable("AWS_CONTAINER_AUTHORIZATION_TOKEN")?.value));
        let header = token.as_deref().map(|token| ("authorization", token));
        of_json(&self.metadata.send("GET", url.word()?, header.as_slice(), Vec::new()).await?)
    }
}

/// Converts keys for `object_store`.
pub(super) fn credential(keys: &Credentials) -> Result<AwsCredential, LoginError> {
    let word = |name, value| Setting::new(name, value).word().map(str::to_owned);
    let token = keys.session_token().filter(|token| !token.is_empty());
    Ok(AwsCredential {
        key_id: word("the access key", keys.access_key_id())?,
        secret_key: keys.secret_access_key().to_owned(),
        token: token.map(|token| word("the session token", token)).transpose()?,
    })
}

fn of_sts(keys: Option<aws_sdk_sts::types::Credentials>) -> Result<Credentials, LoginError> {
    let keys = keys
        .ok_or_else(|| LoginError::new("the answer of STS has no credentials; check AWS_ENDPOINT_URL_STS"))?;
    let expiry = SystemTime::try_from(keys.expiration).ok();
    Ok(Credentials::new(keys.access_key_id, keys.secret_access_key, Some(keys.session_token), expiry, "STS"))
}

fn of_json(body: &str) -> Result<Credentials, LoginError> {
    let json = serde_json::from_str(body).unwrap_or_default();
    // Metadata services sometimes send an incomplete answer with the status 200.
    let get = |name| member(&json, name).map_err(|error| LoginError::transient(error.reason));
    let (id, secret, token) = (get("AccessKeyId")?, get("SecretAccessKey")?, get("Token").ok());
    let expiry = expiration(get("Expiration")?)?;
    Ok(Credentials::new(id, secret, token.map(str::to_owned), Some(expiry), "metadata"))
}
