//! Runs the providers of Amazon's SDK with our HTTP client, and words their errors.

use std::error::Error;
use std::sync::{Arc, LazyLock};

use arc_swap::ArcSwapOption;
use aws_config::ecs::EcsCredentialsProvider;
use aws_config::imds::credentials::ImdsCredentialsProvider;
use aws_config::profile::ProfileFileCredentialsProvider;
use aws_config::provider_config::ProviderConfig;
use aws_config::retry::RetryConfig;
use aws_config::{BehaviorVersion, Region};
use aws_credential_types::Credentials;
use aws_credential_types::provider::ProvideCredentials;
use aws_sdk_sts::config::StalledStreamProtectionConfig;
use aws_smithy_runtime_api::client::http::{
    HttpConnector, HttpConnectorFuture, SharedHttpClient, SharedHttpConnector, http_client_fn,
};
use aws_smithy_runtime_api::client::orchestrator::{HttpRequest, HttpResponse};
use aws_smithy_runtime_api::client::result::ConnectorError;
use object_store::aws::AmazonS3ConfigKey as Key;
use tracing::Dispatch;
use tracing::instrument::WithSubscriber;
use tracing::subscriber::NoSubscriber;

use super::hosts;
use super::login::AwsLogin;
use super::profile::Profile;
use crate::advice::command_line::quoted;
use crate::store::Failure;
use crate::store::cloud::login_client::{LoginClient, RequestError, causes};
use crate::store::cloud::settings::Setting;
use crate::store::failure::how_to_log_in;
use crate::store::login::LoginError;

const NO_ANSWER: &str = "there are no credentials; set AWS_PROFILE, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; in a \
    container on EC2, raise the instance's hop limit to 2";

/// The SDK reads these variables itself, and panics if one is empty.
const ENDPOINTS: [&str; 4] =
    ["AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL_SSO", "AWS_ENDPOINT_URL_SSO_OIDC"];

/// Discards the log of the SDK, which quotes a container's token if it ends in a line break.
static SILENT: LazyLock<Dispatch> = LazyLock::new(|| Dispatch::new(NoSubscriber::new()));

/// One attempt to log in.
pub(super) struct Sdk<'a> {
    login: &'a AwsLogin,
    /// What the last request means if the attempt fails. The SDK's errors do not tell whether a retry can help.
    last_failure: Arc<ArcSwapOption<LoginError>>,
}

impl<'a> Sdk<'a> {
    pub(super) fn new(login: &'a AwsLogin) -> Self {
        Self { login, last_failure: Arc::default() }
    }

    pub(super) async fn of_profile(&self, profile: &Profile) -> Result<Credentials, LoginError> {
        let provider = ProfileFileCredentialsProvider::builder()
            .configure(&self.configuration(Service::Remote))
            .profile_files(profile.files_for_provider(&hosts::of_sts(&self.login.settings, profile)?))
            .profile_name(profile.name())
            .with_custom_provider("Ec2InstanceMetadata", self.instance()?)
            .with_custom_provider("EcsContainer", self.container())
            .build();
        let (name, has) = (quoted(profile.name()), |key| profile.get(key).is_some());
        let is_empty = |name: &&str| std::env::var_os(name).is_some_and(|value| value.is_empty());
        if let Some(variable) = ENDPOINTS.into_iter().find(is_empty)
            && (has("role_arn") || has("sso_account_id"))
        {
            return Err(LoginError::new(format!("{variable} is empty; unset it")));
        }
        self.run(provider.provide_credentials()).await.map_err(|mut error| {
            if has("mfa_serial") || has("login_session") {
                error.reason += &format!(
                    "; mfa_serial and login_session need a second profile with \
                     `credential_process = aws configure export-credentials --profile {name}`"
                );
            } else if has("sso_account_id") && error.failure != Failure::Transient {
                error.reason += &format!("; run `aws sso login --profile {name}`");
            }
            error
        })
    }

    /// The SDK's provider for a web identity cannot be given an endpoint, so it would ignore FIPS and dual-stack.
    pub(super) async fn of_web_identity(&self, token_file: &Setting) -> Result<Credentials, LoginError> {
        let AwsLogin { settings, profile, .. } = self.login;
        let role = settings.get(&Key::RoleArn).cloned().or_else(|| profile.get("role_arn"));
        let role =
            role.ok_or_else(|| token_file.error("is set without AWS_ROLE_ARN; set both or neither"))?;
        let configuration = aws_sdk_sts::Config::builder()
            .behavior_version(BehaviorVersion::latest())
            .region(Region::new(hosts::region(settings).to_owned()))
            .endpoint_url(hosts::of_sts(settings, profile)?)
            .retry_config(RetryConfig::disabled())
            .stalled_stream_protection(StalledStreamProtectionConfig::disabled())
            .http_client(self.http_client(Service::Remote));
        let request = aws_sdk_sts::Client::from_conf(configuration.build())
            .assume_role_with_web_identity()
            .web_identity_token(token_file.read()?)
            .role_arn(role.value)
            // Trust policies may test this name.
            .role_session_name(
                settings.get(&Key::RoleSessionName).map_or("WebIdentitySession", |name| &name.value),
            );
        let keys = self.run(Box::pin(request.send())).await?.credentials;
        let keys = keys.ok_or_else(|| {
            LoginError::new("the answer of STS has no credentials; check AWS_ENDPOINT_URL_STS")
        })?;
        let expiry = keys.expiration.try_into().ok();
        Ok(Credentials::new(
            keys.access_key_id,
            keys.secret_access_key,
            Some(keys.session_token),
            expiry,
            "STS",
        ))
    }

    pub(super) async fn of_container(&self) -> Result<Credentials, LoginError> {
        self.run(self.container().provide_credentials()).await
    }

    pub(super) async fn of_instance(&self) -> Result<Credentials, LoginError> {
        self.run(self.instance()?.provide_credentials()).await
    }

    fn container(&self) -> EcsCredentialsProvider {
        EcsCredentialsProvider::builder().configure(&self.configuration(Service::Container)).build()
    }

    fn instance(&self) -> Result<ImdsCredentialsProvider, LoginError> {
        let AwsLogin { settings, profile, .. } = self.login;
        let mut client =
            aws_config::imds::Client::builder().configure(&self.configuration(Service::Instance));
        let endpoint = settings.get(&Key::MetadataEndpoint).cloned();
        if let Some(endpoint) = endpoint.or_else(|| profile.get_or_variable("ec2_metadata_service_endpoint"))
        {
            client =
                client.endpoint(endpoint.endpoint()?).map_err(|_| endpoint.error("is not a valid URL"))?;
        }
        Ok(ImdsCredentialsProvider::builder().imds_client(client.max_attempts(1).build()).build())
    }

    fn configuration(&self, service: Service) -> ProviderConfig {
        ProviderConfig::without_region()
            .with_region(Some(Region::new(hosts::region(&self.login.settings).to_owned())))
            .with_retry_config(RetryConfig::disabled())
            // The endpoint that we pass reflects these settings, and the SDK refuses to combine them with one.
            .with_use_fips(Some(false))
            .with_use_dual_stack(Some(false))
            .with_http_client(self.http_client(service))
    }

    fn http_client(&self, service: Service) -> SharedHttpClient {
        let client =
            if service == Service::Remote { &self.login.client } else { &self.login.metadata }.clone();
        let transport = SharedHttpConnector::new(Transport {
            client,
            service,
            last_failure: Arc::clone(&self.last_failure),
        });
        http_client_fn(move |_, _| transport.clone())
    }

    async fn run<T, E: Error + 'static>(
        &self,
        call: impl Future<Output = Result<T, E>>,
    ) -> Result<T, LoginError> {
        call.with_subscriber(SILENT.clone()).await.map_err(|error| {
            self.last_failure.load().as_deref().cloned().unwrap_or_else(|| LoginError::new(reason(&error)))
        })
    }
}

/// The innermost cause of an error of the SDK. The outer ones say little, and may quote a token.
fn reason(error: &(dyn Error + 'static)) -> String {
    let reason = causes(error).last().map_or_default(ToString::to_string).trim().replace('\n', " ");
    if reason.contains("external process, could not parse") {
        // The SDK's words quote the output.
        "credential_process must print JSON with Version 1, AccessKeyId and SecretAccessKey, and an Expiration must be a \
         time such as 2030-01-31T12:00:00Z"
            .to_owned()
    } else if let Some((_, status)) = reason.split_once("external process exited with code ") {
        // A shell that cannot parse the command may quote it.
        let status = status.split(". Stderr:").next().unwrap_or_default();
        format!(
            "credential_process failed ({status}); run it yourself to see its messages, which may contain secrets"
        )
    } else if reason.contains("provider was not enabled") {
        "its source_profile or credential_source leads to no credentials; name one that has some".to_owned()
    } else if reason.contains("header value") {
        "an access key or a container's token is not valid; check that it has no line break".to_owned()
    } else {
        reason
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Service {
    /// STS or SSO.
    Remote,
    Container,
    Instance,
}

#[derive(Clone, Debug)]
struct Transport {
    client: LoginClient,
    service: Service,
    last_failure: Arc<ArcSwapOption<LoginError>>,
}

impl Transport {
    fn note(&self, error: RequestError) -> LoginError {
        let error = match (self.service, error.status) {
            (Service::Instance, None) => error.without_credentials(NO_ANSWER),
            (Service::Instance, Some(_)) => error.without_credentials(how_to_log_in("S3")),
            _ => error.into(),
        };
        self.last_failure.store(Some(Arc::new(error.clone())));
        error
    }
}

impl HttpConnector for Transport {
    fn call(&self, request: HttpRequest) -> HttpConnectorFuture {
        let transport = self.clone();
        HttpConnectorFuture::new(async move {
            let headers: Vec<_> = request.headers().iter().collect();
            let body = request.body().bytes().unwrap_or_default().to_vec();
            let answer = transport.client.exchange(request.method(), request.uri(), &headers, body).await;
            let (status, headers, body) =
                answer.map_err(|error| ConnectorError::other(transport.note(error).into(), None))?;
            if status.is_success() {
                // Metadata services sometimes send an incomplete answer with the status 200.
                let incomplete = || Arc::new(LoginError::transient("its answer is incomplete".to_owned()));
                transport.last_failure.store((transport.service != Service::Remote).then(incomplete));
            } else {
                transport.note(RequestError::answered(status.as_u16(), &body));
            }
            let mut response = HttpResponse::new(status.into(), body.into());
            *response.headers_mut() = headers.try_into().unwrap_or_default();
            Ok(response)
        })
    }
}
